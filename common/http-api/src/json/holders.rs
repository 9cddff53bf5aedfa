//! Documents of `/v1/holds:summary` and `/v1/holds:release`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// The number of holds and held units of each token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldSummary {
    /// One entry per token, starting with the token that holds the most units.
    pub holders: Vec<Holder>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The holds and waiting-list entries that were made with one token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Holder {
    /// The token's name. Absent in the entry for holds that record no token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
    /// The number of the token's holds that have not ended.
    pub holds: u64,
    /// The number of units in the token's holds that have not ended.
    pub units: u64,
    /// The number of the token's waiting-list entries that are still waiting.
    pub places: u64,
}

/// A request to release all holds of one token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldRelease {
    /// The name of the token, compared exactly. The token may have been removed.
    #[schema(value_type = schema::Identifier)]
    pub by: String,
    /// The `next` of the previous response, to continue the release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
}

/// The result of one request to release a token's holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldsReleased {
    /// The number of holds that were released.
    pub holds: u64,
    /// The number of entries that were removed from waiting lists.
    pub places: u64,
    /// The value to send as `after` in the next request. Null when the release is complete.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision of the release.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}
