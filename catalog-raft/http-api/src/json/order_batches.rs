//! Documents of `/v1/orders:batch`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, NewLine, Order, Problem, schema};
use crate::object::objects;

/// Independent orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderBatch {
    /// The orders.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub orders: Vec<OrderBatchEntry>,
}

/// An order in a batch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderBatchEntry {
    /// One item may stand on several lines. Its stock and its limit are checked on their sum.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Vec<NewLine>,
    /// Your id for the customer. Limits count by it, and compare it exactly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub customer: Option<String>,
    /// Kept with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub note: Option<String>,
    /// The default is derived from the request's `Idempotency-Key` and the order's position, or else a new UUID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Key>)]
    pub idempotency_key: Option<String>,
    /// The locations that may give the units, in order of preference. By default those that sell always, by priority.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// If false, all lines must come from one location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub split: Option<bool>,
    /// If true, the units leave at once, as at a till, and are not left to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub shipped: Option<bool>,
    /// Your own number for the order. Orders can be found by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reference>)]
    pub reference: Option<String>,
    /// The sales channel that it comes from. Orders, the journal and sales can be filtered by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Channel>)]
    pub channel: Option<String>,
    /// An amount off the whole order, which is spread over its lines in proportion. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub discount: Option<Integer>,
}

/// The results of a batch of orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatchAnswer {
    /// One for each order, in the order of the request.
    pub orders: Vec<OrderBatchOutcome>,
    /// The newest revision of an outcome; 0 if there is none.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// What `POST /v1/orders` would have answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatchOutcome {
    /// The HTTP status.
    #[schema(minimum = 200, maximum = 599)]
    pub status: u16,
    /// The key with which to retry this order.
    pub idempotency_key: String,
    /// With status 201.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Order)]
    pub order: Option<Order>,
    /// With any other status.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Problem)]
    pub problem: Option<serde_json::Value>,
}
