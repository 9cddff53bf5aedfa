//! The control requests of a replica's clients, the messages of its watchers, and the parts that all requests share.
//!
//! A client sends frames with an [`Envelope`] of a [`v2::Request`](crate::v2::Request). The replica responds in any
//! order, with envelopes that repeat the request's `id`. New enum variants go at the end.

use serde::{Deserialize, Serialize};

pub use self::{
    backup::{BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep},
    members::{Member, MemberChange, Members, Progress},
    upgrade::{Release, Rise, Upgrade, UpgradeStep},
};
use crate::{Event, NodeId, Revision, encoding::encode};

mod backup;
mod members;
mod upgrade;

/// The kind of a frame that holds a [`WatchFrom`].
pub const WATCH_FROM: u8 = 3;
/// The kind of a frame that holds a [`WatchFrame`].
pub const WATCH: u8 = 4;

/// The maximum number of commands in one request.
pub const MAX_SUBMIT: usize = 4096;
/// The maximum number of items or orders in one response frame. Longer lists are sent in parts.
pub const CHUNK: usize = 1000;
/// The maximum number of rows in a page of sales by item or of past stock. It is large because every page of sales sums
/// and ranks all items, and because a person waits for the whole report.
pub const MAX_REPORT_PAGE: u32 = 50_000;

/// Wraps a request or a response with the id that matches the two to each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope<T> {
    /// The request's id. The client chooses it, and it is unique among the connection's open requests.
    pub id: u64,
    /// The request or response.
    pub body: T,
}

/// A request that neither submits commands nor reads data. The encoding depends on the order of the variants, so add
/// variants only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Never sent. It only keeps the positions of the later variants.
    Unused0,
    /// Never sent. It only keeps the positions of the later variants.
    Unused1,
    /// Requests a revision that includes every write acknowledged so far (ReadIndex, Raft dissertation 6.4). Only the
    /// leader responds, after it has confirmed with a majority that it is still the leader.
    ReadIndex {
        /// How long the client will wait, in milliseconds.
        wait_ms: u32,
    },
    /// Requests the replica's role, log positions and counters.
    Status,
    /// Requests the members of the Raft group. The response is [`Response::Members`].
    Members {
        /// Whether only the leader may respond. Only the leader's response has the replication progress of the members.
        of_leader: bool,
    },
    /// Changes the members of the Raft group. Only the leader accepts this request. The response is
    /// [`Response::Members`] with the new members, or [`Response::NotChanged`].
    ChangeMembers {
        /// The [`Members::index`] of the membership that the change assumes. The change is refused if the membership
        /// has changed since.
        based_on: u64,
        /// The change to make.
        change: MemberChange,
    },
    /// Starts a snapshot on the receiving replica, which responds with [`Response::SnapshotAsked`] without waiting for
    /// it.
    Snapshot,
    /// Hands leadership to another voter. Leader only. The answer is [`Response::Transferred`] or
    /// [`Response::NotTransferred`].
    TransferLeader {
        /// The new leader; `None` for the voter with the most complete log.
        to: Option<NodeId>,
    },
    /// Queries, finishes or postpones an upgrade of the group. Only the leader accepts this request. The response is
    /// [`Response::Upgrade`] or [`Response::NotUpgraded`].
    Upgrade(UpgradeStep),
}

/// How recent the data of a read must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadAt {
    /// Reads the replica's current state without waiting. The data may be stale.
    Local,
    /// Waits until the replica has applied at least this revision (log index).
    AtLeast(Revision),
    /// The read includes every write acknowledged before the request. Any replica can serve the read: a follower first
    /// gets the required revision from the leader.
    Linearizable,
}

/// A replica's response to a [`Request`]. The encoding depends on the order of the variants, so add variants only at
/// the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    /// Never sent. It only keeps the positions of the later variants.
    Unused0,
    /// Never sent. It only keeps the positions of the later variants.
    Unused1,
    /// Answers a [`Request::ReadIndex`].
    ReadIndex(Revision),
    /// Answers a [`Request::Status`].
    Status(Box<Status>),
    /// The request was refused.
    Refused(Refusal),
    /// Answers a [`Request::Members`] or a successful [`Request::ChangeMembers`].
    Members(Box<Members>),
    /// A [`Request::ChangeMembers`] was refused. The text gives the reason and the next step.
    NotChanged(String),
    /// Answers a [`Request::Snapshot`].
    SnapshotAsked(SnapshotAsked),
    /// The leader after a [`Request::TransferLeader`].
    Transferred(NodeId),
    /// A [`Request::TransferLeader`] was refused. The text gives the reason and the next step.
    NotTransferred(String),
    /// Answers a [`Request::Upgrade`].
    Upgrade(Box<Upgrade>),
    /// A [`Request::Upgrade`] was refused. The text gives the reason and the next step.
    NotUpgraded(String),
}

/// A replica's state at the time when it received a request for a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotAsked {
    /// The revision of the replica's last snapshot; 0 if it has none.
    pub snapshot: Revision,
    /// The replica's current revision. The new snapshot is complete once [`Status::snapshot`] reaches this value.
    pub applied: Revision,
}

impl SnapshotAsked {
    /// Whether the last snapshot already includes every applied entry, so that no new snapshot is built.
    pub fn is_there(&self) -> bool {
        self.snapshot >= self.applied
    }
}

/// Why a request was refused. Except after [`Refusal::Unknown`], the request has no effect, now or later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The request needs the leader, and the receiving replica is not the leader.
    #[error("not the leader")]
    NotLeader {
        /// The leader, if this replica knows it.
        leader: Option<NodeId>,
    },
    /// Too many requests are waiting. Try again later.
    #[error("overloaded")]
    Overloaded,
    /// The leader has no majority, or the replica did not reach the required revision in time.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The commands were proposed to the Raft group, and may or may not take effect.
    #[error("outcome unknown")]
    Unknown,
    /// The request is malformed.
    #[error("invalid request: {0}")]
    Invalid(String),
}

/// The role of the leader in [`Status::role`].
pub const LEADER: &str = "leader";
/// The value of [`Status::role`] for a replica whose data has diverged from the other replicas' data. That replica no
/// longer serves requests.
pub const DIFFERS: &str = "differs";

/// The state of a replica. `GET /v1/status` has the same fields in the same order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The replica's name, such as `catalog-1`.
    pub node: String,
    /// The replica's id.
    pub id: NodeId,
    /// The replica's Raft role: `leader`, `follower`, `candidate`, `learner` or `shutdown`. It is [`DIFFERS`] if the
    /// replica's data has diverged.
    pub role: String,
    /// The leader, if the replica knows it.
    pub leader: Option<NodeId>,
    /// The replica's current Raft term.
    pub term: u64,
    /// Index of the last log entry.
    pub last_log: u64,
    /// Index of the last entry known to be committed.
    pub committed: u64,
    /// The index of the last applied log entry, which is the replica's revision.
    pub applied: Revision,
    /// The index of the last log entry in the replica's newest snapshot; 0 if it has no snapshot.
    pub snapshot: u64,
    /// Index of the last entry removed from the log; 0 if the log is complete.
    pub purged: u64,
    /// Hash of items, orders and remembered command ids at revision `applied`.
    pub state_hash: String,
    /// The number of items in the catalogue.
    pub items: u64,
    /// The number of stored orders.
    pub orders: u64,
    /// Ids of the voters.
    pub voters: Vec<NodeId>,
    /// Ids of the learners.
    pub learners: Vec<NodeId>,
    /// How the replica makes writes durable. The value is always `fsync`.
    pub durability: String,
    /// The version of the program.
    pub version: String,
}

/// Starts a watch stream. A watcher sends this frame and no other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchFrom {
    /// The last revision that the watcher has already seen; `None` starts at the replica's current revision.
    pub after: Option<Revision>,
}

/// A message on a watch stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchFrame {
    /// All changes in the revisions `(prev, upto]`. A frame without events is a bookmark, which only reports progress.
    /// A frame is sent at least every [`WATCH_IDLE_MS`] milliseconds.
    Events {
        /// The revision after which this frame's changes start: the previous frame's `upto`, or in the first frame the
        /// revision that the watcher requested.
        prev: Revision,
        /// With this frame, the watcher has received all changes up to this revision.
        upto: Revision,
        /// One event for each revision that changed items, sorted by revision.
        events: Vec<Event>,
    },
    /// The replica cannot continue from the requested revision: it has discarded those changes, or its log never
    /// reached that revision. It closes the stream. Reload the data, then watch from the revision of the reloaded data.
    Compacted {
        /// The oldest revision from which a watch can resume.
        oldest: Revision,
    },
}

/// Encodes a [`WatchFrame::Events`] from events that are already encoded.
pub fn events_frame(prev: Revision, upto: Revision, encoded: &[impl AsRef<[u8]>]) -> Vec<u8> {
    // Bincode encodes a list as its length followed by its elements.
    let mut payload = encode(&WatchFrame::Events { prev, upto, events: Vec::new() });
    payload.pop();
    payload.extend(encode(&encoded.len()));
    encoded.iter().for_each(|event| payload.extend_from_slice(event.as_ref()));
    payload
}

/// The maximum time between two frames of a watch stream, in milliseconds.
pub const WATCH_IDLE_MS: u64 = 100;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Change, Version};

    #[test]
    fn encoded_events_give_the_same_frame() {
        let event = |revision| {
            let change =
                |n| Change::Withdrawn { item_number: n, topic: "t".into(), version: Version { revision, n: 7 } };
            Event { revision, changes: (0..revision).map(change).collect() }
        };
        for count in [0, 1, 250, 251, 300] {
            let events: Vec<_> = (1..=count).map(event).collect();
            let encoded: Vec<_> = events.iter().map(encode).collect();
            let (prev, upto) = (count * 1000, u64::MAX);
            assert_eq!(events_frame(prev, upto, &encoded), encode(&WatchFrame::Events { prev, upto, events }));
        }
    }
}
