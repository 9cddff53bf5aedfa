//! The faults of the simulated network. turmoil holds all messages of a faulty link, and this delivers each when it is due.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use tests::{
    faults::sickness::STARVED_RUNS,
    net::{Cut, Link},
};
use turmoil::{Protocol, Segment, Sim};

/// Sender and receiver.
pub type Hosts = (IpAddr, IpAddr);

#[derive(Debug, Default)]
pub struct Links {
    faulty: BTreeMap<Hosts, Link>,
    /// The pause of each starved host. A simulated host cannot be paused, so its messages wait for its next turn instead.
    starved: BTreeMap<IpAddr, Duration>,
    /// When each message in transit arrives, by its connection and sequence number.
    due: BTreeMap<((SocketAddr, SocketAddr), u64), Duration>,
    /// When the last message arrives. Connections between two hosts share the rate of their link.
    last: BTreeMap<Hosts, Duration>,
}

impl Links {
    /// Replaces the faults. `faulty` must have the links of all `starved` hosts.
    pub fn set(&mut self, sim: &Sim<'_>, mut faulty: BTreeMap<Hosts, Link>, starved: BTreeMap<IpAddr, Duration>) {
        for (from, to) in Vec::from_iter(faulty.keys().copied()) {
            faulty.entry((to, from)).or_default();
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
        self.due.retain(|((from, to), _), _| faulty.contains_key(&(from.ip(), to.ip())));
        self.last.retain(|hosts, _| faulty.contains_key(hosts));
        (self.faulty, self.starved) = (faulty, starved);
    }

    /// Loses all messages between two hosts until the next [`Links::set`].
    pub fn lose(&mut self, sim: &Sim<'_>, (one, other): Hosts) {
        sim.partition(one, other);
        self.faulty.extend([(one, other), (other, one)].map(|hosts| (hosts, Link::cut(Cut::Refused))));
    }

    pub fn deliver(&mut self, sim: &Sim<'_>) {
        if self.faulty.is_empty() {
            return;
        }
        let now = sim.elapsed();
        let is_paused = |host| {
            self.starved
                .get(&host)
                .is_some_and(|pause| now.as_millis() % (*pause + STARVED_RUNS).as_millis() < pause.as_millis())
        };
        sim.links(|links| {
            for messages in links {
                let (one, other) = messages.pair();
                let Some(there) = self.faulty.get(&(one, other)) else { continue };
                let back = &self.faulty[&(other, one)];
                if is_paused(one) || is_paused(other) || !there.carries(0) && !back.carries(0) {
                    continue;
                }
                for message in messages {
                    let (from, to) = message.pair();
                    let link = if from.ip() == one { there } else { back };
                    let (number, bytes) = match message.protocol() {
                        Protocol::Tcp(Segment::Data(number, data)) => (*number, data.len()),
                        Protocol::Tcp(Segment::Fin(number)) => (*number, 0),
                        _ => (u64::MAX, 0),
                    };
                    if !link.carries(bytes) {
                        continue;
                    }
                    let due = self.due.entry(((from, to), number)).or_insert_with(|| {
                        let last = self.last.entry((from.ip(), to.ip())).or_default();
                        let queued = link.rate.map_or(Duration::ZERO, |_| last.saturating_sub(now));
                        *last = now + link.transit(bytes, queued);
                        *last
                    });
                    if *due <= now {
                        self.due.remove(&((from, to), number));
                        message.deliver();
                    }
                }
            }
        });
    }
}
