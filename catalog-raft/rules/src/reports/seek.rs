//! Combines indexes, so that a query reads about as many rows as the narrowest of its filters needs.
//!
//! Each index is a [`Seek`]. A query scans its table, and before each row it lets all its indexes skip ahead in turn
//! until none moves any more. So no index has to be chosen, and no statistics are needed.

use std::{
    collections::BTreeSet,
    iter::{self, Peekable},
};

use catalog_model::Version;

use super::{
    Reports,
    scan::{Scan, Span},
};

/// A scan that has read this many bytes on its way to a version opens a new scan there. Opening a scan costs about as
/// much as reading a few small rows.
const MAX_STEP_BYTES: usize = 512;

/// Skips the versions that cannot match a filter. Given a version, a seek returns the first version from there on that
/// may match, or `None` if none can. The versions that a seek is given must advance in the direction of its span.
pub(super) type Seek<'a> = Box<dyn FnMut(Version) -> Option<Version> + 'a>;

/// A scan that can jump ahead. It reads nothing before its first use.
pub(super) struct SeekingScan<'a, T> {
    reports: &'a Reports<'a>,
    span: Span,
    open: Box<dyn Fn(Span) -> Scan<'a, (Version, T)> + 'a>,
    rows: Option<Peekable<Scan<'a, (Version, T)>>>,
}

impl<'a, T> SeekingScan<'a, T> {
    /// `open` must scan any part of `span`, in that span's direction.
    pub fn new(reports: &'a Reports<'a>, span: Span, open: impl Fn(Span) -> Scan<'a, (Version, T)> + 'a) -> Self {
        Self { reports, span, open: Box::new(open), rows: None }
    }

    /// The rest of the scan from `from` on (inclusive).
    pub fn starting_at(&mut self, from: Version) -> &mut Peekable<Scan<'a, (Version, T)>> {
        let span = self.span;
        let is_passed = |row: &(Version, T)| span.precedes(row.0, from);
        let bytes_read = &self.reports.bytes_read;
        let most_bytes = bytes_read.get() + MAX_STEP_BYTES;
        self.rows.take_if(|rows| {
            while bytes_read.get() < most_bytes && rows.next_if(is_passed).is_some() {}
            rows.peek().is_some_and(is_passed)
        });
        self.rows.get_or_insert_with(|| (self.open)(span.starting_at(from)).peekable())
    }
}

impl Span {
    /// A seek that finds every version of this span that is also in `range`.
    pub fn seek_range<'a>(self, range: Self) -> Seek<'a> {
        Box::new(move |from| self.within(range).starting_at(from).first())
    }

    pub fn seek_set<'a>(self, versions: BTreeSet<Version>) -> Seek<'a> {
        Box::new(move |from| match self.backwards {
            true => versions.range(..=from).next_back().copied(),
            false => versions.range(from..).next().copied(),
        })
    }

    /// A seek that finds what any of `seeks` finds. List the seeks that read nothing first: a match there saves asking
    /// the others.
    pub fn seek_any<'a>(self, seeks: impl IntoIterator<Item = Seek<'a>>) -> Seek<'a> {
        let mut seeks = Vec::from_iter(seeks);
        Box::new(move |from| self.nearest(from, seeks.iter_mut().filter_map(|seek| seek(from))))
    }

    /// The version in `found` that is nearest to `from`. Stops taking versions when it meets `from` itself.
    pub fn nearest(self, from: Version, found: impl Iterator<Item = Version>) -> Option<Version> {
        let mut nearest = None;
        for version in found {
            if version == from {
                return Some(from);
            }
            nearest = nearest.filter(|nearest| self.precedes(*nearest, version)).or(Some(version));
        }
        nearest
    }
}

impl Reports<'_> {
    /// A seek that finds the versions of the scan that `open` returns for any part of `span`.
    pub(super) fn seek_in<'s, T: 's>(
        &'s self,
        span: Span,
        open: impl Fn(Span) -> Scan<'s, (Version, T)> + 's,
    ) -> Seek<'s> {
        let mut scan = SeekingScan::new(self, span, open);
        Box::new(move |from| scan.starting_at(from).peek().map(|row| row.0))
    }

    /// The rows of the scan `open` in `span`, without most of those that one of `seeks` rules out. The caller must
    /// still apply its filters. Once the page's read budget is used up, the seeks need not agree any more, so that the
    /// caller gets a row at which it can end the page.
    pub(super) fn candidates<'s, T: 's>(
        &'s self,
        span: Span,
        mut seeks: Vec<Seek<'s>>,
        open: impl Fn(Span) -> Scan<'s, (Version, T)> + 's,
    ) -> impl Iterator<Item = (Version, T)> {
        let mut scan = SeekingScan::new(self, span, open);
        let mut rest = span;
        iter::from_fn(move || {
            let mut target = rest.first()?;
            loop {
                let start = target;
                for seek in &mut seeks {
                    target = seek(target).filter(|found| span.contains(*found))?;
                }
                if target == start || self.is_page_spent() {
                    break;
                }
            }
            let row = scan.starting_at(target).next()?;
            rest = span.after(row.0);
            Some(row)
        })
    }
}
