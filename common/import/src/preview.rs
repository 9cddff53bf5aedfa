//! Computes the response of `/v1/items:preview` from an uploaded file.

use std::io::Cursor;

use http_api::json::{
    ImportPreview, PreviewChoice, PreviewColumn, PreviewError, PreviewLine, PreviewParameter, PreviewQuestion,
    PreviewReading, PreviewSheet,
};
use item_files::{
    Code, Faults, ItemFile, Notes, Outline, OutlineColumn, OutlineRow, OutlineSheet, Places, Pricing, Remedy, Setting,
    StoredItem, TOLD, field_names,
};
use money::Currency;

use crate::{Choices, Inquiry, Keys, Planner, StoreFacts, Undo, shown_rows::MAX_SHOWN};

/// The maximum number of rows that a warning lists.
const MAX_NAMED: usize = 20;

/// Reads a file, and compares it with a store. `look_up` returns the store's items that have the file's keys, in the
/// order of their numbers. It is called at most once.
pub fn preview(
    file: &[u8],
    choices: &Choices,
    store: &StoreFacts,
    mut look_up: impl FnMut(&Keys) -> Vec<StoredItem>,
) -> ImportPreview {
    let mut inquiry = Inquiry::new(choices.clone());
    // Later readings of the file reuse the items.
    let mut items = (!store.has_items).then(Vec::new);
    let mut read = || {
        let mut preview = ImportPreview::default();
        let (outline, planned) = plan(file, &inquiry.choices, store, &mut look_up, &mut items, &mut preview);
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
    add_questions(&mut preview, inquiry.questions, &places);
    for request in &mut preview.requests {
        request.sheets = request.lines.iter().filter_map(|line| places.split(*line).0.map(Into::into)).collect();
        request.lines.iter_mut().for_each(|line| *line = places.split(*line).1);
    }
    preview.reading = (!outline.columns.is_empty()).then(|| reading(&outline));
    preview.sheets = outline.sheets;
    preview.locations = outline.locations;
    preview.position = Some(store.position.clone());
    preview.format = outline.format.map(Into::into);
    preview.columns = outline.columns.into_iter().map(column).collect();
    preview.meanings = outline.meanings.into_iter().map(|(meaning, at)| (meaning, at as u64 + 1)).collect();
    preview
}

/// The preview of an undo that has been told of the journal and of its items, or of the reason why there is none.
pub fn preview_undo(undo: Result<Undo, String>, currency: Option<Currency>) -> ImportPreview {
    let mut preview = ImportPreview { format: Some("an undo file".to_owned()), ..ImportPreview::default() };
    let undo = match undo {
        Ok(undo) => undo,
        Err(why) => {
            add_questions(
                &mut preview,
                vec![Faults::question(Code::Unreadable, 1, why, Vec::new())],
                &Places::default(),
            );
            return preview;
        }
    };
    let plan = undo.plan(currency, MAX_SHOWN);
    ImportPreview {
        undoes: Some(undo.header().id.clone()),
        updated: plan.items,
        plan: plan.overview.sentences(currency),
        warnings: plan.left,
        rows: plan.rows.into_iter().map(|(_, row)| row).collect(),
        requests: plan.requests,
        ..preview
    }
}

fn add_questions(preview: &mut ImportPreview, questions: Vec<Faults>, places: &Places) {
    preview.questions = questions.into_iter().map(|faults| question(faults, places)).collect();
    preview.choices = preview.questions.first().map(|first| first.choices.clone()).unwrap_or_default();
    preview.error_count = preview.questions.iter().map(|one| one.error_count).sum();
    preview.errors = preview.questions.iter().flat_map(|one| one.errors.clone()).take(TOLD).collect();
}

fn column(OutlineColumn { name, key, examples, meanings, sheets }: OutlineColumn) -> PreviewColumn {
    PreviewColumn { name, example: examples.first().cloned().unwrap_or_default(), key, examples, meanings, sheets }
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

/// Reads and plans the file once, with `choices`.
fn plan(
    file: &[u8],
    choices: &Choices,
    store: &StoreFacts,
    mut look_up: impl FnMut(&Keys) -> Vec<StoredItem>,
    items: &mut Option<Vec<StoredItem>>,
    preview: &mut ImportPreview,
) -> (Outline, Result<(), Faults>) {
    let locations = store.known_locations();
    let mut file = ItemFile::whole(Cursor::new(file), &choices.reading, &locations, Pricing::Store(store.currency()));
    let mut planner = Planner::new(choices, store, MAX_NAMED);
    for chunk in &mut file {
        let Ok(mut chunk) = chunk.map_err(|questions| planner.ask(questions)) else { continue };
        preview.image_origins = chunk.image_origins();
        match &store.moves {
            Some(moves) => chunk.moves = moves.clone(),
            None => preview.unread_revisions = chunk.revisions(),
        }
        let items = items.get_or_insert_with(|| look_up(&Keys::of(&chunk.entries)));
        preview.requests.extend(planner.plan(chunk, items).into_iter().flat_map(|planned| planned.requests));
    }
    preview.summary = file.summary();
    let ItemFile { outline, mut notes, .. } = file;
    let result = planner.finish().map(|report| {
        notes.absorb(report.notes);
        preview.skipped_rows = report.skipped_rows;
        preview.plan = report.overview.sentences(store.currency());
        preview.added = report.overview.added;
        preview.updated = report.overview.updated;
        preview.kept = report.kept;
        preview.rows = report.first_rows;
    });
    if result.is_err() {
        preview.requests.clear();
    }
    add_notes(preview, &notes, &outline.places);
    (outline, result)
}

fn add_notes(preview: &mut ImportPreview, notes: &Notes, places: &Places) {
    for note in notes.iter() {
        let texts = if note.is_warning { &mut preview.warnings } else { &mut preview.notes };
        texts.push(note.text(places));
        preview.alternatives.extend(note.remedy.as_ref().map(choice));
    }
}

fn choice(remedy: &Remedy) -> PreviewChoice {
    let parameter =
        |Setting { name, value }: &Setting| PreviewParameter { parameter: (*name).to_owned(), value: value.clone() };
    let also = remedy.settings[1..].iter().map(parameter).collect();
    let PreviewParameter { parameter, value } = parameter(remedy.setting());
    let Remedy { condition, examples, is_suggested: suggested, .. } = remedy.clone();
    PreviewChoice { condition, parameter, value, also, examples, suggested }
}

fn question(faults: Faults, places: &Places) -> PreviewQuestion {
    let error = |(line, detail)| {
        let (sheet, line) = places.split(line);
        PreviewError { line, sheet: sheet.map(Into::into), detail }
    };
    PreviewQuestion {
        code: serde_json::json!(faults.code).as_str().unwrap_or_default().to_owned(),
        errors: faults.first.into_iter().map(error).collect(),
        error_count: faults.count,
        choices: faults.remedies.iter().map(choice).collect(),
        needed_currency: (faults.code == Code::Currency).then(|| faults.needed_currency.unwrap_or_default().to_owned()),
        lacks_meanings: faults.code == Code::NoMeanings,
    }
}
