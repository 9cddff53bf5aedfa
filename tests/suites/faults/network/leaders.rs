//! Leader changes under load: by SIGTERM, by a pause, by rolling restarts, and a leader that clients cannot reach.

use tests::{Client, Request};

use super::*;

/// Replicas stop and start in turn, several times. Each stopped leader hands over.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rolling_restarts_lose_nothing() {
    let mut test = NetworkTest::begin("rolling", Options::new()).await;
    let mut leaders = Vec::new();
    for _ in 0..2 {
        for catalog in test.cluster().catalogs() {
            leaders.push(test.cluster().leader().await);
            test.cluster().stop(&catalog).await;
            test.cluster().restart(&catalog).await;
        }
    }
    test.buys("after two rounds of restarts").await;
    assert!(distinct(&leaders) > 1, "the leadership never moved: {leaders:?}");
    test.judge().await;
}

/// The leader is paused again and again, mostly for less than an election takes. Requests in progress are either
/// acknowledged by a majority or not at all.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn short_pauses_of_the_leader_lose_nothing() {
    const SLEEPS: [u64; 6] = [60, 150, 250, 400, 700, 1500];
    let mut test = NetworkTest::begin("nods", Options::new()).await;
    for sleep_ms in SLEEPS {
        let sleeper = test.cluster().pause("leader").await;
        sleep(Duration::from_millis(sleep_ms)).await;
        test.cluster().resume(&sleeper);
        test.buys(&format!("after a sleep of {sleep_ms} ms")).await;
        sleep(STRETCH / 3).await;
    }
    test.judge().await;
}

/// The leader gets SIGTERM while its link to one follower is slow. The new leader must have all entries.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hand_over_with_a_slow_follower_loses_nothing() {
    let mut test = NetworkTest::begin("transfer", Options::new()).await;
    for _ in 0..2 {
        let leader = test.cluster().leader().await;
        let slow = test.others(&[&leader]).remove(0);
        let link = Link { latency: Duration::from_millis(60), jitter: Duration::from_millis(60), ..Link::default() };
        test.net().set_both(&leader, &slow, link);
        test.run().await;
        test.cluster().stop(&leader).await;
        test.buys(&format!("after {leader} had gone, with a slow link to {slow}")).await;
        test.cluster().restart(&leader).await;
        test.heal();
    }
    test.judge().await;
}

/// Clients cannot reach the leader, but its peers can, so there is no election. Reads go through a peer. Orders wait
/// for the link until their deadline, then are refused or have an unknown outcome. All works again when the link is
/// back.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_cut_from_clients_but_not_from_peers_breaks_no_promise() {
    let options = Options::new().steady().frontends(2).set("deadline_ms", 1500);
    let mut test = NetworkTest::begin("cut-from-clients", options).await;
    let client = Client::new();
    for how in CUTS {
        let leader = test.cluster().leader().await;
        let clients = [servers(test.cluster(), "order"), servers(test.cluster(), "frontend")].concat();
        test.net().part(slice::from_ref(&leader), &clients, how);
        test.cluster().say(&format!("{leader} is cut from order servers and front ends: {how:?}"));
        eventually("a linearizable read gets round the cut", || async {
            let read = Request::get(format!("{}/lookup/1?read=linearizable", test.cluster().front()));
            let answer = client.try_send(read).await.expect("an answer by the deadline");
            ensure!(answer.status == 200, "{answer:?}");
            Ok(())
        })
        .await;
        test.run().await;
        test.heal();
        test.buys("after that").await;
    }
    test.judge().await;
}
