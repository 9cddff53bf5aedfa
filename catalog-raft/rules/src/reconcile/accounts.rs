//! Sums the stock and the journal's changes for each item and location, and compares the two.

use std::{collections::BTreeMap, io, num::Wrapping};

use catalog_model::{
    ItemNumber, Order, Version,
    v2::{MAIN, Profile, Sells, ShelfChange, Shop},
};

use super::report::{Difference, Reconciliation};
use crate::rows::{JournalStart, Row, StoredHold, StoredShelves};

/// A wrapping sum of units. Tables are added one after the other, so an intermediate sum may overflow although the
/// final sum is in range.
type Sum = Wrapping<i64>;

fn sum(units: u64) -> Sum {
    Wrapping(units.cast_signed())
}

#[derive(Debug, Clone, Copy, Default)]
struct Sums {
    journal: Sum,
    /// Free and held units.
    on_hand: Sum,
    committed: Sum,
    /// The units that orders have not shipped yet.
    open: Sum,
    /// Owed and promised units, which are on no shelf.
    absent: Sum,
    journal_on_shelf: Sum,
    journal_committed: Sum,
}

/// What the journal has recorded of an item since it was added or opened, and so can be compared.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Recorded {
    Nothing,
    OnHand,
    OnHandAndShelves,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Tracked,
    Untracked,
    /// The item is withdrawn or is a kit, so it has no stock of its own.
    WithoutStock,
}

#[derive(Debug)]
struct Account {
    item_number: ItemNumber,
    kind: Kind,
    /// The version of the item's last change or sale. `None` if the item is withdrawn.
    version: Option<Version>,
    /// Whether the item was added at a feature level whose journal has the changes of shelves.
    has_all_shelf_changes: bool,
    main: Sums,
}

impl Account {
    fn lacks_opening(&self, journal: JournalStart) -> bool {
        let is_ahead_of_sweep = journal.opened_to.is_some_and(|last| self.item_number > last);
        is_ahead_of_sweep && self.version.is_some_and(|version| version.revision < journal.since)
    }
}

#[derive(Debug, Default)]
pub(super) struct Accounts {
    /// One account for each item, sorted by item number.
    items: Vec<Account>,
    /// The sums for locations other than `main`, and for item numbers that have no item.
    others: BTreeMap<ItemNumber, Vec<(Box<str>, Sums)>>,
}

impl Accounts {
    pub fn add_item(&mut self, item_number: ItemNumber, row: &Row) -> io::Result<()> {
        if self.items.last().is_some_and(|last| last.item_number >= item_number) {
            return Err(crate::rows::misplaced("item", item_number));
        }
        let mut account = Account {
            item_number,
            kind: Kind::WithoutStock,
            version: None,
            has_all_shelf_changes: false,
            main: Sums::default(),
        };
        if let Row::Live(item) = row {
            account.kind = Kind::Tracked;
            account.version = Some(item.version);
            account.main.on_hand = sum(item.quantity);
        }
        self.items.push(account);
        Ok(())
    }

    pub fn add_profile(&mut self, item_number: ItemNumber, profile: &Profile) {
        let Some(at) = self.position(item_number) else { return };
        let account = &mut self.items[at];
        if !profile.parts.is_empty() {
            account.kind = Kind::WithoutStock;
            // A kit has no stock of its own: its quantity is only the number of kits that its parts would make.
            account.main.on_hand = sum(0);
        } else if profile.untracked {
            account.kind = Kind::Untracked;
        }
    }

    pub fn is_untracked(&self, item_number: ItemNumber) -> bool {
        self.kind(item_number) == Kind::Untracked
    }

    /// Subtracts an order's units from the items whose stored rows predate the order. A sale does not write its items'
    /// rows.
    pub fn replay_sale(&mut self, order: &Order) {
        for rows in order.lines.chunk_by(|one, next| one.item_number == next.item_number) {
            let Some(at) = self.position(rows[0].item_number) else { continue };
            let account = &mut self.items[at];
            if account.kind == Kind::Tracked && account.version < Some(order.version) {
                account.main.on_hand -= rows.iter().map(|row| sum(row.quantity)).sum::<Sum>();
                account.version = Some(order.version);
            }
        }
    }

    pub fn add_hold(&mut self, hold: &StoredHold) {
        if hold.has_ended {
            return;
        }
        if hold.from.is_empty() {
            for line in &hold.lines {
                self.add_held(line.item_number, MAIN, line.quantity);
            }
        }
        for units in &hold.from {
            self.add_held(units.item_number, &units.location, units.quantity);
        }
    }

    /// Adds held units to an item's units on hand, but only for a tracked item: a hold can remain after its item is
    /// withdrawn or no longer tracked.
    fn add_held(&mut self, item_number: ItemNumber, location: &str, units: u64) {
        if self.kind(item_number) == Kind::Tracked {
            self.sums(item_number, location).on_hand += sum(units);
        }
    }

    pub fn add_shelves(&mut self, item_number: ItemNumber, row: &StoredShelves, shop: &Shop) {
        for shelf in &row.shelves {
            let sums = self.sums(item_number, &shelf.location);
            sums.on_hand += sum(shelf.available);
            sums.committed += sum(shelf.committed);
            // The item's quantity was first attributed to `main`, so subtract the part that is on this shelf.
            if self.kind(item_number) == Kind::Tracked && is_in_quantity(shop, item_number, &shelf.location) {
                self.sums(item_number, MAIN).on_hand -= sum(shelf.available);
            }
        }
        for balance in &row.balances {
            self.sums(item_number, &balance.location).absent += sum(balance.owed) + sum(balance.promised);
        }
    }

    pub fn add_open(&mut self, item_number: ItemNumber, location: &str, units: u64) {
        if units > 0 {
            self.sums(item_number, location).open += sum(units);
        }
    }

    /// Adds a change that the journal records.
    pub fn add_change(&mut self, item_number: ItemNumber, location: &str, change: i64) {
        if change != 0 {
            self.sums(item_number, location).journal += change;
        }
    }

    /// Adds an order's units, as if they had left the shelf at once.
    pub fn add_sale(&mut self, item_number: ItemNumber, location: &str, units: u64) {
        let sums = self.sums(item_number, location);
        sums.journal -= sum(units);
        sums.journal_on_shelf -= sum(units);
    }

    pub fn add_shelf_change(&mut self, item_number: ItemNumber, change: &ShelfChange) {
        let sums = self.sums(item_number, &change.location);
        sums.journal_on_shelf += change.shelf_change;
        sums.journal_committed += change.committed_change;
    }

    pub fn note_all_shelf_changes(&mut self, item_number: ItemNumber) {
        if let Some(at) = self.position(item_number) {
            self.items[at].has_all_shelf_changes = true;
        }
    }

    pub fn compare(mut self, journal: JournalStart, report: &mut Reconciliation) {
        for account in &self.items {
            let recorded = if account.kind == Kind::Untracked {
                report.not_checked.untracked_items += 1;
                Recorded::Nothing
            } else if account.lacks_opening(journal) {
                report.not_checked.items_without_opening += 1;
                Recorded::Nothing
            } else {
                report.items += 1;
                let has_shelves = account.kind == Kind::Tracked && account.has_all_shelf_changes;
                if has_shelves { Recorded::OnHandAndShelves } else { Recorded::OnHand }
            };
            account.main.compare(account.item_number, MAIN, recorded, report);
            for (location, sums) in self.others.remove(&account.item_number).unwrap_or_default() {
                sums.compare(account.item_number, &location, recorded, report);
            }
        }
        for (item_number, locations) in self.others {
            for (location, sums) in locations {
                sums.compare(item_number, &location, Recorded::OnHand, report);
            }
        }
    }

    fn position(&self, item_number: ItemNumber) -> Option<usize> {
        self.items.binary_search_by_key(&item_number, |account| account.item_number).ok()
    }

    fn kind(&self, item_number: ItemNumber) -> Kind {
        self.position(item_number).map_or(Kind::WithoutStock, |at| self.items[at].kind)
    }

    fn sums(&mut self, item_number: ItemNumber, location: &str) -> &mut Sums {
        if location == MAIN
            && let Some(at) = self.position(item_number)
        {
            return &mut self.items[at].main;
        }
        let locations = self.others.entry(item_number).or_default();
        let at = locations.binary_search_by(|(code, _)| (**code).cmp(location)).unwrap_or_else(|at| {
            locations.reserve_exact(1);
            locations.insert(at, (location.into(), Sums::default()));
            at
        });
        &mut locations[at].1
    }
}

impl Sums {
    fn compare(&self, item_number: ItemNumber, location: &str, recorded: Recorded, report: &mut Reconciliation) {
        if recorded != Recorded::Nothing && self.journal != self.on_hand {
            let location = location.to_owned();
            report.add(Difference::OnHand { item_number, location, on_hand: self.on_hand.0, journal: self.journal.0 });
        }
        if self.committed != self.open {
            let location = location.to_owned();
            let committed = self.committed.0;
            report.add(Difference::Committed { item_number, location, committed, open_in_orders: self.open.0 });
        }
        // The shelf is derived from the figures above, so an error in those would be reported twice.
        let are_figures_right = self.journal == self.on_hand && self.committed == self.open;
        let on_shelf = self.on_hand + self.committed - self.absent;
        let differs = on_shelf != self.journal_on_shelf || self.committed != self.journal_committed;
        if recorded == Recorded::OnHandAndShelves && are_figures_right && differs {
            report.add(Difference::Shelf {
                item_number,
                location: location.to_owned(),
                on_shelf: on_shelf.0,
                committed: self.committed.0,
                journal_on_shelf: self.journal_on_shelf.0,
                journal_committed: self.journal_committed.0,
            });
        }
    }
}

/// Whether an item's `quantity` includes its free units at the location `code`. After a location's `sells` setting
/// changes, quantities are updated in steps, in order of item number.
fn is_in_quantity(shop: &Shop, item_number: ItemNumber, code: &str) -> bool {
    let Some(location) = shop.locations.iter().find(|location| *location.code == *code) else { return true };
    let sells_always = location.sells == Sells::Always;
    let has_followed = location.updating.as_ref().is_none_or(|update| item_number <= update.done_to);
    if has_followed { sells_always } else { !sells_always }
}
