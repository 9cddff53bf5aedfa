//! Erasure by age and holds by token: the confirmation, bad input, and a store that lacks them.

use crate::script::play;

#[tokio::test]
async fn erasure_by_age_is_set_only_after_its_preview() {
    let shop = play(
        r#"
        POST /v1/orders old {"lines": [{"sku": "B", "quantity": 1}], "customer": "ada", "shipped": true} => 201
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}], "customer": "bob"} => 201
        PUT /v1/channels/etsy/orders/7 {"version": 1, "customer": "cy", "lines": [{"sku": "B", "quantity": 1, "shipped": 1}]} => 200
        "#,
    )
    .await;
    shop.frontend.catalog.with(|state| state.time_ms += 40 * 86_400_000);
    shop.play(
        r#"
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}], "customer": "dee", "shipped": true} => 201
        GET /v1/retention/30/preview => 200 {"orders": 2, "waiting": 1, "next": null}
        GET /v1/retention/36500/preview => 200 {"orders": 0, "waiting": 0}
        PATCH /v1/shop k {"erase_after_days": 30, "name": "A"} => 409 {"preview": {"orders": 2, "waiting": 1}}
        PATCH /v1/shop {"erase_after_days": 30, "confirm_erasure": false} => 409 {"type": "/problems/erasure-unconfirmed"}
        GET /v1/shop => 200 {"erase_after_days": null, "name": null}
        # The refusal has not used up its key.
        PATCH /v1/shop k {"erase_after_days": 30, "confirm_erasure": true} => 200 {"erase_after_days": 30}
        PATCH /v1/shop {"name": "A"} => 200 {"erase_after_days": 30}
        GET /v1/retention => 200 {"erase_after_days": 30}
        PATCH /v1/shop {"erase_after_days": null} => 200 {"erase_after_days": null}
        "#,
    )
    .await;
}

#[tokio::test]
async fn bad_days_names_and_cursors_are_refused() {
    play(
        r#"
        PATCH /v1/shop {"erase_after_days": 0, "confirm_erasure": true} => 422
        PATCH /v1/shop {"erase_after_days": 4294967297, "confirm_erasure": true} => 422
        PATCH /v1/shop {"confirm_erasure": true} => 400
        GET /v1/retention/36501/preview => 400
        GET /v1/retention/30/preview?after=30.ff => 400
        GET /v1/holds?by= => 400
        POST /v1/holds:release {"by": ""} => 422
        POST /v1/holds:release {"by": null} => 400
        POST /v1/holds:release {"by": "till", "after": "x"} => 400
        "#,
    )
    .await;
}
