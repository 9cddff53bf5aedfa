//! The journal: every change of the units on hand, and of prices, in commit order.

use std::{fmt, str::FromStr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{locations::LocationCode, warnings::WarningKind};
use crate::{ItemNumber, OrderId, Version, record};

/// The position of an entry in the journal. Its text form is `revision-n-step`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cursor {
    /// The position in the log of the command that created the journal entry.
    pub version: Version,
    /// The entry's index among the journal entries that the same command created.
    pub step: u32,
}

impl Cursor {
    /// The position before all entries.
    pub const START: Self = Self { version: Version { revision: 0, n: 0 }, step: 0 };
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}", self.version.revision, self.version.n, self.step)
    }
}

/// The error for a text that cannot be parsed as a [`Cursor`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a cursor of the journal: use the `cursor` of an entry, or the `next` of a page")]
pub struct InvalidCursor;

impl FromStr for Cursor {
    type Err = InvalidCursor;

    fn from_str(text: &str) -> Result<Self, InvalidCursor> {
        let mut parts = text.splitn(3, '-');
        let mut parse = || {
            let version = Version { revision: parts.next()?.parse().ok()?, n: parts.next()?.parse().ok()? };
            Some(Self { version, step: parts.next()?.parse().ok()? })
        };
        parse().ok_or(InvalidCursor)
    }
}

/// The kind of change that a journal entry records. The value is stored, so add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum EntryKind {
    /// The opening balance: the units on hand of an item that existed before the journal began.
    Opening,
    /// An item was added, with its initial stock.
    Added,
    /// An order was placed.
    Order,
    /// Units of an order were returned.
    Return,
    /// An order was cancelled. The entry's lines have the units that had not been returned before.
    Cancel,
    /// The shop added or removed units.
    Adjustment,
    /// The shop counted an item's stock, or turned stock tracking on for the item.
    Count,
    /// An item's price changed.
    Price,
    /// The item was withdrawn, and has nothing on hand from then on.
    Withdrawn,
    /// A placeholder for a kind of entry from a later release. The entry's lines are still complete. This value is
    /// never stored.
    Unrecognized,
    /// Units of an order were shipped. The units on hand do not change, because sold units are already excluded from
    /// them.
    Shipment,
    /// Units moved between locations.
    Transfer,
    /// A shipment's reference (tracking number) was changed.
    ShipmentChange,
    /// A shipment was cancelled, so its units are left to ship again.
    ShipmentCancel,
    /// Unshipped units of an order were assigned to another location.
    Reallocation,
    /// Units were taken off general sale, because their location no longer sells to all orders.
    SetAside,
    /// Units were put on general sale, because their location started to sell to all orders.
    PutOnSale,
    /// An item's setting for whether it requires shipping was changed.
    ItemShipping,
    /// The number of owed units (sold, but missing) changed. Units that cover such a shortage are no longer on hand.
    Owed,
    /// Promised units (announced for preorders) were added, have arrived, or were removed.
    Promised,
    /// A sales channel reported a version of an order. This entry follows the entries for the sales and returns in that
    /// version.
    ChannelOrder,
    /// An order was refunded without a return of goods. The entry's lines have no units, and each has a share of the
    /// amount.
    Refund,
    /// A sales channel changed the prices in its order, or a share of a refund moved to other items of the order. The
    /// entry's lines have no units.
    Correction,
    /// The store had to make an assumption about units of an order, which staff should check. The entry's lines change
    /// no stock.
    Warning,
}

impl EntryKind {
    /// All kinds of journal entries that this release stores.
    pub const ALL: &[Self] = &[
        Self::Opening,
        Self::Added,
        Self::Order,
        Self::Return,
        Self::Cancel,
        Self::Adjustment,
        Self::Count,
        Self::Price,
        Self::Withdrawn,
        Self::Shipment,
        Self::Transfer,
        Self::ShipmentChange,
        Self::ShipmentCancel,
        Self::Reallocation,
        Self::SetAside,
        Self::PutOnSale,
        Self::ItemShipping,
        Self::Owed,
        Self::Promised,
        Self::ChannelOrder,
        Self::Refund,
        Self::Correction,
        Self::Warning,
    ];

    /// The first feature level that supports this kind of journal entry.
    pub(crate) fn level(self) -> u8 {
        match self {
            _ if self <= Self::Withdrawn => 6,
            _ if self <= Self::Transfer => 7,
            _ if self <= Self::ItemShipping => 8,
            _ if self <= Self::ChannelOrder => 9,
            _ => 10,
        }
    }

    /// The name of this variant in the JSON API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Opening => "opening",
            Self::Added => "added",
            Self::Order => "order",
            Self::Return => "return",
            Self::Cancel => "cancel",
            Self::Adjustment => "adjustment",
            Self::Count => "count",
            Self::Price => "price",
            Self::Withdrawn => "withdrawn",
            Self::Shipment => "shipment",
            Self::Transfer => "transfer",
            Self::ShipmentChange => "shipment-change",
            Self::ShipmentCancel => "shipment-cancel",
            Self::Reallocation => "reallocation",
            Self::SetAside => "set-aside",
            Self::PutOnSale => "put-on-sale",
            Self::ItemShipping => "item-shipping",
            Self::Owed => "owed",
            Self::Promised => "promised",
            Self::ChannelOrder => "channel-order",
            Self::Refund => "refund",
            Self::Correction => "correction",
            Self::Warning => "warning",
            Self::Unrecognized => "unrecognized",
        }
    }
}

record! {
    /// One entry of the journal.
    #[non_exhaustive]
    pub struct JournalEntry: Response {
        /// The entry's position in the journal.
        cursor: Cursor,
        /// When the leader proposed the change, in milliseconds since the Unix epoch. A later entry can have an earlier
        /// time.
        time_ms: u64,
        /// The kind of change that the entry records.
        kind: EntryKind,
        /// The entry's lines, sorted by item. An entry that is neither about an order nor a transfer has exactly one
        /// line.
        lines: Vec<JournalLine>,
    }
    optional {
        /// The order that was placed, returned or cancelled.
        order: Option<OrderId> = (tag 1, level 6),
        /// The name of the API token that made the change. See [`Command::by`](super::Command::by).
        by: Option<Arc<str>> = (tag 2, level 6),
        /// The reason that the client gave for the change.
        reason: Option<Arc<str>> = (tag 3, level 6),
        /// The currency of the prices. `None` if the shop had no currency at the time and has not set one since.
        currency: Option<Arc<str>> = (tag 4, level 7),
        /// The shipment's reference (tracking number), or otherwise the shop's reference for the order.
        reference: Option<Arc<str>> = (tag 5, level 7),
        /// The id of the shipment that was made, changed or cancelled.
        shipment: Option<u64> = (tag 6, level 8),
        /// The shop's reference for the order. Set only if `reference` holds a shipment's reference instead.
        order_reference: Option<Arc<str>> = (tag 7, level 8),
        /// The sales channel that the entry's order came from.
        channel: Option<Arc<str>> = (tag 8, level 9),
        /// The time at which sales reports count the entry, if that is not `time_ms`: see
        /// [`ChannelOrder::counts_at_ms`](super::ChannelOrder::counts_at_ms).
        sold_at_ms: Option<u64> = (tag 9, level 12),
    }
}

record! {
    /// The part of a journal entry that concerns one item.
    #[non_exhaustive]
    pub struct JournalLine: Response {
        /// The number of the item.
        item_number: ItemNumber,
        /// The units that were sold, returned, shipped, moved, adjusted or withdrawn. For other kinds of entries, the
        /// units on hand after the change.
        quantity: u64,
        /// The change in the units on hand, which are the available and the held units at all locations.
        on_hand_change: i64,
        /// The unit price in the order, or the item's catalogue price if the entry is not about an order.
        unit_cost: u64,
    }
    optional {
        /// The SKU as recorded in the order, or otherwise the item's SKU.
        sku: Option<Arc<str>> = (tag 1, level 6),
        /// The item's price before the change, in an [`EntryKind::Price`] entry.
        previous_unit_cost: Option<u64> = (tag 2, level 6),
        /// The affected locations, each with its share of `on_hand_change`. Empty in entries from before the shop used
        /// locations, which all concern the location `main`.
        locations: Vec<(LocationCode, i64)> = (tag 3, level 7),
        /// The item's catalogue price at the time, if the order line was sold at a custom price.
        list_cost: Option<u64> = (tag 4, level 7),
        /// How many of the line's units each location ships. Set for a shipment, a correction of a shipment and a
        /// reallocation.
        quantities: Vec<(LocationCode, u64)> = (tag 5, level 8),
        /// Whether the item requires shipping after the change, in an [`EntryKind::ItemShipping`] entry.
        requires_shipping: Option<bool> = (tag 6, level 8),
        /// The change of the units that are sold and not shipped.
        committed_change: i64 = (tag 7, level 9),
        /// The change in owed units (sold, but missing), in an [`EntryKind::Owed`] entry.
        owed_change: i64 = (tag 8, level 9),
        /// The change in promised units (not arrived yet), in an [`EntryKind::Promised`] entry.
        promised_change: i64 = (tag 9, level 9),
        /// The id of the corresponding line in the order's basket. Set for an order, a return, a cancellation and a
        /// refund.
        line: Option<Arc<str>> = (tag 10, level 10),
        /// The kit (bundle) that these units were sold as a part of.
        kit: Option<ItemNumber> = (tag 11, level 10),
        /// The number of complete kits that were sold or returned. If one basket line has several journal lines, only
        /// one of them has this number.
        kit_quantity: u64 = (tag 12, level 10),
        /// This item's share of the refunded amount, in an [`EntryKind::Refund`] entry.
        refunded: u64 = (tag 13, level 10),
        /// The change in the amount that this item was sold for, in an [`EntryKind::Correction`] entry.
        corrected: i64 = (tag 14, level 10),
        /// The kind of warning, in an [`EntryKind::Warning`] entry. The line's `quantity`, `line` and `locations` then
        /// describe that warning.
        warning: Option<WarningKind> = (tag 15, level 10),
        /// The units that a shelf count found at the counted location. Set only for a shelf count.
        on_shelf: Option<u64> = (tag 16, level 10),
        /// The units that the store had recorded on the shelf before a shelf count. Set together with `on_shelf`.
        previous_on_shelf: Option<u64> = (tag 17, level 10),
        /// How the whole command changed this item's shelf stock and committed units, by location. If the command has
        /// several journal lines for the item, only the first line has these changes.
        shelves: Vec<ShelfChange> = (tag 18, level 11),
        /// Whether the order has this line as a fee, such as postage. Sales reports count its money, but not its units.
        fee: bool = (tag 19, level 12),
    }
}

record! {
    /// How the units of an item have changed at one location.
    #[non_exhaustive]
    pub struct ShelfChange: Response {
        /// The code of the location.
        location: LocationCode,
        /// The change in the units that are physically at the location. The running total of these changes is negative
        /// while more units have been shipped than the store had recorded.
        shelf_change: i64,
        /// The change of the units that are sold and not shipped.
        committed_change: i64,
    }
    optional {}
}

record! {
    /// The filters and the paging for a read of the journal.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct JournalQuery: Request {
        /// For paging: lists only entries that come after this cursor in the chosen sort order.
        after: Option<Cursor>,
        /// The maximum number of entries.
        limit: u32,
        /// Whether the list is sorted newest first instead of oldest first.
        newest_first: bool,
    }
    optional {
        /// Only entries with a line for this item.
        item: Option<ItemNumber> = (tag 1, level 6),
        /// Lists only entries of these kinds. An empty list means all kinds.
        kinds: Vec<EntryKind> = (tag 2, level 6),
        /// Only entries from this time on, in milliseconds since the Unix epoch.
        from_ms: Option<u64> = (tag 3, level 7),
        /// Only entries before this time, in milliseconds since the Unix epoch.
        to_ms: Option<u64> = (tag 4, level 7),
        /// Only entries with a line for this location.
        location: Option<LocationCode> = (tag 5, level 7),
        /// Only entries about orders of this channel.
        channel: Option<Arc<str>> = (tag 6, level 9),
    }
}

record! {
    /// A page of the journal.
    #[non_exhaustive]
    pub struct JournalPage: Response {
        /// The page's entries, at most [`CHUNK`](crate::protocol::CHUNK). A read scans only a limited number of
        /// entries, so the list may be empty although `more` is true.
        entries: Vec<JournalEntry>,
        /// The cursor from which to read the next page: the position of an existing entry, or [`Cursor::START`].
        next: Cursor,
        /// Whether another page can be read immediately.
        more: bool,
    }
    optional {}
}
