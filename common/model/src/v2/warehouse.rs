//! Stock by location, shipments and transfers.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{locations::LocationCode, records::SkuLine};
use crate::{ItemNumber, Line, OrderId, Stock, record};

/// The maximum number of shipment references (tracking numbers) stored with an order. The journal keeps all of them.
pub const MAX_REFERENCES: usize = 20;

/// Units of one item at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allocation {
    /// The number of the item.
    pub item_number: ItemNumber,
    /// The code of the location.
    pub location: LocationCode,
    /// Number of units.
    pub quantity: u64,
}

record! {
    /// The command that records units of an order as shipped.
    #[non_exhaustive]
    pub struct Shipment: Request {
        /// The id of the order.
        order: OrderId,
        /// The items and quantities to ship. An empty list ships all unshipped units.
        lines: Vec<Line>,
    }
    optional {
        /// Additional lines that identify their items by SKU. A SKU is looked up in the order first, and then in the
        /// current catalogue.
        sku_lines: Vec<SkuLine> = (tag 1, level 7),
        /// The location that ships the units. Units that are committed to the order elsewhere are exchanged for
        /// available units at this location.
        location: Option<LocationCode> = (tag 2, level 7),
        /// A tracking number or the like: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reference: Option<Arc<str>> = (tag 3, level 7),
        /// Ships only units that are committed to the order at this location.
        from: Option<LocationCode> = (tag 4, level 9),
        /// Applies only if this many units of the order have been shipped so far.
        if_shipped: Option<u64> = (tag 5, level 10),
    }
}

record! {
    /// The command that moves units which are neither held nor sold from one location to another.
    #[non_exhaustive]
    pub struct Transfer: Request {
        /// The location that the units are taken from.
        from: LocationCode,
        /// The location that receives the units.
        to: LocationCode,
        /// The items and quantities to move. Together with `sku_lines`, there must be 1 to
        /// [`MAX_LINES`](crate::MAX_LINES) lines.
        lines: Vec<Line>,
    }
    optional {
        /// Additional lines that identify their items by SKU.
        sku_lines: Vec<SkuLine> = (tag 1, level 7),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 7),
    }
}

record! {
    /// What a transfer has moved.
    #[non_exhaustive]
    pub struct Transferred: Response {
        /// The units that were moved: one line for each item, sorted by item.
        lines: Vec<Line>,
    }
    optional {}
}

record! {
    /// The shipping status of an order: its shipped and unshipped units, and its shipments.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Shipping: Response {
        /// The units that were shipped, including units that were returned later. Sorted by item.
        shipped: Vec<Line>,
        /// The units that are left to ship, sorted by item.
        to_ship: Vec<Allocation>,
    }
    optional {
        /// The last [`MAX_REFERENCES`] references (tracking numbers) of the order's shipments.
        references: Vec<Arc<str>> = (tag 1, level 7),
        /// The order's last [`MAX_SHIPMENTS`] shipments, oldest first.
        shipments: Vec<ShipmentRecord> = (tag 2, level 8),
        /// The number of shipped units that the order's cancellation restocked without a confirmation that they had
        /// come back.
        presumed_back: u64 = (tag 3, level 8),
        /// The units of `to_ship` that their location's shelf lacks, after older orders have taken their share. Only
        /// reads fill in this field.
        waiting_for: Vec<Allocation> = (tag 4, level 10),
        /// The units of `shipped` that needed no physical shipping, such as postage. Sorted by item.
        without_shipping: Vec<Line> = (tag 5, level 11),
        /// Whether the order also has, or had, units that need physical shipping. Only meaningful if `without_shipping`
        /// is not empty.
        has_other_units: bool = (tag 6, level 11),
    }
}

/// How much of an order was shipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Fulfilment {
    /// No units have been shipped. As a query filter, this value matches every order that has units left to ship.
    Unshipped,
    /// Some units have been shipped, and other units are left to ship.
    PartlyShipped,
    /// Units have been shipped, and no units are left to ship.
    Shipped,
}

impl Shipping {
    /// How much of the order has been shipped. Units that need no shipping count only if the order has no other units.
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
        /// The code of the location.
        location: LocationCode,
        /// The units that are neither held nor sold, whether or not the location sells them.
        available: u64,
        /// The units that are reserved in holds.
        held: u64,
        /// Units that are sold and not shipped.
        committed: u64,
    }
    optional {
        /// Owed units: sold, but missing from the stock.
        owed: u64 = (tag 1, level 9),
        /// Promised units: counted as available, held or sold, although they have not arrived yet.
        promised: u64 = (tag 2, level 9),
    }
}

impl LocationStock {
    /// The units that a physical count at this location should find. The result is clamped to 0, because a sales
    /// channel can ship more units than the store had recorded.
    pub fn on_shelf(&self) -> u64 {
        (self.available + self.held + self.committed).saturating_sub(self.promised + self.owed)
    }
}

record! {
    /// The stock figures of an item that exist only with shipments or locations. They supplement the item's [`Stock`].
    #[derive(Default)]
    #[non_exhaustive]
    pub struct WarehouseStock: Response {}
    optional {
        /// Units that are sold and not shipped, if the shop has shipments.
        committed: Option<u64> = (tag 1, level 7),
        /// Unsold, unreserved units that the item's `quantity` excludes, because their locations do not sell to all
        /// orders.
        set_aside: u64 = (tag 2, level 7),
        /// The item's stock at each location. Empty if the shop uses no locations.
        locations: Vec<LocationStock> = (tag 3, level 7),
        /// Owed units: sold, but missing from the stock.
        owed: u64 = (tag 4, level 9),
        /// Promised units: counted as available, held or sold, although they have not arrived yet.
        promised: u64 = (tag 5, level 9),
        /// The unsold units at each location, for an untracked item whose sales or returns the store has recorded.
        /// Empty if they equal the item's available units. Only reads fill in this field.
        unsold: Vec<Allocation> = (tag 6, level 11),
        /// How many units of the item's `quantity` are only promised. For a kit, the kits that need a promised part.
        /// Only reads fill in this field.
        preorder: u64 = (tag 7, level 12),
    }
}

record! {
    /// The result of a stock count of one location or of the physical shelf. It extends
    /// [`Outcome::Counted`](super::Outcome::Counted).
    #[non_exhaustive]
    pub struct WarehouseCount: Response {
        /// The number of rows in the stock count.
        counted: u64,
        /// The number of counted rows that changed the units on hand.
        changed: u64,
        /// The number of holds that the stock count released.
        ended_holds: u64,
        /// The stock, after the count, of the item in the count's first row.
        stock: Stock,
        /// The stock by location and the committed units, after the count, of the item in the count's first row.
        warehouse: WarehouseStock,
    }
    optional {}
}

/// Why a command that involves stock locations or shipments was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WarehouseFault {
    /// The location does not exist.
    NoSuchLocation,
    /// The location code cannot be reused: it belonged to a location that was removed.
    CodeUsed,
    /// The shop has reached the maximum number of locations, or of location codes ever used.
    TooManyLocations,
    /// The location cannot be removed, because it still has units or is [`MAIN`](super::MAIN). The refusal may name one
    /// of the items at the location.
    LocationInUse,
    /// The order names a location that is set to supply no orders.
    NeverSells,
    /// A stock count must name a location, because the item has units outside [`MAIN`](super::MAIN). So must a removal
    /// of units that several shelves could supply.
    LocationNeeded,
    /// The order must not be split, and no single location can supply all of it. The refusal names an item of which the
    /// first location does not have the requested `units`.
    CannotFill,
    /// The command removes more units than the location has available. The refusal's `units` is the number available.
    BelowZero,
    /// The count found fewer units than are reserved in holds. The refusal's `on_hand` is the count, and `units` is the
    /// number held.
    BelowHeld,
    /// The shelf count found fewer units than are sold and unshipped. The refusal's `on_shelf` is the count, and
    /// `units` is the number sold and unshipped.
    BelowCommitted,
    /// The stock count's precondition failed. The refusal's `on_hand` and `on_shelf` are the store's current figures.
    StockChanged,
    /// The command names more units than the order has left to ship. The refusal's `units` is the number left.
    NotLeftToShip,
    /// The command needs shipment tracking, which the shop has turned off.
    ShipmentsOff,
    /// Shipment tracking cannot be turned off while units are sold and unshipped. The refusal's `units` is their
    /// number.
    UnitsCommitted,
    /// The order has no shipment with the given id, or that shipment is too old to be stored with the order.
    NoSuchShipment,
    /// The shipment cannot be cancelled, because units were returned. The refusal's `units` is the number of the item's
    /// units that the customer still has.
    ShipmentReturned,
    /// A stock count does not specify whether it includes the sold but unshipped units, whose number is the refusal's
    /// `units`.
    CountUnclear,
    /// A cancellation does not specify whether the shipped units have come back. The refusal's `units` is their number.
    CancellationUnclear,
    /// The location cannot be changed yet, because the items' quantities are still being updated after its last change.
    LocationBusy,
    /// The change would leave the shop without a location that sells to all orders.
    LastLocation,
    /// The command needs more units than are physically on the shelf, because the rest are promised or owed. The
    /// refusal's `units` is the number on the shelf.
    NotOnShelf,
    /// The command names more promised (preorder) units than exist. The refusal's `units` is the number promised.
    BelowPromised,
    /// The promised (preorder) units cannot be removed, because some are sold or held. The refusal's `units` is the
    /// number that can be removed.
    PromiseSold,
    /// Units can be promised (announced for preorders) only if the shop tracks shipments, and the item is tracked and
    /// requires shipping.
    CannotPromise,
    /// Shipments, stock tracking or the item's need for shipping cannot be turned off while units are promised for
    /// preorders. The refusal's `units` is their number.
    UnitsPromised,
    /// A delivery does not specify whether it consists of the promised (preorder) units, whose number is the refusal's
    /// `units`.
    DeliveryUnclear,
    /// A count of the units on hand does not specify whether it includes the promised (preorder) units, whose number is
    /// the refusal's `units`.
    CountWithPromise,
    /// The order's returned quantity differs from the return's `if_returned`. The refusal's `units` is the actual
    /// quantity.
    ReturnsChanged,
    /// A sales channel reported a version of an order that the store already has with different content. The refusal's
    /// `units` is that version number.
    VersionConflict,
    /// A sales channel reported an order in a different currency than the stored order has.
    OtherCurrency,
    /// The order was reported by a sales channel, so only a report from that channel can return its units.
    OrderOfChannel,
    /// The order's shipped quantity differs from the shipment's `if_shipped`. The refusal's `units` is the actual
    /// quantity.
    ShipmentsChanged,
    /// A return does not specify whether it means shipped or unshipped units. The refusal's `units` is the number that
    /// could be shipped ones.
    ReturnUnclear,
    /// A write-off does not specify whether its units are missing or damaged. The refusal's `units` is the number that
    /// the location owes.
    LossUnclear,
    /// Tracking cannot start without a count of the item, or of the refusal's `location`, because the store has not
    /// followed its units.
    CountNeeded,
    /// Shipped units would return to the shelf, but a count at the refusal's `location` may have included them. The
    /// refusal's `units` is their number.
    CountedSince,
    /// New or counted stock may include the units that a withdrawn item with the same SKU still has to deliver. The
    /// refusal names that item, and `units` is their number.
    WithdrawnCommitted,
    /// A sale that is handed over at once names no location, and the item is on several shelves.
    LocationUnclear,
    /// A stock count has neither a precondition on its figure nor `overwrite`. The refusal's `on_hand` and `on_shelf`
    /// are the store's current figures.
    ConditionNeeded,
    /// The refusal of ambiguous requests cannot be turned off.
    AlwaysStrict,
}

record! {
    /// A refusal because of locations or shipments.
    #[non_exhaustive]
    pub struct WarehouseRefusal: Response {
        /// The reason for the refusal.
        fault: WarehouseFault,
    }
    optional {
        /// The location that caused the refusal.
        location: Option<LocationCode> = (tag 1, level 7),
        /// The item that caused the refusal.
        item_number: Option<ItemNumber> = (tag 2, level 7),
        /// A number of units, or an order's version for a version conflict. Each [`WarehouseFault`] documents what the
        /// number means.
        units: u64 = (tag 3, level 7),
        /// The counted or recorded units on hand, if a stock count was refused. Each [`WarehouseFault`] documents which
        /// it is.
        on_hand: u64 = (tag 4, level 7),
        /// The counted or recorded units on the shelf, if a stock count was refused. Each [`WarehouseFault`] documents
        /// which it is.
        on_shelf: u64 = (tag 5, level 7),
        /// Whether the order that the refused command refers to is cancelled.
        is_cancelled: bool = (tag 6, level 8),
    }
}

/// The maximum number of recent shipments stored with an order. The journal keeps all shipments.
pub const MAX_SHIPMENTS: usize = 100;
/// The maximum total number of lines in the shipments stored with an order. The newest shipment is kept even if it
/// alone has more lines.
pub const MAX_SHIPMENT_LINES: usize = 1_000;

record! {
    /// One recorded shipment of an order: units that were shipped together.
    #[non_exhaustive]
    pub struct ShipmentRecord: Response {
        /// The shipment's number within its order, from 1.
        id: u64,
        /// The shipped units and the locations that shipped them, sorted by item.
        lines: Vec<Allocation>,
    }
    optional {
        /// When the units were shipped, in milliseconds since the Unix epoch. `None` for the single record that
        /// combines everything shipped below feature level 8.
        time_ms: Option<u64> = (tag 1, level 8),
        /// A tracking number or the like.
        reference: Option<Arc<str>> = (tag 2, level 8),
        /// Whether the shipment was cancelled, so that its units do not count as shipped.
        cancelled: bool = (tag 3, level 8),
    }
}
