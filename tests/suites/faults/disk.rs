//! Disk faults under load: loss of power, failing syncs, slow syncs. All checks judge the result.

use std::time::Duration;

use tests::{
    Options, TestCluster,
    disk::{Disk, damage::files},
    eventually,
    shop::Shop,
    trial::{ITEMS, Trial, items_csv},
    try_eventually,
};
use tokio::time::sleep;

/// Load before and after a fault.
const STRETCH: Duration = Duration::from_millis(700);
/// How long a server may take to end after a failed sync.
const ENDS_WITHIN: Duration = Duration::from_secs(30);
const CLIENTS: u64 = 16;

async fn begin(name: &str, options: Options) -> (Trial, Disk, u64) {
    let options = options.frontends(2).items_csv(items_csv(&ITEMS));
    let (cluster, disk) = TestCluster::start_after(name, options, Disk::prepare).await;
    let seed = tests::seed();
    let trial = Trial::begin(cluster, seed, CLIENTS).await.expect("a cluster that serves");
    (trial, disk.expect("the layer can be compiled"), seed)
}

async fn check_promises(mut trial: Trial) {
    trial.faults_ended().await;
    let (_cluster, _history, report) = trial.judge().await.expect("a cluster at rest can be read");
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
}

/// Replicas lose power one after the other, at work or some time after they were killed. Their acknowledged data
/// survives.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_data_survives_a_loss_of_power() {
    let (trial, disk, seed) = begin("power-one", Options::new()).await;
    for round in 0..6 {
        sleep(STRETCH).await;
        let victim = match round % 3 {
            0 => trial.cluster.leader().await,
            at => trial.cluster.followers().await[at - 1].clone(),
        };
        if round >= 3 {
            trial.cluster.kill(&victim).await;
            sleep(STRETCH).await;
        }
        let loss = disk.lose_power(&victim, seed.wrapping_add(round as u64)).expect("its folder can be rewritten");
        trial.cluster.say(&format!("{victim}: {loss:?}"));
        assert!(loss.durable > 0, "the layer saw nothing that was synced");
        trial.cluster.restart(&victim).await;
    }
    check_promises(trial).await;
}

/// All replicas lose power at the same time while snapshots are built.
///
/// A leader must not lead again in the same term after a restart (openraft's leader restore): it would reuse log ids of
/// entries that its disk has lost and that followers have, and replicas would differ.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_data_survives_a_loss_of_power_at_all_replicas() {
    let options = Options::new().raft("snapshot_entries", 100).raft("log_kept_entries", 20);
    let (trial, disk, seed) = begin("power-all", options).await;
    let catalogs = trial.cluster.catalogs();
    let mut undone = 0;
    for round in 0..5_u64 {
        sleep(STRETCH).await;
        let losses =
            disk.lose_power_at_once(&catalogs, seed.wrapping_add(10 * round)).expect("folders can be rewritten");
        trial.cluster.say(&format!("round {round}: {losses:?}"));
        undone += losses.iter().map(|loss| loss.undone + loss.names_undone).sum::<usize>();
        catalogs.iter().for_each(|node| trial.cluster.launch(node));
        trial.cluster.wait_serving(&catalogs).await.unwrap_or_else(|error| panic!("after {losses:?}: {error:#}"));
    }
    trial.cluster.say(&format!("{undone} changes that were not synced were undone"));
    assert!(undone > 0, "nothing was lost: the test proves nothing");
    check_promises(trial).await;
}

/// Compares the files, because a replica rebuilds a damaged snapshot at its start, so clients would notice nothing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_snapshot_survives_a_loss_of_power() {
    let (cluster, disk) = TestCluster::start_after("power-snapshot", Options::new().steady(), Disk::prepare).await;
    let disk = disk.expect("the layer can be compiled");
    Shop::new(&cluster).order_with_retries("before", 1).await;
    cluster.wait_caught_up().await;
    let mut snapshots = Vec::new();
    for node in cluster.catalogs() {
        cluster.ctl(&["snapshot", &node]).await;
        let newest = files(&cluster.data(&node), ("", "snapshots", |name| name.ends_with(".snap"))).into_iter().max();
        let path = newest.expect("the replica has a snapshot");
        snapshots.push((node, std::fs::read(&path).unwrap(), path));
    }
    for (nth, (node, bytes, path)) in (0..).zip(snapshots) {
        let loss = disk.lose_power(&node, tests::seed().wrapping_add(nth)).expect("its folder can be rewritten");
        assert!(std::fs::read(path).ok() == Some(bytes), "the snapshot of {node} is damaged after {loss:?}");
    }
}

/// A failed fdatasync is never repeated: the process ends, says why, and acknowledges nothing more. The data that its
/// disk has lost is not missed after the restart.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_fdatasync_ends_the_replica_and_loses_nothing() {
    let (trial, disk, seed) = begin("eio", Options::new()).await;
    for round in 0..3_u64 {
        sleep(STRETCH).await;
        let victim = match round {
            0 => trial.cluster.leader().await,
            _ => trial.cluster.followers().await[usize::try_from(round - 1).unwrap_or(0)].clone(),
        };
        disk.fail_syncs(&victim);
        let ended = try_eventually("it ends", ENDS_WITHIN, || async {
            if trial.cluster.cluster.process(&victim).is_none() { Ok(()) } else { Err("it runs") }
        });
        ended.await.unwrap_or_else(|error| panic!("{victim}: {error}"));
        let log = trial.cluster.log(&victim);
        assert!(log.contains("failed") && log.contains("this replica exits"), "{victim} does not say why: {log}");
        assert!(disk.failed_syncs(&victim) > 0);
        let loss = disk.lose_power(&victim, seed.wrapping_add(round)).expect("its folder can be rewritten");
        trial.cluster.say(&format!("{victim} ended after a failed sync: {loss:?}"));
        disk.heal(&victim);
        trial.cluster.restart(&victim).await;
    }
    check_promises(trial).await;
}

/// A replica remembers its vote after a loss of power. Otherwise it could vote twice in a term. With slow disks, a vote
/// that is sent before its sync would be lost.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn votes_survive_a_loss_of_power() {
    // Long enough for a vote on a slow disk.
    let options = Options::new().raft("election_min_ms", 1200).raft("election_max_ms", 1800);
    let (cluster, disk) = TestCluster::start_after("vote", options, Disk::prepare).await;
    let disk = disk.expect("the layer can be compiled");
    for round in 0..2_u64 {
        let leader = cluster.leader().await;
        let voters = cluster.followers().await;
        let before = cluster.status(&leader).await.term;
        voters.iter().for_each(|node| disk.slow(node, Duration::from_millis(250)));
        cluster.kill(&leader).await;
        let elected = eventually("one of the others leads", || async {
            let leads = cluster.statuses().await.into_values().find(|one| one.role == "leader" && one.term > before);
            leads.map(|status| status.term).ok_or("none leads")
        });
        let term = elected.await;
        disk.lose_power_at_once(&voters, round).expect("their folders can be rewritten");
        for node in &voters {
            disk.heal(node);
            cluster.launch(node);
            let what = format!("{node} tells its term");
            let status = eventually(&what, || async {
                // Before it has read its disk, it knows no voters.
                let status = cluster.try_status(node).await?;
                anyhow::ensure!(!status.voters.is_empty(), "it knows of no voters yet");
                Ok(status)
            });
            let status = status.await;
            assert!(
                status.term >= term,
                "{node} took part in the election of term {term} and is back in {}",
                status.term
            );
            cluster.kill(node).await;
        }
        cluster.start_all().await.expect("all serve again");
    }
}

/// A sync takes a third of a second. The store is slow, but keeps its promises.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_disk_breaks_nothing() {
    let (trial, disk, _) = begin("slow-disk", Options::new()).await;
    for (victim, ms) in [(trial.cluster.leader().await, 40), (trial.cluster.followers().await[0].clone(), 300)] {
        sleep(STRETCH).await;
        disk.slow(&victim, Duration::from_millis(ms));
        sleep(STRETCH * 3).await;
        disk.heal(&victim);
    }
    let catalogs = trial.cluster.catalogs();
    catalogs.iter().for_each(|node| disk.slow(node, Duration::from_millis(120)));
    sleep(STRETCH * 3).await;
    catalogs.iter().for_each(|node| disk.heal(node));
    check_promises(trial).await;
}

/// A replica is killed at each step of receiving and installing a snapshot, with and without a loss of power. It
/// recovers and has the right state.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_installation_of_a_snapshot_recovers() {
    let options = Options::new().raft("snapshot_entries", 60).raft("log_kept_entries", 10);
    let (trial, disk, seed) = begin("interrupted", options).await;
    let mut deaths = 0;
    for round in 0..8_u64 {
        let victim = trial.cluster.followers().await[0].clone();
        trial.cluster.kill(&victim).await;
        let had = trial.cluster.status(&trial.cluster.leader().await).await.applied;
        trial.cluster.purge_log_beyond(had).await;
        let (nth, path) = [(1, "snapshots"), (2, "snapshots"), (3, "snapshots"), (4, "snapshots")][round as usize % 4];
        disk.die_at(&victim, nth + round / 4, path);
        trial.cluster.launch(&victim);
        let died = try_eventually("it dies", Duration::from_secs(10), || async {
            if trial.cluster.cluster.process(&victim).is_none() { Ok(()) } else { Err("it runs") }
        });
        if died.await.is_ok() {
            deaths += 1;
            if round % 2 == 0 {
                let loss = disk.lose_power(&victim, seed.wrapping_add(round)).expect("its folder can be rewritten");
                trial.cluster.say(&format!("{victim} died at step {nth} in {path}: {loss:?}"));
            }
        } else {
            trial.cluster.kill(&victim).await;
        }
        disk.heal(&victim);
        trial.cluster.restart(&victim).await;
        assert!(trial.cluster.cluster.process(&victim).is_some(), "{victim} ended while it installed a whole snapshot");
    }
    assert!(deaths >= 4, "it died {deaths} times: the steps are not those of an installation any more");
    check_promises(trial).await;
}
