//! A restored store starts closed at every server, and stays so until it is reopened.

use serde_json::json;
use tests::{Options, TestCluster};

use crate::{backup::sh, shop::Shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_unit_is_not_sold_again_after_a_restore() {
    let cluster = &TestCluster::start("closed", Options::single()).await;
    let shop = Shop::new(cluster);
    let item = shop.own_item(5, 2).await.number;
    let body = json!({"lines": [{"item_number": item, "quantity": 1}]});
    let order = async |key, node, query| shop.post_under(key, node, &format!("/v1/orders{query}"), body.clone()).await;
    order("kept", "frontend-1", "").await.expect(201);
    cluster.backup(&cluster.data("b"), "catalog-1").await;
    order("lost", "frontend-1", "").await.expect(201);
    cluster.kill_at_once(&cluster.cluster.nodes());
    sh(cluster, "rm -r catalog-1; catalog-raft -i 1 --restore b", 0, "start closed").await;
    cluster.start_all().await.expect("a closed server is ready");
    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("it serves after a restart");

    for node in ["frontend-1", "order-1"] {
        assert_eq!(order("new", node, "").await.expect(503).json()["type"], "/problems/store-closed");
        assert!(shop.get_at(node, &format!("/buy/{item}?lost=true")).await.expect(503).text().contains("closed"));
        order("kept", node, "").await.expect(201);
    }
    let batch = shop.post("/v1/orders:batch", json!({"orders": [body]})).await.expect(200).json();
    assert_eq!(batch["orders"][0]["status"], 503);
    assert_eq!(shop.get("/v1/shop").await.json()["closed"], true);
    assert_eq!(shop.metric("catalog-1", "catalog_store_closed").await as u64, 1);
    assert!(shop.get_at("catalog-1", "/v1/status").await.text().contains("store_closed"));

    order("lost", "frontend-1", "?lost=true").await.expect(201);
    shop.patch("/v1/shop", json!({"closed": true})).await.expect(422);
    assert!(shop.patch("/v1/shop", json!({"closed": false})).await.expect(200).json()["closed"].is_null());
    assert_eq!(order("new", "frontend-1", "").await.expect(409).json()["type"], "/problems/out-of-stock");
    assert_eq!(shop.metric("catalog-1", "catalog_store_closed").await as u64, 0);
}
