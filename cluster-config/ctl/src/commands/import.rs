//! `import`: plans a whole file, has the plan confirmed, and then sends it in parts. An interrupted import resumes when
//! the command is run again.

use std::{
    io::{BufRead, BufReader},
    path::{Path, PathBuf},
};

use futures::FutureExt;
use http_api::json::StorePosition;
use import_plan::record::Outcome;
use item_files::{Code, Places};
use serde_json::json;

use super::Tools;
use crate::{
    cli::Import,
    command_line::CommandLine,
    failure::{Exit, Failure},
    import::{
        dialogue, facts,
        outcome::Totals,
        parts::Parts,
        planning::{self, Keep, Plan, Trial},
        questions::{print_notes, refusal},
        reading::{FIRST_COLUMNS, describe},
        record_file::{self, PROGRESS, RecordFile, not_written, undo_command},
        saved_plan::{self, SavedPlan, Summary},
        send::{Sender, Stop},
        source::{Source, with_ending},
    },
    key,
    output::{self, Output, note, rows_are, warn},
};

/// Prints what was noted about the file. Returns the trial's result, or fails with its questions.
fn conclude<T>(source: &Source, args: &Import, trial: Trial<T>) -> Result<(T, Places), Failure> {
    let Trial { outline, notes, summary, result } = trial;
    // Without meanings, the user needs to see the columns to name them.
    let lacks_meanings = result.as_ref().is_err_and(|inquiry| {
        inquiry.questions.iter().any(|question| matches!(question.code, Code::NoMeanings | Code::NoMatch))
    });
    if outline.needs_review && (lacks_meanings || args.preview && args.asks()) {
        note(describe(&source.name, &outline, FIRST_COLUMNS));
    }
    print_notes(&source.name, &notes, &outline.places, false);
    summary.iter().for_each(|sentence| note(format_args!("{}: {sentence}", source.name)));
    let result =
        result.map_err(|inquiry| refusal(&source.name, &outline.places, &inquiry, CommandLine::of_this_process()))?;
    Ok((result, outline.places))
}

pub fn check_only(args: &Import, mut out: Output) -> Result<(), Failure> {
    let source = Source::open(&args.file)?;
    let trial = planning::check(&source, args).now_or_never().expect("it waits for nothing")?;
    let (rows, _) = conclude(&source, args, trial)?;
    note("keys and currency were not compared with the store: --preview does that");
    let text = format!("{}: {} correct; nothing was sent", source.name, rows_are(rows));
    out.json_or_line(&json!({ "rows": rows }), text)?;
    out.flush()
}

async fn preview(tools: &mut Tools, source: &Source, args: &Import) -> Result<(), Failure> {
    let keep = if tools.out.is_json() { Keep::Json } else { Keep::Text };
    let (plan, _) = conclude(source, args, planning::trial(&tools.store, source, args, keep).await?)?;
    for line in BufReader::new(&plan.kept).lines() {
        tools
            .out
            .line(line.map_err(|error| Failure::refused(format_args!("the plan cannot be read again: {error}")))?)?;
    }
    let Plan { report, .. } = &plan;
    let overview = &report.overview;
    let sentences = overview.sentences(plan.currency());
    if tools.out.is_json() {
        return tools.out.json(&json!({
            "added": overview.added,
            "updated": overview.updated,
            "kept": report.kept,
            "unknown": report.unknown,
            "changed_prices": overview.changed_prices(),
        }));
    }
    sentences.iter().try_for_each(|sentence| tools.out.line(sentence))?;
    tools.out.line(format_args!(
        "{}: {} would be added, {} updated, {} kept as they are; nothing was changed",
        source.name, overview.added, overview.updated, report.kept
    ))
}

pub async fn import(tools: &mut Tools, args: &Import) -> Result<(), Failure> {
    let mut source = Source::open(&args.file)?;
    if args.preview {
        return preview(tools, &source, args).await;
    }
    let progress = source.path().map(|path| with_ending(path, PROGRESS)).filter(|path| path.exists());
    if let Some(path) = progress.clone().filter(|_| !args.restart)
        && let Some((plan, record)) = resume(tools, &source, args, path).await?
    {
        return carry_out(tools, &source, args, plan, Some(record)).await;
    }
    let (trial, answered) = if args.asks() {
        dialogue::confirm(&tools.store, &mut source, args).await?
    } else {
        (planning::trial(&tools.store, &source, args, Keep::Requests).await?, None)
    };
    let (plan, places) = match (&answered, trial) {
        // The dialogue has shown the warnings and the plan.
        (Some(_), Trial { outline, result: Ok(plan), .. }) => (plan, outline.places),
        (_, trial) => {
            let (plan, places) = conclude(&source, args, trial)?;
            if plan.report.overview.updated > 0 {
                plan.report.overview.sentences(plan.currency()).into_iter().for_each(note);
            }
            (plan, places)
        }
    };
    let args = answered.as_ref().unwrap_or(args);
    if plan.report.sets_stock && source.path().is_none() {
        return Err(Failure::usage(
            "stock is set only from a file, so that an interrupted import can continue: give a file name",
        ));
    }
    source.list_skipped(plan.report.skipped_rows.as_deref())?;
    if let Some(path) = progress.filter(|path| path.exists()) {
        abandon(&source, &path)?;
    }
    let position = plan.store.facts.position.clone();
    let mut plan = SavedPlan::new(plan, args, source.digest()?, places);
    let record = if plan.summary.rows == 0 { None } else { Some(begin(&source, &mut plan, position)?) };
    carry_out(tools, &source, args, plan, record).await
}

/// Saves the plan, and starts its record.
fn begin(source: &Source, plan: &mut SavedPlan, position: StorePosition) -> Result<RecordFile, Failure> {
    let name = &source.name;
    if let Some(path) = source.path() {
        let saved = plan.save(&with_ending(path, saved_plan::ENDING));
        match saved.and_then(|()| RecordFile::create(with_ending(path, PROGRESS), name, position.clone())) {
            Ok(record) => return Ok(record),
            // The journal shows how far a delivery has got, so it needs no file to continue.
            Err(_) if plan.summary.delivery.is_some() => {}
            Err(error) => return Err(source.not_saved(&error)),
        }
    }
    RecordFile::create_in_state_folder("import", name, position.clone()).or_else(|error| {
        warn(format_args!(
            "the undo of this import cannot be saved in your state folder ({error}), so it goes to a temporary file"
        ));
        let path = std::env::temp_dir().join(format!("import-{}.undo", key::fresh()));
        RecordFile::create(path.clone(), name, position).map_err(|error| not_written(&path, &error))
    })
}

/// Loads the plan and the record of an interrupted import. Returns `None` if that has changed nothing.
async fn resume(
    tools: &Tools,
    source: &Source,
    args: &Import,
    path: PathBuf,
) -> Result<Option<(SavedPlan, RecordFile)>, Failure> {
    let stuck = |why: String| {
        Failure::refused(format_args!(
            "an import of {} was interrupted, and {why} start over with --restart",
            source.name
        ))
    };
    let plan_path = path.with_extension(saved_plan::ENDING);
    let record = RecordFile::open(path.clone(), false).map_err(|why| {
        stuck(format!(
            "{} cannot be used, because {why}: if release 1.5.0 began it, finish it with that release, or",
            path.display()
        ))
    })?;
    if !record.has_effect() {
        return Ok(None);
    }
    let plan = SavedPlan::load(&plan_path)
        .map_err(|error| stuck(format!("{} cannot be used ({error}):", plan_path.display())))?;
    let totals = Totals::of(&record);
    let summary = &plan.summary;
    if summary.digest != source.digest()? {
        let done = format!("with {} rows done, the file has changed since", totals.rows);
        return Err(stuck(format!("{done}: put it back to continue, take the import back with catalogctl undo, or")));
    }
    if summary.options != saved_plan::options_text(args) {
        return Err(stuck(match &summary.command {
            Some(command) => format!("it had other options: continue it with\n  {command}\nor"),
            None => "it had other options: give the same ones, or".to_owned(),
        }));
    }
    facts::check_history(&tools.store, &record.record.header.position, "start over with --restart").await?;
    let finished = record.record.parts.values().take_while(|(_, outcome)| matches!(outcome, Outcome::Done(_)));
    let line = finished.filter_map(|(sent, _)| sent.request.lines.last()).last().copied().unwrap_or(1);
    note(format_args!(
        "continues after line {}: {} of {} rows are in already",
        summary.places.line(line),
        totals.rows,
        summary.rows
    ));
    Ok(Some((plan, record)))
}

/// Gives up an interrupted import. What it has done stays, and can still be undone.
fn abandon(source: &Source, progress: &Path) -> Result<(), Failure> {
    let closed = match RecordFile::open(progress.to_owned(), false) {
        Ok(mut record) => record.close(),
        Err(_) => record_file::remove(progress),
    };
    closed.map_err(|error| source.not_saved(&error))
}

/// Sends what is left of a plan, and prints the result. A plan without requests has no `record`.
async fn carry_out(
    tools: &mut Tools,
    source: &Source,
    args: &Import,
    plan: SavedPlan,
    record: Option<RecordFile>,
) -> Result<(), Failure> {
    let summary = plan.summary.clone();
    let Some(mut record) = record else { return Totals::default().print(&mut tools.out, &source.name, &summary) };
    let bar = output::bar(summary.rows, "importing");
    bar.set_position(Totals::of(&record).rows);
    let send = async {
        let parts = Parts::remaining(&tools.store, plan, &record.record).await.map_err(Stop::Interrupted)?;
        let most = if summary.is_ordered { 1 } else { args.in_flight.into() };
        Sender { store: &tools.store, record: &mut record, plan: Some(&summary), bar: &bar, most }.send(parts).await
    };
    let result = tokio::select! {
        result = send => result,
        Ok(()) = tokio::signal::ctrl_c() => Err(Stop::Interrupted(Failure::Exit(Exit::Interrupted, "interrupted".to_owned()))),
    };
    bar.finish_and_clear();
    let totals = Totals::of(&record);
    if let Err(stop) = result {
        return Err(stopped(stop, &mut record, &totals, &summary, args));
    }
    tools.has_written = true;
    record.close().map_err(|error| source.not_saved(&error))?;
    totals.print(&mut tools.out, &source.name, &summary)?;
    tools.out.flush()?;
    let is_beside = source.path().filter(|path| record.path == with_ending(path, record_file::UNDO));
    note(format_args!("to take this back, run {}", undo_command(is_beside.unwrap_or(&record.path))));
    // The result has been shown, so the items that were left out are a definite failure.
    tools.has_written = false;
    totals.check_complete()
}

/// The failure of an import that has stopped, with how far it has got and what to do next.
fn stopped(stop: Stop, record: &mut RecordFile, totals: &Totals, plan: &Summary, args: &Import) -> Failure {
    // Ignore a failure: a part whose outcome is not recorded is repeated under its key.
    let _ = if record.has_effect() { record.sync() } else { record.close() };
    let can_resume = record.path.extension().is_some_and(|ending| ending == PROGRESS) || plan.delivery.is_some();
    let progress = totals.progress(plan);
    let undo = if record.has_effect() {
        format!("; or take it back with {}", undo_command(&record.path))
    } else {
        String::new()
    };
    match stop {
        Stop::Failed(failure) => failure.and(format_args!("; at least {progress}")),
        Stop::Refused(why) if !record.has_effect() => Failure::refused(format_args!("{why}\nnothing was changed")),
        Stop::Refused(why) => {
            let options = match plan {
                Summary { delivery: Some(_), .. } => "",
                Summary { sets_stock: true, .. } if totals.restocked > 0 => {
                    ", which sets all stock again: first remove the rows whose stock was set, or correct their quantities"
                }
                _ if args.existing.is_none() && !plan.sets_stock => {
                    " --existing keep, which skips the rows that are in"
                }
                _ => "",
            };
            Failure::refused(format_args!(
                "{why}\n{progress}; once the cause is corrected, start over with --restart{options}{undo}"
            ))
        }
        Stop::Interrupted(failure) => {
            let next = if args.restart {
                "run the same command again, but without --restart, to continue from here; no row takes effect twice"
            } else if can_resume {
                "run the same command again to continue from here; no row takes effect twice"
            } else {
                "an import of standard input cannot continue: run it again with --existing keep"
            };
            failure.and(format_args!("; {progress}: {next}{undo}"))
        }
    }
}
