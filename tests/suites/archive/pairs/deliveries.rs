//! Deliveries from files, channels' orders, and owed and promised units, beside a waiting list, an erasure and a
//! recovery.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster, archive::TestArchive};

use super::{Packer, drill, import, post, read, wait_for_hold, write};
use crate::support;

/// Adds a delivery as the page does. Returns the preview.
async fn deliver(packer: &Packer<'_>, query: &str, rows: &str) -> Value {
    let path = format!("/v1/items:preview?stock=add&{query}");
    let preview = packer.send(Method::POST, &path, format!("SKU,Qty\n{rows}"), 200).await;
    for request in preview["requests"].as_array().unwrap() {
        // Twice, as by two people at once.
        for _ in 0..2 {
            post(packer.cluster, "/v1/stock:batch", request["key"].as_str().unwrap(), request["body"].clone()).await;
        }
    }
    preview
}

async fn report(cluster: &TestCluster, sku: &str, version: u64, quantity: u64) -> Value {
    let order = json!({"version": version, "customer": "erased-eve", "lines": [{"sku": sku, "quantity": quantity}]});
    write(cluster, Method::PUT, &format!("/v1/channels/etsy/orders/{sku}"), &format!("{sku}-{version}"), order).await
}

/// The available, owed and promised units, and those on the shelf.
async fn stock(cluster: &TestCluster, sku: &str) -> [u64; 4] {
    let stock = read(cluster, &format!("/v1/items/sku:{sku}/stock?read=linearizable")).await;
    ["available", "owed", "promised", "on_shelf"].map(|field| stock[field].as_u64().unwrap_or(0))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_forgets_only_the_deliveries_and_reports_that_it_has_lost() {
    let archive = TestArchive::new();
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n").secure();
    let (cluster, token) = TestCluster::start_after("archive-deliveries", archive.add_to(options), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "packer", &[Right::Stock], None, None).unwrap()
    })
    .await;
    let cluster = &cluster;
    let packer = Packer { cluster, token };
    archive.start(cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    write(cluster, Method::PATCH, "/v1/shop", "shop", json!({"currency": "EUR", "shipments": true})).await;
    import(cluster, "items", "", "sku,title,price,stock\nMUG,Mug,9,4\nPOT,Pot,5,2\nBOOK,Book,20,0\n").await;
    let promise = async |sku: &str, units: u64| {
        let change = json!({"add_quantity": units, "promised": true});
        write(cluster, Method::PATCH, &format!("/v1/items/sku:{sku}"), &format!("promise-{sku}"), change).await;
    };

    // A delivery pays the debt before it serves the list. A promised unit serves the list too.
    let mug = json!([{"sku": "MUG", "quantity": 1}]);
    post(cluster, "/v1/holds", "bob", json!({"lines": [{"sku": "MUG", "quantity": 4}], "seconds": 3600})).await;
    for customer in ["cy", "di"] {
        post(cluster, "/v1/holds", customer, json!({"lines": mug, "customer": customer, "wait": true})).await;
    }
    report(cluster, "MUG", 1, 2).await;
    assert_eq!(stock(cluster, "MUG").await, [0, 2, 0, 4]);
    deliver(&packer, "delivery=first", "MUG,3").await;
    wait_for_hold(cluster, "cy", "held").await;
    assert_eq!(
        (stock(cluster, "MUG").await, read(cluster, "/v1/holds/di").await["state"].take()),
        ([0, 0, 0, 7], json!("waiting"))
    );
    promise("MUG", 1).await;
    wait_for_hold(cluster, "di", "held").await;

    report(cluster, "POT", 1, 5).await;
    promise("BOOK", 4).await;
    post(cluster, "/v1/orders", "preorder", json!({"lines": [{"sku": "BOOK", "quantity": 1}]})).await;
    let stocks = async || [stock(cluster, "POT").await, stock(cluster, "BOOK").await];
    let (before, after) = ([[0, 3, 0, 2], [3, 0, 4, 0]], [[2, 0, 0, 6], [4, 0, 0, 5]]);
    assert_eq!(stocks().await, before);
    let point = cluster.wait_archived().await.unwrap();

    let go_on = async || {
        deliver(&packer, "delivery=second&arrived=yes", "POT,4\nBOOK,5").await;
        let order = report(cluster, "POT", 2, 4).await;
        assert_eq!(stocks().await, after);
        order
    };
    go_on().await;
    cluster.ctl(&["erase-customer", "erased-eve"]).await;
    drill(&archive, cluster).await;

    let (backup, _) = archive.recover(&["--until", &point.to_string()]).await.unwrap();
    support::restore(cluster, &backup).await;
    assert_eq!(stocks().await, before);
    let repeated = deliver(&packer, "delivery=first&arrived=no", "MUG,3").await;
    assert!(repeated["errors"].to_string().contains("was added already"), "{repeated}");
    let order = go_on().await;
    assert_eq!((&order["erased"], &order["customer"]), (&json!(true), &Value::Null));
}
