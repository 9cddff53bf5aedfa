//! Resolves the items that the command line or a file names, and sends one request for each item.

use std::{collections::HashSet, io::Read};

use catalog_model::item_keys::ItemKey;
use futures::{StreamExt, stream};
use http_api::json::Item;
use import_plan::{Keys, stored};
use item_files::{ItemFile, Options, Places, Pricing, find_items};
use plain_text::shown;

use super::{
    Tools,
    doubts::{self, Draft, Stop},
};
use crate::{
    advice,
    cli::{ItemRef, Selection},
    failure::Failure,
    http::{Answer, RequestError},
    import::{
        facts, listing,
        questions::{print_notes, wrong},
        source::Source,
    },
    key::{self, Key},
    output::{bar, note, warn},
    warnings,
};

const CONCURRENT_REQUESTS: usize = 16;
/// The most items to name in one warning or error message.
const MAX_NAMED: usize = 20;
/// A file of this size or more is not treated as a plain list with one item per line.
const MAX_LIST_BYTES: u64 = 256 << 20;

/// Returns the selected items, sorted by number. Numbers and SKUs that match no item are skipped with a warning, so
/// that a withdrawal can be run again.
pub async fn items(tools: &Tools, selection: &Selection) -> Result<Vec<Item>, Failure> {
    let mut named = selection.items.clone();
    let mut entries = Vec::new();
    let mut places = Places::default();
    let source = selection.file.as_deref().map(Source::open_to_read).transpose()?;
    let options = selection.reading.options();
    match &source {
        Some(source) => match list_in(source)? {
            Some(list) if options == Options::default() => named = list,
            _ => {
                let mut file = ItemFile::new(source.again()?, &options, &[], Pricing::FormOnly);
                while let Some(sheet) = file.next_sheet() {
                    let keys = sheet.and_then(|sheet| sheet.keys());
                    entries.extend(keys.map_err(|faults| wrong(&source.name, &file.outline.places, faults))?);
                }
                places = file.outline.places;
                print_notes(&source.name, &file.notes, &places, true);
            }
        },
        None if options != Options::default() => {
            return Err(Failure::usage(
                "the options for reading a file need --file: add it, or leave those options out",
            ));
        }
        None => {}
    }
    let revision = facts::newest_revision(&tools.store).await?;
    let key = |item: &ItemRef| match item {
        ItemRef::Number(number) => ItemKey::Number(*number),
        ItemRef::Sku(sku) => ItemKey::Sku(sku.clone()),
    };
    let keys = if entries.is_empty() { Keys::new(named.iter().map(key), false) } else { Keys::of(&entries) };
    let mut items = listing::related(&tools.store, &keys, revision, |item| item).await?;
    let mut unknown = Vec::new();
    if !entries.is_empty()
        && let Some(source) = &source
    {
        let related: Vec<_> = items.iter().cloned().map(stored).collect();
        let (found, missing) = find_items(&entries, &related).map_err(|faults| wrong(&source.name, &places, faults))?;
        named = found.iter().map(|item| ItemRef::Number(item.item_number)).collect();
        unknown.extend(missing.into_iter().map(|(_, key)| key));
    }
    let mut wanted: HashSet<_> = named.iter().cloned().collect();
    // Use `|` instead of `||` so that both entries are removed: a list may name the same item by number and by SKU.
    items.retain(|item| {
        wanted.remove(&ItemRef::Number(item.item_number))
            | item.sku.clone().is_some_and(|sku| wanted.remove(&ItemRef::Sku(sku)))
    });
    unknown.extend(named.iter().filter(|item| wanted.remove(item)).map(ToString::to_string));
    let first: Vec<_> = unknown.iter().take(MAX_NAMED).map(|key| shown(key)).collect();
    let more = if unknown.len() > MAX_NAMED { ", ..." } else { "" };
    let skipped = format!("numbers or SKUs that no item has: {} ({}{more})", unknown.len(), first.join(", "));
    if items.is_empty() {
        return Err(Failure::refused(format_args!(
            "no item was found, and nothing was done; {skipped}; see catalogctl list --on-sale any"
        )));
    }
    if !unknown.is_empty() {
        warn(format_args!("skipped {skipped}"));
    }
    Ok(items)
}

/// Parses a file that has only an item number or `sku:TEXT` on each line. Returns `None` for any other file.
fn list_in(source: &Source) -> Result<Option<Vec<ItemRef>>, Failure> {
    let mut text = String::new();
    if source.again()?.take(MAX_LIST_BYTES).read_to_string(&mut text).is_err() || text.len() as u64 == MAX_LIST_BYTES {
        return Ok(None);
    }
    let lines = text.trim_start_matches('\u{feff}').split(['\r', '\n']).map(str::trim).filter(|line| !line.is_empty());
    Ok(lines.map(|line| line.parse().ok()).collect())
}

/// Prints the items for `--preview`.
pub fn preview(tools: &mut Tools, items: &[Item], verb: &str) -> Result<(), Failure> {
    if tools.out.is_json() {
        return items.iter().try_for_each(|item| tools.out.json(item));
    }
    for item in items {
        tools.out.line(format_args!("{} {}", item.item_number, shown(&item.options.added_to(&item.title))))?;
    }
    tools.out.line(format_args!("items that would be {verb}: {}; nothing was changed", items.len()))
}

/// Sends one request for each item, with an idempotency key derived from `key` and the item number. Continues after
/// refusals, but stops if the store does not respond or denies access. At a terminal, it then asks about each unclear
/// request, until a question gets no answer. `earlier` is the number of other items that the command has dealt with.
pub async fn send_each(
    tools: &mut Tools,
    items: &[&Item],
    earlier: usize,
    key: &Key,
    verb: &str,
    draft: impl Fn(u64, Key) -> Draft,
) -> Result<Vec<Answer>, Failure> {
    let progress = bar(items.len() as u64, verb);
    let store = &tools.store;
    let id = key::order_id(&key.text);
    let draft =
        |number: u64| draft(number, Key { text: format!("{id}.{number}"), is_given: key.is_given }).part_of(key);
    let so_far = |done: usize| format!("; at least {} of {} items are {verb}", earlier + done, earlier + items.len());
    let send = |item: &&Item| {
        let number = item.item_number;
        let request = draft(number).request();
        async move { (number, store.send(&request).await) }
    };
    let mut results = stream::iter(items).map(send).buffered(CONCURRENT_REQUESTS);
    let mut answers = Vec::new();
    let mut problems = Vec::new();
    while let Some((number, result)) = results.next().await {
        progress.inc(1);
        match result {
            Ok(answer) => {
                progress.suspend(|| warnings::print(&answer));
                answers.push(answer);
            }
            Err(RequestError::Refused { problem, .. }) if !problem.is_denied() => problems.push((number, problem)),
            Err(error) => {
                progress.finish_and_clear();
                return Err(tools.write_failed(error, key).and(so_far(answers.len())));
            }
        }
    }
    progress.finish_and_clear();
    drop(results);

    let mut refusals = Vec::new();
    let mut is_asking = true;
    for (number, mut problem) in problems {
        let mut draft = draft(number);
        if is_asking && doubts::can_ask_about(&draft, &problem) {
            match doubts::send(tools, &mut draft).await {
                Ok(answer) => {
                    answers.push(answer);
                    // Other items may still be refused, and that is a definite outcome.
                    tools.has_written = false;
                    continue;
                }
                Err(Stop::Request(RequestError::Refused { problem: last, .. })) if !last.is_denied() => problem = last,
                Err(Stop::Person(_)) => {
                    note("no more questions are asked");
                    is_asking = false;
                }
                Err(stop) => {
                    let failure = stop.into_failure(&draft, |error, key| tools.write_failed(error, key));
                    return Err(failure.and(so_far(answers.len())));
                }
            }
        }
        refusals.push(format!("\nitem {number}: {}", advice::of(&problem)));
    }
    if refusals.is_empty() {
        tools.has_written = true;
        return Ok(answers);
    }
    let first = refusals[..refusals.len().min(MAX_NAMED)].concat();
    Err(Failure::refused(format_args!(
        "items {verb}: {}; refused: {}{first}\ncorrect the causes, and run this again for the refused items",
        earlier + answers.len(),
        refusals.len()
    )))
}
