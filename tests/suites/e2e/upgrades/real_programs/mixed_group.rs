//! Raft between replicas of two releases, in both directions.

use serde_json::json;
use tests::{Options, net::Cut, shop::Shop, trial::Trial};

use super::{make_leader, outrun_stopped_replica, start_from, start_previous, switch, wait_for_progress};

/// Leaders of both releases are killed and paused, so that a follower of each release must vote for the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_group_of_both_releases_elects_after_a_kill_and_after_a_pause() {
    let Some((cluster, _, new)) = start_previous("upgrade-elections", Options::new()).await else { return };
    let (shop, mut orders) = (Shop::new(&cluster), 0);
    // Each round upgrades one replica, and then loses one whose two peers run different releases.
    for (upgraded, lost) in [(1, 3), (3, 1)] {
        let (upgraded, node) = (format!("catalog-{upgraded}"), format!("catalog-{lost}"));
        switch(&cluster, &[&upgraded], &new).await;
        make_leader(&cluster, lost).await;
        cluster.pause(&node).await;
        shop.order_with_retries(&format!("paused-{lost}"), 1).await;
        cluster.resume(&node);
        make_leader(&cluster, lost).await;
        cluster.kill(&node).await;
        shop.order_with_retries(&format!("killed-{lost}"), 1).await;
        cluster.restart(&node).await;
        orders += 2;
    }
    cluster.wait_equal_hashes().await;
    assert_eq!(shop.units_ordered(1).await, orders);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn handovers_and_snapshots_go_in_both_directions() {
    // With long timeouts, only a handover changes the leader.
    let Some((cluster, old, new)) = start_previous("upgrade-raft", Options::new().steady()).await else { return };
    let mut trial = Trial::begin(cluster, 1, 2).await.expect("a cluster that serves");
    let cluster = &trial.cluster;
    // catalog-1 is alone with its release, so each snapshot and each vote that it gets comes from the other release.
    for (own, others) in [(&new, &old), (&old, &new)] {
        switch(cluster, &["catalog-2", "catalog-3"], others).await;
        let installed = || cluster.log("catalog-1").matches("installing the snapshot").count();
        cluster.stop("catalog-1").await;
        let before = installed();
        outrun_stopped_replica(cluster).await;
        start_from(cluster, "catalog-1", own).await;
        wait_for_progress(cluster).await;
        assert!(installed() > before, "catalog-1 must catch up from a snapshot");

        make_leader(cluster, 2).await;
        let term = cluster.status("catalog-2").await.term;
        for leader in [1, 2] {
            wait_for_progress(cluster).await;
            make_leader(cluster, leader).await;
        }
        assert_eq!(cluster.status("catalog-2").await.term, term + 2, "each successor wins its first election");
    }
    trial.faults_ended().await;
    let (_, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    assert_eq!(report.violations, []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_entries_and_relayed_requests_go_in_both_directions() {
    let options = Options::new().proxied().steady();
    let Some((cluster, _, new)) = start_previous("upgrade-long", options).await else { return };
    switch(&cluster, &["catalog-1", "frontend-1"], &new).await;
    let shop = Shop::new(&cluster);
    let item = |sku: String| json!({"sku": sku, "title": "Long", "attributes": {"description": "x".repeat(4_000)}});
    for leader in [1, 2] {
        let items = Vec::from_iter((0..50).map(|row| item(format!("LONG-{leader}-{row}"))));
        make_leader(&cluster, leader).await;
        cluster.net().part(&["frontend-1".to_owned()], &["catalog-2".to_owned()], Cut::Refused);
        shop.post_at("frontend-1", "/v1/items:batch", json!({"items": items})).await.expect(200);
        shop.order_with_retries(&format!("led-by-{leader}"), 1).await;
        shop.get(&format!("/v1/orders/led-by-{leader}?read=linearizable")).await.expect(200);
        cluster.wait_equal_hashes().await;
    }
}
