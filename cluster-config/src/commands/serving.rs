//! Waits until nodes serve, and prints progress meanwhile.

use std::{
    collections::BTreeMap,
    fmt::{Display, Write},
    io::{Read, Seek, SeekFrom},
    path::Path,
    time::{Duration, Instant},
};

use anyhow::bail;
use cluster_config::launch::Cluster;
use cluster_layout::hint::TOOL;
use futures::future::join_all;
use http_api::symptoms::{HALTED, Unready};
use server_kit::{replica_status::ReplicaStatus, say};

use crate::probe::{self, agreed_leader};

/// How long to wait for nodes to serve.
pub const TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(25);
/// The interval between progress lines.
const LOG_INTERVAL: Duration = Duration::from_secs(3);
/// How many lines of a node's log are shown when the node fails to start.
const LOG_LINES: usize = 15;
/// The maximum number of bytes read from the end of a log to find its last lines.
const LOG_BYTES: u64 = 16 << 10;

/// Prints what a command waits for, every few seconds.
#[derive(Debug)]
pub struct Progress {
    began: Instant,
    said: Duration,
}

impl Progress {
    pub fn begin() -> Self {
        Self { began: Instant::now(), said: Duration::ZERO }
    }

    /// The time since the wait began.
    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    /// Prints each awaited node with the reason, unless the last progress line is too recent. Returns whether it
    /// printed.
    pub fn say(&mut self, awaited: impl IntoIterator<Item = (impl Display, impl Display)>) -> bool {
        let is_time = self.elapsed() >= self.said + LOG_INTERVAL;
        if is_time {
            self.said = self.elapsed();
            let list: Vec<String> = awaited.into_iter().map(|(node, why)| format!("{node} ({why})")).collect();
            say!("{:>3} s  waiting for {}", self.said.as_secs(), list.join(", "));
        }
        is_time
    }
}

/// Waits until all of `nodes` serve. If they include replicas, a majority must also agree on a leader.
pub async fn wait(cluster: &Cluster, nodes: &[String]) -> anyhow::Result<()> {
    let mut progress = Progress::begin();
    // Loading millions of initial items takes minutes, so the timeout restarts whenever more log entries have been
    // applied.
    let mut applied = 0;
    let mut progress_at = Duration::ZERO;
    loop {
        let missing = missing(cluster, nodes).await;
        let Some((node, why)) = missing.first_key_value() else { return Ok(()) };
        if let Some(ended) = missing.keys().find(|node| cluster.is_local(node) && cluster.process(node).is_none()) {
            bail!("{ended} has ended{}", log_end(&cluster.run_dir, ended));
        }
        if let Some(halted) = missing.keys().find(|node| missing[*node].state == Some(HALTED)) {
            bail!("{halted} has halted, because it cannot apply a log entry: {TOOL} status has the next step");
        }
        if progress.elapsed() >= progress_at + TIMEOUT {
            let end = log_end(&cluster.run_dir, node);
            bail!(
                "{node} does not serve after {} s: {why}; see its log and {TOOL} status{end}",
                progress.elapsed().as_secs()
            );
        }
        if progress.say(&missing) {
            let now = probe::statuses(cluster).await.values().map(|status| status.applied).max().unwrap_or(0);
            if now > applied {
                applied = now;
                progress_at = progress.elapsed();
            }
        }
        tokio::time::sleep(POLL).await;
    }
}

/// The nodes that do not serve yet, each with the reason.
pub async fn missing(cluster: &Cluster, nodes: &[String]) -> BTreeMap<String, Unready> {
    let checks = nodes.iter().map(|node| async move {
        let why = probe::readiness(cluster, node).await.into_result().err()?;
        Some((node.clone(), why))
    });
    let mut missing: BTreeMap<String, Unready> = join_all(checks).await.into_iter().flatten().collect();
    let catalogs: Vec<_> = cluster.layout.catalogs.iter().map(|node| &node.name).collect();
    if missing.is_empty()
        && let Some(&first) = catalogs.iter().find(|name| nodes.contains(name))
    {
        let statuses: BTreeMap<String, ReplicaStatus> = probe::statuses(cluster).await;
        if agreed_leader(&statuses, catalogs.len()).is_none() {
            missing.insert(first.clone(), "no leader that a majority agrees on".into());
        }
    }
    missing
}

/// The last lines of a node's log file and output file, with their paths, for an error message.
pub fn log_end(run_dir: &Path, node: &str) -> String {
    let mut text = String::new();
    for kind in ["out", "log"] {
        let path = run_dir.join(format!("{node}.{kind}"));
        let lines = last_lines(&path);
        if !lines.is_empty() {
            let _ = write!(text, "\n--- the end of {} ---\n{}", path.display(), lines.join("\n"));
        }
    }
    text
}

/// The last `LOG_LINES` lines of a file, or none if it cannot be read. Reads only the end of the file.
pub(super) fn last_lines(path: &Path) -> Vec<String> {
    let text = read_end(path, 0, LOG_BYTES).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(LOG_LINES)..].iter().map(|line| (*line).to_owned()).collect()
}

/// Reads at most the last `max_bytes` of a file as text, leaving out everything before the offset `begin`.
pub(super) fn read_end(path: &Path, begin: u64, max_bytes: u64) -> std::io::Result<String> {
    let mut file = std::fs::File::open(path)?;
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(begin.max(file.metadata()?.len().saturating_sub(max_bytes))))?;
    file.take(max_bytes).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
