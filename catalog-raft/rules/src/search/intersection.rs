//! Unions of sets of item numbers, and intersections of those unions.
//!
//! Both are read in pages of 64 numbers, and each set skips ahead to the position of the others.

use std::{
    cmp::Reverse,
    collections::{BinaryHeap, binary_heap::PeekMut},
};

use catalog_model::ItemNumber;

use super::postings::{Cursor, Page, Postings, WIDTH, numbers};

/// A set of item numbers that is read forwards, in pages of 64 numbers.
pub(super) trait Pages {
    /// The first non-empty page at or after `page`. `page` must not decrease from one call to the next.
    fn seek(&mut self, page: u64) -> Option<Page>;
}

/// A forward reader of the union of several sets of item numbers.
pub(super) struct Union<'a> {
    cursors: Vec<Cursor<'a>>,
    /// The next unread page of each cursor, and the cursor's index. The smallest page is on top.
    next: BinaryHeap<Reverse<(Page, usize)>>,
    /// The page that was read last.
    current: Option<Page>,
}

impl<'a> Union<'a> {
    /// The union of `sets`, from `page` on.
    pub fn of(sets: &[&'a Postings], page: u64) -> Self {
        let mut cursors: Vec<_> = sets.iter().map(|set| set.cursor()).collect();
        let next = cursors.iter_mut().enumerate().filter_map(|(n, cursor)| Some(Reverse((cursor.seek(page)?, n))));
        Self { next: next.collect(), cursors, current: None }
    }

    fn skip_to(&mut self, page: u64) {
        while self.next.peek().is_some_and(|Reverse(((at, _), _))| *at < page) {
            self.advance(page);
        }
    }

    /// Moves the cursor with the smallest page forward to `page`.
    fn advance(&mut self, page: u64) {
        let Some(mut top) = self.next.peek_mut() else { return };
        match self.cursors[top.0.1].seek(page) {
            Some(next) => top.0.0 = next,
            None => drop(PeekMut::pop(top)),
        }
    }
}

impl Pages for Union<'_> {
    fn seek(&mut self, page: u64) -> Option<Page> {
        if let [cursor] = &mut self.cursors[..] {
            return cursor.seek(page);
        }
        if self.current.is_some_and(|(at, _)| at >= page) {
            return self.current;
        }
        self.skip_to(page);
        let Reverse(((at, mut bits), _)) = *self.next.peek()?;
        while let Some(Reverse(((_, more), _))) = self.next.peek().filter(|Reverse(((next, _), _))| *next == at) {
            bits |= more;
            self.advance(at + 1);
        }
        self.current = Some((at, bits));
        self.current
    }
}

/// The ascending item numbers above `after` that are in all of `unions`. There must be at least one union. The first
/// union should be the smallest, because it determines how far the others skip.
pub(super) fn intersection(mut unions: Vec<impl Pages>, after: ItemNumber) -> impl Iterator<Item = ItemNumber> {
    let mut from = after / WIDTH;
    let pages = std::iter::from_fn(move || {
        let page = next_page(&mut unions, from)?;
        from = page.0 + 1;
        Some(page)
    });
    pages.flat_map(numbers).skip_while(move |number| *number <= after)
}

/// The first page from `page` on with a number that is in all unions.
pub(super) fn next_page(unions: &mut [impl Pages], mut page: u64) -> Option<Page> {
    loop {
        let mut bits = u64::MAX;
        let mut next = page;
        for union in &mut *unions {
            let (at, here) = union.seek(page)?;
            next = at;
            bits &= here;
            if at > page {
                break;
            }
        }
        if next > page {
            page = next;
        } else if bits == 0 {
            page += 1;
        } else {
            return Some((page, bits));
        }
    }
}
