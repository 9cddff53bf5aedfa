//! The rules for `add_quantity`, which adds or removes units, promises units, or records that promised units have
//! arrived.

use catalog_model::{
    Item, ItemNumber, Line, MAX_NUMBER,
    v2::{EntryKind, LocationCode, Outcome, WarehouseFault},
};

use super::{locations, refusal_of_units};
use crate::{
    context::Context,
    level::Feature,
    stock::{
        Account::{Free, Outside, Promised},
        Cause, Movement,
    },
};

/// The fields of a request that adds, removes or promises units.
#[derive(Clone, Copy)]
pub(crate) struct Delivery<'a> {
    pub change: i64,
    pub location: Option<&'a LocationCode>,
    pub promised: bool,
    pub arrived: Option<bool>,
    /// See [`ItemPatch::may_presume`](catalog_model::v2::ItemPatch::may_presume).
    pub may_presume: bool,
    pub accept_shortage: bool,
}

/// A validated stock adjustment, ready to apply.
pub(crate) struct Adjustment {
    item_number: ItemNumber,
    /// The physical units that are added (positive) or removed (negative), by location.
    pub moves: Vec<(LocationCode, i64)>,
    /// The location whose promised units change.
    location: LocationCode,
    promise: Option<PromiseChange>,
}

#[derive(Clone, Copy)]
enum PromiseChange {
    Made { units: u64 },
    Broken { units: u64, unsold: u64 },
    Arrived { units: u64, is_presumed: bool },
}

impl Delivery<'_> {
    pub fn check(self, context: &Context<'_>, item: &Item) -> Result<Adjustment, Outcome> {
        let Self { change, location, .. } = self;
        let item_number = item.item_number;
        location.map(|code| locations::find(&context.selling.shop, code)).transpose()?;
        if self.arrived.is_some() && (self.promised || change < 0) {
            return Err(Outcome::Invalid);
        }
        // Count held units towards `MAX_NUMBER`, because they may all return to stock.
        if i128::from(context.most_on_hand(item_number)) + i128::from(change) > i128::from(MAX_NUMBER) {
            return Err(Outcome::TooLarge);
        }
        let code = location.unwrap_or(locations::main());
        let shelves = &context.view.shelves;
        let mut plan = Adjustment { item_number, moves: Vec::new(), location: code.clone(), promise: None };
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
                plan.promise = (units > 0).then_some(PromiseChange::Made { units });
            }
            (true, units) => {
                let unsold = context.view.available_at(item_number, code).min(promised);
                if units > promised {
                    return refuse(WarehouseFault::BelowPromised, promised);
                }
                if units > unsold && !self.accept_shortage {
                    return refuse(WarehouseFault::PromiseSold, unsold);
                }
                plan.promise = Some(PromiseChange::Broken { units, unsold });
            }
            (false, units) if change < 0 => {
                plan.moves = removal(context, item, units, location)?;
                let is_guess = location.is_none() && !self.may_presume && context.has(Feature::NoGuesses);
                if is_guess && context.is_on_several_shelves(item_number) {
                    return refuse(WarehouseFault::LocationNeeded, 0);
                }
            }
            (false, units) => {
                if context.has(Feature::NoGuesses) && units > 0 && self.arrived.is_none() && !self.may_presume {
                    let expected = if location.is_some() { promised } else { shelves.promised(item_number) };
                    if expected > 0 {
                        return refuse(WarehouseFault::DeliveryUnclear, expected);
                    }
                }
                // Otherwise assume that a delivery fulfils the promise. Treating it as additional stock would put the
                // promised units on sale twice.
                let arrived = if self.arrived == Some(false) { 0 } else { units.min(promised) };
                let is_presumed = arrived > 0 && self.arrived.is_none();
                if is_presumed && context.selling.shop.strict_stock {
                    return refuse(WarehouseFault::DeliveryUnclear, promised);
                }
                plan.promise = (arrived > 0).then_some(PromiseChange::Arrived { units: arrived, is_presumed });
                plan.moves.extend((units > arrived).then(|| (code.clone(), (units - arrived).cast_signed())));
            }
        }
        Ok(plan)
    }
}

/// The stock change at each location for removing `units`. Only free units that are physically on a shelf can be
/// removed.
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
    /// Applies the adjustment and journals it. Returns whether anything changed.
    pub fn apply(&self, context: &mut Context<'_>) -> bool {
        if let Some(promise) = self.promise {
            self.change_promise(context, promise);
        }
        if !self.moves.is_empty() {
            let mut line = context.journal_line(self.item_number);
            for (code, change) in &self.moves {
                context.move_units(&mut line, code, Cause::Delivery, Movement::signed(*change, Outside, Free));
            }
            line.quantity = line.on_hand_change.unsigned_abs();
            context.journal(EntryKind::Adjustment, None, vec![line]);
        }
        self.promise.is_some() || !self.moves.is_empty()
    }

    fn change_promise(&self, context: &mut Context<'_>, promise: PromiseChange) {
        let (cause, movement) = match promise {
            PromiseChange::Made { units } => (Cause::Delivery, Movement::new(units, Promised, Free)),
            PromiseChange::Broken { units, unsold } => {
                (Cause::BrokenPromise { unsold }, Movement::new(units, Free, Promised))
            }
            PromiseChange::Arrived { units, .. } => (Cause::Delivery, Movement::new(units, Outside, Promised)),
        };
        let mut line = context.journal_line(self.item_number);
        context.move_units(&mut line, &self.location, cause, movement);
        line.quantity = line.promised_change.unsigned_abs();
        context.journal(EntryKind::Promised, None, vec![line]);
        context.record_debts(None);
        if let PromiseChange::Arrived { units, is_presumed: true } = promise {
            context.changes.noted.presumed_arrived.push(Line { item_number: self.item_number, quantity: units });
        }
    }
}
