//! Allocation: choosing the locations that supply the units of an order or a hold.

use catalog_model::{
    ItemNumber, Line,
    v2::{Allocation, LocationCode, MAIN, MAX_LOCATIONS, Outcome, Sells, Sourcing, WarehouseFault},
};

use super::{
    locations::{self, is_pooled, locations_of},
    refusal_at, refusal_of_units,
};
use crate::{context::Context, level::Feature, orders::supply::Supply, units::Units};

/// Takes all lines from the first candidate location that has them all. If there is none and `split` is true, takes
/// each line from the first candidate that has the whole line, or else from the candidates in turn. The candidates
/// together must have enough units for every line.
fn allocate(
    lines: &[Line],
    candidates: &[&LocationCode],
    split: bool,
    free: impl Fn(ItemNumber, &LocationCode) -> u64,
) -> Result<Vec<Allocation>, Outcome> {
    let has = |code: &LocationCode, line: &Line| free(line.item_number, code) >= line.quantity;
    let whole = candidates.iter().find(|code| lines.iter().all(|line| has(code, line)));
    if whole.is_none() && !split {
        let line = lines.iter().find(|line| !has(candidates[0], line)).expect("no candidate has all lines");
        let refusal = refusal_of_units(WarehouseFault::CannotFill, line.item_number, None, line.quantity);
        return Err(Outcome::WarehouseRefused(refusal));
    }
    let mut allocations = Vec::with_capacity(lines.len());
    for line @ &Line { item_number, quantity } in lines {
        let single = whole.or_else(|| candidates.iter().find(|code| has(code, line)));
        let mut left = quantity;
        for &code in single.map_or(candidates, std::slice::from_ref) {
            let quantity = left.min(free(item_number, code));
            allocations.extend((quantity > 0).then(|| Allocation { item_number, location: code.clone(), quantity }));
            left -= quantity;
        }
        assert_eq!(left, 0, "the stock was checked");
    }
    Ok(allocations)
}

/// The locations that a request names, if any.
pub(crate) fn named(sourcing: Option<&Sourcing>) -> Option<&[LocationCode]> {
    sourcing.map(|sourcing| &sourcing.locations[..]).filter(|codes| !codes.is_empty())
}

impl Context<'_> {
    /// Validates the locations that a new order or hold names.
    pub fn check_sourcing(&self, sourcing: Option<&Sourcing>) -> Result<(), Outcome> {
        let codes = named(sourcing).unwrap_or_default();
        for (at, code) in codes.iter().enumerate() {
            if at >= MAX_LOCATIONS || codes[..at].contains(code) {
                return Err(Outcome::Invalid);
            }
            if locations::find(&self.selling.shop, code)?.sells == Sells::Never {
                return Err(refusal_at(WarehouseFault::NeverSells, code));
            }
        }
        Ok(())
    }

    /// Refuses a sale that is handed over at once and names no location, if one of its items is on several shelves.
    /// Any other order is told where to take its units, but these have already left.
    pub fn check_handover(&self, lines: &Units, sourcing: Option<&Sourcing>) -> Result<(), Outcome> {
        if self.selling.shop.locations.len() <= 1 || named(sourcing).is_some() || !self.has(Feature::NoGuesses) {
            return Ok(());
        }
        for &Line { item_number, .. } in lines.iter() {
            let has_shelves = self.view.is_stocked(item_number) || self.is_followed(item_number);
            if has_shelves && self.view.requires_shipping(item_number) && self.is_on_several_shelves(item_number) {
                let refusal = refusal_of_units(WarehouseFault::LocationUnclear, item_number, None, 0);
                return Err(Outcome::WarehouseRefused(refusal));
            }
        }
        Ok(())
    }

    /// Whether more than one location that sells always has units of the item on its shelf.
    pub fn is_on_several_shelves(&self, item_number: ItemNumber) -> bool {
        self.candidates(None).into_iter().filter(|code| self.shelf_balance(item_number, code) > 0).count() > 1
    }

    /// The locations that may supply an order, in order of preference. Named locations that no longer exist or sell, as
    /// for an ended hold, are omitted.
    pub fn candidates<'a>(&'a self, sourcing: Option<&'a Sourcing>) -> Vec<&'a LocationCode> {
        let shop = &self.selling.shop;
        match named(sourcing) {
            Some(codes) => {
                let found = codes.iter().filter_map(|code| locations::find(shop, code).ok());
                found.filter(|location| location.sells != Sells::Never).map(|location| &location.code).collect()
            }
            None => locations_of(shop).iter().filter(|one| one.sells == Sells::Always).map(|one| &one.code).collect(),
        }
    }

    /// The units of an item that an order with this `supply` can take from a location.
    pub fn free_at(&self, item_number: ItemNumber, code: &LocationCode, supply: Supply<'_>) -> u64 {
        let free = || match self.view.is_tracked(item_number) {
            true => self.view.unclaimed_at(item_number, code, supply.replaced()),
            false => u64::MAX,
        };
        if !supply.waits_for(self, item_number) || !is_pooled(&self.selling.shop, code) {
            return free();
        }
        // While others wait for the item, a hold that replaces another may only keep the replaced hold's units.
        let replaced = if self.has(Feature::ShrinkingHolds) { supply.replaced() } else { None };
        replaced.map_or(0, |hold| hold.units_at(item_number, |at| at == &**code).min(free()))
    }

    /// Chooses the locations that supply `lines`, whose stock must already be checked. Empty if all units come from
    /// `main`.
    pub fn allocate(
        &self,
        lines: &Units,
        sourcing: Option<&Sourcing>,
        supply: Supply<'_>,
    ) -> Result<Vec<Allocation>, Outcome> {
        if self.selling.shop.locations.len() <= 1 {
            return Ok(Vec::new());
        }
        let split = sourcing.is_none_or(|sourcing| !sourcing.no_split);
        let free = |item_number, code: &_| self.free_at(item_number, code, supply);
        let candidates = self.candidates(sourcing);
        // The units to prefer at a location: its physical units, plus only as many promised units as all physical units
        // together cannot cover.
        let preferred = |item_number, code: &LocationCode| {
            let real = |code: &LocationCode| self.real_of(item_number, code, free(item_number, code));
            let wanted = lines.of_item(item_number);
            let lacking = candidates.iter().fold(wanted, |left, code| left.saturating_sub(real(code)));
            let earlier = candidates.iter().take_while(|other| **other != code);
            let lacking = earlier.fold(lacking, |left, code| left.saturating_sub(free(item_number, code) - real(code)));
            free(item_number, code).min(real(code).saturating_add(lacking))
        };
        let has_promise = lines.iter().any(|line| self.view.shelves.promised(line.item_number) > 0);
        let from = has_promise.then(|| allocate(lines, &candidates, split, preferred).ok()).flatten();
        let from = from.map_or_else(|| allocate(lines, &candidates, split, free), Ok)?;
        Ok(if from.iter().all(|units| *units.location == *MAIN) { Vec::new() } else { from })
    }

    /// The stock change at each location for removing `quantity` units of an item. Locations are chosen as for an
    /// order.
    pub fn removal(
        &self,
        item_number: ItemNumber,
        quantity: u64,
        removable: impl Fn(&LocationCode) -> u64,
    ) -> Vec<(LocationCode, i64)> {
        let free = |_, code: &LocationCode| removable(code);
        let from = allocate(&[Line { item_number, quantity }], &self.candidates(None), true, free);
        from.into_iter().flatten().map(|units| (units.location, -units.quantity.cast_signed())).collect()
    }
}
