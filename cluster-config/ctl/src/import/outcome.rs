//! Tells the user what an import has done, whether it has finished or stopped.

use std::collections::BTreeSet;

use import_plan::{
    ITEMS_PATH,
    record::{LeftOut, Obstacle, Outcome},
    words::quoted,
};
use serde::Serialize;

use super::{record_file::RecordFile, saved_plan::Summary};
use crate::{
    failure::Failure,
    output::{Output, many, note, rows_are},
};

/// The sums of a record's finished parts.
#[derive(Debug, Default)]
pub struct Totals {
    pub rows: u64,
    pub added: u64,
    /// The rows that were to add an item, and found it there.
    pub found: u64,
    /// The number of items whose stock has changed.
    pub restocked: u64,
    pub ended_holds: u64,
    pub revision: u64,
    /// The rows that were not applied, each with whether it was about fields instead of stock.
    left_out: Vec<(LeftOut, bool)>,
}

impl Totals {
    pub fn of(record: &RecordFile) -> Self {
        let mut totals = Self::default();
        for (sent, outcome) in record.record.parts.values() {
            let Outcome::Done(done) = outcome else { continue };
            totals.rows += sent.rows;
            totals.left_out.extend(sent.left_out.iter().map(|row| (*row, sent.request.path == ITEMS_PATH)));
            totals.added += done.added;
            totals.found += done.kept;
            totals.restocked += done.changed;
            totals.ended_holds += done.ended_holds;
            totals.revision = totals.revision.max(done.revision);
        }
        totals
    }

    fn stock_sentence(&self) -> String {
        let holds = if self.ended_holds > 0 { format!(" (holds ended: {})", self.ended_holds) } else { String::new() };
        format!("the stock of {} was set{holds}", many(self.restocked, "item"))
    }

    /// Says how far an unfinished import has got.
    pub fn progress(&self, plan: &Summary) -> String {
        let stock = if plan.sets_stock && self.restocked > 0 {
            format!(", and {}", self.stock_sentence())
        } else {
            String::new()
        };
        format!("{} of {} rows are in{stock}", self.rows, plan.rows)
    }

    /// The numbers of the items that were left out for one of these reasons.
    fn items(&self, reasons: &[Obstacle]) -> BTreeSet<u64> {
        self.left_out.iter().filter(|(row, _)| reasons.contains(&row.why)).map(|(row, _)| row.item_number).collect()
    }

    /// Prints the result of the finished import of the file `name`.
    pub fn print(&self, out: &mut Output, name: &str, plan: &Summary) -> Result<(), Failure> {
        for (row, _) in self.left_out.iter().filter(|(row, _)| row.why == Obstacle::Withdrawn) {
            note(format_args!("{}: skipped, because its item was withdrawn", plan.places.in_file(name, row.line)));
        }
        let revision = self.revision.max(plan.revision);
        let missed = self.left_out.iter().filter(|(row, is_field)| !is_field || row.why == Obstacle::Edited);
        let missed = missed.map(|(row, _)| row.item_number).collect::<BTreeSet<_>>().len() as u64;
        let updated = plan.updated.saturating_sub(missed);
        let kept = plan.kept + self.found + missed;
        if let Some((delivery, units)) = &plan.delivery {
            let text = format!(
                "{name}: the delivery {} has added {units} unit{} to {} (revision {revision})",
                quoted(delivery),
                if *units == 1 { "" } else { "s" },
                many(updated, "item")
            );
            return out.json_or_line(&Delivered { delivery, units: *units, updated, kept, revision }, text);
        }
        let Self { added, .. } = *self;
        let Summary { unknown, changed_prices, .. } = plan;
        let result = Imported {
            rows: added + updated + kept,
            added,
            updated,
            kept,
            revision,
            unknown,
            changed_prices: *changed_prices,
        };
        let counts = format!("{added} added, {updated} updated, {kept} kept as they were (revision {revision})");
        out.json_or_line(&result, format_args!("{name}: {} in: {counts}", rows_are(result.rows)))?;
        if plan.sets_stock {
            note(self.stock_sentence());
        }
        Ok(())
    }

    /// Fails with the numbers of the items that a finished import has left alone, because they changed meanwhile.
    pub fn check_complete(&self) -> Result<(), Failure> {
        let listed = |reasons: &[Obstacle]| Vec::from_iter(self.items(reasons).iter().map(u64::to_string)).join(", ");
        let is_unsure = !self.items(&[Obstacle::Unsure]).is_empty();
        let mut sentences = Vec::new();
        let uncounted = listed(&[Obstacle::Unsure, Obstacle::Moved]);
        if !uncounted.is_empty() {
            let what = if is_unsure {
                "it is unknown whether the stock of some items was set before the interruption"
            } else {
                "the stock of some items changed during the import"
            };
            sentences.push(format!(
                "{what}, so it was left alone; count these items, and use catalogctl set-stock: {uncounted}"
            ));
        }
        let edited = listed(&[Obstacle::Edited]);
        if !edited.is_empty() {
            sentences.push(format!("somebody changed some items during the import, so their rows were left out; check these items: {edited}"));
        }
        match sentences.join("\n") {
            text if text.is_empty() => Ok(()),
            text if is_unsure => Err(Failure::unknown(text)),
            text => Err(Failure::refused(text)),
        }
    }
}

#[derive(Serialize)]
struct Imported<'a> {
    rows: u64,
    added: u64,
    updated: u64,
    kept: u64,
    revision: u64,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    unknown: &'a [String],
    /// The number of existing items whose price changed.
    changed_prices: u64,
}

#[derive(Serialize)]
struct Delivered<'a> {
    delivery: &'a str,
    units: u128,
    updated: u64,
    /// The number of items that are skipped because an earlier run already added their units.
    kept: u64,
    revision: u64,
}
