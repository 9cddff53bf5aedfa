//! The least and the most units that there can be at a revision, when some changes are known only to lie between two.

use std::collections::BTreeMap;

use crate::history::{Item, Revision};

/// The units of one item.
#[derive(Debug, Default)]
struct Level {
    /// Changes with the last revision at which units can have come, and the first at which they can have gone.
    late: Vec<(Revision, i64)>,
    early: Vec<(Revision, i64)>,
}

/// The units of all items over time.
#[derive(Debug, Default)]
pub(super) struct Levels(BTreeMap<Item, Level>);

impl Levels {
    /// Adds units, or takes them if negative, at some revision from `first` to `last`.
    pub fn change(&mut self, item: Item, units: i64, first: Revision, last: Revision) {
        let level = self.0.entry(item).or_default();
        let (late, early) = if units > 0 { (last, first) } else { (first, last) };
        level.late.push((late, units));
        level.early.push((early, units));
    }

    /// To be called after the last change: sums the changes up.
    pub fn sum(mut self) -> Self {
        for changes in self.0.values_mut().flat_map(|level| [&mut level.late, &mut level.early]) {
            changes.sort_unstable();
            let mut sum = 0;
            for (_, units) in changes {
                sum += *units;
                *units = sum;
            }
        }
        self
    }

    /// The least and the most units after a revision.
    pub fn after(&self, item: Item, revision: Revision) -> (i64, i64) {
        let sum = |changes: &[(Revision, i64)]| {
            let upto = changes.partition_point(|(at, _)| *at <= revision);
            upto.checked_sub(1).map_or(0, |last| changes[last].1)
        };
        self.0.get(&item).map_or((0, 0), |level| (sum(&level.late), sum(&level.early)))
    }

    /// The revisions at which something can have changed.
    pub fn revisions(&self, item: Item) -> impl Iterator<Item = Revision> {
        self.0.get(&item).into_iter().flat_map(|level| level.late.iter().map(|(revision, _)| *revision))
    }

    /// All items that ever changed.
    pub fn items(&self) -> impl Iterator<Item = Item> {
        self.0.keys().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_what_is_not_known_exactly() {
        let mut levels = Levels::default();
        levels.change(1, 10, 0, 0);
        levels.change(1, -4, 5, 5);
        levels.change(1, 3, 6, 9);
        levels.change(1, -1, 7, Revision::MAX);
        let levels = levels.sum();
        let all: Vec<_> = [4, 5, 6, 7, 9].map(|revision| levels.after(1, revision)).into();
        assert_eq!(all, [(10, 10), (6, 6), (6, 9), (5, 9), (8, 9)]);
        assert_eq!(levels.after(2, 9), (0, 0));
    }
}
