//! All catalogs start again with empty disks while front ends and order servers keep running. Revisions begin again, so
//! old positions, tags and cached answers must not be taken for new ones.

use futures::StreamExt;
use serde_json::json;
use tests::{Options, Request, TestCluster, eventually};

use crate::shop::Shop;

/// Kills all catalogs and removes their data.
async fn end_catalogs(cluster: &TestCluster) {
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
        std::fs::remove_dir_all(cluster.data(&node)).expect("its data can be removed");
    }
}

async fn begin_catalogs(cluster: &TestCluster) {
    cluster.permit_new_store();
    for node in cluster.catalogs() {
        cluster.start_node(&node).expect("it starts");
    }
    cluster.wait_serving(&cluster.catalogs()).await.expect("the catalogs serve");
}

/// The text of a stream up to its end.
async fn all_of(stream: reqwest::Response) -> String {
    let mut text = String::new();
    let mut bytes = stream.bytes_stream();
    while let Some(Ok(part)) = bytes.next().await {
        text += std::str::from_utf8(&part).expect("UTF-8");
    }
    text
}

/// A front end and an order server that keep running answer from the new store only. Old tags, positions and streams
/// are refused.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tags_and_positions_of_the_old_store_are_refused_by_the_new_one() {
    let cluster = TestCluster::start("anew", Options::new()).await;
    let shop = Shop::new(&cluster);
    let front = cluster.front();
    let tag = shop.get("/v1/items/3").await.expect(200).header("etag").expect("a tag").to_owned();
    let mut last = 0;
    for _ in 0..8 {
        last = shop.buy(1).await.expect(200).revision();
    }
    shop.warm("/lookup/1").await;
    let http = reqwest::Client::builder().no_proxy().build().expect("a client");
    let open = http.get(format!("{front}/v1/watch")).send().await.expect("an answer");
    let open = tokio::spawn(all_of(open));

    end_catalogs(&cluster).await;
    eventually("the cache ends with the proof that it is fresh", || async {
        let answer = shop.get("/lookup/1").await;
        if answer.status == 503 { Ok(()) } else { Err(format!("{answer:?}")) }
    })
    .await;
    begin_catalogs(&cluster).await;

    let quantity = eventually("the front end answers again", || async {
        let answer = shop.get("/lookup/1").await;
        if answer.status == 200 { Ok(answer.json()["quantity"].clone()) } else { Err(format!("{answer:?}")) }
    });
    assert_eq!(quantity.await, 100, "the first answer is of the new store");
    assert!(open.await.expect("it does not panic").contains("event: compacted"), "whoever watched is told to reload");
    for after in [last, last + 1_000_000] {
        let resumed = Request::get(format!("{front}/v1/watch")).header("last-event-id", after.to_string());
        let refused = shop.client.send(resumed).await.expect(410).json();
        assert_eq!(refused["type"], "/problems/compacted", "{refused}");
    }
    // The new store has loaded the item at the same revision.
    let known = Request::get(format!("{front}/v1/items/3")).header("if-none-match", &tag);
    let now = shop.client.send(known).await.expect(200);
    assert_ne!(now.header("etag"), Some(tag.as_str()));
    let change = Request::patch(format!("{front}/v1/items/3"), json!({"cost": 1}).to_string()).header("if-match", &tag);
    shop.client.send(change).await.expect(412);

    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    shop.post("/v1/orders", order.clone()).await.expect(201);
    eventually("the order server sells out of the new store", || async {
        let answer = shop.post_at("order-1", "/v1/orders", order.clone()).await;
        if answer.status == 201 { Ok(()) } else { Err(format!("{answer:?}")) }
    })
    .await;
    assert_eq!(
        shop.get_at("order-1", "/v1/orders").await.expect(200).json()["orders"].as_array().map(Vec::len),
        Some(2)
    );
}

/// Here the new log is longer than the old one before the front end looks again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_front_end_notices_a_new_store_with_a_longer_log() {
    let cluster = TestCluster::start("anew-longer", Options::new()).await;
    let shop = Shop::new(&cluster);
    shop.get("/update_c/2/7").await.expect(200);
    shop.warm("/lookup/2").await;
    cluster.pause("frontend-1").await;
    let stale_at = tokio::time::Instant::now() + cluster.cluster.layout.freshness;
    end_catalogs(&cluster).await;
    begin_catalogs(&cluster).await;
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    let mut sold = 0;
    while sold < 30 {
        sold += u64::from(shop.post_at("order-2", "/v1/orders", order.clone()).await.status == 201);
    }
    // Within the freshness bound, the old answer would be allowed.
    tokio::time::sleep_until(stale_at).await;
    cluster.resume("frontend-1");
    let lookup = eventually("the front end answers again", || async {
        let answer = shop.get("/lookup/2").await;
        if answer.status == 200 { Ok(answer.json()) } else { Err(format!("{answer:?}")) }
    });
    assert_eq!(lookup.await["cost"], 51, "the first answer is of the new store");
}
