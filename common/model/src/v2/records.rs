//! The arguments of actions.

use std::sync::Arc;

use super::{
    baskets::{LineReturn, LineTerms},
    locations::{LocationCode, Sourcing},
    profile::ProfilePatch,
    waiting::Wait,
};
use crate::{Buyer, GuardedLine, ItemNumber, Line, OrderId, Version, record};

record! {
    /// An item to add, or a row of an import.
    #[non_exhaustive]
    pub struct NewItem: Request {
        /// The item's number. `None` takes the next free number. In the initial load, every row must have a number. In
        /// an import, a row without a number is matched by its source id, or by its SKU if it has no source id.
        item_number: Option<ItemNumber>,
        /// The item's title.
        title: Arc<str>,
        /// The item's topic (category).
        topic: Arc<str>,
        /// The price of one unit.
        cost: u64,
        /// Units in stock.
        quantity: u64,
    }
    optional {
        /// The maximum number of units per customer. In an update, `None` keeps the current limit and `Some(None)`
        /// removes the limit.
        per_customer: Option<Option<u64>> = (tag 1, level 6),
        /// The profile (SKU, options, attributes and flags) of a new item, or the changes to an existing item's
        /// profile.
        profile: Option<Box<ProfilePatch>> = (tag 2, level 6),
        /// Keeps the title of an existing item. The row's `title` may then be empty, but a row with an empty title
        /// cannot add an item.
        keep_title: bool = (tag 3, level 6),
        /// Keeps the topic of an existing item, instead of replacing it with the row's `topic`.
        keep_topic: bool = (tag 4, level 6),
        /// Marks a row without a price: an existing item keeps its cost, and a new item is created off sale.
        keep_cost: bool = (tag 5, level 6),
        /// The new item's initial stock at distinct locations other than `main`. The location `main` gets `quantity`.
        elsewhere: Vec<(LocationCode, u64)> = (tag 6, level 7),
        /// A precondition: the import applies only if this row's item exists and still has these values.
        if_unchanged: Option<Box<ItemValues>> = (tag 7, level 10),
        /// Confirms that the initial stock leaves out the units that a withdrawn item with the same SKU still has to
        /// deliver.
        without_withdrawn: bool = (tag 8, level 12),
    }
}

record! {
    /// Changes to an item. A field that is `None` stays as it is.
    #[non_exhaustive]
    pub struct ItemPatch: Request {
        /// The item to change.
        item_number: ItemNumber,
    }
    optional {
        /// The item's new title; `None` keeps the current title.
        title: Option<Arc<str>> = (tag 1, level 1),
        /// The item's new topic (category); `None` keeps the current topic.
        topic: Option<Arc<str>> = (tag 2, level 1),
        /// The item's new unit price; `None` keeps the current price.
        cost: Option<u64> = (tag 3, level 1),
        /// The number of units to add to the stock. A negative number removes units.
        add_quantity: Option<i64> = (tag 4, level 1),
        /// A precondition: the command applies only if this is the item's current version.
        if_match: Option<Version> = (tag 5, level 1),
        /// The maximum number of units per customer; `Some(None)` removes the limit.
        per_customer: Option<Option<u64>> = (tag 6, level 4),
        /// Changes to the item's profile: its SKU, options, attributes and flags.
        profile: Option<Box<ProfilePatch>> = (tag 7, level 6),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 8, level 6),
        /// A precondition: the change applies only if the item still has these values. Unlike `if_match`, this check is
        /// not affected by sales.
        if_unchanged: Option<Box<ItemValues>> = (tag 9, level 6),
        /// The location whose stock `add_quantity` changes. By default, units are added at `main`, and removed from the
        /// one location that sells always and has any.
        location: Option<LocationCode> = (tag 10, level 7),
        /// Identifies the item by SKU instead of by number. If this is set, `item_number` is 0.
        sku: Option<Arc<str>> = (tag 11, level 7),
        /// Marks `add_quantity` as promised units, which arrive later but can be sold now as preorders. A negative
        /// `add_quantity` removes promised units.
        promised: bool = (tag 12, level 9),
        /// Whether the added units are the delivery of units that were promised (announced for preorders). Required
        /// while units are promised.
        arrived: Option<bool> = (tag 13, level 9),
        /// Allows removing promised (preorder) units that are already sold. Those units are then recorded as owed.
        accept_shortage: bool = (tag 14, level 9),
        /// Set by the compatible routes, which cannot state `arrived` or `location`. A delivery then brings the
        /// promised units, and a removal takes its units as an order would.
        #[doc(hidden)]
        may_presume: bool = (tag 15, level 12),
    }
}

record! {
    /// The values of an item that an editor last saw, as a precondition for an edit. A field that is `None` is not
    /// checked.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ItemValues: Request {}
    optional {
        /// The title that the item must still have.
        title: Option<Arc<str>> = (tag 1, level 6),
        /// The topic that the item must still have.
        topic: Option<Arc<str>> = (tag 2, level 6),
        /// The price that the item must still have.
        cost: Option<u64> = (tag 3, level 6),
        /// The per-customer limit that the item must still have; `Some(None)` expects no limit.
        per_customer: Option<Option<u64>> = (tag 4, level 6),
        /// The profile values that the item must still have, written as a patch that would change nothing.
        profile: Option<Box<ProfilePatch>> = (tag 5, level 6),
    }
}

record! {
    /// The command that permanently removes an item from the catalogue.
    #[non_exhaustive]
    pub struct Withdrawal: Request {
        /// The item to withdraw.
        item_number: ItemNumber,
        /// A precondition: the command applies only if this is the item's current version.
        if_match: Option<Version>,
    }
    optional {
        /// Releases the holds that contain the withdrawn item. Otherwise those holds can still be bought.
        end_holds: bool = (tag 1, level 6),
        /// Identifies the item by SKU instead of by number. If this is set, `item_number` is 0.
        sku: Option<Arc<str>> = (tag 2, level 7),
    }
}

record! {
    /// What a customer buys or holds.
    #[non_exhaustive]
    pub struct Purchase: Request {
        /// 1 to [`MAX_LINES`](crate::MAX_LINES) lines. Several lines for the same item are added up.
        lines: Vec<GuardedLine>,
        /// The customer's id and the order's note.
        buyer: Buyer,
    }
    optional {
        /// Additional lines that identify their items by SKU. The limit on lines applies to `lines` and `sku_lines`
        /// together.
        sku_lines: Vec<SkuLine> = (tag 1, level 6),
        /// Takes available units even if customers are waiting for them, or the item is off sale or its sale has not
        /// opened. Allowed only for orders, not for holds.
        ahead: bool = (tag 2, level 7),
        /// The locations that may supply the units; `None` uses the default locations.
        sourcing: Option<Box<Sourcing>> = (tag 3, level 7),
        /// Marks the units as shipped immediately, as in a sale at a till. Allowed only for orders, not for holds.
        shipped: bool = (tag 4, level 7),
        /// The shop's own number for the order: 1 to [`MAX_REASON`](super::MAX_REASON) characters. An erasure of
        /// personal data does not remove it.
        reference: Option<Arc<str>> = (tag 5, level 7),
        /// Custom unit prices that override the catalogue prices. The list is empty, or has one entry for each of
        /// `lines` followed by `sku_lines`. Without `line_terms`, all lines of one item must have the same price.
        unit_costs: Vec<Option<u64>> = (tag 6, level 7),
        /// The sales channel that the purchase comes from. Its code has the same syntax as a [location
        /// code](super::is_location_code).
        channel: Option<Arc<str>> = (tag 7, level 9),
        /// The ids and totals of the lines. The list is empty, or has one entry for each of `lines` followed by
        /// `sku_lines`. If it is not empty, the order gets a basket.
        line_terms: Vec<LineTerms> = (tag 8, level 10),
        /// A discount on the whole order. An order with a discount gets a basket.
        discount: Option<u64> = (tag 9, level 10),
        /// The index of each line in the shop's original request. The list is empty, or has one entry for each of
        /// `lines` followed by `sku_lines`. It only sets the order of a basket's lines, so fingerprints leave it out.
        positions: Vec<u8> = (tag 10, level 10),
    }
}

record! {
    /// The arguments for turning a hold or a waiting-list entry into an order.
    #[non_exhaustive]
    pub struct HoldPurchase: Request {
        /// The id of the hold or waiting-list entry.
        hold: OrderId,
    }
    optional {
        /// Marks the units as shipped immediately, as [`Purchase::shipped`] does.
        shipped: bool = (tag 1, level 8),
        /// With `shipped`: the locations at which the units are handed over, in order of preference. Empty for the
        /// locations of the hold.
        locations: Vec<LocationCode> = (tag 2, level 12),
    }
}

record! {
    /// The arguments for creating a hold (reservation).
    #[non_exhaustive]
    pub struct NewHold: Request {
        /// The lines to reserve, and the customer to reserve them for.
        purchase: Purchase,
        /// The duration of the hold: 1 to [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS) seconds.
        seconds: u32,
    }
    optional {
        /// An existing hold to release atomically, so that its units are available to the new hold. The existing hold
        /// is kept if the new hold is refused.
        replaces: Option<OrderId> = (tag 1, level 6),
        /// How long the hold can still be read and bought after it expires: 0 to
        /// [`MAX_GRACE_SECONDS`](super::MAX_GRACE_SECONDS) seconds. The maximum is the default.
        grace_seconds: Option<u32> = (tag 2, level 6),
        /// Joins the item's waiting list if the units are not available. The hold must have a customer and, apart
        /// from fees, exactly one item. It must not replace another hold.
        wait: Option<Wait> = (tag 3, level 6),
    }
}

record! {
    /// The arguments for returning units of an order.
    #[non_exhaustive]
    pub struct Return: Request {
        /// The id of the order.
        order: OrderId,
        /// The items and quantities to return. An empty list returns every unit that has not been returned yet.
        lines: Vec<Line>,
        /// Whether the returned units go back into stock, so that they can be sold again.
        restock: bool,
    }
    optional {
        /// Additional lines that identify their items by SKU. A SKU is looked up in the order first, and then in the
        /// current catalogue.
        sku_lines: Vec<SkuLine> = (tag 1, level 6),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// The location that receives the returned units. By default, they go back to the locations that supplied them.
        location: Option<LocationCode> = (tag 3, level 7),
        /// Returns only units that have not been shipped. If the return could mean shipped or unshipped units,
        /// this or `shipped` is required.
        unshipped: bool = (tag 4, level 7),
        /// A precondition: the return applies only if exactly this many units of the order, over all its items, have
        /// been returned so far.
        if_returned: Option<u64> = (tag 5, level 9),
        /// Additional lines to return, identified by their line ids in the order's basket.
        basket_lines: Vec<LineReturn> = (tag 6, level 10),
        /// Applies to unshipped units that are not restocked, at a location that owes units (sold, but missing). `true`
        /// treats the returned units as the missing units. `false` means that they were on the shelf, and removes them
        /// from it. Required if both are possible.
        missing: Option<bool> = (tag 7, level 11),
        /// Confirms that shipped units are returned before unshipped ones.
        shipped: bool = (tag 8, level 12),
        /// Confirms `restock`. Required to restock shipped units if a count has found a surplus since they left,
        /// because that count may have included them.
        states_restock: bool = (tag 9, level 12),
    }
}

record! {
    /// The cancellation of an order or a hold.
    #[non_exhaustive]
    pub struct Cancellation: Request {
        /// The id of the order or hold, which is also the id of the command that creates it. That command may not have
        /// arrived yet.
        order: OrderId,
    }
    optional {
        /// Cancels only if no order has been placed. A placed order stays unchanged, and the outcome is
        /// [`Outcome::OrderStands`](super::Outcome::OrderStands).
        unless_bought: bool = (tag 1, level 6),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// Whether the order's shipped units are back on the shelf. Required if the shop has shipments and units
        /// were shipped, or if a count has found a surplus since they left.
        restock_shipped: Option<bool> = (tag 3, level 8),
    }
}

record! {
    /// A stock count, which sets the units on hand: the available and the held units together.
    #[non_exhaustive]
    pub struct StockCount: Request {
        /// 1 to [`MAX_COUNT_ROWS`](super::MAX_COUNT_ROWS) rows. No two rows may have the same item and location.
        rows: Vec<CountRow>,
    }
    optional {
        /// If more units are held than were counted, releases the newest holds until the counted units cover the
        /// remaining holds.
        end_holds: bool = (tag 1, level 6),
        /// Why the stock was counted: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// Records sold or held units that the count did not find as owed, instead of refusing the count.
        accept_shortage: bool = (tag 3, level 9),
    }
}

record! {
    /// One row of a stock count: the counted units of one item.
    #[non_exhaustive]
    pub struct CountRow: Request {
        /// The number of the item.
        item_number: ItemNumber,
        /// The units that were counted.
        on_hand: u64,
    }
    optional {
        /// A precondition: the count applies only if the store has recorded exactly this many units on hand.
        if_on_hand: Option<u64> = (tag 1, level 6),
        /// Identifies the item by SKU instead of by number. If this is set, `item_number` is 0.
        sku: Option<Arc<str>> = (tag 2, level 6),
        /// The location at which the units were counted. Required if the item has units outside `main`.
        location: Option<LocationCode> = (tag 3, level 7),
        /// Whether `on_hand` counts everything physically on the shelf, including units that are sold but not shipped.
        is_shelf: bool = (tag 4, level 7),
        /// A precondition: the count applies only if the store has recorded exactly this many units on the shelf.
        if_on_shelf: Option<u64> = (tag 5, level 7),
        /// Adds this number to the stock instead of setting a total, as [`ItemPatch::add_quantity`] does. The row's
        /// `on_hand` and preconditions then do not apply.
        add_quantity: Option<i64> = (tag 6, level 7),
        /// Confirms that `on_hand` excludes the units that are sold but not shipped.
        without_committed: bool = (tag 7, level 8),
        /// Marks `add_quantity` as promised units, which arrive later but can be sold now as preorders. A negative
        /// `add_quantity` removes promised units.
        promised: bool = (tag 8, level 9),
        /// Whether the added units are the delivery of units that were promised (announced for preorders). Required
        /// while units are promised.
        arrived: Option<bool> = (tag 9, level 9),
        /// Applies the count whatever the store has recorded. A count needs this or a precondition on its figure.
        overwrite: bool = (tag 10, level 12),
        /// Turns the tracking of the item's stock on, starting from this count.
        tracked: bool = (tag 11, level 12),
        /// Confirms that the count leaves out the units that a withdrawn item with the same SKU still has to deliver.
        without_withdrawn: bool = (tag 12, level 12),
    }
}

record! {
    /// An order line that identifies its item by SKU. The SKU is resolved when the command is applied.
    #[non_exhaustive]
    pub struct SkuLine: Request {
        /// The SKU of the line's item.
        sku: Arc<str>,
        /// Number of units, at least 1.
        quantity: u64,
        /// The highest unit price that the buyer accepts. The field is ignored in a return.
        max_unit_cost: Option<u64>,
    }
    optional {}
}

record! {
    /// Erases a customer's personal data. The command lists order and hold ids, so that the customer's name is not
    /// written to the log again.
    #[non_exhaustive]
    pub struct Erasure: Request {
        /// The ids of up to [`MAX_ERASED_IDS`](super::MAX_ERASED_IDS) orders, holds and waiting-list entries. Even an
        /// empty list makes the replicas rewrite their files.
        ids: Vec<OrderId>,
    }
    optional {}
}
