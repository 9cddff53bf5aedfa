//! An archive for a test's cluster: its place and key, its archiver, and recoveries from it.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
};

use age::{secrecy::ExposeSecret, x25519::Identity};
use anyhow::{Context, ensure};
use local_cluster::launch::ARCHIVER;
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{
    client::{Client, Request},
    cluster::{START_TIMEOUT, TestCluster, binaries},
    eventually::try_eventually,
    options::Options,
};

/// An archive. What it has in a folder is removed when this is dropped.
#[derive(Debug)]
pub struct TestArchive {
    pub url: String,
    /// What its programs get: the endpoint and the credentials of a bucket.
    pub environment: Vec<(&'static str, String)>,
    recipient: Option<String>,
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
        Self { url, environment: Vec::new(), recipient: Some(key.to_public().to_string()), folder }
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
        let environment = self.environment.iter().map(|(name, value)| (name.into(), value.into())).collect();
        cluster.override_start(ARCHIVER, |start| start.environment = environment);
        cluster.start_node(ARCHIVER).map(drop)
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

impl TestCluster {
    /// Up to which revision `node` has been told that the store can be recovered.
    pub async fn archived(&self, node: &str) -> anyhow::Result<u64> {
        let answer = Client::without_pool().try_send(Request::get(format!("{}/v1/status", self.url(node)))).await?;
        Ok(answer.json()["archive"]["revision"].as_u64().unwrap_or(0))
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
