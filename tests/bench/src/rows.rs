//! The rows of a run, by the names that `--only` takes; and for those that are one load on several systems, which load, and
//! what it is held against. Must not know how anything is measured.

use std::fmt;

use crate::{
    figure::Bound,
    system::{CACHED, Kind},
};

/// All rows with the groups that they belong to, in the order in which they are told.
pub static ROWS: [(&str, &[&str]); 30] = [
    ("item", &["peers", "shop"]),
    ("order", &["peers", "shop"]),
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
    ("follower", &["questions"]),
    ("consistency", &["questions"]),
    ("items", &["growth"]),
    ("item-memory", &["growth"]),
    ("location-memory", &["growth"]),
    ("fuzzy", &["growth"]),
    ("watchers", &["growth"]),
    ("orders", &["growth"]),
    ("restore", &["growth"]),
    ("archive", &["growth"]),
    ("archive-loss", &["growth"]),
    ("replay", &["growth"]),
    ("baseline", &[]),
    ("baseline-ledger", &[]),
];

/// One load on our store, and what is measured beside it.
#[derive(Debug)]
pub struct Load {
    /// The row that it belongs to.
    pub row: &'static str,
    /// Which of our stores is asked.
    pub kind: Kind,
    pub work: Work,
    /// How many connections ask, each with one request outstanding.
    pub connections: &'static [u32],
    /// What our figure is divided by, and what that is to be at least; 0 where there is no target.
    pub beside: &'static [(Kind, Work, f64)],
}

/// The rows that are loads.
pub static LOADS: [Load; 14] = {
    use {Kind as K, Work as W};
    const fn load(row: &'static str, work: W, connections: &'static [u32], beside: &'static [(K, W, f64)]) -> Load {
        Load { row, kind: K::Ours, work, connections, beside }
    }
    const BUYS: &[(K, W, f64)] = &[(K::Etcd, W::Buy, 5.0), (K::Postgres, W::Buy, 20.0), (K::Redis, W::Buy, 0.45)];
    const ALONE: &[(K, W, f64)] =
        &[(K::Etcd, W::Buy, 1.1), (K::Postgres, W::Buy, 0.0), (K::Redis, W::Buy, 0.0), (K::Disk, W::ThreeFiles, 0.0)];
    const MEMORY: &[(K, W, f64)] =
        &[(K::Etcd, W::Memory, 0.0), (K::Postgres, W::Memory, 0.0), (K::Redis, W::Memory, 0.0)];
    [
        load("item", W::Item, &[64], &[(K::Nginx, W::Item, 1.2)]),
        load("order", W::Order, &[64], &[(K::Etcd, W::Buy, 4.5), (K::Ours, W::Buy, 0.0)]),
        load("checkout", W::Checkout, &[64], &[(K::Etcd, W::Buy, 2.0)]),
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
        load("idle", W::Idle, &[0], &[]),
    ]
};

impl Load {
    /// All figures that it is made of.
    pub fn cells(&self) -> impl Iterator<Item = Cell> {
        self.connections.iter().flat_map(|connections| {
            let beside = self.beside.iter().map(|(kind, work, _)| Cell::new(*kind, *work, *connections));
            std::iter::once(Cell::new(self.kind, self.work, *connections)).chain(beside)
        })
    }
}

/// What is asked, in the order in which it is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Work {
    /// Nothing: what memory does it take?
    Memory,
    /// Items that are not in the cache, one after another.
    Miss,
    /// One cached item, with `read=linearizable`.
    Linearizable,
    /// One item that is in the cache.
    Lookup,
    /// The same item on `/v1`.
    Item,
    /// Buys of one item, or what a peer has that is most like it.
    Buy,
    /// Orders of one item on `/v1`, each with a key and a customer.
    Order,
    /// A hold, and then its purchase.
    Checkout,
    /// Buys of one item, many of them in each request.
    Batch,
    /// The same with a key and a customer for each.
    KeyedBatch,
    /// Nothing, while one replica is dead: what does the leader do?
    Idle,
    /// Appending to three files and syncing them.
    ThreeFiles,
}

impl Work {
    /// The reads that nginx is compared on.
    pub const CACHED: [Self; 2] = [Self::Lookup, Self::Item];

    /// The path of one of [`Work::CACHED`].
    pub fn cached_path(self) -> String {
        match self {
            Self::Item => format!("/v1/items/{CACHED}"),
            _ => format!("/lookup/{CACHED}"),
        }
    }
}

/// One figure: what, of whom, with how many connections. Those that follow one another are measured one after another, so that
/// a slow minute of the machine is a slow minute for all that are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cell {
    pub connections: u32,
    /// Whether it is about writes.
    writes: bool,
    pub kind: Kind,
    pub work: Work,
}

impl Cell {
    pub fn new(kind: Kind, work: Work, connections: u32) -> Self {
        let reads = [Work::Miss, Work::Linearizable].contains(&work) || Work::CACHED.contains(&work);
        Self { connections, writes: !reads, kind, work }
    }

    /// Whether both are measured in one turn of a system, between its start and its stop.
    pub fn shares_turn(&self, other: &Self) -> bool {
        (self.connections, self.writes, self.kind) == (other.connections, other.writes, other.kind)
    }

    /// In which circumstances it is taken.
    pub fn at(&self) -> String {
        match self.connections {
            0 => "no load".to_owned(),
            1 => "1 client".to_owned(),
            many => format!("{many} connections"),
        }
    }

    /// What our figure is to reach by itself.
    pub fn bound(&self) -> Option<Bound> {
        match self.work {
            Work::Idle => Some(Bound::AtMost(5.0)),
            _ => None,
        }
    }

    /// The unit of the figure.
    pub fn unit(&self) -> &'static str {
        match self.work {
            Work::Memory => "MB",
            Work::Idle => "%",
            _ => "/s",
        }
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match (self.kind, self.work) {
            (Kind::Etcd, Work::Buy) => "puts of one key",
            (Kind::Postgres, Work::Buy) => "updates of one row",
            (Kind::Redis, Work::Buy) => "decrements of one key",
            (_, Work::Lookup) => "cached lookup",
            (_, Work::Item) => "GET /v1/items/{n}",
            (_, Work::Order) => "POST /v1/orders with key and customer",
            (_, Work::Checkout) => "checkout: a hold and its purchase",
            (_, Work::Miss) => "lookup that asks a replica",
            (_, Work::Linearizable) => "linearizable lookup",
            (_, Work::Buy) => "buy of one item",
            (_, Work::Batch) => "buy of one item, 100 in a request",
            (_, Work::KeyedBatch) => "orders with keys and customers, 100 in a request",
            (_, Work::Memory) => "memory of all processes",
            (_, Work::Idle) => "the leader's core, one replica dead",
            (_, Work::ThreeFiles) => "fdatasync of three files",
        };
        if self.kind == Kind::Ours { f.write_str(what) } else { write!(f, "{}: {what}", self.kind) }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn what_is_compared_is_measured_one_after_another() {
        let buys = LOADS.iter().filter(|load| load.row == "buy");
        let cells: BTreeSet<Cell> = buys.flat_map(Load::cells).collect();
        let order: Vec<_> = cells.iter().map(|cell| (cell.connections, cell.kind)).collect();
        let kinds = [Kind::Ours, Kind::Redis, Kind::Postgres, Kind::Etcd];
        assert_eq!(order, [64, 256].map(|connections| kinds.map(|kind| (connections, kind))).concat());
    }

    #[test]
    fn every_load_belongs_to_a_row() {
        assert!(LOADS.iter().all(|load| ROWS.iter().any(|(row, _)| *row == load.row)));
    }
}
