//! Messages between an archiver and a replica, on a connection for backups. The archiver asks, and the replica responds to each
//! request. Later versions may add fields at the end of a message.
//!
//! Since version 1.2, [`Findings`] and an optional [`Ticket`] follow a request for the position, and [`Details`] its response. Only a
//! replica that sends details knows the requests after `Entries`.
//!
//! Since version 1.3, an optional [`Standing`] follows the ticket, and the number of checks that were requested follows the details.
//!
//! After version 1.4, [`Findings::drill_differences`] follows the standing.

use std::net::IpAddr;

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
    /// Asks for the times of the applied entries in a range, without those that are purged.
    Times { first: Revision, last: Revision },
    /// Asks for a revision that includes every write that was acknowledged before. It needs a majority.
    ReadIndex,
    /// Asks for the archivers that it hears from. With `check`, it asks them to check their access again.
    Archivers { check: bool },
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
    /// In milliseconds since the Unix epoch; 0 for an entry without a time.
    Times(Vec<u64>),
    ReadIndex(Revision),
    /// Each with the address from which it has connected.
    Archivers(Vec<(IpAddr, Standing)>),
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

/// What a replica tells beside its [`Position`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details {
    /// Its clock, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// The group whose backup this one began with.
    pub parent: Option<HistoryId>,
    /// The revision of that backup; 0 if this replica has joined later.
    pub restored: Revision,
    /// The last erasure that has left its log; 0 if none has.
    pub purged_erasure: Revision,
    /// The archive, and a revision that it had, as this disk remembers them.
    pub archived: Option<(String, Revision)>,
    /// The tickets of the archivers that it hears from.
    pub queue: Vec<Ticket>,
}

/// An archiver's place among those that take turns. The one with the lowest works.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ticket {
    pub number: u64,
    /// Random. It decides between archivers that drew a number at the same time.
    pub archiver: u128,
}

/// What an archiver has found in the archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    pub url: String,
    /// Why the newest state cannot be recovered, or why that is unknown.
    pub problem: Option<String>,
    /// How long before now the last write was made that can be recovered, if later ones are lost.
    pub lost_seconds: u64,
    /// What an operator should know, although all can be recovered.
    pub warning: Option<String>,
    /// How long ago the last full check began.
    pub checked_ms_ago: Option<u64>,
    /// When the last good drill ended, in milliseconds since the Unix epoch.
    pub drill_ms: Option<u64>,
    pub has_drill_failed: bool,
    /// Whether a rollback of the store's disks was found in the last day.
    pub is_forked: bool,
    /// How many differences the last good drill has found in the books. It is sent at the end of the message.
    #[serde(skip)]
    pub drill_differences: u64,
}

/// Whether an archiver could do the work, as it has last checked that itself. One that stands by has this too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    pub url: String,
    /// Its recipients, as the names of objects have them.
    pub keys: String,
    /// How long ago that check began. `None` before the first has ended.
    pub checked_ms_ago: Option<u64>,
    /// Why it cannot archive this store.
    pub problem: Option<String>,
    /// Whether the archive is a folder on the system or data disk of its own machine.
    pub is_on_own_disk: bool,
    /// The age of the last heartbeat that it has found. An outdated copy of the archive has no recent one.
    pub heartbeat_ms_ago: Option<u64>,
    /// The age of the last drill that had a key of its recipients, unless one has failed since.
    pub drill_ms_ago: Option<u64>,
}
