//! The part of a replica's status that does not depend on a running Raft.

use catalog_model::{NodeId, protocol::Status};

use super::State;
use crate::raft::Membership;

impl State {
    /// The status of the replica `name` with this state. The caller adds the leader, the term and the positions in the
    /// log.
    pub fn status(&self, name: &str, id: NodeId, role: &str, membership: &Membership) -> Status {
        let (applied, state_hash, items, orders) = self.summary();
        Status {
            node: name.to_owned(),
            id,
            role: role.to_owned(),
            leader: None,
            term: 0,
            last_log: applied,
            committed: applied,
            applied,
            snapshot: 0,
            purged: 0,
            state_hash,
            items,
            orders,
            voters: membership.voter_ids().collect(),
            learners: membership.non_write_voter_ids().collect(),
            durability: "fsync".to_owned(),
            version: server_kit::version::text().to_owned(),
        }
    }
}
