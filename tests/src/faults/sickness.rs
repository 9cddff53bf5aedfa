//! Episodes in which a machine is unwell for a long time, and the store must serve meanwhile.
//!
//! Such an episode has three machines. Each runs the replica, the order server and the front end of one number.

use std::{ops::RangeInclusive, time::Duration};

use rand::{Rng, SeedableRng, rngs::StdRng};
use serde::Serialize;

use super::{
    Kind, Plan,
    effect::{Effect, Servers, both_ways},
    plan::{Fault, Planned, Victim},
};
use crate::{
    TestCluster,
    net::{ANYBODY, Cut, Link, Pair},
};

/// Of random seeds, one in so many is such an episode. It shares no factor with the number of cases, so all of them come up.
pub const ONE_SEED_IN: u64 = 7;
const LASTS: Duration = Duration::from_secs(30);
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
}

/// What the store must do during an episode.
#[derive(Debug, Clone)]
pub struct Demands {
    /// The bound of `serves_during` where time is exact.
    pub within: Duration,
    /// How often a new leader may be elected where time is exact.
    pub elections: RangeInclusive<usize>,
}

impl Sickness {
    pub const ALL: [Self; 9] = [
        Self::Delay,
        Self::Jitter,
        Self::NarrowLink,
        Self::LargePacketsLost,
        Self::SlowDisk,
        Self::Starved,
        Self::CutOff,
        Self::AllDisksSlow,
        Self::AllDistant,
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
        }
    }

    /// The effect on the machine of the replica `victim`.
    pub(super) fn effect(self, victim: &str, severity: f64, servers: &Servers) -> Effect {
        // Log-uniform, so that mild cases are as frequent as grave ones.
        let scaled = |mildest: f64, gravest: f64| mildest * (gravest / mildest).powf(severity);
        let ms = |mildest, gravest| Duration::from_secs_f64(scaled(mildest, gravest) / 1000.0);
        let (links, normal) = (|link| Effect::links(around(victim, servers), link), Link::default());
        match self {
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
        }
    }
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
    /// The episode of `seed`. Any 24 consecutive seeds have each case at a shop's low load and at a high one. Of each 72, the first 48
    /// hit the leader.
    pub fn draw_sick(seed: u64) -> Self {
        use Sickness::{AllDisksSlow, AllDistant, CutOff, SlowDisk};
        let (case, round) = ((seed % 12) as usize, seed / 12);
        let victim = if round % 6 < 4 { Victim::Leader } else { Victim::Follower };
        let plan = match case {
            7 => Self::sick(seed, AllDisksSlow, victim, 0.0).with_election(Kind::Sick(CutOff), 5),
            8 => Self::sick(seed, AllDisksSlow, victim, 0.0).with_election(Kind::KillOne, 5),
            9 => Self::sick(seed, SlowDisk, Victim::Follower, 0.0).with_election(Kind::KillOne, 5),
            10 => Self::sick(seed, AllDisksSlow, victim, 1.0).with_election(Kind::KillOne, 15),
            11 => Self::sick(seed, AllDistant, victim, 0.0).with_election(Kind::KillOne, 5),
            _ => Self::sick(seed, Sickness::ALL[case], victim, StdRng::seed_from_u64(seed).random()),
        };
        Self { clients: if round % 2 == 0 { 0 } else { 6 }, ..plan }
    }

    /// One sickness at a shop's low load.
    pub fn sick(seed: u64, sickness: Sickness, victim: Victim, severity: f64) -> Self {
        // The start varies against the servers' periodic checks.
        let start = Duration::from_millis(2_000 + seed.wrapping_mul(137) % 1_000);
        let fault = Fault { kind: Kind::Sick(sickness), victim, how: Cut::Silent, severity };
        let elections = match (victim, sickness) {
            (Victim::Follower, _) => 0..=0,
            (_, Sickness::Delay | Sickness::LargePacketsLost | Sickness::CutOff) => 1..=1,
            _ => 0..=1,
        };
        Self {
            catalogs: 3,
            clients: 0,
            snapshots: false,
            mixed: false,
            faults: vec![Planned { start, end: start + LASTS, fault }],
            demands: Some(Demands { within: Duration::from_secs(3), elections }),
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
        Self { demands: Some(Demands { within: Duration::from_secs(within_seconds), elections: 1..=1 }), ..self }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn random_seeds_bring_each_sickness_at_both_loads() {
        let plans = (100..124).map(|nth| Plan::draw_sick(nth * ONE_SEED_IN));
        let drawn: BTreeSet<_> = plans.map(|plan| (plan.faults[0].fault.kind, plan.is_quiet())).collect();
        assert_eq!(drawn.len(), Sickness::ALL.len() * 2, "{drawn:?}");
    }
}
