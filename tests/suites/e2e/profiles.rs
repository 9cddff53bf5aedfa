//! Items with SKUs and attributes through real servers.

use serde_json::{Value, json};
use tests::{Options, Request, TestCluster, shop::Shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_largest_batch_is_replicated_read_in_one_page_and_sold_by_sku() {
    let cluster = TestCluster::start("profiles", Options::new().set("deadline_ms", 19_000)).await;
    let (shop, identifier) = (Shop::new(&cluster), |n: u64| format!("{n:0255}"));
    let row = |n| {
        json!({
            "sku": identifier(n), "source_id": identifier(n), "barcode": identifier(n), "product": identifier(0),
            "title": "t".repeat(1024), "topic": "t".repeat(256), "cost": 5, "quantity": 2,
            "options": {"o": "o".repeat(511)}, "attributes": {"a": "a".repeat(4095)},
        })
    };
    shop.post("/v1/items:batch", json!({"items": Value::from_iter((8..1008).map(row))})).await.expect(200);
    let order = json!({"lines": [{"sku": identifier(1007), "quantity": 1}]}).to_string();
    shop.client.send(Request::post(cluster.url("order-1") + "/v1/orders", order)).await.expect(201);
    cluster.wait_equal_hashes().await;

    let numbers = (8..1008).map(|n| n.to_string()).collect::<Vec<_>>().join(",");
    let path = format!("/v1/items?read=linearizable&numbers={numbers}");
    for node in ["frontend-1", "catalog-2"] {
        let page = shop.client.get(cluster.url(node) + &path).await.expect(200).json();
        let last = &page["items"][999];
        assert!(
            page["next"].is_null() && last["quantity"] == 1 && last["attributes"] == row(0)["attributes"],
            "{last}"
        );
    }
    let brief = shop.get("/v1/items?numbers=8&stock=true&attributes=false").await.expect(200).json();
    assert!(brief["items"][0]["on_hand"] == 2 && brief["items"][0]["attributes"].is_null(), "{brief}");
    shop.get(&format!("{path},1")).await.expect(400);
}
