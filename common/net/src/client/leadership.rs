//! Tracks which replica is the leader, from the replicas' statuses and responses.

use catalog_model::{NodeId, protocol::Status};

use super::Shared;

/// The client's current knowledge of which replica is the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Leadership {
    /// The Raft group that `term` belongs to, as a count of how often the group has been replaced.
    group: u64,
    /// The highest term that a replica has reported.
    pub(super) term: u64,
    /// The replica that was elected leader in the highest reported term.
    pub(super) elected: Option<NodeId>,
    /// The replica to send requests to: the elected leader, or a replica that a later response named as the leader.
    pub(super) leader: Option<NodeId>,
}

impl Shared {
    pub(super) fn leader(&self) -> Option<NodeId> {
        self.leadership.borrow().leader
    }

    /// Records the leader that a response named. The known term is unchanged, because responses carry no term.
    pub(super) fn set_leader(&self, leader: Option<NodeId>) {
        self.leadership.send_if_modified(|known| {
            let changed = known.leader != leader;
            known.leader = leader;
            changed
        });
    }

    /// Records the leader that a replica's status names, unless the status is from an older term.
    pub(super) fn learn_leader(&self, status: &Status) {
        let group = self.links.group.count();
        self.leadership.send_if_modified(|known| {
            let before = *known;
            if (group, status.term) > (known.group, known.term) {
                *known = Leadership { group, term: status.term, elected: status.leader, leader: status.leader };
            } else if status.term == known.term && status.leader.is_some() && status.leader != known.elected {
                known.elected = status.leader;
                known.leader = status.leader;
            }
            *known != before
        });
    }
}
