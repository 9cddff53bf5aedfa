//! Reads what an import needs from the store's journal: past deliveries, the items' earlier prices, and the shelves
//! that have moved since a count sheet was made.

use std::collections::{BTreeSet, HashSet};

use catalog_model::v2::Cursor;
use http_api::json::JournalPage;
use import_plan::{MoveReader, PastDeliveries};
use item_files::ShelfMoves;

use super::{rows::Rows, source::Source};
use crate::{
    failure::Failure,
    http::{Store, StoreRequest, path_with},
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

/// Reads pairs of an item number and one of the item's earlier prices. They are only used for a warning, so the result
/// is empty if the store refuses to show its journal.
pub async fn former_prices(store: &Store, min_revision: u64) -> Result<HashSet<(u64, u64)>, Failure> {
    let mut prices = HashSet::new();
    let mut after = None;
    for _ in 0..MAX_PRICE_PAGES {
        let page = store.read_unless::<JournalPage>(request("price", after, min_revision), |_| true).await?;
        let Some(page) = page else { break };
        let lines = page.entries.iter().flat_map(|entry| &entry.lines);
        prices.extend(lines.filter_map(|line| Some((line.item_number, line.previous_unit_cost?))));
        if !page.more {
            break;
        }
        after = Some(page.next);
    }
    Ok(prices)
}

/// Whether the import may revert a price change: some row has a price that its item had earlier.
pub async fn may_revert(store: &Store, source: &Source) -> Result<bool, Failure> {
    let former = former_prices(store, 0).await?;
    let mut rows = Rows::new(source.again()?).map_err(|at| source.changed(&at))?;
    Ok(std::iter::from_fn(|| rows.read()?.ok()?.row.ok()).any(|row| former.contains(&(row.item_number, row.cost))))
}
