//! Reads what a plan needs to know of the store: its settings, its place in its history, and the file's items.

use http_api::json::{ChangePage, ItemPage, LocationList, Shop, StorePosition};
use import_plan::{BATCH_ROWS, Keys, StoreFacts, record::OTHER_HISTORY};
use item_files::{Entry, StoredItem};

use super::{journal, listing};
use crate::{
    failure::Failure,
    http::{Store, StoreRequest, path_with},
};

/// The most item numbers in one query.
const MAX_NUMBERS: usize = 200;

/// A store at the moment when planning begins.
#[derive(Debug)]
pub struct Snapshot {
    pub facts: StoreFacts,
    /// A revision that includes all writes acknowledged so far.
    pub revision: u64,
    pub has_items: bool,
}

impl Snapshot {
    pub async fn take(store: &Store) -> Result<Self, Failure> {
        let changes: ChangePage = store.read(StoreRequest::get("/v1/items:changes?limit=1&read=linearizable")).await?;
        let at_least = |path: &str| StoreRequest::get(path).not_before(changes.revision);
        let ((cursor, revision), shop, LocationList { locations, .. }, items) = tokio::try_join!(
            journal::newest_entry(store),
            store.read::<Shop>(at_least("/v1/shop")),
            store.read(at_least("/v1/locations")),
            store.read::<ItemPage>(at_least("/v1/items?limit=1&on_sale=any")),
        )?;
        let position = StorePosition { changes: changes.next, journal: cursor.to_string() };
        let facts = StoreFacts { currency: shop.currency, locations, position, ..StoreFacts::default() };
        Ok(Self { facts, revision, has_items: !items.items.is_empty() })
    }

    /// Reads the store's items that share a number, source id, SKU or barcode with any of `entries`.
    pub async fn related_items(&self, store: &Store, entries: &[Entry]) -> Result<Vec<StoredItem>, Failure> {
        if self.has_items { related_items(store, entries, self.revision).await } else { Ok(Vec::new()) }
    }
}

/// Fails unless `position` is of this store's history. `next` says what to do then.
pub async fn check_history(store: &Store, position: &StorePosition, next: &str) -> Result<(), Failure> {
    let query = [("limit", "1"), ("read", "linearizable"), ("after", &position.changes)];
    let request =
        StoreRequest::get(path_with("/v1/items:changes", query.map(|(name, value)| (name, value.to_owned()))));
    let page = store.read_unless::<ChangePage>(request, |problem| problem.code == "cursor-gone").await?;
    page.map(drop).ok_or_else(|| Failure::refused(format_args!("{OTHER_HISTORY}; nothing was done: {next}")))
}

/// Returns a revision that includes all writes acknowledged so far.
pub async fn newest_revision(store: &Store) -> Result<u64, Failure> {
    Ok(store.read::<ItemPage>(StoreRequest::get("/v1/items?limit=1&read=linearizable")).await?.revision)
}

pub async fn related_items(store: &Store, entries: &[Entry], revision: u64) -> Result<Vec<StoredItem>, Failure> {
    let keys = Keys::of(entries);
    let mut related = Vec::new();
    let Some(numbers) = keys.only_numbers() else {
        let keep = |items| {
            related.extend(keys.related(items));
            Ok(())
        };
        listing::each_page(store, revision, keep).await?;
        return Ok(related);
    };
    // Read dense numbers as pages, and sparse ones by name, so that the work does not grow with the store.
    let mut rest = &numbers[..];
    while let Some(first) = rest.first() {
        let named = &rest[..rest.len().min(MAX_NUMBERS)];
        let is_dense = named.len() == MAX_NUMBERS && named[MAX_NUMBERS - 1] - first < BATCH_ROWS as u64;
        let filter = if is_dense {
            format!("after={}&limit={BATCH_ROWS}", first - 1)
        } else {
            format!("numbers={}", Vec::from_iter(named.iter().map(u64::to_string)).join(","))
        };
        let request = StoreRequest::get(format!("/v1/items?stock=true&on_sale=any&{filter}")).not_before(revision);
        let page: ItemPage = store.read(request).await?;
        let read = match page.items.last() {
            _ if !is_dense => named.len(),
            Some(last) if page.next.is_some() => rest.partition_point(|number| *number <= last.item_number),
            _ => rest.len(),
        };
        rest = &rest[read..];
        related.extend(keys.related(page.items));
    }
    Ok(related)
}
