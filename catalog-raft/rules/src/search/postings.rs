//! A set of item numbers, such as the items that have a word or a topic. It can be cloned in constant time.
//!
//! Most words are in few titles, and some are in most. So a small set is a list, and a large set is a persistent tree
//! of pages with one bit for each of 64 numbers. A change to the tree copies only one path, even while a reader holds a
//! clone, so adding an item causes no pause.
//!
//! A compressed bitmap, as in the crate `roaring`, is copied whole while a reader holds a clone. With ISBNs as item
//! numbers, which are far apart, that takes 74 ms for a word in 800,000 titles, against 0.06 ms here.

use std::{slice, sync::Arc};

use catalog_model::ItemNumber;

use crate::dense_map::{DenseMap, Iter};

/// The number of item numbers that one page covers.
pub(super) const WIDTH: u64 = 64;

/// The maximum size of a set that is stored as a list, which is copied at each change. A page takes at least as much
/// memory as two numbers, so pages only pay off for larger sets. The value is small in tests, so that both forms occur.
const FEW: usize = if cfg!(test) { 8 } else { 256 };

/// A page number and a bit mask. Bit n is set if the page's n-th item number is in the set.
pub(super) type Page = (u64, u64);

/// The page that contains only `number`.
pub(super) fn page_of(number: ItemNumber) -> Page {
    (number / WIDTH, 1 << (number % WIDTH))
}

/// The item numbers that are set in a page, in ascending order.
pub(super) fn numbers((page, bits): Page) -> impl Iterator<Item = ItemNumber> {
    let mut rest = bits;
    (0..bits.count_ones()).map(move |_| {
        let lowest = rest.trailing_zeros();
        rest &= rest - 1;
        page * WIDTH + u64::from(lowest)
    })
}

/// A set of item numbers.
#[derive(Debug, Clone)]
pub(super) enum Postings {
    /// A set with a single item. Most words, such as numbers and misspellings, are in only one title. Without this form
    /// the index would take a tenth more memory.
    One(ItemNumber),
    /// A sorted list of at most [`FEW`] numbers. It is empty only briefly, until the index deletes the set.
    Few(Arc<[ItemNumber]>),
    Many(Arc<Many>),
}

#[derive(Debug, Clone)]
pub(super) struct Many {
    pages: DenseMap<u64, u64>,
    len: usize,
}

impl Postings {
    /// Builds a set from `pages`, which must be distinct and in ascending order.
    pub fn of(pages: &[Page]) -> Self {
        match pages.iter().map(|(_, bits)| bits.count_ones() as usize).sum() {
            1 => Self::One(numbers(pages[0]).next().expect("a page has a number")),
            ..=FEW => Self::Few(pages.iter().copied().flat_map(numbers).collect()),
            len => Self::Many(Arc::new(Many { pages: DenseMap::of(pages), len })),
        }
    }

    pub fn len(&self) -> usize {
        match self {
            Self::One(_) => 1,
            Self::Few(numbers) => numbers.len(),
            Self::Many(many) => many.len,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds the item numbers in `pages`, which must be distinct and in ascending order.
    pub fn add(&mut self, pages: &[Page]) {
        match self {
            Self::One(one) => *self = Self::extended(&[*one], pages),
            Self::Few(few) => *self = Self::extended(few, pages),
            Self::Many(many) => {
                let many = Arc::make_mut(many);
                for (page, bits) in pages {
                    let Some(kept) = many.pages.get_mut(page) else {
                        many.len += bits.count_ones() as usize;
                        many.pages.insert(*page, *bits);
                        continue;
                    };
                    many.len += (bits & !*kept).count_ones() as usize;
                    *kept |= bits;
                }
            }
        }
    }

    /// Builds the set of `list` plus the numbers in `pages`. An import calls this for each word of each title, so the
    /// old numbers are only copied in bulk: any work per number would make imports slow down as the store grows.
    fn extended(list: &[ItemNumber], pages: &[Page]) -> Self {
        let mut all = Vec::with_capacity(list.len() + pages.len());
        let mut rest = list;
        for number in pages.iter().copied().flat_map(numbers) {
            let is_last = rest.last().is_none_or(|last| *last < number);
            let (below, above) =
                rest.split_at(if is_last { rest.len() } else { rest.partition_point(|old| *old < number) });
            all.extend_from_slice(below);
            all.push(number);
            rest = above.strip_prefix(&[number]).unwrap_or(above);
        }
        all.extend_from_slice(rest);
        match all.len() {
            2..=FEW => Self::Few(all.into()),
            _ => Self::of(&merged(all.into_iter().map(page_of).collect())),
        }
    }

    /// Removes a number, if it is in the set.
    pub fn remove(&mut self, number: ItemNumber) {
        let (page, bit) = page_of(number);
        match self {
            Self::One(one) if *one == number => *self = Self::Few(Arc::from([])),
            Self::Few(few) if few.binary_search(&number).is_ok() => {
                *few = few.iter().copied().filter(|other| *other != number).collect();
            }
            Self::Many(many) if many.pages.get(&page).is_some_and(|bits| bits & bit != 0) => {
                let many = Arc::make_mut(many);
                many.len -= 1;
                match many.pages.get_mut(&page) {
                    Some(bits) if *bits != bit => *bits &= !bit,
                    _ => drop(many.pages.remove(&page)),
                }
                // Convert back to a list only well below `FEW`, so that a set near the limit does not switch form at
                // every change.
                if many.len <= FEW / 2 {
                    *self = Self::of(&self.pages());
                }
            }
            _ => {}
        }
    }

    pub fn pages(&self) -> Vec<Page> {
        let mut cursor = self.cursor();
        let mut from = 0;
        let next = || {
            let page = cursor.seek(from)?;
            from = page.0 + 1;
            Some(page)
        };
        std::iter::from_fn(next).collect()
    }

    /// A cursor positioned before the set's first page.
    pub fn cursor(&self) -> Cursor<'_> {
        let rest = match self {
            Self::One(one) => Rest::Few(slice::from_ref(one)),
            Self::Few(few) => Rest::Few(few),
            Self::Many(many) => Rest::Many(&many.pages, None),
        };
        Cursor { page: None, rest }
    }
}

/// Reads a set page by page, forwards.
pub(super) struct Cursor<'a> {
    /// The page that was read last.
    page: Option<Page>,
    rest: Rest<'a>,
}

enum Rest<'a> {
    Few(&'a [ItemNumber]),
    Many(&'a DenseMap<u64, u64>, Option<Iter<'a, u64, u64>>),
}

/// The number of pages that a cursor steps through before it searches the tree instead. A search costs about as much as
/// these steps.
const STEPS: usize = 8;

impl Cursor<'_> {
    /// The first non-empty page at or after `page`. `page` must not decrease from one call to the next.
    pub fn seek(&mut self, page: u64) -> Option<Page> {
        if self.page.is_none_or(|(at, _)| at < page) {
            self.page = self.rest.next(page);
        }
        self.page
    }
}

impl Rest<'_> {
    fn next(&mut self, page: u64) -> Option<Page> {
        match self {
            Self::Few(rest) => {
                let numbers = &rest[rest.partition_point(|number| number / WIDTH < page)..];
                let page = numbers.first()? / WIDTH;
                let (here, after) = numbers.split_at(numbers.partition_point(|number| number / WIDTH == page));
                *rest = after;
                Some((page, here.iter().fold(0, |bits, number| bits | page_of(*number).1)))
            }
            Self::Many(pages, iter) => {
                let near = iter.as_mut().and_then(|iter| iter.by_ref().take(STEPS).find(|(at, _)| *at >= page));
                near.or_else(|| iter.insert(pages.iter_from(&page)).next()).copied()
            }
        }
    }
}

/// Sorts pages and merges those with the same number.
pub(super) fn merged(mut pages: Vec<Page>) -> Vec<Page> {
    pages.sort_unstable_by_key(|(page, _)| *page);
    pages.dedup_by(|(page, bits), (kept, all)| {
        let is_same = page == kept;
        *all |= if is_same { *bits } else { 0 };
        is_same
    });
    pages
}
