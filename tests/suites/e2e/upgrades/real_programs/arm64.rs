//! A group of two processors: catalog-1 is an arm64 program under qemu-user. `make test-arm64` runs this.

use std::{fs, path::Path};

use tests::{
    Options, TestCluster,
    cluster::binaries,
    release::arm64_binaries,
    trial::{HELD, ITEMS, Trial, items_csv},
    workload::selling::Selling,
};

use super::{make_leader, outrun_stopped_replica, start_from, wait_for_progress};

/// The field `e_machine` of an ELF header.
const AARCH64: [u8; 2] = [183, 0];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_arm64_replica_follows_leads_and_exchanges_snapshots_with_equal_hashes() {
    let Some(arm64) = arm64_binaries() else { return };
    let native = binaries().expect("built programs");
    let machine = |program: &Path| fs::read(program).expect("a program")[18..20].to_vec();
    assert_eq!(machine(&arm64.join("catalog-raft.arm64")), AARCH64);
    assert_ne!(machine(&native.join("catalog-raft")), AARCH64);

    // With long timeouts, only a handover changes the leader.
    let options = Options::new().steady().items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let cluster = TestCluster::start("arm64", options.raft("log_kept_entries", 20)).await;
    let selling = Selling { customers: 4, rate: 100, seconds: 2, sku_clients: 1 };
    let mut trial = Trial::begin_with(cluster, 1, 2, true, Some(selling)).await.expect("a cluster that serves");
    let cluster = &trial.cluster;
    // The first snapshot goes to arm64, and the second comes from there.
    for (leader, node, programs) in [(2, "catalog-1", &arm64), (1, "catalog-2", &native)] {
        make_leader(cluster, leader).await;
        let installed = || cluster.log(node).matches("installing the snapshot").count();
        cluster.stop(node).await;
        let before = installed();
        outrun_stopped_replica(cluster).await;
        start_from(cluster, node, programs).await;
        wait_for_progress(cluster).await;
        assert!(installed() > before, "{node} must catch up from a snapshot");
        assert_eq!(cluster.leader().await, format!("catalog-{leader}"));
    }
    cluster.kill("catalog-1").await;
    start_from(cluster, "catalog-1", &arm64).await;
    wait_for_progress(cluster).await;
    let pid = cluster.cluster.pid("catalog-1").expect("it runs");
    assert!(fs::read_to_string(format!("/proc/{pid}/cmdline")).expect("a process").contains("catalog-raft.arm64"));

    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    assert_eq!(report.violations, []);
    assert!(report.holds > 0 && report.reads_checked > 0, "nothing was done: {report:?}");
    let (revision, hash) = cluster.wait_equal_hashes().await;
    cluster.say(&format!("all three replicas have the state hash {hash} at revision {revision}"));
}
