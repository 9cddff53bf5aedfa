//! Cached values: HTTP answers that are ready to be sent, and how they are made from data of the catalog.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{
    Item, Revision, protocol,
    v2::{Data, ItemDetails, ItemQuery, ReadScope},
};
use http_api::{compat, items, selling};
use hyper::{StatusCode, header::HeaderValue};
use server_kit::bulk::SHORT_PAGE;

use crate::cache::entries::{CacheKey, Owners};

/// Lists of more items than this are streamed and not cached.
pub const MAX_CACHED_ITEMS: usize = 10_000;

/// An answer without the headers that depend on the request. Cheap to clone.
#[derive(Debug, Clone)]
pub struct CachedResponse {
    /// 200, or 404 for an unknown item on `/v1`.
    pub status: StatusCode,
    pub body: Bytes,
    /// `X-Revision`.
    pub revision: HeaderValue,
    /// `X-Served-By`.
    pub served_by: HeaderValue,
    /// `ETag`, of an item or its waiting list on `/v1`.
    pub etag: Option<HeaderValue>,
    pub owners: Owners,
}

/// The value of a key.
#[derive(Debug, Clone)]
pub enum CachedValue {
    Response(Arc<CachedResponse>),
    /// The list has more than [`MAX_CACHED_ITEMS`] items.
    TooLong,
}

impl CachedResponse {
    /// The same answer, but known to be valid at `revision` too.
    #[must_use]
    pub fn valid_at(&self, revision: Revision) -> Self {
        let filled_at = self.revision.to_str().ok().and_then(|text| text.parse().ok()).unwrap_or(0);
        Self { revision: HeaderValue::from(revision.max(filled_at)), ..self.clone() }
    }

    /// A page or a stock that is known to be valid at `revision`, with that revision in its body. Clients start to watch from there, and the
    /// revision at which the page was read may have left the watch buffer long ago.
    pub(super) fn page_at(self: Arc<Self>, revision: Revision) -> Arc<Self> {
        // The page's own field comes after those of its items and their attributes.
        const FIELD: &[u8] = br#""revision":"#;
        let revision = HeaderValue::from(revision);
        if revision == self.revision {
            return self;
        }
        let Some(at) = self.body.windows(FIELD.len()).rposition(|bytes| bytes == FIELD) else { return self };
        let (before, rest) = self.body.split_at(at + FIELD.len());
        let body = [before, revision.as_bytes(), &rest[self.revision.len()..]].concat().into();
        Arc::new(Self { body, revision, ..Self::clone(&self) })
    }
}

impl CachedValue {
    /// Approximate size in bytes.
    pub fn weight(&self) -> usize {
        /// Size of an entry without its body: headers, and its part of the maps.
        const OVERHEAD: usize = 512;
        match self {
            Self::Response(response) => response.body.len() + OVERHEAD,
            Self::TooLong => OVERHEAD,
        }
    }

    pub fn owners(&self) -> Owners {
        match self {
            Self::Response(response) => response.owners.clone(),
            Self::TooLong => None,
        }
    }

    /// Makes the value of `key` from the data of its view. `None` if this is data of another kind.
    pub fn of(key: &CacheKey, data: &Data, revision: Revision, served_by: HeaderValue) -> Option<Self> {
        let (body, etag, status) = match (key, data) {
            (CacheKey::Lookup(_), Data::Item(item)) => {
                (compat::lookup_body(item.as_ref().map(row)), None, StatusCode::OK)
            }
            (CacheKey::Quantity(_), Data::Item(item)) => {
                (compat::quantity_body(item.as_ref().map(row)), None, StatusCode::OK)
            }
            (CacheKey::V1Item(n), Data::Item(item)) => {
                tagged(*n, item.as_ref().map(|item| (items::item_json(item), items::etag(row(item)))))
            }
            (CacheKey::WaitingList(n), Data::WaitingList(list)) => {
                tagged(*n, list.as_deref().map(selling::waiting_list_json))
            }
            (CacheKey::List | CacheKey::Search(_), Data::Items { items, more })
                if *more || items.len() > MAX_CACHED_ITEMS =>
            {
                return Some(Self::TooLong);
            }
            (CacheKey::List, Data::Items { items, .. }) => {
                (compat::list_body(items.iter().map(row)), None, StatusCode::OK)
            }
            (CacheKey::Search(_), Data::Items { items, .. }) => {
                (compat::search_body(items.iter().map(row)), None, StatusCode::OK)
            }
            (CacheKey::Page(query) | CacheKey::Skus(query), Data::Items { items, more }) => {
                (items::page_json(items, query.sort, *more, revision), None, StatusCode::OK)
            }
            (CacheKey::Sku(_), Data::Items { items, more }) => {
                (items::page_json(items, None, *more, revision), None, StatusCode::OK)
            }
            (CacheKey::Stock(name), Data::Items { items, .. }) => match items.first() {
                Some(item) => (items::stock_json(item, revision)?, None, StatusCode::OK),
                None => (name.unknown().body(), None, StatusCode::NOT_FOUND),
            },
            _ => return None,
        };
        let revision = HeaderValue::from(revision);
        let owners = owners_of(key, data);
        Some(Self::Response(Arc::new(CachedResponse { status, body, revision, served_by, etag, owners })))
    }
}

fn owners_of(key: &CacheKey, data: &Data) -> Owners {
    let numbers = |items: &[ItemDetails]| Vec::from_iter(items.iter().map(|details| details.item.item_number));
    let (items, mut owners) = match (key, data) {
        (CacheKey::Stock(_), Data::Items { items, .. }) => (&items[..], numbers(items)),
        // The stock of an item that the page lacks may add it.
        (CacheKey::Page(query), _) if query.with_stock && query.in_stock => return None,
        (CacheKey::Page(query), Data::Items { items, .. }) if query.with_stock => (&items[..], numbers(items)),
        (_, Data::Item(item)) => (item.as_slice(), Vec::new()),
        (CacheKey::Page(query), Data::Items { items, .. }) if query.topic.is_some() => (&items[..], Vec::new()),
        (_, Data::Items { items, .. }) if items.len() == skus_in(key) => (&items[..], numbers(items)),
        // Every change invalidates the other lists. `/search` and waiting lists show nothing that depends on a part.
        _ => return None,
    };
    owners.extend(items.iter().flat_map(|details| &details.parts).map(|part| part.item_number));
    (!owners.is_empty()).then(|| owners.into())
}

/// How many SKUs a key asks for.
fn skus_in(key: &CacheKey) -> usize {
    match key {
        CacheKey::Sku(_) => 1,
        CacheKey::Skus(query) => query.skus.as_ref().map_or(0, Vec::len),
        _ => 0,
    }
}

/// The bytes of a key that can be larger than its answer.
pub fn key_weight(key: &CacheKey) -> usize {
    let CacheKey::Skus(query) = key else { return 0 };
    query.skus.iter().flatten().map(|sku| sku.len() + 32).sum()
}

fn row(details: &ItemDetails) -> &Item {
    &details.item
}

/// A body with its entity tag, or the 404 of the item.
fn tagged(number: u64, found: Option<(impl Into<Bytes>, String)>) -> (Bytes, Option<HeaderValue>, StatusCode) {
    match found {
        Some((body, etag)) => (body.into(), HeaderValue::from_str(&etag).ok(), StatusCode::OK),
        None => (items::no_such_item(number).body(), None, StatusCode::NOT_FOUND),
    }
}

/// The view that a replica is asked for.
pub fn view_of(key: &CacheKey) -> ReadScope {
    // One item more than the limit shows that the list is too long. The frozen scope leaves the profiles out.
    let list = |topic| {
        protocol::ReadScope::Items { topic, words: None, after: None, limit: Some(MAX_CACHED_ITEMS as u32 + 1) }.into()
    };
    match key {
        CacheKey::Lookup(n) | CacheKey::Quantity(n) | CacheKey::V1Item(n) => ReadScope::Item(*n),
        CacheKey::WaitingList(n) => ReadScope::WaitingList(*n),
        CacheKey::List => list(None),
        CacheKey::Search(topic) => list(Some(topic.to_string())),
        CacheKey::Page(page) | CacheKey::Skus(page) => ReadScope::Items(ItemQuery::clone(page)),
        CacheKey::Stock(name) => {
            let mut query = name.query();
            query.with_stock = true;
            query.without_attributes = true;
            ReadScope::Items(query)
        }
        CacheKey::Sku(sku) => {
            let mut query = ItemQuery::new(None, None, None, Some(1));
            query.sku = Some(sku.to_string());
            ReadScope::Items(query)
        }
    }
}

/// The key of a page of `/v1/items`. Long pages have none: exports read each of them once.
pub fn page_key(mut page: ItemQuery) -> Option<CacheKey> {
    if let Some(sku) = page.sku.take() {
        if page == ItemQuery::new(None, None, None, page.limit) {
            return Some(CacheKey::Sku(sku.into()));
        }
        if page.with_stock {
            // Unlike a page, this key stays cached while other items sell.
            page.skus = Some(vec![sku.into()]);
        } else {
            page.sku = Some(sku);
        }
    }
    // Whether a word is corrected depends on all items.
    if page.skus.is_some() && !page.fuzzy && page.numbers.is_none() && page.max_quantity.is_none() {
        return Some(CacheKey::Skus(Arc::new(page)));
    }
    let rows = page.numbers.as_ref().map_or(0, Vec::len).max(page.limit? as usize);
    // Any sale can add an item to a page with `max_quantity`.
    (page.max_quantity.is_none() && rows <= SHORT_PAGE).then(|| CacheKey::Page(Arc::new(page)))
}

/// The view of `/list` or `/search` without a limit, for lists that are streamed.
pub fn whole_view_of(key: &CacheKey) -> protocol::ReadScope {
    let topic = if let CacheKey::Search(topic) = key { Some(topic.to_string()) } else { None };
    protocol::ReadScope::Items { topic, words: None, after: None, limit: None }
}
