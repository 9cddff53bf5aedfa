//! Messages about the members of the group and their changes.

use serde::{Deserialize, Serialize};

use crate::NodeId;

/// A change of the Raft group's membership. Each change must be committed before the next can start. Add variants only
/// at the end.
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
    /// The replica's id. An id is never reused for another disk.
    pub id: NodeId,
    /// The replica's name, such as `catalog-4`.
    pub name: String,
    /// The `host:port` at which other servers and tools connect to the replica.
    pub address: String,
    /// The unique id of the replica's disk. A replica that starts with an empty disk gets a new incarnation.
    pub incarnation: u128,
}

/// How far a member has replicated the log, as the leader sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Progress {
    /// Index of the last entry known to match the leader's log.
    pub matched: u64,
    /// Milliseconds since the leader last received a response from the member; `None` if it never has.
    pub heard_ms: Option<u64>,
}

/// The members of the group, as last committed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Members {
    /// Log index of the last change of members; 0 before the group is founded.
    pub index: u64,
    /// The ids of the voters. During a membership change, the list has both the old and the new voters.
    pub voters: Vec<NodeId>,
    /// All members of the group: voters and learners.
    pub all: Vec<Member>,
    /// Whether a membership change is in progress.
    pub changing: bool,
    /// The index of the last entry in the responding replica's log.
    pub last_log: u64,
    /// The replication progress of each member. Empty unless the leader sent the response.
    pub progress: Vec<(NodeId, Progress)>,
    /// The `host:port` at which the responding replica serves HTTP clients.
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

    /// The replication progress of the member `id`. Only a response from the leader contains progress.
    pub fn progress(&self, id: NodeId) -> Option<Progress> {
        self.progress.iter().find(|(of, _)| *of == id).map(|(_, progress)| *progress)
    }
}
