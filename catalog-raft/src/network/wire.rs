//! The messages between replicas. They are types of our own, append-only, under the version of the frames.

use std::time::Duration;

use catalog_model::{
    encoding::{decode, decode_first, encode},
    frame::Frame,
};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};

use crate::{
    disk::codec::{StoredEntry, StoredLogId, StoredMembership, StoredVote},
    raft::TypeConfig,
};

/// Kinds of frames between replicas. Those of the client protocol are below 10.
pub mod kind {
    /// [`super::AppendFrame`].
    pub const APPEND: u8 = 10;
    /// [`super::AppendAnswer`].
    pub const APPEND_ANSWER: u8 = 11;
    /// [`super::VoteFrame`]: requests a vote.
    pub const VOTE: u8 = 12;
    /// [`super::VoteFrame`]: requests a pre-vote, before the term is raised.
    pub const PRE_VOTE: u8 = 13;
    /// [`super::VoteAnswer`], to both.
    pub const VOTE_ANSWER: u8 = 14;
    /// [`super::TransferFrame`].
    pub const TRANSFER: u8 = 15;
    /// [`super::TransferAnswer`].
    pub const TRANSFER_ANSWER: u8 = 16;
    /// [`super::SnapshotBegin`].
    pub const SNAPSHOT_BEGIN: u8 = 17;
    /// The next bytes of a snapshot file.
    pub const SNAPSHOT_CHUNK: u8 = 18;
    /// The snapshot file is complete.
    pub const SNAPSHOT_END: u8 = 19;
    /// [`super::SnapshotInstalled`].
    pub const SNAPSHOT_INSTALLED: u8 = 20;
    /// A chunk has arrived and is being written.
    pub const SNAPSHOT_CHUNK_ANSWER: u8 = 21;
    /// Asks whether the disk has space and responds. Sent by a leader before it hands over. With a payload, which is
    /// only padding, it is a probe.
    pub const SPACE: u8 = 22;
    /// The answer: a `bool`, or to a probe a [`super::Condition`].
    pub const SPACE_ANSWER: u8 = 23;
    /// Asks for the last term that a replica has voted in. Sent by a leader before it answers a read. A `u64`: the question's
    /// number.
    pub const TERM: u8 = 24;
    /// The answer: that number, and the term.
    pub const TERM_ANSWER: u8 = 25;
    /// Asks a voter whether the leader's process is gone: the leader's vote.
    pub const LEADER_CHECK: u8 = 26;
    /// The response: a [`super::LeaderReport`], or none if the voter follows another leader or is electing one.
    pub const LEADER_REPORT: u8 = 27;
    /// Shows that the leader is alive: its vote. There is no response.
    pub const PULSE: u8 = 28;
    /// The next bytes of a long [`super::AppendFrame`]. An empty [`APPEND`] follows the last part. Since level 10.
    pub const APPEND_PART: u8 = 32;
    /// A part has arrived. That says nothing about the disk.
    pub const APPEND_RECEIPT: u8 = 33;
}

/// The length of a probe and of its response: more than fits into an Ethernet packet.
pub const PROBE_BYTES: usize = 1_500;

/// What a replica says of itself in response to a probe. Zeros pad it, so a field that a later release appends reads as zero.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// Its disk has space and responds. Releases up to 1.2.0 send only this.
    pub is_fit: bool,
    /// How long its syncs take.
    pub sync: Duration,
    /// For how long it has led without being able to commit.
    pub stuck: Duration,
    /// Its layout names it as a preferred leader, and its clock is right.
    pub is_preferred: bool,
    /// It is sending long appends or a snapshot, which delays its other messages a little.
    pub is_transferring: bool,
}

impl Condition {
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = encode(self);
        bytes.resize(PROBE_BYTES, 0);
        bytes
    }

    pub fn decode(bytes: &[u8]) -> std::io::Result<Self> {
        match decode_first(bytes)? {
            (is_fit, []) => Ok(Self { is_fit, ..Self::default() }),
            _ => {
                let sent: Self = decode_first(bytes)?.0;
                // No calculation with them can overflow then.
                let longest = Duration::from_secs(3_600);
                Ok(Self { sync: sent.sync.min(longest), stuck: sent.stuck.min(longest), ..sent })
            }
        }
    }
}

/// What a follower has found out about its leader.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderReport {
    /// It has evidence against the leader, or has long been without any.
    pub is_gone: bool,
    /// The end of its own log. `None` also if it cannot succeed this leader.
    pub last_log_id: Option<StoredLogId>,
}

/// AppendEntries. Without entries it is a heartbeat, or only commits earlier entries.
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
            commit: own_commit(request.vote.into(), request.leader_commit.map(Into::into)),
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

/// An [`AppendFrame`] as Raft takes it.
pub type AppendRequest = AppendEntriesRequest<TypeConfig>;

/// Decodes a frame of a connection that carries only appends.
pub fn decode_append(frame: Frame) -> std::io::Result<AppendRequest> {
    match frame.kind {
        kind::APPEND => AppendFrame::decode(&frame.payload),
        other => Err(std::io::Error::new(
            std::io::ErrorKind::InvalidData,
            format!("an unexpected frame {other} among appends"),
        )),
    }
}

/// Drops a commit index of a later term than the leader's own.
///
/// With such an index, a follower of 1.0.0 would commit entries that were replaced. openraft ignores one that it receives. It should
/// send none either, but that depends on a race which no test of ours can provoke.
fn own_commit(vote: StoredVote, commit: Option<StoredLogId>) -> Option<StoredLogId> {
    commit.filter(|commit| commit.term <= vote.term)
}

/// The answer to an [`AppendFrame`], sent once all its entries are synced.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendAnswer {
    /// The log matches and is synced up to here.
    Matching(Option<StoredLogId>),
    /// The log lacks this entry.
    Conflict(StoredLogId),
    /// The replica has seen a greater vote.
    HigherVote(StoredVote),
}

impl From<AppendResult<TypeConfig>> for AppendAnswer {
    fn from(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(matching) => Self::Matching(matching.map(Into::into)),
            // Released peers cannot read a hint. Without one, the leader finds the last common entry by bisection.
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

/// RequestVote.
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
    /// The request for a voter whose present vote is `own`.
    ///
    /// openraft wants to know which leader has handed over, and the frame only says that one has. But a successor stands in the term
    /// after that leader's, and a term has one leader. So it is the voter's leader exactly if the terms are consecutive.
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
    /// It will stand for election.
    Accepted,
    /// It follows another vote now.
    VoteChanged {
        /// As the leader saw it.
        expected: StoredVote,
        actual: StoredVote,
    },
    /// It lacks entries, or has not synced them.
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
    /// The log id of its membership.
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
