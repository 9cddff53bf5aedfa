//! Reads what an import needs from the store's journal: past deliveries, the items' earlier prices, and the shelves
//! that have moved since a count sheet or a plan was made.

use std::collections::{BTreeSet, HashSet};

use catalog_model::v2::Cursor;
use http_api::json::{JournalEntry, JournalPage};
use import_plan::{MoveReader, PastDeliveries};
use item_files::ShelfMoves;

use crate::{
    failure::Failure,
    http::{Store, StoreRequest, path_with},
    output::spinner,
};

/// The most journal pages of price changes to read. An exported file is rarely older than that many changes.
const MAX_PRICE_PAGES: usize = 10;

/// Builds the request for a page of journal entries of these `kinds`, newest first.
fn request(kinds: &str, after: Option<String>, min_revision: u64) -> StoreRequest {
    let query = [("kind", kinds), ("order", "newest"), ("limit", "1000")].map(|(name, value)| (name, value.to_owned()));
    let path = path_with("/v1/journal", query.into_iter().chain(after.map(|after| ("after", after))));
    StoreRequest::get(path).not_before(min_revision)
}

pub async fn deliveries(store: &Store, min_revision: u64) -> Result<PastDeliveries, Failure> {
    let mut past = PastDeliveries::default();
    let mut after = None;
    loop {
        let page: JournalPage = store.read(request(PastDeliveries::KINDS, after, min_revision)).await?;
        if !past.add(&page.entries, page.more) {
            return Ok(past);
        }
        after = Some(page.next);
    }
}

/// Returns the cursor of the journal's newest entry, and the revision at which it was read.
pub async fn newest_entry(store: &Store) -> Result<(Cursor, u64), Failure> {
    let page: JournalPage = store.read(StoreRequest::get("/v1/journal?order=newest&limit=1&read=linearizable")).await?;
    let cursor = page.entries.first().map_or(Ok(Cursor::START), |entry| entry.cursor.parse());
    Ok((cursor.map_err(Failure::unavailable)?, page.revision))
}

/// Reads which shelves have moved since the `revisions` of a count sheet.
pub async fn moves(store: &Store, revisions: BTreeSet<Cursor>) -> Result<ShelfMoves, Failure> {
    let Some((mut reader, oldest)) = MoveReader::since(revisions) else { return Ok(ShelfMoves::default()) };
    let mut after = oldest.to_string();
    loop {
        let request = StoreRequest::get(format!("/v1/journal?limit=1000&read=linearizable&after={after}"));
        let page = store.read_unless::<JournalPage>(request, |problem| problem.code == "cursor-gone").await?;
        let Some(page) = page else { return Ok(ShelfMoves::default()) };
        if !reader.add(&page.entries, page.more) {
            return Ok(reader.finish());
        }
        after = page.next;
    }
}

/// Calls `take` with each page of the journal after the cursor `since`.
pub async fn each_page(store: &Store, since: &str, mut take: impl FnMut(&[JournalEntry])) -> Result<(), Failure> {
    let progress = spinner("journal entries");
    let mut after = since.to_owned();
    loop {
        let query = [("limit", "1000".to_owned()), ("read", "linearizable".to_owned()), ("after", after)];
        let page: JournalPage = store.read(StoreRequest::get(path_with("/v1/journal", query))).await?;
        progress.inc(page.entries.len() as u64);
        take(&page.entries);
        if !page.more {
            progress.finish_and_clear();
            return Ok(());
        }
        after = page.next;
    }
}

/// Reads pairs of an item number and one of the item's earlier prices.
pub async fn former_prices(store: &Store, min_revision: u64) -> Result<HashSet<(u64, u64)>, Failure> {
    let mut prices = HashSet::new();
    let mut after = None;
    for _ in 0..MAX_PRICE_PAGES {
        let page: JournalPage = store.read(request("price", after, min_revision)).await?;
        let lines = page.entries.iter().flat_map(|entry| &entry.lines);
        prices.extend(lines.filter_map(|line| Some((line.item_number, line.previous_unit_cost?))));
        if !page.more {
            break;
        }
        after = Some(page.next);
    }
    Ok(prices)
}
