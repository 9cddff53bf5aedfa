//! What clients did and saw during a run, and what the store held at its end. The checks judge these facts.

use std::{collections::BTreeMap, time::Duration};

use uuid::Uuid;

pub mod channels;
pub mod kits;
pub mod reports;
pub mod selling;
pub mod skus;
pub mod waiting;
pub mod warehouse;

use selling::{Selling, Sold};

/// The number of an item.
pub type Item = u64;
/// A revision of the store.
pub type Revision = u64;

/// What a write asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Operation {
    /// One unit, by the compatible surface.
    Buy(Item),
    /// An order by `/v1`: items and units. An item may occur in several lines.
    Order(Vec<(Item, u64)>),
    AddStock(Item, i64),
    SetCost(Item, u64),
}

/// The result of a write, as far as its client knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It took effect at this revision.
    Ok(Revision),
    /// Refused at this revision for lack of stock.
    OutOfStock(Revision),
    /// Refused with the promise that it did not and will not take effect: 429, or 503 other than `outcome-unknown`.
    Refused,
    /// It may have taken effect.
    Unknown,
}

/// A command under one key, however often it was sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    pub key: Uuid,
    pub operation: Operation,
    /// When it was first sent. All times count from the start of the history.
    pub start: Duration,
    /// When `outcome` was learnt.
    pub end: Duration,
    /// How often it was sent.
    pub tries: u32,
    /// The front end that answered with `outcome`.
    pub front: usize,
    pub outcome: Outcome,
}

/// A request that was retried at one front end until it succeeded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Visit {
    pub what: &'static str,
    pub front: usize,
    pub start: Duration,
    pub took: Duration,
    /// How long it may take on a healthy machine.
    pub within: Duration,
}

/// An acknowledged batch of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ImportedBatch {
    pub revision: Revision,
    pub bytes: usize,
}

/// The return of a replica that has missed all imports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CatchUp {
    /// The revision of the others at that time.
    pub target: Revision,
    /// Of its link, in bytes per second.
    pub rate: u64,
    /// Until it had that revision, if it got there.
    pub took: Option<Duration>,
    /// The additional time that real processes get.
    pub grace: Duration,
}

/// A write that was sent again after its outcome was known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repeat {
    pub key: Uuid,
    /// `host:port` of the server.
    pub server: String,
    /// The outcome in this answer.
    pub outcome: Outcome,
}

/// A read of one item through a front end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Read {
    pub item: Item,
    pub start: Duration,
    pub end: Duration,
    /// `X-Revision`.
    pub revision: Revision,
    pub quantity: i64,
    pub cost: u64,
    /// The front end that was asked.
    pub front: usize,
    /// Whether it was sent with `read=linearizable`.
    pub linearizable: bool,
}

/// A read of several items at once through a front end: a list, or the items of a topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// The items that belong to the list. None is added or withdrawn during a run.
    pub of: Vec<Item>,
    pub start: Duration,
    pub end: Duration,
    /// `X-Revision`.
    pub revision: Revision,
    /// Each item with its stock and cost.
    pub books: Vec<(Item, i64, u64)>,
    /// The front end that was asked.
    pub front: usize,
    /// Whether it was sent with `read=linearizable`.
    pub linearizable: bool,
}

/// What a watcher received, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WatchRecord {
    /// The stream is complete from this revision on. The first entry, and the first one after `Compacted`.
    From(Revision),
    /// The changes of one revision: each item with its new stock and cost.
    Changes(Revision, Vec<(Item, i64, u64)>),
    /// Everything up to this revision was sent.
    Bookmark(Revision),
    /// The stream broke and was resumed after this revision.
    Resumed(Revision),
    /// The server no longer has the watcher's position. Changes may be missing until the next `From`.
    Compacted,
}

/// The state hash of a replica at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sample {
    pub name: String,
    pub applied: Revision,
    /// Hash of the state at `applied`.
    pub state_hash: String,
}

/// Everything that clients did and saw.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// All writes that were sent.
    pub writes: Vec<Write>,
    /// All reads that were answered.
    pub reads: Vec<Read>,
    /// All lists that were answered.
    pub listings: Vec<Listing>,
    /// All writes that were sent again although their outcome was known.
    pub repeats: Vec<Repeat>,
    pub watched: Vec<Vec<WatchRecord>>,
    /// State hashes sampled during the run.
    pub samples: Vec<Sample>,
    /// Answers that no client should get, each as a sentence. At most [`MAX_UNEXPECTED`] per client.
    pub unexpected: Vec<String>,
    /// Servers that did not serve in time after the faults, each as a sentence.
    pub unserved: Vec<String>,
    pub visits: Vec<Visit>,
    /// The machines that belong to no healthy and connected majority, numbered from 1. It is set once, after the
    /// faults.
    pub excused: Vec<u64>,
    pub imports: Vec<ImportedBatch>,
    pub catch_ups: Vec<CatchUp>,
    /// Correct answers with status 429 or 503 that promise that nothing was done.
    pub refused: u64,
    pub unknown: u64,
    /// What customers did who hold, return and cancel.
    pub selling: Selling,
    /// The writes of the clients that use SKUs.
    pub sku_writes: Vec<skus::SkuWrite>,
    pub sku_reads: Vec<skus::SkuRead>,
    /// What the clients can have met of the previous release. It is set once, at the end of a trial.
    pub mix: crate::release::Mix,
    /// What the back office saw. It is set once, at the end of a trial.
    pub office: reports::OfficeHistory,
}

/// Most unexpected answers that a client keeps. The first ones explain the rest.
pub const MAX_UNEXPECTED: usize = 5;

/// An order in the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerOrder {
    /// The key of the command that placed it.
    pub key: Uuid,
    /// The revision at which it was placed.
    pub revision: Revision,
    /// Its lines: items and units.
    pub lines: Vec<(Item, u64)>,
}

/// The state of one replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replica {
    pub name: String,
    pub applied: Revision,
    /// The state hash that it reports.
    pub state_hash: String,
    /// Units in stock, read from the replica itself.
    pub stock: BTreeMap<Item, i64>,
    /// Costs, read from the replica itself.
    pub costs: BTreeMap<Item, u64>,
    pub ledger: Vec<LedgerOrder>,
    /// The ledger of the items that are held.
    pub sold: Sold,
}

/// What the store held before and after the run.
#[derive(Debug, Clone, Default)]
pub struct Final {
    /// Stock before the first write. The ledger was empty then.
    pub initial: BTreeMap<Item, i64>,
    /// Costs before the first write.
    pub costs: BTreeMap<Item, u64>,
    /// The ledger, read page by page from the front end.
    pub ledger: Vec<LedgerOrder>,
    pub replicas: Vec<Replica>,
    /// Stock before the first write, of items that are held.
    pub held: BTreeMap<Item, i64>,
    /// Their orders, read page by page from the front end.
    pub sales: Vec<selling::Sale>,
    /// The orders by SKU, read in the same way.
    pub sku_sales: Vec<selling::Sale>,
}

impl History {
    /// Adds the history of other clients.
    pub fn merge(&mut self, more: Self) {
        self.writes.extend(more.writes);
        self.reads.extend(more.reads);
        self.listings.extend(more.listings);
        self.repeats.extend(more.repeats);
        self.watched.extend(more.watched);
        self.samples.extend(more.samples);
        self.unserved.extend(more.unserved);
        self.visits.extend(more.visits);
        self.imports.extend(more.imports);
        self.catch_ups.extend(more.catch_ups);
        self.unexpected.extend(more.unexpected);
        self.refused += more.refused;
        self.unknown += more.unknown;
        self.selling.merge(more.selling);
        self.sku_writes.extend(more.sku_writes);
        self.sku_reads.extend(more.sku_reads);
    }

    /// Number of requests. Each try that was refused or left undecided counts separately.
    pub fn operations(&self) -> u64 {
        let answered = self.writes.len() + self.reads.len() + self.listings.len() + self.repeats.len();
        let answered = answered + self.selling.asked.len() + self.selling.repeats.len();
        let answered = answered + self.sku_writes.len() + self.sku_reads.len();
        answered as u64 + self.refused + self.unknown
    }

    /// All reads of items, including those in lists.
    pub fn looks(&self) -> impl Iterator<Item = Read> {
        self.reads.iter().copied().chain(self.listings.iter().flat_map(Listing::looks))
    }

    /// Number of writes whose outcome matches `is`.
    pub fn count(&self, is: impl Fn(Outcome) -> bool) -> usize {
        self.writes.iter().filter(|write| is(write.outcome)).count()
    }
}

impl Listing {
    /// The entries of the list as reads at one revision.
    pub fn looks(&self) -> impl Iterator<Item = Read> {
        let Self { start, end, revision, front, linearizable, .. } = *self;
        let look =
            move |(item, quantity, cost)| Read { item, start, end, revision, quantity, cost, front, linearizable };
        self.books.iter().copied().map(look)
    }
}

impl Write {
    /// Units ordered, by item. Empty for a change of stock or cost.
    pub fn units(&self) -> BTreeMap<Item, u64> {
        match &self.operation {
            Operation::Buy(item) => BTreeMap::from([(*item, 1)]),
            Operation::Order(lines) => added_up(lines),
            Operation::AddStock(..) | Operation::SetCost(..) => BTreeMap::new(),
        }
    }

    /// Whether it is an order.
    pub fn is_order(&self) -> bool {
        !matches!(self.operation, Operation::AddStock(..) | Operation::SetCost(..))
    }

    /// The revision at which the catalog decided it, if known.
    pub fn decided_at(&self) -> Option<Revision> {
        match self.outcome {
            Outcome::Ok(revision) | Outcome::OutOfStock(revision) => Some(revision),
            Outcome::Refused | Outcome::Unknown => None,
        }
    }

    /// The items that it names, each once.
    pub fn items(&self) -> Vec<Item> {
        match &self.operation {
            Operation::AddStock(item, _) | Operation::SetCost(item, _) => vec![*item],
            Operation::Buy(_) | Operation::Order(_) => self.units().into_keys().collect(),
        }
    }
}

/// Units by item. Lines of the same item are added up.
pub fn added_up(lines: &[(Item, u64)]) -> BTreeMap<Item, u64> {
    let mut units = BTreeMap::new();
    for (item, more) in lines {
        *units.entry(*item).or_default() += more;
    }
    units
}
