//! The state that the rules read and change while a command is executed.

use std::{io, sync::Arc};

use catalog_model::{
    ItemNumber, Order, OrderId,
    v2::{OrderDetails, Outcome},
};

use crate::{
    entry_changes::EntryChanges,
    items::view::View,
    ledger::Ledger,
    level::Feature,
    rows::{OrderExtras, OrderSource, Table, version_key},
    selling::Selling,
};

/// Mutable access to the catalogue while a command is executed.
pub(super) struct Context<'a> {
    pub view: &'a mut View,
    pub selling: &'a mut Selling,
    pub changes: &'a mut EntryChanges,
    pub ledger: &'a dyn Ledger,
}

/// Why a rule returns early: a refusal, or a storage error.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "nearly every value is the large one")]
pub(super) enum Stop {
    /// The command is refused. The rule must not have changed any state.
    Refused(Outcome),
    /// Reading from the disk failed.
    Disk(io::Error),
}

impl From<Outcome> for Stop {
    fn from(refusal: Outcome) -> Self {
        Self::Refused(refusal)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Disk(error)
    }
}

impl Context<'_> {
    /// Whether the feature level of the current log entry includes `feature`.
    #[inline(always)]
    pub fn has(&self, feature: Feature) -> bool {
        self.changes.level.has(feature)
    }

    /// Whether the store refuses the ambiguous requests that `strict_stock` covers below feature level 12.
    pub fn is_strict(&self) -> bool {
        self.has(Feature::NoGuesses) || self.selling.shop.strict_stock
    }

    /// Sets a live item's version to that of the current command, so that the item's row is written and watchers are
    /// notified.
    pub fn renew_version(&mut self, item_number: ItemNumber) {
        if let Some(item) = self.view.set_version(item_number, self.changes.version) {
            self.changes.note_change(item);
        }
    }

    /// Like [`Context::renew_version`], but first writes the item's opening balance to the journal if that is still
    /// missing.
    pub fn touch(&mut self, item_number: ItemNumber) {
        self.ensure_opening(item_number);
        self.renew_version(item_number);
    }

    /// Looks up an order by id, including the orders that the current log entry has placed.
    pub fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>> {
        match self.changes.placed.iter().rev().find(|order| order.id == id) {
            Some(order) => Ok(Some(order.clone())),
            None => self.ledger.order(id),
        }
    }

    /// The order's stored data other than its lines, such as its buyer and its returns.
    pub fn extras(&self, order: &Order) -> io::Result<OrderExtras> {
        let extras = self.changes.selling.read(Table::OrderExtras, &version_key(order.version), self.ledger)?;
        Ok(extras.unwrap_or_default())
    }

    /// The order that was created by buying the hold with this id, if any.
    pub fn order_of_hold(&self, hold: OrderId) -> io::Result<Option<OrderDetails>> {
        let Some(order) = self.order(hold)? else { return Ok(None) };
        let extras = self.extras(&order)?;
        let is_of_hold = matches!(extras.source, OrderSource::Hold | OrderSource::EndedHold);
        Ok(is_of_hold.then(|| extras.into_details(order, &self.selling.shop)))
    }
}
