//! Injects disk faults into servers: loss of power, slow, hung and failing syncs, flipped bits. Also wrong clocks, slow
//! DNS and a blocked log.
//!
//! The servers are the shipped programs. A shared object (`disk/preload.c`, compiled here) stands between them and
//! libc.

mod control;
pub mod damage;
mod power;
#[cfg(test)]
mod tests;
mod undo_log;
mod volume;

use std::{
    collections::BTreeMap,
    ffi::OsString,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_config::launch::Cluster;

use self::control::Control;
pub use self::{
    power::{Loss, lose},
    volume::Volume,
};
use crate::TestCluster;

const SOURCES: [(&str, &str); 5] = [
    ("preload.c", include_str!("disk/preload.c")),
    ("clock.c", include_str!("disk/clock.c")),
    ("random.c", include_str!("disk/random.c")),
    ("stalls.c", include_str!("disk/stalls.c")),
    ("control.h", include_str!("disk/control.h")),
];
const OBJECT: &str = "disk.so";

/// The disks of all servers of a cluster.
#[derive(Debug)]
pub struct Disk {
    cluster: Cluster,
    servers: BTreeMap<String, Layer>,
}

/// A folder whose files go through the layer.
#[derive(Debug)]
pub struct Layer {
    root: PathBuf,
    undo_dir: PathBuf,
    control: Control,
}

impl Layer {
    /// A layer for the files below `root`. Its own files are in `undo_dir`, on the same file system.
    pub fn new(root: PathBuf, undo_dir: PathBuf) -> anyhow::Result<Self> {
        std::fs::create_dir_all(&undo_dir)?;
        let control = Control::create(&undo_dir.join("control"))?;
        Ok(Self { root, undo_dir, control })
    }

    /// The layer with which this process was started: see [`Layer::environment`].
    pub fn of_this_process() -> anyhow::Result<Self> {
        let place = |name| std::env::var_os(name).map(PathBuf::from).context("started without the disk layer");
        let (root, undo_dir) = (place("DISK_ROOT")?, place("DISK_UNDO_DIR")?);
        let control = Control::open(&undo_dir.join("control"))?;
        Ok(Self { root, undo_dir, control })
    }

    /// The folder whose files go through the layer.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Stops the wall clock at `ms` since 1970, and shifts RocksDB's, which must keep running, by `ahead_ms`.
    pub fn hold_clock(&self, ms: u64, ahead_ms: i64) {
        self.control.shift_clock(ahead_ms);
        self.control.hold_clock(ms);
    }

    /// Current length of the undo log.
    pub fn undo_log_end(&self) -> std::io::Result<u64> {
        match std::fs::metadata(self.undo_dir.join(undo_log::FILE)) {
            Ok(found) => Ok(found.len()),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(0),
            Err(error) => Err(error),
        }
    }

    /// Simulates a loss of power for the folder `part` of the root while this process goes on. No file there may be
    /// open. What was done there after position `since` of the undo log is lost as by [`lose`].
    pub fn lose_part(&self, part: &Path, since: u64, seed: u64) -> std::io::Result<Loss> {
        power::lose_part(part, &self.undo_dir, since, seed)
    }

    /// The environment variables that load the layer into a program.
    pub fn environment(&self, object: &Path) -> Vec<(OsString, OsString)> {
        let pair = |name: &str, value: &Path| (OsString::from(name), value.as_os_str().to_owned());
        vec![
            pair("LD_PRELOAD", object),
            pair("DISK_ROOT", &self.root),
            pair("DISK_CONTROL", &self.undo_dir.join("control")),
            pair("DISK_UNDO_DIR", &self.undo_dir),
        ]
    }
}

impl Disk {
    /// Compiles the layer. Each server uses it from its next start on.
    pub fn prepare(cluster: &TestCluster) -> anyhow::Result<Self> {
        let run_dir = cluster.cluster.run_dir.canonicalize()?;
        let object = compile(&run_dir)?;
        let mut servers = BTreeMap::new();
        for node in cluster.cluster.nodes() {
            let layer = Layer::new(run_dir.join(&node), run_dir.join(format!("{node}.disk")))?;
            cluster.override_start(&node, |overrides| overrides.environment.extend(layer.environment(&object)));
            servers.insert(node, layer);
        }
        Ok(Self { cluster: cluster.cluster.clone(), servers })
    }

    fn layer(&self, node: &str) -> &Layer {
        self.servers.get(node).unwrap_or_else(|| panic!("{node} is no server"))
    }

    /// Delays each sync of `node` by `sync`.
    pub fn slow(&self, node: &str, sync: Duration) {
        self.layer(node).control.slow_syncs(sync);
    }

    /// Delays each write of `node` by `write`.
    pub fn slow_writes(&self, node: &str, write: Duration) {
        self.layer(node).control.slow_writes(write);
    }

    /// Lets each sync of `node` fail with EIO. Its data is lost at the next loss of power.
    pub fn fail_syncs(&self, node: &str) {
        self.layer(node).control.fail_syncs(true);
    }

    /// Sets whether syncs of `node` hang.
    pub fn hang_syncs(&self, node: &str, hang: bool) {
        self.layer(node).control.hang_syncs(hang);
    }

    /// Sets whether writes of `node` to its log file and to standard error hang, as on a pipe that nobody reads.
    pub fn block_log(&self, node: &str, block: bool) {
        self.layer(node).control.block_log(block);
    }

    /// Delays each lookup of a host name by `node`. See [`Options::named`](crate::Options::named).
    pub fn slow_dns(&self, node: &str, lookup: Duration) {
        self.layer(node).control.slow_dns(lookup);
    }

    /// Sets the delay and the errors of the syncs of `node`, and its clock. A kill set by [`Disk::die_at`] stays.
    pub fn set(&self, node: &str, sync: Duration, clock_ms: i64, syncs_fail: bool) {
        let control = &self.layer(node).control;
        control.slow_syncs(sync);
        control.shift_clock(clock_ms);
        control.fail_syncs(syncs_fail);
    }

    /// How many syncs of `node` have failed on purpose.
    pub fn failed_syncs(&self, node: &str) -> u64 {
        self.layer(node).control.failed_syncs()
    }

    /// How many changes `node` has made to its disk.
    pub fn steps(&self, node: &str) -> u64 {
        self.layer(node).control.steps()
    }

    /// Kills `node` right before its `nth` change from now on to a file with `path` in its path.
    pub fn die_at(&self, node: &str, nth: u64, path: &str) {
        self.layer(node).control.die_at(nth, path);
    }

    /// Whether a kill set by [`Disk::die_at`] is still to come.
    pub fn is_to_die(&self, node: &str) -> bool {
        self.layer(node).control.is_to_die()
    }

    /// Flips a bit on the disk of the stopped `node`, and returns a description. Keeps the correct disk for
    /// [`Disk::repair`].
    pub fn damage(&self, node: &str, seed: u64) -> anyhow::Result<String> {
        damage::damage(self.layer(node), seed).with_context(|| format!("the damage of {node}"))
    }

    /// Restores the disk of the stopped `node` to its state before [`Disk::damage`].
    pub fn repair(&self, node: &str) -> anyhow::Result<()> {
        damage::repair(self.layer(node)).with_context(|| format!("the repair of {node}"))
    }

    /// Copies the disk of the stopped `node` for [`Disk::put_copy`].
    pub fn copy(&self, node: &str) -> anyhow::Result<()> {
        damage::copy_disk(self.layer(node)).with_context(|| format!("the copy of {node}"))
    }

    /// Replaces the disk of the stopped `node` by its older copy until [`Disk::repair`].
    pub fn put_copy(&self, node: &str) -> anyhow::Result<()> {
        damage::put_copy(self.layer(node)).with_context(|| format!("the older disk of {node}"))
    }

    /// Shifts the wall clock of `node` by `ms` milliseconds.
    pub fn shift_clock(&self, node: &str, ms: i64) {
        self.layer(node).control.shift_clock(ms);
    }

    /// Ends all faults of `node` and corrects its clock. Lost data stays lost.
    pub fn heal(&self, node: &str) {
        self.layer(node).control.heal();
    }

    /// Simulates a loss of power at `node`: kills it if it runs, and rewrites its folder to what a disk could hold. The
    /// caller starts it again.
    pub fn lose_power(&self, node: &str, seed: u64) -> anyhow::Result<Loss> {
        if self.cluster.process(node).is_some() {
            self.cluster.kill(node)?;
        }
        let layer = self.layer(node);
        // A kill that has not happened does not apply to the next start.
        layer.control.die_at(0, "");
        lose(&layer.root, &layer.undo_dir, seed).with_context(|| format!("the power loss of {node}, seed {seed}"))
    }

    /// Simulates a loss of power at several replicas at the same time.
    pub fn lose_power_at_once(&self, nodes: &[String], seed: u64) -> anyhow::Result<Vec<Loss>> {
        std::thread::scope(|scope| {
            let kills: Vec<_> = nodes.iter().map(|node| scope.spawn(|| self.cluster.kill(node))).collect();
            kills.into_iter().try_for_each(|kill| kill.join().expect("a kill does not panic").map(drop))
        })?;
        // All replicas use the same seed, because the most important case is that all of them lose everything.
        nodes.iter().map(|node| self.lose_power(node, seed)).collect()
    }
}

/// Compiles the layer into `folder`.
pub fn compile(folder: &Path) -> anyhow::Result<PathBuf> {
    for (name, text) in SOURCES {
        std::fs::write(folder.join(name), text)?;
    }
    let object = folder.join(OBJECT);
    let output = Command::new("cc")
        .args([
            "-O2",
            "-Wall",
            "-Wextra",
            "-Werror",
            "-shared",
            "-fPIC",
            "-o",
            OBJECT,
            "preload.c",
            "clock.c",
            "random.c",
            "stalls.c",
        ])
        .args(["-ldl", "-lpthread"])
        .current_dir(folder)
        .output()
        .context("the disk layer needs a C compiler, cc")?;
    ensure!(output.status.success(), "the disk layer: {}", String::from_utf8_lossy(&output.stderr));
    Ok(object)
}
