//! A count that turns the tracking of its item on, so that no sale comes between the count and the start of tracking.

use catalog_model::{
    ItemNumber,
    v2::{BasketFault, Outcome, StockCount, WarehouseFault},
};

use super::Counted;
use crate::{
    context::Context,
    kits::parts::kit_refusal,
    warehouse::{locations::codes_of, refusal_of_units},
};

/// Refuses to track an untracked item if `rows` leave out a location whose figure may be wrong, or do not cover the
/// item's holds. A fee is never tracked.
pub(super) fn check(
    context: &Context<'_>,
    item_number: ItemNumber,
    rows: &[Counted<'_>],
    count: &StockCount,
) -> Result<(), Outcome> {
    if context.view.is_fee(item_number) {
        return Err(kit_refusal(BasketFault::FeeHasNoStock, item_number, None));
    }
    for code in &codes_of(&context.selling.shop) {
        let held = context.selling.holds.held_at(item_number, code);
        let Some(row) = rows.iter().find(|row| row.item_number == item_number && row.location == code) else {
            let has_units = context.shelf_balance(item_number, code) != 0;
            if held > 0 || (has_units && !context.is_followed(item_number)) {
                let refusal = refusal_of_units(WarehouseFault::CountNeeded, item_number, Some(code), 0);
                return Err(Outcome::WarehouseRefused(refusal));
            }
            continue;
        };
        if row.on_hand < held && !count.end_holds && !count.accept_shortage {
            return Err(Outcome::BelowHeld { item_number, on_hand: row.on_hand, held });
        }
    }
    Ok(())
}

/// Starts to track an item whose count has been applied.
pub(super) fn start(context: &mut Context<'_>, item_number: ItemNumber) {
    let mut profile = context.view.profiles.unpacked(item_number).unwrap_or_default();
    profile.untracked = false;
    context.set_profile(item_number, profile);
}
