//! Orders that an external sales channel, such as a marketplace, has taken and reports to the store afterwards.

use std::sync::Arc;

use uuid::Uuid;

use super::locations::LocationCode;
use crate::{ItemNumber, OrderId, OrderLine, record};

/// The maximum number of currencies, other than the shop's own, in which a shop can have orders.
pub const MAX_FOREIGN_CURRENCIES: usize = 256;

/// Selects the bits that are equal in the ids of all orders reported by sales channels. `ID_MARK` has the values of
/// those bits, which make the id a version 8 UUID.
const ID_MASK: u128 = 0xffff_ffff_0000_f000_0000_0000_0000_0000;
const ID_MARK: u128 = 0xc4a2_2e10_0000_8000_0000_0000_0000_0000;

/// Derives the store's order id from a sales channel's code and that channel's own order number.
pub fn channel_order_id(channel: &str, number: &str) -> OrderId {
    let hash = Uuid::new_v5(&Uuid::NAMESPACE_URL, format!("{channel}/{number}").as_bytes());
    crate::CommandId(hash.as_u128() & !ID_MASK | ID_MARK)
}

/// Whether `id` is in the range reserved for orders reported by sales channels. From feature level 9 on, no other order
/// or hold can use such an id.
pub fn is_channel_order_id(id: OrderId) -> bool {
    id.0 & ID_MASK == ID_MARK
}

record! {
    /// The current state of an order in an external sales channel. The store applies the difference from the last
    /// version that it has recorded.
    #[non_exhaustive]
    pub struct ChannelReport: Request {
        /// The sales channel's code. It has the same syntax as a [location code](super::is_location_code).
        channel: Arc<str>,
        /// The channel's own number for the order: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        number: Arc<str>,
        /// The version of the order in the channel. A report with a lower version than the stored version changes
        /// nothing.
        version: u64,
        /// The order's lines, at most [`MAX_LINES`](crate::MAX_LINES). Several lines can have the same item.
        lines: Vec<ChannelLine>,
    }
    optional {
        /// Whether the order is cancelled, which makes its unshipped units available again.
        cancelled: bool = (tag 1, level 9),
        /// The customer's id, as in [`Buyer::customer`](crate::Buyer::customer). `None` keeps the customer of the
        /// order's earlier version.
        customer: Option<Arc<str>> = (tag 2, level 9),
        /// The locations that supply the order, in order of preference. An empty list means the locations that sell to
        /// all orders.
        locations: Vec<LocationCode> = (tag 3, level 9),
        /// When the channel sold the order, in milliseconds since the Unix epoch. The time is only used to decide on a
        /// warning.
        sold_at_ms: Option<u64> = (tag 4, level 9),
        /// The currency of the order's prices, which may differ from the shop's currency.
        currency: Option<Arc<str>> = (tag 5, level 9),
        /// A discount on the whole order. It is distributed over the lines that sell units.
        discount: Option<u64> = (tag 6, level 10),
    }
}

record! {
    /// A line of a [`ChannelReport`]. Its item is looked up by `source_id`, `sku` and `item_number`, and the first
    /// match is used.
    #[non_exhaustive]
    pub struct ChannelLine: Request {
        /// The number of units ordered, including units that are already shipped.
        quantity: u64,
    }
    optional {
        /// The item's number.
        item_number: Option<ItemNumber> = (tag 1, level 9),
        /// The item's SKU.
        sku: Option<Arc<str>> = (tag 2, level 9),
        /// The item's id in the system that it was imported from.
        source_id: Option<Arc<str>> = (tag 3, level 9),
        /// The channel's name for the item. It helps staff to identify a line that matched no item.
        title: Option<Arc<str>> = (tag 4, level 9),
        /// The price of one unit. The default is the item's catalogue price.
        unit_cost: Option<u64> = (tag 5, level 9),
        /// The total number of this line's units that have been shipped so far.
        shipped: u64 = (tag 6, level 9),
        /// The total number of this line's units that have been returned to the shelf so far.
        returned: u64 = (tag 7, level 9),
        /// The line's id, as in [`LineTerms::id`](super::LineTerms::id). A line with an id stays matched to its item
        /// even if a later version has no SKU for the line.
        id: Option<Arc<str>> = (tag 8, level 10),
        /// The total price of all the line's units. It is used instead of `unit_cost`.
        total: Option<u64> = (tag 9, level 10),
        /// The location that supplies this line's units or receives its returns. It overrides the order's locations.
        location: Option<LocationCode> = (tag 10, level 10),
        /// Units from a different sale that were returned to the shelf and refunded, as in an exchange. A line with
        /// these units has no other units.
        taken_back: u64 = (tag 11, level 10),
        /// True if the channel explicitly reported `shipped` as 0. Only then does 0 revoke an earlier figure.
        /// Fingerprints leave it out.
        none_shipped: bool = (tag 12, level 10),
    }
}

record! {
    /// The latest stored version of an order that a sales channel has reported.
    #[non_exhaustive]
    pub struct ChannelOrder: Response {
        /// The order's version in the channel. See [`ChannelReport::version`].
        version: u64,
        /// The reported lines with their matched items, in the order of the report.
        lines: Vec<MatchedLine>,
    }
    optional {
        /// The locations that supply the order. See [`ChannelReport::locations`].
        locations: Vec<LocationCode> = (tag 1, level 9),
        /// When the channel sold the order. See [`ChannelReport::sold_at_ms`].
        sold_at_ms: Option<u64> = (tag 2, level 9),
        /// The discount on the whole order. See [`ChannelReport::discount`].
        discount: Option<u64> = (tag 3, level 10),
        /// Lines for units that earlier versions of the order sold and the latest version no longer mentions; at most
        /// [`MAX_LINES`](crate::MAX_LINES). They count as sold like `lines`, and each has an item and a `total`.
        kept: Vec<MatchedLine> = (tag 4, level 10),
        /// The time at which sales reports count the order's first sale: the `sold_at_ms` of that version, but no later
        /// than its report. `None` if the sale counts when it was reported.
        counts_at_ms: Option<u64> = (tag 5, level 12),
    }
}

record! {
    /// A reported line of a [`ChannelOrder`], with the catalogue item that it matched.
    #[non_exhaustive]
    pub struct MatchedLine: Response {
        /// The line as the sales channel reported it.
        reported: ChannelLine,
        /// The catalogue item that the line matched, with its price; `None` if no item matched.
        item: Option<OrderLine>,
    }
    optional {
        /// The kit's parts, if the item was a kit when the line first matched it. See
        /// [`BasketLine::parts`](super::BasketLine::parts).
        parts: Vec<OrderLine> = (tag 1, level 10),
        /// Whether the line matched no item, and may be one of the [kept](ChannelOrder::kept) lines under a different
        /// identifier.
        may_be_renamed: bool = (tag 2, level 10),
        /// Whether the item was a [fee](super::BasketLine::fee) when the order first had it.
        fee: bool = (tag 3, level 12),
    }
}

impl ChannelLine {
    /// Whether the line has an item number, a SKU or a source id.
    pub fn has_identifier(&self) -> bool {
        self.item_number.is_some() || self.sku.is_some() || self.source_id.is_some()
    }

    /// The number of the line's units that have been shipped. Returned units count too, because they must have been
    /// shipped first.
    pub fn have_left(&self) -> u64 {
        self.shipped.max(self.returned)
    }
}

impl MatchedLine {
    /// Whether the line has units but matched no catalogue item.
    pub fn is_unmatched(&self) -> bool {
        self.item.is_none() && (self.reported.quantity > 0 || self.reported.taken_back > 0)
    }
}

impl ChannelOrder {
    /// Whether any line of the order has units but matched no catalogue item.
    pub fn is_unmatched(&self) -> bool {
        self.lines.iter().any(MatchedLine::is_unmatched)
    }

    /// Whether the order has an unmatched line that could still match an item, and would then change that item's stock.
    pub fn awaits_item(&self, is_cancelled: bool) -> bool {
        let moves_stock = |line: &ChannelLine| {
            line.shipped > line.returned || (!is_cancelled && (line.quantity > line.returned || line.taken_back > 0))
        };
        let mut unmatched = self.lines.iter().filter(|line| line.item.is_none()).map(|line| &line.reported);
        unmatched.any(|line| line.has_identifier() && moves_stock(line))
    }

    /// Removes the titles that the channel reported for the lines. A title can contain personal data, such as the name
    /// on an engraved gift.
    #[doc(hidden)]
    pub fn erase_titles(&mut self) {
        self.lines.iter_mut().chain(&mut self.kept).for_each(|line| line.reported.title = None);
    }

    /// Iterates over the lines of the latest report, and then over the lines kept from earlier versions.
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
