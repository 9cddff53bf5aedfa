//! Selects the best matches of a search. An item's rank is a sum of penalties, so the lowest rank comes first.
//!
//! Penalties are computed from the index's sets, for 64 items at a time. An item is only read if it could displace one
//! of the best so far. A rank does not depend on how common a word is, so a paging cursor stays valid while other items
//! change.

use std::collections::BinaryHeap;

use catalog_model::ItemNumber;

use super::{
    intersection::Pages,
    matches::Matches,
    postings::{Page, numbers},
};

/// A position in a ranked list: an item's rank and its number.
pub(crate) type Ranked = (u32, ItemNumber);

/// One ranking criterion. An item gets the penalty of the first tier whose set contains the item.
pub(super) struct Criterion<'a> {
    tiers: Vec<(u32, Matches<'a>)>,
    otherwise: u32,
}

impl<'a> Criterion<'a> {
    /// Creates a criterion. The tiers' penalties must ascend, and `otherwise`, the penalty for items in no tier, must
    /// be the highest.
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
    /// Restricts the ranking to the items in `numbers`.
    pub fn among(self, numbers: impl Iterator<Item = ItemNumber>) -> Self {
        Self { matches: Matches::all([Matches::listed(numbers), self.matches]), ..self }
    }

    /// The best `count` matches that rank after the position `after` and for which `passes` is true, best first.
    pub fn first(mut self, passes: impl Fn(ItemNumber) -> bool, after: Option<Ranked>, count: usize) -> Vec<Ranked> {
        let least: u32 = self.criteria.iter().map(Criterion::least).sum();
        // Items are visited in ascending order of number, so once `best` is full, only a strictly lower rank than its
        // worst can enter.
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
                    if best.len() == count {
                        bound = best.peek().map_or(bound, |(rank, _)| *rank);
                    }
                }
            }
        }
        best.into_sorted_vec()
    }
}

/// The bit mask of the page's items whose total penalty may be less than `margin` above the lowest possible total.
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
