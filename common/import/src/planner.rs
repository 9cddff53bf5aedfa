//! Plans the import of a file, one chunk at a time, and sums up the plans of all chunks.

use catalog_model::v2;
use http_api::json::{Location, PreviewRequest, PreviewRow, StorePosition};
use item_files::{Code, Entries, Faults, Notes, Plan, ShelfMoves, StoredItem, sets_parts};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::{
    Choices, Overview, PastDeliveries,
    requests::{count_requests, item_requests, location_request},
    shown_rows::shown_rows,
    words,
};

/// What an import needs to know of a store, in addition to its items.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StoreFacts {
    /// The code of the shop's currency.
    pub currency: Option<String>,
    pub locations: Vec<Location>,
    pub position: StorePosition,
    /// Whether the store has any item at all.
    pub has_items: bool,
    /// The store's earlier deliveries. Empty unless the file is a delivery.
    pub deliveries: PastDeliveries,
    /// The moves since a count sheet's revisions. `None` until a first preview has named the `unread_revisions`.
    pub moves: Option<ShelfMoves>,
}

impl StoreFacts {
    pub fn known_locations(&self) -> Vec<v2::Location> {
        self.locations.iter().map(Into::into).collect()
    }

    pub fn currency(&self) -> Option<Currency> {
        self.currency.as_deref().and_then(Currency::from_code)
    }
}

/// What the import of a whole file does.
#[derive(Debug, Default)]
pub struct Report {
    pub overview: Overview,
    /// The number of the file's existing items that do not change.
    pub kept: u64,
    /// The keys of the rows that are skipped because they match no item.
    pub unknown: Vec<String>,
    pub notes: Notes,
    /// The first changes of each kind.
    pub first_rows: Vec<PreviewRow>,
    /// A CSV list of the rows that are skipped because of errors.
    pub skipped_rows: Option<String>,
    /// The name and the units of the delivery, if the file is one.
    pub delivery: Option<(String, u128)>,
    pub sets_stock: bool,
    /// Whether the requests must be sent one at a time: because SKUs move between items, the store assigns item
    /// numbers, or kits need their parts to exist first.
    pub is_ordered: bool,
}

/// The plan for one chunk.
#[derive(Debug)]
pub struct Planned<'a> {
    pub plan: Plan<'a>,
    /// The requests that carry it out, in the order in which they must be sent.
    pub requests: Vec<PreviewRequest>,
}

#[derive(Debug)]
pub struct Planner<'a> {
    choices: &'a Choices,
    store: &'a StoreFacts,
    /// The most rows that a warning lists.
    most_named: usize,
    report: Report,
    questions: Option<Faults>,
    /// The file's column names, for a message.
    columns: String,
    rows: usize,
}

impl<'a> Planner<'a> {
    pub fn new(choices: &'a Choices, store: &'a StoreFacts, most_named: usize) -> Self {
        Self { choices, store, most_named, report: Report::default(), questions: None, columns: String::new(), rows: 0 }
    }

    /// Records the questions about a chunk that cannot be read or planned.
    pub fn ask(&mut self, questions: Faults) {
        match &mut self.questions {
            Some(earlier) => earlier.absorb(questions),
            None => self.questions = Some(questions),
        }
    }

    /// Plans a chunk. `items` are those of the store's items that [`Keys`](crate::Keys) finds related to it. Returns
    /// `None` once there is a question.
    pub fn plan<'s>(&mut self, chunk: Entries, items: &'s [StoredItem]) -> Option<Planned<'s>> {
        let planned = self.compare(chunk, items).map_err(|questions| self.ask(questions)).ok()?;
        let Planned { plan, .. } = &planned;
        let report = &mut self.report;
        report.overview.add(plan);
        report.kept += plan.kept;
        report.unknown.extend(plan.unknown.iter().map(|(_, key)| key.clone()));
        report.notes.absorb(words::notes_of(plan, self.most_named));
        report.skipped_rows = plan.bad_rows.csv();
        report.sets_stock |= plan.sets_stock;
        report.is_ordered |= !plan.releases.is_empty()
            || plan.steps.iter().any(|step| step.row.item_number.is_none() || sets_parts(&step.row));
        if report.first_rows.is_empty() {
            report.first_rows = shown_rows(plan, self.store.currency());
        }
        self.questions.is_none().then_some(planned)
    }

    fn compare<'s>(&mut self, mut chunk: Entries, items: &'s [StoredItem]) -> Result<Planned<'s>, Faults> {
        let known = self.store.known_locations();
        let notes = &mut self.report.notes;
        let main = if self.store.has_items { None } else { chunk.closed_main(&known) };
        let locations = if chunk.has_locations() { chunk.place_with(&known, main, notes)? } else { Vec::new() };
        locations.iter().for_each(|location| words::note_location(location, notes));
        let mut requests: Vec<_> = locations.iter().map(location_request).collect();
        self.rows += chunk.entries.len();
        self.columns.clone_from(&chunk.columns);
        if self.choices.reading.is_delivery() {
            let name = self.choices.delivery.clone().unwrap_or_else(|| chunk.fingerprint());
            let mut plan = Plan::of_delivery(chunk, items)?;
            self.store.deliveries.compare(&mut plan, &name, self.choices)?;
            requests.extend(self.store.deliveries.requests(&plan.receipts, &name));
            self.report.delivery = Some((name, plan.receipts.iter().map(|receipt| u128::from(receipt.units)).sum()));
            return Ok(Planned { plan, requests });
        }
        let Entries { is_shelf, is_without_committed, .. } = chunk;
        let plan = Plan::new(chunk, items)?;
        requests.extend(count_requests(&plan.counts, self.choices, is_shelf, is_without_committed));
        requests.extend(item_requests(&plan, is_without_committed));
        Ok(Planned { plan, requests })
    }

    /// Returns the report on the whole file, or all questions about it.
    pub fn finish(self) -> Result<Report, Faults> {
        self.questions.map_or(Ok(()), Err)?;
        if self.rows == 0 || self.report.unknown.len() < self.rows {
            return Ok(self.report);
        }
        let why = format!(
            "the file only updates stock or prices, and no item has any of its {} keys: import the products first, or give \
             a column the meaning title to add them; the columns are: {}",
            self.rows, self.columns
        );
        Err(Faults::question(Code::NoMatch, 1, why, Vec::new()))
    }
}
