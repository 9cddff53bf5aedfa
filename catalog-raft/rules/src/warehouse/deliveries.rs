//! What `add_quantity` does: it adds or removes units, promises them, or says that promised ones have arrived.

use catalog_model::{
    Item, ItemNumber, Line, MAX_NUMBER,
    v2::{EntryKind, LocationCode, Outcome, WarehouseFault},
};

use super::{locations, refusal_of_units};
use crate::{context::Context, items::stock::Cause};

/// The fields of a request.
#[derive(Clone, Copy)]
pub(crate) struct Delivery<'a> {
    pub change: i64,
    pub location: Option<&'a LocationCode>,
    pub promised: bool,
    pub arrived: Option<bool>,
    pub accept_shortage: bool,
}

/// A delivery that was checked.
pub(crate) struct Adjustment {
    item_number: ItemNumber,
    /// The real units that come or go.
    pub moves: Vec<(LocationCode, i64)>,
    /// Where the other fields apply.
    location: LocationCode,
    promised: i64,
    /// The change of the free units by that of the promise.
    offered: i64,
    owed: i64,
    is_presumed: bool,
}

impl Delivery<'_> {
    pub fn check(self, context: &Context<'_>, item: &Item) -> Result<Adjustment, Outcome> {
        let (Self { change, location, .. }, item_number) = (self, item.item_number);
        location.map(|code| locations::find(&context.selling.shop, code)).transpose()?;
        if self.arrived.is_some() && (self.promised || change < 0) {
            return Err(Outcome::Invalid);
        }
        // Held units may all come back into stock.
        if i128::from(context.most_on_hand(item_number)) + i128::from(change) > i128::from(MAX_NUMBER) {
            return Err(Outcome::TooLarge);
        }
        let code = location.unwrap_or(locations::main());
        let (shelves, mut plan) = (&context.view.shelves, Adjustment::none(item_number, code));
        let refuse =
            |fault, units| Err(Outcome::WarehouseRefused(refusal_of_units(fault, item_number, location, units)));
        let promised = shelves.promised_at(item_number, code);
        let concerns_promise = self.arrived == Some(true) || (self.promised && change < 0);
        if concerns_promise && location.is_none() && shelves.promised(item_number) > promised {
            return refuse(WarehouseFault::LocationNeeded, 0);
        }
        match (self.promised, change.unsigned_abs()) {
            (true, units) if change >= 0 => {
                if !context.selling.shop.shipments
                    || !context.view.is_tracked(item_number)
                    || !context.view.requires_shipping(item_number)
                {
                    return refuse(WarehouseFault::CannotPromise, 0);
                }
                if promised + units > MAX_NUMBER {
                    return Err(Outcome::TooLarge);
                }
                (plan.promised, plan.offered) = (change, change);
            }
            (true, units) => {
                let unsold = context.view.available_at(item_number, code).min(promised);
                if units > promised {
                    return refuse(WarehouseFault::BelowPromised, promised);
                }
                if units > unsold && !self.accept_shortage {
                    return refuse(WarehouseFault::PromiseSold, unsold);
                }
                (plan.promised, plan.offered) = (change, -units.min(unsold).cast_signed());
                plan.owed = plan.offered - change;
            }
            (false, units) if change < 0 => plan.moves = removal(context, item, units, location)?,
            (false, units) => {
                // To presume an ordinary delivery would put the promised units on sale twice.
                let arrived = if self.arrived == Some(false) { 0 } else { units.min(promised) };
                plan.is_presumed = arrived > 0 && self.arrived.is_none();
                if plan.is_presumed && context.selling.shop.strict_stock {
                    return refuse(WarehouseFault::DeliveryUnclear, promised);
                }
                plan.promised = -arrived.cast_signed();
                plan.moves.extend((units > arrived).then(|| (code.clone(), (units - arrived).cast_signed())));
            }
        }
        Ok(plan)
    }
}

/// Only units that are on a shelf can be removed.
fn removal(
    context: &Context<'_>,
    &Item { item_number, .. }: &Item,
    units: u64,
    location: Option<&LocationCode>,
) -> Result<Vec<(LocationCode, i64)>, Outcome> {
    let removable = |code: &LocationCode| {
        let stock = context.selling.stock_at(context.view, item_number, code);
        stock.available.min(stock.on_shelf())
    };
    let left = location.map_or_else(|| context.candidates(None).into_iter().map(removable).sum(), removable);
    match location {
        Some(code) if left >= units => Ok(vec![(code.clone(), -units.cast_signed())]),
        Some(_) => {
            Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::BelowZero, item_number, location, left)))
        }
        None if left >= units => Ok(context.removal(item_number, units, removable)),
        None => Err(Outcome::BelowZero { item_number, left }),
    }
}

impl Adjustment {
    fn none(item_number: ItemNumber, code: &LocationCode) -> Self {
        Self {
            item_number,
            moves: Vec::new(),
            location: code.clone(),
            promised: 0,
            offered: 0,
            owed: 0,
            is_presumed: false,
        }
    }

    /// Returns whether it has changed anything.
    pub fn apply(&self, context: &mut Context<'_>) -> bool {
        let &Self { item_number, ref moves, ref location, promised, .. } = self;
        context.add_promised(item_number, location, promised, self.offered);
        context.add_owed(item_number, location, self.owed, None);
        if self.is_presumed {
            context.changes.noted.presumed_arrived.push(Line { item_number, quantity: promised.unsigned_abs() });
        }
        for (code, change) in moves {
            context.move_stock_at(item_number, code, *change, Cause::Adjustment);
        }
        if !moves.is_empty() {
            context.journal_stock_at(EntryKind::Adjustment, item_number, moves);
        }
        promised != 0 || !moves.is_empty()
    }
}
