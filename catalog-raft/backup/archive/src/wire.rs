//! Messages between an archiver and a replica, on a connection for backups. The archiver sends requests, and the
//! replica responds to each. Later versions may append fields to a message.
//!
//! A `Position` request is followed by [`Findings`], an optional [`Ticket`], an optional [`Standing`],
//! [`Findings::drill_differences`] and [`Findings::forked_ms`]. Its response is followed by [`Details`] and the number
//! of requested access checks.

use std::net::IpAddr;

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

use crate::HistoryId;

/// The kind of a frame that holds a [`Request`].
pub const REQUEST: u8 = 50;
/// The kind of a frame that holds a [`Response`].
pub const RESPONSE: u8 = 51;

/// A request from an archiver to a replica. This is a wire format: add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Requests the replica's [`Position`].
    Position {
        /// The archived history and the last revision that can be recovered from it, if the archiver knows them.
        archived: Option<(HistoryId, Revision)>,
    },
    /// Requests a [`Segment`](crate::Segment) of committed log entries.
    Entries {
        /// The history that the replica must belong to. Otherwise it returns no entries.
        history: HistoryId,
        /// The segment begins right after this revision.
        after: Revision,
    },
    /// Requests the times of the applied log entries in a range, omitting purged entries.
    Times { first: Revision, last: Revision },
    /// Requests a revision that includes every write acknowledged before the request. This needs a majority of the
    /// replicas.
    ReadIndex,
    /// Requests the archivers that report to the replica. With `check`, the replica also makes them check their access
    /// to the archive again.
    Archivers { check: bool },
}

/// A replica's response to an archiver. This is a wire format: add variants only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    Position(Position),
    Segment(crate::Segment),
    /// The replica lacks the requested entries: they do not exist yet, they are purged, or the replica belongs to
    /// another history.
    NoEntries,
    /// The replica refuses to be archived from, for the given reason.
    Refused(String),
    /// The times of the requested log entries, in milliseconds since the Unix epoch, with 0 for an entry without a
    /// time.
    Times(Vec<u64>),
    ReadIndex(Revision),
    /// The archivers that report to the replica, each with the address from which it connected.
    Archivers(Vec<(IpAddr, Standing)>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The replica's history. `None` if its Raft group has no id yet.
    pub history: Option<HistoryId>,
    pub applied: Revision,
    /// The replica's log begins after this revision.
    pub purged: Revision,
    /// Whether the replica's layout has an `[archive]` table, which makes the replica keep its log until it is
    /// archived.
    pub keeps_log: bool,
}

/// The fields that a replica sends after its [`Position`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details {
    /// The replica's clock, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// The Raft group whose backup the replica's group was restored from, if any.
    pub parent: Option<HistoryId>,
    /// The revision of the backup that the group was restored from, or 0 if this replica joined later.
    pub restored: Revision,
    /// The revision of the last erasure of customer data that was purged from the replica's log, or 0 if none was
    /// purged.
    pub purged_erasure: Revision,
    /// The archive's URL and a revision that the archive contained, as recorded on the replica's disk.
    pub archived: Option<(String, Revision)>,
    /// The tickets (queue positions) of the archivers that report to the replica.
    pub queue: Vec<Ticket>,
}

/// An archiver's position in the queue of archivers that take turns. The archiver with the lowest ticket is the active
/// one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ticket {
    pub number: u64,
    /// The archiver's random id. It breaks the tie between archivers that chose the same ticket number.
    pub archiver: u128,
}

/// The result of an archiver's check of the archive, which it reports to the replicas.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    pub url: String,
    /// Why the newest state cannot be recovered, or why the archiver could not check that.
    pub problem: Option<String>,
    /// The age of the last recoverable write if later writes are missing from the archive, otherwise 0.
    pub lost_seconds: u64,
    /// A warning for the operator that does not prevent a recovery.
    pub warning: Option<String>,
    /// How long ago the last full check of the archive began.
    pub checked_ms_ago: Option<u64>,
    /// When the last successful drill (trial recovery) ended, in milliseconds since the Unix epoch.
    pub drill_ms: Option<u64>,
    pub has_drill_failed: bool,
    /// Whether a rollback of the store's disks was detected in the last day.
    pub is_forked: bool,
    /// The number of accounting discrepancies that the last successful drill found. Serde skips this field, because it
    /// is sent separately at the end of the message.
    #[serde(skip)]
    pub drill_differences: u64,
    /// When the rollback of `is_forked` was found, which tells it from a later one. It is sent separately too.
    #[serde(skip)]
    pub forked_ms: Option<u64>,
}

/// The result of an archiver's last check of its own access to the archive. Standby archivers report it too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    pub url: String,
    /// The id of the archiver's encryption keys, in the form used in the names of objects.
    pub keys: String,
    /// How long ago the last access check began. `None` until the first check has finished.
    pub checked_ms_ago: Option<u64>,
    /// Why the archiver cannot archive this store, if it cannot.
    pub problem: Option<String>,
    /// Whether the archive is a folder on the system disk or data disk of the archiver's own machine.
    pub is_on_own_disk: bool,
    /// The age of the last heartbeat that the archiver found in the archive. An outdated copy of the archive has no
    /// recent heartbeat.
    pub heartbeat_ms_ago: Option<u64>,
    /// The age of the last successful drill that had a private key for the archiver's recipients. `None` if a drill has
    /// failed since.
    pub drill_ms_ago: Option<u64>,
}
