//! Reads what a plan needs to know of the store: its settings, its place in its history, and the file's items.

use http_api::json::{ChangePage, ItemPage, LocationList, Shop, StorePosition};
use import_plan::{Keys, StoreFacts, record::OTHER_HISTORY, stored};
use item_files::{Entry, StoredItem};

use super::{journal, listing};
use crate::{
    failure::Failure,
    http::{Store, StoreRequest, path_with},
};

/// A store at the moment when planning begins.
#[derive(Debug)]
pub struct Snapshot {
    pub facts: StoreFacts,
    /// A revision that includes all writes acknowledged so far.
    pub revision: u64,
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
        let has_items = !items.items.is_empty();
        let facts = StoreFacts { currency: shop.currency, locations, position, has_items, ..StoreFacts::default() };
        Ok(Self { facts, revision })
    }

    /// Reads the store's items that share a number, source id, SKU or barcode with any of `entries`.
    pub async fn related_items(&self, store: &Store, entries: &[Entry]) -> Result<Vec<StoredItem>, Failure> {
        if !self.facts.has_items {
            return Ok(Vec::new());
        }
        listing::related(store, &Keys::of(entries), self.revision, stored).await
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
