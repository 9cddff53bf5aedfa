//! Sets of item numbers that are built from other sets with "and", "or" and filters, and are read forwards.
//!
//! A filter ("check") reads an item's texts, which costs far more than reading the index. So a set first yields its
//! candidates, as if all checks passed, and runs the checks only for the numbers that the caller tests.

use catalog_model::ItemNumber;

use super::{
    intersection::{Pages, Union, next_page},
    postings::{Page, Postings, WIDTH, merged, numbers, page_of},
};

/// A lazily evaluated set of item numbers.
pub(crate) struct Matches<'a> {
    source: Source<'a>,
    /// The last page of candidates read from `source`, or `None` at the end. The source may have skipped far ahead, and
    /// cannot go back.
    current: Option<Page>,
    has_checks: bool,
}

enum Source<'a> {
    Union(Union<'a>),
    Listed(Vec<Page>),
    All(Vec<Matches<'a>>),
    Any(Vec<Matches<'a>>),
    Checked(Box<Matches<'a>>, Box<dyn Fn(ItemNumber) -> bool + 'a>),
}

impl<'a> Matches<'a> {
    fn new(source: Source<'a>, has_checks: bool) -> Self {
        let mut matches = Self { source, current: None, has_checks };
        matches.advance(0);
        matches
    }

    pub(super) fn union(sets: &[&'a Postings]) -> Self {
        Self::new(Source::Union(Union::of(sets, 0)), false)
    }

    pub(super) fn listed(numbers: impl Iterator<Item = ItemNumber>) -> Self {
        Self::new(Source::Listed(merged(numbers.map(page_of).collect())), false)
    }

    /// The intersection of `parts`, which must not be empty.
    pub(super) fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        Self::combined(parts.into_iter().collect(), Source::All)
    }

    pub(super) fn any(parts: impl IntoIterator<Item = Self>) -> Self {
        Self::combined(parts.into_iter().filter(Self::has_candidates).collect(), Source::Any)
    }

    fn combined(mut parts: Vec<Self>, source: fn(Vec<Self>) -> Source<'a>) -> Self {
        let has_checks = parts.iter().any(|part| part.has_checks);
        if parts.len() == 1 { parts.remove(0) } else { Self::new(source(parts), has_checks) }
    }

    pub(super) fn filter(self, passes: impl Fn(ItemNumber) -> bool + 'a) -> Self {
        Self::new(Source::Checked(Box::new(self), Box::new(passes)), true)
    }

    pub fn has_checks(&self) -> bool {
        self.has_checks
    }

    /// Disables the set's checks, so that all its candidates count as members.
    pub fn unchecked(self) -> Self {
        Self { has_checks: false, ..self }
    }

    pub(super) fn has_candidates(&self) -> bool {
        self.current.is_some()
    }

    /// The bit mask of the candidates in `page`. `page` must not decrease from one call to the next.
    pub(super) fn candidates_in(&mut self, page: u64) -> u64 {
        self.seek(page).filter(|(at, _)| *at == page).map_or(0, |(_, bits)| bits)
    }

    /// Whether the item `number` is in the set. `number` must not decrease from one call to the next.
    pub fn contains(&mut self, number: ItemNumber) -> bool {
        let (page, bit) = page_of(number);
        self.candidates_in(page) & bit != 0
            && match &mut self.source {
                _ if !self.has_checks => true,
                Source::All(parts) => parts.iter_mut().all(|part| part.contains(number)),
                Source::Any(parts) => parts.iter_mut().any(|part| part.contains(number)),
                Source::Checked(candidates, passes) => candidates.contains(number) && passes(number),
                Source::Union(_) | Source::Listed(_) => true,
            }
    }

    /// The item numbers in the set that are above `after`, in ascending order.
    pub fn above(mut self, after: ItemNumber) -> impl Iterator<Item = ItemNumber> {
        let mut from = after / WIDTH;
        let mut rest = numbers((0, 0));
        std::iter::from_fn(move || {
            loop {
                let found = rest.find(|number| *number > after && (!self.has_checks || self.contains(*number)));
                if let Some(number) = found {
                    return Some(number);
                }
                let page = self.seek(from)?;
                from = page.0 + 1;
                rest = numbers(page);
            }
        })
    }

    fn advance(&mut self, page: u64) {
        self.current = match &mut self.source {
            Source::Union(union) => union.seek(page),
            Source::Listed(pages) => pages.get(pages.partition_point(|(at, _)| *at < page)).copied(),
            Source::All(parts) => next_page(parts, page),
            Source::Any(parts) => {
                let pages = parts.iter_mut().filter_map(|part| part.seek(page));
                pages.reduce(|one, other| if one.0 == other.0 { (one.0, one.1 | other.1) } else { one.min(other) })
            }
            Source::Checked(candidates, _) => candidates.seek(page),
        };
    }
}

/// Yields the pages of candidates, without running the checks.
impl Pages for Matches<'_> {
    fn seek(&mut self, page: u64) -> Option<Page> {
        if self.current?.0 < page {
            self.advance(page);
        }
        self.current
    }
}
