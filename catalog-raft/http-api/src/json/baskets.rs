//! Documents of baskets and refunds.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, Options, schema};

/// A line of a request for an order or a hold, and what it cost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BasketLine {
    /// Your id for it, or else its position, from "1".
    #[schema(value_type = schema::Identifier)]
    pub id: String,
    /// The item, which may be a kit.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its title at the time.
    pub title: String,
    /// Its SKU at the time, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// Its options at the time, if it had any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// How many units or kits.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// What they cost together, after the discount.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// The units, or the complete kits, that were taken back.
    #[schema(value_type = schema::Number)]
    pub returned: u64,
    /// Its share of the order's discount, if that is above 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// The price that the item had, if the line cost something else.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// What its returns were worth, if that is above 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub returned_total: Option<u64>,
    /// The sum of the refunds that named this line, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// For a kit: the parts that it was sold with.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 30)]
    pub parts: Vec<BasketPart>,
}

/// A part of a kit that was sold or held.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BasketPart {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its title at the time.
    pub title: String,
    /// Its SKU at the time, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// Its units in one kit.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
    /// Its units that were taken back, from all kits of the line.
    #[schema(value_type = schema::Number)]
    pub returned: u64,
}

/// Money that was paid back without goods.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRefund {
    /// In minor units of the order's currency.
    #[schema(value_type = schema::Amount)]
    pub amount: Integer,
    /// The `id` of the line in the order's `basket` that it is for. By default it is for the whole order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub line: Option<String>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}
