//! `rescue` for a cluster on this machine. It can be killed at any point, and run again.
//!
//! | the folder `rescue` has | state of the rescue | the next run |
//! |---|---|---|
//! | no plan | no data has changed | begins again |
//! | the plan | folders may be set aside, so no server can be started | sets the rest aside, and stages the backup |
//! | the file `staged` | the restore is staged, and may have sold | starts the servers; begins again if they fail |

use std::{
    fs::{self, DirBuilder, File},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_config::{
    clusters,
    launch::{ARCHIVER, Cluster, lock_within},
};
use cluster_layout::{hint::TOOL, layout::edit};
use http_api::symptoms::HALTED;
use installer::{
    closed,
    rescue::{self, BACKUP, Folder, PLAN, Plan, Survey},
};
use serde::{Deserialize, Serialize};
use server_kit::say;
use tool_kit::outage::sighting::{DOWN, Sighting, UP, is_led};

use super::{down, restore, status, supervisor, up};
use crate::probe;

/// The name of the plan's file once the restore is staged.
const STAGED: &str = "staged";
/// The staged backup in the first replica's folder. The replica removes it only after all replicas have their folders.
const STAGED_BACKUP: &str = "restore.backup";
/// How long to wait for the rescue lock, which a program started by a killed rescue may still hold.
const LOCK_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Serialize, Deserialize)]
struct Unfinished {
    plan: Plan,
    /// The name of the subfolder of the run folder into which the old data is moved.
    aside: String,
    /// The names of the replicas that have a data folder to move aside.
    replicas: Vec<String>,
}

/// Runs `catalog-raft` for the steps of a rescue.
struct Program {
    path: PathBuf,
    lock: File,
}

impl Program {
    /// A command that has the lock file as its standard input. If this process is killed, the child still holds the
    /// lock, so the next rescue waits for it.
    fn command(&self) -> anyhow::Result<Command> {
        let mut command = Command::new(&self.path);
        command.stdin(self.lock.try_clone()?);
        Ok(command)
    }
}

/// Rescues the cluster on this machine. The programs in the folder `from`, or else the installed programs, examine the
/// data folders and run the restored store.
pub async fn rescue(mut cluster: Cluster, from: Option<&Path>, is_forced: bool) -> anyhow::Result<()> {
    if let Some(node) = cluster.layout.catalogs.iter().find(|node| !cluster.is_local(&node.name)) {
        anyhow::bail!("{} runs on another machine: see \"By hand\" in docs/operator/recovery.md", node.name);
    }
    let lock = lock_within(&cluster.run_dir.join("rescue.lock"), LOCK_TIMEOUT)?;
    let lock = lock.context("another rescue runs: wait for it")?;
    let program = Program { path: from.unwrap_or(&cluster.run_dir.join("bin")).join("catalog-raft"), lock };
    let folder = cluster.run_dir.join(rescue::FOLDER);
    if let Some(Unfinished { plan, .. }) = rescue::read_plan(&folder.join(STAGED))? {
        // Starting a replica whose disk was lost since would give it an empty folder.
        let has_disks = cluster.layout.catalogs.iter().all(|node| has_database(&cluster, &node.name));
        if has_disks || is_still_staged(&cluster) {
            match finish(&cluster, from, &plan).await? {
                Ok(()) => return Ok(()),
                Err(error) => say!("the store of an earlier rescue has failed too, so a new rescue begins: {error:#}"),
            }
        }
        rescue::forget(&folder)?;
    }
    let unfinished = match rescue::read_plan(&folder.join(PLAN))? {
        Some(unfinished) => unfinished,
        None if serves(&probe::Survey::of(&cluster).await.sightings) => {
            say!("the store serves, so there is nothing to rescue; nothing was changed");
            status::print_if_closed(&cluster).await;
            return Ok(());
        }
        None => prepare(&cluster, &program, &folder, is_forced).await?,
    };
    stage(&mut cluster, &program, &folder, &unfinished)?;
    finish(&cluster, from, &unfinished.plan).await?.context("the store is restored, but does not serve")
}

/// Starts the staged store, and reopens it if `plan` allows that. After an outer error, the next run continues here. An
/// inner error means that the restored store has existed and has failed, so the next rescue must start over.
async fn finish(cluster: &Cluster, from: Option<&Path>, plan: &Plan) -> anyhow::Result<anyhow::Result<()>> {
    let again = || format!("the rescue is not finished: run {TOOL} rescue again");
    if let Err(error) = up::up(cluster, from, false).await {
        let servers = probe::Survey::of(cluster).await.sightings;
        let has_failed = servers.iter().any(|server| server.is_replica() && matches!(server.state(), HALTED | DOWN));
        if !has_failed || serves(&servers) || is_still_staged(cluster) {
            return Err(error.context(again()));
        }
        forget_if_staged(&cluster.run_dir)?;
        return Ok(Err(error));
    }
    if plan.reopens {
        say!("reopening the store");
        closed::reopen(&cluster.layout).await.with_context(again)?;
    }
    let is_closed = closed::is_closed(&cluster.layout).await.with_context(again)?;
    forget_if_staged(&cluster.run_dir)?;
    rescue::print_next_steps(&cluster.layout, is_closed);
    Ok(Ok(()))
}

/// Whether the first replica has yet to start the store from the staged backup.
fn is_still_staged(cluster: &Cluster) -> bool {
    cluster.layout.catalogs.iter().any(|node| cluster.run_dir.join(&node.name).join(STAGED_BACKUP).exists())
}

/// Removes the rescue's folder if its backup is already staged, which means that only starting the servers remained.
pub fn forget_if_staged(run_dir: &Path) -> anyhow::Result<()> {
    let folder = run_dir.join(rescue::FOLDER);
    if folder.join(STAGED).exists() { rescue::forget(&folder) } else { Ok(()) }
}

/// Whether the replicas have a leader with a majority. The store may still be closed.
fn serves(servers: &[Sighting]) -> bool {
    is_led(servers) && servers.iter().any(|server| server.is_replica() && server.state() == UP)
}

/// Stops the servers, and writes the backup and the plan. If that fails or is refused, starts the servers again.
async fn prepare(cluster: &Cluster, program: &Program, folder: &Path, is_forced: bool) -> anyhow::Result<Unfinished> {
    let replicas = cluster.layout.catalogs.iter().map(|node| node.name.as_str());
    rescue::refuse_missing(&Vec::from_iter(replicas.filter(|name| !has_database(cluster, name))), is_forced)?;
    let mut running = cluster.nodes();
    running.push(ARCHIVER.to_owned());
    running.retain(|node| cluster.process(node).is_some());
    say!("stopping the servers");
    down::stop_in_order(cluster, |_| ()).await?;
    let prepared = write_backup(cluster, program, folder, is_forced).await;
    if prepared.is_err() {
        rescue::forget(folder)?;
        say!("starting the servers again");
        running.iter().try_for_each(|node| cluster.start(node).map(drop))?;
        supervisor::supervise(cluster, &running)?;
    }
    prepared
}

fn has_database(cluster: &Cluster, replica: &str) -> bool {
    cluster.run_dir.join(replica).join("db").exists()
}

async fn write_backup(
    cluster: &Cluster,
    program: &Program,
    folder: &Path,
    is_forced: bool,
) -> anyhow::Result<Unfinished> {
    rescue::forget(folder)?;
    DirBuilder::new().mode(0o700).create(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let folders = rescue::examine_all(&cluster.layout.catalogs, |node| {
        let mut examined = Folder::empty(&node.name);
        if has_database(cluster, &node.name) {
            let data = cluster.run_dir.join(&node.name);
            examined.found = rescue::examine(program.command()?, &data, &folder.join(&node.name))?;
        }
        Ok(examined)
    })?;
    let survey = Survey::of(&folders)?;
    let mut archived = Ok(0);
    if let (Some(archive), Some(group)) = (&cluster.layout.archive, survey.group()) {
        archived =
            rescue::last_archived(&archive.url, Default::default(), group).await.map_err(|error| format!("{error:#}"));
    }
    let plan = survey.decide(archived, is_forced)?;
    say!("writing the backup");
    rescue::write_backup(program.command()?, &cluster.run_dir.join(&plan.source), &folder.join(BACKUP), plan.revision)?;
    let replicas = cluster.layout.catalogs.iter().map(|node| node.name.clone());
    let replicas = replicas.filter(|name| cluster.run_dir.join(name).exists()).collect();
    let aside = rescue::new_aside_name();
    ensure!(!cluster.run_dir.join(&aside).exists(), "the folder {aside} exists already: run {TOOL} rescue again");
    let unfinished = Unfinished { plan, aside, replicas };
    rescue::write_plan(folder, &unfinished)?;
    Ok(unfinished)
}

/// Adds the failing request to `blocked_requests`, moves the old data folders aside, and stages the backup for the next
/// start. Each part can be repeated.
fn stage(cluster: &mut Cluster, program: &Program, folder: &Path, unfinished: &Unfinished) -> anyhow::Result<()> {
    if !unfinished.plan.blocked.is_empty() {
        say!("blocking the request");
        clusters::rewrite(cluster, |text| edit::block_requests(text, &unfinished.plan.blocked))?;
    }
    let aside = cluster.run_dir.join(&unfinished.aside);
    say!("keeping the old folders in {}", aside.display());
    DirBuilder::new().recursive(true).mode(0o700).create(&aside)?;
    for replica in unfinished.replicas.iter().filter(|replica| !aside.join(replica).exists()) {
        let data = cluster.run_dir.join(replica);
        fs::rename(&data, aside.join(replica))
            .with_context(|| format!("cannot move {} to {}: move it by hand", data.display(), aside.display()))?;
    }
    File::open(&aside)?.sync_all()?;
    say!("staging the backup");
    let mut command = program.command()?;
    // This variable makes `catalog-raft` omit its advice to start the replicas.
    command.env("RUN_BY_CLUSTER_CONFIG", "1");
    restore::stage(cluster, command, &folder.join(BACKUP))?;
    fs::rename(folder.join(PLAN), folder.join(STAGED))?;
    File::open(folder)?.sync_all()?;
    // The first replica has its own copy now, and no erasure would reach the customers' names in this one.
    fs::remove_file(folder.join(BACKUP))?;
    say!("starting the servers");
    Ok(())
}
