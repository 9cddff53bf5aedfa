//! A rolling upgrade from the real programs of the previous release, under load and with all checks.
//!
//! A test with `from_1_2_0` in its path needs that release, and runs with `make test-upgrade FROM=04c470fa`. The others
//! run with `make test-upgrade` and `make test-full`, except for that of arm64.

mod answers;
mod arm64;
mod failed_entry;
mod from_1_2_0;
mod mixed_clients;
mod mixed_group;
mod operator_folder;
mod owners;

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::ensure;
use cluster_config::launch::ARCHIVER;
use tests::{
    Options, TestCluster,
    archive::TestArchive,
    cluster::binaries,
    eventually,
    release::{EARLIER_LEVEL, FORMAT, NEWEST, released_binaries},
    shop::Shop,
    trial::{HELD, ITEMS, Trial, items_csv},
    watcher::direct_client,
    workload::selling::Selling,
};
use tokio::time::Instant;

use super::{rollback_backup, wait_for_level};

/// How many log entries each combination of programs must commit.
const ENTRIES_PER_STEP: u64 = 60;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_and_an_archive_are_upgraded_under_load_and_can_go_back_until_the_level_rises() {
    let archive = &TestArchive::new();
    let options = archive.add_to(Options::new().frontends(2).secure());
    let Some((cluster, old, new)) = start_previous("upgrade-real", options).await else { return };
    let selling = Selling { customers: 4, rate: 100, seconds: 2, sku_clients: 1 };
    let mut trial = Trial::begin_with(cluster, 1, 2, true, Some(selling)).await.expect("a cluster that serves");
    let cluster = &trial.cluster;
    let steps = [
        (ARCHIVER, &old),
        ("frontend-1", &new),
        ("order-1", &new),
        ("catalog-1", &new),
        ("catalog-2", &new),
        ("catalog-3", &new),
        (ARCHIVER, &new),
        // Back, with a log, snapshots and an archive that new programs wrote.
        ("frontend-1", &old),
        (ARCHIVER, &old),
        ("order-1", &old),
        ("catalog-1", &old),
        ("catalog-2", &old),
        ("catalog-3", &old),
        // Forward again, from a store in which no new program is left.
        ("catalog-1", &new),
        ("catalog-2", &new),
        (ARCHIVER, &new),
        ("catalog-3", &new),
        ("order-1", &new),
        ("frontend-1", &new),
    ];
    let mut states = Vec::new();
    for (node, programs) in steps {
        if node == ARCHIVER {
            if cluster.cluster.process(ARCHIVER).is_some() {
                states.push(archived_state(cluster).await);
                cluster.stop(ARCHIVER).await;
            }
            start_archiver_from(cluster, archive, programs).await;
            if programs == &new {
                wait_for_drill(cluster, archive).await;
            }
            continue;
        }
        cluster.stop(node).await;
        if node.starts_with("catalog") {
            outrun_stopped_replica(cluster).await;
        }
        start_from(cluster, node, programs).await;
        // While releases are mixed, these two run different ones.
        for leader in [1, 3] {
            make_leader(cluster, leader).await;
            wait_for_progress(cluster).await;
        }
        if node == "catalog-2" && programs == &new {
            let (succeeded, why) = cluster.runs("catalogctl", &["upgrade", "finish"]).await;
            assert!(!succeeded && why.contains("catalog-3 must first run the new version"), "{why}");
        }
    }
    let snapshots = cluster.log("catalog-1").matches("installing the snapshot").count();
    assert!(snapshots >= 3, "catalog-1 must catch up from a snapshot after each of its restarts");
    wait_for_level(cluster, &Shop::new(cluster), EARLIER_LEVEL).await;
    eventually("the upgrade waits for the old servers", || async {
        let said = cluster.ctl(&["upgrade"]).await;
        ensure!(said.contains("upgrade or stop frontend-2 and order-2"), "{said}");
        Ok(())
    })
    .await;
    finish(cluster).await;
    // order-2 and frontend-2 still run the old programs.
    wait_for_progress(cluster).await;
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    assert_eq!(report.violations, []);
    assert!(report.holds > 0 && report.reads_checked > 0, "nothing was done: {report:?}");

    // What each archiver has written is recovered, the last one's across the change of level.
    states.push(archived_state(&cluster).await);
    for (revision, state_hash) in states {
        let (_, printed) = archive.recover(&["--until", &revision.to_string()]).await.expect("a recovery");
        assert!(printed.contains(&format!("state hash {state_hash}")), "{state_hash} at {revision}: {printed}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_level_has_risen_the_old_program_refuses_the_data_and_restores_all_orders_from_before() {
    let Some((cluster, old, new)) = start_previous("upgrade-too-late", Options::single()).await else { return };
    let shop = Shop::new(&cluster);
    shop.order_with_retries("with-the-old-program", 1).await;
    switch(&cluster, &["catalog-1"], &new).await;
    // No snapshot has these orders, so the rollback backup must be made for the rise itself.
    for number in 0..5 {
        shop.order_with_retries(&format!("before-{number}"), 1).await;
    }
    let before = shop.ledger("frontend-1").await;
    assert_eq!(before.len(), 6);
    finish(&cluster).await;
    shop.order_with_retries("after", 1).await;
    let backup = cluster.data("rollback.backup");
    std::fs::copy(rollback_backup(&cluster, "catalog-1").await, &backup).expect("a copy");
    run(&old.join("catalogctl"), &cluster, &["status"]).await;

    cluster.stop("catalog-1").await;
    cluster.cluster.install(&old.join("catalog-raft")).expect("a copy");
    cluster.launch("catalog-1");
    let refusal = cluster.wait_serving(&["catalog-1"]).await.expect_err("it cannot read the data").to_string();
    assert!(
        refusal.contains(&format!("holds format {FORMAT}")) && refusal.contains("version that wrote it"),
        "{refusal}"
    );
    start_from(&cluster, "catalog-1", &new).await;
    assert_eq!(shop.ledger("frontend-1").await.len(), before.len() + 1, "the attempt has lost nothing");

    cluster.kill_at_once(&cluster.cluster.nodes());
    std::fs::remove_dir_all(cluster.data("catalog-1")).expect("the folder can be removed");
    let restore = ["-i", "1", "--run-dir", text_of(&cluster.cluster.run_dir), "--restore", text_of(&backup)];
    run(&old.join("catalog-raft"), &cluster, &restore).await;
    cluster.cluster.install_binaries(&old).expect("copies");
    cluster.start_all().await.expect("the old programs serve");
    assert_eq!(Shop::new(&cluster).ledger("frontend-1").await, before);
}

/// Starts a cluster of the previous release. Returns it with the folders of the old and the new programs.
async fn start_previous(name: &str, options: Options) -> Option<(TestCluster, PathBuf, PathBuf)> {
    let old = released_binaries()?;
    let cluster = start_release(&old, EARLIER_LEVEL, name, options).await;
    Some((cluster, old, binaries().expect("built programs")))
}

/// Starts a cluster with the programs in the folder `programs`, whose release must have the feature level `level`.
async fn start_release(programs: &Path, level: u8, name: &str, options: Options) -> TestCluster {
    let options = options.items_csv(items_csv(&[&ITEMS[..], &HELD].concat())).raft("log_kept_entries", 20);
    let install = |cluster: &TestCluster| cluster.cluster.install_binaries(programs).expect("copies");
    let (cluster, ()) = TestCluster::start_after(name, options, install).await;
    wait_for_level(&cluster, &Shop::new(&cluster), level).await;
    cluster
}

/// Restarts running nodes one at a time, each with its program from the folder `programs`.
async fn switch(cluster: &TestCluster, nodes: &[&str], programs: &Path) {
    for node in nodes {
        cluster.stop(node).await;
        start_from(cluster, node, programs).await;
    }
}

/// Starts a stopped node with its program from the folder `programs`. Running nodes keep theirs.
async fn start_from(cluster: &TestCluster, node: &str, programs: &Path) {
    let program = ["order", "frontend"].into_iter().find(|kind| node.starts_with(kind)).unwrap_or("catalog-raft");
    cluster.say(&format!("{node} gets the program in {}", programs.display()));
    cluster.cluster.install(&programs.join(program)).expect("a copy");
    cluster.restart(node).await;
}

/// Returns when it has archived writes that came after its start.
async fn start_archiver_from(cluster: &TestCluster, archive: &TestArchive, programs: &Path) {
    cluster.cluster.install(&programs.join("catalogctl")).expect("a copy");
    archive.start(cluster).expect("it starts");
    wait_for_progress(cluster).await;
    cluster.wait_archived().await.expect("it catches up");
}

/// The leader's revision and state hash, once the archive has them.
async fn archived_state(cluster: &TestCluster) -> (u64, String) {
    let status = cluster.status(&cluster.leader().await).await;
    cluster.wait_archived().await.expect("it keeps up");
    (status.applied, status.state_hash)
}

/// Waits until this release's drill recovers the archive.
async fn wait_for_drill(cluster: &TestCluster, archive: &TestArchive) {
    let key = archive.key().display().to_string();
    eventually("the drill succeeds", || async {
        let (status, out, error) = archive.ctl(cluster, &["verify", "--identity", &key]).await?;
        ensure!(status == 0 && out.contains("recovered revision"), "{out}{error}");
        Ok(())
    })
    .await;
}

/// Runs `program` with the cluster's layout. It must succeed. Returns its standard output.
async fn run(program: &Path, cluster: &TestCluster, arguments: &[&str]) -> String {
    let mut command = tokio::process::Command::new(program);
    let output = command.args(["-c", &cluster.cluster.selector]).args(arguments).output().await.expect("it starts");
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).expect("its output is text")
}

fn text_of(path: &Path) -> &str {
    path.to_str().expect("a path that is text")
}

async fn finish(cluster: &TestCluster) {
    cluster.raise_level().await.expect("all replicas run the new program");
    wait_for_level(cluster, &Shop::new(cluster), NEWEST).await;
}

async fn make_leader(cluster: &TestCluster, id: u64) {
    let catalog = direct_client(&cluster.cluster.layout);
    eventually(&format!("catalog-{id} leads"), || async {
        let leader = catalog.transfer_leader(Some(id), Instant::now() + Duration::from_secs(5)).await?;
        ensure!(cluster.leader().await == format!("catalog-{id}"), "{leader:?}");
        Ok(())
    })
    .await;
}

/// Waits until the stopped replica needs a snapshot, whoever leads. A log is purged some time after its snapshot is
/// complete.
async fn outrun_stopped_replica(cluster: &TestCluster) {
    wait_for_progress(cluster).await;
    let missed = cluster.status(&cluster.leader().await).await.applied;
    wait_for_progress(cluster).await;
    for status in cluster.statuses().await.values() {
        cluster.ctl(&["snapshot", &status.node]).await;
        eventually("the log is purged", || async {
            let purged = cluster.try_status(&status.node).await?.purged;
            ensure!(purged >= missed, "up to {purged}, not {missed}");
            Ok(())
        })
        .await;
    }
}

/// Waits until all running replicas have applied more of the load.
async fn wait_for_progress(cluster: &TestCluster) {
    let applied = || async { cluster.statuses().await.values().map(|status| status.applied).min().ok_or("no status") };
    let target = eventually("a status", applied).await + ENTRIES_PER_STEP;
    eventually("the store keeps selling", || async {
        if applied().await? >= target { Ok(()) } else { Err("too few entries") }
    })
    .await;
}
