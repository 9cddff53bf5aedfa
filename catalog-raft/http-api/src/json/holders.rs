//! Documents of `/v1/holds:summary` and `/v1/holds:release`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// Who holds how much.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldSummary {
    /// Those with the most units come first.
    pub holders: Vec<Holder>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// What one token holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Holder {
    /// The token's name. Absent for the holds that name none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
    /// Its holds that have not ended.
    pub holds: u64,
    /// The units in those.
    pub units: u64,
    /// Its places that wait.
    pub places: u64,
}

/// Whose holds to release.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldRelease {
    /// The name of the token, compared exactly. The token may have been removed.
    #[schema(value_type = schema::Identifier)]
    pub by: String,
    /// `next` of the previous response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
}

/// What a release by token did.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldsReleased {
    /// The holds that were released.
    pub holds: u64,
    /// The places that were removed from waiting lists.
    pub places: u64,
    /// The `after` of the next request; null after the last.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision of the release.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}
