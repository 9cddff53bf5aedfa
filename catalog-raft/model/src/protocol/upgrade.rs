//! Messages about an upgrade of the group, see [`Request::Upgrade`](super::Request::Upgrade).

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// What to do about an upgrade. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum UpgradeStep {
    /// Nothing: just say how far it is.
    Look,
    /// Raise the group to the newest level that all replicas know. After that, no earlier release can run here.
    Finish,
    /// Do not raise it until somebody says [`UpgradeStep::Finish`].
    Hold,
}

/// How far an upgrade is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upgrade {
    /// The level by whose rules the group applies its log.
    pub level: u8,
    /// All members.
    pub releases: Vec<Release>,
    /// What happens next.
    pub rise: Rise,
}

/// Which release a member runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    /// Its id.
    pub id: NodeId,
    /// `catalog-2`.
    pub node: String,
    /// The version of its program, and the newest level that this knows. `None` if it does not answer.
    pub program: Option<(String, u8)>,
}

/// When the group rises to a newer level. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rise {
    /// All members have the group's level, so there is nothing to do.
    Done,
    /// Not before these members answer, or know a newer level.
    Waits(Vec<String>),
    /// To this level, when somebody finishes the upgrade.
    Held(u8),
    /// To a level by itself.
    In {
        /// The level.
        level: u8,
        /// In so many milliseconds.
        ms: u64,
    },
}
