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
/// An order has the id of the command that placed it.
pub type OrderId = CommandId;

/// The largest item number, cost and stock. Every JSON reader represents integers up to here exactly.
pub const MAX_NUMBER: u64 = 1 << 53;
/// The maximum number of lines in an order.
pub const MAX_LINES: usize = 100;
/// The longest hold, in seconds: a day.
pub const MAX_HOLD_SECONDS: u32 = 86_400;
/// The most holds at a time.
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

/// Identifies a change: its revision and the command's number within the log entry, written `<revision>.<n>`. It is
/// unique across stores, although their revisions may be equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version {
    /// Log index.
    pub revision: Revision,
    /// The number of the command within its entry. Entries start counting at different numbers, derived from their time.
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
