//! Writes the journal, so that the `on_hand_change`s of each item add up to its units on hand, in all and at each location.
//!
//! An item that is older than the journal gets one opening entry: before its first change, or when a sweep over all items reaches
//! it. No mark is stored for it. An item has its opening if the sweep has passed it, or if its version is from the journal's time.

use catalog_model::{
    Item, ItemNumber, OrderId,
    v2::{EntryKind, JournalLine, LocationCode, MAIN, ShipmentRecord},
};

use crate::{
    context::Context,
    items::stock::stock_of,
    level::Feature,
    rows::{JournalRow, JournalStart, StoredEntry},
};

impl JournalStart {
    fn lacks_opening(&self, item: &Item) -> bool {
        self.opened_to.is_some_and(|last| item.item_number > last && item.version.revision < self.since)
    }
}

/// Adds a change at a location to a line.
pub(crate) fn add_change(line: &mut JournalLine, code: &LocationCode, change: i64) {
    line.on_hand_change += change;
    match line.locations.iter_mut().find(|(other, _)| other == code) {
        Some((_, sum)) => *sum += change,
        None => line.locations.push((code.clone(), change)),
    }
}

/// Makes a line concern a location, even if the units on hand there stay the same.
pub(crate) fn name_location(line: &mut JournalLine, code: &LocationCode) {
    add_change(line, code, 0);
}

/// Whether the lines of such an entry can stand for movements.
pub(crate) fn changes_stock(kind: EntryKind) -> bool {
    use EntryKind::{Correction, ItemShipping, Opening, Price, Refund, Warning};
    !matches!(kind, Opening | Price | ItemShipping | Refund | Correction | Warning)
}

/// Divides the changes of an item's stock among its rows, none of which gets more than its units.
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
        // A row without a location would be read as one at main.
        if let Some((code, _)) = whole.locations.last().filter(|_| row.locations.is_empty()) {
            name_location(row, code);
        }
    }
}

impl Context<'_> {
    /// Adds an entry for the present command.
    pub fn journal(&mut self, kind: EntryKind, order: Option<OrderId>, mut lines: Vec<JournalLine>) {
        let changes = &mut *self.changes;
        if !changes.level.has(Feature::Journal) {
            return;
        }
        // Main alone is not stored, so a shop without locations has the rows of earlier levels.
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

    /// Adds an entry if a live item no longer costs `previous`.
    pub fn journal_price(&mut self, item_number: ItemNumber, previous: u64) {
        let mut line = self.journal_line(item_number);
        if line.unit_cost != previous {
            line.previous_unit_cost = Some(previous);
            self.journal(EntryKind::Price, None, vec![line]);
        }
    }

    /// Adds the title and the options of an item to the entry of its withdrawal, for reports.
    pub fn journal_last_name(&mut self, item: &Item) {
        let options = self.view.profiles.get(item.item_number).map(|profile| profile.options.unpack());
        let changes = &mut *self.changes;
        if let Some(row) =
            changes.journal.get_mut(&changes.version).filter(|_| changes.level.has(Feature::WithdrawalDetails))
        {
            row.withdrawn = Some((item.title.clone(), options.unwrap_or_default()));
        }
    }

    /// Adds an entry about a shipment.
    pub fn journal_shipment(
        &mut self,
        kind: EntryKind,
        order: OrderId,
        record: &ShipmentRecord,
        mut lines: Vec<JournalLine>,
    ) {
        let has_records = self.has(Feature::ShipmentRecords);
        for line in lines.iter_mut().filter(|_| has_records) {
            let item_number = line.item_number;
            for units in record.lines.iter().filter(|units| units.item_number == item_number) {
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

    /// A line about a live item, without a change.
    pub fn journal_line(&self, item_number: ItemNumber) -> JournalLine {
        let cost = self.view.item(item_number).expect("the item is live").cost;
        let mut line = JournalLine::new(item_number, self.on_hand(item_number), 0, cost);
        line.sku = self.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
        line
    }

    /// The free and the held units of an item, at all locations.
    pub fn on_hand(&self, item_number: ItemNumber) -> u64 {
        stock_of(self.view, self.selling, item_number)
            .filter(|_| !self.view.is_kit(item_number))
            .map_or(0, |stock| stock.available + stock.held + self.view.shelves.set_aside(item_number))
    }

    /// Writes the item's opening entry if it lacks one. This must precede each change of an item or of its units on hand.
    pub fn ensure_opening(&mut self, item_number: ItemNumber) {
        let start = &self.selling.journal;
        if start.opened_to.is_some() && self.view.item(item_number).is_some_and(|item| start.lacks_opening(item)) {
            self.write_opening(item_number);
            self.renew_version(item_number);
        }
    }

    /// Moves the sweep on by at most `count` items.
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
