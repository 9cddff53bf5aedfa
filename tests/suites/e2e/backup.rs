//! Backups under load, damaged ones, and their targets. What follows after a restore is in
//! `tests/suites/faults/restore.rs`.

use std::{fs, os::unix::process::ExitStatusExt, path::Path, process::Stdio};

use catalog_net::client::{BackupPart, BackupStream};
use rustix::process::{Pid, Signal, getpriority_process, kill_process};
use server_kit::security::transport::catalog_client;
use tests::{Options, TestCluster, cluster::binaries, eventually, secure::operator};
use tokio::process::Command;

use crate::shop::{Customers, Shop, some_buys};

/// A shell script in the cluster's folder, with the store's programs and its layout.
fn script(cluster: &TestCluster, text: &str) -> Command {
    let programs = std::path::absolute(binaries().expect("built programs")).expect("a path");
    let mut command = Command::new("bash");
    command
        .args(["-eo", "pipefail", "-c", &format!("exec 2>&1; umask 022; {text}")])
        .env("PATH", format!("{}:{}", programs.display(), std::env::var("PATH").unwrap_or_default()))
        .env("CATALOG_STORE_CONFIG", &cluster.cluster.selector)
        .env("CATALOG_STORE_RUN_DIR", &cluster.cluster.run_dir)
        .current_dir(&cluster.cluster.run_dir)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

/// Runs a script that must exit with `status` and print `words`. Returns its output.
pub async fn sh(cluster: &TestCluster, text: &str, status: i32, words: &str) -> String {
    let output = script(cluster, text).output().await.expect("bash runs");
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    println!("$ {text}\n{said}");
    assert!(output.status.code() == Some(status) && said.contains(words), "{text}: {}: {said}", output.status);
    said
}

fn file_count(folder: &Path) -> usize {
    fs::read_dir(folder).map_or(0, Iterator::count)
}

/// How many orders the leader has: at least those that were acknowledged.
async fn orders(cluster: &TestCluster) -> u64 {
    cluster.status(&cluster.leader().await).await.orders
}

/// Each replica can make one under load, and all orders that were acknowledged before are in it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_under_load_has_all_that_was_acknowledged_before() {
    let cluster = TestCluster::start("backup", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let folder = cluster.cluster.run_dir.join("backups");
    let scenario = async {
        for node in cluster.catalogs() {
            some_buys(&shop, item.number).await;
            let before = orders(&cluster).await;
            let made = cluster.backup(&folder.join(""), &node).await;
            let after = orders(&cluster).await;
            let orders = made["orders"].as_u64().expect("a number");
            assert!((before..=after).contains(&orders), "{node}: {orders} orders, not {before} to {after}");
            let file = made["file"].as_str().expect("a name");
            cluster.ctl(&["backup", "--check", file]).await;
        }
    };
    Customers::buy_during(&shop, item.number, 2, scenario).await;
    assert_eq!(fs::read_dir(&folder).expect("the folder").count(), 3, "one file each, and nothing half done");
    for node in cluster.catalogs() {
        eventually("all replicas know of the last backup", || async {
            let status = shop.get_at(&node, "/v1/status").await.expect(200).json();
            anyhow::ensure!(status["last_backup"]["age_seconds"].as_u64().is_some(), "{node}: {status}");
            Ok(())
        })
        .await;
    }
}

/// A damaged or foreign file is refused before anything is changed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_backup_is_refused_with_its_place() {
    let cluster = TestCluster::start("damaged-backup", Options::single()).await;
    let file = cluster.cluster.run_dir.join("good.backup");
    cluster.backup(&file, "catalog-1").await;
    let good = fs::read(&file).expect("a file");
    let bad = cluster.cluster.run_dir.join("bad.backup");
    let path = bad.to_str().expect("a path that is text");
    let mut flipped = good.clone();
    // One bit could be part of a reference to equal bytes.
    flipped[good.len() / 2..][..8].iter_mut().for_each(|byte| *byte = !*byte);
    assert!(good.starts_with(b"\x28\xb5\x2f\xfd"), "it is compressed with zstd");
    let cases =
        [(&flipped[..], "is damaged at byte"), (&good[..good.len() - 9], "is damaged at byte"), (b"PK", "does not")];
    for (bytes, words) in cases {
        fs::write(&bad, bytes).expect("a file");
        let (succeeded, why) = cluster.runs("catalogctl", &["backup", "--check", path]).await;
        assert!(!succeeded && why.contains(words) && why.contains("take another"), "{why}");
        let (succeeded, why) = cluster.restore(path).await;
        assert!(!succeeded && why.contains(words), "{why}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_goes_where_it_is_meant_to_and_destroys_nothing_else() {
    let cluster = &TestCluster::start("backup-targets", Options::single()).await;
    for words in ["complete", "complete", "removed the older backup nightly/"] {
        Shop::new(cluster).buy(1).await.expect(200);
        sh(cluster, "catalogctl backup nightly --keep 2", 0, words).await;
    }
    assert_eq!(file_count(&cluster.data("nightly")), 2);
    for (text, status, words) in [
        ("echo dear > letter; catalogctl backup letter", 1, "is not a backup"),
        ("ln -s letter to-letter; catalogctl backup to-letter", 1, "is not a backup"),
        ("catalogctl backup letter --keep 2", 2, "needs a folder"),
        ("catalogctl backup - --keep-daily 2", 2, "needs a folder"),
        ("cat letter", 0, "dear"),
        ("touch one; catalogctl backup one; stat -c mode=%a one", 0, "mode=600"),
        ("chmod 644 one; catalogctl backup one", 0, "replaced the earlier backup one"),
        ("stat -c mode=%a one", 0, "mode=640"),
        ("ln -s two link; catalogctl backup link; test -L link; catalogctl backup --check two", 0, "3 orders"),
        (
            "mkfifo pipe; catalogctl backup pipe & timeout 60 catalogctl backup --check pipe; wait $!; test -p pipe",
            0,
            "last write",
        ),
        ("catalogctl backup /dev/fd/1 | catalogctl backup --check -", 0, "1 MB, 3 orders"),
        ("head -c 200 one | catalogctl backup --check -", 1, "standard input"),
        ("catalogctl backup --check one", 0, &cluster.cluster.layout.catalogs[0].peer),
    ] {
        sh(cluster, text, status, words).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_busy_replica_is_passed_over_and_an_interrupted_backup_leaves_nothing() {
    let cluster = &TestCluster::start("backup-busy", Options::new()).await;
    let (layout, followers) = (&cluster.cluster.layout, cluster.followers().await);
    let catalog = catalog_client(layout, "test", &operator(layout));
    let mut unfinished = Vec::new();
    for replica in catalog.replicas().filter(|replica| followers.contains(&replica.name)) {
        let mut stream = BackupStream::ask(catalog.options(), catalog.transport(), replica).await.expect("a stream");
        while stream.next().await.expect("a backup") == BackupPart::Writes {}
        unfinished.push(stream);
    }
    sh(cluster, "catalogctl backup one", 0, "complete").await;
    sh(cluster, &format!("catalogctl --timeout 1 backup one --from {}", followers[0]), 3, "another backup").await;
    // Three at once, and only one replica is free.
    let backup = || sh(cluster, "catalogctl --timeout 60 backup together --keep 1", 0, "complete");
    tokio::join!(backup(), backup(), backup());
    assert_eq!(file_count(&cluster.data("together")), 1);

    // A paused replica keeps the backup waiting, with its draft open.
    cluster.pause(&followers[0]).await;
    for signal in [Signal::INT, Signal::TERM] {
        let text = format!("exec catalogctl backup drafts/ --from {}", followers[0]);
        let mut backup = script(cluster, &text).spawn().expect("it starts");
        eventually("there is a draft", || async {
            (file_count(&cluster.data("drafts")) == 1).then_some(()).ok_or("none")
        })
        .await;
        let pid = backup.id().and_then(|id| Pid::from_raw(id.cast_signed())).expect("a process");
        kill_process(pid, signal).expect("a signal");
        // On a slow machine it may have given up on the replica first.
        assert!(matches!(backup.wait().await.expect("it ends").code(), Some(130 | 3)));
        assert_eq!(file_count(&cluster.data("drafts")), 0);
    }
}

/// At the lowest priority, the thread that connects would miss its timeouts on a busy machine.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_thread_that_writes_a_backup_has_a_low_priority() {
    let cluster = &TestCluster::start("backup-priority", Options::single()).await;
    // A full pipe keeps the backup from ending.
    let text = "dd if=/dev/zero of=/dev/stdout oflag=nonblock 2>/dev/null || true; exec catalogctl backup -";
    let mut backup = script(cluster, text).stdout(Stdio::piped()).spawn().expect("it starts");
    let id = backup.id().expect("a process");
    let pid = Pid::from_raw(id.cast_signed()).expect("a process");
    eventually("a thread has the lowest priority", || async {
        for thread in fs::read_dir(format!("/proc/{id}/task"))? {
            let thread = Pid::from_raw(thread?.file_name().to_string_lossy().parse()?);
            if getpriority_process(thread)? == 19 {
                return Ok(());
            }
        }
        anyhow::bail!("none has")
    })
    .await;
    assert_eq!(getpriority_process(Some(pid)), getpriority_process(None));
    kill_process(pid, Signal::TERM).expect("a signal");
    assert_eq!(backup.wait().await.expect("it ends").signal(), Some(Signal::TERM.as_raw()));
}
