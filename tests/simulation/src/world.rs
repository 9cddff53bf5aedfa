//! The simulated hosts and their network, and the effect of the current faults on them.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    rc::Rc,
    time::Duration,
};

use cluster_config::Layout;
use frontend::front::Front;
use server_kit::server;
use tests::{
    disk::Layer,
    faults::{
        effect::{Effect, Servers, merged, worse},
        plan::Planned,
    },
    net::{ANYBODY, Cut, Link},
};
use turmoil::{Builder, Sim};

/// The host of all clients.
pub const CLIENTS: &str = "clients";
const TICK: Duration = Duration::from_millis(1);
/// Longest delay of a message without faults. The mean is a fifth of it.
const LATENCY: Duration = Duration::from_millis(5);
/// Most segments in flight per connection.
const SEGMENTS: usize = 4096;
/// Time until TCP sends a lost segment again.
const SENT_AGAIN: Duration = Duration::from_millis(200);

/// How two hosts are connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Connection {
    Open,
    /// Messages are held in both directions.
    Held,
    /// Messages from the first host are held.
    HeldFromFirst,
    /// Messages from the second host are held.
    HeldFromSecond,
    /// Messages are lost for good, so connections break.
    Lost,
}

pub struct World<'a> {
    sim: Sim<'static>,
    layer: &'a Layer,
    servers: Servers,
    active: BTreeMap<usize, Effect>,
    down: BTreeSet<String>,
    /// Set while a replica's host is started without its program.
    starts_empty: Rc<Cell<bool>>,
    connections: BTreeMap<(String, String), (Connection, Duration)>,
    /// Position in the disk layer's undo log at the last start of each replica.
    since: BTreeMap<String, u64>,
    seed: u64,
    losses: (u64, u64),
}

impl<'a> World<'a> {
    /// Creates a host for each server of a layout.
    pub fn new(layer: &'a Layer, layout: &Layout, seed: u64) -> Self {
        let mut sim = Builder::new()
            .rng_seed(seed)
            .enable_random_order()
            .simulation_duration(Duration::from_secs(3600))
            .tick_duration(TICK)
            .min_message_latency(Duration::ZERO)
            .max_message_latency(LATENCY)
            .tcp_capacity(SEGMENTS)
            .build();
        let starts_empty = Rc::new(Cell::new(false));
        for node in &layout.catalogs {
            let starts_empty = starts_empty.clone();
            let (layout, node, run_dir) = (layout.clone(), node.clone(), layer.root().to_owned());
            sim.host(node.name.clone(), move || {
                let (layout, node, run_dir) = (layout.clone(), node.clone(), run_dir.clone());
                let is_empty = starts_empty.get();
                async move {
                    if is_empty {
                        return std::future::pending().await;
                    }
                    Ok(catalog_raft::replica::run(layout, node, &run_dir).await?)
                }
            });
        }
        for node in &layout.orders {
            let (layout, node) = (layout.clone(), node.clone());
            sim.host(node.name.clone(), move || {
                let (layout, node) = (layout.clone(), node.clone());
                async move {
                    let listener = server::bind(&layout, &node.listen).await?;
                    order::server::run(&layout, &node.name, Default::default(), listener, server::terminated()).await;
                    Ok(())
                }
            });
        }
        for node in &layout.frontends {
            let (layout, node) = (layout.clone(), node.clone());
            sim.host(node.name.clone(), move || {
                let (layout, node) = (layout.clone(), node.clone());
                async move {
                    let listener = server::bind(&layout, &node.listen).await?;
                    let front = Front::start(layout, &node.name, Default::default());
                    frontend::server::run(front, listener, server::terminated()).await;
                    Ok(())
                }
            });
        }
        let servers = Servers {
            catalogs: layout.catalogs.iter().map(|node| node.name.clone()).collect(),
            orders: layout.orders.iter().map(|node| node.name.clone()).collect(),
            fronts: layout.frontends.iter().map(|node| node.name.clone()).collect(),
            leader: None,
        };
        Self {
            sim,
            layer,
            servers,
            active: BTreeMap::new(),
            down: BTreeSet::new(),
            starts_empty,
            connections: BTreeMap::new(),
            since: BTreeMap::new(),
            seed,
            losses: (0, 0),
        }
    }

    pub fn sim(&mut self) -> &mut Sim<'static> {
        &mut self.sim
    }

    /// Number of power losses, and of changes to files that were lost.
    pub fn losses(&self) -> (u64, u64) {
        self.losses
    }

    /// Advances the simulation by one step. Returns whether the clients have finished.
    pub fn step(&mut self) -> turmoil::Result<bool> {
        self.let_through();
        self.sim.step()
    }

    /// Returns the replica that the leader must be asked to hand over to.
    pub fn begin(&mut self, id: usize, planned: &Planned, leader: Option<String>) -> anyhow::Result<Option<String>> {
        self.servers.leader = leader;
        let effect = Effect::of(&planned.fault, &self.servers);
        let lasts = planned.end.saturating_sub(planned.start).as_millis();
        let leader = self.servers.leader.as_deref().unwrap_or("nobody");
        let (name, down) = (planned.fault.kind.name(), effect.down.join(", "));
        let links: BTreeSet<String> =
            merged([&effect]).into_iter().map(|((from, to), link)| format!("{from}>{to} {:?}", link.cut)).collect();
        let links = links.into_iter().collect::<Vec<_>>().join(", ");
        tracing::info!("FAULT {id} begins: {name} for {lasts} ms ({leader} leads) {down}{links}");
        let (powerless, successor) = (effect.powerless.clone(), effect.successor.clone());
        self.active.insert(id, effect);
        self.settle(&powerless).map(|()| successor)
    }

    /// Begins the second stage of a fault that has one.
    pub fn take_effect(&mut self, id: usize) -> anyhow::Result<()> {
        let Some(effect) = self.active.get_mut(&id).filter(|effect| effect.then.is_some()) else { return Ok(()) };
        tracing::info!("FAULT {id} takes effect");
        effect.take_effect();
        self.settle(&[])
    }

    pub fn end(&mut self, id: usize) -> anyhow::Result<()> {
        tracing::info!("FAULT {id} ends");
        self.active.remove(&id);
        self.settle(&[])
    }

    /// Brings all hosts into the state that the current faults need. Those in `powerless` lose power.
    fn settle(&mut self, powerless: &[String]) -> anyhow::Result<()> {
        let down: BTreeSet<String> = self.active.values().flat_map(|effect| effect.down.iter().cloned()).collect();
        let fallen: Vec<String> = down.difference(&self.down).cloned().collect();
        for node in &fallen {
            if powerless.contains(node) {
                // A machine that loses power does not close its connections.
                self.silence(node);
            }
            self.sim.crash(node.as_str());
            if !powerless.contains(node) && self.servers.catalogs.contains(node) {
                // The host of a killed process refuses connections, which starts a fast failover. A crashed host is silent.
                self.starts_empty.set(true);
                self.sim.bounce(node.as_str());
                self.starts_empty.set(false);
            }
        }
        // This includes hosts that were killed before: their unsynced data was only in memory.
        for node in powerless {
            self.lose_power(node)?;
        }
        let up: Vec<String> = self.down.difference(&down).cloned().collect();
        for node in &up {
            self.sim.bounce(node.as_str());
        }
        self.down = down;
        self.seed = self.seed.wrapping_add(1);
        for node in &self.servers.catalogs {
            let slow = self.active.values().flat_map(|effect| &effect.slow).filter(|(slow, _)| slow == node);
            let by = slow.map(|(_, by)| *by).max().unwrap_or_default();
            catalog_raft::threads::slow_syncs(&self.layer.root().join(node), by);
        }
        self.connect();
        Ok(())
    }

    /// Loses the unsynced data of a host. Hosts that lose power at the same moment use the same seed, because the most
    /// important case is that all of them lose everything.
    fn lose_power(&mut self, node: &str) -> anyhow::Result<()> {
        let since = self.since.get(node).copied().unwrap_or(0);
        let loss = self.layer.lose_part(&self.layer.root().join(node), since, self.seed)?;
        self.since.insert(node.to_owned(), self.layer.undo_log_end()?);
        tracing::info!("FAULT {node} has lost power: {loss:?}");
        self.losses.0 += 1;
        self.losses.1 += (loss.undone + loss.names_undone) as u64;
        Ok(())
    }

    /// Loses all that a host sends until [`World::connect`].
    fn silence(&mut self, node: &str) {
        for other in self.hosts() {
            if other != node {
                self.sim.partition(node, other.as_str());
                self.connections.insert(pair(node, &other), (Connection::Lost, Duration::ZERO));
            }
        }
    }

    /// Brings all links into the state that the current faults need.
    fn connect(&mut self) {
        let mut wanted: BTreeMap<(String, String), (Cut, Cut, Duration)> = BTreeMap::new();
        for ((from, to), link) in merged(self.active.values()) {
            for from in self.meant(&from) {
                for to in self.meant(&to) {
                    if from == to {
                        continue;
                    }
                    let known = wanted.entry(pair(&from, &to)).or_default();
                    let cut = if from < to { &mut known.0 } else { &mut known.1 };
                    *cut = worse(*cut, link.cut);
                    known.2 = known.2.max(later(&link));
                }
            }
        }
        let known: BTreeSet<_> = self.connections.keys().chain(wanted.keys()).cloned().collect();
        for (one, other) in known {
            let (there, back, late) = wanted.remove(&(one.clone(), other.clone())).unwrap_or_default();
            let way = match (there, back) {
                (Cut::Refused, _) | (_, Cut::Refused) => Connection::Lost,
                (Cut::Silent, Cut::Silent) => Connection::Held,
                (Cut::Silent, Cut::Open) => Connection::HeldFromFirst,
                (Cut::Open, Cut::Silent) => Connection::HeldFromSecond,
                (Cut::Open, Cut::Open) => Connection::Open,
            };
            let before = self.connections.insert((one.clone(), other.clone()), (way, late));
            let (was, was_late) = before.unwrap_or((Connection::Open, Duration::ZERO));
            if was != way {
                match was {
                    Connection::Open => {}
                    Connection::Lost => self.sim.repair(one.as_str(), other.as_str()),
                    Connection::Held | Connection::HeldFromFirst | Connection::HeldFromSecond => {
                        self.sim.release(one.as_str(), other.as_str())
                    }
                }
                match way {
                    Connection::Open => {}
                    Connection::Lost => self.sim.partition(one.as_str(), other.as_str()),
                    Connection::Held | Connection::HeldFromFirst | Connection::HeldFromSecond => {
                        self.sim.hold(one.as_str(), other.as_str())
                    }
                }
            }
            if was_late != late {
                self.sim.set_link_latency(one.as_str(), other.as_str(), Duration::ZERO);
                self.sim.set_link_max_message_latency(one.as_str(), other.as_str(), LATENCY + late);
            }
        }
        self.connections.retain(|_, state| *state != (Connection::Open, Duration::ZERO));
    }

    /// Delivers messages in the open direction of links that are held in the other one.
    fn let_through(&mut self) {
        let mut open: BTreeSet<(IpAddr, IpAddr)> = BTreeSet::new();
        for ((one, other), (way, _)) in &self.connections {
            let (one, other) = (self.sim.lookup(one.as_str()), self.sim.lookup(other.as_str()));
            match way {
                Connection::HeldFromFirst => _ = open.insert((other, one)),
                Connection::HeldFromSecond => _ = open.insert((one, other)),
                Connection::Open | Connection::Held | Connection::Lost => {}
            }
        }
        if open.is_empty() {
            return;
        }
        self.sim.links(|links| {
            for sent in links.flatten() {
                let (from, to) = sent.pair();
                if open.contains(&(from.ip(), to.ip())) {
                    sent.deliver();
                }
            }
        });
    }

    fn hosts(&self) -> Vec<String> {
        let Servers { catalogs, orders, fronts, .. } = &self.servers;
        [catalogs.as_slice(), orders, fronts, &[CLIENTS.to_owned()]].concat()
    }

    /// The hosts that a name in an effect stands for.
    fn meant(&self, name: &str) -> Vec<String> {
        match name {
            ANYBODY => [self.servers.fronts.as_slice(), &[CLIENTS.to_owned()]].concat(),
            name => vec![name.trim_end_matches("/watch").to_owned()],
        }
    }
}

fn pair(one: &str, other: &str) -> (String, String) {
    let (first, second) = if one < other { (one, other) } else { (other, one) };
    (first.to_owned(), second.to_owned())
}

/// Greatest additional delay of a message. A loss counts as a delay, because TCP sends again.
fn later(link: &Link) -> Duration {
    link.latency + link.jitter + if link.loss > 0.0 { SENT_AGAIN } else { Duration::ZERO }
}
