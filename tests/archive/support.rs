//! Steps that several tests take.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use serde_json::Value;
use tests::{Options, TestCluster, archive::TestArchive, shop::Shop};

/// Starts a cluster and its archiver, and waits for the first base.
pub async fn start(name: &str, archive: &TestArchive, options: Options) -> TestCluster {
    let cluster = TestCluster::start(name, archive.add_to(options)).await;
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    cluster
}

/// Buys item 1 and waits until that is archived, so each call adds a segment. Returns the revision.
pub async fn buy_archived(cluster: &TestCluster, times: usize) -> u64 {
    for _ in 0..times {
        Shop::new(cluster).buy(1).await.expect(200);
    }
    cluster.wait_archived().await.unwrap()
}

/// The revision and the state hash of a backup, all of whose rows are checked.
pub fn state_of(backup: &Path) -> (u64, String) {
    snapshot_file::check(File::open(backup).unwrap()).unwrap();
    let (revision, state) = snapshot_file::peek_state(File::open(backup).unwrap()).unwrap();
    (revision, state.hashes.state_hash())
}

/// The revision and the state hash that a recovery gives.
pub async fn recovered(archive: &TestArchive, arguments: &[&str]) -> (u64, String) {
    state_of(&archive.recover(arguments).await.unwrap().0)
}

/// Asserts that a recovery fails with these words.
pub async fn assert_refused(archive: &TestArchive, arguments: &[&str], words: &[&str]) {
    let why = archive.recover(arguments).await.expect_err("a refusal").to_string();
    assert!(words.iter().all(|words| why.contains(words)), "{words:?}: {why}");
}

/// Kills the replicas, deletes their folders, and starts them with `backup`.
pub async fn restore(cluster: &TestCluster, backup: &Path) {
    for node in cluster.catalogs() {
        if cluster.cluster.process(&node).is_some() {
            cluster.kill(&node).await;
        }
        if cluster.data(&node).exists() {
            fs::remove_dir_all(cluster.data(&node)).unwrap();
        }
    }
    let (is_staged, said) = cluster.restore(backup.to_str().unwrap()).await;
    assert!(is_staged, "{said}");
    cluster.start_all().await.unwrap();
    Shop::new(cluster).wait_for_new_store().await;
}

pub async fn status(archive: &TestArchive, cluster: &TestCluster) -> Value {
    let arguments = ["-c", &cluster.cluster.selector, "-o", "json", "archive", "status"];
    let output = archive.command("catalogctl").args(arguments).output().await.unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
}

/// The files below `folder` whose paths have a folder `kind`, sorted.
pub fn files(folder: &Path, kind: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut all = Vec::from_iter(paths.flat_map(|path| if path.is_dir() { files(&path, kind) } else { vec![path] }));
    all.retain(|path| path.iter().any(|part| part == kind));
    all.sort();
    all
}
