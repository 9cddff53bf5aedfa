//! The orders that other channels report, and what a connector publishes.

use catalog_model::{
    encoding::encode,
    v2::{Action, ChannelLine, ChannelReport, channel_order_id},
};
use serde_json::{Value, json};

use crate::{
    described::Described,
    script::play,
    shop::{NONE, with},
};

#[tokio::test]
async fn a_sale_of_absent_units_takes_the_others_and_a_delivery_pays_it() {
    play(r#"
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "A", "quantity": 1}, {"sku": "B", "quantity": 5}]} => 200 {"channel": "etsy", "reference": "1", "total": 300, "fulfilment": "unshipped", "reported": {"version": 1, "unmatched": false}}
        GET /v1/items/1/stock => 200 {"available": 0, "committed": 1, "owed": 1, "on_shelf": 0, "sellable": 0}
        GET /v1/items/3/stock => 200 {"available": 0, "committed": 5, "owed": null, "on_shelf": 5}
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}]} => 409 {"type": "/problems/out-of-stock"}
        GET /v1/items?owed=true&stock=true => 200 {"items": [{"sku": "A", "owed": 1}]}
        GET /v1/items?owed=true => 200 {"items": [{"sku": "A"}]}
        GET /v1/items:summary?owed=true => 200 {"total": 1}
        GET /v1/orders?item=1&fulfilment=unshipped => 200 {"orders": [{"reference": "1"}]}
        POST $ORDER/shipments => 409 {"type": "/problems/not-on-shelf", "sku": "A", "left": 0}
        PATCH /v1/items/1 {"add_quantity": 5} => 200 {"quantity": 4}
        GET /v1/items/1/stock => 200 {"available": 4, "owed": null, "on_shelf": 5, "sellable": 4}
        GET /v1/items?owed=true => 200 {"items": []}
        GET /v1/journal?kind=owed => 200 {"entries": [{"channel": "etsy", "lines": [{"owed_change": 1, "on_hand_change": 0}]}, {"lines": [{"owed_change": -1, "on_hand_change": -1}]}]}
        POST $ORDER/shipments => 200 {"fulfilment": "shipped"}
    "#)
    .await;
}

#[tokio::test]
async fn no_limit_hold_price_or_unknown_sku_refuses_a_report() {
    play(r#"
        PATCH /v1/items/3 {"per_customer": 1} => 200
        POST /v1/holds h {"lines": [{"sku": "B", "quantity": 1}], "customer": "bob"} => 201
        PATCH /v1/items/3 {"on_sale": false} => 200
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 3, "unit_cost": 9}, {"sku": "B", "quantity": 2, "unit_cost": 7}, {"sku": "C", "quantity": 1}]} => 200 {"total": 41, "reported": {"unmatched": true, "lines": [{"item_number": 3}, {"unmatched": false}, {"sku": "C", "unmatched": true}]}}
        GET /v1/items/3/stock => 200 {"available": 0, "held": 1, "committed": 5, "owed": 1, "on_shelf": 5}
        GET /v1/orders?unmatched=true => 200 {"orders": [{"reference": "1"}]}
        POST /v1/items {"title": "Cup", "topic": "x", "cost": 2, "quantity": 4, "sku": "C"} => 201
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 3, "unit_cost": 9}, {"sku": "B", "quantity": 2, "unit_cost": 7}, {"sku": "C", "quantity": 1}]} => 200 {"total": 43, "reported": {"unmatched": false}}
        GET /v1/items/sku:C/stock => 200 {"available": 3}
        GET /v1/orders?unmatched=true => 200 {"orders": []}
        DELETE /v1/holds/h => 204
        GET /v1/items/3/stock => 200 {"available": 0, "held": 0, "owed": null}
    "#)
    .await;
}

#[tokio::test]
async fn numbers_belong_to_a_channel_and_filters_tell_channels_apart() {
    play(r#"
        PUT /v1/channels/etsy/orders/1042 {"version": 1, "lines": [{"sku": "B", "quantity": 1}]} => 200
        PUT /v1/channels/ebay/orders/1042 {"version": 1, "lines": [{"sku": "B", "quantity": 2, "unit_cost": 60}]} => 200
        PUT /v1/channels/etsy/orders/1042 {"version": 2, "lines": [{"sku": "B", "quantity": 1}], "cancelled": true} => 200 {"state": "cancelled"}
        GET /v1/channels/ebay/orders/1042 => 200 {"state": "placed", "total": 120}
        GET /v1/channels/web/orders/1042 => 404 {"type": "/problems/no-such-order"}
        POST $ORDER/cancel => 409 {"type": "/problems/order-of-channel"}
        POST $ORDER/returns => 409 {"type": "/problems/order-of-channel"}
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}], "channel": "web"} => 201 {"channel": "web", "reported": null}
        POST /v1/holds h {"lines": [{"sku": "B", "quantity": 1}], "channel": "web"} => 201 {"channel": "web"}
        POST /v1/holds/h/order => 201 {"channel": "web"}
        POST /v1/orders:batch {"orders": [{"lines": [{"sku": "B", "quantity": 1}], "channel": "till"}]} => 200 {"orders": [{"order": {"channel": "till"}}]}
        GET /v1/items/3/stock => 200 {"available": 0, "committed": 5, "owed": null}
        GET /v1/orders?channel=ebay => 200 {"orders": [{"total": 120}]}
        GET /v1/orders?channel=web => 200 {"orders": [{}, {}]}
        GET /v1/journal?channel=etsy&kind=order,cancel => 200 {"entries": [{"kind": "order", "channel": "etsy", "reference": "1042"}, {"kind": "cancel"}]}
        GET /v1/sales?channel=ebay => 200 {"total": {"net": {"units": 2, "amount": 120}}}
        GET /v1/sales?channel=etsy => 200 {"total": {"sold": {"units": 1}, "net": {"units": 0}}}
        GET /v1/sales => 200 {"total": {"net": {"units": 5, "amount": 270}}}
    "#)
    .await;
}

#[tokio::test]
async fn the_newest_version_wins_and_a_parcel_counts_once() {
    play(r#"
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 2, "lines": [{"sku": "B", "quantity": 2}], "cancelled": true} => 200 {"reference": "A 1/2"}
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 1, "lines": [{"sku": "B", "quantity": 2}]} => 200 {"state": "cancelled", "reported": {"version": 2}}
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 2, "lines": [{"sku": "B", "quantity": 2}]} => 409 {"type": "/problems/version-conflict", "version": 2}
        GET /v1/items/3/stock => 200 {"available": 5}
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 3, "lines": [{"sku": "B", "quantity": 2}]} => 200 {"state": "placed"}
        POST $ORDER/shipments {"lines": [{"sku": "B", "quantity": 1}]} => 200
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 4, "lines": [{"sku": "B", "quantity": 2, "shipped": 1}]} => 200 {"fulfilment": "partly-shipped"}
        GET /v1/items/3/stock => 200 {"available": 3, "committed": 1, "on_shelf": 4}
        PUT /v1/channels/etsy/orders/A%201%2F2 {"version": 5, "lines": [{"sku": "B", "quantity": 2}], "cancelled": true} => 200
        GET /v1/items/3/stock => 200 {"available": 4, "committed": 0, "on_shelf": 4}
    "#)
    .await;
}

#[tokio::test]
async fn another_currency_is_summed_apart() {
    play(r#"
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}]} => 201
        PUT /v1/channels/etsy/orders/1 {"version": 1, "currency": "usd", "sold_at": "2020-01-01T00:00:00Z", "lines": [{"sku": "B", "quantity": 1, "unit_cost": 70}]} => 200 {"currency": "USD", "reported": {"sold_at": "2020-01-01T00:00:00.000Z"}}
        GET /v1/sales?from=2020-01-01&by=month => 200 {"total": {"net": {"amount": 50}}, "other_currencies": ["USD"]}
        GET /v1/sales?period=2020&currency=USD => 200 {"total": {"net": {"amount": 70}}}
        GET /v1/shop => 200 {"currency": "EUR"}
        PUT /v1/channels/etsy/orders/1 {"version": 2, "currency": "GBP", "lines": [{"sku": "B", "quantity": 1, "unit_cost": 70}]} => 409 {"type": "/problems/version-conflict"}
    "#)
    .await;
}

#[tokio::test]
async fn a_resent_version_does_not_undo_an_erasure() {
    play(
        r#"
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 1}], "customer": "ada"} => 200 {"customer": "ada"}
        POST /v1/customers:erase {"customer": "ada"} => 200 {"orders": 1}
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 1}], "customer": "ada"} => 200 {"customer": null}
        PUT /v1/channels/etsy/orders/1 {"version": 2, "lines": [{"sku": "B", "quantity": 2}], "customer": "ada"} => 200 {"customer": null, "erased": true}
    "#,
    )
    .await;
}

#[tokio::test]
async fn a_malformed_report_is_refused_with_its_cause() {
    let shop = play(r#"
        PUT /v1/channels/Etsy/orders/1 {"version": 1, "lines": []} => 400
        PUT /v1/channels/etsy/orders/%ff {"version": 1, "lines": []} => 400
        PUT /v1/channels/etsy/orders/1 {"lines": []} => 400
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [["B", 1]]} => 400
        PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "B", "quantity": 1}], "locations": ["moon"]} => 404 {"type": "/problems/no-such-location"}
        GET /v1/orders?channel=Etsy => 400
        GET /v1/journal?channel= => 400
        GET /v1/sales?channel=a+b => 400
        POST /v1/orders {"lines": [{"sku": "B", "quantity": 1}], "channel": "Web"} => 422
    "#)
    .await;
    let line = json!({"sku": "B", "quantity": 1});
    let report = json!({"version": 1, "lines": [line]});
    shop.expect(&format!("PUT /v1/channels/etsy/orders/{}", "1".repeat(256)), report.clone(), 400, NONE).await;
    for (name, member, cause) in [
        ("version", json!(-1), "version"),
        ("version", json!(1.5), "version"),
        ("lines", json!(vec![line.clone(); 101]), "at most 100 lines"),
        ("lines", json!([line, {"sku": "B", "quantity": -1.5}]), "line 2: quantity"),
        ("lines", json!([{"quantity": i64::MIN}]), "line 1: quantity"),
        ("lines", json!([{"quantity": 1, "id": "é".repeat(128)}]), "line 1: the id"),
        ("lines", json!([{"quantity": 1, "total": 0.5}]), "line 1: total"),
        ("lines", json!([{"quantity": -1, "total": i64::MIN}]), "line 1: total"),
        ("lines", json!([{"quantity": -1, "unit_cost": -5}]), "line 1: unit_cost"),
        ("lines", json!([{"quantity": 1, "shipped": -1}]), "line 1: shipped"),
        ("lines", json!([{"quantity": 1, "location": "North"}]), "line 1: the code of a location"),
        ("lines", json!([{"sku": "B", "quantity": -(1_i64 << 53)}]), "too-large"),
        ("discount", json!(-1), "discount"),
        ("lines", json!([{"sku": "B", "quantity": 1, "returned": 2}]), "line 1: returned"),
        ("lines", json!([{"sku": "B".repeat(256), "quantity": 1}]), "line 1: sku"),
        ("lines", json!([{"sku": "B", "quantity": 1_u64 << 53}]), "too-large"),
        ("currency", json!("USD"), "unit_cost"),
        ("customer", json!(""), "customer"),
        ("locations", json!([]), "locations"),
    ] {
        let body = with(report.clone(), name, member);
        let refused = shop.expect("PUT /v1/channels/etsy/orders/1", body, 422, NONE).await;
        assert!(refused.body.contains(cause), "{refused:?}");
    }
    shop.play("GET /v1/channels/etsy/orders/1 => 404\nGET /v1/items/3/stock => 200 {\"available\": 5}").await;
}

#[tokio::test]
async fn the_longest_report_is_no_heavier_than_its_weight_says() {
    let location = "l".repeat(64);
    let shop = play(&format!("PUT /v1/locations/{location} {{}} => 200")).await;
    let line = |at: usize| {
        let text = format!("{at:x>255}");
        json!({
            "id": text, "sku": text, "source_id": text, "item_number": 3, "title": "t".repeat(1024),
            "location": location, "quantity": 1_u64 << 30, "shipped": 1_u64 << 31, "total": 1_u64 << 40,
        })
    };
    let report = json!({"version": 1, "lines": Vec::from_iter((0..100).map(line))});
    shop.expect("PUT /v1/channels/etsy/orders/1", report, 200, NONE).await;
    let action = shop.frontend.catalog.with(|state| state.last_action.take()).unwrap();
    // Batches and log entries allow for a kibibyte for each unit of weight.
    assert!(encode(&action).len() <= 1024 * action.weight());
}

#[tokio::test]
async fn a_shipment_stands_and_says_so_if_older_orders_cannot_be_read() {
    let shop = play(
        r#"
        PATCH /v1/items/3 {"add_quantity": 1, "promised": true} => 200
        POST /v1/orders ada {"lines": [{"sku": "B", "quantity": 5}]} => 201
        POST /v1/orders bob {"lines": [{"sku": "B", "quantity": 1}]} => 201
        "#,
    )
    .await;
    shop.frontend.catalog.with(|state| state.hold_reads = true);
    let order = shop.play(r#"POST /v1/orders/bob/shipments => 200 {"warnings": [{"code": "shipped-ahead"}]}"#).await;
    assert!(order["warnings"][0]["detail"].as_str().unwrap().contains("could not be checked"), "{order}");
}

#[tokio::test]
async fn the_feed_reports_each_change_of_what_is_sellable() {
    let shop = play("").await;
    let mut page = shop.play(r#"GET /v1/items:changes => 200 {"items": [{"sellable": 0}, {"sellable": 5}]}"#).await;
    for (step, quantity, sellable) in [
        (r#"PATCH /v1/items/3 {"on_sale": false} => 200"#, 5, json!(0)),
        (r#"PATCH /v1/items/3 {"on_sale": true} => 200"#, 5, json!(5)),
        (r#"PATCH /v1/items/3 {"opens_at": "2099-01-01T00:00:00Z"} => 200"#, 5, json!(0)),
        ("POST /v1/items/3/open => 200", 5, json!(5)),
        (r#"POST /v1/holds h {"lines": [{"item_number": 3, "quantity": 3}]} => 201"#, 2, json!(2)),
        (
            r#"POST /v1/holds w {"lines": [{"item_number": 3, "quantity": 4}], "customer": "bob", "wait": true} => 202"#,
            2,
            json!(0),
        ),
        ("DELETE /v1/holds/w => 204", 2, json!(2)),
        (r#"PATCH /v1/items/3 {"tracked": false} => 200"#, 5, Value::Null),
    ] {
        shop.play(step).await;
        page = shop.play(&format!("GET /v1/items:changes?after={} => 200", page["next"].as_str().unwrap())).await;
        let (item, stock) = (&page["items"][0], shop.play("GET /v1/items/3/stock => 200").await);
        assert_eq!([item.get("sellable"), stock.get("sellable")], [Some(&sellable); 2], "{step}");
        assert!(sellable.is_null() || item["quantity"] == quantity, "{step}: {item}");
    }
}

#[tokio::test]
async fn a_packer_sees_the_titles_of_reported_lines_only_with_the_right_to_read_orders() {
    for (right, title) in [("browse", NONE), ("read", json!("Mug for Ada"))] {
        let shop = Described::open(&format!("[roles]\nanyone = ['edit', 'operate', '{right}']")).await;
        shop.play(r#"PATCH /v1/shop {"shipments": true} => 200"#).await;
        let mut line = ChannelLine::new(1);
        line.item_number = Some(3);
        line.title = Some("Mug for Ada".into());
        let report = ChannelReport::new("etsy".into(), "1".into(), 1, vec![line]);
        shop.frontend.catalog.write(Action::ReportOrder(Box::new(report)));
        let order = shop.play(&format!("POST /v1/orders/{}/shipments => 200", channel_order_id("etsy", "1"))).await;
        assert_eq!(order["reported"]["lines"][0]["title"], title);
    }
}
