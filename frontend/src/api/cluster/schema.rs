//! Hand-written OpenAPI schemas for the parts of `/v1/cluster` whose schemas cannot be derived. Tests check real
//! messages against these schemas.

use catalog_model::protocol::{DIFFERS, LEADER};
use http_api::json::schema::one_of;
use utoipa::{
    ToSchema,
    openapi::{ObjectBuilder, Type, schema::SchemaType},
};

const ROLES: [&str; 6] = [LEADER, "follower", "candidate", "learner", "shutdown", DIFFERS];

/// The status that a replica reports about itself.
#[derive(ToSchema)]
#[allow(dead_code, reason = "describes `Status` of catalog-client, which does not depend on utoipa")]
pub(super) struct ReplicaStatus {
    node: String,
    id: u64,
    #[schema(schema_with = role)]
    role: String,
    #[schema(required)]
    leader: Option<u64>,
    term: u64,
    last_log: u64,
    committed: u64,
    applied: u64,
    snapshot: u64,
    purged: u64,
    /// A checksum of the replica's data. Replicas with the same `applied` must have the same hash.
    state_hash: String,
    items: u64,
    orders: u64,
    voters: Vec<u64>,
    learners: Vec<u64>,
    durability: String,
    version: String,
}

/// An event in the life of a server, such as going down or being elected. `what` determines which optional fields are
/// present.
#[derive(ToSchema)]
#[allow(dead_code, reason = "describes `observer::Event`, whose enum would generate as eight unnamed models")]
pub(super) struct ClusterEvent {
    at_ms: u64,
    node: String,
    #[schema(schema_with = what)]
    what: String,
    #[schema(nullable = false)]
    led: Option<bool>,
    after_ms: Option<u64>,
    #[schema(nullable = false)]
    behind: Option<u64>,
    #[schema(nullable = false)]
    entries: Option<u64>,
    #[schema(nullable = false)]
    term: Option<u64>,
    #[schema(nullable = false)]
    revision: Option<u64>,
    #[schema(nullable = false)]
    voters: Option<Vec<u64>>,
}

fn role() -> ObjectBuilder {
    one_of(&ROLES)
}

pub(super) fn role_or_null() -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(SchemaType::from_iter([Type::String, Type::Null]))
        .enum_values(Some(ROLES.into_iter().map(Some).chain([None])))
}

pub(super) fn stream_state() -> ObjectBuilder {
    one_of(&["live", "cut"])
}

fn what() -> ObjectBuilder {
    one_of(&["down", "up", "caught-up", "elected", "snapshot", "voters", "stream-cut", "stream-live"])
}
