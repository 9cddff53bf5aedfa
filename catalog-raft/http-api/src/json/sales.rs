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
    /// Its end, exclusive.
    #[schema(format = DateTime)]
    pub to: String,
    /// The time zone of its days.
    pub zone: String,
    /// What a row stands for.
    pub by: SalesGrouping,
    /// Every day, oldest first; or the items with sales or returns, by net units, the most first.
    #[schema(max_items = 1000)]
    pub rows: Vec<SalesRow>,
    /// The whole period, whatever `limit` and `offset` are.
    pub total: SalesTotals,
    /// Whether `limit` left out items.
    pub more: bool,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The currency in whose minor units all amounts are. Absent until the shop has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// Other currencies with sales or returns in the period. Each has a report of its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_currencies: Vec<String>,
}

/// What a row of a report stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SalesGrouping {
    /// A day.
    Day,
    /// An item.
    Item,
}

/// The sales of a day or of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesRow {
    /// With `by=day`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date, nullable = false)]
    pub day: Option<String>,
    /// With `by=item`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// The item's last title.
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
    /// Orders.
    pub sold: SalesSum,
    /// Returns and cancellations.
    pub returned: SalesSum,
    /// `sold` minus `returned` and `refunded`, plus `corrected`.
    pub net: SalesSum,
    /// Money that was paid back without goods. Present if the period has any refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refunded: Option<SalesRefunds>,
    /// What channels have changed about their amounts afterwards, and the shares of refunds that returns have moved
    /// between items. Present if the period has any such amount.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub corrected: Option<SalesCorrections>,
}

/// The sales of all rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesTotals {
    /// Orders.
    pub sold: SalesSum,
    /// Returns and cancellations.
    pub returned: SalesSum,
    /// `sold` minus `returned` and `refunded`, plus `corrected`.
    pub net: SalesSum,
    /// Money that was paid back without goods. Present if the period has any refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub refunded: Option<SalesRefunds>,
    /// What channels have changed about their amounts afterwards, and the shares of refunds that returns have moved
    /// between items. Present if the period has any such amount.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub corrected: Option<SalesCorrections>,
}

/// Units and money. Net values can be negative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesSum {
    /// The number of units.
    #[schema(value_type = i64)]
    pub units: i128,
    /// Their price in the orders, in minor units of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of refunds, which have no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesRefunds {
    /// In minor units of the currency.
    #[schema(value_type = i64)]
    pub amount: i128,
}

/// The sum of corrections, which have no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SalesCorrections {
    /// In minor units of the currency; negative if the amounts were lowered.
    #[schema(value_type = i64)]
    pub amount: i128,
}

impl SalesTotals {
    /// `refunded` is `None` in a report without any refund, and `corrected` in one without any correction.
    pub(crate) fn new(totals: Totals, refunded: Option<u128>, corrected: Option<i128>) -> Self {
        let refunded = refunded.map(|amount| SalesRefunds { amount: amount as i128 });
        let signed = |sum: Sum| SalesSum { units: sum.units as i128, amount: sum.amount as i128 };
        let sold = signed(totals.sold);
        let returned = signed(totals.returned);
        let paid_back = returned.amount + refunded.map_or(0, |refunds| refunds.amount);
        let amount = sold.amount - paid_back + corrected.unwrap_or(0);
        let net = SalesSum { units: sold.units - returned.units, amount };
        Self { sold, returned, net, refunded, corrected: corrected.map(|amount| SalesCorrections { amount }) }
    }
}
