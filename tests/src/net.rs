//! The network between servers, controlled by the test. A proxy stands before each port and knows who opened a
//! connection. Each ordered pair of servers is a [`Link`] that can be cut, delayed, made lossy, or limited.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use cluster_config::launch::Cluster;
use tokio::{net::TcpListener, sync::watch};
use tokio_util::task::AbortOnDropHandle;

mod link;
mod owner;
mod proxy;
mod pump;
mod uplinks;

pub use link::{Cut, LONGEST_QUEUE, Link, MEGABIT, machine_of, sending_time};
use uplinks::Uplinks;

/// Sender and receiver, by server name. `frontend-1/watch` as a sender means only the stream of changes of
/// `frontend-1`. Clients that use HTTP do not name themselves and are [`ANYBODY`].
pub type Pair = (String, String);

/// The sender of HTTP requests to an order server. In a cluster, these are the front ends.
pub const ANYBODY: &str = "anybody";

/// The links that are not in their normal state.
#[derive(Debug, Clone, Default)]
struct Rules {
    links: BTreeMap<Pair, Link>,
    /// Added to the latency between servers with different numbers.
    distance: Duration,
    /// The rate between such servers.
    bandwidth: Option<u64>,
    uplinks: Arc<Uplinks>,
}

impl Rules {
    /// The link from `from` to `to`. Either may be a part of a server.
    fn link(&self, from: &str, to: &str) -> Link {
        let names = |name: &str| {
            let server = name.split('/').next().unwrap_or(name).to_owned();
            [name.to_owned(), server]
        };
        let mut found = Link::default();
        for from in names(from) {
            for to in names(to) {
                match self.links.get(&(from.clone(), to)) {
                    Some(link) if link.cut != Cut::Open => return *link,
                    Some(link) => found = *link,
                    None => {}
                }
            }
        }
        if machine_of(from) != machine_of(to) {
            found.latency += self.distance;
        }
        if machine_of(from).zip(machine_of(to)).is_some_and(|(from, to)| from != to) {
            found = found.and(Link { rate: self.bandwidth, ..Link::default() });
        }
        found
    }
}

/// A port that a proxy stands before.
#[derive(Debug)]
pub struct ProxiedPort {
    /// The server that owns the port.
    pub name: String,
    /// The address that other servers use. The proxy listens here.
    pub public: String,
    /// The address where the server listens.
    pub real: String,
    /// Whether connections begin with a handshake that names the sender.
    pub has_handshake: bool,
    /// The processes, if TLS hides that name. A stream of changes cannot be told from other connections then.
    pub encrypted: Option<Cluster>,
}

/// The network of one cluster. Dropping it cuts all links.
#[derive(Debug)]
pub struct Net {
    rules: watch::Sender<Rules>,
    carried: Arc<AtomicU64>,
    _proxies: Vec<AbortOnDropHandle<()>>,
}

impl Net {
    /// Starts a proxy before each of `ports`. Must be called within a tokio runtime.
    pub async fn start(ports: Vec<ProxiedPort>) -> std::io::Result<Self> {
        let rules = watch::Sender::new(Rules::default());
        let carried = Arc::new(AtomicU64::new(0));
        let mut proxies = Vec::new();
        for port in ports {
            let listener = TcpListener::bind(&port.public).await?;
            let serving = proxy::serve(listener, Arc::new(port), rules.subscribe(), carried.clone());
            proxies.push(AbortOnDropHandle::new(tokio::spawn(serving)));
        }
        Ok(Self { rules, carried, _proxies: proxies })
    }

    /// Sets the link from `from` to `to`.
    pub fn set(&self, from: &str, to: &str, link: Link) {
        self.rules.send_modify(|rules| _ = rules.links.insert((from.to_owned(), to.to_owned()), link));
    }

    /// Puts machines so far apart, whatever else happens to their links. Servers with one number share a machine. The
    /// proxy before an order server cannot tell front ends apart, so it delays them all.
    pub fn set_round_trip(&self, round_trip: Duration) {
        self.rules.send_modify(|rules| rules.distance = round_trip / 2);
    }

    /// Limits what each machine sends to the others, in bytes per second, whatever else happens to their links.
    pub fn set_bandwidth(&self, rate: Option<u64>) {
        self.rules.send_modify(|rules| rules.bandwidth = rate);
    }

    /// Sets the links between two servers in both directions.
    pub fn set_both(&self, one: &str, other: &str, link: Link) {
        self.rules.send_modify(|rules| {
            rules.links.insert((one.to_owned(), other.to_owned()), link);
            rules.links.insert((other.to_owned(), one.to_owned()), link);
        });
    }

    /// Cuts all links between a server of `here` and one of `there`.
    pub fn part(&self, here: &[String], there: &[String], how: Cut) {
        for one in here {
            for other in there {
                self.set_both(one, other, Link::cut(how));
            }
        }
    }

    /// Sets all links. Those that `links` does not contain become normal.
    pub fn replace(&self, links: BTreeMap<Pair, Link>) {
        self.rules.send_modify(|rules| rules.links = links);
    }

    pub fn heal(&self) {
        self.rules.send_modify(|rules| rules.links.clear());
    }

    pub fn carried(&self) -> u64 {
        self.carried.load(Relaxed)
    }
}
