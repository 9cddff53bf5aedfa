//! An archive for a test's cluster: its place and key, its archiver, and recoveries from it.

pub mod faults;
pub mod minio;
pub mod proxy;

use std::{
    fs::{self, File},
    io::Read,
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use age::{secrecy::ExposeSecret, x25519::Identity};
use anyhow::{Context, ensure};
use cluster_config::launch::{ARCHIVER, Process};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{
    client::{Client, Request},
    cluster::{START_TIMEOUT, TestCluster, binaries},
    disk::{self, Layer},
    eventually::try_eventually,
    options::Options,
    shop::Shop,
};

/// A small bucket is checked once a minute.
const CHECK_TIMEOUT: Duration = Duration::from_secs(180);

/// An archive. What it has in a folder is removed when this is dropped.
#[derive(Debug)]
pub struct TestArchive {
    pub url: String,
    /// What its programs get: the endpoint and the credentials of a bucket.
    pub environment: Vec<(&'static str, String)>,
    recipient: Option<String>,
    /// The layer that shifts the archiver's clock, and its shared object.
    clock: Option<(Layer, PathBuf)>,
    folder: TempDir,
}

impl TestArchive {
    /// An encrypted archive in a new folder.
    ///
    /// # Panics
    /// When the folder cannot be written.
    pub fn new() -> Self {
        let (folder, key) =
            (tempfile::Builder::new().prefix("catalog-archive-").tempdir().expect("a folder"), Identity::generate());
        std::fs::write(folder.path().join("key"), key.to_string().expose_secret()).expect("a file");
        let url = format!("file://{}/objects", folder.path().display());
        Self { url, environment: Vec::new(), recipient: Some(key.to_public().to_string()), clock: None, folder }
    }

    pub fn unencrypted() -> Self {
        Self { recipient: None, ..Self::new() }
    }

    /// The folder of its objects.
    pub fn objects(&self) -> PathBuf {
        self.folder.path().join("objects")
    }

    /// The file of its private key.
    pub fn key(&self) -> PathBuf {
        self.folder.path().join("key")
    }

    /// Adds it to a layout.
    pub fn add_to(&self, options: Options) -> Options {
        let keys =
            self.recipient.as_ref().map_or("unencrypted = true".to_owned(), |key| format!("recipients = ['{key}']"));
        options.set("archive", format!("{{ url = '{}', {keys} }}", self.url))
    }

    /// Starts the archiver as the node `archiver`.
    pub fn start(&self, cluster: &TestCluster) -> anyhow::Result<()> {
        let link = cluster.data("bin/catalogctl");
        if !link.exists() {
            std::os::unix::fs::symlink(std::path::absolute(binaries()?.join("catalogctl"))?, link)?;
        }
        let mut environment = Vec::from_iter(self.environment.iter().map(|(name, value)| (name.into(), value.into())));
        environment.extend(self.clock.iter().flat_map(|(layer, object)| layer.environment(object)));
        cluster.override_start(ARCHIVER, |start| start.environment = environment);
        cluster.start_node(ARCHIVER).map(drop)
    }

    /// Shifts the archiver's clock by `ms`. The first call must come before it starts.
    pub fn shift_clock(&mut self, ms: i64) -> anyhow::Result<()> {
        if self.clock.is_none() {
            let folder = self.folder.path();
            self.clock = Some((Layer::new(folder.join("none"), folder.join("layer"))?, disk::compile(folder)?));
        }
        self.clock.iter().for_each(|(layer, _)| layer.hold_clock(0, ms));
        Ok(())
    }

    /// Loses the private key, and puts a new one into the cluster's layout.
    pub fn replace_key(&mut self, cluster: &TestCluster) -> anyhow::Result<()> {
        let (key, layout) = (Identity::generate(), &cluster.cluster.selector);
        let old = self.recipient.replace(key.to_public().to_string()).context("it is not encrypted")?;
        fs::write(layout, fs::read_to_string(layout)?.replace(&old, &key.to_public().to_string()))?;
        Ok(fs::write(self.key(), key.to_string().expose_secret())?)
    }

    /// Runs `catalogctl archive` for the cluster. Returns its exit status, its standard output, and its standard error.
    pub async fn ctl(&self, cluster: &TestCluster, arguments: &[&str]) -> anyhow::Result<(i32, String, String)> {
        let mut command = self.command("catalogctl");
        let output = command.args(["-c", &cluster.cluster.selector, "archive"]).args(arguments).output().await?;
        let [out, error] = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        Ok((output.status.code().context("it was killed")?, out, error))
    }

    /// What `archive status` says, whether or not it fails.
    pub async fn status(&self, cluster: &TestCluster) -> anyhow::Result<Value> {
        let (_, json, error) = self.ctl(cluster, &["status", "-o", "json"]).await?;
        serde_json::from_str(&json).context(error)
    }

    /// One of the store's programs, with the environment of this archive.
    ///
    /// # Panics
    /// When the programs are not built.
    pub fn command(&self, program: &str) -> Command {
        let mut command = Command::new(binaries().expect("built programs").join(program));
        command.envs(self.environment.iter().cloned()).stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    /// Runs `--recover` with the key and these arguments. Returns the backup and what was printed.
    pub async fn recover(&self, arguments: &[&str]) -> anyhow::Result<(PathBuf, String)> {
        let file = self.folder.path().join(format!("{}.backup", uuid::Uuid::new_v4()));
        let mut command = self.command("catalog-raft");
        command.args(["--recover", &self.url]).arg(&file).arg("--identity").arg(self.key()).args(arguments);
        let output = command.output().await?;
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        ensure!(
            output.status.success() == file.exists(),
            "{}, but the backup exists: {}",
            output.status,
            file.exists()
        );
        ensure!(output.status.success(), said);
        Ok((file, said))
    }

    /// What `catalogctl backup --check` says of a backup.
    pub async fn check(&self, backup: &Path) -> anyhow::Result<Value> {
        let output = self.command("catalogctl").args(["-o", "json", "backup", "--check"]).arg(backup).output().await?;
        serde_json::from_slice(&output.stdout).with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

impl Default for TestArchive {
    fn default() -> Self {
        Self::new()
    }
}

/// The uncompressed content of a backup, as text.
pub fn plain(backup: &Path) -> anyhow::Result<String> {
    let mut plain = Vec::new();
    snapshot_file::decompressor(File::open(backup)?)?.read_to_end(&mut plain)?;
    Ok(String::from_utf8_lossy(&plain).into_owned())
}

/// The files below `folder`, sorted.
pub fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut all = Vec::from_iter(paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }));
    all.sort();
    all
}

/// Has the cluster's guard end a process if the test program is killed.
pub fn guard(cluster: &TestCluster, name: &str, pid: u32) -> anyhow::Result<()> {
    let process = Process::of(pid).context("it has ended")?;
    Ok(fs::write(cluster.data(&format!("{name}.pid")), format!("{process}\n"))?)
}

impl TestCluster {
    /// Kills the replicas, deletes their folders, and starts them with `backup`.
    pub async fn replace_with(&self, backup: &Path) -> anyhow::Result<()> {
        for node in self.catalogs() {
            if self.cluster.process(&node).is_some() {
                self.kill(&node).await;
            }
            if self.data(&node).exists() {
                fs::remove_dir_all(self.data(&node))?;
            }
        }
        let (is_staged, said) = self.restore(&backup.to_string_lossy()).await;
        ensure!(is_staged, said);
        self.start_all().await?;
        Shop::new(self).wait_for_new_store().await;
        Ok(())
    }

    /// Copies all data folders at one moment, as a snapshot of the machines does.
    pub async fn snapshot_machines(&self) -> anyhow::Result<()> {
        self.copy_folders("", ".copy").await
    }

    /// Starts all servers on those copies.
    pub async fn roll_back_machines(&self) -> anyhow::Result<()> {
        self.copy_folders(".copy", "").await
    }

    async fn copy_folders(&self, from: &str, to: &str) -> anyhow::Result<()> {
        self.kill_at_once(&self.cluster.nodes());
        for node in self.catalogs() {
            let [from, to] = [from, to].map(|suffix| self.data(&format!("{node}{suffix}")));
            if to.exists() {
                fs::remove_dir_all(&to)?;
            }
            ensure!(Command::new("cp").arg("-a").args([from, to]).status().await?.success(), "{node} was not copied");
        }
        self.start_all().await
    }

    /// The field `archive` of a replica's status.
    pub async fn archive_status(&self, node: &str) -> anyhow::Result<Value> {
        let answer = Client::without_pool().try_send(Request::get(format!("{}/v1/status", self.url(node)))).await?;
        Ok(answer.json()["archive"].take())
    }

    /// Waits until the leader reports a problem of the archive that has these words.
    pub async fn wait_archive_problem(&self, words: &str) -> anyhow::Result<()> {
        try_eventually("the archive has a problem", START_TIMEOUT, || async {
            let status = self.archive_status(&self.leader().await).await?;
            ensure!(status["problem"].as_str().is_some_and(|problem| problem.contains(words)), "{status}");
            Ok(())
        })
        .await
    }

    /// Waits until the leader's status is green after a full check that began after this call.
    pub async fn wait_archive_checked(&self) -> anyhow::Result<()> {
        let (began, leader) = (Instant::now(), self.leader().await);
        let revision = self.try_status(&leader).await?.applied;
        try_eventually("the archive is green after a full check", CHECK_TIMEOUT, || async {
            let (waited, status) = (began.elapsed().as_secs(), self.archive_status(&leader).await?);
            let is_checked = status["checked_seconds_ago"].as_u64().is_some_and(|ago| ago < waited);
            let is_green = status["problem"].is_null() && status["lag_seconds"] == 0;
            ensure!(is_checked && is_green && status["revision"].as_u64() >= Some(revision), "{status}");
            Ok(())
        })
        .await
    }

    /// Waits until the store is closed, as it is once an archiver has found a rollback.
    pub async fn wait_closed(&self) -> anyhow::Result<()> {
        try_eventually("the store is closed", START_TIMEOUT, || async {
            let request = Request::get(format!("{}/v1/shop?read=linearizable", self.front()));
            let answer = Client::without_pool().try_send(request).await?;
            ensure!(answer.status == 200 && answer.json()["closed"] == true, "{}", answer.text());
            Ok(())
        })
        .await
    }

    /// Up to which revision `node` has been told that the store can be recovered.
    pub async fn archived(&self, node: &str) -> anyhow::Result<u64> {
        Ok(self.archive_status(node).await?["revision"].as_u64().unwrap_or(0))
    }

    /// Waits until the archive has all that the leader has applied now, and returns that revision.
    pub async fn wait_archived(&self) -> anyhow::Result<u64> {
        let leader = self.leader().await;
        let revision = self.try_status(&leader).await?.applied;
        try_eventually("the archive has caught up", START_TIMEOUT, || async {
            let archived = self.archived(&leader).await?;
            ensure!(archived >= revision, "it is at revision {archived} of {revision}");
            Ok(revision)
        })
        .await
    }
}
