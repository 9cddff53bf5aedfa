//! The status follows what the archive holds, and the archiver mends what it can.

use std::{
    fs,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    process::Stdio,
};

use catalog_net::client::{BackupPart, BackupStream};
use cluster_config::launch::ARCHIVER;
use tests::{
    Options, TIMEOUT, TestCluster,
    archive::{TestArchive, guard},
    eventually,
    shop::Shop,
    watcher::direct_client,
};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
    time::timeout,
};

use crate::support::{self, assert_ctl, buy_archived, files, flip_bit, recovered};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_empty_and_changed_segments_are_copied_again() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-mend", &archive, Options::single()).await;
    let faults: [fn(&std::path::Path); 3] =
        [|file| fs::remove_file(file).unwrap(), |file| fs::write(file, "").unwrap(), flip_bit];
    for fault in faults {
        buy_archived(&cluster, 1).await;
        fault(&files(&archive.objects(), "log").pop().unwrap());
        Shop::new(&cluster).buy(1).await.expect(200);
        cluster.wait_archive_checked().await.unwrap();
        assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    }
    assert!(cluster.log(ARCHIVER).contains("are missing or damaged; copying them again"));
    assert_eq!(files(&archive.objects(), "base").len(), 1);
    assert_ctl(&archive, &cluster, &["status"], 0, "the archive is 0 behind").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_key_gets_a_base_at_once() {
    let mut archive = TestArchive::new();
    let cluster = support::start("archive-key", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    archive.replace_key(&cluster).unwrap();
    assert_ctl(&archive, &cluster, &["status"], 1, "no sound base for today's recipients").await;
    archive.start(&cluster).unwrap();
    buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    assert_eq!(files(&archive.objects(), "base").len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_that_is_gone_is_not_created_again() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-mount", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.wait_archive_checked().await.unwrap();
    let (objects, away) = (archive.objects(), archive.objects().with_extension("away"));
    fs::rename(&objects, &away).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    eventually("the lag grows without a write", || async {
        let lag = Shop::new(&cluster).metric("catalog-1", "catalog_archive_lag_seconds").await;
        if lag > 1.0 { Ok(()) } else { Err(lag) }
    })
    .await;

    // The machine restarts without the mount.
    cluster.stop(ARCHIVER).await;
    cluster.stop("catalog-1").await;
    cluster.start_all().await.unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    assert_ctl(&archive, &cluster, &["status"], 1, "has nothing of this store").await;
    assert_ctl(&archive, &cluster, &["base"], 1, "--create").await;
    assert!(cluster.ctl(&["status"]).await.contains("the archive has a problem") && !objects.exists());

    fs::rename(&away, &objects).unwrap();
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!((recovered(&archive, &[]).await.0, files(&objects, "base").len()), (revision, 1));

    fs::rename(&objects, &away).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    assert_ctl(&archive, &cluster, &["base", "--create"], 0, "has a base").await;
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await.0, revision);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_requested_base_waits_for_another_backup() {
    let archive = TestArchive::new();
    let cluster = TestCluster::start("archive-busy", archive.add_to(Options::single())).await;
    let catalog = direct_client(&cluster.cluster.layout);
    let replica = catalog.replicas().next().unwrap();
    let mut unfinished = BackupStream::ask(catalog.options(), catalog.transport(), replica).await.unwrap();
    while unfinished.next().await.unwrap() == BackupPart::Writes {}

    let arguments = ["-c", &cluster.cluster.selector, "archive", "base", "--create"];
    let mut base = archive.command("catalogctl").args(arguments).stderr(Stdio::piped()).spawn().unwrap();
    let mut messages = BufReader::new(base.stderr.take().unwrap()).lines();
    let mut printed = String::new();
    while !printed.contains("waiting for another backup") {
        let line = timeout(TIMEOUT, messages.next_line()).await.unwrap().unwrap();
        printed += &line.unwrap_or_else(|| panic!("it has not waited: {printed}"));
    }
    drop(unfinished);
    assert!(timeout(TIMEOUT, base.wait()).await.unwrap().unwrap().success());
    assert_eq!(files(&archive.objects(), "base").len(), 1);
}

/// One of the store's programs, without root's right to read all files.
fn unprivileged(archive: &TestArchive, program: &str) -> Command {
    let plain = archive.command(program);
    if !rustix::process::geteuid().is_root() {
        return plain;
    }
    let mut command = Command::new("setpriv");
    command.args(["--bounding-set=-all", "--inh-caps=-all"]).arg(plain.as_std().get_program()).kill_on_drop(true);
    command
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreadable_objects_are_replaced_and_stop_no_recovery() {
    let archive = TestArchive::unencrypted();
    let cluster = support::start("archive-unreadable", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    let run = ["-c", &cluster.cluster.selector, "archive", "run"];
    let archiver = unprivileged(&archive, "catalogctl").args(run).spawn().unwrap();
    guard(&cluster, "second", archiver.id().unwrap()).unwrap();
    for kind in ["log", "base"] {
        for file in files(&archive.objects(), kind) {
            fs::set_permissions(file, fs::Permissions::from_mode(0o000)).unwrap();
        }
        cluster.wait_archive_checked().await.unwrap();
        let (backup, mut recover) = (cluster.data(&format!("{kind}.backup")), unprivileged(&archive, "catalog-raft"));
        assert!(recover.args(["--recover", &archive.url]).arg(&backup).status().await.unwrap().success());
        assert_eq!(support::state_of(&backup), cluster.wait_equal_hashes().await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_root_adds_to_a_folder_belongs_to_its_owner() {
    const OWNER: u32 = 65_534;
    let archive = TestArchive::unencrypted();
    let objects = archive.objects();
    if chown(objects.parent().unwrap(), Some(OWNER), Some(OWNER)).is_err() {
        return tests::skip("only root can give a folder to another user");
    }
    let cluster = TestCluster::start("archive-sudo", archive.add_to(Options::single())).await;
    assert_ctl(&archive, &cluster, &["base", "--create"], 0, "has a base").await;
    assert_ctl(&archive, &cluster, &["verify"], 0, "recovered revision").await;
    for file in files(&objects, "objects") {
        for path in file.ancestors().take_while(|path| path.starts_with(&objects)) {
            assert_eq!(fs::metadata(path).unwrap().uid(), OWNER, "{}", path.display());
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_is_missed_from_the_first_green_status_on() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-young", &archive, Options::single()).await;
    cluster.kill(ARCHIVER).await;
    fs::remove_dir_all(archive.objects()).unwrap();
    assert_ctl(&archive, &cluster, &["base"], 1, "--create").await;
}
