//! Documents of `/v1/customers:erase`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// Whom to erase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Erasure {
    /// The `customer` of the orders and holds, compared exactly.
    #[schema(value_type = schema::BuyerText)]
    pub customer: String,
}

/// What one round of an erasure did.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Erased {
    /// The number of orders that lost their customer and note.
    pub orders: u64,
    /// The same for holds and places in waiting lists.
    pub holds: u64,
    /// Whether the request must be repeated to erase the rest.
    pub more: bool,
    /// The revision of the erasure. A replica's files are clean once its `catalog_scrubbed_index` has reached it.
    pub revision: u64,
}
