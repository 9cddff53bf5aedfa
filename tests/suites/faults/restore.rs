//! A group that is restored from a backup while front ends, watchers and clients go on with what they know.

use std::{fs, time::Duration};

use serde_json::json;
use tests::{
    Options, TestCluster, eventually,
    shop::{BOUGHT, Shop},
};
use uuid::Uuid;

/// Only the catalogs stop. What an order server, a front end and a client know of the time before does no harm.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_group_goes_on_and_old_knowledge_does_no_harm() {
    let cluster = TestCluster::start("restore", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000).await;
    let order = async |key: &str| {
        let body = json!({"lines": [{"item_number": item.number, "quantity": 1}]});
        let answer = shop.post_under(key, "frontend-1", "/v1/orders", body).await;
        assert!([200, 201].contains(&answer.status), "{answer:?}");
        answer.json()["id"].as_str().expect("an id").to_owned()
    };
    let (early, late) = (Uuid::new_v4().to_string(), Uuid::new_v4().to_string());
    for _ in 0..5 {
        assert_eq!(shop.buy(item.number).await.text(), BOUGHT);
    }
    let placed = order(&early).await;
    let (ledger, stock) = (shop.ledger("frontend-1").await, shop.stock(item.number).await);
    let file = cluster.cluster.run_dir.join("last.backup");
    cluster.backup(&file, "catalog-2").await;
    let file = file.to_str().expect("a path that is text");
    order(&late).await;
    let before = shop.get(&format!("/v1/items/{}?read=linearizable", item.number)).await.expect(200).revision();
    let path = format!("/v1/watch?after={before}");

    let (refused, why) = cluster.restore(file).await;
    assert!(!refused && why.contains("catalog-1"), "it runs: {why}");
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
    }
    let (refused, why) = cluster.restore(file).await;
    assert!(!refused && why.contains("move its folder") && why.contains("aside"), "it has data: {why}");
    for node in cluster.catalogs() {
        fs::rename(cluster.data(&node), cluster.data(&format!("{node}-before"))).expect("a rename");
    }
    assert!(cluster.restore(file).await.0);
    cluster.start_all().await.expect("it serves again");
    shop.wait_for_new_store().await;

    assert_eq!(shop.ledger("frontend-1").await, ledger, "all that was sold before, and nothing else");
    assert_eq!(shop.stock(item.number).await, stock);
    eventually("the cache forgets what was", || async {
        let seen = shop.lookup(item.number).await["quantity"].as_u64();
        anyhow::ensure!(seen == Some(stock), "{seen:?}");
        Ok(())
    })
    .await;
    let compacted = shop.get(&path).await;
    assert_eq!((compacted.status, &compacted.json()["title"]), (410, &json!("Compacted")), "{compacted:?}");
    assert_eq!(order(&early).await, placed, "it is known for ever");
    assert_eq!(shop.stock(item.number).await, stock);
    cluster.reopen().await;
    let again = order(&late).await;
    assert_eq!(order(&late).await, again);
    assert_eq!(shop.stock(item.number).await, stock - 1, "placed again, once");
    let now = shop.get(&format!("/v1/items/{}?read=linearizable", item.number)).await.expect(200).revision();
    assert!(now > before + 1_000_000_000, "{now} after {before}");
    cluster.wait_equal_hashes().await;

    // Its disk is not the one that has joined the new group.
    cluster.kill("catalog-3").await;
    fs::rename(cluster.data("catalog-3"), cluster.data("catalog-3-restored")).expect("a rename");
    fs::rename(cluster.data("catalog-3-before"), cluster.data("catalog-3")).expect("a rename");
    cluster.launch("catalog-3");
    eventually("the old replica is refused", || async {
        anyhow::ensure!(cluster.cluster.process("catalog-3").is_none(), "it runs");
        Ok(())
    })
    .await;
    assert!(cluster.log("catalog-3").contains("refuses this replica"), "{}", cluster.log("catalog-3"));
    cluster.kill("catalog-1").await;
    let (refused, why) = cluster.restore(file).await;
    assert!(!refused && why.contains("restored already"), "{why}");
}

/// The replica that begins with the backup is killed again and again, wherever it is.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_that_is_killed_at_any_step_goes_on_with_the_next_start() {
    let cluster = TestCluster::start("killed-restore", Options::new()).await;
    let shop = Shop::new(&cluster);
    for _ in 0..20 {
        assert_eq!(shop.buy(1).await.text(), BOUGHT);
    }
    let ledger = shop.ledger("frontend-1").await;
    let file = cluster.cluster.run_dir.join("last.backup");
    cluster.backup(&file, "catalog-2").await;
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
        fs::remove_dir_all(cluster.data(&node)).expect("its folder");
    }
    assert!(cluster.restore(file.to_str().expect("a path that is text")).await.0);
    cluster.launch("catalog-2");
    cluster.launch("catalog-3");
    for step in 0..12 {
        cluster.launch("catalog-1");
        tokio::time::sleep(Duration::from_millis(step * 15)).await;
        cluster.kill("catalog-1").await;
    }
    cluster.start_all().await.expect("it serves");
    shop.wait_for_new_store().await;
    assert_eq!(shop.ledger("frontend-1").await, ledger);
    cluster.reopen().await;
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    cluster.wait_equal_hashes().await;
}
