//! The plan of an import in the form in which it is sent, and saved next to the imported file.
//!
//! A plan depends on the store's contents, which the import itself changes. So an interrupted import resumes with the
//! saved plan, because the progress file refers to that plan's batches and counts.

use std::{collections::BTreeSet, fs, io, path::PathBuf};

use catalog_model::v2::{Cursor, MAIN};
use cluster_layout::layout::edit;
use http_api::json::{ImportRow, Imported, Location};
use import_plan::{Shape, row_of};
use item_files::{Places, Plan, ShelfMoves, Step};
use serde::{Deserialize, Serialize};

use super::{
    batches::{Batches, RowStream},
    check::Checked,
    counts::WantedCount,
    source::Source,
};
use crate::{
    cli::{Existing, Import},
    failure::Failure,
};

/// Everything that an import sends.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Planned {
    pub shape: Shape,
    /// The options with which the file was read. A resumed import must use the same options.
    options: String,
    /// The store's revision when the file was compared with it.
    revision: u64,
    /// The stock counts, each as line number, item number and units on hand.
    pub counts: Vec<[u64; 3]>,
    /// The location of each entry in `counts`. Empty in a plan saved by release 1.0.0.
    #[serde(default)]
    count_locations: Vec<Option<String>>,
    /// For each entry in `counts`, the figure that the store had when the file was compared with it.
    #[serde(default)]
    count_guards: Vec<Option<u64>>,
    /// The numbers of the items whose counts turn tracking on.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    newly_tracked: BTreeSet<u64>,
    /// For a count sheet with a revision: the journal entry up to which its rows were found to be current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checked_until: Option<Cursor>,
    /// The locations to add to the store before any row is sent.
    #[serde(default)]
    pub new_locations: Vec<Location>,
    releases: Vec<(u64, ImportRow)>,
    rows: Vec<(u64, ImportRow)>,
    /// The number of items of which only the stock changes.
    only_counted: u64,
    kept: u64,
    /// The identifiers in the file, such as SKUs, that match no item in the store.
    pub unknown: Vec<String>,
    /// The number of existing items whose price changes. `None` in a plan saved by release 1.0.0.
    pub changed_prices: Option<u64>,
    #[serde(default, skip_serializing_if = "Places::is_empty")]
    places: Places,
    /// The command that continues the import, if its options were answers at a terminal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    command: Option<String>,
}

impl Planned {
    /// Converts a plan into its sendable form. `revision` is the store's revision when the file was compared with it.
    pub fn new(
        plan: Plan<'_>,
        shape: Shape,
        new_locations: Vec<Location>,
        args: &Import,
        revision: u64,
        checked_until: Option<Cursor>,
    ) -> Self {
        let tracking = plan.counts.iter().filter(|count| count.starts_tracking);
        let rows = |steps: Vec<Step<'_>>| steps.into_iter().map(|step| (step.line, row_of(&step, shape))).collect();
        Self {
            shape,
            changed_prices: Some(plan.changed_prices()),
            places: plan.places().clone(),
            command: args.repetition(),
            options: options_text(args),
            new_locations,
            count_guards: plan.counts.iter().map(|count| Some(count.condition)).collect(),
            newly_tracked: tracking.map(|count| count.before.item_number).collect(),
            checked_until,
            count_locations: plan.counts.iter().map(|count| count.location.as_deref().map(Into::into)).collect(),
            revision,
            counts: plan.counts.iter().map(|count| [count.line, count.before.item_number, count.on_hand]).collect(),
            releases: rows(plan.releases),
            rows: rows(plan.steps),
            only_counted: plan.only_counted,
            kept: plan.kept,
            unknown: plan.unknown.into_iter().map(|(_, key)| key).collect(),
        }
    }

    /// Loads the saved plan of an interrupted import. Returns `None` if that import was streamed without a plan.
    pub fn load(source: &Source, args: &Import, is_streamable: bool) -> Result<Option<Self>, Failure> {
        let Some(path) = path_of(source).filter(|path| path.exists() || !is_streamable) else { return Ok(None) };
        let why =
            match fs::read(&path).and_then(|bytes| serde_json::from_slice::<Self>(&bytes).map_err(io::Error::from)) {
                Ok(planned) if planned.options == options_text(args) => {
                    source.set_places(&planned.places);
                    return Ok(Some(planned));
                }
                Ok(Self { command: Some(command), .. }) => {
                    format!("it had other options: continue it with\n  {command}\nor")
                }
                Ok(_) => "it read the file with other options: give the same ones, or".to_owned(),
                Err(error) => format!("{} cannot be used ({error}):", path.display()),
            };
        Err(Failure::refused(format_args!(
            "an import of {} was interrupted, and {why} start over with --restart",
            source.name
        )))
    }

    /// Saves the plan next to the imported file. Call this before anything is sent.
    pub fn save(&self, source: &Source) -> Result<(), Failure> {
        let Some(path) = path_of(source) else { return Ok(()) };
        let text = serde_json::to_string(self).expect("a struct of text and numbers is always JSON");
        edit::save(&path, &text).map_err(|error| source.not_saved(&error))
    }

    /// Returns the file's digest and the number of rows to send, which the progress file needs.
    pub fn checked(&self, source: &Source) -> Result<Checked, Failure> {
        // The digest's suffix keeps a streamed import from resuming the progress of a planned import.
        Ok(Checked {
            digest: source.digest()? + "-planned",
            rows: (self.releases.len() + self.rows.len()) as u64,
            remarks: Vec::new(),
            currency: None,
        })
    }

    /// Returns the stock counts that the import has to send. `moves` are those since `checked_until`.
    pub fn wanted(&self, moves: ShelfMoves) -> impl Iterator<Item = WantedCount> {
        self.counts.iter().enumerate().map(move |(at, &[line, item_number, on_hand])| {
            let location = self.count_locations.get(at).cloned().flatten();
            let has_moved = |since| moves.has_moved(item_number, location.as_deref().unwrap_or(MAIN), since);
            let is_outdated = self.checked_until.is_some_and(|since| has_moved(since) != Some(false));
            WantedCount {
                line,
                item_number,
                on_hand,
                location,
                condition: self.count_guards.get(at).copied().flatten(),
                is_outdated,
                starts_tracking: self.newly_tracked.contains(&item_number),
                is_shelf: self.shape.is_shelf,
                without_committed: self.shape.without_committed,
            }
        })
    }

    /// Whether batches must be sent one at a time: because SKUs move between items, the store assigns item numbers, or
    /// kits need their parts to exist first.
    pub fn is_ordered(&self) -> bool {
        !self.releases.is_empty() || self.rows.iter().any(|(_, row)| row.item_number.is_none() || row.parts.is_some())
    }

    /// Returns the plan's batches. `Refuse` is sent as `Keep`: planning has already refused existing items, and with
    /// `Keep` a batch can be repeated at any time.
    pub fn batches(&self, existing: Existing) -> Batches<'_> {
        let streams = [&self.releases, &self.rows].map(|rows| Box::new(rows.iter().cloned().map(Ok)) as RowStream<'_>);
        Batches::new(streams, if existing == Existing::Refuse { Existing::Keep } else { existing })
    }

    /// Returns the totals for the whole file: the totals of the `sent` batches, plus the rows that needed no batch.
    pub fn total(&self, mut sent: Imported) -> Imported {
        if !self.releases.is_empty() {
            // An item that gives up its SKU was sent twice, so count it once. The second row may have been reported as
            // kept.
            sent.updated = (sent.updated + std::mem::take(&mut sent.kept)).saturating_sub(self.releases.len() as u64);
        }
        Imported {
            updated: sent.updated + self.only_counted,
            kept: sent.kept + self.kept,
            revision: sent.revision.max(self.revision),
            ..sent
        }
    }
}

/// Returns the reading options as the text that is stored in a saved plan. Newer options are removed if they have their
/// default values, so that the text matches plans saved by earlier releases.
fn options_text(args: &Import) -> String {
    format!("{:?}", args.options())
        .replace("Plain(\"requires_shipping\")", "RequiresShipping")
        .replace(", reads_all_sheets: false, header_row: None, heading_rows: [], drops_identical_rows: false", "")
        .replace(", is_probe: false", "")
        .replace(", zero_price: None, separates_rows: false, ignores_price_words: false", "")
        .replace(", ignores_stock_words: false, clears_bad_values: false, reads_extra_cells: false", "")
        .replace(", rounds_prices: false, hides_unknown_status: false, blank_stock: None, changed_items: None", "")
        .replace(", is_delivery: false, has_arrived: None", "")
        .replace(", translates: false, rounds_down: false, skips_bad_rows: false", "")
        .replace(" locations: None,", "")
        .replace(", into: None, count: None", "")
}

fn path_of(source: &Source) -> Option<PathBuf> {
    source.progress.as_ref().map(|path| path.with_extension("import-plan"))
}

/// Deletes the saved plan, unless a progress file shows that an import has started to use it.
pub fn remove_unless_begun(source: &Source) {
    if source.progress.as_ref().is_some_and(|path| !path.exists())
        && let Some(path) = path_of(source)
    {
        // Ignore a failure: without a progress file, the plan is never read.
        let _ = fs::remove_file(path);
    }
}
