//! Patterns of cut links between machines that leave a majority connected.

use std::collections::BTreeSet;

use rand::{RngExt, seq::IteratorRandom};

/// Machines are numbered from 1.
#[derive(Debug)]
pub(super) struct Cuts {
    machines: u64,
    /// The lower number comes first.
    pairs: BTreeSet<(u64, u64)>,
}

impl Cuts {
    /// Any such pattern in which `victim` loses a link. There must be three machines or more.
    pub fn draw(machines: u64, victim: u64, rng: &mut impl RngExt) -> Self {
        loop {
            let all = Vec::from_iter((1..=machines).flat_map(|higher| (1..higher).map(move |lower| (lower, higher))));
            let count = rng.random_range(1..all.len());
            let cuts = Self { machines, pairs: all.into_iter().sample(rng, count).into_iter().collect() };
            if (1..=machines).any(|other| cuts.separate(victim, other)) && cuts.majorities().next().is_some() {
                return cuts;
            }
        }
    }

    pub fn separate(&self, one: u64, other: u64) -> bool {
        self.pairs.contains(&(one.min(other), one.max(other)))
    }

    /// The machines that belong to no connected majority.
    pub fn outsiders(&self) -> Vec<u64> {
        (1..=self.machines).filter(|machine| self.majorities().all(|majority| !majority.contains(machine))).collect()
    }

    /// All majorities in which each machine reaches each other one.
    fn majorities(&self) -> impl Iterator<Item = Vec<u64>> {
        (0..1_u64 << self.machines)
            .map(|bits| Vec::from_iter((1..=self.machines).filter(|machine| (bits >> (machine - 1)) & 1 == 1)))
            .filter(|group| group.len() as u64 > self.machines / 2)
            .filter(|group| !self.pairs.iter().any(|(one, other)| group.contains(one) && group.contains(other)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_machine_must_serve_if_any_connected_majority_has_it() {
        let outsiders =
            |machines, pairs: &[(u64, u64)]| Cuts { machines, pairs: pairs.iter().copied().collect() }.outsiders();
        assert!(outsiders(3, &[(1, 2)]).is_empty());
        assert_eq!(outsiders(3, &[(1, 2), (1, 3)]), [1]);
        assert!(outsiders(5, &[(1, 3), (1, 4), (2, 3), (2, 4)]).is_empty());
        assert_eq!(outsiders(5, &[(1, 2), (1, 3), (1, 4), (2, 3), (2, 4)]), [1, 2]);
    }
}
