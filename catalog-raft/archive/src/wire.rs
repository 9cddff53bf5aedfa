//! Messages between an archiver and a replica, on a connection for backups. The archiver asks, and the replica responds to each
//! request. Later versions may add fields at the end of a message.

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

use crate::HistoryId;

/// The kind of a frame that holds a [`Request`].
pub const REQUEST: u8 = 50;
/// The kind of a frame that holds a [`Response`].
pub const RESPONSE: u8 = 51;

/// A request of an archiver. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Asks for the replica's [`Position`].
    Position {
        /// The history, and the revision up to which it can be recovered, if the archiver knows that.
        archived: Option<(HistoryId, Revision)>,
    },
    /// Asks for a [`Segment`](crate::Segment) of committed entries.
    Entries {
        /// The history that the replica must have.
        history: HistoryId,
        /// The segment begins right after this revision.
        after: Revision,
    },
}

/// The response of a replica. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    Position(Position),
    Segment(crate::Segment),
    /// It has no such entries: there are none yet, they are purged, or it has another history.
    NoEntries,
    /// Why it must not be archived from.
    Refused(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Its history, unless its group has no id yet.
    pub history: Option<HistoryId>,
    pub applied: Revision,
    /// Its log begins after this revision.
    pub purged: Revision,
    /// Whether its layout has `[archive]`, so that it keeps its log for the archiver.
    pub keeps_log: bool,
}
