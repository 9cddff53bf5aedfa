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
        /// Where its units come from, in order of preference. Without any, the locations that sell always.
        locations: Vec<LocationCode> = (tag 3, level 9),
        /// When the channel sold it, in milliseconds since the Unix epoch. Only a warning depends on it.
        sold_at_ms: Option<u64> = (tag 4, level 9),
        /// The currency of its costs, if it may differ from the shop's.
        currency: Option<Arc<str>> = (tag 5, level 9),
        /// An amount off the whole order, which is spread over the lines that sell.
        discount: Option<u64> = (tag 6, level 10),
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
        /// See [`LineTerms::id`](super::LineTerms::id). A line with an id keeps its item when it loses its SKU.
        id: Option<Arc<str>> = (tag 8, level 10),
        /// The price of all its units, in place of `unit_cost`.
        total: Option<u64> = (tag 9, level 10),
        /// Where its units come from or go to, in place of the order's locations.
        location: Option<LocationCode> = (tag 10, level 10),
        /// Units of another sale that are back on the shelf, and were paid back. The line has no other units then.
        taken_back: u64 = (tag 11, level 10),
        /// Tells a `shipped` of 0 from none: only with it does 0 revoke an earlier figure. A sender can drop it for a
        /// store below level 10.
        none_shipped: bool = (tag 12, level 10),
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
        /// See [`ChannelReport::discount`].
        discount: Option<u64> = (tag 3, level 10),
        /// Up to [`MAX_LINES`](crate::MAX_LINES) lines for units of earlier versions that `lines` do not account for.
        /// They count like those, and each has an item and a `total`.
        kept: Vec<MatchedLine> = (tag 4, level 10),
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
        /// Whether it has no item, and may be one of the [kept](ChannelOrder::kept) lines under another name.
        may_be_renamed: bool = (tag 2, level 10),
    }
}

impl ChannelLine {
    /// Whether it names an item in any way.
    pub fn has_identifier(&self) -> bool {
        self.item_number.is_some() || self.sku.is_some() || self.source_id.is_some()
    }

    /// The units that have left. A unit cannot be back without that.
    pub fn have_left(&self) -> u64 {
        self.shipped.max(self.returned)
    }
}

impl MatchedLine {
    /// Whether it has units and no item.
    pub fn is_unmatched(&self) -> bool {
        self.item.is_none() && (self.reported.quantity > 0 || self.reported.taken_back > 0)
    }
}

impl ChannelOrder {
    /// Whether a line has units and no item.
    pub fn is_unmatched(&self) -> bool {
        self.lines.iter().any(MatchedLine::is_unmatched)
    }

    /// Whether a line without an item could get one, and would then change its stock.
    pub fn awaits_item(&self, is_cancelled: bool) -> bool {
        let moves_stock = |line: &ChannelLine| {
            line.shipped > line.returned || (!is_cancelled && (line.quantity > line.returned || line.taken_back > 0))
        };
        let mut unmatched = self.lines.iter().filter(|line| line.item.is_none()).map(|line| &line.reported);
        unmatched.any(|line| line.has_identifier() && moves_stock(line))
    }

    /// Removes the channel's titles of the lines. They can have a name in them, as that of an engraved gift does.
    #[doc(hidden)]
    pub fn erase_titles(&mut self) {
        self.lines.iter_mut().chain(&mut self.kept).for_each(|line| line.reported.title = None);
    }

    /// The reported lines, and then the kept ones.
    pub fn all_lines(&self) -> impl Iterator<Item = &MatchedLine> + Clone {
        self.lines.iter().chain(&self.kept)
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
