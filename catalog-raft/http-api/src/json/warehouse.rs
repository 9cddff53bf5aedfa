//! Documents of locations, and what they and shipments add to stock and orders.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, schema};

/// To which orders a location sells. Only the units of those that sell `always` are in an item's `quantity`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Sells {
    /// To all.
    Always,
    /// To those that name it in `locations`.
    WhenNamed,
    /// To none.
    Never,
}

/// A place where stock is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Location {
    /// Never changed or reused.
    #[schema(value_type = schema::LocationCode)]
    pub code: String,
    /// For people.
    #[schema(value_type = schema::Identifier)]
    pub name: String,
    /// Orders ask the lowest first.
    pub priority: u32,
    /// To which orders it sells.
    pub sells: Sells,
    /// True while the `quantity` of some items does not reflect a change of `sells` yet. Orders already do.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub updating: Option<bool>,
}

/// All locations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LocationList {
    /// By priority, then by code.
    #[schema(min_items = 1, max_items = 100)]
    pub locations: Vec<Location>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The settings of a location. Absent fields stay as they are.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationChange {
    /// For people. That of a new location is its code by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub name: Option<String>,
    /// Orders ask the lowest first. `main` begins with 1, and a new location with 2.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 0, maximum = 1000000)]
    pub priority: Option<Integer>,
    /// A new location sells `always` by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sells: Option<Sells>,
}

/// Units at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnitsAt {
    /// The location.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// How many units.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
}

/// The stock of an item at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LocationStock {
    /// The location.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// Free units, whether the location sells them or not.
    pub available: u64,
    /// Units in holds.
    pub held: u64,
    /// `available` plus `held`.
    pub on_hand: u64,
    /// With shipments: units that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// With shipments: `on_hand` plus `committed`, without `promised` and `owed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// Units that are sold and not there, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// Those of the free, held and committed units that have not arrived, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// If the item has `unsold`: this location's part.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unsold: Option<u64>,
}

/// The part of a change that concerns one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangeAt {
    /// The location.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The change of its units on hand.
    pub on_hand_change: i64,
    /// The units that this location ships, in a shipment, its corrections and a reallocation.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub quantity: Option<u64>,
}

/// How the units of an item have changed at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShelfChange {
    /// The location.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The change of the units that are physically there.
    pub shelf_change: i64,
    /// The change of the units that are sold and not shipped.
    pub committed_change: i64,
}

/// Units of an order at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnitsToShip {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// How many units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
    /// Where they are, or left from.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
}

/// How much of an order was shipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Fulfilment {
    /// Nothing.
    Unshipped,
    /// Some units, and others are left to ship.
    PartlyShipped,
    /// Some units, and none are left to ship.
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
    /// The documents of all locations.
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
