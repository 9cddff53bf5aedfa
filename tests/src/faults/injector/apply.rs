//! Brings the servers of a cluster into the state that all current faults need.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::Context;
use tokio::time::Instant;

use super::{
    super::{
        effect::{Effect, merged},
        kind::Kind,
    },
    FaultInjector,
    pause_limit::PauseLimit,
};
use crate::{
    checks::Violation,
    cluster::{STOP_TIMEOUT, file_limit::NO_FILES},
};

/// Folder of snapshots, and about how many changes one snapshot makes to it.
pub(super) const SNAPSHOTS: (&str, f64) = ("snapshots", 8.0);
/// Log lines that are reported of a server that has ended.
const LAST_WORDS: usize = 12;

/// What is done to a stopped server before it starts again.
#[derive(Debug, Clone, Copy)]
pub(super) enum DiskAction {
    /// It loses the data that it has not synced.
    PowerLost,
    /// It is killed at the n-th change to its snapshots.
    KillInSnapshot(u64),
    /// A bit on its disk flips.
    Damage,
    /// Its disk is copied.
    Copy,
    /// It gets that copy.
    UseCopy,
    /// It gets its own disk back.
    Repair,
    /// Nothing: it only starts again.
    Start,
}

impl FaultInjector<'_> {
    /// Brings all servers, links and disks into the state that the current faults need. The servers `hit` are stopped
    /// for `action`.
    pub(super) fn apply(&mut self, now: Duration, hit: &[String], action: DiskAction) {
        self.report_exits(now, hit);
        self.cluster.net().replace(merged(self.active.values()));
        let wanted = |of: fn(&Effect) -> &Vec<String>| -> BTreeSet<String> {
            self.active.values().flat_map(|effect| of(effect).iter().cloned()).collect()
        };
        let (down, paused) = (wanted(|effect| &effect.down), wanted(|effect| &effect.paused));
        let full = wanted(|effect| &effect.full);
        let without_files = wanted(|effect| &effect.without_files);
        let start: Vec<String> = self.down.iter().chain(hit).filter(|node| !down.contains(*node)).cloned().collect();
        let wrong: BTreeMap<String, i64> =
            self.active.values().flat_map(|effect| effect.clocks.iter().cloned()).collect();
        let before = (wrong != self.wrong_clocks).then(Instant::now);
        self.wrong_clocks = wrong;
        let mut done = Vec::new();
        let failed = tokio::task::block_in_place(|| {
            let mut failed = self.stop_servers(&down, hit);
            for node in hit {
                match self.stop_and_do(node, action) {
                    Ok(what) => done.push(format!("{node}: {what}")),
                    Err(error) => failed.push((node.clone(), error)),
                }
            }
            failed.extend(self.fill_disks(&full));
            self.limit_files(without_files);
            self.set_disks();
            for (nth, node) in start.iter().enumerate() {
                if self.mixed && self.servers.catalogs.contains(node) {
                    self.cluster.set_earlier(node, (self.seed >> nth) & 1 == 0);
                }
                if let Err(error) = self.cluster.start_node(node) {
                    failed.push((node.clone(), error));
                }
            }
            failed.extend(self.pause_servers(&paused, &down, &start));
            failed
        });
        self.clocks.extend(before.map(|before| (before, Instant::now(), !self.wrong_clocks.is_empty())));
        self.seed = self.seed.wrapping_add(1);
        (self.down, self.full) = (down, full);
        self.paused = paused.into_iter().filter(|node| !self.down.contains(node)).collect();
        done.into_iter().for_each(|what| self.note(now, &what));
        for (node, error) in failed {
            // A server that cannot be signalled has ended by itself, which the next step reports. A server that does
            // not start is a violation.
            let what = format!("{node}: {error:#}");
            self.note(now, &what);
            if start.contains(&node) && !self.may_exit(&node) {
                self.violations.push(Violation { property: "no_exit", what });
            }
        }
    }

    /// Whether a current fault allows the server to end by itself.
    fn may_exit(&self, node: &str) -> bool {
        self.active.values().any(|effect| effect.may_exit().any(|may_exit| may_exit == node))
    }

    /// Stops a server if it runs, and does `action`. Returns a description.
    fn stop_and_do(&mut self, node: &str, action: DiskAction) -> anyhow::Result<String> {
        let cluster = &self.cluster.cluster;
        if cluster.process(node).is_some() {
            cluster.kill(node)?;
        }
        Ok(match action {
            // This also works for a server that was down already.
            DiskAction::PowerLost => format!("{:?}", self.layer().lose_power(node, self.seed)?),
            DiskAction::KillInSnapshot(nth) => {
                self.layer().die_at(node, nth, SNAPSHOTS.0);
                format!("dies at change {nth} to its snapshots")
            }
            DiskAction::Damage => {
                self.log_length = self.cluster.log(node).len();
                self.layer().damage(node, self.seed)?
            }
            DiskAction::Copy => {
                self.layer().copy(node)?;
                "its folder is copied".to_owned()
            }
            DiskAction::UseCopy => {
                self.layer().put_copy(node)?;
                "has an older copy of its folder".to_owned()
            }
            DiskAction::Repair => {
                self.layer().repair(node)?;
                "has its disk back".to_owned()
            }
            DiskAction::Start => "is started again".to_owned(),
        })
    }

    /// Fills the disks of `full`, and clears the disks that were full before.
    fn fill_disks(&self, full: &BTreeSet<String>) -> Vec<(String, anyhow::Error)> {
        let volume = |node: &String| self.disks.volume(node).context("it has no small disk");
        let fill = |node: &String| volume(node)?.fill().map(drop).context("its disk cannot be filled");
        let clear = |node: &String| volume(node)?.clear().context("its disk cannot be cleared");
        let filled = full.difference(&self.full).map(|node| (node.clone(), fill(node)));
        let cleared = self.full.difference(full).map(|node| (node.clone(), clear(node)));
        filled.chain(cleared).filter_map(|(node, result)| Some((node, result.err()?))).collect()
    }

    /// Takes the file descriptors from those of `nodes` that run, and gives them back to all others.
    fn limit_files(&mut self, nodes: BTreeSet<String>) {
        self.file_limits.retain(|node, _| nodes.contains(node));
        for node in nodes {
            if !self.file_limits.contains_key(&node)
                && let Some(limit) = self.cluster.limit_files(&node, NO_FILES)
            {
                self.lacked_files.insert(node.clone());
                self.file_limits.insert(node, limit);
            }
        }
    }

    /// Stops the servers of `down` that still run.
    fn stop_servers(&self, down: &BTreeSet<String>, hit: &[String]) -> Vec<(String, anyhow::Error)> {
        let cluster = &self.cluster.cluster;
        // With a hung disk, a graceful stop would hold up the plan for many seconds.
        let hard = |node: &&String| {
            self.active
                .values()
                .any(|effect| !effect.by_sigterm && effect.down.contains(node) || effect.hung.contains(node))
        };
        let (kill, stop): (Vec<&String>, Vec<&String>) = down.difference(&self.down).partition(hard);
        // Signals all before it waits for the first.
        let ended: Vec<_> = std::thread::scope(|scope| {
            let kills = kill.iter().map(|node| (*node, scope.spawn(|| cluster.kill(node)))).collect::<Vec<_>>();
            let stops = stop.iter().map(|node| (*node, scope.spawn(|| cluster.stop(node, STOP_TIMEOUT))));
            let all: Vec<_> = kills.into_iter().chain(stops.collect::<Vec<_>>()).collect();
            all.into_iter().map(|(node, done)| (node, done.join().expect("ending does not panic"))).collect()
        });
        // Servers with failing syncs may have ended by themselves.
        let ended = ended.into_iter().filter(|(node, _)| !hit.contains(node));
        ended.filter_map(|(node, result)| Some((node.clone(), result.err()?))).collect()
    }

    /// Sets the delays and errors of all disks, logs and name services, and all clocks.
    fn set_disks(&self) {
        let Some(disk) = self.disks.layer() else { return };
        for node in &self.cluster.cluster.nodes() {
            let effects = || self.active.values();
            let slow = effects().flat_map(|effect| &effect.slow).filter(|(slow, _)| slow == node);
            let (slow, off) = (slow.map(|(_, more)| *more).max(), self.wrong_clocks.get(node).copied());
            let fails = effects().any(|effect| effect.failing.contains(node));
            disk.set(node, slow.unwrap_or_default(), off.unwrap_or_default(), fails);
            disk.hang_syncs(node, effects().any(|effect| effect.hung.contains(node)));
            // The last words of a server that may end are checked.
            let may_end = self.may_exit(node) || self.lacked_files.contains(node);
            disk.block_log(node, effects().any(|effect| effect.blocked_logs.contains(node)) && !may_end);
            let lookups = effects().flat_map(|effect| &effect.slow_dns).filter(|(slow, _)| slow == node);
            disk.slow_dns(node, lookups.map(|(_, lookup)| *lookup).max().unwrap_or_default());
        }
    }

    /// Pauses the servers of `paused` that are up, and resumes the others.
    fn pause_servers(
        &mut self,
        paused: &BTreeSet<String>,
        down: &BTreeSet<String>,
        fresh: &[String],
    ) -> Vec<(String, anyhow::Error)> {
        let cluster = &self.cluster.cluster;
        let mut failed = Vec::new();
        for node in cluster.nodes() {
            let (is, should) = (self.paused.contains(&node), paused.contains(&node) && !down.contains(&node));
            let result = match (is && !fresh.contains(&node), should) {
                (false, true) => {
                    if let Some(process) = cluster.process(&node).filter(|_| !self.servers.catalogs.contains(&node)) {
                        self.pause_limits.insert(node.clone(), PauseLimit::start(process, Kind::PauseEdge.longest()));
                    }
                    cluster.pause(&node)
                }
                (true, false) if !down.contains(&node) => cluster.resume(&node),
                _ => Ok(()),
            };
            failed.extend(result.err().map(|error| (node.clone(), error)));
        }
        failed
    }

    /// Reports servers that have ended although no fault allows it. `but` are excepted.
    fn report_exits(&mut self, now: Duration, but: &[String]) {
        for node in self.cluster.cluster.nodes() {
            if but.contains(&node)
                || self.may_exit(&node)
                || self.down.contains(&node)
                || self.cluster.cluster.process(&node).is_some()
            {
                continue;
            }
            let log = self.cluster.log(&node);
            let lines: Vec<&str> = log.lines().collect();
            let last = lines[lines.len().saturating_sub(LAST_WORDS)..].join(" | ");
            let what = format!("{node} ended by itself before {} ms: {last}", now.as_millis());
            self.note(now, &what);
            if !self.has_run_out(&node) {
                self.violations.push(Violation { property: "no_exit", what });
            }
            // Restarts it at the next step, as an operator would. The rest of the episode needs it.
            self.down.insert(node);
        }
    }
}
