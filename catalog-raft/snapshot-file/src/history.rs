//! Tells whether two files come from the same store. Founding a store begins a history, and so does a restore. A later file of one
//! history has the orders of the earlier ones; a file of another history may have none of them.

use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct History {
    /// The id of the group, or 0 if it had none yet.
    group: u128,
    /// The incarnations of its members' disks.
    disks: BTreeSet<u128>,
}

impl History {
    /// Of the group with this id, which may be 0, and these disks.
    pub fn new(group: u128, disks: impl IntoIterator<Item = u128>) -> Self {
        Self { group, disks: disks.into_iter().collect() }
    }

    /// Whether both are the same history. Without ids a common disk shows it: a new or restored store starts on new disks only.
    pub fn is_same(&self, other: &Self) -> bool {
        if self.group != 0 && other.group != 0 {
            self.group == other.group
        } else {
            !self.disks.is_disjoint(&other.disks)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_decides_and_without_one_the_disks() {
        let same = |(a, its): (u128, [u128; 2]), (b, others): (u128, [u128; 2])| {
            History::new(a, its).is_same(&History::new(b, others))
        };
        assert!(same((7, [1, 2]), (7, [3, 4])), "all replicas were replaced");
        assert!(!same((7, [1, 2]), (8, [1, 2])));
        assert!(same((0, [1, 2]), (7, [2, 3])), "an upgrade gave it an id");
        assert!(!same((0, [1, 2]), (0, [3, 4])));
    }
}
