//! Steps that several tests take.

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use serde_json::Value;
use tests::{
    Options, TestCluster,
    archive::{
        TestArchive,
        minio::{self, Minio},
    },
    eventually,
    shop::Shop,
};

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

/// As [`start`], with a bucket. `None` without MinIO.
pub async fn start_with_bucket(name: &str, options: Options) -> Option<(Minio, TestArchive, TestCluster)> {
    let mut archive = minio::archive()?;
    let cluster = TestCluster::start(name, archive.add_to(options)).await;
    let minio = Minio::start(&cluster, &mut archive).await.unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    Some((minio, archive, cluster))
}

/// Restores `backup`, and reopens the store.
pub async fn restore(cluster: &TestCluster, backup: &Path) {
    cluster.replace_with(backup).await.unwrap();
    cluster.reopen().await;
}

pub async fn status(archive: &TestArchive, cluster: &TestCluster) -> Value {
    archive.status(cluster).await.unwrap()
}

/// Waits until the first replica has this value of a metric.
pub async fn wait_for_metric(cluster: &TestCluster, name: &str, value: f64) {
    eventually(&format!("{name} is {value}"), || async {
        let found = Shop::new(cluster).metric("catalog-1", name).await;
        if found == value { Ok(()) } else { Err(found) }
    })
    .await;
}

/// The id of the store's history.
pub async fn history(archive: &TestArchive, cluster: &TestCluster) -> String {
    status(archive, cluster).await["store"]["history"].as_str().unwrap().to_owned()
}

/// Asserts the exit status of `catalogctl archive`, and that it says these words.
pub async fn assert_ctl(archive: &TestArchive, cluster: &TestCluster, arguments: &[&str], status: i32, words: &str) {
    let (found, out, error) = archive.ctl(cluster, arguments).await.unwrap();
    assert!(found == status && format!("{out}{error}").contains(words), "{words}: {found}, {out}{error}");
}

/// The files below `folder` whose paths have a folder `kind`, sorted.
pub fn files(folder: &Path, kind: &str) -> Vec<PathBuf> {
    tests::archive::files(folder).into_iter().filter(|path| path.iter().any(|part| part == kind)).collect()
}

/// Changes a file without changing its size.
pub fn flip_bit(file: &Path) {
    let mut bytes = std::fs::read(file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(file, bytes).unwrap();
}
