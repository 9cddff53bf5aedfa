//! Unclear requests and their answers where nothing is asked: before an upgrade is finished, and on the compatible
//! routes. The scripts have the refusals.

use std::time::{SystemTime, UNIX_EPOCH};

use catalog_rules::Level;

use crate::{described::Described, script::play, test_frontend::book};

/// A shop at level 11 with shipments, whose item 3 is B, with 9 units.
async fn before_the_upgrade() -> Described {
    let shop = Described::open("").await;
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    shop.frontend.catalog.with(|state| {
        state.reset(Level::Eleven, vec![book(3, "x", 9)]);
        state.time_ms = now_ms.try_into().unwrap();
    });
    shop.play(
        r#"
        PATCH /v1/shop {"shipments": true, "currency": "EUR"} => 200
        PATCH /v1/items/3 {"sku": "B"} => 200
        "#,
    )
    .await;
    shop
}

#[tokio::test]
async fn until_the_upgrade_is_finished_a_guess_has_a_warning() {
    let script = r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 4}]} => 201
        POST /v1/orders/o/shipments {"lines": [{"sku": "B", "quantity": 2}]} => 200
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}]}
            => 200 {"warnings": [{"code": "return-unclear"}]}
        PUT /v1/items/3/stock {"on_hand": 6} => 200 {"warnings": [{"code": "count-unclear"}]}
        POST /v1/orders/o/cancel => 200 {"warnings": [{"code": "cancellation-unclear"}]}

        POST /v1/orders p {"lines": [{"sku": "B", "quantity": 1}, {"sku": "B", "quantity": 2, "total": 0}]} => 201
        POST /v1/orders/p/returns {"lines": [{"sku": "B", "quantity": 1}]}
            => 200 {"returned_total": 50, "warnings": [{"code": "price-unclear"}]}
        POST /v1/orders/p/shipments => 200
        PUT /v1/items/3/stock {"on_shelf": 9} => 200
        POST /v1/orders/p/shipments/1/cancel => 200 {"warnings": [{"code": "counted-since", "location": "main"}]}
        PUT /v1/items/3/stock {"on_shelf": 1, "accept_shortage": true} => 200 {"owed": 1}
        POST /v1/orders/p/returns {"lines": [{"line": "2", "quantity": 1}], "restock": false}
            => 200 {"warnings": [{"code": "loss-unclear"}]}

        PATCH /v1/items/3 {"add_quantity": 2, "promised": true} => 200
        PATCH /v1/items/3 {"add_quantity": 2} => 200 {"warnings": [{"code": "delivery-unclear"}]}
        DELETE /v1/items/3 => 204
        POST /v1/items {"title": "B", "topic": "x", "cost": 1, "quantity": 1, "sku": "B"}
            => 201 {"warnings": [{"code": "withdrawn-committed"}]}
        POST /v1/items {"title": "C", "topic": "x", "cost": 1, "quantity": 1, "sku": "C", "tracked": false} => 201
        POST /v1/orders/p/shipments => 200
        PATCH /v1/shop {"shipments": false} => 200
        PATCH /v1/items/sku:C {"tracked": true} => 200 {"warnings": [{"code": "count-needed"}]}

        PUT /v1/locations/north {} => 200
        PATCH /v1/items/sku:C {"tracked": false} => 200
        PUT /v1/items/sku:C/stock {"on_hand": 3, "overwrite": true, "tracked": true} => 200 {"warnings": null}
        PATCH /v1/items/sku:C {"add_quantity": 7, "location": "north"} => 200
        PATCH /v1/items/sku:C {"tracked": false} => 200
        PUT /v1/items/sku:C/stock {"on_hand": 3, "overwrite": true, "tracked": true, "location": "main"}
            => 200 {"warnings": [{"code": "count-needed"}]}
    "#;
    before_the_upgrade().await.play(&joined(script)).await;
}

#[tokio::test]
async fn until_the_upgrade_is_finished_strict_stock_is_a_setting() {
    let script = r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 1}], "shipped": true} => 201
        PATCH /v1/shop {"strict_stock": true} => 200 {"strict_stock": true}
        POST /v1/orders/o/cancel => 409 {"type": "/problems/cancellation-unclear"}
        PATCH /v1/shop {"strict_stock": false} => 200
        POST /v1/orders/o/cancel => 200
    "#;
    before_the_upgrade().await.play(script).await;
}

#[tokio::test]
async fn an_answer_works_before_and_after_the_upgrade() {
    let script = r#"
        PUT /v1/items/3/stock {"on_shelf": 10, "overwrite": true} => 200 {"sellable": 10}
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 4}]} => 201
        POST /v1/orders/o/shipments => 200
        POST /v1/stock:batch {"counts": [{"sku": "B", "on_shelf": 7}], "overwrite": true} => 200
        POST /v1/orders/o/shipments/1/cancel {"restock": true} => 200
        POST /v1/orders/o/shipments {"lines": [{"sku": "B", "quantity": 2}]} => 200
        POST /v1/orders/o/returns {"lines": [{"sku": "B", "quantity": 1}], "unshipped": false, "restock": true} => 200
        GET /v1/items/3/stock => 200 {"sellable": 8, "committed": 2, "on_shelf": 10}
        DELETE /v1/items/3 => 204
        POST /v1/items {"title": "B", "topic": "x", "cost": 1, "quantity": 8, "sku": "B", "without_withdrawn": true}
            => 201
        PUT /v1/items/sku:B/stock {"on_shelf": 7, "if_on_shelf": 8, "without_withdrawn": true} => 200 {"sellable": 7}
        PATCH /v1/shop {"currency": "CHF", "keep_prices": true} => 200 {"currency": "CHF"}
    "#;
    for shop in [before_the_upgrade().await, play("").await] {
        shop.play(&joined(script)).await;
    }
}

/// Until the upgrade is finished, the front end makes several writes of each. A retry must repeat none.
#[tokio::test]
async fn an_answer_that_does_something_new_leaves_the_same_stock_before_and_after_the_upgrade() {
    let script = r#"
        PUT /v1/items/3/stock {"on_shelf": 9, "overwrite": true} => 200
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 4}]} => 201
        POST /v1/orders/o/shipments => 200
        PUT /v1/items/3/stock {"on_shelf": 9, "if_on_shelf": 5} => 200
        POST /v1/orders/o/shipments/1/cancel back {"restock": false} => 200
        POST /v1/orders/o/shipments/1/cancel back {"restock": false} => 200
        GET /v1/items/3/stock => 200 {"sellable": 5, "committed": 4, "on_shelf": 9}

        PUT /v1/locations/north {} => 200
        PATCH /v1/items/3 {"add_quantity": 3, "location": "north"} => 200
        POST /v1/holds h {"lines": [{"sku": "B", "quantity": 1}]} => 201
        POST /v1/holds/h/order {"shipped": true, "locations": ["north"]} => 201
        POST /v1/holds/h/order {"shipped": true, "locations": ["north"]} => 201
        GET /v1/items/3/stock => 200 {"locations": [{"on_shelf": 9}, {"on_shelf": 2}]}

        POST /v1/items {"title": "C", "topic": "x", "cost": 1, "quantity": 0, "sku": "C", "tracked": false} => 201
        PUT /v1/items/sku:C/stock count {"on_shelf": 2, "overwrite": true, "tracked": true} => 200 {"on_shelf": 2}
        POST /v1/orders {"lines": [{"sku": "C", "quantity": 1}]} => 201
        PUT /v1/items/sku:C/stock count {"on_shelf": 2, "overwrite": true, "tracked": true} => 200
        GET /v1/items/sku:C/stock => 200 {"sellable": 1}
    "#;
    for shop in [before_the_upgrade().await, play("").await] {
        shop.play(script).await;
    }
}

#[tokio::test]
async fn a_compatible_delivery_brings_the_promised_units() {
    let shop = play(r#"PATCH /v1/items/3 {"add_quantity": 20, "promised": true} => 200"#).await;
    assert_eq!(shop.frontend.get("/update_q/3/5").await.body, r#""Quantity of record 3 successfully changed by 5""#);
    shop.play(r#"GET /v1/items/3/stock => 200 {"sellable": 25, "promised": 15, "on_shelf": 10}"#).await;
}

#[tokio::test]
async fn the_compatible_routes_name_no_location_and_can_set_a_first_price() {
    let shop = play(
        r#"
        PUT /v1/locations/north {} => 200
        PATCH /v1/items/3 {"add_quantity": 2, "location": "north"} => 200
        POST /v1/items:batch {"items": [{"item_number": 8, "title": "Flyer"}]} => 200
        "#,
    )
    .await;
    assert_eq!(shop.frontend.get("/buy/3").await.body, r#""Record successfully bought""#);
    assert_eq!(shop.frontend.get("/update_q/3/-1").await.body, r#""Quantity of record 3 successfully changed by -1""#);
    assert_eq!(shop.frontend.get("/update_c/8/0").await.body, r#""Cost of item :8 successfully updated to:0""#);
    shop.play(
        r#"
        GET /v1/items/3/stock => 200 {"sellable": 5}
        PATCH /v1/items/8 {"on_sale": true} => 200
        "#,
    )
    .await;
}

/// The script with each line that begins with `=>` joined to the one before.
fn joined(script: &str) -> String {
    script.replace("\n            =>", " =>")
}
