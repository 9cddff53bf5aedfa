//! Computes the response of `/v1/items:preview` from an uploaded file.

use catalog_model::v2;
use http_api::json::{
    ImportPreview, Item, Location, PreviewChoice, PreviewColumn, PreviewError, PreviewLine, PreviewQuestion,
    PreviewReading, PreviewRow, PreviewSheet,
};
use item_files::{
    Count, Faults, Outline, OutlineColumn, OutlineRow, OutlineSheet, Places, Plan, Pricing, RawSheet, Receipt, Remedy,
    Sheet, ShelfMoves, Step, StoredItem, TOLD, WARNING, field_names,
};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::{
    Choices, Comparison, Inquiry, Keys, PastDeliveries, delivery_requests, inquiry::parameter, requests::requests,
    words,
};

/// The maximum number of rows that a preview shows for each kind of change.
const MAX_SHOWN: usize = 200;
/// The maximum number of rows that a warning lists.
const MAX_NAMED: usize = 20;

/// The store's settings and past deliveries, which an import needs in addition to the store's items.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StoreFacts {
    /// The code of the shop's currency.
    pub currency: Option<String>,
    pub locations: Vec<Location>,
    /// The store's earlier deliveries. Empty unless the file is a delivery.
    #[serde(default)]
    pub deliveries: PastDeliveries,
    /// The moves since a count sheet's revisions. `None` until a first preview has named the `unread_revisions`.
    #[serde(default)]
    pub moves: Option<ShelfMoves>,
}

impl StoreFacts {
    pub fn known_locations(&self) -> Vec<v2::Location> {
        self.locations.iter().map(Into::into).collect()
    }
}

/// Reads a file, and compares it with all items of a store, which `pages` yields. No page is consumed if the file
/// cannot be read.
pub fn preview(
    file: &[u8],
    choices: &Choices,
    store: &StoreFacts,
    pages: impl Iterator<Item = Vec<Item>>,
) -> ImportPreview {
    let mut inquiry = Inquiry::new(choices.clone());
    let mut seen = Seen::default();
    let mut pages = pages.fuse();
    let mut read = || {
        let mut outline = Outline::default();
        let mut preview = ImportPreview::default();
        let choices = &inquiry.choices;
        let planned = RawSheet::read(file, &choices.reading)
            .and_then(|raw| raw.recognise(&choices.reading, &store.known_locations(), &mut outline))
            .and_then(|sheet| plan(sheet, choices, store, &mut pages, &mut seen, &mut preview));
        (planned.is_err_and(|faults| inquiry.presume(faults, outline.is_translated)), outline, preview)
    };
    // Only the first reading uses exactly the user's choices. Later readings assume answers, only to find further
    // questions.
    let (mut goes_on, outline, mut preview) = read();
    let mut places = outline.places.clone();
    while goes_on {
        let (has_more, later, assumed) = read();
        goes_on = has_more;
        preview.unread_revisions.extend(assumed.unread_revisions);
        if places.is_empty() {
            places = later.places;
        }
    }
    preview.translated = outline.is_translated || inquiry.choices.reading.translates;
    preview.questions = inquiry.questions.into_iter().map(|faults| question(faults, &places)).collect();
    preview.choices = preview.questions.first().map(|first| first.choices.clone()).unwrap_or_default();
    preview.error_count = preview.questions.iter().map(|one| one.error_count).sum();
    preview.errors = preview.questions.iter().flat_map(|one| one.errors.clone()).take(TOLD).collect();
    for request in &mut preview.requests {
        request.sheets = request.lines.iter().filter_map(|line| places.split(*line).0.map(Into::into)).collect();
        request.lines.iter_mut().for_each(|line| *line = places.split(*line).1);
    }
    preview.reading = (!outline.columns.is_empty()).then(|| reading(&outline));
    preview.sheets = outline.sheets;
    preview.locations = outline.locations;
    let warnings = preview.notes.extract_if(.., |note| note.starts_with(WARNING));
    preview.warnings = warnings.map(|warning| warning[WARNING.len()..].to_owned()).collect();
    preview.format = outline.format.map(Into::into);
    preview.columns = outline.columns.into_iter().map(column).collect();
    preview.meanings = outline.meanings.into_iter().map(|(meaning, at)| (meaning, at as u64 + 1)).collect();
    preview
}

fn column(OutlineColumn { name, key, examples, meanings }: OutlineColumn) -> PreviewColumn {
    PreviewColumn { name, example: examples.first().cloned().unwrap_or_default(), key, examples, meanings }
}

fn reading(outline: &Outline) -> PreviewReading {
    let sheet =
        |OutlineSheet { name, rows, is_read, is_alike }| PreviewSheet { name, rows, read: is_read, alike: is_alike };
    let row = |OutlineRow { line, role, cells, may_be_heading }| {
        let (sheet, line) = outline.places.split(line);
        PreviewLine { line, sheet: sheet.map(Into::into), role: role.name().to_owned(), cells, may_be_heading }
    };
    PreviewReading {
        needs_review: outline.needs_review,
        header_row: outline.header_row,
        fields: field_names().map(Into::into).collect(),
        sheets: outline.visible_sheets.iter().cloned().map(sheet).collect(),
        rows: outline.rows.iter().cloned().map(row).collect(),
    }
}

/// The relevant items from the store's pages, kept for later readings of the file, because the pages can be consumed
/// only once.
#[derive(Default)]
struct Seen {
    items: Vec<StoredItem>,
    has_any: bool,
}

fn plan(
    sheet: Sheet,
    choices: &Choices,
    store: &StoreFacts,
    pages: impl Iterator<Item = Vec<Item>>,
    Seen { items, has_any }: &mut Seen,
    preview: &mut ImportPreview,
) -> Result<(), Faults> {
    let comparison = Comparison::of(&sheet);
    let currency = store.currency.as_deref().and_then(Currency::from_code);
    preview.notes.extend_from_slice(sheet.notes());
    let mut file = sheet.entries(Pricing::Store(currency))?;
    preview.image_origins = file.image_origins();
    preview.summary = std::mem::take(&mut file.summary);
    match &store.moves {
        Some(moves) => file.moves = moves.clone(),
        None => preview.unread_revisions = file.revisions(),
    }
    let keys = Keys::of(&file.entries);
    let known = store.known_locations();
    for page in pages {
        *has_any |= !page.is_empty();
        items.extend(keys.related(page));
    }
    let main = if *has_any { None } else { file.closed_main(&known) };
    let new_locations = if file.has_locations() { file.place_with(&known, main)? } else { Vec::new() };
    preview.notes.append(&mut file.notes);
    preview.notes.extend(new_locations.iter().map(words::note_of_location));

    let shape = comparison.shape;
    let (plan, delivery) = comparison.plan(file, items, choices, &store.deliveries)?;
    preview.skipped_rows = plan.bad_rows.csv();
    preview.notes.extend(words::notes_of(&plan, MAX_NAMED, ""));
    [preview.added, preview.updated, preview.kept] = words::sums(&plan);
    preview.rows = shown_rows(&plan, currency);
    let new_locations: Vec<_> = new_locations.iter().map(Into::into).collect();
    preview.requests = requests(&plan, shape, shape.modes(choices.existing, None).0, &new_locations);
    preview.requests.extend(delivery.into_iter().flat_map(|name| delivery_requests(&plan.receipts, &name)));
    Ok(())
}

fn question(faults: Faults, places: &Places) -> PreviewQuestion {
    let error = |(line, detail)| {
        let (sheet, line) = places.split(line);
        PreviewError { line, sheet: sheet.map(Into::into), detail }
    };
    let choice = |remedy: &Remedy| {
        let (parameter, value) = parameter(remedy);
        let Remedy { condition, examples, is_suggested: suggested, .. } = remedy.clone();
        PreviewChoice { condition, parameter, value: value.to_owned(), examples, suggested }
    };
    PreviewQuestion {
        errors: faults.first.into_iter().map(error).collect(),
        error_count: faults.count,
        choices: faults.remedies.iter().map(choice).collect(),
        needed_currency: faults.needed_currency.map(Into::into),
        lacks_meanings: faults.lacks_meanings,
    }
}

/// The rows for the preview. Changes to existing items come first, and among them the price changes.
pub fn shown_rows(plan: &Plan<'_>, currency: Option<Currency>) -> Vec<PreviewRow> {
    let price = |cost: u64| currency.map_or_else(|| cost.to_string(), |currency| currency.format(cost));
    let row = |line, action: &str, title: &str, detail| {
        let (sheet, line) = plan.places().split(line);
        PreviewRow { line, sheet: sheet.map(Into::into), action: action.into(), title: title.into(), detail }
    };
    let (mut changed, added): (Vec<_>, Vec<_>) = plan.steps.iter().partition(|step| step.before.is_some());
    changed.sort_by_key(|step| step.row.keep_cost);
    let of_step = |step: &Step<'_>| match step.before {
        Some(item) => row(step.line, "update", &item.title, words::changes(item, &step.row, price)),
        None => row(step.line, "add", &step.row.title, words::addition(&step.row, price)),
    };
    let of_count = |Count { line, before, on_hand, stored, location, starts_tracking, .. }: &Count<'_>| {
        let place = location.as_ref().map_or_else(String::new, |code| format!(" at {code}"));
        let tracking = if *starts_tracking { ", tracked from now on" } else { "" };
        row(*line, "count", &before.title, format!("stock{place} {stored} -> {on_hand}{tracking}"))
    };
    let [changed, added] = [changed, added].map(|steps| steps.into_iter().take(MAX_SHOWN).map(of_step));
    let of_receipt = |receipt: &Receipt<'_>| row(receipt.line, "receive", &receipt.item.title, words::receipt(receipt));
    let stock = plan.counts.iter().map(of_count).chain(plan.receipts.iter().map(of_receipt));
    changed.chain(stock.take(MAX_SHOWN)).chain(added).collect()
}
