//! Requests and responses. A client sends them only to a replica that has named its level in the
//! handshake, and the replica responds in the encoding of each request.

use serde::{Deserialize, Serialize};

use super::{action::Command, outcome::Answer, query::ReadScope, read::Data};
use crate::{
    NodeId, Revision,
    protocol::{self, ReadAt, Refusal},
};

/// The kind of a frame that holds an [`Envelope`](protocol::Envelope) of a [`Request`].
pub const REQUEST: u8 = 40;
/// The kind of a frame that holds an [`Envelope`](protocol::Envelope) of a [`Response`].
pub const RESPONSE: u8 = 41;

/// A request to a replica. It grows through the types in it; a new control request needs a new kind of frame.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a request lives briefly, and a box would cost each read an allocation")]
pub enum Request {
    /// Proposes commands, in order. Leader only.
    Submit {
        /// 1 to [`MAX_SUBMIT`](protocol::MAX_SUBMIT) commands.
        commands: Vec<Command>,
        /// How long the client will still wait, in milliseconds.
        wait_ms: u32,
    },
    /// Reads data.
    Read {
        /// What to read.
        scope: ReadScope,
        /// How recent the data must be.
        at: ReadAt,
        /// How long to wait until the replica is recent enough, in milliseconds.
        wait_ms: u32,
    },
    /// Any request but those two.
    Control(protocol::Request),
}

/// The response of a replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    /// For [`Request::Submit`].
    Submitted(Submitted),
    /// For [`Request::Read`], completely or in part.
    Read {
        /// The revision of the data, equal in all parts.
        revision: Revision,
        /// The data, or the next part of a list.
        data: Data,
        /// Whether this is the last part.
        last: bool,
    },
    /// The request was refused.
    Refused(Refusal),
    /// For [`Request::Control`].
    Control(protocol::Response),
}

/// The result of `CatalogClient::submit_v2`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submitted {
    /// The leader that decided the commands.
    pub leader: NodeId,
    /// One answer for each command, in order.
    pub answers: Vec<Answer>,
}

/// The result of `CatalogClient::read_v2`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadAnswer {
    /// The revision of the data.
    pub revision: Revision,
    /// The replica that served it.
    pub replica: NodeId,
    /// The data.
    pub data: Data,
}
