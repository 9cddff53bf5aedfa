//! Messages about an upgrade of the group, see [`Request::Upgrade`](super::Request::Upgrade).

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// The operation that an upgrade request performs. Add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum UpgradeStep {
    /// Only reports the state of the upgrade, and changes nothing.
    Look,
    /// Raises the group to the newest feature level that all replicas support. After that, a rollback to an earlier
    /// release is impossible.
    Finish,
    /// Keeps the group at its current feature level until an operator sends [`UpgradeStep::Finish`].
    Hold,
}

/// The state of a rolling upgrade of the Raft group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upgrade {
    /// The group's current feature level: the version of the rules by which it applies log entries.
    pub level: u8,
    /// The release that each member runs.
    pub releases: Vec<Release>,
    /// Whether and when the group moves to a newer feature level.
    pub rise: Rise,
}

/// Which release a member runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// The replica's id.
    pub id: NodeId,
    /// The replica's name, such as `catalog-2`.
    pub node: String,
    /// The replica's program version, and the newest feature level that it supports. `None` if the replica does not
    /// respond.
    pub program: Option<(String, u8)>,
}

/// Whether and when the Raft group moves to a newer feature level. Add variants only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rise {
    /// The group is already at the newest feature level that its members support.
    Done,
    /// The feature level cannot rise until the named members respond, or run a release that supports a newer level.
    /// Once all members do, the names are those of connected clients of the previous release, such as front ends. These
    /// keep the level from rising by itself, but do not prevent [`UpgradeStep::Finish`].
    Waits(Vec<String>),
    /// The group moves to this feature level when an operator finishes the upgrade.
    Held(u8),
    /// The group moves to a newer feature level automatically, after a delay.
    In {
        /// The feature level that the group moves to.
        level: u8,
        /// The time until the feature level rises, in milliseconds.
        ms: u64,
    },
}
