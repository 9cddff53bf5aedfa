//! Sales reports: the totals of orders and returns by period and by item.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::profile::NamedTexts;
use crate::{ItemNumber, record};

/// The resolution of sales reports, in milliseconds: a quarter of an hour, because midnight in every time zone falls on
/// a quarter hour.
pub const SALES_STEP_MS: u64 = 15 * 60 * 1000;

record! {
    /// The periods and filters of a sales report. The sender converts days into timestamps, so replicas need no time
    /// zone data.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct SalesQuery: Request {
        /// The start of each period and the end of the last: ascending multiples of [`SALES_STEP_MS`] since the Unix
        /// epoch, for 1 to [`CHUNK`](crate::protocol::CHUNK) periods.
        bounds_ms: Vec<u64>,
    }
    optional {
        /// The maximum number of items in the report, up to [`MAX_REPORT_PAGE`](crate::protocol::MAX_REPORT_PAGE).
        item_limit: u32 = (tag 1, level 6),
        /// How many of the best-selling items to skip.
        item_offset: u32 = (tag 2, level 6),
        /// Reports only sales in this currency. The default is the shop's currency or, if the periods have no sales in
        /// it, the most recent currency that has sales.
        currency: Option<Arc<str>> = (tag 3, level 7),
        /// Reports only orders from this sales channel.
        channel: Option<Arc<str>> = (tag 4, level 9),
        /// Attributes the sales of kits to the kits themselves, instead of to their parts.
        whole_kits: bool = (tag 5, level 10),
    }
}

/// A number of units and their total price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Sum {
    /// The number of units.
    pub units: u128,
    /// The total price of the units, in minor units of the currency.
    pub amount: u128,
}

/// The totals of sold and of returned units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Totals {
    /// The units and amount of the orders placed.
    pub sold: Sum,
    /// The units and amount of the returns and cancellations.
    pub returned: Sum,
}

impl std::ops::AddAssign for Totals {
    fn add_assign(&mut self, other: Self) {
        for (sum, more) in [(&mut self.sold, other.sold), (&mut self.returned, other.returned)] {
            sum.units += more.units;
            sum.amount += more.amount;
        }
    }
}

record! {
    /// The sales of one item over all periods.
    #[non_exhaustive]
    pub struct ItemSales: Response {
        /// The number of the item.
        item_number: ItemNumber,
        /// The item's sold and returned units and amounts.
        totals: Totals,
    }
    optional {
        /// The item's title, if it is known.
        title: Option<Arc<str>> = (tag 1, level 6),
        /// The item's SKU.
        sku: Option<Arc<str>> = (tag 2, level 6),
        /// The item's variant options, such as size and colour.
        options: NamedTexts = (tag 3, level 7),
        /// The item's share of the refunds without a return of goods.
        refunded: u128 = (tag 4, level 10),
        /// Later adjustments of the item's sales amount: price corrections by sales channels, and shares of refunds
        /// that moved between items.
        corrected: i128 = (tag 5, level 10),
        /// The item's share of the orders' discounts. The sold amount is what was left after them.
        discounted: i128 = (tag 6, level 11),
    }
}

record! {
    /// The result of a [`SalesQuery`].
    #[non_exhaustive]
    pub struct Sales: Response {
        /// The totals for each period of the query.
        periods: Vec<Totals>,
        /// The sales of each item, sorted by net units sold in descending order, and then by item number.
        items: Vec<ItemSales>,
        /// Whether more items have sales than the query's `item_limit` allowed.
        more: bool,
    }
    optional {
        /// The currency of all amounts.
        currency: Option<Arc<str>> = (tag 1, level 7),
        /// Other currencies that have sales or returns in the periods. Amounts in those currencies are not in the
        /// totals.
        other_currencies: Vec<Arc<str>> = (tag 2, level 7),
        /// The refunded amount of each period. Empty if no period has a refund.
        refunded: Vec<u128> = (tag 3, level 10),
        /// The net amount of price corrections in each period. Empty if no period has a correction.
        corrected: Vec<i128> = (tag 4, level 10),
        /// The discounts of each period, which the sold amounts already exclude. Negative if sales channels took back
        /// more discounts than were given. Empty if no period has a discount.
        discounted: Vec<i128> = (tag 5, level 11),
        /// Whether the store sums discounts, which it does from feature level 11 on.
        discounts_known: bool = (tag 6, level 11),
        /// For each period: the net amount of the lines that match no item, in the orders that sales channels sold
        /// then. It is in no other figure. Empty if no period has such an amount.
        unmatched: Vec<i128> = (tag 7, level 12),
        /// For each period: the part of its net amount that sales channels reported only after the last period had
        /// ended. Empty if no period has such an amount.
        late: Vec<i128> = (tag 8, level 12),
    }
}
