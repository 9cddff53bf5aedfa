//! The encoding of Raft's records on disk and between replicas. We define our own types because openraft's have no
//! stable encoding. To stay compatible, only ever append to these types. Each stored record starts with a version byte.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use bytes::Bytes;
use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    frame::invalid,
};
use openraft::{EntryPayload, entry::RaftEntry};
use serde::{Deserialize, Serialize};

use crate::raft::{Batch, Entry, LogId, Membership, Peer, Vote};

/// The version byte at the start of each stored record.
const VERSION: u8 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct StoredLogId {
    /// The term of the leader that proposed the entry.
    pub term: u64,
    pub index: u64,
}

impl From<LogId> for StoredLogId {
    fn from(id: LogId) -> Self {
        Self { term: id.leader_id.term, index: id.index }
    }
}

impl From<StoredLogId> for LogId {
    fn from(id: StoredLogId) -> Self {
        Self::new_term_index(id.term, id.index)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredVote {
    pub term: u64,
    /// The replica that was voted for.
    pub node: NodeId,
    /// Whether a quorum granted the vote.
    pub committed: bool,
}

impl From<Vote> for StoredVote {
    fn from(vote: Vote) -> Self {
        Self { term: vote.leader_id.term, node: vote.leader_id.voted_for, committed: vote.committed }
    }
}

impl From<StoredVote> for Vote {
    fn from(vote: StoredVote) -> Self {
        if vote.committed { Self::new_committed(vote.term, vote.node) } else { Self::new(vote.term, vote.node) }
    }
}

/// The group's voters and learners. Decoding checks that every voter is in `nodes`, and that no voter set is empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "UncheckedMembership")]
pub struct StoredMembership {
    configs: Vec<BTreeSet<NodeId>>,
    nodes: BTreeMap<NodeId, Peer>,
}

/// A decoded [`StoredMembership`] that has not been validated yet.
#[derive(Deserialize)]
struct UncheckedMembership {
    configs: Vec<BTreeSet<NodeId>>,
    nodes: BTreeMap<NodeId, Peer>,
}

impl TryFrom<UncheckedMembership> for StoredMembership {
    type Error = String;

    fn try_from(read: UncheckedMembership) -> Result<Self, String> {
        Membership::new(read.configs.clone(), read.nodes.clone()).map_err(|error| error.to_string())?;
        Ok(Self { configs: read.configs, nodes: read.nodes })
    }
}

impl From<&Membership> for StoredMembership {
    fn from(membership: &Membership) -> Self {
        Self {
            configs: membership.get_joint_config().clone(),
            nodes: membership.nodes().map(|(id, peer)| (*id, peer.clone())).collect(),
        }
    }
}

impl From<StoredMembership> for Membership {
    fn from(stored: StoredMembership) -> Self {
        Self::new(stored.configs, stored.nodes).expect("it was a membership, or was checked when decoded")
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredEntry {
    pub log_id: StoredLogId,
    pub payload: StoredPayload,
}

/// The content of a log entry. This is a stored format: add new variants only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredPayload {
    /// A new leader's first entry.
    Blank,
    Batch(Bytes),
    Membership(StoredMembership),
}

impl From<&Entry> for StoredEntry {
    fn from(entry: &Entry) -> Self {
        let payload = match &entry.payload {
            EntryPayload::Blank => StoredPayload::Blank,
            EntryPayload::Normal(Batch(bytes)) => StoredPayload::Batch(bytes.clone()),
            EntryPayload::Membership(membership) => StoredPayload::Membership(membership.into()),
        };
        Self { log_id: entry.log_id.into(), payload }
    }
}

impl From<StoredEntry> for Entry {
    fn from(stored: StoredEntry) -> Self {
        let payload = match stored.payload {
            StoredPayload::Blank => EntryPayload::Blank,
            StoredPayload::Batch(bytes) => EntryPayload::Normal(Batch(bytes)),
            StoredPayload::Membership(membership) => EntryPayload::Membership(membership.into()),
        };
        Self::new(stored.log_id.into(), payload)
    }
}

/// Encodes a record: the version, then bincode.
pub fn to_bytes<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = encode(value);
    bytes.insert(0, VERSION);
    bytes
}

pub fn from_bytes<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match bytes.split_first() {
        Some((&VERSION, rest)) => decode(rest),
        first => Err(invalid(format!("a record of version {:?}, not {VERSION}", first.map(|(version, _)| version)))),
    }
}

pub fn encode_entry(entry: &Entry) -> Vec<u8> {
    to_bytes(&StoredEntry::from(entry))
}

pub fn decode_entry(bytes: &[u8]) -> io::Result<Entry> {
    from_bytes::<StoredEntry>(bytes).map(Entry::from)
}

#[cfg(test)]
pub(crate) mod fuzz;
