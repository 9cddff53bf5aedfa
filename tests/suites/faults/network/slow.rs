//! Slow links: latency and jitter, losses, and one narrow link.

use super::*;

/// All links have latency and jitter.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn latency_and_jitter_break_no_promise() {
    let mut test = NetworkTest::begin("latency", Options::new()).await;
    let nodes = test.cluster().cluster.nodes();
    let link = Link { latency: Duration::from_millis(15), jitter: Duration::from_millis(20), ..Link::default() };
    test.set(&nodes, &nodes, link);
    test.cluster().say("15 to 35 ms on every link");
    for _ in 0..3 {
        test.run().await;
    }
    test.buys("over long links").await;
    test.judge().await;
}

/// Three percent of the pieces are lost on all links between servers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn loss_breaks_no_promise() {
    let test = NetworkTest::begin("loss", Options::new()).await;
    let nodes = test.cluster().cluster.nodes();
    test.set(&nodes, &nodes, Link { loss: 0.03, ..Link::default() });
    test.cluster().say("3 % are lost on every link");
    for _ in 0..4 {
        test.run().await;
    }
    test.judge().await;
}

/// One follower has a link with 1 Mbit/s. It lags but stays a member, and nobody waits for it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_on_a_narrow_link_does_not_delay_the_others() {
    let mut test = NetworkTest::begin("narrow", Options::new()).await;
    let (leader, term) = test.leader().await;
    let narrow = test.others(&[&leader]).remove(0);
    let link = Link { rate: Some(1_000_000 / 8), ..Link::default() };
    test.set(&test.others(&[&narrow]), slice::from_ref(&narrow), link);
    test.cluster().say(&format!("1 Mbit/s to {narrow}"));
    for _ in 0..4 {
        test.run().await;
    }
    test.buys(&format!("while {narrow} hangs on a narrow link")).await;
    let now = test.leader().await.1;
    assert!(now <= term + FEW_TERMS, "term {now} after {term}");
    test.judge().await;
}

/// A new connection takes longer than a heartbeat may. The next heartbeat uses the connection that is open by then. The
/// layout has the times that earlier releases needed for such distances.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn distant_replicas_elect_a_leader_that_stays() {
    let options = Options::new().raft("heartbeat_ms", 240).raft("election_min_ms", 960).raft("election_max_ms", 1680);
    let mut test = NetworkTest::begin("long-way", options).await;
    let catalogs = test.cluster().catalogs();
    test.set(&catalogs, &catalogs, Link { latency: Duration::from_millis(80), ..Link::default() });
    test.cluster().say("80 ms each way between replicas");
    // The next leader needs new connections.
    let killed = test.cluster().kill("leader").await;
    test.buys(&format!("over new connections, without {killed}")).await;
    test.cluster().restart(&killed).await;
    let elected = test.leader().await;
    for _ in 0..4 {
        test.run().await;
        test.buys("over a long way").await;
    }
    assert_eq!(test.leader().await, elected, "the leader and its term");
    test.judge().await;
}
