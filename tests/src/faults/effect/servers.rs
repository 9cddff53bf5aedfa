//! Chooses the servers and the links that a fault hits.

use cluster_layout::Layout;
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IteratorRandom};

use crate::{
    faults::plan::Victim,
    net::{ANYBODY, Pair, machine_of},
};

/// Names of all servers, and the current leader.
#[derive(Debug, Clone, Default)]
pub struct Servers {
    pub catalogs: Vec<String>,
    pub orders: Vec<String>,
    pub fronts: Vec<String>,
    /// The leader, if there is one.
    pub leader: Option<String>,
}

impl Servers {
    pub fn of(layout: &Layout) -> Self {
        Self {
            catalogs: layout.catalogs.iter().map(|node| node.name.clone()).collect(),
            orders: layout.orders.iter().map(|node| node.name.clone()).collect(),
            fronts: layout.frontends.iter().map(|node| node.name.clone()).collect(),
            leader: None,
        }
    }

    pub(super) fn catalog(&self, victim: Victim) -> &String {
        match (victim, &self.leader) {
            (Victim::Leader, Some(leader)) => leader,
            (Victim::Leader, None) => &self.catalogs[0],
            (Victim::Follower, leader) => {
                let leader = self.catalogs.iter().position(|name| Some(name) == leader.as_ref());
                self.catalog(Victim::Nth(leader.map_or(0, |at| at + 1)))
            }
            (Victim::Nth(n), _) => &self.catalogs[n % self.catalogs.len()],
        }
    }

    /// The victim and the catalogs after it, `count` in all.
    pub(super) fn catalogs_from(&self, victim: Victim, count: usize) -> Vec<String> {
        let first = self.catalogs.iter().position(|name| name == self.catalog(victim)).unwrap_or(0);
        (0..count).map(|at| self.catalogs[(first + at) % self.catalogs.len()].clone()).collect()
    }

    pub(super) fn all(&self) -> Vec<String> {
        [self.catalogs.clone(), self.orders.clone(), self.fronts.clone()].concat()
    }

    /// The servers on the machine of `replica`, and all others.
    pub(in crate::faults) fn split_at_machine(&self, replica: &str) -> (Vec<String>, Vec<String>) {
        self.all().into_iter().partition(|name| name.rsplit('-').next() == replica.rsplit('-').next())
    }

    /// The links between the servers of any two machines that are `chosen`, in both directions.
    pub fn between(&self, chosen: impl Fn(u64, u64) -> bool) -> Vec<Pair> {
        let mut pairs = one_way(&self.all(), &self.all());
        pairs.retain(|(from, to)| {
            machine_of(from)
                .zip(machine_of(to))
                .is_some_and(|(from, to)| from != to && (chosen(from, to) || chosen(to, from)))
        });
        pairs
    }

    pub(super) fn others(&self, than: &[String]) -> Vec<String> {
        self.catalogs.iter().filter(|name| !than.contains(name)).cloned().collect()
    }
}

/// One of `servers`. None of them can be the leader, so a victim `Leader` means the first.
pub(super) fn one(servers: &[String], victim: Victim) -> String {
    let at = if let Victim::Nth(n) = victim { n } else { 0 };
    servers[at % servers.len()].clone()
}

pub(super) fn one_way(from: &[String], to: &[String]) -> Vec<Pair> {
    from.iter().flat_map(|from| to.iter().map(move |to| (from.clone(), to.clone()))).collect()
}

pub(in crate::faults) fn both_ways(here: &[String], there: &[String]) -> Vec<Pair> {
    [one_way(here, there), one_way(there, here)].concat()
}

pub(super) fn everywhere(servers: &Servers) -> Vec<Pair> {
    let edges = [servers.orders.clone(), servers.fronts.clone()].concat();
    let within = one_way(&servers.catalogs, &servers.catalogs);
    let orders = both_ways(&[ANYBODY.to_owned()], &servers.orders);
    [within, both_ways(&servers.catalogs, &edges), orders].concat()
}

/// Up to half of the catalogs' links. `severity` also seeds the choice.
pub(super) fn any_links(servers: &Servers, severity: f64) -> Vec<Pair> {
    let mut rng = StdRng::seed_from_u64(severity.to_bits());
    let mut all = one_way(&servers.catalogs, &servers.all());
    all.retain(|(one, other)| one < other);
    let count = 1 + (severity * all.len() as f64 / 2.0) as usize;
    let chosen = all.into_iter().sample(&mut rng, count);
    let directions = |(one, other): Pair| match rng.random_range(0..4) {
        0 => vec![(one, other)],
        1 => vec![(other, one)],
        _ => both_ways(&[one], &[other]),
    };
    chosen.into_iter().flat_map(directions).collect()
}

/// Pairs that are not neighbours. Of three, the first and the last.
pub(super) fn across_the_ring(catalogs: &[String]) -> Vec<Pair> {
    let count = catalogs.len();
    if count <= 3 {
        return both_ways(&catalogs[..1], &catalogs[count - 1..]);
    }
    let are_neighbours = |one: usize, other: usize| (one + 1) % count == other || (other + 1) % count == one;
    let pairs = (0..count).flat_map(|one| (0..count).map(move |other| (one, other)));
    pairs
        .filter(|(one, other)| one != other && !are_neighbours(*one, *other))
        .map(|(one, other)| (catalogs[one].clone(), catalogs[other].clone()))
        .collect()
}
