//! Stores each item's last stock count that found more units than were on record. The surplus may be a return that is
//! recorded only later, and would then be added to the stock twice. The journal has all counts, but the rules cannot
//! search it.

use std::io;

use catalog_model::{
    ItemNumber, Line, Version,
    v2::{LocationCode, OrderWarning, Outcome, WarehouseFault, WarningKind},
};

use crate::{
    context::{Context, Stop},
    level::Feature,
    rows::{Surplus, Table, item_key},
    warehouse::refusal_of_units,
};

impl Context<'_> {
    fn last_surplus(&self, item_number: ItemNumber) -> io::Result<Option<Surplus>> {
        self.changes.selling.read(Table::Surpluses, &item_key(item_number), self.ledger)
    }

    /// Records that a count has changed a shelf's units by `change`. Only a surplus is stored.
    pub fn note_count(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) -> io::Result<()> {
        if change > 0 && self.has(Feature::Surpluses) {
            let before = self.last_surplus(item_number)?;
            let now = Surplus::new(self.changes.version, self.changes.time_ms, code.clone());
            self.changes.selling.change(Table::Surpluses, &item_key(item_number), before.as_ref(), Some(&now));
        }
        Ok(())
    }

    /// Refuses to put shipped `units` back on a shelf if a count may have included them: see
    /// [`Context::counted_since`].
    pub fn check_not_counted(&self, units: Line, sold: Version, left_ms: u64) -> Result<(), Stop> {
        let Line { item_number, quantity } = units;
        if self.has(Feature::NoGuesses)
            && (self.view.is_stocked(item_number) || self.is_followed(item_number))
            && let Some(OrderWarning { location, .. }) = self.counted_since(units, sold, left_ms)?
        {
            let refusal = refusal_of_units(WarehouseFault::CountedSince, item_number, location.as_ref(), quantity);
            return Err(Outcome::WarehouseRefused(refusal).into());
        }
        Ok(())
    }

    /// A warning that restocked `units` may already have been counted. It is returned if a count at any location has
    /// found a surplus since the units were sold (at version `sold`) and shipped (at `left_ms`).
    pub fn counted_since(&self, units: Line, sold: Version, left_ms: u64) -> io::Result<Option<OrderWarning>> {
        if units.quantity == 0 || !self.has(Feature::Surpluses) || self.view.item(units.item_number).is_none() {
            return Ok(None);
        }
        let surplus = self.last_surplus(units.item_number)?;
        Ok(surplus.filter(|surplus| surplus.version > sold && surplus.time_ms >= left_ms).map(|surplus| {
            let mut warning = self.warning(WarningKind::CountedSince, units);
            warning.location = Some(surplus.location);
            warning
        }))
    }
}
