//! Picks the best matches of a search. An item's rank is a sum of penalties, so the lowest comes first.
//!
//! Penalties come from the sets of the index, for 64 items at a time. Only an item that could displace one of the best so far is
//! read. A rank does not depend on how common a word is, so a cursor keeps its place while other items change.

use std::collections::BinaryHeap;

use catalog_model::ItemNumber;

use super::{
    intersection::Pages,
    matches::Matches,
    postings::{Page, numbers},
};

/// A place in a ranked list: the rank of an item, and its number.
pub(crate) type Ranked = (u32, ItemNumber);

/// Gives an item the penalty of the first tier that has it.
pub(super) struct Criterion<'a> {
    tiers: Vec<(u32, Matches<'a>)>,
    otherwise: u32,
}

impl<'a> Criterion<'a> {
    /// The penalties must ascend, and end with `otherwise`.
    pub fn new(tiers: impl IntoIterator<Item = (u32, Matches<'a>)>, otherwise: u32) -> Self {
        Self { tiers: tiers.into_iter().filter(|(_, set)| set.has_candidates()).collect(), otherwise }
    }

    fn least(&self) -> u32 {
        self.tiers.first().map_or(self.otherwise, |(penalty, _)| *penalty)
    }

    fn penalty(&mut self, number: ItemNumber) -> u32 {
        let mut tiers = self.tiers.iter_mut();
        tiers.find_map(|(penalty, set)| set.contains(number).then_some(*penalty)).unwrap_or(self.otherwise)
    }
}

pub(crate) struct Ranking<'a> {
    pub(super) matches: Matches<'a>,
    pub(super) criteria: Vec<Criterion<'a>>,
}

impl Ranking<'_> {
    /// Leaves out all other items.
    pub fn among(self, numbers: impl Iterator<Item = ItemNumber>) -> Self {
        Self { matches: Matches::all([Matches::listed(numbers), self.matches]), ..self }
    }

    /// The first `count` matches behind `after` that pass, in order.
    pub fn first(mut self, passes: impl Fn(ItemNumber) -> bool, after: Option<Ranked>, count: usize) -> Vec<Ranked> {
        let least: u32 = self.criteria.iter().map(Criterion::least).sum();
        // Numbers ascend, so an item gets into a full list only with a rank below that of its last.
        let mut best = BinaryHeap::new();
        let mut bound = u32::MAX;
        let mut from = 0;
        while bound > least
            && let Some(page) = self.matches.seek(from)
        {
            from = page.0 + 1;
            for number in numbers((page.0, promising(&mut self.criteria, page, bound - least))) {
                let rank = self.criteria.iter_mut().map(|criterion| criterion.penalty(number)).sum();
                if rank < bound && Some((rank, number)) > after && passes(number) && self.matches.contains(number) {
                    best.push((rank, number));
                    if best.len() > count {
                        best.pop();
                    }
                    bound = best.peek().filter(|_| best.len() == count).map_or(bound, |(rank, _)| *rank);
                }
            }
        }
        best.into_sorted_vec()
    }
}

/// The bits of the items whose penalties may exceed the least possible ones by less than `margin`.
fn promising(criteria: &mut [Criterion<'_>], (page, mut bits): Page, margin: u32) -> u64 {
    let [criterion, others @ ..] = criteria else { return bits };
    let least = criterion.least();
    let mut found = 0;
    let tiers = criterion.tiers.iter_mut().map(|(penalty, set)| (*penalty, Some(set)));
    for (penalty, set) in tiers.chain([(criterion.otherwise, None)]) {
        if bits == 0 || penalty - least >= margin {
            break;
        }
        let here = set.map_or(bits, |set| bits & set.candidates_in(page));
        if here != 0 {
            found |= promising(others, (page, here), margin - (penalty - least));
            bits &= !here;
        }
    }
    found
}
