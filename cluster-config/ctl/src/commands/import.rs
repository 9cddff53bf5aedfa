//! `import`: validates a whole file, then sends it in concurrent batches. An interrupted import resumes when the
//! command is run again.

use std::time::Instant;

use futures::{StreamExt, stream::FuturesUnordered};
use http_api::json::Imported;
use import_plan::{BatchSize, words};
use indicatif::ProgressBar;
use item_files::BadRows;
use serde::Serialize;

use super::{Tools, warehouse};
use crate::{
    advice,
    cli::{Existing, Import, Stock},
    failure::{Exit, Failure},
    http::RequestError,
    import::{
        batches::{self, Batch, Batches},
        check::{Checked, TOLD},
        counts::{self, Stopped, Wanted, WantedCount},
        journal, plan,
        planned::{self, Planned},
        prices,
        progress::Tracker,
        refusals,
        review::review,
        rows::{Found, Row, Rows, Unreadable},
        send::{self, NotDone, Refused},
        source::Source,
    },
    output::{self, Output, note, rows_are},
};

/// The caution for starting again after some stock was set.
const RECOUNT: &str =
    ", which sets all stock again: first remove the rows whose stock was set, or correct their quantities";

/// The result of an import.
#[derive(Debug, Serialize)]
struct Summary {
    rows: u64,
    added: u64,
    updated: u64,
    kept: u64,
    revision: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unknown: Vec<String>,
    /// The number of existing items whose price changed. Absent if the token may not list items to count them.
    #[serde(skip_serializing_if = "Option::is_none")]
    changed_prices: Option<u64>,
}

pub fn check_only(args: &Import, mut out: Output) -> Result<(), Failure> {
    let source = Source::open(&args.file)?;
    let rows = plan::check_only(&source, args)?;
    source.print_notes();
    let text = format!("{}: {} correct; nothing was sent", source.name, rows_are(rows));
    out.json_or_line(&serde_json::json!({ "rows": rows }), text)?;
    out.flush()
}

pub async fn import(tools: &mut Tools, args: &Import) -> Result<(), Failure> {
    let is_delivery = args.stock == Some(Stock::Add);
    let mut source = if is_delivery { Source::open_to_read(&args.file)? } else { Source::open(&args.file)? };
    if args.preview {
        return plan::preview(&tools.store, &mut tools.out, &source, args).await;
    }
    let reviewed = review(&tools.store, &mut source, args).await?;
    let args = reviewed.as_ref().unwrap_or(args);
    if args.stock == Some(Stock::Add) {
        let delivery = plan::prepare_delivery(&tools.store, &source, args).await?;
        delivery.send(&tools.store, &mut tools.out, &source).await?;
        tools.has_written = true;
        return Ok(());
    }
    let planned = plan::prepare(&tools.store, &source, args).await?;
    let result = carry_out(tools, args, &source, planned.as_ref()).await;
    planned::remove_unless_begun(&source);
    result
}

/// Sends the import, and prints its result. With a plan, the plan's rows are sent; without one, the rows are streamed
/// directly from the file.
async fn carry_out(
    tools: &mut Tools,
    args: &Import,
    source: &Source,
    planned: Option<&Planned>,
) -> Result<(), Failure> {
    let checked = planned.map_or_else(|| source.check(), |planned| planned.checked(source))?;
    let (existing, stock) = args.modes(planned.map(|planned| planned.shape).unwrap_or_default());
    let tracker = source.tracker(&checked, args.restart, (existing, stock))?;
    let mut changed_prices = planned.and_then(|planned| planned.changed_prices);
    if !tracker.is_begun() {
        planned::remove_unless_begun(source);
        if let Some(planned) = planned {
            warehouse::add_all(&tools.store, &planned.new_locations).await?;
            planned.save(source)?;
        } else {
            prices::check_currency(&tools.store, source, &checked).await?;
            source.list_skipped(&BadRows::default())?;
            changed_prices = if existing == Existing::Update {
                prices::count_changes(&tools.store, source, stock).await?
            } else {
                Some(0)
            };
            source.tell(changed_prices.and_then(words::note_of_price_changes).as_slice());
        }
    }
    source.print_notes();
    if tracker.is_begun() {
        note(format_args!(
            "continues after line {}: {} of {} rows are in already",
            source.places().line(tracker.line()),
            tracker.rows(),
            checked.rows
        ));
    }
    let bar = output::bar(checked.rows, "importing");
    let mut run =
        Run { tools, source, planned, checked: &checked, tracker, bar, is_restart: args.restart, stopped: None };
    let interrupted = tokio::select! {
        done = run.all(args, existing, stock) => { done?; false }
        interrupted = tokio::signal::ctrl_c() => interrupted.is_ok(),
    };
    run.bar.finish_and_clear();
    if interrupted {
        return Err(Failure::Exit(Exit::Interrupted, run.so_far("interrupted")));
    }
    let mut sum = run.tracker.sum();
    let stock_progress = (stock == Stock::Set).then(|| run.tracker.stock_progress().clone());
    if planned.is_some_and(|planned| !planned.counts.is_empty()) && sum.revision == 0 {
        // Only stock counts were sent, so no batch returned a revision. Read a revision that includes the counts.
        sum.revision = plan::newest_revision(&run.tools.store).await.unwrap_or(0);
    }
    let removed = run.tracker.remove();
    tools.has_written = true;
    removed.map_err(|error| source.not_saved(&error))?;
    let Imported { added, updated, kept, revision, .. } = planned.map_or(sum.clone(), |planned| planned.total(sum));
    let unknown = planned.map(|planned| planned.unknown.clone()).unwrap_or_default();
    let summary = Summary { rows: added + updated + kept, added, updated, kept, revision, unknown, changed_prices };
    let counts = format!("{added} added, {updated} updated, {kept} kept as they were (revision {revision})");
    tools.out.json_or_line(&summary, format_args!("{}: {} in: {counts}", source.name, rows_are(summary.rows)))?;
    let Some(stock_progress) = stock_progress else {
        if planned.is_none() && existing == Existing::Update && updated + kept > 0 {
            note(format_args!(
                "{} items exist already and keep their stock: use --stock set to set it to the quantities in the file",
                updated + kept
            ));
        }
        return Ok(());
    };
    note(&stock_progress);
    // The result has been shown, so the items that were left out are a definite failure.
    tools.has_written = false;
    stock_progress.check_complete()
}

/// The state of one execution of the `import` command.
struct Run<'a> {
    tools: &'a Tools,
    source: &'a Source,
    planned: Option<&'a Planned>,
    checked: &'a Checked,
    tracker: Tracker,
    bar: ProgressBar,
    is_restart: bool,
    /// The number of the batch that stopped the import, and the reason. Once this is set, no further batch is sent.
    stopped: Option<(u64, NotDone)>,
}

impl Run<'_> {
    /// With `Stock::Set`, first sets the stock of existing items. Then sends all rows.
    async fn all(&mut self, args: &Import, existing: Existing, stock: Stock) -> Result<(), Failure> {
        let source = self.source;
        let rows = || Rows::new(source.again()?).map_err(|at| source.changed(&at));
        if stock == Stock::Set {
            let wanted: Wanted<'_> = match self.planned {
                Some(planned) => {
                    let moves = journal::moves(&self.tools.store, planned.checked_until.into_iter().collect()).await?;
                    Box::new(planned.wanted(moves).map(Ok))
                }
                None => {
                    let mut rows = rows()?;
                    Box::new(std::iter::from_fn(move || rows.read()).map(|found| {
                        let Found { line, row } = found?;
                        let Row { item_number, quantity, .. } = row.map_err(|why| Unreadable { line, why })?;
                        Ok(WantedCount { line, item_number, on_hand: quantity, ..WantedCount::default() })
                    }))
                }
            };
            self.bar.set_length(self.planned.map_or(self.checked.rows, |planned| planned.counts.len() as u64));
            let bar = &self.bar;
            let places = source.places();
            let done = counts::count_all(&self.tools.store, wanted, &places, &args.count, &mut self.tracker, |rows| {
                bar.set_position(rows)
            })
            .await;
            done.map_err(|stopped| match stopped {
                Stopped::Changed(at) => self.with_progress(source.changed(&at)),
                Stopped::BelowHeld(rows) => Failure::refused(format_args!(
                    "more units are held than counted, so no stock of this part was set:\n{}\n{}; to continue, run this again{} \
                     when the holds have ended, or with --end-holds, which ends the newest ones; --accept-shortage records the missing units as owed",
                    rows.lines_in(&source.name, &places),
                    self.progress(),
                    if self.is_restart { " without --restart," } else { "" }
                )),
                Stopped::NotSaved(error) => self.with_progress(source.not_saved(&error)),
                Stopped::Failed(RequestError::Refused { problem, .. }) => {
                    let progress = self.progress();
                    if let Some(why) = refusals::explain(&problem) {
                        let next = if self.tracker.stock_summary().is_empty() { "" } else { RECOUNT };
                        return Failure::refused(format_args!("{why}\n{progress}; then run this again with --restart{next}"));
                    }
                    let why = advice::of(&problem);
                    Failure::refused(match &*problem.code {
                        "below-committed" => format!("{why}\n{progress}; --restart --bad-rows skip leaves such rows out"),
                        _ => self.so_far(&why),
                    })
                }
                Stopped::Failed(RequestError::Unavailable(why) | RequestError::CertificateRefused(why)) => Failure::unavailable(self.so_far(&why)),
                Stopped::Failed(RequestError::Unrepeatable { problem, .. }) if !problem.is_blocked() => {
                    Failure::unknown(self.so_far(send::EXPIRED))
                }
                Stopped::Failed(blocked @ RequestError::Unrepeatable { .. }) => {
                    self.with_progress(self.tools.store.failed(blocked, None))
                }
                Stopped::Failed(RequestError::Unknown(why)) => Failure::unknown(self.so_far(&why)),
            })?;
        }
        if self.planned.is_none() && existing == Existing::Update && rows()?.per_customer().is_some() {
            note("existing items get the limit in the column per_customer; an empty cell removes their limit");
        }
        self.bar.set_position(self.tracker.rows());
        self.bar.set_length(self.checked.rows);
        self.bar.reset_eta();
        let mut batches = match self.planned {
            Some(planned) => planned.batches(existing),
            None => Batches::new([batches::streamed(rows()?, existing, &self.checked.digest)], existing),
        };
        let most = if self.planned.is_some_and(Planned::is_ordered) { 1 } else { args.in_flight.into() };
        self.send_all(&mut batches, most, existing != Existing::Refuse).await
    }

    /// Sends all unfinished batches, at most `most` at a time. Fewer are sent concurrently while the network is slow.
    async fn send_all(&mut self, batches: &mut Batches<'_>, most: usize, skips_withdrawn: bool) -> Result<(), Failure> {
        let store = &self.tools.store;
        let mut under_way = FuturesUnordered::new();
        let mut all_begun = false;
        let mut size = BatchSize::new();
        let mut bytes_in_flight = 0;
        loop {
            let mut begun = Vec::new();
            while under_way.len() + begun.len() < most && !all_begun && self.stopped.is_none() {
                let Some(bytes) = size.bytes_beside(bytes_in_flight) else { break };
                let cut = self.tracker.cut(batches.number(), bytes);
                match batches.cut(cut).map_err(|at| self.with_progress(self.source.changed(&at)))? {
                    None => all_begun = true,
                    Some(batch) if self.tracker.is_done(batch.number) => {
                        self.tracker.passed(batch.number, &batch.lines)
                    }
                    Some(batch) => {
                        self.tracker.begin(batch.number, batch.lines.len());
                        bytes_in_flight += batch.body.len();
                        begun.push((batch, bytes_in_flight));
                    }
                }
            }
            // Save the progress once for both the batches about to be sent and the responses received since the last
            // save.
            self.tracker.save().map_err(|error| self.with_progress(self.source.not_saved(&error)))?;
            for (batch, bytes) in begun {
                let key = self.tracker.key(batch.number);
                let may_be_done = self.tracker.may_be_done(batch.number);
                under_way.push(async move {
                    let sent = Instant::now();
                    let done = send::send(store, &batch, &key, may_be_done, skips_withdrawn).await;
                    (batch, done, bytes, sent.elapsed())
                });
            }
            let Some((batch, done, bytes, took)) = under_way.next().await else { break };
            bytes_in_flight -= batch.body.len();
            size.record(bytes, took);
            self.take(&batch, done);
        }
        match self.stopped.take() {
            None => Ok(()),
            Some((_, why)) => Err(self.failed(why)),
        }
    }

    fn take(&mut self, batch: &Batch, done: Result<(Imported, Vec<u64>), NotDone>) {
        match done {
            Ok((added, withdrawn)) => {
                for line in withdrawn {
                    self.bar.suspend(|| {
                        note(format_args!("{}: skipped, because its item was withdrawn", self.source.at(line)))
                    });
                }
                self.tracker.finish(batch.number, &batch.lines, added);
                self.bar.set_position(self.tracker.rows());
            }
            Err(why) => {
                // If an earlier run sent this batch without learning its outcome, the outcome stays unknown despite
                // this failure.
                if !matches!(why, NotDone::Unknown(_)) && !self.tracker.may_be_done(batch.number) {
                    self.tracker.give_back(batch.number);
                }
                // Report the first refusal in the file, because the user has to act on it. Without one, report the
                // first batch that failed.
                let rank = |number: u64, why: &NotDone| (!matches!(why, NotDone::Refused(_)), number);
                let is_first = self
                    .stopped
                    .as_ref()
                    .is_none_or(|(other, stopped)| rank(batch.number, &why) < rank(*other, stopped));
                if is_first {
                    self.stopped = Some((batch.number, why));
                }
            }
        }
    }

    fn failed(&self, why: NotDone) -> Failure {
        match why {
            NotDone::Refused(refused) => Failure::refused(self.refused(&refused)),
            NotDone::Unavailable(why) => Failure::unavailable(self.so_far(&why)),
            NotDone::Blocked(failure) => self.with_progress(failure),
            NotDone::Unknown(why) => Failure::unknown(self.so_far(&why)),
        }
    }

    /// Describes for an error message how many rows are already imported, and how much stock was set.
    fn progress(&self) -> String {
        format!("{} of {} rows are in{}", self.tracker.rows(), self.checked.rows, self.tracker.stock_summary())
    }

    /// Appends the progress to a failure that does not wait for the batches in flight, so the progress is a lower
    /// bound.
    fn with_progress(&self, failure: Failure) -> Failure {
        failure.and(format_args!("; at least {}", self.progress()))
    }

    fn so_far(&self, why: &str) -> String {
        let next = if self.is_restart {
            "run the same command again, but without --restart, to continue from here; no row takes effect twice"
        } else if self.source.progress.is_some() {
            "run the same command again to continue from here; no row takes effect twice"
        } else {
            "an import of standard input cannot continue: run it again with --existing keep"
        };
        format!("{why}; {}: {next}", self.progress())
    }

    fn refused(&self, refused: &Refused) -> String {
        let mut text = refused.why.clone();
        for (line, why) in refused.lines.iter().take(TOLD) {
            text += &format!("\n{}: {why}", self.source.at(*line));
        }
        let others = refused.count.saturating_sub(refused.lines.len().min(TOLD) as u64);
        if others > 0 {
            text += &format!("\n... and {others} more");
        }
        text += &format!("\n{}; ", self.progress());
        let first = if refused.has_remedy { "then" } else { "correct the file, and" };
        text + &if !self.tracker.stock_summary().is_empty() {
            format!(
                "{first} run this again with --restart --existing update, but without --stock set, which would bring back \
                 units that were sold since"
            )
        } else if self.tracker.is_begun() {
            format!(
                "{first} run this again with --restart --existing keep, which skips rows that are in, or with --restart \
                 --existing update"
            )
        } else if refused.has_remedy {
            "then run this again".to_owned()
        } else {
            "correct the file, or choose what to do with existing items: --existing keep or --existing update"
                .to_owned()
        }
    }
}
