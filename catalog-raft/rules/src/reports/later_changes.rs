//! Sums what has changed since a past time, in steps of one page.
//!
//! A change counts by its own time, as in the sales reports, and not by its position in the log. So a clock that was
//! wrong misplaces only the changes that it has dated. Past changes never change, so the sums can be kept between the
//! pages of a report, and extended to each newer revision.
//!
//! The units of a sale that was made before that time and reported after it are left out of the sums, so that the past
//! stock lacks them too.

use catalog_model::{
    ItemNumber, Order, Revision, Version,
    v2::{EntryKind, LocationCode, ShelfChange},
};
use foldhash::HashMap;

use super::{
    Reports,
    order_plan::quarters,
    scan::Span,
    shelf_changes::{estimate_shelves, shelves_of_sale},
};
use crate::{
    journal::changes_stock,
    rows::{JournalRow, OrderExtras, Table},
};

/// The changes of all items from a given time on, as far as they have been read.
#[derive(Debug)]
pub struct LaterChanges {
    time_ms: u64,
    /// The Raft group whose history is read, and the versions that have been read. `None` before the first step.
    read: Option<(u128, Span)>,
    /// The version of the first change from `time_ms` on.
    pub(super) first: Option<Version>,
    pub(super) items: HashMap<ItemNumber, ItemChanges>,
}

#[derive(Debug, Default)]
pub(super) struct ItemChanges {
    /// The sums of the changes of the shelf and of the committed units, by location. They wrap, because only their
    /// difference from the present figures must be in range.
    pub shelves: Vec<(LocationCode, i64, i64)>,
    /// The price before the first change of the price.
    pub former_cost: Option<u64>,
    pub was_added: bool,
    pub was_untracked: bool,
    /// The locations whose past stock is lower because of a sale that was reported later.
    pub backdated: Vec<LocationCode>,
}

impl ItemChanges {
    /// Takes the shipped units out of `change`, because they left before the time of the report.
    fn backdate(&mut self, change: &mut ShelfChange) {
        change.shelf_change = 0;
        if !self.backdated.contains(&change.location) {
            self.backdated.push(change.location.clone());
        }
    }

    fn add(&mut self, change: ShelfChange) {
        match self.shelves.iter_mut().find(|(code, ..)| *code == change.location) {
            Some((_, shelf, committed)) => {
                *shelf = shelf.wrapping_add(change.shelf_change);
                *committed = committed.wrapping_add(change.committed_change);
            }
            None => {
                self.shelves.reserve_exact(1);
                self.shelves.push((change.location, change.shelf_change, change.committed_change));
            }
        }
    }
}

impl LaterChanges {
    /// Starts the sums of the changes from `time_ms` on.
    pub fn new(time_ms: u64) -> Self {
        Self { time_ms, read: None, first: None, items: HashMap::default() }
    }

    /// Whether the sums include changes after `revision`, so that they do not fit its stock.
    pub(super) fn is_beyond(&self, group: u128, revision: Revision) -> bool {
        self.read.is_some_and(|(of, read)| of == group && read.end > Version { revision: revision + 1, n: 0 })
    }

    fn add_order(&mut self, order: &Order, extras: &OrderExtras) {
        self.first.get_or_insert(order.version);
        for rows in order.lines.chunk_by(|one, next| one.item_number == next.item_number) {
            let item_number = rows[0].item_number;
            let item = self.items.entry(item_number).or_default();
            let quantity = rows.iter().map(|row| row.quantity).sum();
            shelves_of_sale(extras, item_number, quantity).into_iter().for_each(|change| item.add(change));
        }
    }

    fn add_row(&mut self, reports: &Reports<'_>, version: Version, row: JournalRow) {
        self.first.get_or_insert(version);
        let has_shelves = (1..=version.revision).contains(&reports.meta.shelves_since);
        let sold_earlier = row.sold_at_ms.filter(|sold_at_ms| *sold_at_ms < self.time_ms);
        for item_number in row.were_untracked {
            self.items.entry(item_number).or_default().was_untracked = true;
        }
        for entry in row.entries {
            for line in entry.lines {
                let item = self.items.entry(line.item_number).or_default();
                item.was_added |= entry.kind == EntryKind::Added;
                item.former_cost = item.former_cost.or(line.previous_unit_cost);
                let is_estimated = !has_shelves && changes_stock(entry.kind);
                let changes = if is_estimated { estimate_shelves(entry.kind, &line) } else { line.shelves };
                for mut change in changes {
                    if let Some(sold_at_ms) = sold_earlier.filter(|_| change.shelf_change < 0)
                        && !reports.was_stated_since(line.item_number, &change.location, sold_at_ms, version)
                    {
                        item.backdate(&mut change);
                    }
                    item.add(change);
                }
            }
        }
    }
}

impl Reports<'_> {
    /// Adds the next page of changes up to this report's revision to `changes`. Returns the progress in percent, which
    /// is 100 only if all changes have been read.
    pub(super) fn read_later_changes(&self, changes: &mut LaterChanges) -> u8 {
        let mut read = match changes.read {
            Some((group, read)) if group == self.meta.group => read,
            _ => {
                *changes = LaterChanges::new(changes.time_ms);
                let start = self.first_revision_from(changes.time_ms);
                Span::of_revisions(start..start)
            }
        };
        let rest = Span { start: read.end, ..Span::of_revisions(0..self.revision + 1) };
        read.end = rest.end;
        let orders = rest.join(self.orders(rest), self.values::<OrderExtras>(Table::OrderExtras, rest));
        let orders = orders.map(|(version, order, extras)| (version, order.map(|order| (order, extras))));
        for (version, row, order) in rest.join(self.journal_rows(rest), orders) {
            if let Some(row) = row.filter(|row| row.time_ms >= changes.time_ms) {
                changes.add_row(self, version, row);
            }
            if let Some((order, extras)) = order.flatten().filter(|(order, _)| order.time_ms >= changes.time_ms) {
                changes.add_order(&order, &extras.unwrap_or_default());
            }
            if self.is_page_spent() {
                read.end = rest.after(version).start;
                break;
            }
        }
        changes.read = Some((self.meta.group, read));
        let done = read.end.revision - read.start.revision;
        (done * 100).checked_div(rest.end.revision - read.start.revision).unwrap_or(100) as u8
    }

    /// A revision before which the journal has no change from `time_ms` on.
    fn first_revision_from(&self, time_ms: u64) -> Revision {
        let period = quarters(Some(time_ms), None).expect("the period has a start");
        let spans = [self.entries_in_time(period.clone()), self.orders_in_time(period), self.unmarked(), self.tail()];
        let first = spans.into_iter().filter_map(Span::first).min().map_or(Revision::MAX, |first| first.revision);
        first.max(self.meta.journal.since).min(self.revision + 1)
    }
}
