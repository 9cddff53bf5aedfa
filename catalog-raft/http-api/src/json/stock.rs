//! Documents of stock and stock counts.

use catalog_model::v2::{self, WarehouseStock};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, LocationStock, StockWarning, schema};
use crate::object::{nullable, objects};

/// The stock of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Stock {
    /// Free units at the locations that sell always. To publish a stock, use `sellable`.
    #[schema(value_type = schema::Number)]
    pub available: u64,
    /// Units in holds.
    #[schema(value_type = schema::Number)]
    pub held: u64,
    /// `available` plus `held` plus `set_aside`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(required = true, nullable = false)]
    pub on_hand: Option<u64>,
    /// Units that are sold and not shipped, if the shop has shipments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// `on_hand` plus `committed`, without `promised` and `owed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// Free units at locations that do not sell always, if the shop has locations.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub set_aside: Option<u64>,
    /// The stock at each of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<LocationStock>,
    /// The limit for each customer, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub per_customer: Option<u64>,
    /// After a count: how many holds it ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub ended_holds: Option<u64>,
    /// The revision that was read or written.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// What the request left open, and the store presumed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// Units that are sold and not there, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// Those of the free, held and committed units that have not arrived, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// What a stranger could buy now: 0 while the item is off sale, not open or waited for, and null if it never runs out.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub sellable: Option<Option<u64>>,
    /// For an untracked item whose sales or returns the store has followed: the units on its shelves that are not sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
}

impl Stock {
    /// The document for `stock` at `revision`.
    pub fn new(stock: catalog_model::Stock, warehouse: &WarehouseStock, revision: u64) -> Self {
        let catalog_model::Stock { available, held, per_customer } = stock;
        let on_hand = available + held + warehouse.set_aside;
        // A location that owes more than it has takes nothing from the shelves of the others.
        let on_shelf = |committed| match &warehouse.locations[..] {
            [] => u64::saturating_sub(on_hand + committed, warehouse.owed + warehouse.promised),
            all => all.iter().map(v2::LocationStock::on_shelf).sum(),
        };
        Self {
            owed: (warehouse.owed > 0).then_some(warehouse.owed),
            promised: (warehouse.promised > 0).then_some(warehouse.promised),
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

/// A count of one item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockCount {
    /// The units that were counted, including those in holds. Give either this or `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_hand: Option<Integer>,
    /// The same, including those that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_shelf: Option<Integer>,
    /// Applies the count only if the store still has this many on the shelf.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_shelf: Option<Integer>,
    /// Where they were counted. Needed if the item has units outside `main`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// Applies the count only if the store still has this many on hand.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_hand: Option<Integer>,
    /// If more units are held than were counted, ends the newest holds until the rest fit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub end_holds: Option<bool>,
    /// Why the stock was counted, for the audit log.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub reason: Option<String>,
    /// Confirms that `on_hand` leaves out the units that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_committed: Option<bool>,
    /// Records sold or held units that are not there as `owed`, instead of refusing the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub accept_shortage: Option<bool>,
}

/// Counts of many items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockBatch {
    /// Each row is for another item or location.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub counts: Vec<StockRow>,
    /// If more units are held than were counted, ends the newest holds until the rest fit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub end_holds: Option<bool>,
    /// Why the stock was counted, for the audit log.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub reason: Option<String>,
    /// Records sold or held units that are not there as `owed`, instead of refusing the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub accept_shortage: Option<bool>,
}

/// A row of a batch of counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StockRow {
    /// The item's number. Give either this or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The units that were counted, including those in holds. Give either this or `on_shelf`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_hand: Option<Integer>,
    /// The same, including those that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub on_shelf: Option<Integer>,
    /// Applies the count only if the store still has this many on the shelf.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_shelf: Option<Integer>,
    /// Where they were counted. Needed if the item has units outside `main`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// Applies the count only if the store still has this many on hand.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_on_hand: Option<Integer>,
    /// In place of a count: units that have arrived, or that have gone if it is negative.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::QuantityChange>)]
    pub add_quantity: Option<Integer>,
    /// Confirms that `on_hand` leaves out the units that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_committed: Option<bool>,
    /// The units of `add_quantity` will arrive later, and can be sold now. A negative number takes unsold ones back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised: Option<bool>,
    /// Whether the units of `add_quantity` are promised ones. Without it they are presumed to be, or with `strict_stock` it is refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arrived: Option<bool>,
}

/// The result of a batch of counts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Counted {
    /// Rows in the batch.
    pub counted: u64,
    /// Items whose stock changed.
    pub changed: u64,
    /// Holds that were ended.
    pub ended_holds: u64,
    /// The revision of the count.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// What the request left open, and the store presumed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}
