//! Archivers with `--take-turns`.

use std::{
    fs::{self, File},
    time::Duration,
};

use cluster_config::launch::Process;
use rustix::process::Signal;
use tests::{
    Options, TestCluster,
    archive::{
        TestArchive, guard,
        minio::{self, Minio},
    },
    try_eventually,
};
use tokio::process::Child;

use crate::support::{buy_archived, recovered, wait_for_metric};

fn start(cluster: &TestCluster, archive: &TestArchive, name: &str, layout: &str) -> Child {
    let mut command = archive.command("catalogctl");
    command.args(["-c", layout, "archive", "run", "--take-turns"]).stderr(File::create(cluster.data(name)).unwrap());
    let child = command.spawn().unwrap();
    guard(cluster, name, child.id().unwrap()).unwrap();
    child
}

async fn wait_for(cluster: &TestCluster, name: &str, words: &str, times: usize) {
    let said = || async {
        let log = fs::read_to_string(cluster.data(name)).unwrap();
        if log.matches(words).count() >= times { Ok(()) } else { Err(log) }
    };
    try_eventually(words, Duration::from_secs(180), said).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_takes_over_from_one_that_freezes_or_dies() {
    let archive = TestArchive::new();
    let cluster = TestCluster::start("archive-turns", archive.add_to(Options::single())).await;
    let first = start(&cluster, &archive, "first", &cluster.cluster.selector);
    let signal = |signal| Process::of(first.id().unwrap()).unwrap().signal(signal).unwrap();
    buy_archived(&cluster, 1).await;
    let _second = start(&cluster, &archive, "second", &cluster.cluster.selector);
    signal(Signal::STOP);
    wait_for(&cluster, "second", "taking over", 1).await;
    buy_archived(&cluster, 1).await;
    signal(Signal::CONT);
    wait_for(&cluster, "second", "standing by", 2).await;
    buy_archived(&cluster, 1).await;
    signal(Signal::KILL);
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await.0, revision);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_that_cannot_write_gives_way() {
    let archive = TestArchive::new();
    let cluster = TestCluster::start("archive-gives-way", archive.add_to(Options::single())).await;
    let (layout, broken) = (&cluster.cluster.selector, cluster.data("broken.toml"));
    let below_a_file = format!("file://{layout}/objects");
    fs::write(&broken, fs::read_to_string(layout).unwrap().replace(&archive.url, &below_a_file)).unwrap();
    let _first = start(&cluster, &archive, "first", broken.to_str().unwrap());
    wait_for(&cluster, "first", "retrying", 1).await;
    let _second = start(&cluster, &archive, "second", layout);
    wait_for(&cluster, "first", "standing by", 2).await;
    cluster.wait_archive_checked().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standbys_wrong_key_shows_before_its_takeover() {
    let Some(mut archive) = minio::archive() else { return };
    let cluster = TestCluster::start("archive-standby", archive.add_to(Options::single())).await;
    let _minio = Minio::start(&cluster, &mut archive).await.unwrap();
    let _first = start(&cluster, &archive, "first", &cluster.cluster.selector);
    cluster.wait_archived().await.unwrap();
    wait_for_metric(&cluster, "catalog_archive_standby_failing", 0.0).await;

    let [key, secret] = [1, 2].map(|at| std::mem::take(&mut archive.environment[at].1));
    let file = std::path::absolute(cluster.data("credentials")).unwrap();
    let set_secret = |secret: &str| {
        fs::write(&file, format!("[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n")).unwrap();
    };
    set_secret("mistyped");
    archive.environment.push(("AWS_SHARED_CREDENTIALS_FILE", file.display().to_string()));
    archive.environment.push(("AWS_PROFILE", "default".to_owned()));
    let _second = start(&cluster, &archive, "second", &cluster.cluster.selector);
    // Before `status`, which asks for a check.
    wait_for_metric(&cluster, "catalog_archive_standby_failing", 1.0).await;
    wait_for(&cluster, "second", "this archiver cannot archive", 1).await;
    let status = cluster.ctl(&["status"]).await;
    let warning = status.lines().find(|line| line.starts_with("catalog-1: the archiver on"));
    assert!(warning.is_some_and(|line| line.contains("SignatureDoesNotMatch")), "{status}");

    set_secret(&secret);
    wait_for_metric(&cluster, "catalog_archive_standby_failing", 0.0).await;
    wait_for(&cluster, "second", "can archive again", 1).await;
}
