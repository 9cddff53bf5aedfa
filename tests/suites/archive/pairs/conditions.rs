//! Requests that depend on what their sender has seen, when a recovery has taken that back.

use serde_json::{Value, json};
use tests::{Options, TestCluster, archive::TestArchive, shop::Shop};

use super::{drill, import, read};
use crate::support;

fn parcel(if_shipped: u64) -> Value {
    json!({"lines": [{"sku": "MUG", "quantity": 1}], "if_shipped": if_shipped})
}

fn price_change(from: u64, to: u64) -> Value {
    json!({"existing": "update", "items": [{"sku": "MUG", "cost": to, "if_unchanged": {"cost": from}}]})
}

fn report(version: u64, returned: u64) -> Value {
    json!({"version": version, "lines": [{"sku": "SET", "quantity": 2, "shipped": 2, "returned": returned}]})
}

/// The shelf before and after each count.
async fn counts(cluster: &TestCluster) -> Value {
    let journal = read(cluster, "/v1/journal?kind=count").await;
    let lines = journal["entries"].as_array().unwrap().iter().map(|entry| &entry["lines"][0]);
    lines.map(|line| json!([line["previous_on_shelf"], line["on_shelf"]])).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conditions_counts_and_warnings_follow_the_recovered_state() {
    let archive = TestArchive::new();
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n");
    let cluster = &TestCluster::start("archive-conditions", archive.add_to(options)).await;
    let shop = Shop::new(cluster);
    let ship = async |key: &str, if_shipped: u64| {
        shop.post_under(key, "frontend-1", "/v1/orders/ada/shipments", parcel(if_shipped)).await
    };
    archive.start(cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    shop.patch("/v1/shop", json!({"currency": "EUR", "shipments": true})).await.expect(200);
    import(cluster, "items", "", "sku,title,price,stock\nMUG,Mug,9,10\nSET,Two mugs,15,2\n").await;
    let mugs = |quantity: u64| json!([{"sku": "MUG", "quantity": quantity}]);
    shop.post_under("ada", "frontend-1", "/v1/orders", json!({"lines": mugs(3)})).await.expect(201);
    ship("first", 0).await.expect(200);
    shop.put("/v1/items/sku:MUG/stock", json!({"on_shelf": 8, "if_on_shelf": 9})).await.expect(200);
    shop.put("/v1/channels/etsy/orders/1", report(1, 0)).await.expect(200);
    shop.patch("/v1/items/sku:SET", json!({"parts": mugs(2)})).await.expect(200);
    let point = cluster.wait_archived().await.unwrap();

    let make_later_writes = async || {
        ship("second", 1).await.expect(200);
        shop.post("/v1/items:batch", price_change(900, 950)).await.expect(200);
        let order = shop.put("/v1/channels/etsy/orders/1", report(2, 1)).await.expect(200).json();
        assert_eq!(order["warnings"][0]["code"], "became-kit", "{order}");
        shop.put("/v1/items/sku:MUG/stock", json!({"on_shelf": 5, "if_on_shelf": 7})).await.expect(200);
        assert_eq!(counts(cluster).await, json!([[9, 8], [7, 5]]));
    };
    make_later_writes().await;
    drill(&archive, cluster).await;

    let (backup, _) = archive.recover(&["--until", &point.to_string()]).await.unwrap();
    support::restore(cluster, &backup).await;
    assert_eq!(counts(cluster).await, json!([[9, 8]]));
    // A retry is recognised before its condition is checked.
    ship("first", 0).await.expect(200);
    assert_eq!(ship("third", 2).await.expect(409).json()["type"], "/problems/shipments-changed");
    let conflict = shop.post("/v1/items:batch", price_change(950, 990)).await.expect(409).json();
    assert_eq!(conflict["type"], "/problems/edit-conflict");
    make_later_writes().await;
}
