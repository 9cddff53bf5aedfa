//! Numbers and ids that all messages use, and the limits of their values.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::command_id::CommandId;

/// The Raft log index of the last applied entry. All reads, caches and watchers order states by it.
pub type Revision = u64;
/// The number of an item, from 1 to [`MAX_NUMBER`].
pub type ItemNumber = u64;
/// The id of a replica in its Raft group. It is never reused after the replica is removed.
pub type NodeId = u64;
/// The id of an order, which is the id of the command that placed the order.
pub type OrderId = CommandId;

/// The maximum item number, price and stock. Every JSON parser represents integers up to this value exactly.
pub const MAX_NUMBER: u64 = 1 << 53;
/// The maximum number of lines in an order.
pub const MAX_LINES: usize = 100;
/// The maximum duration of a hold (reservation), in seconds: one day.
pub const MAX_HOLD_SECONDS: u32 = 86_400;
/// The maximum number of holds (reservations) in a store at one time.
pub const MAX_HOLDS: u64 = 500_000;
/// The maximum length of a customer's name or a note, in characters.
pub const MAX_BUYER_TEXT: usize = 255;
/// The maximum number of rows in an import.
pub const MAX_IMPORT: usize = 1_000;
/// The maximum number of rows that the refusal of an import lists.
pub const MAX_NAMED_ROWS: usize = 100;
/// The maximum length of a topic, in bytes.
pub const MAX_TOPIC: usize = 256;
/// The maximum length of a title, in bytes.
pub const MAX_TITLE: usize = 1024;

/// The position of a command in the log: its revision and its number within that log entry, written `<revision>.<n>`.
/// Versions are unique across stores, even where their revisions are equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version {
    /// The index of the log entry that contains the command.
    pub revision: Revision,
    /// The command's number within its log entry. Each entry starts counting at a different number, derived from the
    /// entry's time.
    pub n: u32,
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.revision, self.n)
    }
}

impl std::str::FromStr for Version {
    type Err = std::num::ParseIntError;
    fn from_str(s: &str) -> Result<Self, Self::Err> {
        let (revision, n) = s.split_once('.').unwrap_or((s, ""));
        Ok(Self { revision: revision.parse()?, n: n.parse()? })
    }
}
