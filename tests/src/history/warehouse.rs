//! What the clerks of the warehouse did. Each has items of its own and waits for every decision, so it knows their
//! exact history.

use std::collections::BTreeMap;

use serde::Deserialize;
use uuid::Uuid;

use super::Item;

/// An item at a location.
pub type Place = (Item, String);

/// The stock of an item at a location. It is signed so that a check, not the parser, finds a negative number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
pub struct Shelf {
    pub available: i64,
    pub held: i64,
    /// Units that are sold and not shipped.
    pub committed: i64,
    #[serde(default)]
    pub owed: i64,
    #[serde(default)]
    pub promised: i64,
}

/// The stock of a clerk's items.
pub type Stocks = BTreeMap<Place, Shelf>;

/// An order or a hold that was refused for lack of units.
#[derive(Debug, Clone, Default)]
pub struct Shortage {
    pub lines: Vec<(Item, i64)>,
    /// The locations that could give them.
    pub candidates: Vec<String>,
    /// Whether the refusal says only that no single location has all.
    pub is_cannot_fill: bool,
}

/// What a request did to one line of an order, and what the response shows of that line.
#[derive(Debug, Clone, Copy, Default)]
pub struct LineEvent {
    pub order: Uuid,
    pub item: Item,
    /// The units that it sold.
    pub sold: i64,
    /// The units that it shipped.
    pub shipped: i64,
    /// The units that it took back before they were shipped.
    pub cancelled: i64,
    /// The order's units that are left to ship, and those that were shipped.
    pub shown: [i64; 2],
}

#[derive(Debug, Clone, Default)]
pub struct Step {
    /// The request and its response, for messages.
    pub what: String,
    /// The free units that it was granted.
    pub taken: Vec<(Place, i64)>,
    /// The units that really arrived or, if negative, left.
    pub carried: Vec<(Place, i64)>,
    /// An accepted count of the shelf.
    pub counted: Option<(Place, i64)>,
    pub shortage: Option<Shortage>,
    /// The lines of the order that it concerns.
    pub lines: Vec<LineEvent>,
    pub after: Stocks,
}

/// The steps of one clerk. The first adds its items.
pub type Shift = Vec<Step>;

/// Where a physical unit is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Spot {
    /// At a supplier, or lost.
    Outside,
    Shelf(&'static str),
    /// With the customer of an order.
    Customer(Uuid),
}

/// One piece of the storekeeper's work, and what the store showed afterwards.
#[derive(Debug, Clone, Default)]
pub struct Chore {
    /// Its requests and responses, for messages.
    pub what: Vec<String>,
    /// The units that were carried from one spot to another.
    pub carried: Vec<(Spot, Spot, i64)>,
    /// The units that each shelf has yet to ship, by the storekeeper's own notes.
    pub sold: BTreeMap<&'static str, i64>,
    /// The units that a supplier has promised to each.
    pub incoming: BTreeMap<&'static str, i64>,
    /// Whether the store has granted an order in it.
    pub is_granted: bool,
    /// The location that has stopped selling, if any.
    pub closed: Option<&'static str>,
    /// The item's quantity.
    pub on_sale: i64,
    pub shown: BTreeMap<String, Shelf>,
}
