//! The whole way from a file to the response of `/v1/items:preview`.

use std::io::Read;

use catalog_model::v2;
use http_api::json::{ImportPreview, Item, Location, PreviewChoice, PreviewColumn, PreviewError, PreviewRow};
use item_files::{Count, Faults, Outline, Plan, Pricing, RawSheet, Remedy, Sheet, Step, Unreadable, WARNING};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::{Choices, Keys, Shape, requests::requests, words};

/// The most rows of one kind that are shown.
const MAX_SHOWN: usize = 200;
/// The most rows that a warning names.
const MAX_NAMED: usize = 20;

/// What a file is read against, besides the items.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StoreFacts {
    /// The code of the shop's currency.
    pub currency: Option<String>,
    pub locations: Vec<Location>,
    pub strict_stock: bool,
}

impl StoreFacts {
    pub fn known_locations(&self) -> Vec<v2::Location> {
        self.locations.iter().map(Into::into).collect()
    }
}

/// Reads a file, and compares it with the `pages` of all items of a store. It takes no page if the file has errors.
pub fn preview(
    file: impl Read,
    choices: &Choices,
    store: &StoreFacts,
    pages: impl Iterator<Item = Vec<Item>>,
) -> ImportPreview {
    let (mut outline, mut preview) = (Outline::default(), ImportPreview::default());
    let sheet = RawSheet::read(file, &choices.reading)
        .and_then(|raw| raw.recognise(&choices.reading, &store.known_locations(), &mut outline));
    if let Err(faults) = sheet.and_then(|sheet| plan(sheet, choices, store, pages, &mut preview)) {
        preview.error_count = faults.count;
        preview.errors = faults.first.into_iter().map(|(line, detail)| PreviewError { line, detail }).collect();
        preview.choices = faults.remedies.into_iter().filter_map(choice).collect();
    }
    let warnings = preview.notes.extract_if(.., |note| note.starts_with(WARNING));
    preview.warnings = warnings.map(|warning| warning[WARNING.len()..].to_owned()).collect();
    preview.format = outline.format.map(Into::into);
    preview.columns = outline.columns.into_iter().map(|(name, example)| PreviewColumn { name, example }).collect();
    preview.meanings = outline.meanings.into_iter().map(|(meaning, at)| (meaning, at as u64 + 1)).collect();
    preview
}

fn plan(
    sheet: Sheet,
    choices: &Choices,
    store: &StoreFacts,
    pages: impl Iterator<Item = Vec<Item>>,
    preview: &mut ImportPreview,
) -> Result<(), Faults> {
    let (shape, columns) = (Shape::of(&sheet, store.strict_stock), sheet.columns());
    let currency = store.currency.as_deref().and_then(Currency::from_code);
    preview.notes.extend_from_slice(sheet.notes());
    let mut file = sheet.entries(Pricing::Store(currency))?;
    preview.image_origins = file.image_origins();
    let new_locations = if file.has_locations() { file.place(&store.known_locations())? } else { Vec::new() };
    preview.notes.append(&mut file.notes);
    preview.notes.extend(new_locations.iter().map(words::note_of_location));

    let keys = Keys::of(&file.entries);
    let items: Vec<_> = pages.flat_map(|page| keys.related(page)).collect();
    let ((existing, sets_stock), rows) = (shape.modes(choices.existing, choices.sets_stock), file.entries.len());
    let plan = Plan::new(file, &items, existing, sets_stock)?;
    if let Some(why) = words::why_useless(&plan, rows, &columns) {
        return Err(Unreadable { line: 1, why: format!("the file {why}") }.into());
    }
    match plan.unclear.clone() {
        Some(question) if store.strict_stock => return Err(question),
        Some(question) => preview.choices = question.remedies.into_iter().filter_map(choice).collect(),
        None => {}
    }
    preview.notes.extend(words::notes_of(&plan, MAX_NAMED, ""));
    [preview.added, preview.updated, preview.kept] = words::sums(&plan);
    preview.rows = shown_rows(&plan, currency);
    preview.requests = requests(&plan, shape, existing, &new_locations.iter().map(Into::into).collect::<Vec<_>>());
    Ok(())
}

fn choice(Remedy { arguments, condition }: Remedy) -> Option<PreviewChoice> {
    let [option, value] = arguments.try_into().ok()?;
    Some(PreviewChoice { condition, parameter: option.trim_start_matches('-').to_owned(), value })
}

/// What overwrites something comes first, and of that the prices.
fn shown_rows(plan: &Plan<'_>, currency: Option<Currency>) -> Vec<PreviewRow> {
    let price = |cost: u64| currency.map_or_else(|| cost.to_string(), |currency| currency.format(cost));
    let row = |line, action: &str, title: &str, detail| PreviewRow {
        line,
        action: action.into(),
        title: title.into(),
        detail,
    };
    let (mut changed, added): (Vec<_>, Vec<_>) = plan.steps.iter().partition(|step| step.before.is_some());
    changed.sort_by_key(|step| step.row.keep_cost);
    let of_step = |step: &Step<'_>| match step.before {
        Some(item) => row(step.line, "update", &item.title, words::changes(item, &step.row, price)),
        None => row(step.line, "add", &step.row.title, words::addition(&step.row, price)),
    };
    let of_count = |Count { line, before, on_hand, stored, location, .. }: &Count<'_>| {
        let place = location.as_ref().map_or_else(String::new, |code| format!(" at {code}"));
        row(*line, "count", &before.title, format!("stock{place} {stored} -> {on_hand}"))
    };
    let [changed, added] = [changed, added].map(|steps| steps.into_iter().take(MAX_SHOWN).map(of_step));
    changed.chain(plan.counts.iter().take(MAX_SHOWN).map(of_count)).chain(added).collect()
}
