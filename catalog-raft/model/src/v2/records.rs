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
        /// Its number. `None` takes the next free one. A row of a load must have a number; one of an import is matched by its
        /// source id then, or, without that, by its SKU.
        item_number: Option<ItemNumber>,
        /// Its title.
        title: Arc<str>,
        /// Its topic.
        topic: Arc<str>,
        /// The price of one unit.
        cost: u64,
        /// Units in stock.
        quantity: u64,
    }
    optional {
        /// The most units for one customer. In an update, `None` leaves the limit alone and `Some(None)` removes it.
        per_customer: Option<Option<u64>> = (tag 1, level 6),
        /// Its profile, or the changes to that of the existing item.
        profile: Option<Box<ProfilePatch>> = (tag 2, level 6),
        /// An update leaves the title alone. It may be empty then, and such a row cannot add an item.
        keep_title: bool = (tag 3, level 6),
        /// An update leaves the topic alone.
        keep_topic: bool = (tag 4, level 6),
        /// The row has no price: an update leaves the cost alone, and a new item is not on sale.
        keep_cost: bool = (tag 5, level 6),
        /// The units of a new item at distinct locations besides main, which gets `quantity`.
        elsewhere: Vec<(LocationCode, u64)> = (tag 6, level 7),
        /// The import applies only if this row's item exists, and still has these values.
        if_unchanged: Option<Box<ItemValues>> = (tag 7, level 10),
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
        /// New title.
        title: Option<Arc<str>> = (tag 1, level 1),
        /// New topic.
        topic: Option<Arc<str>> = (tag 2, level 1),
        /// New cost.
        cost: Option<u64> = (tag 3, level 1),
        /// How much to add to the stock; negative to take away.
        add_quantity: Option<i64> = (tag 4, level 1),
        /// Applies only if this is the item's last change.
        if_match: Option<Version> = (tag 5, level 1),
        /// The most units for one customer; `Some(None)` removes the limit.
        per_customer: Option<Option<u64>> = (tag 6, level 4),
        /// Changes to its profile.
        profile: Option<Box<ProfilePatch>> = (tag 7, level 6),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 8, level 6),
        /// Applies only if the item still has these values. Unlike `if_match`, it ignores sales.
        if_unchanged: Option<Box<ItemValues>> = (tag 9, level 6),
        /// Where `add_quantity` applies. Without it, units come to main, and go as they would for an order.
        location: Option<LocationCode> = (tag 10, level 7),
        /// Names the item in place of `item_number`, which is 0 then.
        sku: Option<Arc<str>> = (tag 11, level 7),
        /// The units of `add_quantity` will arrive later, and can be sold now. A negative number takes such units back.
        promised: bool = (tag 12, level 9),
        /// Whether a delivery consists of promised units. `None` presumes so, unless the shop is strict.
        arrived: Option<bool> = (tag 13, level 9),
        /// Takes a promise back although its units are sold. They are owed then.
        accept_shortage: bool = (tag 14, level 9),
    }
}

record! {
    /// What an editor has seen of an item. A field that is `None` may have any value.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ItemValues: Request {}
    optional {
        /// Its title.
        title: Option<Arc<str>> = (tag 1, level 6),
        /// Its topic.
        topic: Option<Arc<str>> = (tag 2, level 6),
        /// Its cost.
        cost: Option<u64> = (tag 3, level 6),
        /// Its limit for each customer.
        per_customer: Option<Option<u64>> = (tag 4, level 6),
        /// A patch that would leave its profile as it is.
        profile: Option<Box<ProfilePatch>> = (tag 5, level 6),
    }
}

record! {
    /// The withdrawal of an item.
    #[non_exhaustive]
    pub struct Withdrawal: Request {
        /// The item to withdraw.
        item_number: ItemNumber,
        /// Applies only if this is the item's last change.
        if_match: Option<Version>,
    }
    optional {
        /// Releases the holds that have the item. Otherwise they can still be bought.
        end_holds: bool = (tag 1, level 6),
        /// Names the item in place of `item_number`, which is 0 then.
        sku: Option<Arc<str>> = (tag 2, level 7),
    }
}

record! {
    /// What a customer buys or holds.
    #[non_exhaustive]
    pub struct Purchase: Request {
        /// 1 to [`MAX_LINES`](crate::MAX_LINES) lines. Several for one item are added up.
        lines: Vec<GuardedLine>,
        /// Who buys, and a note.
        buyer: Buyer,
    }
    optional {
        /// More lines, which name their items by SKU. The limit on lines is for both lists together.
        sku_lines: Vec<SkuLine> = (tag 1, level 6),
        /// Takes free units although others wait for them, or the item is paused or not open yet. Only for orders.
        ahead: bool = (tag 2, level 7),
        /// Where its units may come from, unless that is the default.
        sourcing: Option<Box<Sourcing>> = (tag 3, level 7),
        /// Its units leave at once, as at a till, so none are committed. Only for orders.
        shipped: bool = (tag 4, level 7),
        /// The shop's own number for the order: 1 to [`MAX_REASON`](super::MAX_REASON) characters. Erasure keeps it.
        reference: Option<Arc<str>> = (tag 5, level 7),
        /// Empty, or for each of `lines` and then `sku_lines` the price that replaces the item's. Without
        /// `line_terms`, lines of one item must agree.
        unit_costs: Vec<Option<u64>> = (tag 6, level 7),
        /// The channel that it comes from, in the form of a [location's code](super::is_location_code).
        channel: Option<Arc<str>> = (tag 7, level 9),
        /// Empty, or one for each of `lines` and then `sku_lines`. With them, the order has a basket.
        line_terms: Vec<LineTerms> = (tag 8, level 10),
        /// An amount off the whole order, which then has a basket.
        discount: Option<u64> = (tag 9, level 10),
        /// Empty, or for each of `lines` and then `sku_lines` its position in the shop's request, from 0. It only
        /// orders the lines of a basket, so a sender can drop it for a store below level 10.
        positions: Vec<u8> = (tag 10, level 10),
    }
}

record! {
    /// A hold, or a place in a waiting list, to make an order of.
    #[non_exhaustive]
    pub struct HoldPurchase: Request {
        /// The hold or place.
        hold: OrderId,
    }
    optional {
        /// See [`Purchase::shipped`].
        shipped: bool = (tag 1, level 8),
    }
}

record! {
    /// A hold to make.
    #[non_exhaustive]
    pub struct NewHold: Request {
        /// What to hold, and for whom.
        purchase: Purchase,
        /// For how long: 1 to [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS).
        seconds: u32,
    }
    optional {
        /// A hold that is released in the same step, so that its units count as available. It stays if the new one is refused.
        replaces: Option<OrderId> = (tag 1, level 6),
        /// How long the hold is remembered after its end: 0 to [`MAX_GRACE_SECONDS`](super::MAX_GRACE_SECONDS), the default.
        grace_seconds: Option<u32> = (tag 2, level 6),
        /// Joins the item's waiting list if the units are not free. It needs one item and a customer, and replaces nothing.
        wait: Option<Wait> = (tag 3, level 6),
    }
}

record! {
    /// Units of an order to take back.
    #[non_exhaustive]
    pub struct Return: Request {
        /// The order.
        order: OrderId,
        /// The units; without lines, all that are left.
        lines: Vec<Line>,
        /// Whether they can be sold again.
        restock: bool,
    }
    optional {
        /// More lines, by the SKUs that the order has, or else by those of today.
        sku_lines: Vec<SkuLine> = (tag 1, level 6),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// Where they go. Without it, where they came from.
        location: Option<LocationCode> = (tag 3, level 7),
        /// Takes only units that were not shipped. Otherwise shipped ones come first.
        unshipped: bool = (tag 4, level 7),
        /// Applies only if so many units of the order, of all its items, have been taken back.
        if_returned: Option<u64> = (tag 5, level 9),
        /// More lines, by their ids in the order's basket.
        basket_lines: Vec<LineReturn> = (tag 6, level 10),
        /// For unshipped units that are not restocked while their location owes some: whether they are the missing
        /// ones. If not, they were on the shelf, and leave it. `None` presumes that they are missing.
        missing: Option<bool> = (tag 7, level 11),
    }
}

record! {
    /// The cancellation of an order or a hold.
    #[non_exhaustive]
    pub struct Cancellation: Request {
        /// The order or hold, or the id of a command that was to make it.
        order: OrderId,
    }
    optional {
        /// Leaves a placed order alone, with [`Outcome::OrderStands`](super::Outcome::OrderStands).
        unless_bought: bool = (tag 1, level 6),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// Whether units that were shipped are back on the shelf. `None` presumes that they are, unless the shop is strict.
        restock_shipped: Option<bool> = (tag 3, level 8),
    }
}

record! {
    /// A count of the units on hand, which are the available and the held ones together.
    #[non_exhaustive]
    pub struct StockCount: Request {
        /// 1 to [`MAX_COUNT_ROWS`](super::MAX_COUNT_ROWS) rows, each for another item or location.
        rows: Vec<CountRow>,
    }
    optional {
        /// Where more units are held than were counted, releases the newest holds until the rest fits.
        end_holds: bool = (tag 1, level 6),
        /// Why the stock was counted: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// Records sold or held units that are not there as owed, instead of refusing the count.
        accept_shortage: bool = (tag 3, level 9),
    }
}

record! {
    /// The count of one item.
    #[non_exhaustive]
    pub struct CountRow: Request {
        /// The item.
        item_number: ItemNumber,
        /// The units that were counted.
        on_hand: u64,
    }
    optional {
        /// Applies only if the store has this many on hand.
        if_on_hand: Option<u64> = (tag 1, level 6),
        /// Names the item in place of `item_number`, which is 0 then.
        sku: Option<Arc<str>> = (tag 2, level 6),
        /// Where they were counted. It is needed if the item has units outside main.
        location: Option<LocationCode> = (tag 3, level 7),
        /// Whether `on_hand` is a count of the shelf, which includes committed units.
        is_shelf: bool = (tag 4, level 7),
        /// Applies only if the store has this many on the shelf.
        if_on_shelf: Option<u64> = (tag 5, level 7),
        /// Adds this to the stock, as [`ItemPatch::add_quantity`] does. `on_hand` and the conditions do not apply then.
        add_quantity: Option<i64> = (tag 6, level 7),
        /// Confirms that `on_hand` leaves out the committed units.
        without_committed: bool = (tag 7, level 8),
        /// The units of `add_quantity` will arrive later, and can be sold now. A negative number takes such units back.
        promised: bool = (tag 8, level 9),
        /// Whether a delivery consists of promised units. `None` presumes so, unless the shop is strict.
        arrived: Option<bool> = (tag 9, level 9),
    }
}

record! {
    /// A line that names its item by SKU. The item is the one that has the SKU when the command is applied.
    #[non_exhaustive]
    pub struct SkuLine: Request {
        /// The SKU.
        sku: Arc<str>,
        /// Number of units, at least 1.
        quantity: u64,
        /// The most that a unit may cost. Returns ignore it.
        max_unit_cost: Option<u64>,
    }
    optional {}
}

record! {
    /// The erasure of a customer. It names ids, so the log does not get the name once more.
    #[non_exhaustive]
    pub struct Erasure: Request {
        /// Up to [`MAX_ERASED_IDS`](super::MAX_ERASED_IDS) orders, holds and places. Even without any, replicas rewrite their files.
        ids: Vec<OrderId>,
    }
    optional {}
}
