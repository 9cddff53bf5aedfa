//! Plans how to take back an import, from its [record](crate::record), the journal since then, and the items as they
//! are now.
//!
//! The plan depends only on the present state, so an interrupted undo is simply planned again. Every request has a
//! condition or a key of its own, so that it changes nothing that the plan has not seen. If the store refuses one, plan
//! again too. A request with a `key` must then be sent under that key plus the number of the attempt, counted from 0
//! for each key: the store thereby refuses a second undo of the same stock while the first is still on its way.

mod added;
mod fields;
mod stock;

use std::collections::{BTreeMap, HashSet};

use catalog_model::item_keys::ItemKey;
use http_api::json::{Item, JournalEntry, PreviewRequest, PreviewRow};
use item_files::{Plan, StoredItem};
use money::Currency;

use self::{added::AddedItems, fields::Edits, stock::StockChanges};
use crate::{
    Batch, ITEMS_PATH, Keys, Overview, item_requests,
    record::{Header, Outcome, Record},
    shown_rows::changed_row,
    stored,
    words::{self, quoted},
};

/// The most items that one sentence about left items lists.
const MAX_LISTED: usize = 100;

/// An import that is to be taken back, with what is known of the store so far.
#[derive(Debug)]
pub struct Undo {
    header: Header,
    edits: Edits,
    added: AddedItems,
    stock: StockChanges,
    /// The number of rows that were sent without an answer.
    unknown_rows: usize,
    ended_holds: u64,
    /// The items that the import has touched, their kits, and the items that have a SKU which must go back.
    items: BTreeMap<u64, StoredItem>,
    /// The items with held units.
    held: HashSet<u64>,
}

#[derive(Debug, Default)]
pub struct UndoPlan {
    /// The requests, in the order in which they must be sent.
    pub requests: Vec<PreviewRequest>,
    pub overview: Overview,
    /// The number of items that change.
    pub items: u64,
    /// The first changes of each kind, each with its item's number.
    pub rows: Vec<(u64, PreviewRow)>,
    /// Sentences about what the undo leaves as it is, each followed by its first items.
    pub left: Vec<String>,
}

/// What the parts of an undo add to its plan.
#[derive(Default)]
struct Draft<'a> {
    result: UndoPlan,
    changed: HashSet<u64>,
    /// The changes of fields.
    fields: Plan<'a>,
    /// The items that are left, by the reason.
    left: BTreeMap<&'static str, Vec<String>>,
    most_rows: usize,
}

impl Draft<'_> {
    fn leave(&mut self, reason: &'static str, item: &StoredItem, detail: &str) {
        self.left.entry(reason).or_default().push(format!("item {} {}{detail}", item.item_number, quoted(&item.title)));
    }

    /// Counts a change of `item`, and describes it if it is among the first.
    fn show(&mut self, item: &StoredItem, row: impl FnOnce() -> PreviewRow) {
        self.changed.insert(item.item_number);
        if self.result.rows.len() < self.most_rows {
            self.result.rows.push((item.item_number, row()));
        }
    }
}

impl Undo {
    pub fn new(record: &Record) -> Result<Self, String> {
        let mut undo = Self {
            header: record.header.clone(),
            edits: Edits::default(),
            added: AddedItems::default(),
            stock: StockChanges::default(),
            unknown_rows: 0,
            ended_holds: 0,
            items: BTreeMap::new(),
            held: HashSet::new(),
        };
        for (sent, outcome) in record.parts.values().filter(|_| !record.is_undone) {
            let Some(batch) = Batch::of(&sent.request) else { continue };
            let done = match outcome {
                Outcome::Done(done) => done,
                Outcome::NotDone => continue,
                Outcome::Unknown => {
                    undo.unknown_rows += batch.rows.len();
                    continue;
                }
            };
            undo.ended_holds += done.ended_holds;
            let read = match batch.option::<String>("existing").as_deref() {
                _ if sent.request.path != ITEMS_PATH => undo.stock.add_part(&batch, done, &undo.header.id),
                Some("update") => undo.edits.add_part(&batch),
                _ => undo.added.add_part(&batch, done),
            };
            read.map_err(|error| format!("its part {} is damaged ({error})", sent.part))?;
        }
        Ok(undo)
    }

    pub fn header(&self) -> &Header {
        &self.header
    }

    /// Whether the plan needs the journal from the header's position on. Changed fields alone do not.
    pub fn needs_journal(&self) -> bool {
        !self.stock.is_empty() || !self.added.is_empty()
    }

    /// Takes the next page of the journal. All pages come before the items.
    pub fn read_journal(&mut self, entries: &[JournalEntry]) {
        for entry in entries {
            self.stock.read(entry);
            self.added.read(entry);
        }
    }

    /// The keys of the items that the plan needs. They are known once the journal has been read.
    pub fn keys(&self) -> Keys {
        let numbers = self.stock.numbers().chain(self.added.numbers()).map(ItemKey::Number);
        Keys::new(self.edits.keys().chain(numbers), !self.added.is_empty())
    }

    /// Takes a page of the store's items, with their stock. Items that the plan does not need are ignored.
    pub fn read_items(&mut self, items: Vec<Item>) {
        for item in items {
            let number = item.item_number;
            self.held.extend((item.held > Some(0)).then_some(number));
            if item.is_kit() || self.edits.concerns(&item) || self.added.has(number) || self.stock.has(number) {
                self.items.insert(number, stored(item));
            }
        }
    }

    /// Makes the plan, and describes its first `most_rows` changes.
    pub fn plan(&self, currency: Option<Currency>, most_rows: usize) -> UndoPlan {
        let mut draft = Draft { most_rows, ..Draft::default() };
        // Stock comes first, because units that do not exist may be on sale.
        self.stock.plan(&self.items, &self.header.id, &mut draft);
        let removal = self.added.plan(&self.items, &self.held, &mut draft);
        let alone = self.edits.plan(&self.items, &removal, &mut draft);
        let plans = Vec::from_iter([std::mem::take(&mut draft.fields)].into_iter().chain(alone));
        for plan in &plans {
            for (item, row) in plan.steps.iter().filter_map(|step| Some((step.before?, &step.row))) {
                draft.show(item, || changed_row("update", &item.title, words::changes(item, row, currency)));
            }
            draft.result.overview.add(plan);
            draft.result.requests.extend(item_requests(plan, false));
        }
        let Draft { mut result, changed, left, .. } = draft;
        result.items = changed.len() as u64;
        for (reason, items) in left {
            let listed = items.iter().take(MAX_LISTED).map(|item| format!("\n  {item}")).collect::<Vec<_>>().concat();
            let more = items.len().saturating_sub(MAX_LISTED);
            let more = if more > 0 { format!("\n  ... and {more} more") } else { String::new() };
            result.left.push(format!("{reason}: {}{listed}{more}", items.len()));
        }
        let counts = [
            (self.ended_holds, "holds that the import has ended, which stay ended"),
            (
                self.unknown_rows as u64,
                "rows that were sent without an answer, so they may be in the store and are left",
            ),
            (self.added.unidentified(&self.items), "added items that can no longer be identified, and are left"),
        ];
        result
            .left
            .extend(counts.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{what}: {count}")));
        result
    }
}
