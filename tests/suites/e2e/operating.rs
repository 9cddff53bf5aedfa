//! Commands to replicas over their peer ports: build a snapshot, change the leader. Also restarts and crashes.

use std::time::{Duration, Instant};

use catalog_net::client::{CatalogClient, Error};
use rustix::process::Signal;
use tests::{Operator, Options, TestCluster, eventually, watcher::direct_client};

use crate::shop::{BOUGHT, Customers, Shop, some_buys};

fn soon() -> tokio::time::Instant {
    tokio::time::Instant::now() + Duration::from_secs(20)
}

fn id_of(node: &str) -> u64 {
    node.rsplit('-').next().and_then(|id| id.parse().ok()).expect("catalog-<id>")
}

/// Why the leader refuses to hand over.
async fn stays(catalog: &CatalogClient, to: Option<u64>) -> String {
    match catalog.transfer_leader(to, soon()).await {
        Ok(Err(why)) => why,
        other => panic!("{other:?}"),
    }
}

/// A leader hands over to the named replica at once, and buyers do not notice.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leader_hands_over_under_load_and_nothing_is_lost() {
    // A third replica must not win while the successor syncs its vote.
    let options = Options::new().raft("election_min_ms", 1000).raft("election_max_ms", 1500);
    let cluster = TestCluster::start("transfer", options).await;
    let shop = Shop::new(&cluster);
    let catalog = direct_client(&cluster.cluster.layout);
    let item = shop.own_item(1, 1_000_000).await;
    let scenario = async {
        some_buys(&shop, item.number).await;
        for round in 0..6 {
            let before = cluster.leader().await;
            // A named replica, or the best one.
            let to = cluster.followers().await.into_iter().nth(round % 2).map(|node| id_of(&node));
            let to = to.filter(|_| round % 3 != 2);
            let began = Instant::now();
            let leader = catalog.transfer_leader(to, soon()).await.expect("a leader is found").expect("it hands over");
            cluster.say(&format!(
                "replica {leader} leads {:.3} s after it was asked of {before}",
                began.elapsed().as_secs_f64()
            ));
            assert_ne!(leader, id_of(&before));
            assert!(to.is_none_or(|to| to == leader), "{to:?} was to lead, not {leader}");
            eventually("all know", || async {
                let now = cluster.leader().await;
                if id_of(&now) == leader { Ok(()) } else { Err(now) }
            })
            .await;
            some_buys(&shop, item.number).await;
        }
    };
    let (bought, slowest) = Customers::buy_during(&shop, item.number, 4, scenario).await;
    cluster.say(&format!("{bought} bought, no request failed, the slowest took {slowest:?}"));
    assert_eq!(shop.stock(item.number).await, 1_000_000 - bought);
    assert_eq!(shop.units_ordered(item.number).await, bought);
    cluster.wait_equal_hashes().await;
}

/// A leader does not hand over to a replica that cannot lead, and says why.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_does_not_hand_over_to_a_replica_that_cannot_lead() {
    let cluster = TestCluster::start("transfer-refused", Options::new().steady()).await;
    let shop = Shop::new(&cluster);
    let catalog = direct_client(&cluster.cluster.layout);
    let leader = cluster.leader().await;
    let term = cluster.status(&leader).await.term;
    let down = cluster.followers().await.pop().expect("two follow");
    for (to, words) in [(id_of(&leader), "leads already"), (77, "is not a voter")] {
        let why = stays(&catalog, Some(to)).await;
        assert!(why.contains(words), "{why}");
    }
    cluster.kill(&down).await;
    let why = stays(&catalog, Some(id_of(&down))).await;
    assert!(why.contains(&format!("{down} does not answer")) && why.contains("start"), "{why}");
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let status = cluster.status(&leader).await;
    assert_eq!((status.role.as_str(), status.term), ("leader", term), "nothing has happened to it");
    // Without a name, the leadership goes to the remaining replica.
    let other = catalog.transfer_leader(None, soon()).await.expect("a leader").expect("it hands over");
    assert!(other != id_of(&leader) && other != id_of(&down));
    cluster.restart(&down).await;
    // Without a quorum nobody leads, and the command does nothing.
    let rest: Vec<_> = cluster.catalogs().into_iter().filter(|node| id_of(node) != other).collect();
    cluster.kill_at_once(&rest);
    let within = tokio::time::Instant::now() + Duration::from_secs(2);
    let error = catalog.transfer_leader(None, within).await.expect_err("no quorum");
    assert!(matches!(error, Error::Refused(_)), "{error}");
}

/// Each replica builds a snapshot on request, and says if it has a current one already.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_builds_a_snapshot_on_request() {
    let cluster = TestCluster::start("snapshot-on-demand", Options::new()).await;
    let shop = Shop::new(&cluster);
    let catalog = direct_client(&cluster.cluster.layout);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    cluster.wait_caught_up().await;
    for node in cluster.catalogs() {
        let asked = catalog.snapshot(id_of(&node), soon()).await.expect("an answer");
        assert!(asked.snapshot == 0 && asked.applied > 0 && !asked.is_there(), "{node}: {asked:?}");
        eventually("a snapshot of all that was there", || async {
            let status = cluster.try_status(&node).await?;
            anyhow::ensure!(status.snapshot >= asked.applied, "{status:?}");
            Ok(())
        })
        .await;
        // Nothing is bought meanwhile, but a new leader may have written an entry.
        let again = catalog.snapshot(id_of(&node), soon()).await.expect("an answer");
        assert!(again.snapshot >= asked.applied && (again.is_there() || again.applied > asked.applied), "{again:?}");
    }
    let down = cluster.kill("catalog-2").await;
    let within = tokio::time::Instant::now() + Duration::from_secs(1);
    let error = catalog.snapshot(id_of(&down), within).await.expect_err("it is down").to_string();
    assert!(error.contains("catalog-2"), "{error}");
    cluster.restart(&down).await;
    assert!(cluster.status(&down).await.snapshot > 0, "it is kept");
    cluster.wait_equal_hashes().await;
}

/// A restart without a majority must say what it waits for. A replica looks for a quorum for 500 ms before it reports
/// that there is none.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_waiting_restart_says_what_it_waits_for() {
    let mut cluster = TestCluster::start("restart-waits", Options::new()).await;
    // `restart` needs a cluster that `up` has started.
    cluster.kill("order-2").await;
    cluster.operate(&["up"]).await;
    let down = cluster.followers().await;
    cluster.kill_at_once(&down);
    let last = cluster.catalogs().into_iter().find(|node| !down.contains(node)).expect("one is left");
    let mut restart = Operator::start(&cluster, &["restart", &last]);
    assert!(restart.prints("a majority of the replicas must be up").await, "it ended");
    cluster.operate(&["restart", &down[0]]).await;
    let (succeeded, said) = restart.end().await;
    assert!(succeeded && said.contains("has caught up"), "{said}");
    cluster.restart(&down[1]).await;
    cluster.wait_equal_hashes().await;
}

/// Ends a server by a signal that no command sent, and waits until it serves again.
async fn crash(cluster: &TestCluster, node: &str, signal: Signal) {
    let before = cluster.cluster.process(node).expect("it runs");
    before.signal(signal).expect("it is ours");
    eventually(&format!("{node} serves again"), || async {
        anyhow::ensure!(cluster.cluster.process(node).is_some_and(|process| process != before), "it is down");
        cluster.ready(node).await
    })
    .await;
}

/// A crashed server is restarted, so that the next crash does not cost the quorum.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crashed_server_is_restarted_and_a_killed_one_stays_down() {
    let mut cluster = TestCluster::prepare("crashes", &Options::new()).await;
    cluster.operate(&["up"]).await;
    for (node, signal) in [("catalog-1", Signal::ABORT), ("order-2", Signal::KILL), ("frontend-1", Signal::KILL)] {
        crash(&cluster, node, signal).await;
    }
    assert_eq!(Shop::new(&cluster).buy(1).await.text(), BOUGHT);
    cluster.wait_equal_hashes().await;
    let killed = cluster.followers().await.remove(0);
    cluster.operate(&["kill", &killed]).await;
    // Once this one is back, the supervisor has checked the others too.
    crash(&cluster, "order-1", Signal::KILL).await;
    assert_eq!(cluster.cluster.pid(&killed), None, "{killed} was to stay down");
    cluster.operate(&["restart", &killed]).await;
    cluster.operate(&["down"]).await;
    assert!(cluster.cluster.nodes().iter().all(|node| cluster.cluster.pid(node).is_none()));
}
