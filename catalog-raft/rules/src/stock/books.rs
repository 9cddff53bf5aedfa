//! Checks the stock accounts by comparing them before and after a command. The differences are journalled as shelf
//! changes, and must equal the command's movements and its other journal lines.
//!
//! Only differences are checked, because earlier feature levels have left figures that the current rules would not
//! produce.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber,
    v2::{EntryKind, JournalLine, LocationCode, ShelfChange},
};

use super::{
    Movement,
    unsettled::{Figures, Observed},
    untracked::shelf_balance,
};
use crate::{
    context::Context,
    items::view::View,
    journal::{changes_stock, name_location},
    level::Feature,
    rows::StoredEntry,
    selling::Selling,
    warehouse::locations::{codes_of, main},
};

/// The stock changes of a command that its journal lines do not account for. All values must end up 0.
#[derive(Default)]
struct Unexplained {
    on_hand: BTreeMap<(ItemNumber, LocationCode), i64>,
    committed: BTreeMap<ItemNumber, i64>,
}

impl Context<'_> {
    /// Records an item's current figures at a location, for the check at the end of the command. Call this before they
    /// change.
    pub(super) fn observe(&mut self, item_number: ItemNumber, code: &LocationCode) {
        if !self.has(Feature::ShelvesInJournal) {
            return;
        }
        let key = (item_number, code.clone());
        if !self.changes.unsettled.observed.contains_key(&key) {
            let before = self.figures(item_number, code);
            let observed = Observed { before, moved: Movement::default(), sold: Movement::default() };
            self.changes.unsettled.observed.insert(key, observed);
        }
    }

    pub(super) fn observe_everywhere(&mut self, item_number: ItemNumber) {
        // Include removed locations too, because they can still have a drift (a pending correction for an untracked
        // item).
        let with_balance =
            Vec::from_iter(self.view.shelves.balances(item_number).iter().map(|one| one.location.clone()));
        for code in codes_of(&self.selling.shop).into_iter().chain(with_balance) {
            self.observe(item_number, &code);
        }
    }

    pub(super) fn book(&mut self, item_number: ItemNumber, code: &LocationCode, movement: Movement, is_sale: bool) {
        let observed = &mut self.changes.unsettled.observed;
        if observed.is_empty() {
            return;
        }
        if let Some(observed) = observed.get_mut(&(item_number, code.clone())) {
            observed.moved = observed.moved + movement;
            if is_sale {
                observed.sold = observed.sold + movement;
            }
        }
    }

    /// Takes the changes that a new order has made to the shelves of untracked and withdrawn items. The caller must
    /// store them in the order.
    pub fn take_unstocked_changes(&mut self) -> Vec<(ItemNumber, ShelfChange)> {
        let observed = &mut self.changes.unsettled.observed;
        if observed.is_empty() {
            return Vec::new();
        }
        let (stocked, others): (BTreeMap<_, _>, _) =
            std::mem::take(observed).into_iter().partition(|(_, one)| one.before.is_stocked);
        *observed = stocked;
        let mut changes = Vec::new();
        for ((item_number, code), Observed { before, .. }) in others {
            let change = self.figures(item_number, &code).accounts - before.accounts;
            changes.extend(shelf_change(code, change).map(|change| (item_number, change)));
        }
        changes
    }

    /// Checks that the command's stock changes match its movements and journal lines, and adds the shelf changes to the
    /// journal.
    ///
    /// # Panics
    /// If they do not match, which is a bug in a rule. Halting is better than storing wrong stock on all replicas.
    pub(super) fn close_books(&mut self) {
        let is_idle = self.changes.unsettled.observed.is_empty() && self.changes.journal.is_empty();
        if is_idle || !self.has(Feature::ShelvesInJournal) {
            return;
        }
        let mut unexplained = Unexplained::default();
        let mut shelves = BTreeMap::<ItemNumber, Vec<ShelfChange>>::new();
        let observed = std::mem::take(&mut self.changes.unsettled.observed);
        for ((item_number, code), Observed { before, moved, sold }) in observed {
            let after = self.figures(item_number, &code);
            let change = after.accounts - before.accounts;
            if before.is_stocked && after.is_stocked {
                assert_eq!(change, moved, "the accounts of item {item_number} at {code} differ from its movements");
            }
            let on_hand = after.on_hand - before.on_hand - (sold.shelf - sold.committed);
            unexplained.on_hand.insert((item_number, code.clone()), on_hand);
            *unexplained.committed.entry(item_number).or_default() += change.committed - sold.committed;
            if let Some(change) = shelf_change(code, change - sold) {
                shelves.entry(item_number).or_default().push(change);
            }
        }
        for line in self.new_entries().filter(|entry| changes_stock(entry.kind)).flat_map(|entry| &mut entry.lines) {
            unexplained.subtract(line);
            line.shelves = shelves.remove(&line.item_number).unwrap_or_default();
        }
        unexplained.assert_none();
        // Journal the remaining shelf changes: a batch count writes no line if an untracked item's free units match.
        for (item_number, changes) in shelves {
            self.ensure_opening(item_number);
            let cost = self.view.item(item_number).map_or(0, |item| item.cost);
            let mut line = JournalLine::new(item_number, self.on_hand(item_number), 0, cost);
            changes.iter().for_each(|change| name_location(&mut line, &change.location));
            line.shelves = changes;
            self.journal(EntryKind::Count, None, vec![line]);
        }
        let version = self.changes.version;
        self.changes.unsettled.checked = self.changes.journal.get(&version).map(|row| (version, row.entries.len()));
    }

    fn new_entries(&mut self) -> impl Iterator<Item = &mut StoredEntry> {
        let version = self.changes.version;
        let checked = self.changes.unsettled.checked.filter(|(of, _)| *of == version);
        let entries = self.changes.journal.get_mut(&version).into_iter().flat_map(|row| &mut row.entries);
        entries.skip(checked.map_or(0, |(_, count)| count))
    }

    fn figures(&self, item_number: ItemNumber, code: &LocationCode) -> Figures {
        figures_of(self.view, self.selling, item_number, code)
    }
}

pub(super) fn figures_of(view: &View, selling: &Selling, item_number: ItemNumber, code: &LocationCode) -> Figures {
    let stock = selling.stock_at(view, item_number, code);
    let [available, held, committed, promised, owed] =
        [stock.available, stock.held, stock.committed, stock.promised, stock.owed].map(u64::cast_signed);
    let mut figures = Figures::default();
    figures.accounts.committed = committed;
    if view.item(item_number).is_none() {
        // A withdrawn item's shelf only holds the units that remain for its unshipped orders.
        let remaining = view.shelves.remaining(item_number, code);
        figures.accounts.shelf = remaining.map_or(committed, |units| stock.committed.min(units).cast_signed());
    } else if view.is_stocked(item_number) {
        figures.is_stocked = true;
        figures.on_hand = available + held;
        figures.accounts =
            Movement { shelf: available + held + committed - promised - owed, promised, committed, held };
    } else if !view.is_kit(item_number) {
        figures.on_hand = available;
        figures.accounts.shelf = shelf_balance(view, selling, item_number, code);
    }
    figures
}

impl Unexplained {
    fn subtract(&mut self, line: &JournalLine) {
        *self.committed.entry(line.item_number).or_default() -= line.committed_change;
        let at_main = line.locations.is_empty().then(|| (main().clone(), line.on_hand_change));
        for (code, change) in line.locations.iter().cloned().chain(at_main) {
            *self.on_hand.entry((line.item_number, code)).or_default() -= change;
        }
    }

    fn assert_none(&self) {
        for ((item_number, code), units) in &self.on_hand {
            assert_eq!(*units, 0, "the journal lacks a change of the units on hand of item {item_number} at {code}");
        }
        for (item_number, units) in &self.committed {
            assert_eq!(*units, 0, "the journal lacks a change of the committed units of item {item_number}");
        }
    }
}

fn shelf_change(code: LocationCode, change: Movement) -> Option<ShelfChange> {
    (change.shelf != 0 || change.committed != 0).then(|| ShelfChange::new(code, change.shelf, change.committed))
}
