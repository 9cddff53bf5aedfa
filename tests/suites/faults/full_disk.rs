//! Full disks: writes are refused with a clear error, reads continue, and all returns to normal once there is space. A
//! replica exits only if a write fails, and is started again. Each replica has a small disk that the test fills.

use std::time::{Duration, Instant};

use tests::{
    Client, Options, Request, TestCluster,
    cluster::restarter::Restarter,
    disk::Volume,
    eventually,
    trial::{ITEMS, Trial, items_csv},
};
use tokio::time::sleep;

/// Space for a replica and some load.
const MEGABYTES: u64 = 420;
/// Load before and after a disk is filled.
const STRETCH: Duration = Duration::from_millis(700);
/// How long the disk stays full.
const FULL: Duration = Duration::from_secs(4);
/// How long writes may be refused after space has returned.
const RECOVERS_WITHIN: Duration = Duration::from_secs(30);
const CLIENTS: u64 = 16;

/// A cluster under load with small disks. `None` if this machine cannot mount them.
async fn begin(name: &str) -> Option<(Trial, Vec<Volume>, Restarter)> {
    if let Some(lacking) = Volume::unavailable() {
        tests::skip(lacking);
        return None;
    }
    let options = Options::new().frontends(2).items_csv(items_csv(&ITEMS));
    let (cluster, volumes) = TestCluster::start_after(name, options, |cluster| {
        let mount = |node: &String| Volume::mount(&cluster.data(node), MEGABYTES);
        cluster.catalogs().iter().map(mount).collect::<anyhow::Result<Vec<_>>>().expect("tmpfs can be mounted")
    })
    .await;
    let trial = Trial::begin(cluster, tests::seed(), CLIENTS).await.expect("a cluster that serves");
    let restarter = trial.cluster.restart_exhausted();
    Some((trial, volumes, restarter))
}

fn place(trial: &Trial, node: &str) -> usize {
    trial.cluster.catalogs().iter().position(|one| one == node).expect("a replica")
}

/// Fails if a replica has ended for another reason than a failed write.
async fn all_run(trial: &Trial) {
    for node in trial.cluster.catalogs() {
        let runs = || async { trial.cluster.cluster.process(&node).ok_or_else(|| trial.cluster.log(&node)) };
        eventually(&format!("{node} runs"), runs).await;
    }
}

async fn buys_again(trial: &mut Trial) {
    let took = trial.first_buy(RECOVERS_WITHIN).await.expect("a buy is acknowledged once there is space");
    trial.cluster.say(&format!("bought {} ms after space had returned", took.as_millis()));
}

async fn check_promises(mut trial: Trial, volumes: Vec<Volume>) {
    trial.faults_ended().await;
    let (cluster, _history, report) = trial.judge().await.expect("a cluster at rest can be read");
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    // A mounted disk in the folder would keep it from being removed.
    drop(volumes);
    drop(cluster);
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
}

/// Checks that all kinds of reads are answered.
async fn reads_go_on(cluster: &TestCluster) {
    let client = Client::new();
    for path in ["/lookup/1", "/lookup/1?read=linearizable", "/v1/items?limit=3"] {
        let answer = client.get(cluster.front() + path).await;
        assert_eq!(answer.status, 200, "{path}: {}", answer.text());
    }
    for node in cluster.catalogs() {
        let answer = client.get(format!("{}/v1/items/1", cluster.url(&node))).await;
        assert_eq!(answer.status, 200, "{node}: {}", answer.text());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_all_disks_full_writes_are_refused_and_reads_continue() {
    let Some((mut trial, volumes, _restarter)) = begin("full-all").await else { return };
    for round in 0..2 {
        sleep(STRETCH).await;
        // Takes only what is free now. Filling on would also take the space that replicas free while they write. With
        // no free byte on two of three disks nobody could vote, and reads would fail.
        volumes.iter().for_each(|volume| _ = volume.fill_what_is_free().expect("it fills"));
        let refused = eventually("a write is refused for the full disk", || async {
            // More units than there are, so that even an accepted order changes nothing.
            let order = r#"{"lines": [{"item_number": 2, "quantity": 900000000}]}"#;
            let request = Request::post(format!("{}/v1/orders", trial.cluster.front()), order);
            let answer = Client::new().try_send(request).await?;
            anyhow::ensure!(answer.status == 503 && answer.text().contains("the disk is full"), "{}", answer.text());
            Ok(answer)
        })
        .await;
        let text = refused.text();
        assert!(refused.header("retry-after").is_some() && text.contains("catalog-"), "{text}");
        trial.cluster.say(&text);
        let began = Instant::now();
        while began.elapsed() < FULL {
            reads_go_on(&trial.cluster).await;
            all_run(&trial).await;
        }
        volumes.iter().for_each(|volume| volume.clear().expect("it is cleared"));
        buys_again(&mut trial).await;
        trial.cluster.say(&format!("round {round} is over"));
    }
    all_run(&trial).await;
    check_promises(trial, volumes).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_disk_is_full_hands_over() {
    let Some((mut trial, volumes, _restarter)) = begin("full-leader").await else { return };
    sleep(STRETCH).await;
    let leader = trial.cluster.leader().await;
    let volume = &volumes[place(&trial, &leader)];
    volume.fill().expect("it fills");
    eventually("another leads", || async {
        let now = trial.cluster.leader().await;
        if now == leader { Err(format!("{leader} still leads")) } else { Ok(()) }
    })
    .await;
    buys_again(&mut trial).await;
    sleep(FULL).await;
    all_run(&trial).await;
    volume.clear().expect("it is cleared");
    sleep(STRETCH).await;
    trial.cluster.wait_caught_up().await;
    check_promises(trial, volumes).await;
}

/// The disk is filled again and again, so that it has no free byte for seconds. The replica causes no election.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_without_a_byte_left_waits_and_catches_up() {
    let Some((mut trial, volumes, _restarter)) = begin("full-follower").await else { return };
    sleep(STRETCH).await;
    let term = trial.cluster.status(&trial.cluster.leader().await).await.term;
    let follower = trial.cluster.followers().await[0].clone();
    let volume = &volumes[place(&trial, &follower)];
    let began = Instant::now();
    while began.elapsed() < FULL {
        volume.fill().expect("it fills");
        trial.first_buy(RECOVERS_WITHIN).await.expect("the others go on");
    }
    all_run(&trial).await;
    assert_eq!(trial.cluster.status(&trial.cluster.leader().await).await.term, term, "it caused an election");
    volume.clear().expect("it is cleared");
    sleep(STRETCH).await;
    trial.cluster.wait_caught_up().await;
    check_promises(trial, volumes).await;
}

/// A killed replica starts on a full disk. It uses its reserved space, or waits for free space if that is taken too. It
/// obeys SIGTERM meanwhile.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_is_started_on_a_full_disk_waits_for_space() {
    let Some((mut trial, volumes, _restarter)) = begin("full-start").await else { return };
    sleep(STRETCH).await;
    let follower = trial.cluster.followers().await[0].clone();
    let volume = &volumes[place(&trial, &follower)];
    trial.cluster.kill(&follower).await;
    let reserve = trial.cluster.data(&follower).join("reserve");
    assert!(reserve.exists(), "nothing was set aside in {}", reserve.display());
    std::fs::remove_file(&reserve).expect("it can be removed");
    volume.fill().expect("it fills");
    trial.cluster.launch(&follower);
    eventually("it says why it waits", || async {
        let log = trial.cluster.log(&follower);
        anyhow::ensure!(log.contains("starts once there is space"), "{log}");
        Ok(())
    })
    .await;
    trial.cluster.stop(&follower).await;
    trial.cluster.wait_for_log(&follower, "SIGTERM received").await;
    trial.cluster.launch(&follower);
    trial.first_buy(RECOVERS_WITHIN).await.expect("the others go on");
    all_run(&trial).await;
    volume.clear().expect("it is cleared");
    trial.cluster.wait_caught_up().await;
    check_promises(trial, volumes).await;
}

/// The leader gets SIGTERM while all disks are full. It can hand over to nobody, and a write may wait for space. It
/// must still end, without losing acknowledged data.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_is_stopped_on_a_full_disk_ends() {
    let Some((mut trial, volumes, _restarter)) = begin("full-stop").await else { return };
    sleep(STRETCH).await;
    let fill = || volumes.iter().for_each(|volume| _ = volume.fill().expect("it fills"));
    let leader = trial.cluster.leader().await;
    fill();
    sleep(STRETCH).await;
    fill();
    let filling = async {
        loop {
            fill();
            sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        _ = trial.cluster.stop(&leader) => {}
        () = filling => {}
    }
    volumes.iter().for_each(|volume| volume.clear().expect("it is cleared"));
    trial.cluster.start_node(&leader).expect("it starts");
    buys_again(&mut trial).await;
    trial.cluster.wait_caught_up().await;
    check_promises(trial, volumes).await;
}

/// All disks stay without a free byte. Processes may end, but acknowledged data survives.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_free_byte_on_any_disk_loses_nothing() {
    let Some((mut trial, volumes, _restarter)) = begin("full-greedy").await else { return };
    for _ in 0..3 {
        sleep(STRETCH).await;
        let began = Instant::now();
        while began.elapsed() < FULL {
            volumes.iter().for_each(|volume| _ = volume.fill().expect("it fills"));
            sleep(Duration::from_millis(20)).await;
        }
        all_run(&trial).await;
        volumes.iter().for_each(|volume| volume.clear().expect("it is cleared"));
        buys_again(&mut trial).await;
    }
    check_promises(trial, volumes).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lack_of_inodes_is_named_early_and_counts_as_a_full_disk() {
    let Some((mut trial, volumes, _restarter)) = begin("no-inodes").await else { return };
    let leader = trial.cluster.leader().await;
    let volume = &volumes[place(&trial, &leader)];
    volume.leave_inodes(3_000).unwrap();
    eventually("status warns", || async {
        let warnings = server_kit::security::inspect::warnings(&trial.cluster.cluster.layout).await.join("\n");
        let is_said = warnings.starts_with(&format!("{leader}: the disk has fewer than 4096 free inodes"));
        if is_said { Ok(()) } else { Err(warnings) }
    })
    .await;
    volume.leave_inodes(200).unwrap();
    trial.cluster.wait_for_log(&leader, "inodes are left: handing over").await;
    buys_again(&mut trial).await;

    volumes.iter().for_each(|volume| volume.leave_inodes(200).unwrap());
    eventually("a write is refused for the lack of inodes", || async {
        let order = r#"{"lines": [{"item_number": 2, "quantity": 900000000}]}"#;
        let request = Request::post(format!("{}/v1/orders", trial.cluster.front()), order);
        let answer = Client::new().try_send(request).await?;
        anyhow::ensure!(answer.status == 503 && answer.text().contains("out of inodes"), "{}", answer.text());
        Ok(())
    })
    .await;
    volumes.iter().for_each(|volume| volume.leave_inodes(0).unwrap());
    let began = Instant::now();
    while began.elapsed() < FULL {
        reads_go_on(&trial.cluster).await;
    }
    volumes.iter().for_each(|volume| volume.leave_inodes(100_000).unwrap());
    buys_again(&mut trial).await;
    check_promises(trial, volumes).await;
}
