//! Locations and shipments: where units are, which of them an order gets, and when they leave.

pub(crate) mod allocation;
pub(crate) mod balances;
pub(crate) mod corrections;
pub(crate) mod deliveries;
pub(crate) mod location_rules;
pub(crate) mod locations;
mod preorders;
pub(crate) mod quantity_update;
pub(crate) mod shelves;
pub(crate) mod shipment_records;
pub(crate) mod shipments;
pub(crate) mod shortages;
pub(crate) mod sources;
pub(crate) mod transfers;

use catalog_model::{
    ItemNumber,
    v2::{LocationCode, Outcome, WarehouseFault, WarehouseRefusal},
};

/// A refusal that concerns a location.
pub(crate) fn refusal_at(fault: WarehouseFault, location: &LocationCode) -> Outcome {
    let mut refusal = WarehouseRefusal::new(fault);
    refusal.location = Some(location.clone());
    Outcome::WarehouseRefused(refusal)
}

/// A refusal that concerns some units of an item.
pub(crate) fn refusal_of_units(
    fault: WarehouseFault,
    item_number: ItemNumber,
    location: Option<&LocationCode>,
    units: u64,
) -> WarehouseRefusal {
    let mut refusal = WarehouseRefusal::new(fault);
    refusal.item_number = Some(item_number);
    refusal.location = location.cloned();
    refusal.units = units;
    refusal
}
