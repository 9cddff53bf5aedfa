//! Owed and promised units and a channel's order on real servers: webhooks, metrics, the indexes and a restart.

use std::sync::{Arc, Mutex};

use anyhow::ensure;
use reqwest::Method;
use serde_json::{Value, json};
use tests::{
    Options, Request, TestCluster, eventually,
    receiver::{Reaction, Receiver},
};

use crate::shop::Shop;

async fn report(shop: &Shop<'_>, version: u64, quantity: u64) -> Value {
    let body = json!({"version": version, "lines": [{"item_number": 4, "quantity": quantity}]});
    let request = Request::new(Method::PUT, shop.cluster.front() + "/v1/channels/etsy/orders/1042");
    shop.client.send(request.header("content-type", "application/json").body(body.to_string())).await.expect(200).json()
}

async fn assert_shown(shop: &Shop<'_>) {
    eventually("the metrics show the absent units", async || {
        let owed = shop.metric("catalog-1", "catalog_units_owed").await;
        let units = [owed, shop.metric("catalog-1", "catalog_units_promised").await];
        if units == [2.0, 7.0] { Ok(()) } else { Err(format!("{units:?}")) }
    })
    .await;
    eventually("the indexes have the order", async || {
        let sales = shop.get("/v1/sales?channel=etsy&read=linearizable").await.json();
        let orders = shop.get("/v1/orders?channel=etsy&item=4&fulfilment=unshipped").await.json();
        ensure!(sales["total"]["net"]["units"] == 12 && orders["orders"][0]["total"] == 24, "{sales} {orders}");
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn absent_units_reach_webhooks_and_metrics_and_outlast_a_restart() {
    let events = Arc::new(Mutex::new(Vec::new()));
    let received = events.clone();
    let receiver = Receiver::start(move |delivery| {
        received.lock().expect("a lock").extend(delivery.events());
        Reaction::Status(204)
    })
    .await;
    let cluster = TestCluster::start("channels", Options::single().webhooks_to(&receiver.address)).await;
    let shop = Shop::new(&cluster);
    shop.patch("/v1/shop", json!({"shipments": true})).await.expect(200);
    for types in ["*", "item.changed"] {
        shop.post("/v1/webhooks", json!({"url": receiver.url("/"), "types": [types]})).await.expect(201);
    }
    // Item 4 has 10 units, and item 6 has 100.
    shop.buy(1).await.expect(200);
    report(&shop, 1, 3).await;
    report(&shop, 2, 12).await;
    shop.patch("/v1/items/6", json!({"add_quantity": 7, "promised": true})).await.expect(200);

    for (kind, member, value) in [
        ("order.placed", "/data/lines/0/committed_change", json!(9)),
        ("order.reported", "/data/channel", json!("etsy")),
        ("stock.owed", "/data/lines/0/owed_change", json!(2)),
        ("stock.promised", "/data/lines/0/promised_change", json!(7)),
        ("item.changed", "/data/sellable", json!(107)),
    ] {
        eventually(kind, async || {
            let events = events.lock().expect("a lock");
            let is_it = |event: &Value| event["type"] == kind && event.pointer(member) == Some(&value);
            ensure!(events.iter().any(is_it), "{}", json!(*events));
            Ok(())
        })
        .await;
    }
    assert_shown(&shop).await;

    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("it serves again");
    let shop = Shop::new(&cluster);
    assert_eq!(report(&shop, 1, 3).await["reported"]["version"], 2);
    assert_shown(&shop).await;
}
