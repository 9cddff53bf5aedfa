//! How locations are added, changed and removed.

use catalog_model::v2::{
    Location, LocationChange, LocationCode, MAIN, MAX_IDENTIFIER, MAX_LOCATION_CODES, MAX_LOCATIONS, Outcome,
    QuantityUpdate, Sells, WarehouseFault, WarehouseRefusal, is_location_code,
};

use super::{
    locations::{find, locations_of},
    quantity_update, refusal_at, refusal_of_units,
};
use crate::{
    context::{Context, Stop},
    level::Feature,
};

pub(crate) fn change(context: &mut Context<'_>, change: &LocationChange) -> Result<Outcome, Stop> {
    let code = &change.code;
    let mut shop = context.selling.shop.clone();
    if !is_location_code(code) || change.name.as_ref().is_some_and(|name| !(1..=MAX_IDENTIFIER).contains(&name.len())) {
        return Err(Outcome::Invalid.into());
    }
    let before = find(&shop, code).cloned();
    shop.locations = locations_of(&shop).iter().filter(|other| other.code != *code).cloned().collect();
    if change.remove {
        before?;
        check_unused(context, code)?;
        if context.has(Feature::AllUntrackedFollowed)
            && let Some(item_number) = context.view.shelves.first_regained_at(code)
        {
            let refusal = refusal_of_units(WarehouseFault::LocationInUse, item_number, Some(code), 0);
            return Err(Outcome::WarehouseRefused(refusal).into());
        }
        shop.former_locations.push(code.clone());
    } else {
        if shop.former_locations.contains(code) {
            return Err(refusal_at(WarehouseFault::CodeUsed, code).into());
        }
        let others = shop.locations.len();
        if others >= MAX_LOCATIONS || others + shop.former_locations.len() >= MAX_LOCATION_CODES {
            return Err(refusal_at(WarehouseFault::TooManyLocations, code).into());
        }
        let mut now = before.clone().unwrap_or_else(|_| Location::with_code(code.clone()));
        now.name = change.name.clone().unwrap_or(now.name);
        now.priority = change.priority.unwrap_or(now.priority);
        now.sells = change.sells.unwrap_or(now.sells);
        if before.is_ok_and(|before| (before.sells == Sells::Always) != (now.sells == Sells::Always)) {
            now.updating = match check_unused(context, code) {
                Ok(()) => None,
                Err(in_use) if !context.has(Feature::ClosingLocations) => return Err(in_use.into()),
                Err(_) if now.updating.is_some() => return Err(refusal_at(WarehouseFault::LocationBusy, code).into()),
                Err(_) => Some(QuantityUpdate::new(0, context.changes.by.clone())),
            };
        }
        shop.locations.push(now);
        shop.locations.sort_by(|one, other| (one.priority, &one.code).cmp(&(other.priority, &other.code)));
    }
    // At least one location must always sell: orders for untracked items are never out of stock, so they need a
    // location to come from.
    if shop.locations.iter().all(|location| location.sells != Sells::Always) {
        return Err(refusal_at(WarehouseFault::LastLocation, code).into());
    }
    shop.locations_since.get_or_insert(context.changes.version);
    context.put_shop(shop);
    quantity_update::begin(context, code);
    Ok(Outcome::ShopChanged(context.selling.shop.clone()))
}

fn check_unused(context: &Context<'_>, code: &LocationCode) -> Result<(), Outcome> {
    let mut refusal = WarehouseRefusal::new(WarehouseFault::LocationInUse);
    refusal.location = Some(code.clone());
    if **code != *MAIN {
        let item_number = context.view.shelves.first_at(code).or_else(|| context.selling.holds.first_at(code));
        if item_number.is_none() {
            return Ok(());
        }
        refusal.item_number = if context.has(Feature::ClosingLocations) { item_number } else { None };
    }
    Err(Outcome::WarehouseRefused(refusal))
}
