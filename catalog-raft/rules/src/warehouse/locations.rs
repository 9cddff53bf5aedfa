//! The locations of a shop.

use std::sync::LazyLock;

use catalog_model::{
    ItemNumber,
    v2::{Allocation, Location, LocationCode, MAIN, Outcome, Sells, Shop, WarehouseFault, is_location_code},
};

use super::refusal_at;
use crate::units::Units;

/// The locations of a shop that has never configured any: only `main`.
static DEFAULT: LazyLock<[Location; 1]> = LazyLock::new(|| [Location::with_code(MAIN.into())]);

pub(crate) fn main() -> &'static LocationCode {
    &DEFAULT[0].code
}

/// All locations of the shop, in the order of preference for supplying an order.
pub(crate) fn locations_of(shop: &Shop) -> &[Location] {
    if shop.locations.is_empty() { &*DEFAULT } else { &shop.locations }
}

pub(crate) fn codes_of(shop: &Shop) -> Vec<LocationCode> {
    locations_of(shop).iter().map(|location| location.code.clone()).collect()
}

/// The location with this `code`, or a refusal if the code is unknown or malformed.
pub(crate) fn find<'a>(shop: &'a Shop, code: &LocationCode) -> Result<&'a Location, Outcome> {
    match locations_of(shop).iter().find(|location| location.code == *code) {
        Some(location) => Ok(location),
        None if is_location_code(code) => Err(refusal_at(WarehouseFault::NoSuchLocation, code)),
        None => Err(Outcome::Invalid),
    }
}

/// Whether the location `code` has `sells: always`, so that its units count towards an item's quantity.
pub(crate) fn is_pooled(shop: &Shop, code: &str) -> bool {
    shop.location(code).map_or(code == MAIN, |location| location.sells == Sells::Always)
}

/// Iterates over the item, location and quantity of each allocation in `from`. If `from` is empty, all of `lines` come
/// from `main`.
pub(crate) fn allocated<'a>(
    from: &'a [Allocation],
    lines: &'a Units,
) -> impl Iterator<Item = (ItemNumber, &'a LocationCode, u64)> {
    let at_main = if from.is_empty() { &lines[..] } else { &[] };
    let at_main = at_main.iter().map(|line| (line.item_number, main(), line.quantity));
    at_main.chain(from.iter().map(|units| (units.item_number, &units.location, units.quantity)))
}

/// The allocations in `from`, or, if `from` is empty, all of `lines` allocated to `main`.
pub(crate) fn or_main(from: &[Allocation], lines: &Units) -> Vec<Allocation> {
    let all = allocated(from, lines);
    all.map(|(item_number, code, quantity)| Allocation { item_number, location: code.clone(), quantity }).collect()
}

/// The location `code`, or `main` if that location has been removed. Returned units go there.
pub(crate) fn or_main_if_gone<'a>(shop: &Shop, code: &'a LocationCode) -> &'a LocationCode {
    if shop.location(code).is_some() { code } else { main() }
}
