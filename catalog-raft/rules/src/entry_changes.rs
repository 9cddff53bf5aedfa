//! Collects the changes made by the log entry being applied. Several changes to one item are merged into one.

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
    /// The items whose first change in this log entry was a sale. Most log entries change no other items.
    sold: Vec<ItemNumber>,
    /// The items that were changed by anything other than a sale, each with its earlier state.
    rewritten: Vec<(ItemNumber, Before)>,
    pub placed: Vec<Arc<Order>>,
    pub notes: Vec<(usize, Notes)>,
    /// The deduplication records of commands that placed no order, each with the `n` of the command's version.
    pub others: Vec<(u32, DedupRecord)>,
    /// The deduplication records to store for a day, each with the `n` of the command's version.
    pub idempotency_keys: Vec<(u32, DedupRecord)>,
    pub rows: Vec<RowWrite>,
    /// The changed rows of holds, purchase limits, waiting lists and other selling state.
    pub selling: SellingRows,
    /// The items that occur in a changed live hold or waiting-list entry, before or after the change.
    pub reserved: Vec<ItemNumber>,
    /// The number of holds that expired in this log entry.
    pub ended_holds: u64,
    /// The name of the token that sent the current command.
    pub by: Option<Arc<str>>,
    pub reason: Option<Arc<str>>,
    /// The notes that the current command's rule has collected for the response.
    pub noted: Notes,
    pub unsettled: Unsettled,
    /// The number of channel orders in `placed`, where they are stored without lines.
    pub channel_orders: u64,
    pub journal: BTreeMap<Version, JournalRow>,
    /// The changed waiting lists, each in its state before this log entry.
    pub lists: BTreeMap<ItemNumber, StoredList>,
    pub waiting: WaitingCounts,
    pub erased: Vec<(Arc<str>, Version)>,
    pub paused: Vec<ItemNumber>,
    /// The orders that gained (true) or lost (false) the status of having unshipped units.
    pub unshipped: BTreeMap<Version, bool>,
}

/// An item's state before the current log entry, and its withdrawal if the entry withdrew the item.
pub(super) struct Before {
    /// The item's topic before the log entry, or `None` if the item did not exist.
    pub topic: Option<Arc<str>>,
    /// The version of the withdrawal, and the item's topic just before it.
    pub withdrawn: Option<(Version, Arc<str>)>,
}

impl EntryChanges {
    pub fn new(index: Revision, time_ms: u64, level: Level) -> Self {
        Self {
            version: Version { revision: index, n: 0 },
            time_ms,
            level,
            sold: Vec::new(),
            rewritten: Vec::new(),
            placed: Vec::new(),
            notes: Vec::new(),
            noted: Notes::default(),
            unsettled: Unsettled::default(),
            channel_orders: 0,
            others: Vec::new(),
            idempotency_keys: Vec::new(),
            rows: Vec::new(),
            selling: SellingRows::default(),
            reserved: Vec::new(),
            ended_holds: 0,
            by: None,
            reason: None,
            journal: BTreeMap::new(),
            lists: BTreeMap::new(),
            waiting: WaitingCounts::default(),
            erased: Vec::new(),
            paused: Vec::new(),
            unshipped: BTreeMap::new(),
        }
    }

    /// Adds a note to the current command's response that `quantity` units of the item are committed (sold but not
    /// shipped). Does nothing if `quantity` is 0.
    pub fn note_committed(&mut self, item_number: ItemNumber, quantity: u64) {
        self.noted.committed.extend((quantity > 0).then_some(Line { item_number, quantity }));
    }

    /// Records that an item was added.
    pub fn added(&mut self, item_number: ItemNumber) {
        self.rewritten.push((item_number, Before { topic: None, withdrawn: None }));
    }

    /// Records that `item` is about to be changed by anything other than a sale.
    pub fn note_change(&mut self, item: &Item) {
        self.rewritten.push((item.item_number, Before { topic: Some(item.topic.clone()), withdrawn: None }));
    }

    /// Records that an order is about to take stock of `item`.
    pub fn sells(&mut self, item: &Item) {
        // Skip an item that this log entry has already changed: it is already recorded.
        if item.version.revision != self.version.revision {
            self.sold.push(item.item_number);
        }
    }

    /// Records that `item` is about to be withdrawn.
    pub fn withdraws(&mut self, item: &Item) {
        let withdrawn = Some((self.version, item.topic.clone()));
        self.rewritten.push((item.item_number, Before { topic: Some(item.topic.clone()), withdrawn }));
    }

    /// The items whose first change in this log entry was a sale.
    pub fn sold(&self) -> impl Iterator<Item = ItemNumber> {
        self.sold.iter().copied()
    }

    /// The items that this log entry has changed by anything other than a sale. May contain duplicates.
    pub fn rewritten(&self) -> impl Iterator<Item = ItemNumber> {
        self.rewritten.iter().map(|(item_number, _)| *item_number)
    }

    /// Takes the list of all changed items, and the list of the items that were changed by anything other than a sale.
    /// Both lists are sorted by item number and have no duplicates.
    pub fn take_touched(&mut self) -> (Vec<ItemNumber>, Vec<(ItemNumber, Before)>) {
        let mut rewritten = std::mem::take(&mut self.rewritten);
        rewritten.sort_by_key(|(item_number, _)| *item_number);
        // Merge each item's records. The first record has the topic from before the log entry, because sales change no
        // topic. Only the last record can be a withdrawal.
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
