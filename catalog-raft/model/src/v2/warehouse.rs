//! Stock by location, shipments and transfers.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{locations::LocationCode, records::SkuLine};
use crate::{ItemNumber, Line, OrderId, Stock, record};

/// How many references of its shipments an order keeps. The journal has all.
pub const MAX_REFERENCES: usize = 20;

/// Units of one item at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allocation {
    /// The item.
    pub item_number: ItemNumber,
    /// The location.
    pub location: LocationCode,
    /// Number of units.
    pub quantity: u64,
}

record! {
    /// Units of an order that leave the shop.
    #[non_exhaustive]
    pub struct Shipment: Request {
        /// The order.
        order: OrderId,
        /// The units; without lines, all that are left to ship.
        lines: Vec<Line>,
    }
    optional {
        /// More lines, by the SKUs that the order has, or else by those of today.
        sku_lines: Vec<SkuLine> = (tag 1, level 7),
        /// Where they leave from. Units that are committed elsewhere are exchanged for free ones there.
        location: Option<LocationCode> = (tag 2, level 7),
        /// A tracking number or the like: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reference: Option<Arc<str>> = (tag 3, level 7),
        /// Only units that are committed here.
        from: Option<LocationCode> = (tag 4, level 9),
        /// Applies only if this many units of the order have been shipped so far.
        if_shipped: Option<u64> = (tag 5, level 10),
    }
}

record! {
    /// Free units that move from one location to another.
    #[non_exhaustive]
    pub struct Transfer: Request {
        /// Where they are.
        from: LocationCode,
        /// Where they go.
        to: LocationCode,
        /// 1 to [`MAX_LINES`](crate::MAX_LINES) lines, together with those by SKU.
        lines: Vec<Line>,
    }
    optional {
        /// More lines, by SKU.
        sku_lines: Vec<SkuLine> = (tag 1, level 7),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 7),
    }
}

record! {
    /// What a transfer has moved.
    #[non_exhaustive]
    pub struct Transferred: Response {
        /// One line for each item, sorted by item.
        lines: Vec<Line>,
    }
    optional {}
}

record! {
    /// How far the units of an order have left the shop.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Shipping: Response {
        /// The units that were shipped, also if they came back. Sorted by item.
        shipped: Vec<Line>,
        /// The units that are left to ship, sorted by item.
        to_ship: Vec<Allocation>,
    }
    optional {
        /// The last [`MAX_REFERENCES`] references of its shipments.
        references: Vec<Arc<str>> = (tag 1, level 7),
        /// Its last [`MAX_SHIPMENTS`] shipments, oldest first.
        shipments: Vec<ShipmentRecord> = (tag 2, level 8),
        /// Shipped units that its cancellation restocked without being told that they are back.
        presumed_back: u64 = (tag 3, level 8),
        /// Those of `to_ship` that are not on their shelf, once older orders have theirs. Only a read fills this in.
        waiting_for: Vec<Allocation> = (tag 4, level 10),
        /// Those of `shipped` that needed no shipping, such as postage. Sorted by item.
        without_shipping: Vec<Line> = (tag 5, level 11),
        /// With `without_shipping`: whether the order also has, or had, units that need shipping.
        has_other_units: bool = (tag 6, level 11),
    }
}

/// How much of an order was shipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Fulfilment {
    /// Nothing. As a filter: all orders with something left to ship.
    Unshipped,
    /// Some units, and others are left to ship.
    PartlyShipped,
    /// Some units, and none are left to ship.
    Shipped,
}

impl Shipping {
    /// How much was shipped. Units that need no shipping count only if the order has no others.
    pub fn fulfilment(&self) -> Fulfilment {
        let nothing_has_left =
            self.shipped.is_empty() || (self.has_other_units && self.shipped == self.without_shipping);
        match (nothing_has_left, self.to_ship.is_empty()) {
            (true, _) => Fulfilment::Unshipped,
            (false, false) => Fulfilment::PartlyShipped,
            (false, true) => Fulfilment::Shipped,
        }
    }
}

record! {
    /// The stock of an item at one location.
    #[non_exhaustive]
    pub struct LocationStock: Response {
        /// The location.
        location: LocationCode,
        /// Free units, whether the location sells them or not.
        available: u64,
        /// Units in holds.
        held: u64,
        /// Units that are sold and not shipped.
        committed: u64,
    }
    optional {
        /// Units that are sold and not there.
        owed: u64 = (tag 1, level 9),
        /// Those of the free, held and committed units that have not arrived yet.
        promised: u64 = (tag 2, level 9),
    }
}

impl LocationStock {
    /// The units that a count of the shelf should find. A channel can ship more than the store knew of, so it stops at 0.
    pub fn on_shelf(&self) -> u64 {
        (self.available + self.held + self.committed).saturating_sub(self.promised + self.owed)
    }
}

record! {
    /// What shipments and locations add to the [`Stock`] of an item.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct WarehouseStock: Response {}
    optional {
        /// Units that are sold and not shipped, if the shop has shipments.
        committed: Option<u64> = (tag 1, level 7),
        /// Free units that are not in the item's quantity.
        set_aside: u64 = (tag 2, level 7),
        /// All locations, if the shop uses any.
        locations: Vec<LocationStock> = (tag 3, level 7),
        /// Units that are sold and not there.
        owed: u64 = (tag 4, level 9),
        /// Those of the free, held and committed units that have not arrived yet.
        promised: u64 = (tag 5, level 9),
        /// For an untracked item whose sales or returns the store has followed: the units on each shelf that are not
        /// sold. Empty if these are its free units. Only a read fills this in.
        unsold: Vec<Allocation> = (tag 6, level 11),
    }
}

record! {
    /// As [`Outcome::Counted`](super::Outcome::Counted), for a count of a location or of the shelf.
    #[non_exhaustive]
    pub struct WarehouseCount: Response {
        /// Rows that were counted.
        counted: u64,
        /// Those whose units on hand changed.
        changed: u64,
        /// Holds that the count released.
        ended_holds: u64,
        /// The stock of the first row's item afterwards.
        stock: Stock,
        /// The rest of that.
        warehouse: WarehouseStock,
    }
    optional {}
}

/// Why a command does not fit the locations or the shipments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WarehouseFault {
    /// The location does not exist.
    NoSuchLocation,
    /// The code belonged to a location that was removed.
    CodeUsed,
    /// There are as many locations as there can be, or were as many codes.
    TooManyLocations,
    /// The location has units, such as those of the item, or is [`MAIN`](super::MAIN).
    LocationInUse,
    /// An order names a location that never sells.
    NeverSells,
    /// A count names no location, and the item has units outside [`MAIN`](super::MAIN).
    LocationNeeded,
    /// No single location has the whole order. The first one lacks `units` of the item.
    CannotFill,
    /// The location has only `units` free units.
    BelowZero,
    /// `on_hand` units were counted, and `units` are held.
    BelowHeld,
    /// `on_shelf` units were counted, and `units` are committed.
    BelowCommitted,
    /// The store has `on_hand` and `on_shelf`, which is not what the count expects.
    StockChanged,
    /// Only `units` of the order are left to ship.
    NotLeftToShip,
    /// The shop has no shipments.
    ShipmentsOff,
    /// Shipments cannot be turned off while `units` are committed.
    UnitsCommitted,
    /// The order has no such shipment, or no longer keeps it.
    NoSuchShipment,
    /// The shipment cannot be cancelled: only `units` of the item are still with the customer.
    ShipmentReturned,
    /// With [`Shop::strict_stock`](super::Shop::strict_stock): a count does not say whether it includes `units` committed ones.
    CountUnclear,
    /// With that setting: a cancellation does not say whether `units` shipped ones are back.
    CancellationUnclear,
    /// The quantities of items do not reflect the location's last change yet.
    LocationBusy,
    /// No other location sells always.
    LastLocation,
    /// Only `units` are on the shelf. The others are promised or owed.
    NotOnShelf,
    /// Only `units` are promised.
    BelowPromised,
    /// Only `units` of the promised ones are neither sold nor held.
    PromiseSold,
    /// A promise needs shipments, and a tracked item that requires shipping.
    CannotPromise,
    /// The change would end one of those conditions while `units` are promised.
    UnitsPromised,
    /// With [`Shop::strict_stock`](super::Shop::strict_stock): a delivery does not say whether it is of the `units` promised ones.
    DeliveryUnclear,
    /// A count of the units on hand does not say whether it includes `units` promised ones.
    CountWithPromise,
    /// `units` of the order have been taken back, which is not what the return expects.
    ReturnsChanged,
    /// The store has version `units` of the channel's order, with other content.
    VersionConflict,
    /// The channel's order is recorded in another currency.
    OtherCurrency,
    /// Only its channel can take back units of the order.
    OrderOfChannel,
    /// `units` of the order have been shipped, which is not what the shipment expects.
    ShipmentsChanged,
}

record! {
    /// A refusal because of locations or shipments.
    #[non_exhaustive]
    pub struct WarehouseRefusal: Response {
        /// Why.
        fault: WarehouseFault,
    }
    optional {
        /// The location concerned.
        location: Option<LocationCode> = (tag 1, level 7),
        /// The item concerned.
        item_number: Option<ItemNumber> = (tag 2, level 7),
        /// See the fault.
        units: u64 = (tag 3, level 7),
        /// See the fault.
        on_hand: u64 = (tag 4, level 7),
        /// See the fault.
        on_shelf: u64 = (tag 5, level 7),
        /// Whether the order concerned is cancelled.
        is_cancelled: bool = (tag 6, level 8),
    }
}

/// How many of its last shipments an order keeps. The journal has all.
pub const MAX_SHIPMENTS: usize = 100;
/// How many lines those have together, unless the last one alone has more.
pub const MAX_SHIPMENT_LINES: usize = 1_000;

record! {
    /// Units of an order that left together.
    #[non_exhaustive]
    pub struct ShipmentRecord: Response {
        /// Its number in the order, from 1.
        id: u64,
        /// The units and where they left from, sorted by item.
        lines: Vec<Allocation>,
    }
    optional {
        /// In milliseconds since the Unix epoch. The one record of all that left below level 8 has no time.
        time_ms: Option<u64> = (tag 1, level 8),
        /// A tracking number or the like.
        reference: Option<Arc<str>> = (tag 2, level 8),
        /// Whether it was cancelled, so that its units do not count as shipped.
        cancelled: bool = (tag 3, level 8),
    }
}
