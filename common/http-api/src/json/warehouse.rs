//! Documents of locations, and the parts of stock and order documents that describe locations and shipments.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, schema};

/// Which orders a location supplies. An item's `quantity` includes only the units at locations that sell `always`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Sells {
    /// The location supplies any order.
    Always,
    /// The location supplies only orders that name it in `locations`.
    WhenNamed,
    /// The location supplies no orders.
    Never,
}

/// A place where stock is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Location {
    /// The location's code, which is never changed or reused.
    #[schema(value_type = schema::LocationCode)]
    pub code: String,
    /// The location's display name.
    #[schema(value_type = schema::Identifier)]
    pub name: String,
    /// Orders take units from the location with the lowest priority number first.
    pub priority: u32,
    /// Which orders the location supplies.
    pub sells: Sells,
    /// True while the `quantity` of some items does not yet reflect a change of `sells`. New orders follow the change
    /// immediately.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub updating: Option<bool>,
}

/// All locations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LocationList {
    /// The locations, sorted by priority and then by code.
    #[schema(min_items = 1, max_items = 100)]
    pub locations: Vec<Location>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The settings of a location. Omitted fields are left unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationChange {
    /// The location's display name. The default for a new location is its code.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub name: Option<String>,
    /// Orders take units from the location with the lowest priority number first. The default is 1 for `main`, and 2
    /// for a new location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 0, maximum = 1000000)]
    pub priority: Option<Integer>,
    /// Which orders the location supplies. The default for a new location is `always`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sells: Option<Sells>,
}

/// Units at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnitsAt {
    /// The location's code.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The number of units.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
}

/// The stock of an item at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LocationStock {
    /// The location's code.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The free units at the location, whether or not the location sells them.
    pub available: u64,
    /// The number of units that are reserved in holds.
    pub held: u64,
    /// `available` plus `held`.
    pub on_hand: u64,
    /// The units that are sold but not yet shipped, if the shop has shipments turned on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// The units physically at the location: `on_hand` plus `committed`, minus `promised` and `owed`. Present if the
    /// shop has shipments turned on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// The units that are sold or held but missing from stock. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// How many of the free, held and committed units have not arrived yet. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// This location's share of the item's `unsold` units. Present only if the item has `unsold`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
}

/// The part of a stock movement that concerns one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangeAt {
    /// The location's code.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The change of the units on hand at the location.
    pub on_hand_change: i64,
    /// The number of units that this location ships. Present in entries for a shipment, a correction of a shipment, or
    /// a reallocation.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub quantity: Option<u64>,
}

/// How the units of an item have changed at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShelfChange {
    /// The location's code.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The change of the units that are physically at the location.
    pub shelf_change: i64,
    /// The change of the units that are sold and not shipped.
    pub committed_change: i64,
}

/// Units of an order at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnitsToShip {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The number of units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
    /// The location that has the units, or that shipped them.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
}

/// How much of an order was shipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Fulfilment {
    /// No units were shipped.
    Unshipped,
    /// Some units were shipped, and others are left to ship.
    PartlyShipped,
    /// Units were shipped, and none are left to ship.
    Shipped,
}

impl std::fmt::Display for Fulfilment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

impl From<Sells> for v2::Sells {
    fn from(sells: Sells) -> Self {
        match sells {
            Sells::Always => Self::Always,
            Sells::WhenNamed => Self::WhenNamed,
            Sells::Never => Self::Never,
        }
    }
}

impl From<v2::Sells> for Sells {
    fn from(sells: v2::Sells) -> Self {
        match sells {
            v2::Sells::Always => Self::Always,
            v2::Sells::WhenNamed => Self::WhenNamed,
            v2::Sells::Never => Self::Never,
        }
    }
}

impl From<&v2::Location> for Location {
    fn from(v2::Location { code, name, priority, sells, updating, .. }: &v2::Location) -> Self {
        Self {
            code: code.to_string(),
            name: name.to_string(),
            priority: *priority,
            sells: (*sells).into(),
            updating: updating.as_ref().map(|_| true),
        }
    }
}

impl From<&Location> for v2::Location {
    fn from(Location { code, name, priority, sells, .. }: &Location) -> Self {
        Self::new(code.as_str().into(), name.as_str().into(), *priority, (*sells).into())
    }
}

impl From<&v2::ShelfChange> for ShelfChange {
    fn from(change: &v2::ShelfChange) -> Self {
        Self {
            location: change.location.to_string(),
            shelf_change: change.shelf_change,
            committed_change: change.committed_change,
        }
    }
}

impl LocationStock {
    /// Builds one document for each location in `stock`.
    pub(super) fn all(stock: &v2::WarehouseStock) -> Vec<Self> {
        let document = |there @ &v2::LocationStock { ref location, available, held, committed, .. }| {
            let on_hand = available + held;
            let committed = stock.committed.map(|_| committed);
            let on_shelf = committed.map(|_| there.on_shelf());
            let [owed, promised] = [there.owed, there.promised].map(|units| (units > 0).then_some(units));
            let unsold = stock.unsold.iter().find(|units| units.location == *location).map(|units| units.quantity);
            let location = location.to_string();
            Self { location, available, held, on_hand, committed, on_shelf, owed, promised, unsold }
        };
        stock.locations.iter().map(document).collect()
    }
}
