//! How locations are added, changed and removed.

use catalog_model::v2::{
    Location, LocationChange, MAIN, MAX_IDENTIFIER, MAX_LOCATION_CODES, MAX_LOCATIONS, Outcome, Sells, WarehouseFault,
    is_location_code,
};

use super::{
    locations::{find, locations_of},
    refusal_at,
};
use crate::context::{Context, Stop};

pub(crate) fn change(context: &mut Context<'_>, change: &LocationChange) -> Result<Outcome, Stop> {
    let (code, mut shop) = (&change.code, context.selling.shop.clone());
    if !is_location_code(code) || change.name.as_ref().is_some_and(|name| !(1..=MAX_IDENTIFIER).contains(&name.len())) {
        return Err(Outcome::Invalid.into());
    }
    let before = find(&shop, code).cloned();
    shop.locations = locations_of(&shop).iter().filter(|other| other.code != *code).cloned().collect();
    let check_unused = || {
        let is_used = **code == *MAIN || context.selling.shelves.uses(code) || context.selling.holds.uses(code);
        if is_used { Err(refusal_at(WarehouseFault::LocationInUse, code)) } else { Ok(()) }
    };
    if change.remove {
        before?;
        check_unused()?;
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
        // It would change the quantity of every item that is there.
        if before.is_ok_and(|before| (before.sells == Sells::Always) != (now.sells == Sells::Always)) {
            check_unused()?;
        }
        shop.locations.push(now);
        shop.locations.sort_by(|one, other| (one.priority, &one.code).cmp(&(other.priority, &other.code)));
    }
    shop.locations_since.get_or_insert(context.changes.version);
    Ok(context.put_shop(shop))
}
