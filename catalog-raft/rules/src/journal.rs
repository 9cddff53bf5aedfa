//! Writes the journal, so that each item's `on_hand_change` values add up to its units on hand, in total and per
//! location.
//!
//! An item that is older than the journal gets one opening entry with its balance: before its first change, or when a
//! background sweep over all items reaches it. No flag is stored for this. An item has its opening entry if the sweep
//! has passed it, or if it has changed since the journal began.

use catalog_model::{
    Item, ItemNumber, OrderId, Revision,
    v2::{EntryKind, JournalLine, LocationCode, MAIN, ShipmentRecord},
};

use crate::{
    context::Context,
    items::stock::stock_of,
    level::{Feature, Level},
    rows::{JournalRow, JournalStart, StoredEntry},
    selling::Selling,
};

impl JournalStart {
    fn lacks_opening(&self, item: &Item) -> bool {
        self.opened_to.is_some_and(|last| item.item_number > last && item.version.revision < self.since)
    }
}

/// Adds a change of the units on hand at the location `code` to a journal line.
pub(crate) fn add_change(line: &mut JournalLine, code: &LocationCode, change: i64) {
    line.on_hand_change += change;
    match line.locations.iter_mut().find(|(other, _)| other == code) {
        Some((_, sum)) => *sum += change,
        None => line.locations.push((code.clone(), change)),
    }
}

/// Lists the location `code` on a journal line, even if the units on hand there do not change.
pub(crate) fn name_location(line: &mut JournalLine, code: &LocationCode) {
    add_change(line, code, 0);
}

/// Whether the lines of a journal entry of this kind can record stock movements.
pub(crate) fn changes_stock(kind: EntryKind) -> bool {
    use EntryKind::{Correction, ItemShipping, Opening, Price, Refund, Warning};
    !matches!(kind, Opening | Price | ItemShipping | Refund | Correction | Warning)
}

/// Distributes the stock changes in `whole` over one item's journal `rows`. No row gets more than its own quantity.
pub(crate) fn share_changes(whole: &JournalLine, rows: &mut [JournalLine]) {
    let take = |left: &mut i64, most: i64| {
        let taken = (*left).clamp(-most, most);
        *left -= taken;
        taken
    };
    let mut committed = whole.committed_change;
    let mut left: Vec<_> = whole.locations.iter().map(|(_, change)| *change).collect();
    for row in rows {
        let units = row.quantity.cast_signed();
        row.committed_change = take(&mut committed, units);
        row.on_hand_change = 0;
        for ((code, all), left) in whole.locations.iter().zip(&mut left) {
            let change = take(left, units - row.on_hand_change.abs());
            if change != 0 || *all == 0 {
                add_change(row, code, change);
            }
        }
        // Give every row a location, or readers would attribute the row to `main`.
        if row.locations.is_empty()
            && let Some((code, _)) = whole.locations.last()
        {
            name_location(row, code);
        }
    }
}

impl Selling {
    /// Records from when on the journal and its shelf changes are written, if the log entry `index` is the first of a
    /// feature level that has them.
    pub fn begin_journal(&mut self, level: Level, index: Revision, time_ms: Option<u64>, had_items: bool) {
        if level.has(Feature::Journal) && self.journal.since == 0 {
            self.journal = JournalStart { since: index, opened_to: Some(0) };
        }
        if level.has(Feature::ShelvesInJournal) && self.shelves_since == 0 {
            self.shelves_since = index;
        }
        if level.has(Feature::ShelvesInJournal) && self.shelves_since_ms.is_none() {
            self.shelves_since_ms = time_ms.map(|time_ms| if had_items { time_ms } else { 0 });
        }
    }
}

impl Context<'_> {
    /// Adds a journal entry for the current command. Does nothing at feature levels without a journal.
    pub fn journal(&mut self, kind: EntryKind, order: Option<OrderId>, mut lines: Vec<JournalLine>) {
        let changes = &mut *self.changes;
        if !changes.level.has(Feature::Journal) {
            return;
        }
        // Omit the locations if there is only `main`, so that a shop without locations writes the same rows as at
        // earlier feature levels.
        let of_stock = lines.iter_mut().filter(|line| line.warning.is_none());
        for line in of_stock.filter(|line| line.locations.iter().all(|(code, _)| **code == *MAIN)) {
            line.locations = Vec::new();
        }
        let row =
            changes.journal.entry(changes.version).or_insert_with(|| JournalRow::new(changes.time_ms, Vec::new()));
        if kind != EntryKind::Opening {
            row.by = changes.by.clone();
            row.reason = changes.reason.clone();
        }
        row.entries.push(StoredEntry { kind, order, lines });
    }

    /// Adds a price entry to the journal if the live item's price differs from `previous`.
    pub fn journal_price(&mut self, item_number: ItemNumber, previous: u64) {
        let mut line = self.journal_line(item_number);
        if line.unit_cost != previous {
            line.previous_unit_cost = Some(previous);
            self.journal(EntryKind::Price, None, vec![line]);
        }
    }

    /// Adds an item's title and options to the journal entry of its withdrawal, so that reports can still name the
    /// item.
    pub fn journal_last_name(&mut self, item: &Item) {
        let options = self.view.profiles.get(item.item_number).map(|profile| profile.options.unpack());
        if self.has(Feature::WithdrawalDetails)
            && let Some(row) = self.changes.journal.get_mut(&self.changes.version)
        {
            row.withdrawn = Some((item.title.clone(), options.unwrap_or_default()));
        }
    }

    /// Notes in the current command's journal row that the item was untracked until now, so that a report of past stock
    /// can mark it.
    pub fn journal_untracked(&mut self, item_number: ItemNumber) {
        if self.has(Feature::ShelvesInJournal)
            && let Some(row) = self.changes.journal.get_mut(&self.changes.version)
        {
            row.were_untracked.push(item_number);
        }
    }

    /// Adds a journal entry for a shipment, with the shipment's id, reference and quantities by location.
    pub fn journal_shipment(
        &mut self,
        kind: EntryKind,
        order: OrderId,
        record: &ShipmentRecord,
        mut lines: Vec<JournalLine>,
    ) {
        let has_records = self.has(Feature::ShipmentRecords);
        let shipped = if has_records { &record.lines[..] } else { &[] };
        for line in &mut lines {
            let item_number = line.item_number;
            for units in shipped.iter().filter(|units| units.item_number == item_number) {
                name_location(line, &units.location);
                line.quantities.push((units.location.clone(), units.quantity));
            }
        }
        self.journal(kind, Some(order), lines);
        if let Some(row) = self.changes.journal.get_mut(&self.changes.version) {
            row.reference = record.reference.clone();
            row.shipment = has_records.then_some(record.id);
        }
    }

    /// A journal line for a live item, with its units on hand, price and SKU, and no stock change.
    pub fn journal_line(&self, item_number: ItemNumber) -> JournalLine {
        let cost = self.view.item(item_number).expect("the item is live").cost;
        let mut line = JournalLine::new(item_number, self.on_hand(item_number), 0, cost);
        line.sku = self.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
        line
    }

    /// The sum of an item's free and held units over all locations. 0 for a kit.
    pub fn on_hand(&self, item_number: ItemNumber) -> u64 {
        let stock = if self.view.is_kit(item_number) { None } else { stock_of(self.view, self.selling, item_number) };
        stock.map_or(0, |stock| stock.available + stock.held + self.view.shelves.set_aside(item_number))
    }

    /// Writes the item's opening balance to the journal if that is still missing. Must be called before each change of
    /// an item or of its units on hand.
    pub fn ensure_opening(&mut self, item_number: ItemNumber) {
        let start = &self.selling.journal;
        if start.opened_to.is_some() && self.view.item(item_number).is_some_and(|item| start.lacks_opening(item)) {
            self.write_opening(item_number);
            self.renew_version(item_number);
        }
    }

    /// Continues the background sweep that writes missing opening balances to the journal, for at most `count` items.
    pub fn sweep_openings(&mut self, count: usize) {
        let start = self.selling.journal;
        let Some(after) = start.opened_to else { return };
        let next = self.view.live_above(after).take(count);
        let next: Vec<_> = next.map(|item| (item.item_number, start.lacks_opening(item))).collect();
        self.selling.journal.opened_to = next.get(count - 1).map(|(item_number, _)| *item_number);
        for (item_number, _) in next.into_iter().filter(|(_, lacks)| *lacks) {
            self.write_opening(item_number);
        }
    }

    fn write_opening(&mut self, item_number: ItemNumber) {
        let mut line = self.journal_line(item_number);
        line.on_hand_change = line.quantity.cast_signed();
        self.journal(EntryKind::Opening, None, vec![line]);
    }
}
