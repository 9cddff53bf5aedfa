//! Determines whether two files come from the same history of a store. A history begins when a store is founded or
//! restored. A later file of one history contains the orders of its earlier files; a file of another history may
//! contain none of them.

use std::collections::BTreeSet;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct History {
    /// The id of the Raft group that wrote the file, or 0 if the group had no id yet.
    group: u128,
    /// The unique ids (incarnations) of the disks of the group's members.
    disks: BTreeSet<u128>,
}

impl History {
    /// Creates the history of the Raft group with the id `group` (0 if it has none) whose members have these disk ids.
    pub fn new(group: u128, disks: impl IntoIterator<Item = u128>) -> Self {
        Self { group, disks: disks.into_iter().collect() }
    }

    /// Whether both values describe the same history. If either has no group id, they must share a disk id, because a
    /// new or restored store starts only on new disks.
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
