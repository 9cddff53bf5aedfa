//! Sums of orders and returns.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::profile::NamedTexts;
use crate::{ItemNumber, record};

/// Sales are summed by quarter hours, since every time zone begins its days on one.
pub const SALES_STEP_MS: u64 = 15 * 60 * 1000;

record! {
    /// Which sales to sum. The sender turns days into times, so replicas know no time zones.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct SalesQuery: Request {
        /// The start of each period and the end of the last: ascending multiples of [`SALES_STEP_MS`] since the Unix epoch, for 1 to
        /// [`CHUNK`](crate::protocol::CHUNK) periods.
        bounds_ms: Vec<u64>,
    }
    optional {
        /// How many items to list, at most [`CHUNK`](crate::protocol::CHUNK).
        item_limit: u32 = (tag 1, level 6),
        /// How many of the best-selling items to skip.
        item_offset: u32 = (tag 2, level 6),
        /// The currency whose sales to sum. The default is the shop's, or, if that has none in the periods, the latest that has.
        currency: Option<Arc<str>> = (tag 3, level 7),
        /// Only the orders of this channel.
        channel: Option<Arc<str>> = (tag 4, level 9),
        /// Counts what was sold in kits under those kits, and not under their parts.
        whole_kits: bool = (tag 5, level 10),
    }
}

/// Units and what they cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Sum {
    /// The number of units.
    pub units: u128,
    /// Their price, in minor units of the currency.
    pub amount: u128,
}

/// What was sold and what was taken back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Totals {
    /// Orders.
    pub sold: Sum,
    /// Returns and cancellations.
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
        /// The item.
        item_number: ItemNumber,
        /// Its sales.
        totals: Totals,
    }
    optional {
        /// Its title, if that is known.
        title: Option<Arc<str>> = (tag 1, level 6),
        /// Its SKU.
        sku: Option<Arc<str>> = (tag 2, level 6),
        /// Its options.
        options: NamedTexts = (tag 3, level 7),
        /// Its share of the refunds.
        refunded: u128 = (tag 4, level 10),
        /// Later changes of its amounts: corrections by channels, and shares of refunds that have moved between items.
        corrected: i128 = (tag 5, level 10),
    }
}

record! {
    /// The result of a [`SalesQuery`].
    #[non_exhaustive]
    pub struct Sales: Response {
        /// One for each period.
        periods: Vec<Totals>,
        /// By net units, the most first, and then by number.
        items: Vec<ItemSales>,
        /// Whether the limit left out items.
        more: bool,
    }
    optional {
        /// The currency of all amounts.
        currency: Option<Arc<str>> = (tag 1, level 7),
        /// Other currencies with sales or returns in the periods. Those are not in the sums.
        other_currencies: Vec<Arc<str>> = (tag 2, level 7),
        /// The refunds of each period; empty if there are none in any.
        refunded: Vec<u128> = (tag 3, level 10),
        /// The corrections of each period; empty if there are none in any.
        corrected: Vec<i128> = (tag 4, level 10),
    }
}
