//! Requests that reach the leader through another replica.

use catalog_model::NodeId;
use serde::{Deserialize, Serialize};

/// The kind of a frame that holds a request id, a [`Route`] and a [`Request`](catalog_model::v2::Request). The response
/// is an ordinary response frame.
pub const ROUTED_REQUEST: u8 = 62;

/// Which hop a relayed request is on: from the client to the relay, or from the relay to the leader. Add variants only
/// at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Route {
    /// The receiver must forward the request to the replica with this id, in a single attempt. If it cannot, it
    /// responds with a `NotLeader` that names this id.
    To(NodeId),
    /// A replica requests a read index from the leader, and includes its own state as evidence of the leader's term.
    From(Witness),
}

/// A replica's identity and term, sent with a read index request so that the leader can count that replica towards its
/// majority. It must be captured after all reads that will use the response have started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Witness {
    /// The replica's id.
    pub id: NodeId,
    /// The unique id of the replica's disk. A replica that starts with an empty disk gets a new incarnation.
    pub incarnation: u128,
    /// The Raft term of the last vote that the replica has saved.
    pub term: u64,
}
