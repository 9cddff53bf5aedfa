//! The types with which this store configures openraft. openraft is not visible outside this package.
//!
//! Everything that is stored or sent uses our own types, so openraft can be updated without changing a format. When you
//! update openraft, check the following:
//!
//! - `network/tests/guards.rs` provokes faults that earlier versions had. It must still pass.
//! - openraft never cancels a request to a peer, so each request needs our own timeout (`network/client.rs`).
//! - No read may rely on a lease, because `network/failover.rs` starts elections before a lease expires:
//!   `enable_local_lease_read` must stay off.

mod known_level;

use std::fmt;

use bytes::Bytes;
use catalog_model::{
    NodeId,
    encoding::{decode, encode_onto},
    protocol::Member,
    record,
    v2::{Answer, Command},
};
use serde::{Deserialize, Serialize};

use catalog_rules::Level;

pub use self::known_level::newest_level;

openraft::declare_raft_types!(
    /// The configuration of openraft: standard Raft leader ids, batches of commands as entries.
    pub TypeConfig:
        D = Batch,
        R = Answers,
        NodeId = NodeId,
        Node = Peer,
        LeaderId = openraft::impls::leader_id_std::LeaderId<Self::Term, Self::NodeId>,
        ErrorSource = openraft::AnyError,
);

/// Term and index of a log entry.
pub type LogId = openraft::type_config::alias::LogIdOf<TypeConfig>;
/// A term and its candidate, and whether a quorum has granted the vote.
pub type Vote = openraft::type_config::alias::VoteOf<TypeConfig>;
pub type Entry = openraft::type_config::alias::EntryOf<TypeConfig>;
/// The voters and learners of the group.
pub type Membership = openraft::Membership<NodeId, Peer>;
/// A membership and its log id.
pub type StoredMembership = openraft::type_config::alias::StoredMembershipOf<TypeConfig>;
pub type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<TypeConfig>;

/// The commands of one log entry, encoded once by the proposer. Cheap to clone for each follower.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch(pub Bytes);

record! {
    /// The content of a [`Batch`].
    pub struct Commands: Request {
        /// When the entry was proposed, in milliseconds since the Unix epoch, by the leader's clock.
        time_ms: u64,
        /// The entry's commands. Each command's position determines the `n` of its version.
        commands: Vec<Command>,
    }
    optional {
        idle_ms: u32 = (tag 1, level 6),
        /// By how much the test clock of a dev store has moved `time_ms` ahead.
        skipped_ms: Option<u64> = (tag 2, level 10),
    }
}

/// An estimate of a command's encoded size, for preallocation.
const COMMAND_BYTES: usize = 48;

impl Batch {
    /// Encodes the commands of one entry. The first byte is the feature level whose rules apply to them.
    pub fn encode(level: Level, commands: &Commands) -> Self {
        let mut bytes = Vec::with_capacity(commands.commands.len() * COMMAND_BYTES + COMMAND_BYTES);
        bytes.push(level as u8);
        encode_onto(&mut bytes, commands);
        Self(bytes.into())
    }

    /// The entry's feature level. Fails if this program does not know it.
    pub fn level(&self) -> std::io::Result<Level> {
        let invalid = |what: String| std::io::Error::new(std::io::ErrorKind::InvalidData, what);
        let first = self.0.first().ok_or_else(|| invalid("an empty batch".to_owned()))?;
        Level::of(*first).filter(|level| *level <= newest_level()).ok_or_else(|| {
            let known = newest_level() as u8;
            invalid(format!(
                "is of level {first}, and this program knows levels up to {known}: install the version that the other replicas run, or \
                 newer"
            ))
        })
    }

    /// Decodes the entry's feature level and its commands. Stored entries from below level 6 have the first encoding of
    /// commands.
    pub fn decode(&self) -> std::io::Result<(Level, Commands)> {
        let level = self.level()?;
        let rest = &self.0[1..];
        if level >= Level::Six {
            return Ok((level, decode(rest)?));
        }
        let (time_ms, stored): (u64, Vec<catalog_model::Command>) = decode(rest)?;
        Ok((level, Commands::new(time_ms, stored.into_iter().map(Into::into).collect())))
    }
}

impl fmt::Debug for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "batch of {} bytes", self.0.len())
    }
}

/// The answers to the commands of an entry, in order. Empty for an entry without commands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answers(pub Vec<Answer>);

/// A member of the group, as stored in the membership.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Peer {
    /// The replica's name, such as `catalog-2`.
    pub name: String,
    /// The replica's peer address, as `host:port`.
    pub address: String,
    /// The random id of the replica's database. A different disk under the same replica id is refused.
    pub incarnation: u128,
}

impl Peer {
    /// Converts this member to the type of the client protocol.
    pub fn to_member(&self, id: NodeId) -> Member {
        Member { id, name: self.name.clone(), address: self.address.clone(), incarnation: self.incarnation }
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.name, self.address)
    }
}
