//! `undo`: takes back an import or a change of several items, as a plan that is shown and confirmed first.

use std::{
    collections::HashMap,
    fs::File,
    io::{BufReader, Read},
    path::{Path, PathBuf},
};

use futures::{StreamExt, stream};
use http_api::json::PreviewRequest;
use import_plan::{
    ITEMS_PATH, Undo, UndoPlan,
    record::{Event, Header, Outcome, Record},
    words::quoted,
};
use indicatif::ProgressBar;
use money::Currency;
use serde_json::json;

use super::Tools;
use crate::{
    advice, cli,
    command_line::CommandLine,
    failure::Failure,
    http::{RequestError, Store, StoreRequest},
    import::{
        facts::{self, Snapshot},
        journal, listing,
        parts::Parts,
        record_file::{PROGRESS, RecordFile, UNDO, not_written},
        send::{Sender, Stop},
        source::with_ending,
    },
    key,
    output::{self, many, note, warn},
    prompt,
};

/// How many of the changes a plan shows. A preview shows all.
const FIRST_ROWS: usize = 5;
/// How often the undo is planned again, if the store refuses requests because it has changed meanwhile.
const MAX_ROUNDS: usize = 8;
const CONCURRENT_REQUESTS: usize = 4;

pub async fn undo(tools: &mut Tools, args: &cli::Undo) -> Result<(), Failure> {
    let path = find(&args.file)?;
    let unusable = |why: String| Failure::refused(format_args!("{} cannot be used, because {why}", path.display()));
    if args.preview {
        let file = File::open(&path).map_err(|error| unusable(format!("it cannot be opened: {error}")))?;
        let record = Record::read(BufReader::new(file), true).map_err(unusable)?;
        return preview(tools, &record).await;
    }
    let mut file = RecordFile::open(path.clone(), true).map_err(unusable)?;
    if file.record.is_undone {
        return tools.out.json_or_line(
            &json!({"changed": 0, "left": []}),
            format_args!("{} was taken back already", title(&file.record.header)),
        );
    }
    check_history(&tools.store, &file.record).await?;
    let (mut plan, currency) = plan(&tools.store, &file.record, FIRST_ROWS).await?;
    note(format_args!("to take back {}:", title(&file.record.header)));
    lines(&plan, currency).for_each(note);
    plan.left.iter().for_each(warn);
    let is_unsettled = file.record.parts.values().any(|(_, outcome)| matches!(outcome, Outcome::Unknown));
    if is_unsettled {
        note(
            "the rows without an answer are sent again first, so that they cannot arrive late, and are then taken back too",
        );
    }
    let mut command = CommandLine::of_this_process();
    command.add_flag("--yes");
    let has_consent = args.yes || plan.requests.is_empty() && !is_unsettled;
    prompt::require_consent(
        has_consent,
        "take it back?",
        &format!("nothing was changed; to confirm this plan, run:\n  {command}"),
    )?;
    if is_unsettled {
        settle(&tools.store, &mut file).await?;
        (plan, _) = self::plan(&tools.store, &file.record, 0).await?;
    }
    // From here on the import must not continue.
    file.close().map_err(|error| not_written(&file.path, &error))?;
    let shown = if is_unsettled { Vec::new() } else { plan.left.clone() };
    let changed = plan.items;
    let left = carry_out(&tools.store, &file.record, plan).await?;
    tools.has_written = true;
    left.iter().filter(|sentence| !shown.contains(sentence)).for_each(warn);
    file.append(Event::Undone {}).and_then(|()| file.sync()).map_err(|error| not_written(&file.path, &error))?;
    let text = format!("{} is taken back: {} changed", title(&file.record.header), many(changed, "item"));
    tools.out.json_or_line(&json!({"changed": changed, "left": left}), text)
}

/// The record that `file` means: the file itself, or else that of its interrupted or its last import.
fn find(file: &Path) -> Result<PathBuf, Failure> {
    let mut start = Vec::new();
    let is_record = File::open(file).and_then(|file| file.take(4096).read_to_end(&mut start)).is_ok()
        && Header::of(&start).is_some();
    let beside = [PROGRESS, UNDO].map(|ending| with_ending(file, ending));
    let found = is_record.then(|| file.to_owned()).or_else(|| beside.into_iter().find(|path| path.exists()));
    found.ok_or_else(|| {
        let name = file.display();
        Failure::refused(format_args!(
            "{name} is no undo file, and there is no {name}.{UNDO}: name the file as it was imported, or the undo file that the command printed"
        ))
    })
}

fn title(header: &Header) -> String {
    format!("{} of {}", quoted(&header.name), output::local_time(&header.time))
}

async fn check_history(store: &Store, record: &Record) -> Result<(), Failure> {
    facts::check_history(store, &record.header.position, "check the address, or correct the items by hand").await
}

async fn plan(store: &Store, record: &Record, most_rows: usize) -> Result<(UndoPlan, Option<Currency>), Failure> {
    let mut undo = Undo::new(record)
        .map_err(|why| Failure::refused(format_args!("the undo file cannot be used, because {why}")))?;
    let Snapshot { facts, revision, .. } = Snapshot::take(store).await?;
    if undo.needs_journal() {
        journal::each_page(store, &record.header.position.journal, |entries| undo.read_journal(entries)).await?;
    }
    listing::each_page_with(store, &undo.keys(), revision, |items| undo.read_items(items)).await?;
    Ok((undo.plan(facts.currency(), most_rows), facts.currency()))
}

/// The changes that a plan describes, and its figures.
fn lines(plan: &UndoPlan, currency: Option<Currency>) -> impl Iterator<Item = String> {
    let rows =
        plan.rows.iter().map(|(number, row)| format!("{} {number} {}: {}", row.action, quoted(&row.title), row.detail));
    let more = ((plan.rows.len() as u64) < plan.items).then(|| "...".to_owned());
    rows.chain(more).chain(plan.overview.sentences(currency))
}

async fn preview(tools: &mut Tools, record: &Record) -> Result<(), Failure> {
    check_history(&tools.store, record).await?;
    let (plan, currency) = plan(&tools.store, record, usize::MAX).await?;
    plan.left.iter().for_each(warn);
    if tools.out.is_json() {
        for (number, row) in &plan.rows {
            tools.out.json(
                &json!({"action": row.action, "item_number": number, "title": row.title, "changes": row.changes}),
            )?;
        }
        return tools.out.json(&json!({"changed": plan.items, "left": plan.left}));
    }
    lines(&plan, currency).try_for_each(|line| tools.out.line(line))?;
    tools.out.line(format_args!(
        "{}: {} would change; nothing was changed",
        title(&record.header),
        many(plan.items, "item")
    ))
}

/// Repeats the parts that were sent without an answer, to learn whether they took effect.
async fn settle(store: &Store, record: &mut RecordFile) -> Result<(), Failure> {
    let parts = Parts::unsettled(&record.record);
    let bar = ProgressBar::hidden();
    Sender { store, record, plan: None, bar: &bar, most: 1 }.send(parts).await.map_err(|stop| match stop {
        Stop::Refused(why) => Failure::refused(why),
        Stop::Interrupted(failure) | Stop::Failed(failure) => {
            failure.and("; nothing was taken back yet: run this again")
        }
    })
}

/// Sends the plan, and a new one as long as the store refuses requests. Returns what the first plan leaves, and what a
/// later one leaves besides.
async fn carry_out(store: &Store, record: &Record, mut plan: UndoPlan) -> Result<Vec<String>, Failure> {
    let mut attempts = HashMap::<String, u32>::new();
    let mut left = plan.left.clone();
    for round in 1.. {
        let refusals = send(store, &plan.requests, &mut attempts).await?;
        if refusals.is_empty() {
            break;
        }
        if round == MAX_ROUNDS {
            return Err(Failure::refused(format_args!(
                "the rest is taken back, but the store refuses this:\n{}\ncorrect those items by hand",
                refusals.join("\n")
            )));
        }
        (plan, _) = self::plan(store, record, 0).await?;
        left.extend(Vec::from_iter(plan.left.iter().filter(|sentence| !left.contains(sentence)).cloned()));
    }
    Ok(left)
}

/// Whether a request can be in flight beside others of its kind. One that changes a key or a kit may need an earlier
/// one to have made room.
fn is_independent(request: &PreviewRequest) -> bool {
    let relates_items =
        [r#""sku":"#, r#""source_id":"#, r#""parts":"#].iter().any(|name| request.body.get().contains(name));
    // A kit has several tags, and must be gone before its parts, whose withdrawal would change it.
    let withdraws_plain_item = request.if_match.as_ref().is_some_and(|tags| !tags.contains(','));
    withdraws_plain_item || request.path == ITEMS_PATH && !relates_items
}

/// Sends `requests`, and returns the refusals. `attempts` counts those of each request that has a key of its own.
async fn send(
    store: &Store,
    requests: &[PreviewRequest],
    attempts: &mut HashMap<String, u32>,
) -> Result<Vec<String>, Failure> {
    let bar = output::bar(requests.iter().map(|request| request.lines.len() as u64).sum(), "taking back");
    let mut refusals = Vec::new();
    for group in requests.chunk_by(|one, next| one.method == next.method && is_independent(one) && is_independent(next))
    {
        let key_of = |request: &PreviewRequest| match &request.key {
            Some(key) => format!("{key}.{}", attempts.get(key).unwrap_or(&0)),
            None => key::fresh(),
        };
        let keyed: Vec<_> = group.iter().map(|request| (request, key_of(request))).collect();
        let send =
            async |(request, key): (_, String)| (request, store.send(&StoreRequest::planned(request, &key)).await);
        let mut results = stream::iter(keyed).map(send).buffer_unordered(CONCURRENT_REQUESTS);
        while let Some((request, result)) = results.next().await {
            match result {
                Ok(_) => bar.inc(request.lines.len() as u64),
                Err(RequestError::Refused { problem, .. }) if !problem.is_denied() && !problem.is_closed() => {
                    request.key.iter().for_each(|key| *attempts.entry(key.clone()).or_default() += 1);
                    refusals.push(advice::of(&problem));
                }
                Err(error) => {
                    bar.finish_and_clear();
                    return Err(store
                        .failed(error, None)
                        .and("; to take back the rest, run this again: nothing is taken back twice"));
                }
            }
        }
    }
    bar.finish_and_clear();
    Ok(refusals)
}
