//! Episodes in which a machine is unwell for a long time, and the store must serve meanwhile.
//!
//! Such an episode has three or five machines. Each runs the replica, the order server and the front end of one number.

use std::{ops::RangeInclusive, time::Duration};

use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde::Serialize;

use super::{
    Kind, Plan,
    cuts::Cuts,
    effect::{Effect, Servers, both_ways},
    plan::{Fault, Planned, Victim},
};
use crate::{
    TestCluster,
    net::{ANYBODY, Cut, Link, MEGABIT, Pair, machine_of, sending_time},
};

/// Of random seeds, one in so many is such an episode. It shares no factor with the number of cases, so all of them
/// come up.
pub const ONE_SEED_IN: u64 = 7;
const LASTS: Duration = Duration::from_secs(30);
/// A replica that is behind has missed what its link carries in so many seconds.
const SECONDS_BEHIND: u64 = 6;
/// A starved machine runs for this long between two pauses.
pub const STARVED_RUNS: Duration = Duration::from_millis(20);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Sickness {
    Delay,
    Jitter,
    NarrowLink,
    LargePacketsLost,
    SlowDisk,
    Starved,
    CutOff,
    AllDisksSlow,
    AllDistant,
    /// Single links between machines are cut, but a majority stays connected.
    CutLinks,
    /// A replica misses an import, and returns over a narrow link.
    Behind,
    /// All machines have narrow uplinks during an import.
    AllNarrow,
    /// Of five machines, two pairs are cut apart. A replica of one pair takes the lead, and then its partner is killed.
    SitesApart,
}

/// What the store must do during an episode.
#[derive(Debug, Clone)]
pub struct Demands {
    /// The bound of `serves_during` where time is exact.
    pub within: Duration,
    /// How often a new leader may be elected where time is exact.
    pub elections: RangeInclusive<usize>,
    /// For `catches_up`: when a replica returns, and the rate of its link.
    pub catch_up: Option<(Duration, u64)>,
}

impl Sickness {
    pub const ALL: [Self; 13] = [
        Self::Delay,
        Self::Jitter,
        Self::NarrowLink,
        Self::LargePacketsLost,
        Self::SlowDisk,
        Self::Starved,
        Self::CutOff,
        Self::AllDisksSlow,
        Self::AllDistant,
        Self::CutLinks,
        Self::Behind,
        Self::AllNarrow,
        Self::SitesApart,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Delay => "sick machine: delay",
            Self::Jitter => "sick machine: jitter",
            Self::NarrowLink => "sick machine: narrow link",
            Self::LargePacketsLost => "sick machine: large packets lost",
            Self::SlowDisk => "sick machine: slow disk",
            Self::Starved => "sick machine: starved processor",
            Self::CutOff => "sick machine: cut off",
            Self::AllDisksSlow => "slow disks on all machines",
            Self::AllDistant => "150 ms between all machines",
            Self::CutLinks => "links cut beside a majority",
            Self::Behind => "return over a narrow link",
            Self::AllNarrow => "import over narrow links",
            Self::SitesApart => "leader left with a minority",
        }
    }

    /// The effect on the machine of the replica `victim`.
    pub(super) fn effect(self, victim: &str, severity: f64, servers: &Servers) -> Effect {
        // Log-uniform, so that mild cases are as frequent as grave ones.
        let scaled = |mildest: f64, gravest: f64| mildest * (gravest / mildest).powf(severity);
        let ms = |mildest, gravest| Duration::from_secs_f64(scaled(mildest, gravest) / 1000.0);
        let (links, normal) = (|link| Effect::links(around(victim, servers), link), Link::default());
        let machine = machine_of(victim).expect("a replica has a number");
        let effect = match self {
            Self::CutLinks => {
                let cuts =
                    Cuts::draw(servers.catalogs.len() as u64, machine, &mut StdRng::seed_from_u64(severity.to_bits()));
                let pairs = servers.between(|one, other| cuts.separate(one, other));
                return Effect { excused: cuts.outsiders(), ..Effect::links(pairs, Link::cut(Cut::Silent)) };
            }
            Self::SitesApart => return sites_apart(machine, servers),
            Self::Behind => {
                let then = Some(Box::new(links(Link::narrow(catch_up_rate(severity)))));
                Effect { down: vec![victim.to_owned()], then, ..Effect::default() }
            }
            Self::AllNarrow => {
                Effect::links(servers.between(|_, _| true), Link::narrow(scaled(40.0, 10.0) as u64 * MEGABIT))
            }
            Self::Delay => {
                // It builds up, as on a link that downloads fill. A sudden delay would just look like silence.
                let latency = ms(30.0, 600.0);
                let then = Some(Box::new(links(Link { latency, ..normal })));
                Effect { then, ..links(Link { latency: latency / 2, ..normal }) }
            }
            Self::Jitter => links(Link { jitter: ms(50.0, 1_000.0), ..normal }),
            Self::NarrowLink => links(Link { rate: Some(scaled(125_000.0, 4_000.0) as u64), ..normal }),
            Self::LargePacketsLost => links(Link { largest: Some(1_400), ..normal }),
            Self::CutOff => links(Link::cut(Cut::Silent)),
            Self::SlowDisk => Effect { slow: vec![(victim.to_owned(), ms(400.0, 4_000.0))], ..Effect::default() },
            Self::Starved => {
                let machine = servers.split_at_machine(victim).0.into_iter();
                Effect { starved: machine.map(|node| (node, ms(60.0, 400.0))).collect(), ..Effect::default() }
            }
            Self::AllDisksSlow => {
                let slow = servers.catalogs.iter().map(|node| (node.clone(), ms(300.0, 1_000.0))).collect();
                Effect { slow, ..Effect::default() }
            }
            Self::AllDistant => {
                let pairs = servers.catalogs.iter().flat_map(|replica| around(replica, servers)).collect();
                Effect::links(pairs, Link { latency: Duration::from_millis(75), ..normal })
            }
        };
        let hits_all = matches!(self, Self::AllDisksSlow | Self::AllDistant | Self::AllNarrow);
        Effect { excused: if hits_all { Vec::new() } else { vec![machine] }, ..effect }
    }
}

/// The machine `bridge` reaches both sites. The far site never hears of the new leader, and needs the bridge's vote to
/// replace it.
fn sites_apart(bridge: u64, servers: &Servers) -> Effect {
    let others = Vec::from_iter((1..=servers.catalogs.len() as u64).filter(|machine| *machine != bridge));
    let (near, far) = others.split_at(2);
    let replica = |machine: u64| servers.catalogs[machine as usize - 1].clone();
    let cut = Effect::links(
        servers.between(|one, other| near.contains(&one) && far.contains(&other)),
        Link::cut(Cut::Silent),
    );
    let then = Some(Box::new(Effect { down: vec![replica(near[1])], ..cut.clone() }));
    Effect { successor: Some(replica(near[0])), excused: near.to_vec(), then, ..cut }
}

/// From 5 down to 2 Mbit/s.
fn catch_up_rate(severity: f64) -> u64 {
    ((5.0 - 3.0 * severity) * MEGABIT as f64) as u64
}

impl TestCluster {
    /// Gives the machine of `replica` this link to all other machines, in both directions.
    pub fn set_machine_link(&self, replica: &str, link: Link) {
        let links = around(replica, &Servers::of(&self.cluster.layout));
        self.net().replace(links.into_iter().map(|pair| (pair, link)).collect());
    }
}

/// The links between the machine of `replica` and the others.
fn around(replica: &str, servers: &Servers) -> Vec<Pair> {
    let (here, elsewhere) = servers.split_at_machine(replica);
    // The proxy before an order server cannot tell front ends apart, so that of the same machine suffers too.
    let order: Vec<_> = here.iter().filter(|node| servers.orders.contains(node)).cloned().collect();
    [both_ways(&here, &elsewhere), both_ways(&order, &[ANYBODY.to_owned()])].concat()
}

impl Plan {
    /// The episode of `seed`. Any 32 consecutive seeds have each case at a shop's low load and at a high one. Of each
    /// 96, the first 64 hit the leader. The cluster is drawn as for any other episode.
    pub fn draw_sick(seed: u64) -> Self {
        use Sickness::{AllDisksSlow, AllDistant, AllNarrow, Behind, CutLinks, CutOff, SitesApart, SlowDisk};
        let case = (seed % 16) as usize;
        let round = seed / 16;
        let victim = if round % 6 < 4 { Victim::Leader } else { Victim::Follower };
        // Not from `seed` itself, whose first number decides the size of the cluster.
        let severity = StdRng::seed_from_u64(!seed).random();
        let plan = match case {
            7 => Self::sick(seed, AllDisksSlow, victim, 0.0).with_election(Kind::Sick(CutOff), 5),
            8 => Self::sick(seed, AllDisksSlow, victim, 0.0).with_election(Kind::KillOne, 5),
            9 => Self::sick(seed, SlowDisk, Victim::Follower, 0.0).with_election(Kind::KillOne, 5),
            10 => Self::sick(seed, AllDisksSlow, victim, 1.0).with_election(Kind::KillOne, 15),
            11 => Self::sick(seed, AllDistant, victim, 0.0).with_election(Kind::KillOne, 5),
            12 => Self::sick(seed, CutLinks, victim, severity),
            13 => Self::sick(seed, Behind, Victim::Follower, severity),
            14 => Self::sick(seed, AllNarrow, victim, severity),
            15 => Self::sick(seed, SitesApart, Victim::Leader, severity),
            _ => Self::sick(seed, Sickness::ALL[case], victim, severity),
        };
        let Self { catalogs, secure, bandwidth, import, .. } = Self::draw(seed, plan.lasts, false);
        // `catches_up` counts only imported bytes, so little else may use the link.
        let clients = if round.is_multiple_of(2) || plan.has(Kind::Sick(Behind)) { 0 } else { 6 };
        let mut plan = Self { catalogs: catalogs.max(plan.catalogs), secure, clients, ..plan };
        if let Some((bytes, rate)) = import.zip(bandwidth).filter(|_| plan.has(Kind::Sick(SitesApart)))
            && let Some(demands) = &mut plan.demands
        {
            // The last leader can commit only after it has sent the import to both replicas of the far site.
            demands.within += sending_time(2 * bytes, rate);
        }
        if plan.import.is_some() { plan } else { Self { bandwidth, import, ..plan } }
    }

    /// One sickness among as few machines as it needs, at a shop's low load.
    pub fn sick(seed: u64, sickness: Sickness, victim: Victim, severity: f64) -> Self {
        // The start varies against the servers' periodic checks.
        let start = Duration::from_millis(2_000 + seed.wrapping_mul(137) % 1_000);
        let fault = Fault { kind: Kind::Sick(sickness), victim, how: Cut::Silent, severity };
        let elections = match (victim, sickness) {
            (_, Sickness::SitesApart) => 2..=2,
            (_, Sickness::CutLinks) => 0..=1,
            (Victim::Follower, _) | (_, Sickness::AllNarrow) => 0..=0,
            (_, Sickness::Delay | Sickness::LargePacketsLost | Sickness::CutOff) => 1..=1,
            _ => 0..=1,
        };
        let rate = catch_up_rate(severity);
        let catch_up = (sickness == Sickness::Behind).then_some((start + fault.kind.takes_effect_after(), rate));
        let import = match sickness {
            Sickness::Behind => Some((rate * SECONDS_BEHIND) as usize),
            Sickness::AllNarrow => Some(4_000_000),
            _ => None,
        };
        Self {
            catalogs: if sickness == Sickness::SitesApart { 5 } else { 3 },
            secure: false,
            bandwidth: None,
            import,
            clients: 0,
            snapshots: false,
            mixed: false,
            faults: vec![Planned { start, end: start + LASTS, fault }],
            demands: Some(Demands { within: Duration::from_secs(3), elections, catch_up }),
            ..Self::draw(seed, start + LASTS + Duration::from_secs(1), false)
        }
    }

    /// Adds the loss of the leader: for good if it is killed, otherwise for a second.
    #[must_use]
    pub fn with_election(mut self, kind: Kind, within_seconds: u64) -> Self {
        let first = self.faults[0].clone();
        let start = first.start + Duration::from_secs(4);
        let end = if kind == Kind::KillOne { first.end } else { start + Duration::from_secs(1) };
        self.faults.push(Planned { start, end, fault: Fault { kind, victim: Victim::Leader, ..first.fault } });
        Self {
            demands: Some(Demands { within: Duration::from_secs(within_seconds), elections: 1..=1, catch_up: None }),
            ..self
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn all_kinds_of_clusters_are_drawn_with_and_without_a_sickness() {
        let draws: [fn(u64) -> Plan; 2] = [Plan::draw_sick, |seed| Plan::draw(seed, LASTS, false)];
        for draw in draws {
            let kind = |plan: Plan| (plan.catalogs, plan.secure, plan.bandwidth.is_some(), plan.import.is_some());
            assert_eq!(BTreeSet::from_iter((0..1_000).map(draw).map(kind)).len(), 16);
        }
    }

    #[test]
    fn random_seeds_bring_each_sickness_at_both_loads() {
        let plans = (100..132).map(|nth| Plan::draw_sick(nth * ONE_SEED_IN));
        let drawn: BTreeSet<_> = plans.map(|plan| (plan.faults[0].fault.kind, plan.is_quiet())).collect();
        // A replica catches up only at the low load.
        assert_eq!(drawn.len(), Sickness::ALL.len() * 2 - 1, "{drawn:?}");
    }
}
