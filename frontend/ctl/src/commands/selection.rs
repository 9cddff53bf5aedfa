//! Finds the items that a list or a file names, and sends one request for each.

use std::{collections::HashSet, io::Read};

use futures::{StreamExt, stream};
use http_api::json::Item;
use item_files::{Options, Sheet, find_items};
use server_kit::text::shown;

use super::Tools;
use crate::{
    advice,
    cli::{ItemRef, Selection},
    failure::Failure,
    http::{Answer, RequestError, StoreRequest},
    import::{listing, plan, source::Source},
    key::{self, Key},
    output::{bar, warn},
    warnings,
};

const CONCURRENT_REQUESTS: usize = 16;
/// The most items that a message names.
const MAX_NAMED: usize = 20;
/// A list with one item on each line is smaller than this.
const MAX_LIST_BYTES: u64 = 256 << 20;

/// The selected items, in order of their numbers. Keys that no item has are named and skipped, so that a withdrawal can be
/// run again.
pub async fn items(tools: &Tools, selection: &Selection) -> Result<Vec<Item>, Failure> {
    let mut named = selection.items.clone();
    let mut entries = Vec::new();
    let source = selection.file.as_deref().map(Source::open_to_read).transpose()?;
    let options = selection.reading.options();
    match &source {
        Some(source) => match list_in(source)?.filter(|_| options == Options::default()) {
            Some(list) => named = list,
            None => {
                entries = Sheet::open(source.again()?, &options)
                    .and_then(Sheet::keys)
                    .map_err(|faults| source.wrong(&faults))?
            }
        },
        None if options != Options::default() => {
            return Err(Failure::usage("the options for reading a file need --file"));
        }
        None => {}
    }
    let revision = plan::newest_revision(&tools.store).await.map_err(|error| tools.store.failed(error, None))?;
    let mut unknown = Vec::new();
    if let Some(source) = source.as_ref().filter(|_| !entries.is_empty()) {
        let related = plan::related_items(&tools.store, &entries, revision).await?;
        let (found, missing) = find_items(&entries, &related).map_err(|faults| source.wrong(&faults))?;
        named = found.iter().map(|item| ItemRef::Number(item.item_number)).collect();
        unknown.extend(missing.into_iter().map(|(_, key)| key));
    }
    let (mut wanted, mut items): (HashSet<_>, _) = (named.iter().cloned().collect(), Vec::new());
    listing::each_page(&tools.store, revision, |page| {
        // Both, because a list may name an item in both ways.
        let is_wanted = |item: &Item| {
            wanted.remove(&ItemRef::Number(item.item_number))
                | item.sku.clone().is_some_and(|sku| wanted.remove(&ItemRef::Sku(sku)))
        };
        items.extend(page.into_iter().filter(is_wanted));
        Ok(())
    })
    .await?;
    unknown.extend(named.iter().filter(|item| wanted.remove(item)).map(ToString::to_string));
    let first: Vec<_> = unknown.iter().take(MAX_NAMED).map(|key| shown(key)).collect();
    let skipped = format!(
        "keys that no item has: {} ({}{})",
        unknown.len(),
        first.join(", "),
        if unknown.len() > MAX_NAMED { ", ..." } else { "" }
    );
    if items.is_empty() {
        return Err(Failure::refused(format_args!("no item was found, and nothing was done; {skipped}")));
    }
    if !unknown.is_empty() {
        warn(format_args!("skipped {skipped}"));
    }
    Ok(items)
}

/// The items of a file that has nothing but a number or `sku:TEXT` on each line.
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

/// Sends a request for each item, under a key of its own that follows from `key`. Stops when the store does not answer.
pub async fn send_each(
    tools: &mut Tools,
    items: &[Item],
    key: &Key,
    verb: &str,
    request: impl Fn(u64, &str) -> StoreRequest,
) -> Result<Vec<Answer>, Failure> {
    let progress = bar(items.len() as u64, verb);
    let store = &tools.store;
    let id = key::order_id(&key.text);
    let send = |item: &Item| {
        let number = item.item_number;
        let request = request(item.item_number, &format!("{id}.{}", item.item_number));
        async move { (number, store.send(&request.repeated(key.is_given)).await) }
    };
    let mut results = stream::iter(items).map(send).buffered(CONCURRENT_REQUESTS);
    let mut answers = Vec::new();
    let mut refusals = Vec::new();
    while let Some((number, result)) = results.next().await {
        progress.inc(1);
        match result {
            Ok(answer) => {
                progress.suspend(|| warnings::print(&answer));
                answers.push(answer);
            }
            Err(RequestError::Refused { problem, .. }) if !matches!(problem.status, 401 | 403) => {
                refusals.push(format!("\nitem {number}: {}", advice::of(&problem)));
            }
            Err(error) => {
                progress.finish_and_clear();
                return Err(tools.write_failed(error, key).and(format_args!(
                    "; at least {} of {} items are {verb}",
                    answers.len(),
                    items.len()
                )));
            }
        }
    }
    progress.finish_and_clear();
    drop(results);
    if refusals.is_empty() {
        tools.has_written = true;
        return Ok(answers);
    }
    let first = refusals[..refusals.len().min(MAX_NAMED)].concat();
    Err(Failure::refused(format_args!("items {verb}: {}; refused: {}{first}", answers.len(), refusals.len())))
}
