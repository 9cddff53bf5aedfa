//! A leader that falls silent is replaced without waiting for Raft's timeouts.

use tests::{Options, TestCluster, net::Cut, shop::Shop};

/// With a lease of ten minutes, only the missing pulses can start an election before the test's deadline.
async fn start(name: &str) -> TestCluster {
    // A vote that takes longer than the minimum would be repeated only after that lease.
    let options = Options::new().proxied().raft("election_min_ms", 2_000).raft("election_max_ms", 600_000);
    let cluster = TestCluster::start(name, options).await;
    Shop::new(&cluster).order_with_retries("before", 1).await;
    cluster.wait_caught_up().await;
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_leader_is_replaced() {
    let cluster = start("paused-leader").await;
    let paused = cluster.pause("leader").await;
    Shop::new(&cluster).order_with_retries("after", 1).await;
    cluster.resume(&paused);
    cluster.wait_equal_hashes().await;
    assert_eq!(Shop::new(&cluster).units_ordered(1).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_is_replaced_only_when_a_majority_cannot_hear_it() {
    let cluster = start("cut-leader").await;
    let (shop, leader, followers) = (Shop::new(&cluster), [cluster.leader().await], cluster.followers().await);
    let term = cluster.status(&leader[0]).await.term;
    cluster.net().part(&leader, &followers[..1], Cut::Silent);
    cluster.wait_for_log(&followers[0], "has fallen silent").await;
    shop.order_with_retries("one-cut", 1).await;
    assert_eq!(cluster.status(&followers[1]).await.term, term);
    cluster.net().part(&leader, &followers[1..], Cut::Silent);
    shop.order_with_retries("both-cut", 1).await;
    assert!(cluster.status(&followers[1]).await.term > term);
}
