//! Documents of baskets and refunds.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, Options, schema};

/// A line of an order or a hold as it was requested, with the amount that the line cost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BasketLine {
    /// Your id for the line. The default is the line's position, starting at "1".
    #[schema(value_type = schema::Identifier)]
    pub id: String,
    /// The number of the item, which may be a kit.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's title when the order or hold was made.
    pub title: String,
    /// The item's SKU when the order or hold was made, if the item had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The item's options when the order or hold was made, if the item had any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// The number of units or kits.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The price of all units of the line, after the discount.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// The number of units, or of complete kits, that were returned.
    #[schema(value_type = schema::Number)]
    pub returned: u64,
    /// The line's share of the order's discount. Absent if the share is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// The item's regular unit price, if the line was sold at a different price.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// The value of the line's returned units. Absent if the value is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub returned_total: Option<u64>,
    /// The sum of the refunds for this line. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// For a kit: the parts that the kit had when it was sold.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 30)]
    pub parts: Vec<BasketPart>,
    /// True if the item was a fee, such as postage, when the order or hold was made.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fee: Option<bool>,
}

/// A part of a kit that was sold or held.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BasketPart {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's title when the order or hold was made.
    pub title: String,
    /// The item's SKU when the order or hold was made, if the item had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The number of units of this part in one kit.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
    /// The number of returned units of this part, summed over all kits of the line.
    #[schema(value_type = schema::Number)]
    pub returned: u64,
}

/// A refund: money that was paid back without a return of goods.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRefund {
    /// The refunded amount, in minor units of the order's currency.
    #[schema(value_type = schema::Amount)]
    pub amount: Integer,
    /// The `id` of the line in the order's `basket` to refund. By default, the refund applies to the whole order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub line: Option<String>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}
