//! Owed and promised units and a channel's order on real servers: webhooks, metrics, the indexes, a restart
//! and an erasure.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
    time::Duration,
};

use anyhow::ensure;
use serde_json::{Value, json};
use tests::{
    Options, TestCluster, eventually,
    receiver::{Reaction, Receiver},
    try_eventually,
};

use crate::{reports::full_scan::assert_reports_agree, shop::Shop};

const ORDER: &str = "/v1/channels/etsy/orders/1042";
/// No four bytes of it occur anywhere else, so compression leaves it as it is.
const TITLE: &str = "Wq3zKx8vHb5J";
/// RocksDB flushes at the lowest priority, so a scrub is slow beside other tests.
const SCRUB_TIMEOUT: Duration = Duration::from_secs(300);

async fn report(shop: &Shop<'_>, version: u64, quantity: u64) -> Value {
    let body = json!({"version": version, "lines": [{"item_number": 4, "quantity": quantity}]});
    shop.put(ORDER, body).await.expect(200).json()
}

/// The reported order lacks two units, and the only other unshipped order has its one.
async fn assert_waits(shop: &Shop<'_>) {
    let order = shop.get(ORDER).await.expect(200).json();
    assert_eq!(order["waiting_for"], json!([{"item_number": 4, "quantity": 2, "location": "main"}]));
    let by_id = format!("/v1/orders/{}", order["id"].as_str().expect("an id"));
    for node in ["frontend-1", "order-1"] {
        assert_eq!(shop.get_at(node, &by_id).await.expect(200).json(), order, "{node}");
    }
    let list = async |filter: &str| shop.get(&format!("/v1/orders?{filter}")).await.expect(200).json()["orders"].take();
    for filter in ["ready=false", "fulfilment=unshipped&ready=false", "item=4"] {
        assert_eq!(list(filter).await, json!([order]), "{filter}");
    }
    let other = list("item=1").await;
    assert!(other[0]["to_ship"][0].is_object() && other[0]["waiting_for"].is_null(), "{other}");
    assert_eq!(list("ready=true").await, other);
}

/// Reports an order of Ada's, lowers its price, and then leaves out its item.
async fn assert_correction_is_no_sale(shop: &Shop<'_>, events: &Mutex<Vec<Value>>) {
    for (version, item, cost) in [(1, Some(6), 1000), (2, Some(6), 900), (3, None, 900)] {
        let line = json!({"item_number": item, "title": TITLE, "quantity": 3, "shipped": 3, "unit_cost": cost});
        let body = json!({"version": version, "customer": "ada", "lines": [line]});
        shop.put("/v1/channels/fair/orders/7", body).await.expect(200);
    }
    let told = eventually("the last version has reached the receiver", async || {
        let mut told = events.lock().expect("a lock").clone();
        told.retain(|event| event["data"]["channel"] == "fair" && event["type"] != "order.reported");
        ensure!(told.iter().any(|event| event["type"] == "stock.warning"), "{}", json!(told));
        Ok(told)
    })
    .await;
    let types: Vec<_> = told.iter().map(|event| &event["type"]).collect();
    assert_eq!(types, ["order.placed", "order.corrected", "stock.warning"]);
    assert_eq!(told[1]["data"]["lines"][0]["corrected"], -300);
    assert_eq!(told[2]["data"]["lines"][0]["warning"]["code"], "units-kept");
    let sales = shop.get("/v1/sales?channel=fair").await.expect(200).json();
    assert_eq!(sales["total"]["net"], json!({"units": 3, "amount": 2700}));
}

fn files_with_title(path: &Path) -> Vec<PathBuf> {
    if let Ok(entries) = fs::read_dir(path) {
        let entries = entries.flatten().filter(|entry| entry.file_name() != "reserve");
        return entries.flat_map(|entry| files_with_title(&entry.path())).collect();
    }
    let has_it = fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(TITLE));
    has_it.then(|| path.to_owned()).into_iter().collect()
}

async fn assert_erasure_removes_title(shop: &Shop<'_>) {
    let folder = shop.cluster.data("catalog-1");
    shop.cluster.ctl(&["snapshot"]).await;
    assert!(!files_with_title(&folder).is_empty());
    let erased = shop.post("/v1/customers:erase", json!({"customer": "ada"})).await.expect(200).json();
    let revision = erased["revision"].as_f64().expect("a revision");
    let scrubbed = try_eventually("the files are scrubbed", SCRUB_TIMEOUT, async || {
        let index = shop.metric("catalog-1", "catalog_scrubbed_index").await;
        if index >= revision { Ok(()) } else { Err(index) }
    });
    scrubbed.await.expect("a scrub");
    assert_eq!(files_with_title(&folder), Vec::<PathBuf>::new());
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
    assert_waits(shop).await;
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
    assert_correction_is_no_sale(&shop, &events).await;

    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("it serves again");
    let shop = Shop::new(&cluster);
    assert_eq!(report(&shop, 1, 3).await["reported"]["version"], 2);
    assert_shown(&shop).await;
    assert_reports_agree(&shop).await;
    assert_erasure_removes_title(&shop).await;
}
