//! Sets of item numbers that are combined from others with "and", "or" and a check, and read forwards.

use catalog_model::ItemNumber;

use super::{
    intersection::{Pages, Union, next_page},
    postings::{Page, Postings, WIDTH, merged, numbers, page_of},
};

/// A set that is computed while it is read.
pub(crate) struct Matches<'a> {
    /// `None` once the set is known to have no more.
    source: Option<Box<dyn FnMut(u64) -> Option<Page> + 'a>>,
    /// What `source` gave last. It may have skipped far, and cannot go back.
    current: Option<Page>,
}

impl<'a> Matches<'a> {
    const NONE: Self = Self { source: None, current: None };

    fn new(source: impl FnMut(u64) -> Option<Page> + 'a) -> Self {
        Self { source: Some(Box::new(source)), current: None }
    }

    pub(super) fn union(sets: &[&'a Postings]) -> Self {
        let mut union = Union::of(sets, 0);
        if sets.is_empty() { Self::NONE } else { Self::new(move |page| union.seek(page)) }
    }

    pub(super) fn listed(numbers: impl Iterator<Item = ItemNumber>) -> Self {
        let pages = merged(numbers.map(page_of).collect());
        Self::new(move |page| pages.get(pages.partition_point(|(at, _)| *at < page)).copied())
    }

    /// There must be at least one part.
    pub(super) fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut parts: Vec<_> = parts.into_iter().collect();
        Self::new(move |page| next_page(&mut parts, page))
    }

    pub(super) fn any(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut parts: Vec<_> = parts.into_iter().collect();
        Self::new(move |page| {
            parts.retain(|part| part.source.is_some());
            let pages = parts.iter_mut().filter_map(|part| part.seek(page));
            pages.reduce(|one, other| if one.0 == other.0 { (one.0, one.1 | other.1) } else { one.min(other) })
        })
    }

    pub(super) fn filter(mut self, passes: impl Fn(ItemNumber) -> bool + 'a) -> Self {
        Self::new(move |mut page| {
            loop {
                let found = self.seek(page)?;
                match numbers(found).filter(|number| passes(*number)).fold(0, |bits, number| bits | page_of(number).1) {
                    0 => page = found.0 + 1,
                    bits => return Some((found.0, bits)),
                }
            }
        })
    }

    /// Only before anything else is read.
    pub(super) fn is_empty(&mut self) -> bool {
        self.seek(0).is_none()
    }

    /// `number` must not decrease from one call to the next.
    pub fn contains(&mut self, number: ItemNumber) -> bool {
        self.seek(number / WIDTH).is_some_and(|(page, bits)| page == number / WIDTH && bits & page_of(number).1 != 0)
    }

    /// The numbers above `after`, in order.
    pub fn above(self, after: ItemNumber) -> impl Iterator<Item = ItemNumber> {
        super::intersection::intersection(vec![self], after)
    }
}

impl Pages for Matches<'_> {
    fn seek(&mut self, page: u64) -> Option<Page> {
        if self.current.is_none_or(|(at, _)| at < page) {
            self.current = self.source.as_mut()?(page);
            self.source.take_if(|_| self.current.is_none());
        }
        self.current
    }
}
