//! The requests that clients send to a replica, and its responses.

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

/// A request to a replica. Extend it through the types that it contains; a new control request needs a new kind of
/// frame.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a request lives briefly, and a box would cost each read an allocation")]
pub enum Request {
    /// Appends commands to the Raft log, in order. Only the leader accepts this request.
    Submit {
        /// 1 to [`MAX_SUBMIT`](protocol::MAX_SUBMIT) commands.
        commands: Vec<Command>,
        /// The time until the client's deadline, in milliseconds.
        wait_ms: u32,
    },
    /// Reads items, orders, holds or other data without changing anything.
    Read {
        /// What to read.
        scope: ReadScope,
        /// How recent the data must be.
        at: ReadAt,
        /// How long the replica may wait to catch up to the required revision, in milliseconds.
        wait_ms: u32,
    },
    /// A request that neither submits commands nor reads data, such as a status request.
    Control(protocol::Request),
}

/// The response of a replica.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "a response lives briefly, and a box would cost each read an allocation")]
pub enum Response {
    /// The response to a [`Request::Submit`].
    Submitted(Submitted),
    /// The response to a [`Request::Read`], or one part of that response.
    Read {
        /// The revision (log index) at which the data was read. All parts of one response have the same revision.
        revision: Revision,
        /// The result of the read, or the next part of a list that is sent in several frames.
        data: Data,
        /// Whether this frame is the last part of the response.
        last: bool,
    },
    /// The request was refused.
    Refused(Refusal),
    /// The response to a [`Request::Control`].
    Control(protocol::Response),
}

impl From<protocol::Response> for Response {
    fn from(response: protocol::Response) -> Self {
        match response {
            protocol::Response::Refused(refusal) => Self::Refused(refusal),
            control => Self::Control(control),
        }
    }
}

impl Response {
    /// The response to a [`Request::Control`], which may be a refusal. A response of any other kind counts as
    /// [`Refusal::Unknown`].
    pub fn into_control(self) -> protocol::Response {
        match self {
            Self::Control(response) => response,
            Self::Refused(refusal) => protocol::Response::Refused(refusal),
            Self::Submitted(_) | Self::Read { .. } => protocol::Response::Refused(Refusal::Unknown),
        }
    }
}

/// The result of `CatalogClient::submit_v2`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submitted {
    /// The leader that committed the commands.
    pub leader: NodeId,
    /// The result of each submitted command, in the order of the commands.
    pub answers: Vec<Answer>,
}

/// The result of `CatalogClient::read_v2`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadAnswer {
    /// The revision (log index) at which the data was read.
    pub revision: Revision,
    /// The replica that served the read.
    pub replica: NodeId,
    /// The data that was read.
    pub data: Data,
}
