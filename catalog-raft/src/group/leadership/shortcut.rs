//! When a leader can give a read index without asking anybody: the follower that asks, and the leader, are a majority.
//!
//! Both look at their votes after the read has begun. If both are still in the leader's term, no later leader was
//! elected before the read, because that takes a saved vote of one of them. A handover is such an election too. No
//! clock is involved, so the request may be delayed or repeated, but it serves no read that began after the follower
//! looked.

use catalog_model::{NodeId, Revision};
use catalog_net::route::Witness;

use crate::raft::Membership;

/// A leader's state at one moment.
#[derive(Debug, Clone, Copy)]
pub(super) struct Leader<'a> {
    pub id: NodeId,
    /// The term of the leader's vote in memory, which is never lower than that of the saved vote.
    pub term: u64,
    pub committed: Revision,
    /// The term of the last committed entry.
    pub committed_term: u64,
    /// The latest membership in the leader's log.
    pub membership: &'a Membership,
    pub is_membership_committed: bool,
}

impl Leader<'_> {
    /// Returns the read index if the leader and `witness` suffice to confirm it, or `None` if the voters must be asked.
    pub fn read_index(&self, witness: Witness) -> Option<Revision> {
        let [voters] = &self.membership.get_joint_config()[..] else { return None };
        let agreeing = voters.iter().filter(|id| [self.id, witness.id].contains(id)).count();
        let is_majority = agreeing > voters.len() / 2;
        // Another disk under the same id knows nothing of the member's votes.
        let is_member = self.membership.get_node(&witness.id)?.incarnation == witness.incarnation;
        // Until the leader has committed an entry of its own term, earlier leaders may have committed more than it
        // knows.
        let has_committed = self.committed_term == self.term;
        let is_confirmed = is_majority && is_member && witness.term == self.term;
        (is_confirmed && has_committed && self.is_membership_committed).then_some(self.committed)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::raft::Peer;

    const WITNESS: Witness = Witness { id: 2, incarnation: 0, term: 7 };

    /// Replicas 1 to 5. Those in no configuration are learners.
    fn members(configs: &[&[NodeId]]) -> Membership {
        let configs: Vec<BTreeSet<_>> = configs.iter().map(|ids| ids.iter().copied().collect()).collect();
        Membership::new(configs, BTreeMap::from_iter((1..=5).map(|id| (id, Peer::default())))).unwrap()
    }

    fn leader(membership: &Membership) -> Leader<'_> {
        Leader { id: 1, term: 7, committed: 40, committed_term: 7, membership, is_membership_committed: true }
    }

    #[test]
    fn the_two_must_be_a_majority_of_a_uniform_configuration() {
        let index = |configs: &[&[NodeId]]| leader(&members(configs)).read_index(WITNESS);
        assert_eq!(index(&[&[1, 2, 3]]), Some(40));
        assert_eq!(index(&[&[1, 2]]), Some(40));
        assert_eq!(index(&[&[1, 2, 3, 4]]), None);
        assert_eq!(index(&[&[1, 2, 3, 4, 5]]), None);
        assert_eq!(index(&[&[1, 3, 4]]), None, "a learner asks");
        assert_eq!(index(&[&[2, 3, 4]]), None, "the leader has no vote");
        assert_eq!(index(&[&[1, 2, 3], &[3, 4, 5]]), None);
    }

    #[test]
    fn the_witness_must_be_another_member_in_the_term_of_an_established_leader() {
        let three = members(&[&[1, 2, 3]]);
        let leader = leader(&three);
        for witness in [
            Witness { term: 8, ..WITNESS },
            Witness { term: 6, ..WITNESS },
            Witness { id: 1, ..WITNESS },
            Witness { id: 9, ..WITNESS },
            Witness { incarnation: 1, ..WITNESS },
        ] {
            assert_eq!(leader.read_index(witness), None, "{witness:?}");
        }
        assert_eq!(Leader { committed_term: 6, ..leader }.read_index(WITNESS), None);
        assert_eq!(Leader { is_membership_committed: false, ..leader }.read_index(WITNESS), None);
    }
}
