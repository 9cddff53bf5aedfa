//! The effect of a fault on the servers and links of a cluster. Effects of overlapping faults add up.

mod servers;

use std::{collections::BTreeMap, time::Duration};

use catalog_net::client::CatalogClient;
use tokio::time::Instant;

pub use self::servers::Servers;
pub(super) use self::servers::both_ways;
use self::servers::{across_the_ring, any_links, everywhere, one, one_way};
use super::{
    Kind,
    plan::{Fault, Victim},
};
use crate::net::{Cut, Link, Pair, machine_of};

/// By how much wall clocks jump, in milliseconds: an hour, as with a wrong time zone, and as little as a correction.
const JUMPS_MS: [i64; 4] = [-3_600_000, -200, 200, 3_600_000];

/// What a fault does while it lasts.
#[derive(Debug, Clone, Default)]
pub struct Effect {
    pub down: Vec<String>,
    /// Whether they end by SIGTERM instead of SIGKILL.
    pub by_sigterm: bool,
    /// Servers that lose power when the fault takes effect, running or not. Data that they have not synced is lost.
    pub powerless: Vec<String>,
    /// Servers whose syncs fail until the fault takes effect. They end by themselves.
    pub failing: Vec<String>,
    /// Servers that are killed during a snapshot after the fault has taken effect. They are down before.
    pub dying_in_snapshot: Vec<String>,
    /// Servers that start with a flipped bit on their disk, without a network.
    pub damaged: Vec<String>,
    /// Servers whose disk was copied. They get the copy when the fault takes effect.
    pub copied: Vec<String>,
    /// Servers that run with that older copy.
    pub older: Vec<String>,
    /// Servers with a full disk.
    pub full: Vec<String>,
    /// Servers without a free file descriptor. They end if RocksDB needs one.
    pub without_files: Vec<String>,
    /// Servers that get garbage from strangers.
    pub garbage_targets: Vec<String>,
    /// Servers with many more clients.
    pub overloaded: Vec<String>,
    /// Servers with slow disks, and the additional time per sync.
    pub slow: Vec<(String, Duration)>,
    pub hung: Vec<String>,
    /// Servers whose log is blocked.
    pub blocked_logs: Vec<String>,
    /// Servers with a slow name service, and the time per lookup.
    pub slow_dns: Vec<(String, Duration)>,
    /// Servers with a wrong wall clock, and the difference in milliseconds.
    pub clocks: Vec<(String, i64)>,
    pub paused: Vec<String>,
    /// Servers that hardly get a processor, and how long each of their pauses is.
    pub starved: Vec<(String, Duration)>,
    /// Links that are not normal.
    pub links: Vec<(Pair, Link)>,
    /// The replica that the leader is asked to hand over to.
    pub successor: Option<String>,
    /// The machines that need not serve meanwhile, in an episode that demands service.
    pub excused: Vec<u64>,
    /// What replaces all this when the fault takes effect.
    pub then: Option<Box<Self>>,
}

/// Asks the leader to hand over to the replica `name`, and does not wait for the outcome.
pub fn request_handover(catalog: CatalogClient, name: &str) {
    let successor = catalog.replicas().find(|replica| replica.name == name).map(|replica| replica.id);
    let deadline = Instant::now() + Kind::LostSuccessor.takes_effect_after();
    tokio::spawn(async move { catalog.transfer_leader(successor, deadline).await });
}

impl Effect {
    /// The effect of `fault` on this cluster.
    pub fn of(fault: &Fault, servers: &Servers) -> Self {
        let Fault { kind, victim, how, severity } = *fault;
        let victim_alone = || servers.catalogs_from(victim, 1);
        match kind {
            Kind::Sick(sickness) => sickness.effect(servers.catalog(victim), severity, servers),
            Kind::KillOne => Self {
                down: victim_alone(),
                excused: Vec::from_iter(machine_of(servers.catalog(victim))),
                ..Self::default()
            },
            Kind::KillTwo => Self { down: servers.catalogs_from(victim, 2), ..Self::default() },
            Kind::KillAll => Self { down: servers.catalogs.clone(), ..Self::default() },
            Kind::KillOrder => Self { down: vec![one(&servers.orders, victim)], ..Self::default() },
            Kind::KillFront => Self { down: vec![one(&servers.fronts, victim)], ..Self::default() },
            Kind::Stop | Kind::Rolling => Self { down: victim_alone(), by_sigterm: true, ..Self::default() },
            Kind::PauseCatalog => Self { paused: victim_alone(), ..Self::default() },
            Kind::PauseEdge => {
                let edges = [servers.orders.clone(), servers.fronts.clone()].concat();
                Self { paused: vec![one(&edges, victim)], ..Self::default() }
            }
            Kind::Halves => {
                let here = servers.catalogs_from(victim, servers.catalogs.len() / 2);
                Self::links(both_ways(&here, &servers.others(&here)), Link::cut(how))
            }
            Kind::Ring => Self::links(across_the_ring(&servers.catalogs), Link::cut(how)),
            Kind::CutLinks => Self::links(any_links(servers, severity), Link::cut(how)),
            Kind::Unheard => {
                let here = victim_alone();
                Self::links(one_way(&here, &servers.others(&here)), Link::cut(Cut::Silent))
            }
            Kind::Deaf => {
                let here = victim_alone();
                Self::links(one_way(&servers.others(&here), &here), Link::cut(Cut::Silent))
            }
            Kind::CutFromClients => {
                let clients = [servers.orders.clone(), servers.fronts.clone()].concat();
                Self::links(both_ways(&victim_alone(), &clients), Link::cut(how))
            }
            Kind::CutStream => {
                let stream = format!("{}/watch", one(&servers.fronts, victim));
                Self::links(both_ways(&[stream], &servers.catalogs), Link::cut(how))
            }
            Kind::Strand => {
                let catalog = victim_alone();
                let here = [catalog.clone(), vec![one(&servers.fronts, victim)]].concat();
                Self::links(both_ways(&here, &servers.others(&catalog)), Link::cut(how))
            }
            Kind::CutOrder => {
                let order = one(&servers.orders, victim);
                Self::links(both_ways(&[order], &servers.catalogs), Link::cut(how))
            }
            Kind::Delay => {
                let latency = Duration::from_millis(40).mul_f64(severity);
                Self::links(everywhere(servers), Link { latency, jitter: latency * 2, ..Link::default() })
            }
            Kind::Loss => Self::links(everywhere(servers), Link { loss: 0.08 * severity, ..Link::default() }),
            Kind::PowerOne => Self { down: victim_alone(), powerless: victim_alone(), ..Self::default() },
            Kind::PowerAll => {
                Self { down: servers.catalogs.clone(), powerless: servers.catalogs.clone(), ..Self::default() }
            }
            Kind::SyncFails => Self { failing: victim_alone(), powerless: victim_alone(), ..Self::default() },
            Kind::SnapshotDeath => Self { down: victim_alone(), dying_in_snapshot: victim_alone(), ..Self::default() },
            Kind::SnapshotStall => {
                let (here, stall) =
                    (victim_alone(), Duration::from_millis(200) + Duration::from_secs(2).mul_f64(severity));
                let then = Some(Box::new(Self { slow: vec![(here[0].clone(), stall)], ..Self::default() }));
                Self { then, ..Self::links(both_ways(&here, &servers.others(&here)), Link::cut(Cut::Refused)) }
            }
            Kind::LostSuccessor => {
                let successor = servers.catalog(Victim::Follower).clone();
                let then = Some(Box::new(Self { down: vec![successor.clone()], ..Self::default() }));
                // It dies while it syncs its own vote.
                let slow = vec![(successor.clone(), kind.takes_effect_after() * 2)];
                Self { slow, successor: Some(successor), then, ..Self::default() }
            }
            Kind::Flip => {
                let here = victim_alone();
                let all = [servers.others(&here), servers.orders.clone(), servers.fronts.clone()].concat();
                Self { damaged: here.clone(), ..Self::links(both_ways(&here, &all), Link::cut(Cut::Refused)) }
            }
            Kind::OldFolder => Self { copied: victim_alone(), ..Self::default() },
            Kind::FullOne => Self { full: victim_alone(), ..Self::default() },
            Kind::FullAll => Self { full: servers.catalogs.clone(), ..Self::default() },
            Kind::NoFiles => Self { without_files: victim_alone(), ..Self::default() },
            Kind::Strangers => Self { garbage_targets: servers.all(), ..Self::default() },
            Kind::HungSync => Self { hung: victim_alone(), ..Self::default() },
            Kind::BlockedLog => Self { blocked_logs: servers.all(), ..Self::default() },
            Kind::SlowDns => {
                let lookup = Duration::from_millis(500) + Duration::from_millis(2500).mul_f64(severity);
                Self { slow_dns: servers.all().into_iter().map(|node| (node, lookup)).collect(), ..Self::default() }
            }
            Kind::Overload => Self { overloaded: servers.fronts.clone(), ..Self::default() },
            Kind::SlowDisk => {
                let more = Duration::from_millis(300).mul_f64(severity);
                Self { slow: victim_alone().into_iter().map(|node| (node, more)).collect(), ..Self::default() }
            }
            Kind::ClockJump => {
                let off = JUMPS_MS[(severity * JUMPS_MS.len() as f64) as usize % JUMPS_MS.len()];
                Self { clocks: victim_alone().into_iter().map(|node| (node, off)).collect(), ..Self::default() }
            }
            Kind::Narrow => {
                let here = victim_alone();
                let rate = Some(10_000 + (115_000.0 * severity) as u64);
                Self::links(one_way(&servers.others(&here), &here), Link { rate, ..Link::default() })
            }
        }
    }

    /// The fault takes effect: servers with failing syncs are down, and those that are to die during a snapshot start.
    pub fn take_effect(&mut self) {
        if let Some(then) = self.then.take() {
            *self = *then;
        }
        self.down.append(&mut self.failing);
        self.down.retain(|node| !self.dying_in_snapshot.contains(node));
    }

    /// Servers that may end by themselves during the fault.
    pub fn may_exit(&self) -> impl Iterator<Item = &String> {
        self.failing
            .iter()
            .chain(&self.dying_in_snapshot)
            .chain(&self.damaged)
            .chain(&self.older)
            .chain(&self.without_files)
    }

    pub fn links(pairs: Vec<Pair>, link: Link) -> Self {
        Self { links: pairs.into_iter().map(|pair| (pair, link)).collect(), ..Self::default() }
    }
}

/// All links that are bad when all these effects last.
pub fn merged<'a>(effects: impl IntoIterator<Item = &'a Effect>) -> BTreeMap<Pair, Link> {
    let mut links: BTreeMap<Pair, Link> = BTreeMap::new();
    for (pair, link) in effects.into_iter().flat_map(|effect| &effect.links) {
        let known = links.entry(pair.clone()).or_default();
        *known = known.and(*link);
    }
    links
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::ANYBODY;

    fn servers(catalogs: usize) -> Servers {
        let names = |kind: &str, count| (1..=count).map(|id| format!("{kind}-{id}")).collect();
        let (catalogs, orders, fronts) = (names("catalog", catalogs), names("order", 2), names("frontend", 2));
        Servers { catalogs, orders, fronts, leader: Some("catalog-2".to_owned()) }
    }

    fn fault(kind: Kind) -> Fault {
        Fault { kind, victim: Victim::Leader, how: Cut::Refused, severity: 0.5 }
    }

    #[test]
    fn each_kind_has_an_effect_on_existing_servers() {
        for (kind, count) in Kind::ALL.into_iter().flat_map(|kind| [(kind, 3), (kind, 5)]) {
            let servers = servers(count);
            let effect = Effect::of(&fault(kind), &servers);
            let known = [servers.catalogs, servers.orders, servers.fronts, vec![ANYBODY.to_owned()]].concat();
            let ends = effect.links.iter().flat_map(|((from, to), _)| [from, to]);
            let disks = effect
                .slow
                .iter()
                .chain(&effect.slow_dns)
                .map(|(node, _)| node)
                .chain(effect.clocks.iter().map(|(node, _)| node));
            let Effect { down, paused, full, garbage_targets, overloaded, copied, hung, blocked_logs, .. } = &effect;
            let servers = [down, paused, full, garbage_targets, overloaded, copied, hung, blocked_logs]
                .into_iter()
                .flatten()
                .chain(effect.may_exit());
            let named: Vec<&String> = servers.chain(disks).chain(ends).collect();
            assert!(!named.is_empty(), "{kind:?} does nothing");
            for name in named {
                assert!(known.contains(&name.trim_end_matches("/watch").to_owned()), "{kind:?} hits {name}");
            }
            assert!(effect.links.iter().all(|(_, link)| *link != Link::default()), "{kind:?}");
        }
    }

    #[test]
    fn a_server_with_failing_syncs_runs_until_the_fault_takes_effect() {
        let mut effect = Effect::of(&fault(Kind::SyncFails), &servers(3));
        assert!(effect.down.is_empty() && effect.may_exit().eq(["catalog-2"]));
        effect.take_effect();
        assert!(effect.down == ["catalog-2"] && effect.powerless == ["catalog-2"] && effect.failing.is_empty());
    }

    #[test]
    fn in_a_ring_of_five_each_reaches_two() {
        let servers = servers(5);
        let effect = Effect::of(&fault(Kind::Ring), &servers);
        for one in &servers.catalogs {
            let blind = effect.links.iter().filter(|((from, _), _)| from == one).count();
            assert_eq!(blind, 2, "{one}");
        }
    }

    #[test]
    fn one_way_cuts_leave_the_other_direction_open() {
        let effect = Effect::of(&fault(Kind::Deaf), &servers(3));
        assert!(effect.links.iter().all(|((_, to), _)| to == "catalog-2"));
        let effect = Effect::of(&fault(Kind::Unheard), &servers(3));
        assert!(effect.links.iter().all(|((from, _), _)| from == "catalog-2"));
    }

    #[test]
    fn effects_that_overlap_add_up() {
        let servers = servers(3);
        let (delay, deaf) = (Effect::of(&fault(Kind::Delay), &servers), Effect::of(&fault(Kind::Deaf), &servers));
        let links = merged([&delay, &deaf]);
        let pair = ("catalog-1".to_owned(), "catalog-2".to_owned());
        assert_eq!((links[&pair].cut, links[&pair].latency), (Cut::Silent, Duration::from_millis(20)));
        let back = ("catalog-2".to_owned(), "catalog-1".to_owned());
        assert_eq!((links[&back].cut, links[&back].latency), (Cut::Open, Duration::from_millis(20)));
    }
}
