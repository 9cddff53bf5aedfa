//! An upgrade does not finish by itself while a client of the previous release is connected to any replica.

use std::time::Duration;

use anyhow::ensure;
use catalog_net::frame::{Connected, Hello, MAGIC, Purpose, ReplicaProgram, VERSION, connect};
use tests::{
    Options, TestCluster,
    disk::Disk,
    eventually,
    release::{EARLIER_LEVEL, NEWEST},
    shop::Shop,
};

use super::{level, wait_for_level};

const TWO_DAYS_MS: i64 = 2 * 24 * 60 * 60 * 1000;
/// Longer than the leader waits for an old client to come back.
const PAST_THE_WAIT: Duration = Duration::from_secs(18);

/// Starts a store at the earlier level whose replicas are all new.
async fn start_unfinished(name: &str, options: Options) -> (TestCluster, Disk) {
    let prepare = |cluster: &TestCluster| {
        cluster.catalogs().iter().for_each(|node| cluster.set_earlier(node, true));
        Disk::prepare(cluster).expect("the layer compiles")
    };
    let (cluster, disk) = TestCluster::start_after(name, options, prepare).await;
    for node in cluster.catalogs() {
        cluster.set_earlier(&node, false);
        cluster.stop(&node).await;
        cluster.restart(&node).await;
    }
    (cluster, disk)
}

/// Connects to the replica `node` as a front end of the previous release, and waits until the leader knows of it.
async fn connect_old_front_end(cluster: &TestCluster, node: &str) -> Connected {
    let layout = &cluster.cluster.layout;
    let replica = layout.catalogs.iter().find(|replica| replica.name == node).expect("a replica");
    let hello = Hello {
        magic: MAGIC,
        version: VERSION,
        cluster: layout.cluster.clone(),
        sender: "frontend-9".to_owned(),
        sender_replica: None,
        receiver: replica.id,
        purpose: Purpose::Client,
        program: Some(ReplicaProgram { newest_level: EARLIER_LEVEL, ..ReplicaProgram::of_client() }),
    };
    let connected = connect(&replica.peer, &hello, Duration::from_secs(5)).await.expect("it is accepted");
    eventually("the upgrade waits for the front end", || async {
        let said = cluster.ctl(&["upgrade"]).await;
        ensure!(said.trim_end().ends_with("are connected: upgrade or stop frontend-9"), "{said}");
        Ok(())
    })
    .await;
    connected
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_upgrade_waits_for_an_old_front_end_that_reaches_only_a_follower() {
    let (cluster, disk) = start_unfinished("upgrade-old-client", Options::new()).await;
    let shop = Shop::new(&cluster);
    let follower = cluster.followers().await.remove(0);
    let connected = connect_old_front_end(&cluster, &follower).await;
    cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, TWO_DAYS_MS));
    tokio::time::sleep(PAST_THE_WAIT).await;
    assert_eq!(level(&shop, &follower).await, EARLIER_LEVEL);

    drop(connected);
    tokio::time::sleep(PAST_THE_WAIT).await;
    wait_for_level(&cluster, &shop, NEWEST).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_can_finish_the_upgrade_and_is_warned() {
    let (cluster, _disk) = start_unfinished("upgrade-despite", Options::single()).await;
    let _connected = connect_old_front_end(&cluster, "catalog-1").await;
    let (succeeded, said) = cluster.runs("catalogctl", &["upgrade", "finish"]).await;
    assert!(succeeded && said.contains("warning: frontend-9 still runs the previous release"), "{said}");
    wait_for_level(&cluster, &Shop::new(&cluster), NEWEST).await;
}
