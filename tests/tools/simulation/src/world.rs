//! The simulated hosts and their network, and the effect of the current faults on them.

use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use catalog_raft::new_store::Permission;
use cluster_layout::Layout;
use frontend::front::Front;
use server_kit::{security::Security, server};
use tests::{
    disk::Layer,
    faults::{
        effect::{Effect, Servers, merged},
        plan::Planned,
    },
    net::{ANYBODY, Link},
};
use turmoil::{Builder, Sim};

use crate::links::{Hosts, Links};

/// The host of all clients.
pub const CLIENTS: &str = "clients";
pub const TICK: Duration = Duration::from_millis(1);
/// Longest delay of a message without faults. The mean is a fifth of it.
const LATENCY: Duration = Duration::from_millis(5);
/// Most segments in flight per connection.
const SEGMENTS: usize = 4096;

pub struct World<'a> {
    sim: Sim<'static>,
    layer: &'a Layer,
    servers: Servers,
    active: BTreeMap<usize, Effect>,
    down: BTreeSet<String>,
    /// Set while a replica's host is started without its program.
    starts_empty: Rc<Cell<bool>>,
    links: Links,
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
                    Ok(catalog_raft::replica::run(layout, node, &run_dir, Permission::GRANTED).await?)
                }
            });
        }
        for node in &layout.orders {
            let (layout, node) = (layout.clone(), node.clone());
            let run_dir = layer.root().to_owned();
            sim.host(node.name.clone(), move || {
                let security = Security::start(&layout, &node.name, &run_dir);
                let (layout, node) = (layout.clone(), node.clone());
                async move {
                    let listener = server::bind(&layout, &node.listen).await?;
                    order::server::run(&layout, &node.name, security?, listener, server::terminated()).await;
                    Ok(())
                }
            });
        }
        for node in &layout.frontends {
            let (layout, node) = (layout.clone(), node.clone());
            let run_dir = layer.root().to_owned();
            sim.host(node.name.clone(), move || {
                let security = Security::start(&layout, &node.name, &run_dir);
                let (layout, node) = (layout.clone(), node.clone());
                async move {
                    let listener = server::bind(&layout, &node.listen).await?;
                    let front = Front::start(layout, &node.name, security?);
                    frontend::server::run(front, listener, server::terminated()).await;
                    Ok(())
                }
            });
        }
        Self {
            sim,
            layer,
            servers: Servers::of(layout),
            active: BTreeMap::new(),
            down: BTreeSet::new(),
            starts_empty,
            links: Links::default(),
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
        self.links.step(&self.sim);
        self.sim.step()
    }

    /// Sets an effect that belongs to no planned fault, in place of the last such one.
    pub fn impose(&mut self, effect: Effect) -> anyhow::Result<()> {
        self.active.insert(usize::MAX, effect);
        self.settle(&[])
    }

    pub fn begin(&mut self, id: usize, planned: &Planned, leader: Option<String>) -> anyhow::Result<Effect> {
        self.servers.leader = leader;
        let effect = Effect::of(&planned.fault, &self.servers);
        let lasts = planned.end.saturating_sub(planned.start).as_millis();
        let leader = self.servers.leader.as_deref().unwrap_or("nobody");
        let (name, down) = (planned.fault.kind.name(), effect.down.join(", "));
        let links: BTreeSet<String> =
            merged([&effect]).into_iter().map(|((from, to), link)| format!("{from}>{to} {:?}", link.cut)).collect();
        let links = links.into_iter().collect::<Vec<_>>().join(", ");
        tracing::info!(
            "FAULT {id} begins: {name} ({:.2}) for {lasts} ms ({leader} leads) {down}{links}",
            planned.fault.severity
        );
        self.active.insert(id, effect.clone());
        self.settle(&effect.powerless).map(|()| effect)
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
                // The host of a killed process refuses connections, which starts a fast failover. A crashed host is
                // silent.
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
                self.links.lose(&self.sim, (self.sim.lookup(node), self.sim.lookup(other)));
            }
        }
    }

    /// Brings all links into the state that the current faults need.
    fn connect(&mut self) {
        let starved: Vec<_> = self.active.values().flat_map(|effect| &effect.starved).collect();
        let mut links = merged(self.active.values());
        for (node, _) in &starved {
            self.hosts().into_iter().for_each(|other| _ = links.entry((node.clone(), other)).or_default());
        }
        let mut faulty: BTreeMap<Hosts, Link> = BTreeMap::new();
        for ((from, to), link) in links {
            for from in self.meant(&from) {
                for to in self.meant(&to).into_iter().filter(|to| *to != from) {
                    let known = faulty.entry((self.sim.lookup(from.as_str()), self.sim.lookup(to))).or_default();
                    *known = known.and(link);
                }
            }
        }
        let starved = starved.into_iter().map(|(node, pause)| (self.sim.lookup(node.as_str()), *pause)).collect();
        self.links.set(&self.sim, faulty, starved);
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

impl Drop for World<'_> {
    /// A TLS connection writes when it is dropped, which turmoil allows only while it runs or crashes a host.
    fn drop(&mut self) {
        self.hosts().into_iter().filter(|host| host != CLIENTS).for_each(|host| self.sim.crash(host));
    }
}
