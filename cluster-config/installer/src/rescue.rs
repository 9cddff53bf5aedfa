//! `rescue`: brings back a store that has halted at a log entry or has lost most of its disks. It restores a backup
//! made from the replica with the newest data, and blocks the request that makes the rules panic.
//!
//! This module has what a local rescue and a rescue over ssh share: examining the data folders, and choosing one.

mod decision;

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
    thread,
    time::Duration,
};

use anyhow::{Context, ensure};
use archive::{History, HistoryId, Store};
use cluster_layout::{ArchiveUrl, Layout, file::unless_missing};
use server_kit::{examination::Examination, failed_entry::blocked_line, say};
use tool_kit::outage::REOPEN;

pub use self::decision::{Folder, Plan, Survey, refuse_missing};
pub use crate::machine::aside::new_name as new_aside_name;

/// The name of the folder that holds an unfinished rescue, next to the layout or in the run folder.
pub const FOLDER: &str = "rescue";
/// The file with a rescue's [`Plan`]. It is written after the backup, so its presence proves that the backup is
/// complete.
pub const PLAN: &str = "plan.json";
pub const BACKUP: &str = "rescued.backup";

/// The exit status of `catalog-raft --rescue` when the backup omits some log entries. The earlier examination has
/// already reported which.
const INCOMPLETE: i32 = 3;
/// How long a rescue retries reading the archive. It is short, because the store is down meanwhile and `--force` can
/// proceed without the archive.
const ARCHIVE_RETRIES: Duration = Duration::from_secs(10);

/// Examines the data folder `folder` for a rescue. The inner error says why the folder cannot be read. `program` is
/// `catalog-raft`, which puts its temporary files next to `scratch`.
pub fn examine(mut program: Command, folder: &Path, scratch: &Path) -> anyhow::Result<Result<Examination, String>> {
    let output = program.arg("--rescue").args([folder, scratch]).arg("--examine").stderr(Stdio::piped()).output();
    let output = output.context("cannot run catalog-raft")?;
    if !output.status.success() {
        let printed = String::from_utf8_lossy(&output.stderr);
        let why = printed.lines().last().unwrap_or_default().trim_start_matches("catalog-raft: ");
        return Ok(Err(format!("{why} ({})", output.status)));
    }
    serde_json::from_slice(&output.stdout).context("catalog-raft is of another release: install one package").map(Ok)
}

/// Calls `examine` for all replicas in parallel, and prints the results. Each call loads a replica's whole state, and
/// the store is down meanwhile.
pub fn examine_all<T: Sync>(
    replicas: &[T],
    examine: impl Fn(&T) -> anyhow::Result<Folder> + Sync,
) -> anyhow::Result<Vec<Folder>> {
    say!("examining the replicas' folders");
    let folders = thread::scope(|scope| -> anyhow::Result<Vec<Folder>> {
        let running = Vec::from_iter(replicas.iter().map(|replica| scope.spawn(|| examine(replica))));
        running.into_iter().map(crate::join).collect()
    })?;
    folders.iter().for_each(Folder::print);
    Ok(folders)
}

/// Writes a backup of the data folder `folder` to `backup`, and checks that it ends at `revision`.
pub fn write_backup(mut program: Command, folder: &Path, backup: &Path, revision: u64) -> anyhow::Result<()> {
    let output = program.arg("--rescue").args([folder, backup]).stderr(Stdio::piped()).output();
    let output = output.context("cannot run catalog-raft")?;
    let printed = String::from_utf8_lossy(&output.stderr);
    ensure!(
        matches!(output.status.code(), Some(0 | INCOMPLETE)),
        "no backup was written:\n{}\ncorrect that, and run the rescue again",
        printed.trim()
    );
    let (written, _) = snapshot_file::peek_state(fs::File::open(backup)?)?;
    ensure!(
        written == revision,
        "the backup ends at revision {written} instead of {revision}, so the rules fail only at times: run this again"
    );
    Ok(())
}

/// The archive's last revision of the store whose Raft group id is `group`; 0 if the archive has none.
pub async fn last_archived(url: &ArchiveUrl, variables: archive::Variables, group: &str) -> anyhow::Result<u64> {
    let store = Store::open_with(url, variables)?.retrying_for(ARCHIVE_RETRIES, |line| say!("{line}"));
    let group: HistoryId = group.parse().ok().context("the id of the store is not understood: report this bug")?;
    let Some(id) = group.latest_in(&store.histories().await?) else { return Ok(0) };
    let mut history = History::with_bases(&store, id).await?;
    history.list_segments(&store, history.newest_base(), None).await?;
    Ok(history.last_object())
}

/// Prints what the operator should do after a successful rescue.
pub fn print_next_steps(layout: &Layout, is_closed: bool) {
    if is_closed {
        say!("the store is rescued, but it is closed, and takes no new orders: {REOPEN}");
    } else {
        say!(
            "the store is rescued, and sells again. Its webhooks are paused: see \"After a restore\" in \
             docs/operator/recovery.md"
        );
    }
    if let Some(line) = blocked_line([&layout.blocked_requests[..]]) {
        say!("{line}");
    }
}

/// Removes the folder of a rescue, because its backup contains customers' names.
pub fn forget(folder: &Path) -> anyhow::Result<()> {
    // Remove the plan first, because its presence means that the backup is complete.
    let removed =
        unless_missing(fs::remove_file(folder.join(PLAN))).and_then(|_| unless_missing(fs::remove_dir_all(folder)));
    removed.map(drop).with_context(|| format!("cannot remove {}", folder.display()))
}

/// Reads the plan of a rescue from the file `path`. Returns `None` if there is no such file.
pub fn read_plan<T: serde::de::DeserializeOwned>(path: &Path) -> anyhow::Result<Option<T>> {
    let bytes = crate::machine::files::read(path)?;
    let plan = bytes.map(|bytes| serde_json::from_slice(&bytes)).transpose();
    plan.with_context(|| format!("the rescue's plan {} is damaged: see docs/operator/recovery.md", path.display()))
}

pub fn write_plan(folder: &Path, plan: &impl serde::Serialize) -> anyhow::Result<()> {
    let path = folder.join(PLAN);
    let written = cluster_layout::file::replace(&path, serde_json::to_vec_pretty(plan)?, 0o600);
    written.with_context(|| format!("cannot write {}", path.display()))
}
