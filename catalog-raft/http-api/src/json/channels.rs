//! Documents of `/v1/channels`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, Time, schema};
use crate::{object::objects, time::rfc3339};

/// How an order looks now in its channel.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderReport {
    /// Any integer that rises with each change, such as the channel's time of the last one.
    #[schema(value_type = schema::Number)]
    pub version: Integer,
    /// All its lines, also if it is cancelled. Several can be for one item.
    #[serde(deserialize_with = "objects")]
    #[schema(max_items = 100)]
    pub lines: Vec<ReportLine>,
    /// Frees the units that have not left.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub cancelled: Option<bool>,
    /// Your id for the customer. Without it, that of an earlier version stays.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub customer: Option<String>,
    /// The locations that give its units, in order of preference. The first owes what is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// When the channel sold it. Sales count on the day on which they are recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub sold_at: Option<Time>,
    /// The ISO 4217 code of its costs; the shop's by default. Each line needs `unit_cost` or `total` then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[A-Za-z]{3}$")]
    pub currency: Option<String>,
    /// An amount off the whole order, which is spread in proportion over the lines that sell.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub discount: Option<Integer>,
}

/// A line of a channel's order. Its item is the first that has its `source_id`, its `sku` or its `item_number`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportLine {
    /// The item's number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::ItemNumber>)]
    pub item_number: Option<Integer>,
    /// The item's SKU. An empty one counts as absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 255)]
    pub sku: Option<String>,
    /// The item's source id. An empty one counts as absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 255)]
    pub source_id: Option<String>,
    /// What the channel calls it, for people who look at an unmatched line. Erasure removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 1024)]
    pub title: Option<String>,
    /// All units that were ordered, including those that have left. A negative number takes units of another sale back
    /// to the shelf, and pays their amount back.
    #[schema(value_type = schema::QuantityChange)]
    pub quantity: Integer,
    /// The price of one unit. The default is the item's.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub unit_cost: Option<Integer>,
    /// All units that have left. Leaving it out revokes no earlier figure. It is negative only if it repeats a
    /// negative `quantity`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::QuantityChange>)]
    pub shipped: Option<Integer>,
    /// All units that are back on the shelf.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub returned: Option<Integer>,
    /// The channel's id for the line, unique in the order. With it, the line keeps its item when it loses its SKU.
    /// The default is its position, from "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub id: Option<String>,
    /// The price of all its units, in place of `unit_cost`. Only with a negative `quantity` may it have either sign.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::SignedAmount>)]
    pub total: Option<Integer>,
    /// Where its units come from or go to, in place of the order's `locations`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
}

/// The newest version of a channel's order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedOrder {
    /// As it was reported.
    #[schema(value_type = schema::Number)]
    pub version: u64,
    /// In the order of the report.
    #[schema(max_items = 100)]
    pub lines: Vec<ReportedLine>,
    /// Whether a line is unmatched. Add its item, and send the same version again.
    pub unmatched: bool,
    /// As they were reported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<String>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub sold_at: Option<String>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// Units of earlier versions that `lines` do not account for. They stay out of stock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub kept: Vec<ReportedLine>,
}

/// A line as its channel has reported it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedLine {
    /// Its item, or else the number that was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sku: Option<String>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub source_id: Option<String>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub title: Option<String>,
    /// All units that were ordered.
    pub quantity: u64,
    /// The price of one unit, unless the line has a `total`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unit_cost: Option<u64>,
    /// The units that the channel says have left.
    pub shipped: u64,
    /// The units that are back on the shelf.
    pub returned: u64,
    /// Whether it has units and no item, so that it has taken no stock.
    pub unmatched: bool,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub id: Option<String>,
    /// The price of all its units, if it has no `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub total: Option<u64>,
    /// As it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::LocationCode)]
    pub location: Option<String>,
    /// The units of a line that was reported with a negative quantity. Its `quantity` is 0 here.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub taken_back: Option<u64>,
}

impl From<&v2::MatchedLine> for ReportedLine {
    fn from(line: &v2::MatchedLine) -> Self {
        let v2::MatchedLine { reported, item, .. } = line;
        let unit_cost = item.as_ref().map(|item| item.unit_cost).or(reported.unit_cost);
        Self {
            item_number: item.as_ref().map(|item| item.item_number).or(reported.item_number),
            sku: reported.sku.as_deref().map(Into::into),
            source_id: reported.source_id.as_deref().map(Into::into),
            title: reported.title.as_deref().map(Into::into),
            quantity: reported.quantity,
            unit_cost: unit_cost.filter(|_| reported.total.is_none()),
            shipped: reported.shipped,
            returned: reported.returned,
            unmatched: line.is_unmatched(),
            id: reported.id.as_deref().map(Into::into),
            total: reported.total,
            location: reported.location.as_deref().map(Into::into),
            taken_back: (reported.taken_back > 0).then_some(reported.taken_back),
        }
    }
}

impl From<&v2::ChannelOrder> for ReportedOrder {
    fn from(order: &v2::ChannelOrder) -> Self {
        Self {
            version: order.version,
            lines: order.lines.iter().map(Into::into).collect(),
            unmatched: order.is_unmatched(),
            locations: order.locations.iter().map(ToString::to_string).collect(),
            sold_at: order.sold_at_ms.map(rfc3339),
            discount: order.discount,
            kept: order.kept.iter().map(Into::into).collect(),
        }
    }
}
