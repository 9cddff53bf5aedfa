//! The index of marks: the revisions in which an order or a journal entry has some property, such as a location.
//!
//! A mark names a revision instead of a version, so that all orders of a log entry share one index row. A mark is never
//! removed, so queries must verify each candidate.
//!
//! Releases up to 1.4.0 advance the indexer's watermark without writing marks. So this index stores the revisions that
//! it covers, and each batch of the indexer extends them towards the oldest revision. Until then, queries scan the
//! older revisions.

use std::collections::BTreeSet;

use catalog_model::{
    Revision, Version,
    v2::{Fulfilment, MAIN},
};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{
    Reports,
    channels::{channel_of, reported_items},
    periods::NewTimes,
    postings::Term,
    scan::Span,
    seek::Seek,
};
use crate::{
    channels::money::unmatched_amount,
    rows::{JournalRow, OrderExtras, RowWrite, Source, Table, id_key},
};

/// The key in [`Table::Postings`] that stores the [`Coverage`]. No index term has this prefix.
const COVERAGE_KEY: [u8; 14] = [0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The revisions whose marks are written.
#[derive(Serialize, Deserialize)]
struct Coverage {
    since: Revision,
    /// The indexer's watermark when this row was written. If the watermark differs, an older release has moved it.
    until: Revision,
}

/// A property that is indexed by revision. The location `main` has no marks, because nearly every revision would get
/// one.
#[derive(Clone, Copy)]
pub(super) enum Mark<'a> {
    /// An order is or was shipped, or partly shipped.
    Fulfilment(Fulfilment),
    /// A channel order has units to ship of an item that is on none of its lines, so the index of items may lack it.
    /// That happens if a cancelled shipment's units cannot become free, because the stock would exceed `MAX_NUMBER`.
    UnlistedUnits,
    /// An order has or had units from this location.
    OrderAt(&'a str),
    /// A stored journal entry has a line for this location.
    EntryAt(&'a str),
    /// A stored journal entry is about an order of this channel.
    EntryOfChannel(&'a str),
}

impl Mark<'_> {
    fn term(self) -> Term {
        let hashed = |code: &str, seed| Term::hashed(xxh3_64_with_seed(code.as_bytes(), seed));
        match self {
            Self::Fulfilment(fulfilment) => Term::fulfilment(fulfilment),
            Self::UnlistedUnits => Term::UNLISTED_UNITS,
            Self::OrderAt(code) => hashed(code, 0),
            Self::EntryAt(code) => hashed(code, 1),
            Self::EntryOfChannel(code) => hashed(code, 2),
        }
    }
}

/// An order's fulfilment in a shop that has shipments turned on. Agrees with `Shipping::fulfilment`, but does not build
/// the order's details, because the indexer calls this for every order.
fn fulfilment_of(extras: &OrderExtras) -> Fulfilment {
    let needs_shipping = |source: &&Source| !extras.no_shipping.contains(&source.item_number);
    let has_goods = extras.sources.iter().any(|source| needs_shipping(&source));
    let mut counted = extras.sources.iter().filter(|source| !has_goods || needs_shipping(source));
    let left_when_placed = extras.sources.is_empty() && extras.report.is_none();
    match (left_when_placed || counted.any(|source| source.shipped > 0), extras.is_left_to_ship()) {
        (false, _) => Fulfilment::Unshipped,
        (true, true) => Fulfilment::PartlyShipped,
        (true, false) => Fulfilment::Shipped,
    }
}

/// Collects the marks of one batch, and the times of its stored journal entries and dated orders.
#[derive(Default)]
pub(super) struct NewMarks {
    marks: BTreeSet<(Term, Revision)>,
    times: NewTimes,
}

impl NewMarks {
    fn add(&mut self, mark: Mark<'_>, version: Version) {
        self.marks.insert((mark.term(), version.revision));
    }

    pub fn add_order(&mut self, version: Version, extras: Option<&OrderExtras>) {
        let Some(extras) = extras else { return self.add(Mark::Fulfilment(Fulfilment::Shipped), version) };
        let fulfilment = fulfilment_of(extras);
        if fulfilment != Fulfilment::Unshipped {
            self.add(Mark::Fulfilment(fulfilment), version);
        }
        for source in extras.sources.iter().filter(|source| *source.location != *MAIN) {
            self.add(Mark::OrderAt(&source.location), version);
        }
        if let Some(time_ms) = extras.report.as_ref().and_then(|report| report.order.counts_at_ms)
            && unmatched_amount(extras) != 0
        {
            self.times.add_dated_order(time_ms, version);
        }
        let is_unlisted =
            |source: &Source| source.committed > 0 && reported_items(extras).all(|item| item != source.item_number);
        if extras.report.is_some() && extras.sources.iter().any(is_unlisted) {
            self.add(Mark::UnlistedUnits, version);
        }
    }

    /// Adds the marks of a journal row, and those of the orders that its command may have changed.
    pub fn add_journal_row(&mut self, reports: &Reports<'_>, version: Version, row: &JournalRow) {
        self.times.add_entry(row.time_ms, version);
        let locations = row.entries.iter().flat_map(|entry| &entry.lines).flat_map(|line| &line.locations);
        for (code, _) in locations.filter(|(code, _)| **code != *MAIN) {
            self.add(Mark::EntryAt(code), version);
        }
        let ids = BTreeSet::from_iter(row.entries.iter().filter_map(|entry| entry.order));
        for order in ids.into_iter().filter_map(|id| reports.get(Table::OrderIds, &id_key(id))) {
            let extras = reports.extras(order);
            self.add_order(order, Some(&extras));
            if let Some(code) = channel_of(&extras) {
                self.add(Mark::EntryOfChannel(code), version);
            }
        }
    }

    /// The index rows for a batch that moves the indexer's watermark to `watermark`. Includes the rows for one batch of
    /// the revisions that an older release has indexed.
    pub fn into_rows(mut self, reports: &Reports<'_>, watermark: Revision) -> Vec<RowWrite> {
        let older = reports.batch_within(Span { backwards: true, ..reports.unmarked() }, reports.bounds.batch);
        let extras = reports.values::<OrderExtras>(Table::OrderExtras, older);
        for (version, _, extras) in older.join(reports.orders(older), extras) {
            self.add_order(version, extras.as_ref());
        }
        for (version, row) in reports.journal_rows(older) {
            self.add_journal_row(reports, version, &row);
        }
        let mut rows = self.times.into_rows(reports);
        rows.extend(self.marks.into_iter().map(|(term, revision)| term.row::<()>(Version { revision, n: 0 }, &[])));
        let coverage = Coverage { since: older.start.revision, until: watermark };
        rows.push(RowWrite::put(Table::Postings, &COVERAGE_KEY, &coverage, 40));
        rows
    }
}

impl Reports<'_> {
    /// The indexed revisions that have no marks yet.
    pub(super) fn unmarked(&self) -> Span {
        let watermark = self.progress.watermark;
        let coverage = self.get::<Coverage>(Table::Postings, &COVERAGE_KEY).filter(|it| it.until == watermark);
        Span::of_revisions(0..coverage.map_or(watermark, |coverage| coverage.since))
    }

    /// Finds every version of the indexed revisions that have `mark`, or have no marks yet.
    pub(super) fn seek_mark(&self, mark: Mark<'_>, span: Span) -> Seek<'_> {
        let term = mark.term();
        let all = Span { backwards: span.backwards, ..self.indexed() };
        let mut rows = self.seek_in(all, move |span| self.rows(Table::Postings, term.prefix(), span));
        let marked = move |from: Version| {
            let revision = rows(Version { n: 0, ..from })?.revision;
            let versions = Span { backwards: span.backwards, ..Span::of_revisions(revision..revision + 1) };
            versions.starting_at(from).first()
        };
        span.seek_any([span.seek_range(self.unmarked()), Box::new(marked)])
    }
}
