//! Sends one batch, and finds out whether it was done.
//!
//! # If the response was lost
//!
//! The batch is sent again with the same key. The store remembers the key for at least 24 hours, and repeats the first
//! response. After that, it treats the batch as a new one:
//!
//! * With `--existing keep` or `update` the items end up the same, whether the batch was done before or not. Only the
//!   counts of added and kept or updated items differ.
//! * With `refuse` the store says that the numbers are taken, but possibly by this very file. So if *all* numbers of a
//!   batch in doubt are taken, its rows are compared with the store. If each item has the title and topic of its row,
//!   the batch was done. Cost and stock are not compared, because they may have changed since. If a row differs, the
//!   operator gets its line and decides.

use std::{borrow::Cow, collections::BTreeSet};

use futures::{StreamExt, stream};
use http_api::json::{ImportBatch, Imported, Item};
use serde::Deserialize;
use xxhash_rust::xxh3::xxh3_64;

use super::{batches::Batch, refusals};
use crate::{
    advice,
    failure::Failure,
    http::{RequestError, Store, StoreRequest},
    problem::Problem,
    warnings,
};

/// The most concurrent reads when a batch's rows are compared with the store.
const LOOKS: usize = 16;

/// Why an import batch did not succeed.
#[derive(Debug, PartialEq)]
pub enum NotDone {
    /// The store refused the batch. None of its rows was imported.
    Refused(Refused),
    /// The store was unavailable. None of the batch's rows was imported.
    Unavailable(String),
    /// The batch may or may not have been imported.
    Unknown(String),
    /// The operator has blocked the batch, so running the import again cannot help.
    Blocked(Failure),
}

/// The store's refusal of an import batch, with the rows that caused it.
#[derive(Debug, PartialEq)]
pub struct Refused {
    /// The reason, in one sentence.
    pub why: String,
    /// Whether `why` also says what to change.
    pub has_remedy: bool,
    /// The line numbers of the first refused rows, each with what is wrong.
    pub lines: Vec<(u64, String)>,
    pub count: u64,
    /// The indexes within the batch of the refused rows whose items are withdrawn.
    withdrawn: BTreeSet<usize>,
}

/// The fields of a problem document that list wrong rows.
#[derive(Deserialize)]
struct WrongRows {
    #[serde(default)]
    items: Vec<WrongRow>,
    count: Option<u64>,
}

#[derive(Deserialize)]
struct WrongRow {
    index: usize,
    item_number: serde_json::Value,
    why: String,
}

/// Sends `batch` with the idempotency key `key`. `may_be_done` says whether an earlier run sent it without learning its
/// outcome. With `skips_withdrawn`, the rows of withdrawn items are dropped from a refused batch, and the rest is sent
/// again. Returns the batch's totals, and the line numbers of rows that were dropped because their items are
/// withdrawn.
pub async fn send(
    store: &Store,
    batch: &Batch,
    key: &str,
    may_be_done: bool,
    skips_withdrawn: bool,
) -> Result<(Imported, Vec<u64>), NotDone> {
    let mut rest = Cow::Borrowed(batch);
    let mut rest_key = key.to_owned();
    let mut skipped = Vec::new();
    // A refusal lists only some of the withdrawn items, so several rounds may be needed. Each round drops at least one
    // row.
    while !rest.lines.is_empty() {
        let withdrawn = match send_whole(store, &rest, &rest_key, may_be_done).await {
            Err(NotDone::Refused(refused)) if skips_withdrawn && !refused.withdrawn.is_empty() => refused.withdrawn,
            other => return other.map(|sum| (sum, skipped)),
        };
        let rest = rest.to_mut();
        let mut body: ImportBatch = serde_json::from_slice(&rest.body).expect("this program wrote the batch");
        for index in withdrawn.into_iter().rev() {
            body.items.remove(index);
            skipped.push(rest.lines.remove(index));
        }
        skipped.sort_unstable();
        rest.body = serde_json::to_vec(&body).expect("a struct of text and numbers is always JSON");
        rest_key = format!("{key}.{:x}", xxh3_64(&rest.body));
    }
    Ok((Imported::default(), skipped))
}

/// Why a batch has no outcome. The store's own message advises a new key, which an import does not let the user choose.
pub const EXPIRED: &str = "a part of the file is too old for duplicate detection, and may have taken effect";

async fn send_whole(store: &Store, batch: &Batch, key: &str, may_be_done: bool) -> Result<Imported, NotDone> {
    match store.send(&StoreRequest::post("/v1/items:batch", batch.body.clone(), key)).await {
        Ok(answer) => {
            warnings::print(&answer);
            // The batch was imported, but the response with its totals cannot be parsed.
            answer.json().map_err(|_| NotDone::Unknown("the response could not be parsed".to_owned()))
        }
        Err(RequestError::Refused { problem, doubt }) => refused(store, batch, &problem, doubt || may_be_done).await,
        Err(RequestError::Unrepeatable { problem, doubt }) if problem.is_blocked() => Err(NotDone::Blocked(
            store.failed(RequestError::Unrepeatable { problem, doubt: doubt || may_be_done }, None),
        )),
        Err(RequestError::Unrepeatable { .. }) => Err(NotDone::Unknown(EXPIRED.to_owned())),
        Err(RequestError::Unknown(why)) => Err(NotDone::Unknown(why)),
        Err(error) if may_be_done => Err(NotDone::Unknown(error.into_detail())),
        Err(error) => Err(NotDone::Unavailable(error.into_detail())),
    }
}

async fn refused(store: &Store, batch: &Batch, problem: &Problem, doubt: bool) -> Result<Imported, NotDone> {
    let refusal = refusal(batch, problem);
    match problem.code.as_str() {
        // The batch took too long to arrive, and expired. If it is sent again, the store treats it as a new batch.
        "expired" if doubt => Err(NotDone::Unknown(EXPIRED.to_owned())),
        "expired" => Err(NotDone::Unavailable(problem.detail.clone())),
        "number-taken" if doubt && refusal.count == batch.lines.len() as u64 => {
            let different = different(store, batch).await?;
            if different.is_empty() {
                return Ok(Imported { added: batch.lines.len() as u64, ..Imported::default() });
            }
            let why = "an earlier run sent these rows and got no response, and the items with their numbers are not as in the file";
            let count = different.len() as u64;
            Err(NotDone::Refused(Refused {
                why: why.to_owned(),
                has_remedy: false,
                lines: different,
                count,
                withdrawn: BTreeSet::new(),
            }))
        }
        _ => Err(NotDone::Refused(refusal)),
    }
}

fn refusal(batch: &Batch, problem: &Problem) -> Refused {
    let wrong: WrongRows =
        serde_json::from_value(problem.fields.clone()).unwrap_or(WrongRows { items: Vec::new(), count: None });
    let count = wrong.count.unwrap_or(wrong.items.len() as u64);
    let withdrawn = wrong.items.iter().filter(|row| row.why == "withdrawn" && row.index < batch.lines.len());
    let withdrawn = withdrawn.map(|row| row.index).collect();
    let single = problem.fields["index"].as_u64().and_then(|index| batch.lines.get(index as usize));
    let single = single.map(|line| (*line, "this row was refused".to_owned()));
    let line = |row: WrongRow| {
        let why = match row.why.as_str() {
            "taken" => format!("item {} is there already", row.item_number),
            "withdrawn" => format!("item {} was withdrawn, and its number is never used again", row.item_number),
            why => format!("item {}: {why}", row.item_number),
        };
        Some((*batch.lines.get(row.index)?, why))
    };
    let explanation = refusals::explain(problem);
    let why = match problem.code.as_str() {
        "number-taken" => format!("{count} rows have numbers that are taken, so nothing of their part was added"),
        _ => explanation.clone().unwrap_or_else(|| advice::of(problem)),
    };
    let lines = wrong.items.into_iter().filter_map(line).chain(single).collect();
    Refused { why, has_remedy: explanation.is_some(), lines, count, withdrawn }
}

/// Returns the line numbers of the batch's rows whose items are withdrawn, or have a different title or topic in the
/// store, each with a message.
async fn different(store: &Store, batch: &Batch) -> Result<Vec<(u64, String)>, NotDone> {
    let looks = batch.rows().into_iter().zip(&batch.lines).map(|(row, line)| async move {
        // Use a linearizable read, because a stale state may show the item as it was before the batch.
        let request = StoreRequest::get(format!("/v1/items/{}?read=linearizable", row.item_number));
        let n = row.item_number;
        match store.send(&request).await {
            Ok(answer) => {
                let item: Item =
                    answer.json().map_err(|_| NotDone::Unknown("the response could not be parsed".to_owned()))?;
                let same = (&item.title, &item.topic) == (&row.title, &row.topic);
                Ok((!same).then(|| (*line, format!("item {n} has another title or topic"))))
            }
            Err(RequestError::Refused { .. }) => Ok(Some((*line, format!("item {n} was withdrawn")))),
            Err(error) => Err(NotDone::Unknown(error.into_detail())),
        }
    });
    let looks: Vec<Result<Option<(u64, String)>, NotDone>> = stream::iter(looks).buffered(LOOKS).collect().await;
    looks.into_iter().filter_map(Result::transpose).collect()
}
