//! Documents of `/v1/channels`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, Time, schema};
use crate::{object::objects, time::rfc3339};

/// The current state of an order in the sales channel that took it, such as a marketplace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderReport {
    /// Any integer that increases with each change of the order, such as the channel's timestamp of the last change.
    #[schema(value_type = schema::Number)]
    pub version: Integer,
    /// All lines of the order, even if the order is cancelled. Several lines may name the same item.
    #[serde(deserialize_with = "objects")]
    #[schema(max_items = 100)]
    pub lines: Vec<ReportLine>,
    /// True if the order is cancelled. The store then frees the units that have not been shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub cancelled: Option<bool>,
    /// Your id for the customer. If omitted, the customer from an earlier version of the order is kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub customer: Option<String>,
    /// The locations that supply the order's units, in order of preference. Missing units are recorded as owed by the
    /// first location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// When the channel made the sale. Sales reports ignore this time, and count a sale on the day when the store
    /// records it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub sold_at: Option<Time>,
    /// The ISO 4217 code of the order's prices. The default is the shop's currency. If you set this field, each line
    /// needs `unit_cost` or `total`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[A-Za-z]{3}$")]
    pub currency: Option<String>,
    /// An amount off the whole order. It is spread proportionally over the lines that sell units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub discount: Option<Integer>,
}

/// A line of a channel's order. The store finds the line's item by `source_id`, then by `sku`, then by `item_number`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportLine {
    /// The item's number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::ItemNumber>)]
    pub item_number: Option<Integer>,
    /// The item's SKU. An empty string counts as absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 255)]
    pub sku: Option<String>,
    /// The item's source id. An empty string counts as absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 255)]
    pub source_id: Option<String>,
    /// The channel's title for the line, which helps staff identify a line that matches no item. Erasing the customer's
    /// data removes the title.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 1024)]
    pub title: Option<String>,
    /// All units that were ordered, including units that have been shipped. A negative number records a return from
    /// another sale: the units go back on the shelf, and their amount is paid back.
    #[schema(value_type = schema::QuantityChange)]
    pub quantity: Integer,
    /// The price of one unit. The default is the item's price.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub unit_cost: Option<Integer>,
    /// The total number of units that have been shipped. Omitting this field does not undo shipments that were reported
    /// earlier. The value can be negative only if it equals a negative `quantity`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::QuantityChange>)]
    pub shipped: Option<Integer>,
    /// The total number of units that were returned and are back on the shelf.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub returned: Option<Integer>,
    /// The channel's id for the line, unique within the order. A line with an id stays matched to its item even if a
    /// later version lacks the SKU. The default is the line's position, starting at "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub id: Option<String>,
    /// The price of all units of the line, instead of `unit_cost`. With a negative `quantity`, either sign is accepted.
    /// Otherwise the total must not be negative.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::SignedAmount>)]
    pub total: Option<Integer>,
    /// The location that supplies or takes back this line's units. Overrides the order's `locations`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
}

/// The newest version of a channel's order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedOrder {
    /// The `version` of the channel's latest report.
    #[schema(value_type = schema::Number)]
    pub version: u64,
    /// The order's lines, in the same order as in the report.
    #[schema(max_items = 100)]
    pub lines: Vec<ReportedLine>,
    /// Whether any line matches no item. To fix that, add the item, and send the same version of the report again.
    pub unmatched: bool,
    /// The `locations` in the channel's report.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<String>,
    /// When the channel made the sale, according to its report.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub sold_at: Option<String>,
    /// When sales reports count the order's first sale: the `sold_at` of that version, but no later than its report.
    /// Absent if the sale counts when it was reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub counts_at: Option<String>,
    /// The amount off the whole order, according to the channel's report.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// Units from earlier versions of the order that `lines` no longer accounts for. These units are not put back into
    /// stock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub kept: Vec<ReportedLine>,
}

/// An order line as the sales channel reported it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedLine {
    /// The number of the matched item or, if no item matched, the number that the channel reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// The SKU that the channel reported for the line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sku: Option<String>,
    /// The source id that the channel reported for the line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub source_id: Option<String>,
    /// The title that the channel reported for the line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub title: Option<String>,
    /// All units that were ordered.
    pub quantity: u64,
    /// The price of one unit, unless the line has a `total`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub unit_cost: Option<u64>,
    /// The number of units that the channel reports as shipped.
    pub shipped: u64,
    /// The number of units that were returned and are back on the shelf.
    pub returned: u64,
    /// True if the line has units but matches no item. An unmatched line has taken no stock.
    pub unmatched: bool,
    /// The id that the channel reported for the line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub id: Option<String>,
    /// The price of all units of the line, if the line has no `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub total: Option<u64>,
    /// The location that the channel reported for the line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::LocationCode)]
    pub location: Option<String>,
    /// For a line that was reported with a negative quantity: the number of units taken back. `quantity` is then 0.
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
            unit_cost: if reported.total.is_none() { unit_cost } else { None },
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
            counts_at: order.counts_at_ms.map(rfc3339),
            discount: order.discount,
            kept: order.kept.iter().map(Into::into).collect(),
        }
    }
}
