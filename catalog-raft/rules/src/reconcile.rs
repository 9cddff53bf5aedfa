//! Recomputes the stock and money totals from stored rows. Equal state hashes only show that replicas agree; this
//! module checks that their figures are consistent:
//!
//! - For each tracked item and location, the journal's changes add up to the units on hand. For withdrawn items and
//!   kits they add up to 0.
//! - The committed units of each item and location equal the unshipped units of the orders.
//! - For each tracked item that was added from feature level 11 on, the journal's shelf changes add up to each shelf
//!   and its committed units. Reports of past stock rely on those changes. Older items have no opening shelf.
//! - No order has had more returned and refunded than was paid.
//!
//! This module must not call the rules, or a bug in them would confirm itself. It shares only the types and readers of
//! [`rows`] and the model.
//!
//! Memory use grows with the items and their locations. Data that must be kept for each order is written to a
//! [`Spill`].

mod accounts;
mod order_facts;
mod report;
mod spill;

use std::io;

use catalog_model::{
    Order, Revision,
    v2::{EntryKind, JournalLine, MAIN, ShelfChange, Shop},
};

use self::{accounts::Accounts, order_facts::OrderFacts, spill::Queue};
pub use self::{
    report::{Difference, MAX_DIFFERENCES, NotChecked, Reconciliation},
    spill::Spill,
};
use crate::rows::{self, JournalRow, JournalStart, Meta, OrderExtras, Table};

/// Checks the stored rows of one state for consistency. Rows must be passed in the order in which a snapshot has them.
pub struct Reconciler {
    journal: JournalStart,
    shelves_since: Revision,
    horizon: Revision,
    shop: Shop,
    accounts: Accounts,
    /// The facts from each order's extras. They are queued because a snapshot has the extras of all orders before the
    /// first order.
    facts: Queue,
    report: Reconciliation,
}

impl Reconciler {
    /// Creates a reconciler. `spill` is its temporary storage, and must be empty. No personal data is written to it.
    pub fn new(meta: &Meta, spill: Box<dyn Spill>) -> Self {
        let mut report = Reconciliation::default();
        if meta.journal.since == 0 {
            report.not_checked.everything = Some("the data is from below level 6, which has no journal".to_owned());
        }
        Self {
            journal: meta.journal,
            shelves_since: meta.shelves_since,
            horizon: meta.horizon,
            shop: Shop::default(),
            accounts: Accounts::default(),
            facts: Queue::new(spill),
            report,
        }
    }

    /// Processes one row. An error ends the reconciliation and is reported in its result instead of being returned,
    /// because it must never prevent the use of a backup.
    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) {
        if self.report.not_checked.everything.is_some() {
            return;
        }
        if let Err(error) = self.read(table, key, value) {
            self.report = Reconciliation::default();
            self.report.not_checked.everything = Some(error.to_string());
        }
    }

    pub fn finish(mut self) -> Reconciliation {
        if self.report.not_checked.everything.is_none() {
            self.accounts.compare(self.journal, &mut self.report);
        }
        self.report
    }

    fn read(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        match table {
            Table::Items => self.accounts.add_item(rows::read_item_key(key)?, &rows::read_item(value)?)?,
            Table::Profiles => self.accounts.add_profile(rows::read_item_key(key)?, &rows::read_value(value)?),
            Table::Shop => self.shop = rows::read_value(value)?,
            Table::OrderExtras => self.read_extras(key, &rows::read_value(value)?)?,
            Table::Orders => {
                for order in rows::read_orders(value)? {
                    self.read_order(&order)?;
                }
            }
            Table::Holds => self.accounts.add_hold(&rows::read_value(value)?),
            Table::Journal => self.read_journal_row(rows::read_version_key(key)?.revision, &rows::read_value(value)?),
            Table::Shelves => {
                self.accounts.add_shelves(rows::read_item_key(key)?, &rows::read_value(value)?, &self.shop);
            }
            _ => {}
        }
        Ok(())
    }

    fn read_extras(&mut self, key: &[u8], extras: &OrderExtras) -> io::Result<()> {
        for source in &extras.sources {
            self.accounts.add_open(source.item_number, &source.location, source.committed);
        }
        self.add_shelf_changes_of(extras);
        let version = rows::read_version_key(key)?;
        let mut facts = OrderFacts::of(extras);
        // Drop the facts that cannot change the result. Otherwise some shops would write most of their orders to
        // temporary storage.
        facts.unstocked.retain(|item_number| !self.accounts.is_untracked(*item_number));
        facts.is_from_hold &= version.revision >= self.horizon;
        if facts == OrderFacts::default() { Ok(()) } else { self.facts.push(version, &facts) }
    }

    /// Adds how an order's shelf changes differ from those of a sale whose units leave at once, which
    /// [`Accounts::add_sale`] books. This needs none of the order's lines, so nothing has to be queued.
    fn add_shelf_changes_of(&mut self, extras: &OrderExtras) {
        for (item_number, change) in &extras.shelf_changes {
            self.accounts.add_shelf_change(*item_number, change);
        }
        for source in &extras.sources {
            let item_number = source.item_number;
            if extras.committed_items.contains(&item_number) && !extras.unstocked.contains(&item_number) {
                let units = source.ordered.cast_signed();
                self.accounts.add_shelf_change(item_number, &ShelfChange::new(source.location.clone(), units, units));
            }
        }
    }

    fn read_order(&mut self, order: &Order) -> io::Result<()> {
        let facts = self.facts.take(order.version)?;
        if order.version.revision >= self.horizon && !facts.is_from_hold {
            self.accounts.replay_sale(order);
        }
        if order.version.revision >= self.journal.since {
            self.add_entry_of(order, &facts);
        } else if !order.lines.is_empty() {
            self.report.not_checked.orders_before_journal += 1;
        }
        let paid = facts.paid(order);
        let paid_back = facts.paid_back(order);
        if paid_back > paid {
            self.report.add(Difference::PaidBack { order: order.id.to_string(), paid, paid_back });
        }
        Ok(())
    }

    /// Adds an order's stock changes to the journal totals, since an order serves as its own journal entry. A channel
    /// order has no lines here, and has stored journal entries instead.
    fn add_entry_of(&mut self, order: &Order, facts: &OrderFacts) {
        for rows in order.lines.chunk_by(|one, next| one.item_number == next.item_number) {
            let item_number = rows[0].item_number;
            if facts.unstocked.contains(&item_number) {
                continue;
            }
            let mut origins = facts.origins.iter().filter(|units| units.item_number == item_number).peekable();
            if origins.peek().is_none() {
                for row in rows {
                    self.accounts.add_sale(item_number, MAIN, row.quantity);
                }
            }
            for units in origins {
                self.accounts.add_sale(item_number, &units.location, units.quantity);
            }
        }
    }

    fn read_journal_row(&mut self, revision: Revision, row: &JournalRow) {
        let has_shelves = (1..=revision).contains(&self.shelves_since);
        for entry in &row.entries {
            for line in &entry.lines {
                self.read_journal_line(line);
                if has_shelves && entry.kind == EntryKind::Added {
                    self.accounts.note_all_shelf_changes(line.item_number);
                }
            }
        }
    }

    fn read_journal_line(&mut self, line: &JournalLine) {
        for change in &line.shelves {
            self.accounts.add_shelf_change(line.item_number, change);
        }
        if line.locations.is_empty() {
            self.accounts.add_change(line.item_number, MAIN, line.on_hand_change);
        }
        for (location, change) in &line.locations {
            self.accounts.add_change(line.item_number, location, *change);
        }
    }
}
