//! Documents of `/v1/sales`.

use catalog_model::v2::{Sum, Totals};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Options, schema};

/// The sales of a period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesReport {
    /// The start of the period, inclusive.
    #[schema(format = DateTime)]
    pub from: String,
    /// The end of the period, exclusive.
    #[schema(format = DateTime)]
    pub to: String,
    /// The time zone that defines the report's days.
    pub zone: String,
    /// Whether each row is a day, a month or an item.
    pub by: SalesGrouping,
    /// With `by=day` or `by=month`: one row for every day or month, oldest first. With `by=item`: the items that have
    /// sales or returns, sorted by net units, highest first.
    #[schema(max_items = 50_000)]
    pub rows: Vec<SalesRow>,
    /// The totals for the whole period, regardless of `limit` and `offset`.
    pub total: SalesTotals,
    /// Whether more items follow beyond `limit`.
    pub more: bool,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The currency of all amounts in the report, which are in its minor units. Absent if the shop has not set a
    /// currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// Other currencies that have sales or returns in the period. Request a separate report for each with `currency`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_currencies: Vec<String>,
    /// Always true: the report sums discounts, so an absent `discounted` means none.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discounts_known: bool,
}

/// Whether each row of a sales report is a day, a month or an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SalesGrouping {
    /// One row per day.
    Day,
    /// One row per item.
    Item,
    /// One row per calendar month.
    Month,
}

/// The sales of a day, a month or an item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesRow {
    /// The row's date. Present with `by=day`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, nullable = false)]
    pub day: Option<String>,
    /// The row's month, such as `2026-12`. Present with `by=month`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub month: Option<String>,
    /// The number of the row's item. Present with `by=item`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// The item's most recent title.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub title: Option<String>,
    /// The item's SKU, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The item's options, if it has any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// The units and the amount that were sold.
    pub sold: SalesSum,
    /// The units and the amount that were returned or cancelled.
    pub returned: SalesSum,
    /// The net sales: `sold` minus `returned` and `refunded`, plus `corrected`.
    pub net: SalesSum,
    /// The money that was paid back without a return of goods. Present if the period has any refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refunded: Option<SalesRefunds>,
    /// Later corrections of amounts: changes that sales channels reported for their orders, and shares of refunds that
    /// a return moved from one item to another. Present if the period has any correction.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub corrected: Option<SalesCorrections>,
    /// The discounts that orders got. `sold` is what was left after them. Present if the period has any discount.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub discounted: Option<SalesDiscounts>,
    /// The money in sales channels' orders whose lines match no item. It is in no other figure. Present if the period
    /// has any, but never in the row of an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unmatched: Option<SalesUnmatched>,
    /// The part of `net` that sales channels reported only after the report's whole period had ended. Present if the
    /// period has any, but never in the row of an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub late: Option<SalesLate>,
}

/// The totals of a sales report over its whole period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesTotals {
    /// The units and the amount that were sold.
    pub sold: SalesSum,
    /// The units and the amount that were returned or cancelled.
    pub returned: SalesSum,
    /// The net sales: `sold` minus `returned` and `refunded`, plus `corrected`.
    pub net: SalesSum,
    /// The money that was paid back without a return of goods. Present if the period has any refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refunded: Option<SalesRefunds>,
    /// Later corrections of amounts: changes that sales channels reported for their orders, and shares of refunds that
    /// a return moved from one item to another. Present if the period has any correction.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub corrected: Option<SalesCorrections>,
    /// The discounts that orders got. `sold` is what was left after them. Present if the period has any discount.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub discounted: Option<SalesDiscounts>,
    /// The money in sales channels' orders whose lines match no item. It is in no other figure. Present if the period
    /// has any, but never in the row of an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unmatched: Option<SalesUnmatched>,
    /// The part of `net` that sales channels reported only after the report's whole period had ended. Present if the
    /// period has any, but never in the row of an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub late: Option<SalesLate>,
}

/// A number of units and their value. Net values can be negative.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesSum {
    /// The number of units.
    #[schema(value_type = i64)]
    pub units: i128,
    /// The value of the units at the prices in their orders, in minor units of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of refunds. Refunds have an amount, but no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesRefunds {
    /// The refunded amount, in minor units of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of later corrections to the amounts of orders. Corrections have an amount, but no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesCorrections {
    /// The sum of the corrections, in minor units of the currency. Negative if the amounts were lowered.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of discounts. Discounts have an amount, but no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesDiscounts {
    /// The sum of the discounts, in minor units of the currency. Negative if sales channels lowered earlier discounts
    /// by more than was given.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of the reported lines that match no item. They count on the day of their order's sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesUnmatched {
    /// The lines' amounts in the newest versions of their orders, less what was returned or cancelled, in minor units
    /// of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of the sales that were reported after the period in which they count had ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesLate {
    /// The net amount of those sales, in minor units of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

impl SalesTotals {
    /// Computes the net sales. `refunded` is `None` if the report has no refunds, and `corrected` is `None` if it has
    /// no corrections.
    pub(crate) fn new(totals: Totals, refunded: Option<u128>, corrected: Option<i128>) -> Self {
        let refunded = refunded.map(|amount| SalesRefunds { amount: amount as i128 });
        let signed = |sum: Sum| SalesSum { units: sum.units as i128, amount: sum.amount as i128 };
        let sold = signed(totals.sold);
        let returned = signed(totals.returned);
        let paid_back = returned.amount + refunded.map_or(0, |refunds| refunds.amount);
        let amount = sold.amount - paid_back + corrected.unwrap_or(0);
        let net = SalesSum { units: sold.units - returned.units, amount };
        let corrected = corrected.map(|amount| SalesCorrections { amount });
        Self { sold, returned, net, refunded, corrected, discounted: None, unmatched: None, late: None }
    }
}
