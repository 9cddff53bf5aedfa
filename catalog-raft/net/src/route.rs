//! Requests that reach the leader through another replica.

use catalog_model::NodeId;
use serde::{Deserialize, Serialize};

/// The kind of a frame with an id, a [`Route`] and a [`Request`](catalog_model::v2::Request). It gets the usual response.
pub const ROUTED_REQUEST: u8 = 62;
/// A replica below this level would close the connection on such a frame.
pub const ROUTING_LEVEL: u8 = 10;

/// Which of its two hops a request is on. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Route {
    /// The receiver is to pass the request on to this replica, once. If it cannot, it responds with a `NotLeader` that names it.
    To(NodeId),
    /// A replica asks for a read index.
    From(Witness),
}

/// What a replica says of itself, after all reads that will use the response have begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Witness {
    /// Its id.
    pub id: NodeId,
    /// The incarnation of its disk.
    pub incarnation: u128,
    /// The term of its last saved vote.
    pub term: u64,
}
