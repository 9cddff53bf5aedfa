//! The faults of the simulated network. turmoil holds all messages of a faulty link, and this delivers each when it is
//! due.

mod flow;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use catalog_net::OBSTACLES;
use flow::{Flow, Uplink};
use tests::{
    faults::sickness::STARVED_RUNS,
    net::{Cut, Link, machine_of},
};
use turmoil::{Protocol, Segment, Sim};

/// Sender and receiver.
pub type Hosts = (IpAddr, IpAddr);
type Ports = (SocketAddr, SocketAddr);
/// A machine and a rate.
type UplinkId = (Option<u64>, u64);

#[derive(Debug, Default)]
pub struct Links {
    faulty: BTreeMap<Hosts, Link>,
    /// The pause of each starved host. A simulated host cannot be paused, so its messages wait for its next turn
    /// instead.
    starved: BTreeMap<IpAddr, Duration>,
    machines: BTreeMap<IpAddr, u64>,
    flows: BTreeMap<Ports, Flow>,
    uplinks: BTreeMap<UplinkId, Uplink>,
    /// When each reset in transit arrives. It does not wait for unsent data.
    resets: BTreeMap<Ports, Duration>,
}

impl Links {
    /// Replaces the faults. `faulty` must have the links of all `starved` hosts.
    pub fn set(&mut self, sim: &Sim<'_>, mut faulty: BTreeMap<Hosts, Link>, starved: BTreeMap<IpAddr, Duration>) {
        for (from, to) in Vec::from_iter(faulty.keys().copied()) {
            faulty.entry((to, from)).or_default();
            self.machines.extend(sim.reverse_lookup(from).and_then(|name| Some((from, machine_of(&name)?))));
        }
        let pairs: BTreeSet<Hosts> = self.faulty.keys().chain(faulty.keys()).copied().collect();
        for (one, other) in pairs.into_iter().filter(|(one, other)| one < other) {
            let cut = |links: &BTreeMap<Hosts, Link>| Some(links.get(&(one, other))?.cut.max(links[&(other, one)].cut));
            match (cut(&self.faulty), cut(&faulty)) {
                (_, Some(Cut::Refused)) => sim.partition(one, other),
                (_, Some(_)) => sim.hold(one, other),
                (Some(Cut::Refused), None) => sim.repair(one, other),
                (_, None) => sim.release(one, other),
            }
        }
        // turmoil has delivered or dropped the packets of all others.
        let is_held = |hosts: Hosts| faulty.get(&hosts).is_some_and(|link| link.cut != Cut::Refused);
        self.flows.retain(|(from, to), _| is_held((from.ip(), to.ip())) && is_held((to.ip(), from.ip())));
        (self.faulty, self.starved) = (faulty, starved);
    }

    /// Loses all messages between two hosts until the next [`Links::set`].
    pub fn lose(&mut self, sim: &Sim<'_>, (one, other): Hosts) {
        sim.partition(one, other);
        self.flows.retain(|(from, to), _| ![(one, other), (other, one)].contains(&(from.ip(), to.ip())));
        self.faulty.extend([(one, other), (other, one)].map(|hosts| (hosts, Link::cut(Cut::Refused))));
    }

    pub fn step(&mut self, sim: &Sim<'_>) {
        if !self.faulty.is_empty() {
            self.deliver(sim);
            self.send(sim.elapsed());
        }
        let full = self.flows.iter().filter(|(_, flow)| flow.is_full()).map(|(ports, _)| *ports);
        OBSTACLES.with_borrow_mut(|obstacles| obstacles.full = full.collect());
    }

    fn is_paused(&self, host: IpAddr, now: Duration) -> bool {
        self.starved
            .get(&host)
            .is_some_and(|pause| now.as_millis() % (*pause + STARVED_RUNS).as_millis() < pause.as_millis())
    }

    fn deliver(&mut self, sim: &Sim<'_>) {
        let now = sim.elapsed();
        let resets = std::mem::take(&mut self.resets);
        let mut stalled = Vec::new();
        sim.links(|links| {
            for messages in links {
                let (one, other) = messages.pair();
                let mut messages = messages.peekable();
                let Some(&there) = messages.peek().and_then(|_| self.faulty.get(&(one, other))) else { continue };
                let back = self.faulty[&(other, one)];
                if self.is_paused(one, now) || self.is_paused(other, now) || !there.carries(0) && !back.carries(0) {
                    stalled.extend([(one, other), (other, one)]);
                    continue;
                }
                while let Some(ports) = messages.peek().map(|message| message.pair()) {
                    let flow = self.flows.entry(ports).or_default();
                    flow.link = if ports.0.ip() == one { there } else { back };
                    flow.seen_at = now;
                    while let Some(message) = messages.next_if(|message| message.pair() == ports) {
                        let arrives = match message.protocol() {
                            Protocol::Tcp(Segment::Data(number, data)) => flow.arrives(*number, data.len(), now),
                            Protocol::Tcp(Segment::Fin(number)) => flow.arrives(*number, 0, now),
                            Protocol::Tcp(Segment::Rst) => {
                                let due = resets.get(&ports).copied().unwrap_or_else(|| now + flow.link.delay());
                                self.resets.insert(ports, due);
                                due <= now && flow.link.carries(0)
                            }
                            _ => flow.arrives(0, 0, now),
                        };
                        if arrives {
                            message.deliver();
                        }
                    }
                }
            }
        });
        self.flows.retain(|(from, to), flow| flow.seen_at == now || stalled.contains(&(from.ip(), to.ip())));
    }

    fn send(&mut self, now: Duration) {
        let mut waiting = BTreeMap::<UplinkId, Vec<&mut Flow>>::new();
        for ((from, to), flow) in self.flows.iter_mut().filter(|(_, flow)| flow.seen_at == now) {
            // A reset discards unsent data. turmoil cannot drop single packets, so they go to the closed socket at no
            // cost.
            match flow.link.rate.filter(|_| !self.resets.contains_key(&(*to, *from))) {
                Some(rate) => waiting.entry((self.machines.get(&from.ip()).copied(), rate)).or_default().push(flow),
                None => flow.send_all(now),
            }
        }
        for (id @ (_, rate), mut flows) in waiting {
            self.uplinks.entry(id).or_default().serve(&mut flows, rate, now);
        }
    }
}
