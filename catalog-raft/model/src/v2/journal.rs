//! The journal: every change of the units on hand, and of prices, in commit order.

use std::{fmt, str::FromStr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{locations::LocationCode, warnings::WarningKind};
use crate::{ItemNumber, OrderId, Version, record};

/// The position of an entry. Its text is `revision-n-step`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Cursor {
    /// The change that made the entry.
    pub version: Version,
    /// The position among the entries of that change, from 0.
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

/// A text that is not a [`Cursor`].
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

/// What an entry records. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum EntryKind {
    /// The units on hand of an item that is older than the journal.
    Opening,
    /// A new item, with its first stock.
    Added,
    /// An order.
    Order,
    /// Units of an order were taken back.
    Return,
    /// An order was cancelled. The lines are what was left of it.
    Cancel,
    /// The shop added or removed units.
    Adjustment,
    /// The shop counted, or switched tracking on.
    Count,
    /// A new price.
    Price,
    /// The item was withdrawn, and has nothing on hand from then on.
    Withdrawn,
    /// In place of a kind of a later version. The entry's lines are complete. It is never stored.
    Unrecognized,
    /// Units of an order left the shop. They were not on hand any more.
    Shipment,
    /// Units moved between locations.
    Transfer,
    /// A shipment got another reference.
    ShipmentChange,
    /// A shipment was cancelled, so its units are left to ship again.
    ShipmentCancel,
    /// Another location is to ship units of an order.
    Reallocation,
    /// The location of these units no longer sells always.
    SetAside,
    /// The location of these units sells always now.
    PutOnSale,
    /// An item requires shipping now, or no longer does.
    ItemShipping,
    /// More or fewer units are owed. Those that pay a debt are no longer on hand.
    Owed,
    /// Units were promised, have arrived, or were taken back.
    Promised,
    /// A channel has reported a version of its order. It follows the entries of what that version has sold or taken back.
    ChannelOrder,
    /// Money was paid back without goods. The lines have no units, and share the amount.
    Refund,
    /// A channel has changed what units of its order cost, or a refund's share has moved to other items of its order.
    /// The lines have no units.
    Correction,
    /// The store had to assume something about units of an order. The lines change no stock.
    Warning,
}

impl EntryKind {
    /// All kinds that this version stores.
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

    /// The first level that knows it.
    pub(crate) fn level(self) -> u8 {
        match self {
            _ if self <= Self::Withdrawn => 6,
            _ if self <= Self::Transfer => 7,
            _ if self <= Self::ItemShipping => 8,
            _ if self <= Self::ChannelOrder => 9,
            _ => 10,
        }
    }

    /// Its name in JSON.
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
        /// Its position.
        cursor: Cursor,
        /// When it was proposed, in milliseconds since the Unix epoch. Times can go backwards.
        time_ms: u64,
        /// What it records.
        kind: EntryKind,
        /// Sorted by item. An entry without an order has one, unless it is a transfer.
        lines: Vec<JournalLine>,
    }
    optional {
        /// The order that was placed, returned or cancelled.
        order: Option<OrderId> = (tag 1, level 6),
        /// See [`Command::by`](super::Command::by).
        by: Option<Arc<str>> = (tag 2, level 6),
        /// The reason that its command gave.
        reason: Option<Arc<str>> = (tag 3, level 6),
        /// The currency of its costs, unless the shop has not had one since.
        currency: Option<Arc<str>> = (tag 4, level 7),
        /// The reference of a shipment, or else that of the order.
        reference: Option<Arc<str>> = (tag 5, level 7),
        /// The id of the shipment that was made, changed or cancelled.
        shipment: Option<u64> = (tag 6, level 8),
        /// The reference of the order, in an entry whose `reference` is a shipment's.
        order_reference: Option<Arc<str>> = (tag 7, level 8),
        /// The channel of the order.
        channel: Option<Arc<str>> = (tag 8, level 9),
    }
}

record! {
    /// What an entry says of one item.
    #[non_exhaustive]
    pub struct JournalLine: Response {
        /// The item.
        item_number: ItemNumber,
        /// The units that were sold, returned, shipped, moved, adjusted or withdrawn. For other kinds, the units on hand afterwards.
        quantity: u64,
        /// The change of the units on hand: free and held ones, at all locations.
        on_hand_change: i64,
        /// The price in the order, or else the item's.
        unit_cost: u64,
    }
    optional {
        /// The SKU in the order, or else the item's.
        sku: Option<Arc<str>> = (tag 1, level 6),
        /// For [`EntryKind::Price`].
        previous_unit_cost: Option<u64> = (tag 2, level 6),
        /// The locations concerned, each with its part of `on_hand_change`. Empty before the shop used locations, which means main.
        locations: Vec<(LocationCode, i64)> = (tag 3, level 7),
        /// For a line of an order with a price of its own: the price that the item had.
        list_cost: Option<u64> = (tag 4, level 7),
        /// The parts of `quantity` that each location ships, for a shipment, its corrections and a reallocation.
        quantities: Vec<(LocationCode, u64)> = (tag 5, level 8),
        /// For [`EntryKind::ItemShipping`].
        requires_shipping: Option<bool> = (tag 6, level 8),
        /// The change of the units that are sold and not shipped.
        committed_change: i64 = (tag 7, level 9),
        /// For [`EntryKind::Owed`].
        owed_change: i64 = (tag 8, level 9),
        /// For [`EntryKind::Promised`].
        promised_change: i64 = (tag 9, level 9),
        /// The id of its line in the order's basket, for an order, a return, a cancellation and a refund.
        line: Option<Arc<str>> = (tag 10, level 10),
        /// The kit that its units were sold in.
        kit: Option<ItemNumber> = (tag 11, level 10),
        /// The complete kits that were sold or taken back. Of the lines for one basket line, only one has them.
        kit_quantity: u64 = (tag 12, level 10),
        /// For [`EntryKind::Refund`]: this item's share of the amount.
        refunded: u64 = (tag 13, level 10),
        /// For [`EntryKind::Correction`]: the change of the amount that this item was sold for.
        corrected: i64 = (tag 14, level 10),
        /// For [`EntryKind::Warning`]. `quantity`, `line` and `locations` are the warning's.
        warning: Option<WarningKind> = (tag 15, level 10),
        /// For a count of the shelf: the units that it found at its location.
        on_shelf: Option<u64> = (tag 16, level 10),
        /// With `on_shelf`: the units that the store had on that shelf before.
        previous_on_shelf: Option<u64> = (tag 17, level 10),
        /// How the whole command has changed this item's shelves and committed units. If the command has several lines
        /// for the item, the first has these changes.
        shelves: Vec<ShelfChange> = (tag 18, level 11),
    }
}

record! {
    /// How the units of an item have changed at one location.
    #[non_exhaustive]
    pub struct ShelfChange: Response {
        /// The location.
        location: LocationCode,
        /// The change of the units that are physically there. Their sum is negative while more units have left than
        /// the store knew of.
        shelf_change: i64,
        /// The change of the units that are sold and not shipped.
        committed_change: i64,
    }
    optional {}
}

record! {
    /// Which entries to list.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct JournalQuery: Request {
        /// Continues behind this entry, in the direction of the list.
        after: Option<Cursor>,
        /// The maximum number of entries.
        limit: u32,
        /// Whether to begin with the newest.
        newest_first: bool,
    }
    optional {
        /// Only entries with a line for this item.
        item: Option<ItemNumber> = (tag 1, level 6),
        /// Only these kinds, unless it is empty.
        kinds: Vec<EntryKind> = (tag 2, level 6),
        /// Only entries from this time on, in milliseconds since the Unix epoch.
        from_ms: Option<u64> = (tag 3, level 7),
        /// Only entries before this time.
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
        /// At most [`CHUNK`](crate::protocol::CHUNK). A scan is bounded, so there may be none although `more` is true.
        entries: Vec<JournalEntry>,
        /// Where to continue: an existing entry, or [`Cursor::START`].
        next: Cursor,
        /// Whether there is more to read now.
        more: bool,
    }
    optional {}
}
