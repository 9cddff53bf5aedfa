//! What the entry being applied has done so far: one change for each item, even if several commands touched it.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::{Item, ItemNumber, Line, Order, Revision, Version, v2::Notes};

use crate::{
    level::Level,
    rows::{DedupRecord, JournalRow, RowWrite, StoredList},
    selling_rows::SellingRows,
    stock::Unsettled,
    waiting::WaitingCounts,
};

pub(super) struct EntryChanges {
    /// The version of the command being executed.
    pub version: Version,
    pub time_ms: u64,
    pub level: Level,
    /// Items whose first change in this entry was a sale. Most entries change no others.
    sold: Vec<ItemNumber>,
    /// Items that were changed by something else than an order.
    rewritten: Vec<(ItemNumber, Before)>,
    pub placed: Vec<Arc<Order>>,
    pub notes: Vec<(usize, Notes)>,
    /// Records for the dedup window of commands that placed no order, each with its `n`.
    pub others: Vec<(u32, DedupRecord)>,
    /// Records to keep for a day, each with its `n`.
    pub idempotency_keys: Vec<(u32, DedupRecord)>,
    pub rows: Vec<RowWrite>,
    /// Rows of holds, limits and the like.
    pub selling: SellingRows,
    /// The items of the live holds and of the places among them, before or after the change.
    pub reserved: Vec<ItemNumber>,
    /// Holds that ended because their time was over.
    pub ended_holds: u64,
    /// The token's name and the reason of the command being executed.
    pub by: Option<Arc<str>>,
    pub reason: Option<Arc<str>>,
    /// What its rule has noted for the sender.
    pub noted: Notes,
    pub unsettled: Unsettled,
    /// How many of `placed` are channels' orders, which have no lines there.
    pub channel_orders: u64,
    pub journal: BTreeMap<Version, JournalRow>,
    /// The lists that have changed, as they were before the entry.
    pub lists: BTreeMap<ItemNumber, StoredList>,
    pub waiting: WaitingCounts,
    pub erased: Vec<(Arc<str>, Version)>,
    pub paused: Vec<ItemNumber>,
    /// The orders that have begun, or ceased, to have units left to ship.
    pub unshipped: BTreeMap<Version, bool>,
}

/// The state of an item before the entry, and how it was withdrawn if it was.
pub(super) struct Before {
    /// `None` if the item did not exist.
    pub topic: Option<Arc<str>>,
    /// The version of the withdrawal, and the item's topic just before it.
    pub withdrawn: Option<(Version, Arc<str>)>,
}

impl EntryChanges {
    pub fn new(index: Revision, time_ms: u64, level: Level) -> Self {
        let version = Version { revision: index, n: 0 };
        let (sold, rewritten, placed, others, idempotency_keys, rows, selling) = Default::default();
        let (by, reason, journal, lists, waiting, erased, paused, unshipped) = Default::default();
        Self {
            version,
            time_ms,
            level,
            sold,
            rewritten,
            placed,
            notes: Vec::new(),
            noted: Notes::default(),
            unsettled: Unsettled::default(),
            channel_orders: 0,
            others,
            idempotency_keys,
            rows,
            selling,
            reserved: Vec::new(),
            ended_holds: 0,
            by,
            reason,
            journal,
            lists,
            waiting,
            erased,
            paused,
            unshipped,
        }
    }

    /// Tells the sender of the present command of committed units, if there are any.
    pub fn note_committed(&mut self, item_number: ItemNumber, quantity: u64) {
        self.noted.committed.extend((quantity > 0).then_some(Line { item_number, quantity }));
    }

    /// Notes that an item was added.
    pub fn added(&mut self, item_number: ItemNumber) {
        self.rewritten.push((item_number, Before { topic: None, withdrawn: None }));
    }

    /// Notes that `item` is about to be changed by something else than an order.
    pub fn note_change(&mut self, item: &Item) {
        self.rewritten.push((item.item_number, Before { topic: Some(item.topic.clone()), withdrawn: None }));
    }

    /// Notes that an order is about to take stock of `item`.
    pub fn sells(&mut self, item: &Item) {
        // An item that this entry has already changed is already noted.
        if item.version.revision != self.version.revision {
            self.sold.push(item.item_number);
        }
    }

    /// Notes that `item` is about to be withdrawn.
    pub fn withdraws(&mut self, item: &Item) {
        let withdrawn = Some((self.version, item.topic.clone()));
        self.rewritten.push((item.item_number, Before { topic: Some(item.topic.clone()), withdrawn }));
    }

    /// The items whose first change so far was a sale.
    pub fn sold(&self) -> impl Iterator<Item = ItemNumber> {
        self.sold.iter().copied()
    }

    /// The items that were changed by something else than an order so far, some of them more than once.
    pub fn rewritten(&self) -> impl Iterator<Item = ItemNumber> {
        self.rewritten.iter().map(|(item_number, _)| *item_number)
    }

    /// All items that were changed, and those of them that were changed by something else than orders. Both lists are sorted
    /// by number and have each item once.
    pub fn take_touched(&mut self) -> (Vec<ItemNumber>, Vec<(ItemNumber, Before)>) {
        let mut rewritten = std::mem::take(&mut self.rewritten);
        rewritten.sort_by_key(|(item_number, _)| *item_number);
        // The first note has the topic before the entry, since orders change no topic. A withdrawal can only be the last.
        rewritten.dedup_by(|(item_number, later), (same, first)| {
            let is_same = item_number == same;
            if is_same {
                first.withdrawn = later.withdrawn.take();
            }
            is_same
        });
        let mut touched = std::mem::take(&mut self.sold);
        touched.extend(rewritten.iter().map(|(item_number, _)| *item_number));
        touched.sort_unstable();
        touched.dedup();
        (touched, rewritten)
    }
}
