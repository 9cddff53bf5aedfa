//! Begins and ends the faults of a plan on a cluster, and logs them. `apply` brings the servers into the state that all
//! current faults need.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    time::Duration,
};

use futures::future::try_join_all;
use tokio::time::Instant;

mod apply;
mod pause_limit;
mod starvation;

use apply::{DiskAction, SNAPSHOTS};
use pause_limit::PauseLimit;
use starvation::Starvation;

use super::{
    disks::Disks,
    effect::{Effect, Servers, merged, request_handover},
    plan::{Plan, Planned},
    strangers::Strangers,
};
use crate::{
    checks::Violation,
    cluster::{TestCluster, file_limit::FileLimit},
    disk::Disk,
    net::Cut,
    watcher::direct_client,
};

/// What a replica that ends because of a damaged disk must say: one of these.
const SAYS_WHAT_TO_DO: [&str; 2] = ["new id", "this replica exits"];
/// What a replica that ends because of an older copy of its folder must say.
const SAYS_IT_IS_OLDER: &str = "is an older copy of itself";
/// A cluster with its current faults.
#[derive(Debug)]
pub struct FaultInjector<'a> {
    cluster: &'a TestCluster,
    disks: &'a Disks,
    /// Seed of the next loss of power or damage.
    seed: u64,
    /// Whether catalogs start with either of two releases.
    mixed: bool,
    servers: Servers,
    active: BTreeMap<usize, Effect>,
    strangers: BTreeMap<usize, Strangers>,
    starved: BTreeMap<usize, Vec<Starvation>>,
    down: BTreeSet<String>,
    paused: BTreeSet<String>,
    pause_limits: BTreeMap<String, PauseLimit>,
    full: BTreeSet<String>,
    file_limits: BTreeMap<String, FileLimit>,
    /// Servers that have lacked file descriptors. They may end even afterwards, at their next write.
    lacked_files: BTreeSet<String>,
    /// Clocks that are wrong, and by how many milliseconds.
    wrong_clocks: BTreeMap<String, i64>,
    /// Between which moments clocks were set, and whether any is wrong from then on.
    pub clocks: Vec<(Instant, Instant, bool)>,
    /// Length of a damaged replica's log before its start.
    log_length: usize,
    /// How often each kind of fault had an effect.
    pub counts: BTreeMap<&'static str, u64>,
    /// The machines that need not serve, according to the last fault.
    pub excused: Vec<u64>,
    /// The log: one line per step.
    pub log: String,
    /// Servers that ended by themselves, and other violations.
    pub violations: Vec<Violation>,
}

impl<'a> FaultInjector<'a> {
    pub fn new(cluster: &'a TestCluster, disks: &'a Disks, plan: &Plan) -> Self {
        Self {
            cluster,
            disks,
            seed: plan.seed,
            mixed: plan.mixed,
            servers: Servers::of(&cluster.cluster.layout),
            active: BTreeMap::new(),
            strangers: BTreeMap::new(),
            starved: BTreeMap::new(),
            down: BTreeSet::new(),
            paused: BTreeSet::new(),
            pause_limits: BTreeMap::new(),
            full: BTreeSet::new(),
            file_limits: BTreeMap::new(),
            lacked_files: BTreeSet::new(),
            wrong_clocks: BTreeMap::new(),
            clocks: Vec::new(),
            log_length: 0,
            counts: BTreeMap::new(),
            excused: Vec::new(),
            log: String::new(),
            violations: Vec::new(),
        }
    }

    /// Begins a fault. `now` is the time since the start of the load.
    pub async fn begin(&mut self, now: Duration, id: usize, planned: &Planned) {
        if self.active.values().any(|active| !active.older.is_empty()) {
            return self
                .note(now, &format!("skips {id}: an older folder is only noticed while all other replicas run"));
        }
        self.servers.leader = self.leader().await;
        let effect = Effect::of(&planned.fault, &self.servers);
        let lasts = planned.end.saturating_sub(planned.start).as_millis();
        let Effect { down, paused, full, hung, .. } = &effect;
        let mut hits: Vec<&str> = [down, paused, full, hung].into_iter().flatten().map(String::as_str).collect();
        hits.extend(effect.may_exit().map(String::as_str));
        let (hits, links) = (hits.join(", "), merged([&effect]));
        let links: Vec<String> = links.into_iter().map(|((from, to), link)| format!("{from}>{to} {link:?}")).collect();
        let (name, leader) = (planned.fault.kind.name(), self.servers.leader.as_deref().unwrap_or("nobody"));
        let how = planned.fault.how;
        self.note(
            now,
            &format!("begins {id}: {name} for {lasts} ms ({leader} leads) {how:?} {hits} {}", links.join("; ")),
        );
        if !self.does_something(&effect) {
            self.note(now, "that changes nothing");
            if !effect.damaged.is_empty() || !effect.copied.is_empty() {
                return;
            }
        } else if effect.dying_in_snapshot.is_empty() && effect.copied.is_empty() {
            // For these two kinds it is known only later whether they have an effect.
            *self.counts.entry(name).or_default() += 1;
        }
        let (garbage_targets, overloaded, severity) =
            (&effect.garbage_targets, &effect.overloaded, planned.fault.severity);
        if !garbage_targets.is_empty() {
            self.strangers.insert(id, Strangers::send_garbage(self.cluster, garbage_targets, self.seed));
        } else if !overloaded.is_empty() {
            self.strangers.insert(id, Strangers::overload(self.cluster, overloaded, severity));
        }
        let (hit, action) = match effect.copied.is_empty() {
            true => (effect.damaged.clone(), DiskAction::Damage),
            false => (effect.copied.clone(), DiskAction::Copy),
        };
        let starve = |(node, pause): &(String, _)| Some(Starvation::start(self.cluster.cluster.process(node)?, *pause));
        self.starved.insert(id, effect.starved.iter().filter_map(starve).collect());
        self.excused.clone_from(&effect.excused);
        let successor = effect.successor.clone();
        self.active.insert(id, effect);
        self.apply(now, &hit, action);
        if let Some(successor) = successor {
            request_handover(direct_client(&self.cluster.cluster.layout), &successor);
        }
    }

    /// A fault takes effect: servers lose power, or start with an old disk, or are told to die during a snapshot.
    pub async fn take_effect(&mut self, now: Duration, id: usize, planned: &Planned) {
        let has_copy = self.active.get(&id).is_some_and(|effect| !effect.copied.is_empty());
        let uses_copy = has_copy && self.can_notice_older_folder(planned).await;
        let Some(effect) = self.active.get_mut(&id) else { return };
        if uses_copy {
            effect.older = effect.copied.clone();
            let older = effect.older.clone();
            self.log_length = self.cluster.log(&older[0]).len();
            *self.counts.entry(planned.fault.kind.name()).or_default() += 1;
            return self.apply(now, &older, DiskAction::UseCopy);
        }
        let has_second_stage = effect.then.is_some();
        effect.take_effect();
        if has_second_stage {
            return self.apply(now, &[], DiskAction::Start);
        }
        let (powerless, dying_in_snapshot) = (effect.powerless.clone(), effect.dying_in_snapshot.clone());
        if !powerless.is_empty() {
            self.apply(now, &powerless, DiskAction::PowerLost);
        }
        if !dying_in_snapshot.is_empty() {
            let nth = 1 + (planned.fault.severity * SNAPSHOTS.1) as u64;
            self.apply(now, &dying_in_snapshot, DiskAction::KillInSnapshot(nth));
        }
    }

    pub fn end(&mut self, now: Duration, id: usize, planned: &Planned) {
        self.note(now, &format!("ends {id}"));
        let Some(effect) = self.active.remove(&id) else { return };
        self.starved.remove(&id);
        if let Some(strangers) = self.strangers.remove(&id) {
            self.note(now, &format!("they sent garbage or got an answer {} times", strangers.served()));
        }
        for node in &effect.damaged {
            self.judge_damaged(now, node);
        }
        for node in &effect.older {
            self.judge_older(now, node);
        }
        let dead = effect.dying_in_snapshot.iter().filter(|node| self.has_died(node)).cloned().collect::<Vec<_>>();
        effect.dying_in_snapshot.iter().for_each(|node| self.layer().die_at(node, 0, ""));
        if !dead.is_empty() {
            self.note(now, &format!("{} died within a snapshot", dead.join(", ")));
            *self.counts.entry(planned.fault.kind.name()).or_default() += 1;
        }
        let action = match planned.fault.how {
            _ if !effect.damaged.is_empty() || !effect.older.is_empty() => DiskAction::Repair,
            Cut::Refused => DiskAction::PowerLost,
            _ => DiskAction::Start,
        };
        let hit = [&effect.damaged, &effect.older, &dead].into_iter().find(|hit| !hit.is_empty());
        self.apply(now, hit.unwrap_or(&dead), action);
    }

    /// Starts everything again after the last fault.
    ///
    /// # Panics
    /// When a fault has no end.
    pub fn end_all(&mut self, now: Duration) {
        assert!(self.active.is_empty(), "faults without an end: {:?}", self.active);
        self.note(now, "all is healed");
        self.apply(now, &[], DiskAction::Start);
    }

    fn layer(&self) -> &Disk {
        self.disks.layer().expect("a plan has no faults that its disks cannot have")
    }

    /// Whether the group must refuse a replica that starts with its copied folder now.
    ///
    /// The others must be reachable, or orders would really be lost. And the replica must have run since the copy was
    /// made: if another fault kept it down, the copy is not older. A replica is ready only once another has seen its
    /// start.
    async fn can_notice_older_folder(&self, planned: &Planned) -> bool {
        // The end of the episode may shorten the fault, but the refusal takes time.
        let has_time = planned.end - planned.start >= planned.fault.kind.shortest();
        let ready = self.servers.catalogs.iter().map(|node| self.cluster.ready(node));
        self.active.len() == 1 && has_time && try_join_all(ready).await.is_ok()
    }

    /// Whether a replica that was told to die during a snapshot has done so, or will in a moment.
    fn has_died(&self, node: &str) -> bool {
        !self.down.contains(node) && !self.layer().is_to_die(node)
    }

    /// Whether a fault has taken a server's space or file descriptors, and its log gives that as the cause of its exit.
    fn has_run_out(&self, node: &str) -> bool {
        let has_lacked = self.disks.volume(node).is_some() || self.lacked_files.contains(node);
        has_lacked && self.cluster.has_exited_exhausted(node)
    }

    /// A replica with a flipped bit may run if the bit has no effect. If it has ended, its log must say what to do.
    fn judge_damaged(&mut self, now: Duration, node: &str) {
        if self.cluster.cluster.process(node).is_some() || self.down.contains(node) {
            self.note(now, &format!("{node} runs with a flipped bit, or was ended"));
            return;
        }
        if self.has_run_out(node) {
            self.note(now, &format!("{node} has a flipped bit, but a lack of file descriptors has ended it"));
            return;
        }
        let log = self.cluster.log(node);
        let new_log = log.get(self.log_length..).unwrap_or_default();
        self.note(now, &format!("{node} does not run with a flipped bit"));
        if !SAYS_WHAT_TO_DO.iter().any(|what| new_log.contains(what)) {
            let what = format!("{node} ended because of a flipped bit and says only: {new_log:.1500}");
            self.violations.push(Violation { property: "damage", what });
        }
    }

    /// A replica with an older copy of its folder must have ended, and its log must say why.
    fn judge_older(&mut self, now: Duration, node: &str) {
        // On a busy machine it may not have reached a peer yet.
        let deadline = Instant::now() + Duration::from_secs(10);
        while self.cluster.cluster.process(node).is_some() && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(20));
        }
        let runs = self.cluster.cluster.process(node).is_some();
        let log = self.cluster.log(node);
        let new_log = log.get(self.log_length..).unwrap_or_default();
        if runs || !new_log.contains(SAYS_IT_IS_OLDER) {
            let ends = if runs { "still runs" } else { "has ended" };
            let what = format!("{node} {ends} with an older copy of its folder, and says: {new_log:.1500}");
            self.violations.push(Violation { property: "older_folder", what });
        }
        self.note(now, &format!("{node} was refused with its older folder: {}", !runs));
    }

    /// Whether an effect changes anything. A server that is down already, for example, cannot go down.
    fn does_something(&self, effect: &Effect) -> bool {
        if !effect.damaged.is_empty() || !effect.copied.is_empty() {
            // Only one at a time, because such a replica does not count towards a majority.
            return self.active.values().all(|active| active.damaged.is_empty() && active.copied.is_empty());
        }
        let ends = effect.down.iter().chain(&effect.paused).any(|node| !self.down.contains(node));
        let fills = effect.full.iter().any(|node| !self.full.contains(node));
        let Effect { powerless, links, slow, clocks, garbage_targets, overloaded, .. } = effect;
        let nobody = powerless.is_empty() && garbage_targets.is_empty() && overloaded.is_empty();
        let stalls = !(effect.hung.is_empty() && effect.blocked_logs.is_empty() && effect.slow_dns.is_empty());
        let stalls =
            stalls || !effect.starved.is_empty() || effect.without_files.iter().any(|it| !self.down.contains(it));
        ends || fills || stalls || !(nobody && links.is_empty() && slow.is_empty() && clocks.is_empty())
    }

    async fn leader(&self) -> Option<String> {
        let statuses = self.cluster.statuses().await;
        let leads = statuses.into_values().filter(|status| status.role == "leader");
        leads.max_by_key(|status| status.term).map(|status| status.node)
    }

    fn note(&mut self, now: Duration, what: &str) {
        writeln!(self.log, "{:>7} ms  {what}", now.as_millis()).expect("text takes everything");
    }
}
