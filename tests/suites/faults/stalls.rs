//! Faults that make a server wait instead of failing: slow DNS, slow and hung syncs, a blocked log.

use std::time::Duration;

use anyhow::ensure;
use cluster_config::launch::lock_within;
use futures::{StreamExt, stream};
use tests::{Options, TestCluster, disk::Disk, eventually, operator::Operator, shop::Shop};

const STALLED: &str = "has not finished a sync";

async fn start(name: &str, options: Options) -> (TestCluster, Disk) {
    let prepare = |cluster: &TestCluster| {
        for node in cluster.cluster.nodes() {
            cluster.override_start(&node, |overrides| overrides.arguments.push("--log-stderr".into()));
        }
        Disk::prepare(cluster).expect("the disk layer")
    };
    TestCluster::start_after(name, options, prepare).await
}

async fn wait_until_stalled(shop: &Shop<'_>, node: &str) {
    eventually("it is not ready", || async {
        let answer = shop.get_at(node, "/readyz").await;
        ensure!(answer.status == 503 && answer.text().contains(STALLED), "{answer:?}");
        Ok(())
    })
    .await;
}

fn threads_named(cluster: &TestCluster, node: &str, name: &str) -> usize {
    let tasks = std::fs::read_dir(format!("/proc/{}/task", cluster.cluster.pid(node).unwrap())).unwrap().flatten();
    tasks.filter(|task| std::fs::read_to_string(task.path().join("comm")).is_ok_and(|comm| comm.trim() == name)).count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_is_elected_and_orders_go_on_while_dns_hangs() {
    let (cluster, disk) = start("slow-dns", Options::new().named()).await;
    let (shop, nodes) = (Shop::new(&cluster), cluster.cluster.nodes());
    shop.order_with_retries("before", 1).await;
    nodes.iter().for_each(|node| disk.slow_dns(node, Duration::from_secs(3600)));
    let killed = cluster.kill("leader").await;
    shop.order_with_retries("after", 1).await;
    let leader = cluster.leader().await;
    eventually("one lookup hangs", || async {
        let lookups = threads_named(&cluster, &leader, "resolver");
        assert!(lookups <= 1, "{lookups} lookups at once");
        (lookups == 1).then_some(()).ok_or("none yet")
    })
    .await;
    nodes.iter().for_each(|node| disk.slow_dns(node, Duration::from_millis(600)));
    cluster.wait_for_log(&leader, "ms for localhost: check the name service").await;
    // This one knows no address yet, and each lookup takes longer than it waits for a connection.
    cluster.restart(&killed).await;
    assert_eq!(shop.units_ordered(1).await, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_with_a_slow_disk_is_not_ready_while_behind_but_answers_heartbeats() {
    let (cluster, disk) = start("slow-followers", Options::new().steady()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    let slow_down = |node: &str| disk.slow(node, Duration::from_millis(1_800));
    let buying = async {
        loop {
            shop.buy(item.number).await;
        }
    };
    let behind = eventually("the slow follower is behind", || async {
        let answer = shop.get_at(&followers[0], "/readyz").await;
        ensure!(answer.status == 503 && answer.text().contains("catching up: at revision"), "{answer:?}");
        Ok(())
    });
    let heard = eventually("the leader hears of followers that are syncing entries", || async {
        let quorum_age = shop.metric(&leader, "catalog_quorum_age_seconds").await;
        for node in &followers {
            let syncing = shop.metric(node, "catalog_oldest_sync_seconds").await;
            let lag = shop.metric(&leader, &format!("catalog_replication_lag_entries{{follower=\"{node}\"}}")).await;
            ensure!(lag > 0.0 && syncing > quorum_age + 0.5, "{node} syncs for {syncing} s, heard {quorum_age} s ago");
        }
        Ok(())
    });
    tokio::select! {
        () = async {
            slow_down(&followers[0]);
            behind.await;
            slow_down(&followers[1]);
            heard.await;
        } => {}
        () = buying => {}
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_with_a_hung_disk_says_so_hands_over_and_recovers() {
    let (mut cluster, disk) = start("hung-leader", Options::new()).await;
    // `status` needs a cluster that `up` has started.
    cluster.kill("order-2").await;
    cluster.operate(&["up"]).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let hung = cluster.leader().await;
    // Nothing is written meanwhile.
    disk.hang_syncs(&hung, true);
    wait_until_stalled(&shop, &hung).await;
    assert!(shop.metric(&hung, "catalog_oldest_sync_seconds").await > 2.0);
    cluster.wait_for_log(&hung, STALLED).await;
    eventually("another replica leads", || async { (cluster.leader().await != hung).then_some(()).ok_or("not yet") })
        .await;
    shop.order_with_retries("meanwhile", item.number).await;
    assert_eq!(shop.stock(item.number).await, 999_999);
    shop.warm(&format!("/lookup/{}", item.number)).await;
    for said in [cluster.ctl(&["status"]).await, cluster.operate(&["status"]).await] {
        assert!(said.contains(&format!("{hung} does not serve: the disk {STALLED}")), "{said}");
        assert!(said.lines().any(|line| line.split_whitespace().take(2).eq([&*hung, "stalled"])), "{said}");
    }

    disk.hang_syncs(&hung, false);
    cluster.wait_serving(&[&hung]).await.unwrap();
    cluster.wait_equal_hashes().await;
    cluster.wait_for_log(&hung, "the disk responds again").await;

    let (shop, follower) = (Shop::new(&cluster), cluster.followers().await.remove(0));
    disk.hang_syncs(&follower, true);
    shop.order_with_retries("pending", item.number).await;
    wait_until_stalled(&shop, &follower).await;
    cluster.stop(&follower).await;
    shop.order_with_retries("after", item.number).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_restart_stops_before_it_takes_the_ready_majority() {
    let (mut cluster, disk) = start("hung-restart", Options::new()).await;
    // `restart` needs a cluster that `up` has started.
    cluster.kill("order-2").await;
    cluster.operate(&["up"]).await;
    let shop = Shop::new(&cluster);
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    let pids = || [&leader, &followers[1]].map(|node| cluster.cluster.pid(node));
    let before = pids();
    // Holds up the start of the first replica until the leader's disk hangs.
    cluster.cluster.unsupervise(&followers[0]).unwrap();
    let lock = lock_within(&cluster.data(&format!("{}.lock", followers[0])), Duration::ZERO).unwrap().unwrap();
    let mut restart = Operator::start(&cluster, &["restart", "all"]);
    assert!(restart.prints(&format!("{} stopped", followers[0])).await);
    disk.hang_syncs(&leader, true);
    wait_until_stalled(&shop, &leader).await;
    drop(lock);
    let (succeeded, output) = restart.end().await;
    let why = format!("without {} no majority of the replicas is ready: {leader} is not ready", followers[1]);
    assert!(!succeeded && output.contains(&why), "{output}");
    assert_eq!(pids(), before);
    shop.order_with_retries("after", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_serve_and_stop_while_their_logs_are_blocked() {
    let (cluster, disk) = start("blocked-log", Options::single().set("log_requests", true)).await;
    let (shop, nodes) = (Shop::new(&cluster), cluster.cluster.nodes());
    nodes.iter().for_each(|node| disk.block_log(node, true));
    // More than the queues hold.
    let lookups = stream::iter(0..9_000).map(|_| async { shop.get("/lookup/1").await.expect(200) });
    assert_eq!(lookups.buffer_unordered(32).count().await, 9_000);
    shop.order_with_retries("meanwhile", 1).await;
    assert!(shop.metric("frontend-1", "frontend_log_lost_total").await > 0.0);
    for node in &nodes {
        cluster.stop(node).await;
    }
}
