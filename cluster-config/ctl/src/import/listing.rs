//! Reads the items of a store with their stock, on sale or not: all of them, or those that a plan needs.

use futures::{StreamExt, TryStreamExt, stream};
use http_api::{
    items::{MAX_LOOKUPS, lookup_text},
    json::{Item, ItemPage},
};
use import_plan::{Keys, Related};

use crate::{
    failure::Failure,
    http::{Pages, Store, StoreRequest},
    output::spinner,
};

const CONCURRENT_LOOKUPS: usize = 8;
/// The most bytes of keys in one URL. Proxies often refuse a request line of more than 8 KiB.
const LOOKUP_BYTES: usize = 7000;

fn pages(filters: impl IntoIterator<Item = (&'static str, String)>, min_revision: u64) -> Pages {
    let all = [("stock", "true".to_owned()), ("on_sale", "any".to_owned())];
    Pages::new("/v1/items", all.into_iter().chain(filters)).not_before(min_revision)
}

/// Calls `take` with each page of items, at least once. Returns the revision of the first page; no later page is older.
pub async fn each_page(
    store: &Store,
    min_revision: u64,
    mut take: impl FnMut(Vec<Item>) -> Result<(), Failure>,
) -> Result<u64, Failure> {
    let progress = spinner("items");
    let mut pages = pages([], min_revision);
    let mut revision = None;
    while let Some(page) = pages.next::<ItemPage>(store).await? {
        revision.get_or_insert(page.revision);
        progress.inc(page.items.len() as u64);
        take(page.items)?;
    }
    progress.finish_and_clear();
    Ok(revision.unwrap_or(min_revision))
}

/// Returns what `convert` makes of the items that have one of the `keys`, in the order of their numbers.
pub async fn related<T>(store: &Store, keys: &Keys, revision: u64, convert: fn(Item) -> T) -> Result<Vec<T>, Failure> {
    let mut related = Related::to(keys, convert);
    each_page_with(store, keys, revision, |page| related.add(page)).await?;
    Ok(related.finish())
}

/// Calls `take` with pages that have all items that `keys` ask for. The pages may repeat items, and have others too.
pub async fn each_page_with(
    store: &Store,
    keys: &Keys,
    min_revision: u64,
    mut take: impl FnMut(Vec<Item>),
) -> Result<(), Failure> {
    let lookups = lookups(keys);
    if lookups.len() <= CONCURRENT_LOOKUPS || may_have_more_items(store, keys.list.len()).await? {
        let results = stream::iter(lookups).map(|filters| look_up(store, filters, min_revision));
        let mut results = results.buffered(CONCURRENT_LOOKUPS);
        while let Some(items) = results.try_next().await? {
            take(items);
        }
        return Ok(());
    }
    let take = |items| {
        take(items);
        Ok(())
    };
    each_page(store, min_revision, take).await.map(drop)
}

/// Splits the keys into the filters of several requests.
fn lookups(keys: &Keys) -> Vec<Vec<(&'static str, String)>> {
    let mut lookups = Vec::<Vec<_>>::new();
    let mut bytes = 0;
    for text in keys.list.iter().map(lookup_text) {
        let length = "&lookup=".len() + form_urlencoded::byte_serialize(text.as_bytes()).map(str::len).sum::<usize>();
        bytes += length;
        match lookups.last_mut().filter(|last| last.len() < MAX_LOOKUPS && bytes <= LOOKUP_BYTES) {
            Some(last) => last.push(("lookup", text)),
            None => {
                lookups.push(vec![("lookup", text)]);
                bytes = length;
            }
        }
    }
    lookups.iter_mut().for_each(|filters| filters.extend(keys.with_kits.then(|| ("with_kits", "true".to_owned()))));
    lookups
}

/// Whether the store may have more than `count` items. If not, reading them all is cheaper than `count` lookups.
async fn may_have_more_items(store: &Store, count: usize) -> Result<bool, Failure> {
    let request = StoreRequest::get(format!("/v1/items?limit=1&on_sale=any&after={count}"));
    Ok(!store.read::<ItemPage>(request).await?.items.is_empty())
}

async fn look_up(store: &Store, filters: Vec<(&'static str, String)>, min_revision: u64) -> Result<Vec<Item>, Failure> {
    let mut pages = pages(filters, min_revision);
    let mut items = Vec::new();
    while let Some(page) = pages.next::<ItemPage>(store).await? {
        items.extend(page.items);
    }
    Ok(items)
}
