//! Starting and stopping the archiver, its daily base, expiry, gaps, and what `status` shows.

use std::{fs, io::Write, time::Duration};

use cluster_config::launch::ARCHIVER;
use tests::{
    Options, TestCluster,
    archive::{TestArchive, guard},
    cluster::binaries,
    disk::Disk,
    eventually,
    shop::Shop,
};

use crate::support::{self, assert_refused, buy_archived, files, recovered};

const HOUR_MS: i64 = 3_600_000;

async fn wait_for_bases(archive: &TestArchive, count: usize) {
    eventually("the bases", || async {
        let bases = files(&archive.objects(), "base");
        if bases.len() == count { Ok(()) } else { Err(format!("{bases:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn up_starts_the_archiver_and_down_archives_the_last_order() {
    let archive = TestArchive::new();
    let mut cluster = TestCluster::prepare("archive-up", &archive.add_to(Options::single())).await;
    let (programs, layout) = (binaries().unwrap(), fs::read_to_string(&cluster.cluster.selector).unwrap());
    let up = ["up", "--from", programs.to_str().unwrap()];
    fs::write(&cluster.cluster.selector, layout.replace("['age1", "['age1x")).unwrap();
    assert!(cluster.is_refused(&up).await.contains("is not a public key"));
    fs::write(&cluster.cluster.selector, layout).unwrap();
    assert!(cluster.operate(&up).await.contains("archiver started"));

    let revision = buy_archived(&cluster, 1).await;
    let line = format!("the archive has everything up to revision {revision}, lag 0 s");
    assert!(cluster.operate(&["status"]).await.contains(&line) && cluster.ctl(&["status"]).await.contains(&line));
    assert!(cluster.ctl(&["archive", "status"]).await.contains("the archive is 0 behind"));

    let crashed = cluster.cluster.process(ARCHIVER).unwrap();
    crashed.signal(rustix::process::Signal::KILL).unwrap();
    buy_archived(&cluster, 1).await;
    cluster.operate(&["stop", ARCHIVER]).await;
    assert!(cluster.operate(&["status"]).await.contains("the archiver is down"));
    assert!(cluster.operate(&up).await.contains("archiver started"));
    assert!(cluster.operate(&["restart", ARCHIVER]).await.contains("archiver started"));
    buy_archived(&cluster, 1).await;

    Shop::new(&cluster).buy(1).await.expect(200);
    assert!(cluster.operate(&["down"]).await.contains("archiver stopped"));
    assert_eq!(archive.check(&archive.recover(&[]).await.unwrap().0).await.unwrap()["orders"], 4);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_chains_expire_but_neither_the_last_one_nor_another_history() {
    let mut archive = TestArchive::unencrypted();
    let table = format!("{{ url = '{}', unencrypted = true, keep_days = 1 }}", archive.url);
    let (cluster, disk) =
        TestCluster::start_after("archive-expiry", Options::single().set("archive", table), Disk::prepare).await;
    let disk = disk.unwrap();
    // An archiver looks for what has expired at its start, and then only every ten minutes.
    let restart_at = async |archive: &mut TestArchive, archiver_hours: i64, replica_hours: i64| {
        if cluster.cluster.process(ARCHIVER).is_some() {
            cluster.stop(ARCHIVER).await;
        }
        archive.shift_clock(archiver_hours * HOUR_MS).unwrap();
        disk.shift_clock("catalog-1", replica_hours * HOUR_MS);
        archive.start(&cluster).unwrap();
        cluster.wait_archive_checked().await.unwrap();
    };
    restart_at(&mut archive, 0, 0).await;
    let first = buy_archived(&cluster, 1).await;
    let second = buy_archived(&cluster, 1).await;
    restart_at(&mut archive, 25, 25).await;
    wait_for_bases(&archive, 2).await;
    let end = buy_archived(&cluster, 1).await;

    // Neither the archiver's wrong clock nor that of its whole machine deletes anything.
    for (archiver_hours, replica_hours) in [(50, 25), (8_760, 8_760), (25, 25)] {
        restart_at(&mut archive, archiver_hours, replica_hours).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(recovered(&archive, &["--until", &first.to_string()]).await.0, first);
    }
    cluster.stop(ARCHIVER).await;
    files(&archive.objects(), "base")[2..].iter().for_each(|base| fs::remove_file(base).unwrap());

    let newest = files(&archive.objects(), "base").remove(1);
    let good = fs::read(&newest).unwrap();
    fs::write(&newest, &good[..good.len() / 2]).unwrap();
    let (backup, said) = archive.recover(&[]).await.unwrap();
    assert!(said.contains("using the base before it") && support::state_of(&backup).0 == end, "{said}");
    fs::write(&newest, good).unwrap();

    restart_at(&mut archive, 50, 50).await;
    cluster.wait_for_log(ARCHIVER, "expired 1 bases").await;
    assert_eq!(files(&archive.objects(), "log").len(), 1);
    assert_refused(&archive, &["--until", &first.to_string()], &[&format!("begins at revision {second}")]).await;
    assert_eq!(recovered(&archive, &["--until", &second.to_string()]).await.0, second);

    // The disk is lost, and an empty store starts in its place, long afterwards.
    cluster.stop(ARCHIVER).await;
    let old = files(&archive.objects(), "objects");
    archive.shift_clock(80 * HOUR_MS).unwrap();
    disk.shift_clock("catalog-1", 80 * HOUR_MS);
    cluster.kill("catalog-1").await;
    fs::remove_dir_all(cluster.data("catalog-1")).unwrap();
    cluster.permit_new_store();
    cluster.start_all().await.unwrap();
    Shop::new(&cluster).wait_for_new_store().await;
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    buy_archived(&cluster, 1).await;
    assert!(old.iter().all(|file| file.exists()));
    assert!(cluster.ctl(&["archive", "status"]).await.contains("this is not the store's history"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_purged_log_gives_a_reported_gap_and_a_new_base() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-gap", &archive, Options::single().raft("log_kept_entries", 1)).await;
    let before = buy_archived(&cluster, 1).await;
    let kept = files(&archive.objects(), "log");
    let lost = buy_archived(&cluster, 5).await;
    cluster.ctl(&["snapshot"]).await;
    eventually("the log is purged", || async {
        (cluster.status("catalog-1").await.purged > before).then_some(()).ok_or("no")
    })
    .await;
    cluster.stop(ARCHIVER).await;
    files(&archive.objects(), "log")
        .iter()
        .filter(|file| !kept.contains(file))
        .for_each(|file| fs::remove_file(file).unwrap());

    archive.start(&cluster).unwrap();
    cluster.wait_for_log(ARCHIVER, &format!("revisions {} to {lost}", before + 1)).await;
    wait_for_bases(&archive, 2).await;
    buy_archived(&cluster, 1).await;
    let gap = format!("gap: revisions {} to {} cannot be recovered", before + 1, lost - 1);
    assert!(cluster.ctl(&["archive", "status"]).await.contains(&gap));
    assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    assert_refused(&archive, &["--until", &(before + 1).to_string()], &["has a gap"]).await;
}

#[tokio::test]
async fn a_bucket_without_credentials_is_refused_before_any_request() {
    let (archive, server) = (TestArchive::new(), std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let mut command = archive.command("catalogctl");
    command.env_clear().env("AWS_ENDPOINT_URL", format!("http://{}", server.local_addr().unwrap()));
    let output = command.args(["archive", "status", "s3://shop-backups"]).output().await.unwrap();
    assert!(
        output.status.code() == Some(2) && String::from_utf8_lossy(&output.stderr).contains("set AWS_ACCESS_KEY_ID"),
        "{output:?}"
    );
    server.set_nonblocking(true).unwrap();
    assert!(server.accept().is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_pipe_as_standard_error_stops_no_upload() {
    let archive = TestArchive::new();
    let cluster = TestCluster::start("archive-pipe", archive.add_to(Options::single())).await;
    let (_unread, mut pipe) = std::io::pipe().unwrap();
    rustix::io::ioctl_fionbio(&pipe, true).unwrap();
    while pipe.write(b".").is_ok() {}
    rustix::io::ioctl_fionbio(&pipe, false).unwrap();
    let mut command = archive.command("catalogctl");
    let archiver = command.args(["-c", &cluster.cluster.selector, "archive", "run"]).stderr(pipe).spawn().unwrap();
    guard(&cluster, "second", archiver.id().unwrap()).unwrap();
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await.0, revision);
}
