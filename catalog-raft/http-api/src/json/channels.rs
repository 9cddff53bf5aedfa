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
    /// The locations that give further units, in order of preference. The first owes what is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// When the channel sold it. Sales count on the day on which they are recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub sold_at: Option<Time>,
    /// The ISO 4217 code of its costs; the shop's by default. Each line needs `unit_cost` then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[A-Za-z]{3}$")]
    pub currency: Option<String>,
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
    /// What the channel calls it, for people who look at an unmatched line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 1024)]
    pub title: Option<String>,
    /// All units that were ordered, including those that have left.
    #[schema(value_type = schema::Number)]
    pub quantity: Integer,
    /// The price of one unit. The default is the item's.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub unit_cost: Option<Integer>,
    /// All units that have left.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub shipped: Option<Integer>,
    /// All units that are back on the shelf.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub returned: Option<Integer>,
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
    /// The price of one unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unit_cost: Option<u64>,
    /// The units that the channel says have left.
    pub shipped: u64,
    /// The units that are back on the shelf.
    pub returned: u64,
    /// Whether it has units and no item, so that it has taken no stock.
    pub unmatched: bool,
}

impl From<&v2::ChannelOrder> for ReportedOrder {
    fn from(order: &v2::ChannelOrder) -> Self {
        let line = |v2::MatchedLine { reported, item, .. }: &v2::MatchedLine| ReportedLine {
            item_number: item.as_ref().map(|item| item.item_number).or(reported.item_number),
            sku: reported.sku.as_deref().map(Into::into),
            source_id: reported.source_id.as_deref().map(Into::into),
            title: reported.title.as_deref().map(Into::into),
            quantity: reported.quantity,
            unit_cost: item.as_ref().map(|item| item.unit_cost).or(reported.unit_cost),
            shipped: reported.shipped,
            returned: reported.returned,
            unmatched: item.is_none() && reported.quantity > 0,
        };
        Self {
            version: order.version,
            lines: order.lines.iter().map(line).collect(),
            unmatched: order.is_unmatched(),
            locations: order.locations.iter().map(ToString::to_string).collect(),
            sold_at: order.sold_at_ms.map(rfc3339),
        }
    }
}
