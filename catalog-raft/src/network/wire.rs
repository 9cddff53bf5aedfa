//! The messages between replicas. We define our own types, which are versioned with the frames. To stay compatible,
//! only ever append to them.

use std::time::Duration;

use catalog_model::{
    encoding::{decode, decode_first, encode},
    frame::Frame,
};
use catalog_net::shortage::Resource;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use super::frame_kind::expected;
use crate::{
    disk::codec::{StoredEntry, StoredLogId, StoredMembership, StoredVote},
    raft::TypeConfig,
};

/// The kinds of frames between replicas. The kinds below 10 belong to the client protocol.
pub mod kind {
    /// Log entries or a heartbeat: an [`super::AppendFrame`].
    pub const APPEND: u8 = 10;
    /// The response to an append: an [`super::AppendAnswer`].
    pub const APPEND_ANSWER: u8 = 11;
    /// [`super::VoteFrame`]: requests a vote.
    pub const VOTE: u8 = 12;
    /// [`super::VoteFrame`]: requests a pre-vote, before the term is raised.
    pub const PRE_VOTE: u8 = 13;
    /// The response to a vote or pre-vote request: a [`super::VoteAnswer`].
    pub const VOTE_ANSWER: u8 = 14;
    /// A request to take over the leadership: a [`super::TransferFrame`].
    pub const TRANSFER: u8 = 15;
    /// The response to a leadership transfer: a [`super::TransferAnswer`].
    pub const TRANSFER_ANSWER: u8 = 16;
    /// The start of a snapshot transfer: a [`super::SnapshotBegin`].
    pub const SNAPSHOT_BEGIN: u8 = 17;
    /// The next bytes of a snapshot file.
    pub const SNAPSHOT_CHUNK: u8 = 18;
    /// The snapshot file is complete.
    pub const SNAPSHOT_END: u8 = 19;
    /// The response to a complete snapshot: a [`super::SnapshotInstalled`].
    pub const SNAPSHOT_INSTALLED: u8 = 20;
    /// Acknowledges that a chunk of a snapshot has arrived and is being written.
    pub const SNAPSHOT_CHUNK_ANSWER: u8 = 21;
    /// Asks whether a replica's disk has space and is responsive. A leader sends this before it hands over. With a
    /// payload, which is only padding, the frame is a probe of the link.
    pub const SPACE: u8 = 22;
    /// The response to [`SPACE`]: a `bool`, or a [`super::Condition`] if the request was a probe.
    pub const SPACE_ANSWER: u8 = 23;
    /// Asks for the last term in which a replica has voted. A leader sends this before it answers a read. The payload
    /// is the request's number, a `u64`.
    pub const TERM: u8 = 24;
    /// The response to [`TERM`]: the request's number and the term.
    pub const TERM_ANSWER: u8 = 25;
    /// Asks a voter whether it has evidence that the leader has failed. The payload is the leader's vote.
    pub const LEADER_CHECK: u8 = 26;
    /// The response to [`LEADER_CHECK`]: a [`super::LeaderReport`], or `None` if the voter follows another leader or is
    /// in an election.
    pub const LEADER_REPORT: u8 = 27;
    /// Shows that the leader is alive. The payload is the leader's vote, and there is no response.
    pub const PULSE: u8 = 28;
    /// The next bytes of a large [`super::AppendFrame`]. An empty [`APPEND`] follows the last part.
    pub const APPEND_PART: u8 = 32;
    /// Acknowledges that an [`APPEND_PART`] has arrived, not that it is on disk.
    pub const APPEND_RECEIPT: u8 = 33;
}

/// The length of a probe and of its response: more than fits into an Ethernet packet.
pub const PROBE_BYTES: usize = 1_500;

/// A replica's health, sent in response to a probe. The response is padded with zeros, so a field that a later release
/// appends reads as zero.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// Whether the replica's disk has space and is responsive.
    pub is_fit: bool,
    /// How long the replica's disk syncs currently take.
    pub sync: Duration,
    /// For how long the replica has led without being able to commit.
    pub stuck: Duration,
    /// Whether the replica's layout lists it as a preferred leader, and its clock is right.
    pub is_preferred: bool,
    /// Whether the replica is sending large appends or a snapshot, which delays its other messages a little.
    pub is_transferring: bool,
    /// What the replica has run out of: 0 for nothing, or else a position in
    /// [`Resource::ALL`] counted from 1.
    pub exhausted: u8,
}

impl Condition {
    pub fn exhausted(&self) -> Option<Resource> {
        Resource::ALL.get(usize::from(self.exhausted).checked_sub(1)?).copied()
    }

    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = encode(self);
        bytes.resize(PROBE_BYTES, 0);
        bytes
    }

    pub fn decode(bytes: &[u8]) -> std::io::Result<Self> {
        let sent: Self = decode_first(bytes)?.0;
        // Cap the peer's durations, so that no calculation with them can overflow.
        let longest = Duration::from_secs(3_600);
        Ok(Self { sync: sent.sync.min(longest), stuck: sent.stuck.min(longest), ..sent })
    }
}

/// A follower's response to a poll about its leader.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderReport {
    /// Whether the follower has evidence that the leader has failed, or has long been without a leader.
    pub is_gone: bool,
    /// The follower's last log entry. `None` if the log is empty, or the follower cannot succeed this leader.
    pub last_log_id: Option<StoredLogId>,
}

/// Raft's AppendEntries request. Without entries it is a heartbeat, or only commits earlier entries.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppendFrame {
    vote: StoredVote,
    prev: Option<StoredLogId>,
    commit: Option<StoredLogId>,
    entries: Vec<StoredEntry>,
}

impl AppendFrame {
    pub fn encode(request: &AppendEntriesRequest<TypeConfig>) -> Vec<u8> {
        encode(&Self {
            vote: request.vote.into(),
            prev: request.prev_log_id.map(Into::into),
            commit: request.leader_commit.map(Into::into),
            entries: request.entries.iter().map(StoredEntry::from).collect(),
        })
    }

    pub fn decode(bytes: &[u8]) -> std::io::Result<AppendEntriesRequest<TypeConfig>> {
        let append: Self = decode(bytes)?;
        Ok(AppendEntriesRequest {
            vote: append.vote.into(),
            prev_log_id: append.prev.map(Into::into),
            leader_commit: append.commit.map(Into::into),
            entries: append.entries.into_iter().map(Into::into).collect(),
        })
    }
}

/// An [`AppendFrame`] in openraft's form.
pub type AppendRequest = AppendEntriesRequest<TypeConfig>;

/// Decodes a frame of a connection that carries only appends.
pub fn decode_append(frame: Frame) -> std::io::Result<AppendRequest> {
    AppendFrame::decode(&expected(frame, kind::APPEND)?.payload)
}

/// The answer to an [`AppendFrame`], sent once all its entries are synced.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendAnswer {
    /// The follower's log matches the leader's, and is synced, up to this entry.
    Matching(Option<StoredLogId>),
    /// The follower's log lacks this entry.
    Conflict(StoredLogId),
    /// The replica has seen a greater vote.
    HigherVote(StoredVote),
}

impl From<AppendResult<TypeConfig>> for AppendAnswer {
    fn from(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(matching) => Self::Matching(matching.map(Into::into)),
            // The frame has no place for openraft's hint. Without a hint, the leader finds the last common entry by
            // bisection.
            Err(AppendError::Conflict { log_id: id, hint: _ }) => Self::Conflict(id.into()),
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote.into()),
        }
    }
}

impl From<AppendAnswer> for AppendResult<TypeConfig> {
    fn from(appended: AppendAnswer) -> Self {
        match appended {
            AppendAnswer::Matching(matching) => Ok(matching.map(Into::into)),
            AppendAnswer::Conflict(id) => Err(AppendError::Conflict { log_id: id.into(), hint: None }),
            AppendAnswer::HigherVote(vote) => Err(AppendError::HigherVote(vote.into())),
        }
    }
}

/// Raft's RequestVote request, also used for pre-votes.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteFrame {
    vote: StoredVote,
    last_log_id: Option<StoredLogId>,
    leadership_transfer: bool,
}

impl From<VoteRequest<TypeConfig>> for VoteFrame {
    fn from(request: VoteRequest<TypeConfig>) -> Self {
        Self {
            vote: request.vote.into(),
            last_log_id: request.last_log_id.map(Into::into),
            leadership_transfer: request.leadership_transfer_from.is_some(),
        }
    }
}

impl VoteFrame {
    /// Converts the frame to openraft's request, for a voter whose current vote is `own`.
    ///
    /// openraft needs to know which leader has handed over, but the frame only says that a handover took place. A
    /// successor runs in the term after its predecessor's, and a term has only one leader. So the predecessor is the
    /// voter's leader exactly if the terms are consecutive.
    pub fn into_request(self, own: Option<StoredVote>) -> VoteRequest<TypeConfig> {
        let is_predecessor = |own: &StoredVote| own.committed && own.term.checked_add(1) == Some(self.vote.term);
        VoteRequest {
            vote: self.vote.into(),
            last_log_id: self.last_log_id.map(Into::into),
            leadership_transfer_from: own.filter(|own| self.leadership_transfer && is_predecessor(own)).map(Into::into),
        }
    }
}

/// The answer to a [`VoteFrame`].
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteAnswer {
    vote: StoredVote,
    granted: bool,
    last_log_id: Option<StoredLogId>,
}

impl From<VoteResponse<TypeConfig>> for VoteAnswer {
    fn from(response: VoteResponse<TypeConfig>) -> Self {
        Self {
            vote: response.vote.into(),
            granted: response.vote_granted,
            last_log_id: response.last_log_id.map(Into::into),
        }
    }
}

impl From<VoteAnswer> for VoteResponse<TypeConfig> {
    fn from(cast: VoteAnswer) -> Self {
        let vote: crate::raft::Vote = cast.vote.into();
        Self::new(vote, cast.last_log_id.map(Into::into), cast.granted)
    }
}

/// Asks a replica to take the leadership.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransferFrame {
    from: StoredVote,
    to: u64,
    last_log_id: Option<StoredLogId>,
}

impl From<TransferLeaderRequest<TypeConfig>> for TransferFrame {
    fn from(request: TransferLeaderRequest<TypeConfig>) -> Self {
        Self {
            from: (*request.from_leader()).into(),
            to: *request.to_node_id(),
            last_log_id: request.last_log_id().map(|id| (*id).into()),
        }
    }
}

impl From<TransferFrame> for TransferLeaderRequest<TypeConfig> {
    fn from(transfer: TransferFrame) -> Self {
        Self::new(transfer.from.into(), transfer.to, transfer.last_log_id.map(Into::into))
    }
}

/// The answer to a [`TransferFrame`].
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransferAnswer {
    /// The replica has accepted the transfer, and the successor will start an election.
    Accepted,
    /// The replica's vote is no longer the vote of the leader that is handing over.
    VoteChanged {
        /// The vote of the leader that is handing over.
        expected: StoredVote,
        actual: StoredVote,
    },
    /// The replica lacks entries, or has not synced them.
    LogNotFlushed {
        /// The leader's last entry.
        expected: Option<StoredLogId>,
        /// The replica's last entry.
        actual: Option<StoredLogId>,
    },
}

/// Starts the transfer of a snapshot.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotBegin {
    pub vote: StoredVote,
    /// The last entry that the snapshot includes.
    pub last_log_id: Option<StoredLogId>,
    /// The log id of the snapshot's membership.
    pub membership_log_id: Option<StoredLogId>,
    pub membership: StoredMembership,
    /// The length of the file, in bytes.
    pub length: u64,
}

/// The answer to a complete snapshot.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotInstalled {
    pub vote: StoredVote,
}

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod golden;
