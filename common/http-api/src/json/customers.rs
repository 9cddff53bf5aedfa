//! Documents of `/v1/customers:erase`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// A request to erase a customer's personal data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Erasure {
    /// The `customer` of the orders and holds, compared exactly.
    #[schema(value_type = schema::BuyerText)]
    pub customer: String,
}

/// The result of one erasure request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Erased {
    /// The number of orders whose customer and note were erased.
    pub orders: u64,
    /// The number of holds and waiting-list entries whose customer and note were erased.
    pub holds: u64,
    /// Whether the request must be repeated to erase the rest.
    pub more: bool,
    /// The revision of the erasure. The data is gone from a replica's files once the replica's metric
    /// `catalog_scrubbed_index` reaches this revision.
    pub revision: u64,
}
