//! Messages about the members of the group and their changes.

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// A change of the members. Each must be committed before the next can start. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberChange {
    /// Adds an empty, running replica as a learner. It receives the log but has no vote.
    AddLearner(Member),
    /// Makes exactly these replicas the voters (joint consensus, Raft dissertation 4.3). New voters must be learners
    /// that have caught up; replicas that are no longer voters leave the group.
    Voters(Vec<NodeId>),
    /// Removes a learner from the group.
    RemoveLearner(NodeId),
}

/// A member of the group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its id. It is never reused for another disk.
    pub id: NodeId,
    /// `catalog-4`.
    pub name: String,
    /// `host:port` of its peer port.
    pub address: String,
    /// The incarnation of its disk.
    pub incarnation: u128,
}

/// How far a member has replicated the log, as the leader sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Progress {
    /// Index of the last entry known to match the leader's log.
    pub matched: u64,
    /// Milliseconds since the leader last heard from it; `None` if it never did.
    pub heard_ms: Option<u64>,
}

/// The members of the group, as last committed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Members {
    /// Log index of the last change of members; 0 before the group is founded.
    pub index: u64,
    /// The voters. During a change, both the old and the new ones.
    pub voters: Vec<NodeId>,
    /// Voters and learners.
    pub all: Vec<Member>,
    /// Whether a change is in progress.
    pub changing: bool,
    /// Index of the last entry in the log of the replica that answers.
    pub last_log: u64,
    /// The progress of each member. Only the leader fills this in.
    pub progress: Vec<(NodeId, Progress)>,
    /// `host:port` where the replica that answers serves clients.
    pub client: String,
}

impl Members {
    /// The member `id`.
    pub fn get(&self, id: NodeId) -> Option<&Member> {
        self.all.iter().find(|member| member.id == id)
    }

    /// Whether `id` is a voter.
    pub fn votes(&self, id: NodeId) -> bool {
        self.voters.contains(&id)
    }

    /// The ids of the learners.
    pub fn learners(&self) -> impl Iterator<Item = NodeId> {
        self.all.iter().map(|member| member.id).filter(|id| !self.votes(*id))
    }

    /// The progress of `id`. Only the leader's answer has it.
    pub fn progress(&self, id: NodeId) -> Option<Progress> {
        self.progress.iter().find(|(of, _)| *of == id).map(|(_, progress)| *progress)
    }
}
