//! The store's time in a shop where nobody writes.

use serde_json::json;
use tests::{Options, Request, TestCluster, eventually, shop::Shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_grace_period_ends_in_a_quiet_shop_with_few_log_entries() {
    let cluster = TestCluster::start("idle", Options::new()).await;
    let shop = Shop::new(&cluster);
    let hold = json!({"lines": [{"item_number": 1, "quantity": 1}], "grace_seconds": 10});
    let hold = shop.post("/v1/holds", hold).await.expect(201).json();
    let url = format!("{}/v1/holds/{}", cluster.front(), hold["id"].as_str().expect("an id"));
    let released_at = shop.client.send(Request::delete(&url)).await.expect(204).revision();
    let read = || async { shop.client.get(format!("{url}?read=linearizable")).await.expect(404) };
    assert_eq!(read().await.json()["released"], true);

    let forgotten_at = eventually("the released hold is forgotten", || async {
        let response = read().await;
        if response.json()["released"] == true { Err("it is remembered") } else { Ok(response.revision()) }
    })
    .await;
    // Without the leader's report of its idle time, an entry counts for two seconds at most.
    assert!(forgotten_at - released_at < 5, "entries {released_at} to {forgotten_at}");
    cluster.wait_equal_hashes().await;
}
