//! Documents of stock and stock counts.

use catalog_model::v2::{self, WarehouseStock};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, LocationStock, StockWarning, schema};
use crate::object::{nullable, objects};

/// The stock of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Stock {
    /// The free units at locations with `sells: always`. To show customers what they can buy, use `sellable` instead.
    #[schema(value_type = schema::Number)]
    pub available: u64,
    /// The number of units that are reserved in holds.
    #[schema(value_type = schema::Number)]
    pub held: u64,
    /// `available` plus `held` plus `set_aside`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(required = true, nullable = false)]
    pub on_hand: Option<u64>,
    /// The units that are sold but not yet shipped, if the shop has shipments turned on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// The units physically in stock: `on_hand` plus `committed`, minus `promised` and `owed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// The free units at locations that are not set to `sells: always`, if the shop has locations.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_aside: Option<u64>,
    /// The item's stock at each location.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<LocationStock>,
    /// The maximum number of units per customer, if the item has a limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub per_customer: Option<u64>,
    /// In the response to a stock count: the number of holds that the count ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub ended_holds: Option<u64>,
    /// The revision that was read or written.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The assumptions that the store made because the request was ambiguous.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// The units that are sold or held but missing from stock. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// How many of the free, held and committed units have not arrived yet. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// The number of units that a new customer could buy now. It is 0 while the item is not on sale, its sale has not
    /// opened, or customers are in its waiting list. Null if the item never runs out.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub sellable: Option<Option<u64>>,
    /// The unsold units on the shelves of an untracked item. Present only if the store has recorded sales or returns of
    /// the item while it was untracked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
    /// How many of the `available` units are only promised, so that an order of them waits. Absent if there are none,
    /// and in the response to a write.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub preorder: Option<u64>,
}

impl Stock {
    /// Builds the JSON document for `stock` and `warehouse`, which were read at `revision`.
    pub fn new(stock: catalog_model::Stock, warehouse: &WarehouseStock, revision: u64) -> Self {
        let catalog_model::Stock { available, held, per_customer } = stock;
        let on_hand = available + held + warehouse.set_aside;
        // Sum per location, so that a location that owes more units than it has does not reduce the other locations'
        // stock.
        let on_shelf = |committed| match &warehouse.locations[..] {
            [] => u64::saturating_sub(on_hand + committed, warehouse.owed + warehouse.promised),
            all => all.iter().map(v2::LocationStock::on_shelf).sum(),
        };
        Self {
            owed: (warehouse.owed > 0).then_some(warehouse.owed),
            promised: (warehouse.promised > 0).then_some(warehouse.promised),
            preorder: (warehouse.preorder > 0).then_some(warehouse.preorder),
            sellable: None,
            unsold: warehouse.unsold.iter().map(|units| units.quantity).reduce(u64::saturating_add),
            available,
            held,
            on_hand: Some(on_hand),
            committed: warehouse.committed,
            on_shelf: warehouse.committed.map(on_shelf),
            set_aside: (warehouse.set_aside > 0 || !warehouse.locations.is_empty()).then_some(warehouse.set_aside),
            locations: LocationStock::all(warehouse),
            per_customer,
            ended_holds: None,
            warnings: Vec::new(),
            revision,
        }
    }
}

/// A stock count of one item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockCount {
    /// The number of units counted, including held units. Give either `on_hand` or `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_hand: Option<Integer>,
    /// The number of units counted, including held units and units that are sold but not yet shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_shelf: Option<Integer>,
    /// Applies the count only if the item's current `on_shelf` equals this number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_shelf: Option<Integer>,
    /// The location that was counted. Required if the item has units outside `main`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// Applies the count only if the item's current `on_hand` equals this number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_hand: Option<Integer>,
    /// If more units are held than were counted, ends the newest holds until the count covers the remaining holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub end_holds: Option<bool>,
    /// Why the stock was counted, for the audit log.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub reason: Option<String>,
    /// Confirms that `on_hand` leaves out the units that are sold and not shipped. Required if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_committed: Option<bool>,
    /// If the count is lower than the sold and held units, records the shortage as `owed` instead of refusing the
    /// request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub accept_shortage: Option<bool>,
    /// Applies the count whatever has happened since the units were counted. A count needs either this or a condition:
    /// `if_on_hand` for `on_hand`, and `if_on_shelf` for `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub overwrite: Option<bool>,
    /// Turns the tracking of the item's stock on, starting from this count. One request must count every location at
    /// which the item has units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub tracked: Option<bool>,
    /// Confirms that the count leaves out the sold and held units of a withdrawn item that had the same SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub without_withdrawn: Option<bool>,
}

/// Stock counts or adjustments for many items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockBatch {
    /// The counts. Each combination of item and location may appear only once.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub counts: Vec<StockRow>,
    /// If more units are held than were counted, ends the newest holds until the count covers the remaining holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub end_holds: Option<bool>,
    /// Why the stock was counted, for the audit log.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub reason: Option<String>,
    /// If the count is lower than the sold and held units, records the shortage as `owed` instead of refusing the
    /// request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub accept_shortage: Option<bool>,
    /// Sets `overwrite` for each count that has no condition.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub overwrite: Option<bool>,
}

/// A row in a batch of stock counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockRow {
    /// The item's number. Give either `item_number` or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The number of units counted, including held units. Give either `on_hand` or `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_hand: Option<Integer>,
    /// The number of units counted, including held units and units that are sold but not yet shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_shelf: Option<Integer>,
    /// Applies the count only if the item's current `on_shelf` equals this number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_shelf: Option<Integer>,
    /// The location that was counted. Required if the item has units outside `main`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// Applies the count only if the item's current `on_hand` equals this number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_hand: Option<Integer>,
    /// Adjusts the stock instead of counting it: the number of units to add, or to remove if negative.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::QuantityChange>)]
    pub add_quantity: Option<Integer>,
    /// Confirms that `on_hand` leaves out the units that are sold and not shipped. Required if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_committed: Option<bool>,
    /// If true, the units of `add_quantity` will arrive later, but can be sold now as preorders. A negative
    /// `add_quantity` then takes back promised units that are still unsold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised: Option<bool>,
    /// Whether the units of `add_quantity` are a delivery of units that were promised earlier. Required while units are
    /// promised.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arrived: Option<bool>,
    /// Applies the count whatever has happened since the units were counted. A count needs either this or a condition:
    /// `if_on_hand` for `on_hand`, and `if_on_shelf` for `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub overwrite: Option<bool>,
    /// Turns the tracking of the item's stock on, starting from this count. One request must count every location at
    /// which the item has units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub tracked: Option<bool>,
    /// Confirms that the count leaves out the sold and held units of a withdrawn item that had the same SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub without_withdrawn: Option<bool>,
}

/// The result of a batch of stock counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Counted {
    /// The number of rows in the batch.
    pub counted: u64,
    /// The number of items whose stock changed.
    pub changed: u64,
    /// The number of holds that the counts ended.
    pub ended_holds: u64,
    /// The revision of the count.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The assumptions that the store made because the request was ambiguous.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}
