//! The rows that `--only` selects, and the workloads and targets of those that compare systems.

use std::fmt;

use plain_text::grouped;

use crate::{
    figure::Bound,
    system::{CACHED, Kind},
};

/// All rows, each with its groups.
pub static ROWS: [(&str, &[&str]); 49] = [
    ("item", &["peers", "shop"]),
    ("lists", &["peers", "shop"]),
    ("stock", &["peers", "shop"]),
    ("order", &["peers", "shop"]),
    ("databases", &["peers", "shop"]),
    ("arrivals", &["peers", "shop"]),
    ("checkout", &["peers", "shop"]),
    ("batch", &["peers", "shop"]),
    ("skus", &["peers", "shop"]),
    ("warehouse", &["peers", "shop"]),
    ("webhooks", &["peers", "shop"]),
    ("lookup", &["peers", "questions"]),
    ("tls", &["peers"]),
    ("miss", &["peers", "questions"]),
    ("linearizable", &["peers"]),
    ("buy", &["peers"]),
    ("alone", &["peers", "questions"]),
    ("idle", &["peers"]),
    ("failover", &["peers", "questions"]),
    ("silent", &["peers", "questions"]),
    ("sale", &["questions"]),
    ("sick", &["peers", "questions"]),
    ("slow-disks", &["peers"]),
    ("narrow-import", &["peers"]),
    ("zones", &["peers"]),
    ("distance", &[]),
    ("zone-reads", &[]),
    ("follower", &["questions"]),
    ("consistency", &["questions"]),
    ("items", &["growth"]),
    ("import-memory", &["growth"]),
    ("item-memory", &["growth"]),
    ("location-memory", &["growth"]),
    ("hold-memory", &["growth"]),
    ("fuzzy", &["growth"]),
    ("watchers", &["growth"]),
    ("orders", &["growth"]),
    ("restore", &["growth"]),
    ("archive", &["growth"]),
    ("archive-loss", &["growth"]),
    ("replay", &["growth"]),
    ("erasure", &[]),
    ("month-end", &[]),
    ("dev-store", &[]),
    ("cost", &[]),
    ("baseline", &[]),
    ("baseline-orders", &[]),
    ("baseline-reads", &[]),
    ("baseline-ledger", &[]),
];

/// A workload on our store, and what it is compared with.
#[derive(Debug)]
pub struct Load {
    pub row: &'static str,
    /// Our store with or without TLS.
    pub kind: Kind,
    pub work: Workload,
    /// The connection counts to measure. Each connection has one request in flight.
    pub connections: &'static [u32],
    /// The comparisons, each with its target ratio, or 0 for none. That is a minimum for rates, and otherwise a
    /// maximum.
    pub beside: &'static [(Kind, Workload, f64)],
}

pub static LOADS: [Load; 28] = {
    use {Kind as K, Workload as W};
    const fn load(row: &'static str, work: W, connections: &'static [u32], beside: &'static [(K, W, f64)]) -> Load {
        Load { row, kind: K::Ours, work, connections, beside }
    }
    const BUYS: &[(K, W, f64)] = &[(K::Etcd, W::Buy, 2.0), (K::Postgres, W::Buy, 20.0), (K::Redis, W::Buy, 0.45)];
    const ALONE: &[(K, W, f64)] =
        &[(K::Etcd, W::Buy, 1.0), (K::Postgres, W::Buy, 0.0), (K::Redis, W::Buy, 0.0), (K::Disk, W::ThreeFiles, 0.0)];
    const MEMORY: &[(K, W, f64)] =
        &[(K::Etcd, W::Memory, 0.0), (K::Postgres, W::Memory, 0.0), (K::Redis, W::Memory, 0.0)];
    [
        load("item", W::Item, &[64], &[(K::Nginx, W::Item, 1.2)]),
        load("stock", W::Stock, &[64], &[(K::Nginx, W::Stock, 1.2)]),
        load("lists", W::Page, &[64], &[(K::Nginx, W::Page, 1.0)]),
        load("lists", W::Search, &[64], &[(K::Nginx, W::Search, 1.0)]),
        load("order", W::Order, &[64], &[(K::Etcd, W::Buy, 2.0)]),
        load("order", W::Order, &[256], &[(K::Etcd, W::Buy, 1.5)]),
        load("order", W::Order, &[1], &[(K::Etcd, W::Buy, 1.0)]),
        load("databases", W::Order, &[64], &[(K::Postgres, W::Buy, 0.0)]),
        load("databases", W::Order, &[1], &[(K::Postgres, W::Buy, 0.0)]),
        load("databases", W::SpreadOrder, &[64], &[(K::Postgres, W::SpreadOrder, 0.0)]),
        load("databases", W::Order, &[64], &[(K::Redis, W::Buy, 0.0)]),
        load("databases", W::Order, &[1], &[(K::Redis, W::Buy, 0.0)]),
        load("arrivals", W::Arrivals(100), &[256], &[(K::Etcd, W::Arrivals(100), 1.0)]),
        load("arrivals", W::Arrivals(1_000), &[256], &[(K::Etcd, W::Arrivals(1_000), 1.0)]),
        load("arrivals", W::Arrivals(3_000), &[256], &[(K::Etcd, W::Arrivals(3_000), 1.0)]),
        load("checkout", W::Checkout, &[64], &[(K::Etcd, W::Buy, 1.0)]),
        load("batch", W::Batch, &[64], &[(K::Ours, W::Buy, 6.0)]),
        load("lookup", W::Lookup, &[64, 256], &[(K::Nginx, W::Lookup, 1.2), (K::Bare, W::Lookup, 0.9)]),
        Load {
            kind: K::OursTls,
            ..load("tls", W::Lookup, &[64], &[(K::NginxTls, W::Lookup, 0.9), (K::Ours, W::Lookup, 0.0)])
        },
        Load { kind: K::OursTls, ..load("tls", W::Buy, &[64], &[(K::Ours, W::Buy, 0.0)]) },
        load("miss", W::Miss, &[64], &[(K::Ours, W::Lookup, 0.0), (K::Bare, W::Lookup, 0.25)]),
        load("linearizable", W::Linearizable, &[64], &[(K::Ours, W::Lookup, 0.5)]),
        load("buy", W::Buy, &[64, 256], BUYS),
        load("alone", W::Buy, &[1], ALONE),
        load("alone", W::Lookup, &[1], &[(K::Nginx, W::Lookup, 0.0), (K::Bare, W::Lookup, 0.0)]),
        load("idle", W::Memory, &[0], MEMORY),
        load("idle", W::Rest, &[0], &[(K::Etcd, W::Rest, 1.0)]),
        load("idle", W::Idle, &[0], &[]),
    ]
};

impl Load {
    /// All cases that must be measured for this load.
    pub fn cases(&self) -> impl Iterator<Item = Case> {
        self.connections.iter().flat_map(|connections| {
            let beside = self.beside.iter().map(|(kind, work, _)| Case::new(*kind, *work, *connections));
            std::iter::once(Case::new(self.kind, self.work, *connections)).chain(beside)
        })
    }
}

/// The workloads, in order of measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Workload {
    /// Memory use without load.
    Memory,
    /// The CPU use of all processes without load.
    Rest,
    /// The p99 of so many orders a second, or of a peer's writes, that arrive at random.
    Arrivals(u32),
    /// Lookups of uncached items, round-robin.
    Miss,
    /// One cached item, with `read=linearizable`.
    Linearizable,
    /// One cached item.
    Lookup,
    /// The same item on `/v1`.
    Item,
    /// The stock of that item.
    Stock,
    /// A cached page of 24 items of one topic.
    Page,
    /// The first 24 results of a cached search.
    Search,
    /// Buys of one item, or a peer's closest equivalent.
    Buy,
    /// Orders of one item on `/v1`, each with a key and a customer.
    Order,
    /// The same for random items, so that a database has no contended lock.
    SpreadOrder,
    /// A hold, and then its purchase.
    Checkout,
    /// Orders of one item, many per request.
    Batch,
    /// Like `Batch`, with a key and a customer for each order.
    KeyedBatch,
    /// The leader's CPU use without load, while one replica is dead.
    Idle,
    /// Appending to three files and syncing them.
    ThreeFiles,
}

impl Workload {
    /// The reads that nginx is compared on.
    pub const CACHED: [Self; 5] = [Self::Lookup, Self::Item, Self::Stock, Self::Page, Self::Search];

    /// The path of one of [`Workload::CACHED`].
    pub fn cached_path(self) -> String {
        match self {
            Self::Item => format!("/v1/items/{CACHED}"),
            Self::Stock => format!("/v1/items/{CACHED}/stock"),
            Self::Page => "/v1/items?topic=Topic_7&limit=24".to_owned(),
            Self::Search => "/v1/items?q=book&limit=24".to_owned(),
            _ => format!("/lookup/{CACHED}"),
        }
    }
}

/// A workload on one system with a number of connections. Cases are measured in their sort order, which keeps compared
/// cases adjacent, so that a slow period of the machine affects them alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Case {
    pub connections: u32,
    writes: bool,
    pub kind: Kind,
    pub work: Workload,
}

impl Case {
    pub fn new(kind: Kind, work: Workload, connections: u32) -> Self {
        let reads = [Workload::Miss, Workload::Linearizable].contains(&work) || Workload::CACHED.contains(&work);
        Self { connections, writes: !reads, kind, work }
    }

    /// Whether both belong to one group of turns, whose samples are compared with each other.
    pub fn shares_group(&self, other: &Self) -> bool {
        (self.connections, self.writes) == (other.connections, other.writes)
    }

    /// Whether both are measured in one turn of a system, between its start and its stop.
    pub fn shares_turn(&self, other: &Self) -> bool {
        self.shares_group(other) && self.kind == other.kind
    }

    /// The conditions, for [`crate::figure::Figure::at`].
    pub fn at(&self) -> String {
        if let Workload::Arrivals(per_second) = self.work {
            return format!("{} a second", grouped(per_second.into()));
        }
        match self.connections {
            0 => "no load".to_owned(),
            1 => "1 client".to_owned(),
            many => format!("{many} connections"),
        }
    }

    /// The absolute target, if there is one.
    pub fn bound(&self) -> Option<Bound> {
        match self.work {
            Workload::Idle => Some(Bound::AtMost(5.0)),
            _ => None,
        }
    }

    pub fn unit(&self) -> &'static str {
        match self.work {
            Workload::Memory => "MB",
            Workload::Idle | Workload::Rest => "%",
            Workload::Arrivals(_) => "ms",
            _ => "/s",
        }
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match (self.kind, self.work) {
            (Kind::Etcd, Workload::Buy) => "puts of one key",
            (Kind::Postgres, Workload::Buy) => "updates of one row",
            (Kind::Postgres, Workload::SpreadOrder) => "updates of random rows",
            (Kind::Redis, Workload::Buy) => "decrements of one key",
            (_, Workload::Arrivals(_)) => "p99 of random arrivals",
            (_, Workload::Rest) => "CPU of all processes",
            (_, Workload::Lookup) => "cached lookup",
            (_, Workload::Item) => "GET /v1/items/{n}",
            (_, Workload::Stock) => "GET /v1/items/{n}/stock",
            (_, Workload::Page) => "GET /v1/items?topic=…&limit=24",
            (_, Workload::Search) => "GET /v1/items?q=…&limit=24",
            (_, Workload::Order) => "POST /v1/orders with key and customer",
            (_, Workload::SpreadOrder) => "POST /v1/orders of random items",
            (_, Workload::Checkout) => "checkout: a hold and its purchase",
            (_, Workload::Miss) => "lookup that misses the cache",
            (_, Workload::Linearizable) => "linearizable lookup",
            (_, Workload::Buy) => "buy of one item",
            (_, Workload::Batch) => "buy of one item, 100 per request",
            (_, Workload::KeyedBatch) => "orders with keys and customers, 100 per request",
            (_, Workload::Memory) => "memory of all processes",
            (_, Workload::Idle) => "the leader's CPU, one replica dead",
            (_, Workload::ThreeFiles) => "fdatasync of three files",
        };
        if self.kind == Kind::Ours { f.write_str(what) } else { write!(f, "{}: {what}", self.kind) }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn compared_cases_are_adjacent() {
        let buys = LOADS.iter().filter(|load| load.row == "buy");
        let cases: BTreeSet<Case> = buys.flat_map(Load::cases).collect();
        let order: Vec<_> = cases.iter().map(|case| (case.connections, case.kind)).collect();
        let kinds = [Kind::Ours, Kind::Redis, Kind::Postgres, Kind::Etcd];
        assert_eq!(order, [64, 256].map(|connections| kinds.map(|kind| (connections, kind))).concat());
    }

    #[test]
    fn every_load_belongs_to_a_row() {
        assert!(LOADS.iter().all(|load| ROWS.iter().any(|(row, _)| *row == load.row)));
    }
}
