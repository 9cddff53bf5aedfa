//! The plan of an episode: a cluster and its faults over time. A seed always gives the same plan.
//!
//! Each episode has only some kinds of faults, more or less often (swarm testing: Groce and others, 2012). So it finds
//! errors that another kind of fault would hide, and has both calm and busy times.

use std::time::Duration;

use cluster_layout::Layout;
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use serde::Serialize;

use super::{Kind, kind::Needs, sickness::Demands};
use crate::{
    net::{Cut, MEGABIT},
    options::Options,
    trial,
    watcher::direct_client,
    workload::{Workload, selling::Selling},
};

/// Time without faults at the start and at the end.
const CALM: Duration = Duration::from_millis(1000);
/// Mean time between the starts of two faults in milliseconds. Each episode draws its own.
const MEAN_GAP_MS: std::ops::Range<f64> = 400.0..2500.0;
/// An episode of this length has time for many holds, and for their ends.
const LONG: Duration = Duration::from_secs(20);
/// The uplinks that are drawn, in megabits per second.
const BANDWIDTHS: [u64; 4] = [10, 20, 40, 100];
const IMPORT_BYTES: std::ops::RangeInclusive<usize> = 1_000_000..=4_000_000;
/// When an import begins. A sickness has begun by then.
const IMPORT_AFTER: Duration = Duration::from_millis(3500);
/// Most faults of an episode.
const MOST_FAULTS: usize = 100;

/// Which catalog, order server or front end a fault hits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Victim {
    /// The leader at the start of the fault.
    Leader,
    /// The catalog after that leader.
    Follower,
    /// The n-th server, modulo their number.
    Nth(usize),
}

#[derive(Debug, Clone, Serialize)]
pub struct Fault {
    pub kind: Kind,
    /// The server that it hits.
    pub victim: Victim,
    /// How links are cut, if they are.
    #[serde(skip)]
    pub how: Cut,
    /// Severity, from 0 to 1.
    pub severity: f64,
}

/// A fault with its time since the start of the plan.
#[derive(Debug, Clone, Serialize)]
pub struct Planned {
    pub start: Duration,
    pub end: Duration,
    pub fault: Fault,
}

/// A step of a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    Begin,
    /// The fault takes effect. For most kinds this is at once.
    TakeEffect,
    End,
}

#[derive(Debug, Clone)]
pub struct Plan {
    /// The seed that it was drawn from.
    pub seed: u64,
    pub catalogs: u64,
    pub clients: u64,
    /// Whether snapshots are frequent and the log is short.
    pub snapshots: bool,
    /// Whether the catalogs have small disks. Other disk faults are not possible then.
    pub small_disks: bool,
    /// Whether the catalogs run two releases, drawn anew at each start, until an upgrade is finished after the faults.
    pub mixed: bool,
    /// How many customers are erased at most. Each erasure purges the logs, so half of the episodes have none.
    pub erasures: u32,
    /// Runtime threads of each server; 0 for the default. Some races need several, which small machines do not use by
    /// default.
    pub threads: u64,
    /// Between the machines, for the whole episode.
    pub round_trip: Duration,
    /// What each machine can send to the others in bytes per second, for the whole episode.
    pub bandwidth: Option<u64>,
    /// The bytes that are imported beside the sales.
    pub import: Option<usize>,
    /// Whether it has TLS even if the run does not ask for that.
    pub secure: bool,
    /// The faults, ordered by start.
    pub faults: Vec<Planned>,
    pub lasts: Duration,
    /// Set if the store must serve during the faults.
    pub demands: Option<Demands>,
}

impl Plan {
    /// Draws the plan of `seed`. `small_disks` says whether this machine can mount small disks.
    pub fn draw(seed: u64, lasts: Duration, small_disks: bool) -> Self {
        Self::draw_of(seed, lasts, small_disks, &Kind::ALL)
    }

    /// As [`Plan::draw`], with faults of the kinds `all` only.
    ///
    /// # Panics
    /// When `all` has no possible kind.
    pub fn draw_of(seed: u64, lasts: Duration, small_disks: bool, all: &[Kind]) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        let catalogs = if rng.random_ratio(1, 4) { 5 } else { 3 };
        let clients = rng.random_range(6..=24);
        let snapshots: bool = rng.random();
        let small_disks = rng.random_ratio(1, 5) && small_disks;
        let missing = if small_disks { Needs::Layer } else { Needs::SmallDisks };
        let can = |kind: &Kind| kind.needs() != missing;
        // Episodes with small disks always fill them.
        let must = |kind: &Kind| kind.needs() == Needs::SmallDisks;
        let mut kinds: Vec<Kind> = all.iter().copied().filter(|kind| rng.random() || must(kind)).filter(can).collect();
        if kinds.is_empty() {
            kinds = all.iter().copied().filter(can).collect();
        }
        let gap = Duration::from_secs_f64(rng.random_range(MEAN_GAP_MS) / 1000.0);
        let last = lasts.saturating_sub(CALM);
        let mut faults = Vec::new();
        let mut start = CALM;
        while start < last && faults.len() < MOST_FAULTS {
            let kind = *kinds.choose_weighted(&mut rng, |kind| kind.weight()).expect("weights are positive");
            draw_fault(&mut rng, kind, start, last, catalogs, &mut faults);
            // Exponential distribution, as for independent random events.
            start += gap.mul_f64(-rng.random_range(f64::MIN_POSITIVE..1.0).ln());
        }
        faults.sort_by_key(|planned| planned.start);
        let needs_snapshots =
            |planned: &Planned| matches!(planned.fault.kind, Kind::SnapshotDeath | Kind::SnapshotStall);
        let snapshots = snapshots || faults.iter().any(needs_snapshots);
        let mixed = rng.random_ratio(1, 3);
        let erasures = if rng.random() { 3 } else { 0 };
        let threads = if rng.random_ratio(1, 3) { 4 } else { 0 };
        Self {
            seed,
            catalogs,
            clients,
            snapshots,
            small_disks,
            mixed,
            erasures,
            threads,
            round_trip: Duration::ZERO,
            bandwidth: BANDWIDTHS
                .choose(&mut rng)
                .filter(|_| rng.random_ratio(1, 3))
                .map(|megabits| megabits * MEGABIT),
            import: (rng.random_ratio(1, 3) && !small_disks).then(|| rng.random_range(IMPORT_BYTES)),
            secure: rng.random_ratio(1, 4),
            faults,
            lasts,
            demands: None,
        }
    }

    /// The cluster in a few words.
    pub fn configuration(&self) -> String {
        let mut parts = vec![format!("{} catalogs", self.catalogs)];
        parts.extend(self.secure.then(|| "TLS".to_owned()));
        parts.extend(self.bandwidth.map(|rate| format!("{} Mbit/s", rate / MEGABIT)));
        parts.extend(self.import.map(|bytes| format!("an import of {:.1} MB", bytes as f64 / 1e6)));
        parts.join(", ")
    }

    /// Adds the import, and the clients that check the demands. Their bounds are longer by `grace`.
    pub fn add_clients(&self, load: &mut Workload, layout: &Layout, grace: Duration) {
        if let Some(bytes) = self.import {
            load.import(IMPORT_AFTER, bytes);
        }
        let Some(demands) = &self.demands else { return };
        load.demand_service(demands.within + grace);
        if let Some((after, rate)) = demands.catch_up {
            load.demand_catch_up(direct_client(layout), after, rate, grace);
        }
    }

    /// Whether it has a fault of this kind.
    pub fn has(&self, kind: Kind) -> bool {
        self.faults.iter().any(|planned| planned.fault.kind == kind)
    }

    /// Whether the only load is that of `serves_during`, an order a second on each machine.
    pub fn is_quiet(&self) -> bool {
        self.clients == 0
    }

    /// The number of order servers, and of front ends.
    pub fn edges(&self) -> u64 {
        if self.demands.is_some() { self.catalogs } else { 2 }
    }

    pub fn options(&self) -> Options {
        let options = Options::new().catalogs(self.catalogs).orders(self.edges()).frontends(self.edges()).proxied();
        let options = options.items_csv(trial::items_csv(&[&trial::ITEMS[..], &trial::HELD].concat()));
        let options = if self.has(Kind::SlowDns) { options.named() } else { options }.set("threads", self.threads);
        // A short queue, so that it fills up and requests are refused.
        let options = if self.has(Kind::Overload) { options.set("queue", 128) } else { options };
        if self.snapshots { options.raft("snapshot_entries", 100).raft("log_kept_entries", 20) } else { options }
    }

    /// All steps in order, each with its time and the index of its fault.
    pub fn steps(&self) -> Vec<(Duration, Step, usize)> {
        let of = |(id, planned): (usize, &Planned)| {
            let effect = planned.start + planned.fault.kind.takes_effect_after();
            [
                (planned.start, Step::Begin, id),
                (effect.min(planned.end), Step::TakeEffect, id),
                (planned.end, Step::End, id),
            ]
        };
        let mut steps: Vec<_> = self.faults.iter().enumerate().flat_map(of).collect();
        steps.sort_unstable();
        steps
    }

    /// How much is held meanwhile.
    pub fn selling(&self) -> Selling {
        if self.lasts >= LONG { Selling::BUSY } else { Selling::SHORT }
    }

    /// Whether front ends may end or not answer during the episode.
    pub fn fronts_may_end(&self) -> bool {
        self.faults.iter().any(|planned| planned.fault.kind.hits_front_ends())
    }
}

fn draw_fault(rng: &mut StdRng, kind: Kind, start: Duration, last: Duration, catalogs: u64, faults: &mut Vec<Planned>) {
    let victim = if rng.random() { Victim::Leader } else { Victim::Nth(rng.random_range(0..60)) };
    let how = if rng.random() { Cut::Silent } else { Cut::Refused };
    let severity = rng.random();
    // Log-uniform, so that faults shorter and longer than an election are both frequent.
    let times = kind.longest().as_secs_f64() / kind.shortest().as_secs_f64();
    let length = kind.shortest().mul_f64(times.powf(rng.random()));
    let fault = Fault { kind, victim, how, severity };
    if kind != Kind::Rolling {
        faults.push(Planned { start, end: last.min(start + length), fault });
        return;
    }
    let first = rng.random_range(0..60);
    for turn in 0..usize::try_from(catalogs).unwrap_or(0) {
        let start = start + length.mul_f64(1.5 * turn as f64);
        if start < last {
            let fault = Fault { victim: Victim::Nth(first + turn), ..fault.clone() };
            faults.push(Planned { start, end: last.min(start + length), fault });
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{
        super::effect::{Effect, Servers},
        *,
    };

    const LASTS: Duration = Duration::from_secs(25);

    #[test]
    fn the_seed_decides_the_plan() {
        let text = |seed| format!("{:?}", Plan::draw(seed, LASTS, true));
        assert_eq!(text(7), text(7));
        assert_ne!(text(7), text(8));
    }

    #[test]
    fn faults_lie_within_the_episode_and_every_kind_and_overlaps_occur() {
        let mut kinds = BTreeSet::new();
        let mut overlaps = 0;
        for seed in 0..200 {
            let plan = Plan::draw(seed, LASTS, true);
            assert!(!plan.faults.is_empty(), "{plan:?}");
            for planned in &plan.faults {
                assert!(CALM <= planned.start && planned.start < planned.end, "{planned:?}");
                assert!(planned.end <= LASTS - CALM, "{planned:?}");
                kinds.insert(planned.fault.kind);
            }
            overlaps += plan.faults.windows(2).filter(|pair| pair[1].start < pair[0].end).count();
        }
        assert_eq!(kinds.len(), Kind::ALL.len(), "{kinds:?}");
        assert!(overlaps > 200, "{overlaps}");
    }

    #[test]
    fn each_replica_s_clock_jumps_by_an_hour_and_by_little_both_ways() {
        let catalogs: Vec<String> = (1..=3).map(|id| format!("catalog-{id}")).collect();
        let servers = Servers { catalogs, ..Servers::default() };
        let mut jumps = BTreeSet::new();
        for seed in 0..400 {
            let plan = Plan::draw_of(seed, LASTS, false, &[Kind::ClockJump]);
            jumps.extend(plan.faults.iter().flat_map(|planned| Effect::of(&planned.fault, &servers).clocks));
        }
        let of_one = [-3_600_000, -200, 200, 3_600_000];
        assert!(jumps.iter().map(|(_, off)| *off).eq([of_one; 3].concat()), "{jumps:?}");
    }

    #[test]
    fn faults_fit_the_disks_of_their_episode() {
        for (seed, can) in (0..200).flat_map(|seed| [(seed, true), (seed, false)]) {
            let plan = Plan::draw(seed, LASTS, can);
            let needs = |what| plan.faults.iter().any(|planned| planned.fault.kind.needs() == what);
            assert!(can || !plan.small_disks);
            assert!(!needs(if plan.small_disks { Needs::Layer } else { Needs::SmallDisks }), "{plan:?}");
        }
    }

    #[test]
    fn each_fault_begins_takes_effect_and_ends_in_this_order() {
        for seed in 0..20 {
            let plan = Plan::draw(seed, LASTS, true);
            let steps = plan.steps();
            assert!(steps.is_sorted_by_key(|(at, ..)| *at));
            for id in 0..plan.faults.len() {
                let own: Vec<Step> = steps.iter().filter(|(.., of)| *of == id).map(|(_, step, _)| *step).collect();
                assert_eq!(own, [Step::Begin, Step::TakeEffect, Step::End]);
            }
        }
    }
}
