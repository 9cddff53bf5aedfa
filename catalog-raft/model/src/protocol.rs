//! Messages on connections for clients and watchers.
//!
//! A client sends frames of kind [`REQUEST`], each with an [`Envelope`] of a [`Request`]. The replica answers in any
//! order with frames of kind [`RESPONSE`], whose envelopes repeat the `id`. Enums are append-only.

use serde::{Deserialize, Serialize};

pub use self::{
    backup::{BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep},
    members::{Member, MemberChange, Members, Progress},
    upgrade::{Release, Rise, Upgrade, UpgradeStep},
};
use crate::{
    Answer, Command, Event, FullOrder, Hold, Item, ItemNumber, NodeId, Order, OrderId, Revision, Stock, Version,
    encoding::encode,
};

mod backup;
mod members;
mod upgrade;

/// The kind of a frame that holds `Envelope<Request>`.
pub const REQUEST: u8 = 1;
/// The kind of a frame that holds `Envelope<Response>`.
pub const RESPONSE: u8 = 2;
/// The kind of a frame that holds a [`WatchFrom`].
pub const WATCH_FROM: u8 = 3;
/// The kind of a frame that holds a [`WatchFrame`].
pub const WATCH: u8 = 4;

/// The maximum number of commands in a [`Request::Submit`].
pub const MAX_SUBMIT: usize = 4096;
/// The maximum number of items or orders in one [`Response::Read`]. Longer lists are sent in parts.
pub const CHUNK: usize = 1000;

/// Links a response to its request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope<T> {
    /// Chosen by the client, unique among the connection's open requests.
    pub id: u64,
    /// The request or response.
    pub body: T,
}

/// A request to a replica. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Proposes commands, in order. Leader only.
    Submit {
        /// 1 to [`MAX_SUBMIT`] commands.
        commands: Vec<Command>,
        /// How long the client will still wait, in milliseconds.
        wait_ms: u32,
    },
    /// Reads data.
    Read {
        /// What to read.
        view: ReadScope,
        /// How recent the data must be.
        at: ReadAt,
        /// How long to wait until the replica is recent enough, in milliseconds.
        wait_ms: u32,
    },
    /// Asks for a revision that includes every write acknowledged before now (ReadIndex, Raft dissertation 6.4). Leader
    /// only: it first checks with a majority that it still leads.
    ReadIndex {
        /// How long the client will wait, in milliseconds.
        wait_ms: u32,
    },
    /// Asks for the replica's state.
    Status,
    /// Asks for the members of the group: [`Response::Members`].
    Members {
        /// Whether only the leader may answer. Only the leader knows the progress of the others.
        of_leader: bool,
    },
    /// Changes the members of the group. Leader only. The answer is [`Response::Members`] with the new members, or
    /// [`Response::NotChanged`].
    ChangeMembers {
        /// The [`Members::index`] that the change is based on. If the members have changed since, the change is
        /// refused.
        based_on: u64,
        /// The change to make.
        change: MemberChange,
    },
    /// Starts a snapshot on this replica. The answer, [`Response::SnapshotAsked`], comes at once.
    Snapshot,
    /// Hands leadership to another voter. Leader only. The answer is [`Response::Transferred`] or
    /// [`Response::NotTransferred`].
    TransferLeader {
        /// The new leader; `None` for the voter with the most complete log.
        to: Option<NodeId>,
    },
    /// Asks how far an upgrade of the group is, or goes on with it. Leader only. The answer is [`Response::Upgrade`] or
    /// [`Response::NotUpgraded`].
    Upgrade(UpgradeStep),
}

/// What can be read.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ReadScope {
    /// One item.
    Item(ItemNumber),
    /// Items, sorted by number.
    Items {
        /// Only items of this topic.
        topic: Option<String>,
        /// Only items whose title matches a search: for each [word](crate::words()) of the search, the title has a word
        /// that starts with it. [`check_query`](crate::check_query) limits its length.
        words: Option<String>,
        /// Only numbers above this one.
        after: Option<ItemNumber>,
        /// The maximum number of items; `None` for all.
        limit: Option<u32>,
    },
    /// One order.
    Order(OrderId),
    /// Orders, oldest first.
    Orders {
        /// Only orders placed after this one.
        after: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
    },
    /// Orders, newest first.
    NewestOrders {
        /// Only orders placed before this one.
        before: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
    },
    /// One order with all that is known of it.
    FullOrder(OrderId),
    /// The same of orders, oldest first.
    FullOrders {
        /// Only orders placed after this one.
        after: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
    },
    /// The same of orders, newest first.
    NewestFullOrders {
        /// Only orders placed before this one.
        before: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
    },
    /// One hold.
    Hold(OrderId),
    /// Holds that have not ended, sorted by id.
    Holds {
        /// Only holds with ids above this one.
        after: Option<OrderId>,
        /// The maximum number of holds.
        limit: u32,
    },
    /// The stock of an item.
    Stock(ItemNumber),
}

/// How recent the data of a read must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadAt {
    /// Whatever the replica has applied.
    Local,
    /// At least this revision.
    AtLeast(Revision),
    /// Includes every write acknowledged before the request. Any replica can serve it: followers ask the leader for the
    /// revision.
    Linearizable,
}

/// The answer of a replica. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    /// Answers a [`Request::Submit`].
    Submitted {
        /// The leader that committed them.
        leader: NodeId,
        /// One answer for each command, in order.
        answers: Vec<Answer>,
    },
    /// Answers a [`Request::Read`], completely or in part.
    Read {
        /// The revision of the data, equal in all parts.
        revision: Revision,
        /// The data, or the next part of a list.
        data: Data,
        /// Whether this is the last part.
        last: bool,
    },
    /// Answers a [`Request::ReadIndex`].
    ReadIndex(Revision),
    /// Answers a [`Request::Status`].
    Status(Box<Status>),
    /// The request was refused.
    Refused(Refusal),
    /// Answers a [`Request::Members`] or a successful [`Request::ChangeMembers`].
    Members(Box<Members>),
    /// Why a [`Request::ChangeMembers`] was refused, and what to do first.
    NotChanged(String),
    /// Answers a [`Request::Snapshot`].
    SnapshotAsked(SnapshotAsked),
    /// The leader after a [`Request::TransferLeader`].
    Transferred(NodeId),
    /// Why a [`Request::TransferLeader`] was refused, and what to do.
    NotTransferred(String),
    /// Answers a [`Request::Upgrade`].
    Upgrade(Box<Upgrade>),
    /// Why a [`Request::Upgrade`] was refused, and what to do.
    NotUpgraded(String),
}

/// A replica's state when it is asked for a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotAsked {
    /// The revision of its last snapshot; 0 without one.
    pub snapshot: Revision,
    /// Its revision. The new snapshot is complete once [`Status::snapshot`] reaches it.
    pub applied: Revision,
}

impl SnapshotAsked {
    /// Whether the last snapshot is current, so that no new one is built.
    pub fn is_there(&self) -> bool {
        self.snapshot >= self.applied
    }
}

/// The data of a read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Data {
    /// For [`ReadScope::Item`].
    Item(Option<Item>),
    /// For [`ReadScope::Items`].
    Items {
        /// At most [`CHUNK`] in one frame.
        items: Vec<Item>,
        /// In the last part: whether the limit left out items.
        more: bool,
    },
    /// For [`ReadScope::Order`].
    Order(Option<Order>),
    /// For [`ReadScope::Orders`] and [`ReadScope::NewestOrders`].
    Orders {
        /// At most [`CHUNK`] in one frame.
        orders: Vec<Order>,
        /// In the last part: whether the limit left out orders.
        more: bool,
    },
    /// For [`ReadScope::FullOrder`].
    FullOrder(Option<Box<FullOrder>>),
    /// For [`ReadScope::FullOrders`] and [`ReadScope::NewestFullOrders`].
    FullOrders {
        /// At most [`CHUNK`] in one frame.
        orders: Vec<FullOrder>,
        /// In the last part: whether the limit left out orders.
        more: bool,
    },
    /// For [`ReadScope::Hold`].
    Hold(Option<Box<Hold>>),
    /// For [`ReadScope::Holds`].
    Holds {
        /// At most [`CHUNK`] in one frame.
        holds: Vec<Hold>,
        /// In the last part: whether the limit left out holds.
        more: bool,
    },
    /// For [`ReadScope::Stock`]; `None` if there is no such item.
    Stock(Option<Stock>),
}

/// Why a request was refused. Except after [`Refusal::Unknown`], the request has no effect, now or later.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// Only the leader does this.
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
    /// The commands were proposed, but their outcome is not known.
    #[error("outcome unknown")]
    Unknown,
    /// The request is malformed.
    #[error("invalid request: {0}")]
    Invalid(String),
}

/// The role of the leader in [`Status::role`].
pub const LEADER: &str = "leader";
/// The role of a replica whose state differs from the others'. It no longer serves requests.
pub const DIFFERS: &str = "differs";

/// The state of a replica. `GET /v1/status` has the same fields in the same order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// `catalog-1`.
    pub node: String,
    /// Its id.
    pub id: NodeId,
    /// `leader`, `follower`, `candidate`, `learner` or `shutdown`; [`DIFFERS`].
    pub role: String,
    /// The leader, if the replica knows it.
    pub leader: Option<NodeId>,
    /// The term.
    pub term: u64,
    /// Index of the last log entry.
    pub last_log: u64,
    /// Index of the last entry known to be committed.
    pub committed: u64,
    /// Index of the last entry applied: its revision.
    pub applied: Revision,
    /// Index of the last entry in its newest snapshot; 0 without one.
    pub snapshot: u64,
    /// Index of the last entry removed from the log; 0 if the log is complete.
    pub purged: u64,
    /// Hash of items, orders and remembered command ids at revision `applied`.
    pub state_hash: String,
    /// Items in the catalogue.
    pub items: u64,
    /// Orders in the ledger.
    pub orders: u64,
    /// Ids of the voters.
    pub voters: Vec<NodeId>,
    /// Ids of the learners.
    pub learners: Vec<NodeId>,
    /// Always `fsync`.
    pub durability: String,
    /// The version of the program.
    pub version: String,
}

/// Starts a watch stream. A watcher sends this frame and no other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchFrom {
    /// The last revision that the watcher knows; `None` starts at the replica's current revision.
    pub after: Option<Revision>,
}

/// A message on a watch stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchFrame {
    /// All changes in the revisions `(prev, upto]`. Without events it is a bookmark, sent at least every
    /// [`WATCH_IDLE_MS`].
    Events {
        /// The `upto` of the previous frame. In the first frame, the revision that the watcher asked for.
        prev: Revision,
        /// The watcher now knows everything up to this revision.
        upto: Revision,
        /// Sorted by revision, one event for each.
        events: Vec<Event>,
    },
    /// The replica cannot continue from the requested revision: its changes were dropped, or this log never reached it.
    /// Reload the data, then watch from its revision. The replica closes the stream.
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
    use crate::Change;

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
