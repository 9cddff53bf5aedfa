//! Requests in which two features meet.

use crate::script::play;

#[tokio::test]
async fn a_place_outlasts_the_closing_of_a_location() {
    play(
        r#"
        PUT /v1/locations/north {} => 200
        PATCH /v1/items/1 {"add_quantity": 1, "location": "north"} => 200
        POST /v1/holds ada {"lines": [{"item_number": 1, "quantity": 1}]} => 201
        POST /v1/holds bob {"lines": [{"item_number": 1, "quantity": 1}], "customer": "bob", "wait": true} => 202
        PUT /v1/locations/north {"sells": "never"} => 200
        PUT /v1/locations/north {"sells": "always"} => 200
        DELETE /v1/holds/ada => 204
        GET /v1/holds/bob => 200 {"state": "held"}
    "#,
    )
    .await;
}

#[tokio::test]
async fn a_hold_shrinks_while_others_wait() {
    play(r#"
        POST /v1/holds ada {"lines": [{"item_number": 3, "quantity": 5}]} => 201
        POST /v1/holds bob {"lines": [{"item_number": 3, "quantity": 2}], "customer": "bob", "wait": true} => 202
        POST /v1/holds less {"lines": [{"item_number": 3, "quantity": 4}], "replaces": "ada"} => 201
        POST /v1/holds more {"lines": [{"item_number": 3, "quantity": 5}], "replaces": "less"} => 409 {"type": "/problems/out-of-stock"}
        POST /v1/holds least {"lines": [{"item_number": 3, "quantity": 3}], "replaces": "less"} => 201
        GET /v1/holds/bob => 200 {"state": "held"}
    "#)
    .await;
}

#[tokio::test]
async fn the_journal_says_which_units_are_left_to_ship() {
    play(r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 5}]} => 201
        POST /v1/orders/o/shipments {"lines": [{"sku": "B", "quantity": 3}]} => 200
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}], "unshipped": false} => 200
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}], "unshipped": false} => 200 {"warnings": null}
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 2}], "unshipped": true} => 200 {"warnings": null}
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}], "shipped": true} => 201
        GET /v1/journal?kind=order => 200 {"entries": [{"lines": [{"committed_change": 5}]}, {"lines": [{"committed_change": null}]}]}
        GET /v1/journal?kind=shipment => 200 {"entries": [{"lines": [{"committed_change": -3}]}]}
        GET /v1/journal?kind=return => 200 {"entries": [{"lines": [{"committed_change": null}]}, {}, {"lines": [{"committed_change": -2}]}]}
    "#)
    .await;
}

#[tokio::test]
async fn a_packer_ships_only_the_part_of_one_location() {
    play(r#"
        PUT /v1/locations/north {} => 200
        PATCH /v1/items/1 {"add_quantity": 2, "location": "north"} => 200
        POST /v1/orders o {"lines": [{"sku": "A", "quantity": 1}, {"sku": "B", "quantity": 1}]} => 201
        PATCH /v1/items/3 {"add_quantity": 9, "location": "north"} => 200
        POST /v1/orders/o/shipments {"from": "moon"} => 404 {"type": "/problems/no-such-location"}
        POST /v1/orders/o/shipments {"from": "north"} => 200 {"shipped": [{"item_number": 1}], "to_ship": [{"item_number": 3, "location": "main"}]}
        POST /v1/orders/o/shipments {"from": "north"} => 409 {"type": "/problems/not-bought"}
    "#)
    .await;
}

#[tokio::test]
async fn the_second_of_two_partial_shipments_is_refused() {
    play(r#"
        PATCH /v1/shop {"shipments": true} => 200
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 3}]} => 201
        POST /v1/orders/o/shipments ada {"lines": [{"sku": "B", "quantity": 1}], "if_shipped": 0} => 200
        POST /v1/orders/o/shipments ada {"lines": [{"sku": "B", "quantity": 1}], "if_shipped": 0} => 200
        POST /v1/orders/o/shipments bob {"lines": [{"sku": "B", "quantity": 1}], "if_shipped": 0} => 409 {"type": "/problems/shipments-changed", "shipped": 1}
        GET /v1/items/3/stock => 200 {"committed": 2}
        POST /v1/orders/o/shipments/1/cancel => 200
        POST /v1/orders/o/shipments {"if_shipped": 1} => 409 {"shipped": 0}
        POST /v1/orders/o/shipments {"if_shipped": 0} => 200 {"fulfilment": "shipped"}
    "#)
    .await;
}

#[tokio::test]
async fn a_batch_with_one_stale_row_changes_nothing() {
    play(r#"
        PATCH /v1/items/3 {"cost": 7} => 200
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 1}]} => 201
        POST /v1/items:batch {"existing": "update", "items": [{"sku": "NEW", "title": "New"}, {"sku": "B", "cost": 9, "if_unchanged": {"cost": 8}}]} => 409 {"type": "/problems/edit-conflict", "item_number": 3}
        POST /v1/items:batch {"existing": "update", "items": [{"sku": "NEW", "title": "New", "if_unchanged": {"cost": 0}}]} => 409 {"type": "/problems/edit-conflict"}
        GET /v1/items/sku:NEW => 404
        POST /v1/items:batch {"existing": "update", "items": [{"sku": "B", "cost": 9, "if_unchanged": {"cost": 7}}]} => 200 {"updated": 1}
    "#)
    .await;
}

#[tokio::test]
async fn the_journal_has_what_a_count_found_on_the_shelf() {
    play(r#"
        PATCH /v1/shop {"shipments": true} => 200
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 4}]} => 201
        PUT /v1/items/3/stock {"on_shelf": 1, "if_on_shelf": 5, "accept_shortage": true} => 200 {"owed": 3}
        GET /v1/journal?kind=count => 200 {"entries": [{"lines": [{"quantity": 0, "on_shelf": 1, "previous_on_shelf": 5}]}]}
    "#)
    .await;
}

#[tokio::test]
async fn a_stale_return_is_refused() {
    play(r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 2}]} => 201
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}], "if_returned": 0} => 200
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}], "if_returned": 0} => 409 {"type": "/problems/returns-changed", "returned": 1}
        GET /v1/items/3/stock => 200 {"available": 4}
    "#)
    .await;
}

#[tokio::test]
async fn a_replayed_refusal_says_that_it_is_old() {
    let (shop, early) = (play("").await, "POST /v1/orders/o/returns r => 404");
    let is_old = async || shop.play(early).await["detail"].as_str().unwrap().contains("earlier request");
    assert!(!is_old().await);
    shop.play(r#"POST /v1/orders o {"lines": [{"sku": "B", "quantity": 2}]} => 201"#).await;
    assert!(is_old().await);
}

#[tokio::test]
async fn a_note_without_a_customer_is_erased_by_its_order() {
    play(
        r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 1}], "note": "For Ada"} => 201
        POST /v1/holds h {"lines": [{"sku": "B", "quantity": 1}], "note": "For Bob"} => 201
        POST /v1/orders/o/erase => 200 {"orders": 1, "holds": 0}
        GET /v1/orders/o => 200 {"note": null, "erased": true}
        GET /v1/holds/h => 200 {"note": "For Bob"}
        POST /v1/orders/h/erase => 200 {"orders": 0, "holds": 1}
        POST /v1/orders/typo/erase => 404 {"type": "/problems/no-such-order"}
    "#,
    )
    .await;
}
