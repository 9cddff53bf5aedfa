//! Forward and backward scans of the tables whose keys end in a version.

use std::{iter, ops::Range};

use catalog_model::{Order, Revision, Version};
use serde::de::DeserializeOwned;

use super::Reports;
use crate::rows::{JournalRow, OrderExtras, Table, read_orders, read_value, read_version_key, version_key};

/// The fixed cost of reading a row, in bytes, that counts towards a page's read budget in addition to the row's size.
const ROW_COST: usize = 128;

pub(super) type Scan<'a, T> = Box<dyn Iterator<Item = T> + 'a>;

/// The versions from `start` up to but excluding `end`, and the direction in which to read them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Span {
    pub start: Version,
    pub end: Version,
    pub backwards: bool,
}

impl Span {
    pub fn of_revisions(Range { start, end }: Range<Revision>) -> Self {
        Self { start: Version { revision: start, n: 0 }, end: Version { revision: end, n: 0 }, backwards: false }
    }

    pub fn inclusive(first: Version, last: Version) -> Self {
        Self { start: first, end: successor(last), backwards: false }
    }

    /// The intersection of two spans, in the direction of `self`.
    pub fn within(self, other: Self) -> Self {
        Self { start: self.start.max(other.start), end: self.end.min(other.end), ..self }
    }

    /// The rest of the span from `version` on (inclusive), in the span's direction.
    pub fn starting_at(self, version: Version) -> Self {
        self.cut(if self.backwards { successor(version) } else { version })
    }

    /// The rest of the span after `version` (exclusive), in the span's direction.
    pub fn after(self, version: Version) -> Self {
        self.cut(if self.backwards { version } else { successor(version) })
    }

    fn cut(self, at: Version) -> Self {
        if self.backwards { Self { end: self.end.min(at), ..self } } else { Self { start: self.start.max(at), ..self } }
    }

    /// The first version in the span's direction. `None` if the span is empty.
    pub fn first(self) -> Option<Version> {
        (self.start < self.end).then(|| if self.backwards { predecessor(self.end) } else { self.start })
    }

    pub fn contains(self, version: Version) -> bool {
        (self.start..self.end).contains(&version)
    }

    pub fn precedes<T: Ord>(self, one: T, other: T) -> bool {
        if self.backwards { one > other } else { one < other }
    }

    /// Reverses an ascending list if this span is read backwards.
    pub fn directed<T>(self, mut ascending: Vec<T>) -> Vec<T> {
        if self.backwards {
            ascending.reverse();
        }
        ascending
    }

    /// The full outer join, by version, of two scans that are sorted in this span's direction.
    pub fn join<A, B>(
        self,
        left: impl Iterator<Item = (Version, A)>,
        right: impl Iterator<Item = (Version, B)>,
    ) -> impl Iterator<Item = (Version, Option<A>, Option<B>)> {
        let mut left = left.peekable();
        let mut right = right.peekable();
        iter::from_fn(move || {
            let heads = left.peek().map(|head| head.0).into_iter().chain(right.peek().map(|head| head.0));
            let next = if self.backwards { heads.max() } else { heads.min() }?;
            let a = left.next_if(|head| head.0 == next);
            let b = right.next_if(|head| head.0 == next);
            Some((next, a.map(|head| head.1), b.map(|head| head.1)))
        })
    }
}

fn successor(Version { revision, n }: Version) -> Version {
    n.checked_add(1).map_or(Version { revision: revision.saturating_add(1), n: 0 }, |n| Version { revision, n })
}

fn predecessor(Version { revision, n }: Version) -> Version {
    n.checked_sub(1).map_or_else(|| Version { revision: revision - 1, n: u32::MAX }, |n| Version { revision, n })
}

impl Reports<'_> {
    pub(super) fn get<T: DeserializeOwned>(&self, table: Table, key: &[u8]) -> Option<T> {
        let value = self.ok(self.tables.get(table, key))?;
        self.count_row(value.as_deref().unwrap_or_default());
        self.ok(read_value(&value?))
    }

    fn count_row(&self, value: &[u8]) {
        self.bytes_read.set(self.bytes_read.get() + ROW_COST + value.len());
    }

    /// Scans the rows whose key is `prefix` followed by a version, starting at the version `from`.
    fn seek(&self, table: Table, prefix: &[u8], from: Version, backwards: bool) -> Scan<'_, (Version, Box<[u8]>)> {
        let rows = self.tables.scan(table, &[prefix, &version_key(from)].concat(), backwards);
        let prefix = prefix.to_vec();
        Box::new(rows.map_while(move |row| {
            let (key, value) = self.ok(row)?;
            let version = self.ok(read_version_key(key.strip_prefix(&prefix[..])?))?;
            self.count_row(&value);
            Some((version, value))
        }))
    }

    /// Scans the rows whose key is `prefix` followed by a version in `span`.
    pub(super) fn rows(&self, table: Table, prefix: &[u8], span: Span) -> Scan<'_, (Version, Box<[u8]>)> {
        let Some(first) = span.first() else { return Box::new(iter::empty()) };
        Box::new(self.seek(table, prefix, first, span.backwards).take_while(move |row| span.contains(row.0)))
    }

    /// Scans the list elements whose version is in `span`. Each row must hold an ascending list, keyed by `prefix` and
    /// the version of its first element.
    pub(super) fn elements<T: DeserializeOwned + 'static>(
        &self,
        table: Table,
        prefix: &[u8],
        span: Span,
        version_of: fn(&T) -> Version,
    ) -> Scan<'_, T> {
        let Some(first) = span.first() else { return Box::new(iter::empty()) };
        // The list that contains the first version may have a key before that version.
        let first_row = self.seek(table, prefix, first, true).next();
        let rest = match &first_row {
            Some((key, _)) if span.backwards => Span { start: Version { revision: 0, n: 0 }, ..span }.after(*key),
            None if span.backwards => return Box::new(iter::empty()),
            _ => span.after(first),
        };
        // Most seeks need only the first list, so the scan of the others is opened late.
        let prefix = prefix.to_vec();
        let rows = first_row.into_iter().chain(iter::once(rest).flat_map(move |rest| self.rows(table, &prefix, rest)));
        let lists = rows.map_while(|row| self.ok(read_value(&row.1)));
        let elements = lists.flat_map(move |list: Vec<T>| span.directed(list));
        let elements = elements.skip_while(move |element| span.precedes(version_of(element), first));
        Box::new(elements.take_while(move |element| span.contains(version_of(element))))
    }

    pub(super) fn values<T: DeserializeOwned>(&self, table: Table, span: Span) -> impl Iterator<Item = (Version, T)> {
        self.rows(table, &[], span).map_while(|(version, value)| Some((version, self.ok(read_value(&value))?)))
    }

    /// Scans the ledger's orders in `span`. Includes void ids, which are stored as orders without lines.
    pub(super) fn orders(&self, span: Span) -> Scan<'_, (Version, Order)> {
        let orders = self.elements(Table::Orders, &[], span, |order: &Order| order.version);
        Box::new(orders.map(|order| (order.version, order)))
    }

    pub(super) fn journal_rows(&self, span: Span) -> impl Iterator<Item = (Version, JournalRow)> {
        self.values(Table::Journal, span)
    }

    pub(super) fn extras(&self, order: Version) -> OrderExtras {
        self.get(Table::OrderExtras, &version_key(order)).unwrap_or_default()
    }

    /// Returns a function that finds orders by version. It caches the last row read, since neighbouring orders share a
    /// row.
    pub(super) fn order_finder(&self) -> impl FnMut(Version) -> Option<Order> {
        let mut row: Vec<Order> = Vec::new();
        move |version| {
            let position = |row: &[Order]| row.binary_search_by_key(&version, |order| order.version).ok();
            if position(&row).is_none() {
                let (first, value) = self.seek(Table::Orders, &[], version, true).next()?;
                if first.revision != version.revision {
                    return None;
                }
                row = self.ok(read_orders(&value))?;
            }
            position(&row).map(|at| row[at].clone())
        }
    }

    /// The first revisions of `span`, up to and including the revision at which the ledger's or the journal's rows
    /// exceed `bytes`.
    pub(super) fn batch_within(&self, span: Span, bytes: usize) -> Span {
        self.start_within(self.start_within(span, Table::Orders, bytes), Table::Journal, bytes)
    }

    /// Whether the journal has few enough rows in `span` for a query to scan them all.
    pub(super) fn is_short_journal(&self, span: Span) -> bool {
        self.start_within(span, Table::Journal, self.bounds.tail) == span
    }

    /// The first revisions of `span`, up to and including the revision at which the rows of `table` exceed `bytes`.
    pub(super) fn start_within(&self, span: Span, table: Table, bytes: usize) -> Span {
        let mut sum = 0;
        let last = self.rows(table, &[], span).find(|(_, value)| {
            sum += value.len();
            sum > bytes
        });
        let Some((Version { revision, .. }, _)) = last else { return span };
        span.within(Span::of_revisions(if span.backwards { revision..Revision::MAX } else { 0..revision + 1 }))
    }
}
