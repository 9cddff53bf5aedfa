//! Reads what an import needs from the store's journal: past deliveries, the items' earlier prices, and the shelves
//! that have moved since a count sheet or a plan was made.

use std::collections::{BTreeSet, HashSet};

use catalog_model::v2::Cursor;
use http_api::json::{JournalEntry, JournalPage};
use import_plan::{MoveReader, PastDeliveries};
use item_files::ShelfMoves;

use crate::{
    failure::Failure,
    http::{Pages, Store, StoreRequest},
    output::spinner,
};

/// The most journal pages of price changes to read. An exported file is rarely older than that many changes.
const MAX_PRICE_PAGES: usize = 10;

/// The journal's entries of these `kinds`, newest first.
fn newest(kinds: &str, min_revision: u64) -> Pages {
    Pages::new("/v1/journal", [("kind", kinds), ("order", "newest")]).not_before(min_revision)
}

/// The journal's entries after `cursor`, up to the present.
fn since(cursor: String) -> Pages {
    Pages::new("/v1/journal", [("read", "linearizable")]).after(Some(cursor))
}

pub async fn deliveries(store: &Store, min_revision: u64) -> Result<PastDeliveries, Failure> {
    let mut past = PastDeliveries::default();
    let mut pages = newest(PastDeliveries::KINDS, min_revision);
    while let Some(page) = pages.next::<JournalPage>(store).await?
        && past.add(&page.entries, page.more)
    {}
    Ok(past)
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
    let mut pages = since(oldest.to_string()).unless(|problem| problem.code == "cursor-gone");
    while let Some(page) = pages.next::<JournalPage>(store).await? {
        if !reader.add(&page.entries, page.more) {
            return Ok(reader.finish());
        }
    }
    Ok(ShelfMoves::default())
}

/// Calls `take` with each page of the journal after `cursor`.
pub async fn each_page(store: &Store, cursor: &str, mut take: impl FnMut(&[JournalEntry])) -> Result<(), Failure> {
    let progress = spinner("journal entries");
    let mut pages = since(cursor.to_owned());
    while let Some(page) = pages.next::<JournalPage>(store).await? {
        progress.inc(page.entries.len() as u64);
        take(&page.entries);
    }
    progress.finish_and_clear();
    Ok(())
}

/// Reads pairs of an item number and one of the item's earlier prices.
pub async fn former_prices(store: &Store, min_revision: u64) -> Result<HashSet<(u64, u64)>, Failure> {
    let mut prices = HashSet::new();
    let mut pages = newest("price", min_revision);
    for _ in 0..MAX_PRICE_PAGES {
        let Some(page) = pages.next::<JournalPage>(store).await? else { break };
        let lines = page.entries.iter().flat_map(|entry| &entry.lines);
        prices.extend(lines.filter_map(|line| Some((line.item_number, line.previous_unit_cost?))));
    }
    Ok(prices)
}
