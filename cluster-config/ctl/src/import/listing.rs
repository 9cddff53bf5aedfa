//! Reads all items of a store, on sale or not, for an export or a comparison.

use http_api::json::{Item, ItemPage};

use crate::{
    commands::items::PAGE,
    failure::Failure,
    http::{Store, StoreRequest, path_with},
    output::spinner,
    stock,
};

/// Calls `take` with each page of items, at least once. Returns the revision of the first page; no later page is older.
pub async fn each_page(
    store: &Store,
    min_revision: u64,
    mut take: impl FnMut(Vec<Item>) -> Result<(), Failure>,
) -> Result<u64, Failure> {
    let progress = spinner("items");
    let mut page = read_page(store, None, min_revision).await?;
    let revision = page.revision;
    loop {
        progress.inc(page.items.len() as u64);
        take(page.items)?;
        let Some(after) = page.next else { break };
        page = read_page(store, Some(after), revision).await?;
    }
    progress.finish_and_clear();
    Ok(revision)
}

/// Reads a page of items, including their held units and limits per customer.
async fn read_page(store: &Store, after: Option<String>, min_revision: u64) -> Result<ItemPage, Failure> {
    let query = [("limit", PAGE.to_string())].into_iter().chain(after.map(|after| ("after", after)));
    let path = path_with("/v1/items", query);
    let request = StoreRequest::get(format!("{path}&stock=true&on_sale=any")).not_before(min_revision);
    stock::page(store, &request).await.map_err(|error| store.failed(error, None))
}
