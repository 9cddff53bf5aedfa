//! Reads a file and compares it with the store, one chunk at a time. The result is a plan in a temporary file, or else
//! all questions about the file, so that the user can answer them in one go.

use std::{
    collections::BTreeSet,
    fs::File,
    io::{self, BufWriter, Seek, Write},
    sync::Arc,
    time::Duration,
};

use import_plan::{Choices, Inquiry, Planned, Planner, Report};
use indicatif::ProgressBar;
use item_files::{Faults, ItemFile, Notes, Outline, Pricing};
use money::Currency;

use super::{facts::Snapshot, journal, preview, source::Source};
use crate::{cli::Import, failure::Failure, http::Store, output};

/// The most rows that an import lists in one note. A preview lists all rows.
const MAX_NAMED: usize = 100;

/// What is kept of each chunk's plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    /// Its requests, as one line of JSON each.
    Requests,
    /// A line of text for each change.
    Text,
    /// A line of JSON for each change.
    Json,
}

/// How a file is read, and what its import would do.
pub struct Trial<T = Plan> {
    pub outline: Outline,
    pub notes: Notes,
    /// The sentences about the file's prices, stock and barcodes.
    pub summary: Vec<String>,
    pub result: Result<T, Inquiry>,
}

pub struct Plan {
    pub report: Report,
    pub store: Snapshot,
    /// What was kept of the chunks' plans, rewound to its start.
    pub kept: File,
    /// The number of rows in all requests. A request without rows counts as one.
    pub rows: u64,
}

impl Plan {
    pub fn currency(&self) -> Option<Currency> {
        self.store.facts.currency()
    }
}

/// One reading of a file.
struct Reading<T> {
    outline: Outline,
    notes: Notes,
    summary: Vec<String>,
    result: Result<T, Faults>,
}

/// Plans the import without changing anything in the store, or beside the file.
pub async fn trial(store: &Store, source: &Source, args: &Import, keep: Keep) -> Result<Trial, Failure> {
    let lists_all = args.preview || source.path().is_none() && args.bad_rows.is_some();
    let most_named = if lists_all { usize::MAX } else { MAX_NAMED };
    let read = async |choices: &Choices| plan(store, source, choices, keep, most_named).await;
    inquire(args.choices(), read).await
}

/// Checks a file without a store. The result is its number of items.
pub async fn check(source: &Source, args: &Import) -> Result<Trial<u64>, Failure> {
    let read = async |choices: &Choices| {
        let mut file = ItemFile::new(source.again()?, &choices.reading, &[], Pricing::FormOnly);
        let mut skipped = Notes::default();
        let mut result: Result<u64, Faults> = Ok(0);
        for chunk in &mut file {
            match (&mut result, chunk) {
                (Ok(rows), Ok(chunk)) => {
                    chunk.bad_rows.warn(usize::MAX, &mut skipped);
                    *rows += chunk.entries.len() as u64;
                }
                (Err(earlier), Err(questions)) => earlier.absorb(questions),
                (Ok(_), Err(questions)) => result = Err(questions),
                (Err(_), Ok(_)) => {}
            }
        }
        file.notes.absorb(skipped);
        Ok(Reading { summary: file.summary(), outline: file.outline, notes: file.notes, result })
    };
    inquire(args.choices(), read).await
}

/// Calls `read` with the user's choices. If the file raises a question, calls it again with assumed answers, only to
/// find further questions. Returns the first reading, and its result or else all questions.
async fn inquire<T>(
    choices: Choices,
    read: impl AsyncFn(&Choices) -> Result<Reading<T>, Failure>,
) -> Result<Trial<T>, Failure> {
    let Reading { mut outline, notes, summary, result } = read(&choices).await?;
    let mut inquiry = Inquiry::new(choices);
    let mut goes_on = match result {
        Ok(result) => return Ok(Trial { outline, notes, summary, result: Ok(result) }),
        Err(questions) => inquiry.presume(questions, outline.is_translated),
    };
    while goes_on && let Ok(Reading { outline: later, result: Err(questions), .. }) = read(&inquiry.choices).await {
        goes_on = inquiry.presume(questions, later.is_translated);
        if outline.places.is_empty() {
            outline.places = later.places;
        }
    }
    Ok(Trial { outline, notes, summary, result: Err(inquiry) })
}

async fn plan(
    store: &Store,
    source: &Source,
    choices: &Choices,
    keep: Keep,
    most_named: usize,
) -> Result<Reading<Plan>, Failure> {
    let mut snapshot = Snapshot::take(store).await?;
    if choices.reading.is_delivery() {
        snapshot.facts.deliveries = journal::deliveries(store, snapshot.revision).await?;
    }
    let currency = snapshot.facts.currency();
    let locations = snapshot.facts.known_locations();
    let progress = progress_of(source);
    let mut file = ItemFile::new(source.again()?, &choices.reading, &locations, Pricing::Store(currency));
    let mut planner = Planner::new(choices, &snapshot.facts, most_named);
    let mut kept = BufWriter::new(tempfile::tempfile().map_err(not_kept)?);
    let mut former_prices = None;
    let mut image_origins = BTreeSet::new();
    let mut rows = 0;
    for chunk in &mut file {
        progress.set_position(source.position());
        let Ok(mut chunk) = chunk.map_err(|questions| planner.ask(questions)) else { continue };
        image_origins.extend(chunk.image_origins());
        let items = snapshot.related_items(store, &chunk.entries).await?;
        if chunk.needs_former_prices() && !items.is_empty() {
            if former_prices.is_none() {
                former_prices = Some(Arc::new(journal::former_prices(store, snapshot.revision).await?));
            }
            chunk.former_prices = former_prices.clone().unwrap_or_default();
        }
        chunk.moves = journal::moves(store, chunk.revisions()).await?;
        let Some(planned) = planner.plan(chunk, &items) else { continue };
        rows += planned.requests.iter().map(|request| request.lines.len().max(1) as u64).sum::<u64>();
        write(&mut kept, &planned, keep, currency).map_err(not_kept)?;
    }
    progress.finish_and_clear();
    if !image_origins.is_empty() {
        file.notes.say(format!(
            "the page shows its pictures if the layout has image_origins = {:?}",
            Vec::from_iter(image_origins)
        ));
    }
    let mut kept = kept.into_inner().map_err(|error| not_kept(error.into_error()))?;
    kept.rewind().map_err(not_kept)?;
    let result = planner.finish().map(|mut report| {
        file.notes.absorb(std::mem::take(&mut report.notes));
        Plan { report, store: snapshot, kept, rows }
    });
    Ok(Reading { summary: file.summary(), outline: file.outline, notes: file.notes, result })
}

fn progress_of(source: &Source) -> ProgressBar {
    let progress = output::bar(source.size(), "reading the file (bytes)");
    progress.enable_steady_tick(Duration::from_millis(200));
    progress
}

fn write(to: &mut impl Write, planned: &Planned<'_>, keep: Keep, currency: Option<Currency>) -> io::Result<()> {
    match keep {
        Keep::Text => preview::write_text(to, &planned.plan, currency),
        Keep::Json => preview::write_json(to, &planned.plan),
        Keep::Requests => planned.requests.iter().try_for_each(|request| {
            serde_json::to_writer(&mut *to, request)?;
            to.write_all(b"\n")
        }),
    }
}

fn not_kept(error: io::Error) -> Failure {
    Failure::refused(format_args!("the plan cannot be kept in a temporary file: {error}; free some space in TMPDIR"))
}
