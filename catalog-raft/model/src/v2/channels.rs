//! Orders that another sales channel has taken, and reports afterwards.

use std::sync::Arc;

use uuid::Uuid;

use super::locations::LocationCode;
use crate::{ItemNumber, OrderId, OrderLine, record};

/// The most currencies besides its own in which a shop can have orders.
pub const MAX_FOREIGN_CURRENCIES: usize = 256;

/// The bits that all ids of channels' orders share, and their values. They make it a UUID of version 8.
const ID_MASK: u128 = 0xffff_ffff_0000_f000_0000_0000_0000_0000;
const ID_MARK: u128 = 0xc4a2_2e10_0000_8000_0000_0000_0000_0000;

/// The id of the order that has this number in a channel.
pub fn channel_order_id(channel: &str, number: &str) -> OrderId {
    let hash = Uuid::new_v5(&Uuid::NAMESPACE_URL, format!("{channel}/{number}").as_bytes());
    crate::CommandId(hash.as_u128() & !ID_MASK | ID_MARK)
}

/// Whether an id is reserved for a channel's order. From level 9 on, no other order or hold can take it.
pub fn is_channel_order_id(id: OrderId) -> bool {
    id.0 & ID_MASK == ID_MARK
}

record! {
    /// How an order looks now in its channel. The store makes up the difference to the last version that it has.
    #[non_exhaustive]
    pub struct ChannelReport: Request {
        /// The channel's code, in the form of a [location's](super::is_location_code).
        channel: Arc<str>,
        /// The order's number there: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        number: Arc<str>,
        /// A lower one than the store has changes nothing.
        version: u64,
        /// Up to [`MAX_LINES`](crate::MAX_LINES). Several can be for one item.
        lines: Vec<ChannelLine>,
    }
    optional {
        /// Whether the units that have not left are free again.
        cancelled: bool = (tag 1, level 9),
        /// See [`Buyer::customer`](crate::Buyer::customer). `None` keeps that of an earlier version.
        customer: Option<Arc<str>> = (tag 2, level 9),
        /// Where further units come from, in order of preference. Without any, the locations that sell always.
        locations: Vec<LocationCode> = (tag 3, level 9),
        /// When the channel sold it, in milliseconds since the Unix epoch. No rule depends on it.
        sold_at_ms: Option<u64> = (tag 4, level 9),
        /// The currency of its costs, if it may differ from the shop's.
        currency: Option<Arc<str>> = (tag 5, level 9),
    }
}

record! {
    /// A line of a [`ChannelReport`]. Its item is the first that has its `source_id`, its `sku` or its `item_number`.
    #[non_exhaustive]
    pub struct ChannelLine: Request {
        /// The units that were ordered, including those that have left.
        quantity: u64,
    }
    optional {
        /// The item's number.
        item_number: Option<ItemNumber> = (tag 1, level 9),
        /// Its SKU.
        sku: Option<Arc<str>> = (tag 2, level 9),
        /// Its source id.
        source_id: Option<Arc<str>> = (tag 3, level 9),
        /// What the channel calls it, for people who look at a line without an item.
        title: Option<Arc<str>> = (tag 4, level 9),
        /// The price of one unit. The default is the item's.
        unit_cost: Option<u64> = (tag 5, level 9),
        /// All units that have left.
        shipped: u64 = (tag 6, level 9),
        /// All units that are back on the shelf.
        returned: u64 = (tag 7, level 9),
    }
}

record! {
    /// The newest version of a channel's order.
    #[non_exhaustive]
    pub struct ChannelOrder: Response {
        /// See [`ChannelReport::version`].
        version: u64,
        /// In the order of the report.
        lines: Vec<MatchedLine>,
    }
    optional {
        /// See [`ChannelReport::locations`].
        locations: Vec<LocationCode> = (tag 1, level 9),
        /// See [`ChannelReport::sold_at_ms`].
        sold_at_ms: Option<u64> = (tag 2, level 9),
    }
}

record! {
    /// A line of a [`ChannelOrder`].
    #[non_exhaustive]
    pub struct MatchedLine: Response {
        /// What the channel has said.
        reported: ChannelLine,
        /// Its item and its price; `None` if no item has matched.
        item: Option<OrderLine>,
    }
    optional {
        /// If the item was a kit when it first matched: see [`BasketLine::parts`](super::BasketLine::parts).
        parts: Vec<OrderLine> = (tag 1, level 10),
    }
}

impl ChannelOrder {
    /// Whether a line has units and no item.
    pub fn is_unmatched(&self) -> bool {
        self.lines.iter().any(|line| line.item.is_none() && line.reported.quantity > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_belongs_to_one_number_of_one_channel() {
        let id = channel_order_id("etsy", "1042");
        assert!(is_channel_order_id(id) && id != channel_order_id("ebay", "1042"));
        assert_eq!(id.to_string(), "c4a22e10-16d0-81c7-adca-29f860b98e57");
        assert!(!is_channel_order_id(OrderId::from_key("etsy/1042").unwrap()) && !is_channel_order_id(OrderId::new()));
    }
}
