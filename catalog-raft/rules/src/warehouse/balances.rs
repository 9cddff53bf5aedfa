//! Prevents owed and promised units from being used where physical units are needed.
//!
//! Holds, waiting lists and purchase limits treat promised units like any others. Only operations that take a unit off
//! the shelf must check that it has arrived.

use catalog_model::{
    ItemNumber,
    v2::{Allocation, LocationCode, Outcome, Sourcing, WarehouseFault},
};

use super::{locations::or_main, refusal_of_units};
use crate::{context::Context, items::view::View, orders::supply::Supply, rows::StoredHold, units::Units};

impl Context<'_> {
    /// How many of the `free` units at a location are physically there, and not just promised. Orders take physical
    /// units first, so the promised units are the last to stay free.
    pub fn real_of(&self, item_number: ItemNumber, code: &LocationCode, free: u64) -> u64 {
        match self.view.shelves.promised_at(item_number, code) {
            0 => free,
            promised => free.min(self.view.available_at(item_number, code).saturating_sub(promised)),
        }
    }

    /// Refuses a sale that is handed over at once, as at a till, if its allocation includes promised units.
    pub fn check_real_units(
        &self,
        lines: &Units,
        from: &[Allocation],
        sourcing: Option<&Sourcing>,
        supply: Supply<'_>,
    ) -> Result<(), Outcome> {
        if lines.iter().all(|line| self.view.shelves.promised(line.item_number) == 0) {
            return Ok(());
        }
        let real = |item_number, code| self.real_of(item_number, code, self.free_at(item_number, code, supply));
        let from = or_main(from, lines);
        let short = from.iter().find(|units| units.quantity > real(units.item_number, &units.location));
        let Some(&Allocation { item_number, .. }) = short else { return Ok(()) };
        let wanted = lines.of_item(item_number);
        let left = self.candidates(sourcing).into_iter().map(|code| real(item_number, code)).sum::<u64>();
        Err(self.out_of_stock(item_number, wanted, left.min(wanted - 1)))
    }

    /// Refuses to hand over a live hold's units at once if they have not arrived, or if earlier orders need the units
    /// on the shelf.
    pub fn check_held_on_shelf(&self, hold: &StoredHold) -> Result<(), Outcome> {
        for Allocation { item_number, location, quantity } in or_main(&hold.from, &Units::of_rows(&hold.lines)) {
            if self.selling.shop.shipments && self.view.requires_shipping(item_number) {
                let stock = self.selling.stock_at(self.view, item_number, &location);
                let unsold = match self.view.shelves.remaining(item_number, &location) {
                    Some(remaining) => remaining.saturating_sub(stock.committed),
                    None if stock.promised > 0 => (stock.available + stock.held).saturating_sub(stock.promised),
                    None => u64::MAX,
                };
                self.check_on_shelf(item_number, &location, quantity, unsold)?;
            }
        }
        Ok(())
    }

    /// Refuses to take `units` from a shelf that physically has fewer, or if `units` exceeds `most`. Only checks
    /// shelves with owed or promised units, or of withdrawn items that are short.
    pub fn check_on_shelf(
        &self,
        item_number: ItemNumber,
        code: &LocationCode,
        units: u64,
        most: u64,
    ) -> Result<(), Outcome> {
        let stock = self.selling.stock_at(self.view, item_number, code);
        let left = match self.view.shelves.remaining(item_number, code) {
            Some(remaining) => remaining.min(most),
            None if stock.owed + stock.promised > 0 => stock.on_shelf().min(most),
            None => return Ok(()),
        };
        if units <= left {
            return Ok(());
        }
        Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::NotOnShelf, item_number, Some(code), left)))
    }
}

impl View {
    /// A tracked item's free units at a location that are not set against owed units, assuming that the hold `replaced`
    /// is released. The locations that always sell cover each other's debts, starting with the location that orders
    /// prefer least.
    pub(crate) fn unclaimed_at(
        &self,
        item_number: ItemNumber,
        code: &LocationCode,
        replaced: Option<&StoredHold>,
    ) -> u64 {
        let shelves = &self.shelves;
        let free = |code: &str| {
            self.available_at(item_number, code)
                + replaced.map_or(0, |hold| hold.units_at(item_number, |at| at == code))
        };
        let spare = |code: &str| free(code).saturating_sub(shelves.owed_at(item_number, code));
        if shelves.owed_in_pool(item_number) == 0 || !shelves.pooled().contains(code) {
            return spare(code);
        }
        let pooled = shelves.pooled().iter();
        let debt: u64 = pooled.clone().map(|code| shelves.owed_at(item_number, code).saturating_sub(free(code))).sum();
        let spare_later: u64 = pooled.rev().take_while(|other| *other != code).map(|other| spare(other)).sum();
        spare(code).saturating_sub(debt.saturating_sub(spare_later))
    }
}
