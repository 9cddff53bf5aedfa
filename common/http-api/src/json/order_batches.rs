//! Documents of `/v1/orders:batch`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Order, OrderBatchEntry, Problem, schema};
use crate::object::objects;

/// A batch of orders, each of which succeeds or fails independently.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderBatch {
    /// The orders to place.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub orders: Vec<OrderBatchEntry>,
}

/// The results of a batch of orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatchAnswer {
    /// One result for each order, in the same order as in the request.
    pub orders: Vec<OrderBatchOutcome>,
    /// The highest revision at which an order of the batch was decided, or 0 if no order was decided.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The result of one order in a batch: what `POST /v1/orders` would have returned for that order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderBatchOutcome {
    /// The HTTP status for this order.
    #[schema(minimum = 200, maximum = 599)]
    pub status: u16,
    /// The idempotency key with which to retry this order.
    pub idempotency_key: String,
    /// The order that was placed. Present if `status` is 201.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Order)]
    pub order: Option<Order>,
    /// The error. Present if `status` is not 201.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Problem)]
    pub problem: Option<serde_json::Value>,
}
