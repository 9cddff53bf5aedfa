//! Read indexes and changes that reach the leader through another replica.

use serde_json::json;
use server_kit::security::transport::catalog_client;
use tests::shop::Shop;
use tokio::time::Instant;

use super::*;

/// The front end shares its machine with a follower, whose state stays behind.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_cut_from_the_leader_reads_and_changes_items() {
    let cluster = TestCluster::start("detour", Options::new().proxied().steady()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 100).await.number;
    let path = format!("/v1/items/{item}");
    let machine = [cluster.followers().await.remove(0), "frontend-1".to_owned()];
    for (how, left) in CUTS.into_iter().zip([99, 98]) {
        shop.warm(&path).await;
        cluster.net().part(&machine, &[cluster.leader().await], how);
        shop.patch(&path, json!({"cost": left})).await.expect(200);
        let order = json!({"lines": [{"item_number": item, "quantity": 1}]});
        shop.post_at("order-1", "/v1/orders", order).await.expect(201);
        assert_eq!(shop.stock(item).await, left);
        let cached = shop.warm(&path).await.json();
        assert_eq!(cached["quantity"], left);
        assert_eq!(cached["cost"], left);
        cluster.net().heal();
    }
}

/// The leader has nothing to commit and hears of no later term, so both stay in theirs.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_and_one_follower_of_five_confirm_no_read() {
    let options = Options::new().catalogs(5).proxied().steady().items_csv(items_csv(&[(1, 100)]));
    let cluster = TestCluster::start("two-of-five", options).await;
    let shop = Shop::new(&cluster);
    cluster.wait_caught_up().await;
    let minority = [cluster.leader().await, cluster.followers().await.remove(0)];
    let read = || shop.get_at(&minority[1], "/v1/items/1?read=linearizable");
    assert_eq!(read().await.expect(200).json()["quantity"], 100);

    let others = Vec::from_iter(cluster.cluster.nodes().into_iter().filter(|node| !minority.contains(node)));
    cluster.net().part(&minority, &others, Cut::Refused);
    shop.order_with_retries("at-the-new-leader", 1).await;
    assert_eq!(cluster.status(&minority[0]).await.role, "leader", "the read would prove nothing");
    let response = read().await;
    assert_eq!(response.status, 503, "a linearizable read lacks an acknowledged order: {}", response.text());
}

/// The only follower votes and answers heartbeats, but cannot get the long entry that comes before the new leader's
/// first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_leader_gives_no_read_index_that_is_not_committed() {
    let cluster = TestCluster::start("uncommitted-index", Options::new().proxied().steady()).await;
    // A restarted replica without orders would first wait for its first items.
    Shop::new(&cluster).order_with_retries("first", 1).await;
    cluster.wait_caught_up().await;
    let leader = cluster.leader().await;
    let followers = cluster.followers().await;
    cluster.net().set(&leader, &followers[0], Link { largest: Some(1_400), ..Link::default() });
    let description = "long ".repeat(700);
    let item = json!({"title": "T", "topic": "t", "cost": 1, "quantity": 1, "attributes": {"text": description}});
    Shop::new(&cluster).post("/v1/items", item).await.expect(201);
    cluster.kill(&followers[1]).await;
    cluster.kill(&leader).await;
    cluster.launch(&leader);
    eventually("it leads again", || async {
        let status = cluster.try_status(&leader).await?;
        ensure!(status.role == "leader", "{status:?}");
        Ok(())
    })
    .await;

    let catalog = catalog_client(&cluster.cluster.layout, "tests", &Default::default());
    let early = catalog.read_index(Instant::now() + STRETCH * 2).await;
    let status = cluster.status(&leader).await;
    assert!(status.committed < status.last_log, "the read would prove nothing: {status:?}");
    assert!(early.is_err(), "{early:?} is beyond {status:?}");
    cluster.net().heal();
    let index = catalog.read_index(Instant::now() + tests::TIMEOUT).await.expect("a read index");
    assert!(index >= status.last_log);
}
