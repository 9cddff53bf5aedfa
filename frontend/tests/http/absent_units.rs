//! Units that are owed or promised, and the shelf of an item that was untracked.

use crate::script::play;

#[tokio::test]
async fn a_count_records_a_shortage_once_it_is_accepted() {
    let shop = play(r#"POST /v1/orders o {"lines": [{"sku": "B", "quantity": 2}]} => 201"#).await;
    let refusal = shop
        .play(r#"PUT /v1/items/3/stock {"on_shelf": 1, "if_on_shelf": 5} => 409 {"type": "/problems/below-committed"}"#)
        .await;
    assert!(refusal["detail"].as_str().unwrap().contains("accept_shortage"), "{refusal}");
    shop.play(r#"
        PUT /v1/items/3/stock {"on_shelf": 1, "if_on_shelf": 5, "accept_shortage": true} => 200 {"available": 0, "committed": 2, "owed": 1, "on_shelf": 1, "sellable": 0}
        POST /v1/stock:batch {"counts": [{"sku": "A", "on_shelf": 3}, {"sku": "B", "on_shelf": 0}], "overwrite": true} => 409 {"type": "/problems/below-committed"}
        POST /v1/stock:batch {"counts": [{"sku": "A", "on_shelf": 3}, {"sku": "B", "on_shelf": 0}], "overwrite": true, "accept_shortage": true} => 200 {"changed": 2}
        GET /v1/items?stock=true => 200 {"items": [{"sellable": 3, "owed": null}, {"sellable": 0, "owed": 2}]}
        POST /v1/orders/o/cancel => 200
        GET /v1/items/3/stock => 200 {"available": 0, "committed": 0, "owed": null, "on_shelf": 0}
    "#)
    .await;
}

#[tokio::test]
async fn a_debt_of_one_location_keeps_the_units_of_another_from_sale() {
    play(r#"
        PUT /v1/locations/north {} => 200
        PUT /v1/channels/till/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 2}], "locations": ["north"]} => 200
        GET /v1/items/3/stock => 200 {"available": 5, "owed": 2, "on_shelf": 5, "sellable": 3, "locations": [{"owed": null}, {"location": "north", "owed": 2, "on_shelf": 0}]}
        GET /v1/items?owed=true&location=main => 200 {"items": []}
        GET /v1/items?owed=true&location=north&stock=true => 200 {"items": [{"owed": 2, "quantity": 0}]}
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 4}]} => 409 {"left": 3}
        POST /v1/transfers {"from": "main", "to": "north", "lines": [{"sku": "B", "quantity": 2}]} => 200
        GET /v1/items/3/stock => 200 {"available": 3, "owed": null, "on_shelf": 5, "sellable": 3}
    "#)
    .await;
}

#[tokio::test]
async fn tracking_owes_what_was_sold_without_stock() {
    let sold = r#"
        PATCH /v1/items/1 {"tracked": false} => 200
        POST /v1/orders o {"lines": [{"sku": "A", "quantity": 3}]} => 201
        PATCH /v1/items/1 {"tracked": true} => 200
        GET /v1/items/1/stock => 200 {"available": 0, "owed": 3, "on_shelf": 0}
    "#;
    let delivered = r#"
        PATCH /v1/items/1 {"add_quantity": 10} => 200
        GET /v1/items/1/stock => 200 {"available": 7, "on_shelf": 10}
    "#;
    let cancelled = r#"
        POST /v1/orders/o/cancel => 200
        GET /v1/items/1/stock => 200 {"available": 0, "owed": null}
    "#;
    for end in [delivered, cancelled] {
        play(&[sold, end].concat()).await;
    }
}

#[tokio::test]
async fn the_shelf_stays_right_while_an_item_is_untracked() {
    play(
        r#"
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 3}]} => 201
        PATCH /v1/items/3 {"tracked": false} => 200
        POST /v1/orders/o/cancel => 200
        PATCH /v1/items/3 {"tracked": true} => 200 {"quantity": 5}
        PATCH /v1/items/3 {"tracked": false} => 200
        POST /v1/orders p {"lines": [{"sku": "B", "quantity": 3}]} => 201
        POST /v1/orders/p/shipments => 200
        PATCH /v1/items/3 {"tracked": true} => 200 {"quantity": 2}
    "#,
    )
    .await;
}

#[tokio::test]
async fn promised_units_sell_but_leave_only_after_they_have_arrived() {
    play(r#"
        PATCH /v1/items/3 {"add_quantity": 10, "promised": true} => 200 {"quantity": 15}
        GET /v1/items?promised=true&stock=true => 200 {"items": [{"sku": "B", "promised": 10, "on_shelf": 5, "sellable": 15}]}
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 6}], "shipped": true} => 409 {"type": "/problems/out-of-stock", "left": 5}
        POST /v1/orders o {"lines": [{"sku": "B", "quantity": 6}]} => 201
        POST /v1/orders/o/shipments => 409 {"type": "/problems/not-on-shelf", "left": 5}
        POST /v1/orders/o/shipments {"lines": [{"sku": "B", "quantity": 5}], "location": "main"} => 200
        GET /v1/items/3/stock => 200 {"available": 9, "committed": 1, "promised": 10, "on_shelf": 0}
        PUT /v1/items/3/stock {"on_hand": 1} => 409 {"promised": 10}
        PATCH /v1/items/3 {"tracked": false} => 409 {"type": "/problems/units-promised", "promised": 10}
        PATCH /v1/items/3 {"add_quantity": 2, "arrived": true} => 200 {"quantity": 9, "warnings": null}
        PATCH /v1/items/3 {"add_quantity": 2} => 409 {"type": "/problems/delivery-unclear", "promised": 8}
        PATCH /v1/items/3 {"add_quantity": 1, "arrived": false} => 200 {"quantity": 10, "warnings": null}
        POST /v1/stock:batch {"counts": [{"sku": "B", "add_quantity": 9, "arrived": true}]} => 200 {"warnings": null}
        GET /v1/items/3/stock => 200 {"available": 11, "promised": null, "on_shelf": 12}
        GET /v1/journal?kind=promised => 200 {"entries": [{"lines": [{"promised_change": 10, "on_hand_change": 10}]}, {"lines": [{"promised_change": -2}]}, {"lines": [{"promised_change": -8, "on_hand_change": 0}]}]}
    "#)
    .await;
}

#[tokio::test]
async fn a_failed_promise_is_owed() {
    play(r#"
        PATCH /v1/items/1 {"add_quantity": 3, "promised": true} => 200
        POST /v1/orders {"lines": [{"sku": "A", "quantity": 2}]} => 201
        PATCH /v1/items/1 {"add_quantity": -4, "promised": true} => 409 {"type": "/problems/below-promised", "promised": 3}
        PATCH /v1/items/1 {"add_quantity": -3, "promised": true} => 409 {"left": 1}
        PATCH /v1/items/1 {"add_quantity": -3, "promised": true, "accept_shortage": true} => 200
        GET /v1/items/1/stock => 200 {"available": 0, "promised": null, "owed": 2, "on_shelf": 0}
    "#)
    .await;
}

#[tokio::test]
async fn an_impossible_promise_is_refused() {
    play(
        r#"
        PATCH /v1/items/3 {"cost": 1, "promised": true} => 422
        PATCH /v1/items/3 {"add_quantity": 1, "promised": true, "arrived": true} => 422
        PATCH /v1/items/3 {"add_quantity": -1, "arrived": true} => 422
        PATCH /v1/items/3 {"add_quantity": -9, "accept_shortage": true} => 422
        POST /v1/stock:batch {"counts": [{"sku": "B", "on_shelf": 1, "promised": true}]} => 422
        PATCH /v1/shop {"shipments": false} => 200
        PATCH /v1/items/3 {"add_quantity": 1, "promised": true} => 409 {"type": "/problems/cannot-promise"}
    "#,
    )
    .await;
}
