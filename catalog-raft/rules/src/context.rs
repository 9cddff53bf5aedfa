//! What the rules of the commands work on.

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

/// The catalogue while a command is executed.
pub(super) struct Context<'a> {
    pub view: &'a mut View,
    pub selling: &'a mut Selling,
    pub changes: &'a mut EntryChanges,
    pub ledger: &'a dyn Ledger,
}

/// Why a rule ends early.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "nearly every value is the large one")]
pub(super) enum Stop {
    /// The command is refused. It must not have changed anything.
    Refused(Outcome),
    /// The disk cannot be read.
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
    /// Whether the level of the entry has a feature.
    #[inline(always)]
    pub fn has(&self, feature: Feature) -> bool {
        self.changes.level.has(feature)
    }

    /// Gives a live item the version of the present change, which writes its row and tells watchers.
    pub fn renew_version(&mut self, item_number: ItemNumber) {
        if let Some(item) = self.view.set_version(item_number, self.changes.version) {
            self.changes.note_change(item);
        }
    }

    /// The same, for an item that may still lack its opening entry in the journal.
    pub fn touch(&mut self, item_number: ItemNumber) {
        self.ensure_opening(item_number);
        self.renew_version(item_number);
    }

    /// The order with this id, also one that this entry has placed.
    pub fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>> {
        match self.changes.placed.iter().rev().find(|order| order.id == id) {
            Some(order) => Ok(Some(order.clone())),
            None => self.ledger.order(id),
        }
    }

    /// What is known of an order besides its lines.
    pub fn extras(&self, order: &Order) -> io::Result<OrderExtras> {
        let extras = self.changes.selling.read(Table::OrderExtras, &version_key(order.version), self.ledger)?;
        Ok(extras.unwrap_or_default())
    }

    /// The order that a hold has become.
    pub fn order_of_hold(&self, hold: OrderId) -> io::Result<Option<OrderDetails>> {
        let Some(order) = self.order(hold)? else { return Ok(None) };
        let extras = self.extras(&order)?;
        let is_of_hold = matches!(extras.source, OrderSource::Hold | OrderSource::EndedHold);
        Ok(is_of_hold.then(|| extras.into_details(order, &self.selling.shop)))
    }
}
