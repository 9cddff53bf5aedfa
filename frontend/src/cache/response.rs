//! Cached values, which are HTTP responses ready to send, and how they are built from the data that a replica returns.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{
    Item, Revision,
    v2::{Data, ItemDetails, ItemQuery, ReadScope},
};
use http_api::{compat, items, off_sale::OffSale, selling};
use hyper::{StatusCode, header::HeaderValue};
use server_kit::bulk::SHORT_PAGE;

use crate::{
    cache::entries::{CacheKey, Owners},
    compression::{self, Memo},
};

/// Lists of more items than this are streamed and not cached.
pub const MAX_CACHED_ITEMS: usize = 10_000;

/// A cached HTTP response, without the headers that depend on the request. Cheap to clone.
#[derive(Debug, Clone)]
pub struct CachedResponse {
    /// 200, or 404 for an unknown item on `/v1`.
    pub status: StatusCode,
    pub body: Bytes,
    /// The value of the `X-Revision` header.
    pub revision: HeaderValue,
    /// The value of the `X-Served-By` header.
    pub served_by: HeaderValue,
    /// The value of the `ETag` header. Only an item or a waiting list on `/v1` has an entity tag.
    pub etag: Option<HeaderValue>,
    pub owners: Owners,
    /// Set if the response is about an item that is not on sale, of which customers see only a part.
    pub off_sale: Option<OffSale>,
    /// Set if the body is large enough to be compressed.
    pub(crate) memo: Option<Arc<Memo>>,
}

/// What the cache stores for a key.
#[derive(Debug, Clone)]
pub enum CachedValue {
    Response(Arc<CachedResponse>),
    /// The list has more than [`MAX_CACHED_ITEMS`] items, so it must be streamed from a replica.
    TooLong,
}

impl CachedResponse {
    /// A copy of the response whose `X-Revision` is at least `revision`. The response must be valid at `revision`.
    #[must_use]
    pub fn valid_at(&self, revision: Revision) -> Self {
        let filled_at = self.revision.to_str().ok().and_then(|text| text.parse().ok()).unwrap_or(0);
        Self { revision: HeaderValue::from(revision.max(filled_at)), ..self.clone() }
    }

    /// A page or stock response with `revision` in its header and its body. The response must be valid at `revision`.
    /// Clients start to watch from the revision in the body, and the revision at which the page was read may be too old
    /// for a watch.
    pub(super) fn page_at(self: Arc<Self>, revision: Revision) -> Arc<Self> {
        let revision = HeaderValue::from(revision);
        if revision == self.revision {
            return self;
        }
        let Some(at) = revision_at(&self.body) else { return self };
        let (before, rest) = self.body.split_at(at);
        let body = [before, revision.as_bytes(), &rest[self.revision.len()..]].concat().into();
        Arc::new(Self { body, revision, ..Self::clone(&self) })
    }
}

/// Where the value of `revision` begins in a page or a stock response.
fn revision_at(body: &[u8]) -> Option<usize> {
    const FIELD: &[u8] = br#""revision":"#;
    // Search from the end: the page's own `revision` field comes after the `revision` fields of its items and
    // attributes.
    body.windows(FIELD.len()).rposition(|bytes| bytes == FIELD).map(|at| at + FIELD.len())
}

impl CachedValue {
    /// Approximate size in bytes.
    pub fn weight(&self) -> usize {
        /// The approximate size of an entry without its body: its headers, and its share of the cache's hash maps.
        const OVERHEAD: usize = 512;
        match self {
            Self::Response(response) => {
                response.body.len() + response.memo.as_deref().map_or(0, Memo::weight) + OVERHEAD
            }
            Self::TooLong => OVERHEAD,
        }
    }

    pub fn owners(&self) -> Owners {
        match self {
            Self::Response(response) => response.owners.clone(),
            Self::TooLong => None,
        }
    }

    /// Builds the cached value of `key` from the data that a replica returned. `None` if the data is of the wrong kind
    /// for `key`.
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
                (items::page_json(items, query, *more, revision), None, StatusCode::OK)
            }
            (CacheKey::Sku(_), Data::Items { items, more }) => {
                (items::page_json(items, &ItemQuery::default(), *more, revision), None, StatusCode::OK)
            }
            (CacheKey::Stock(name), Data::Items { items, .. }) => match items.first() {
                Some(item) => (items::stock_json(item, revision)?, None, StatusCode::OK),
                None => (name.unknown().body(), None, StatusCode::NOT_FOUND),
            },
            _ => return None,
        };
        let revision = HeaderValue::from(revision);
        let owners = owners_of(key, data);
        let off_sale = OffSale::of(data);
        // A route may replace the body of an item that is not on sale, so that body must not come from a memo.
        let memo = (body.len() >= compression::MIN_BYTES && etag.is_none() && off_sale.is_none()).then(|| {
            let changing = key.is_page_or_stock().then(|| revision_at(&body)).flatten();
            Memo::new(changing.unwrap_or(body.len()))
        });
        let response = CachedResponse { status, body, revision, served_by, etag, owners, off_sale, memo };
        Some(Self::Response(Arc::new(response)))
    }
}

fn owners_of(key: &CacheKey, data: &Data) -> Owners {
    let numbers = |items: &[ItemDetails]| Vec::from_iter(items.iter().map(|details| details.item.item_number));
    let (items, mut owners) = match (key, data) {
        (CacheKey::Stock(_), Data::Items { items, .. }) => (&items[..], numbers(items)),
        // A stock change of any item could add that item to an `in_stock` page, so the page depends on all items.
        (CacheKey::Page(query), _) if query.with_stock && query.in_stock => return None,
        (CacheKey::Page(query), Data::Items { items, .. }) if query.with_stock => (&items[..], numbers(items)),
        (_, Data::Item(item)) => (item.as_slice(), Vec::new()),
        (CacheKey::Page(query), Data::Items { items, .. }) if query.topic.is_some() => (&items[..], Vec::new()),
        (_, Data::Items { items, .. }) if items.len() == skus_in(key) => (&items[..], numbers(items)),
        // The remaining keys need no owners: other lists are invalidated by every change, and `/search` and waiting
        // lists show nothing that depends on a kit's parts.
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

/// The approximate memory used by a key with several SKUs, which can be larger than its response. 0 for other keys.
pub fn key_weight(key: &CacheKey) -> usize {
    let CacheKey::Skus(query) = key else { return 0 };
    query.skus.iter().flatten().map(|sku| sku.len() + 32).sum()
}

fn row(details: &ItemDetails) -> &Item {
    &details.item
}

/// The body, entity tag and status for a resource of item `number`: 200 if `found` has the body, and otherwise 404.
fn tagged(number: u64, found: Option<(impl Into<Bytes>, String)>) -> (Bytes, Option<HeaderValue>, StatusCode) {
    match found {
        Some((body, etag)) => (body.into(), HeaderValue::from_str(&etag).ok(), StatusCode::OK),
        None => (items::no_such_item(number).body(), None, StatusCode::NOT_FOUND),
    }
}

/// The read request to send to a replica to fill `key`.
pub fn view_of(key: &CacheKey) -> ReadScope {
    // Request one item more than the limit, to detect a list that is too long.
    let list = |topic| ReadScope::Items(compat::list_query(topic, Some(MAX_CACHED_ITEMS as u32 + 1)));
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

/// The cache key for a page of `/v1/items`, or `None` if the page is not cached. Long pages are not cached, because
/// exports read each of them only once.
pub fn page_key(mut page: ItemQuery) -> Option<CacheKey> {
    if let Some(sku) = page.sku.take() {
        if page == ItemQuery::new(None, None, None, page.limit) {
            return Some(CacheKey::Sku(sku.into()));
        }
        if page.with_stock {
            // Use the `Skus` key, which unlike a `Page` key stays cached while other items sell.
            page.skus = Some(vec![sku.into()]);
        } else {
            page.sku = Some(sku);
        }
    }
    // What a fuzzy search or a barcode means depends on all items, so they cannot use the `Skus` key.
    let depends_on_all = page.fuzzy || page.barcode.is_some();
    if page.skus.is_some() && !depends_on_all && page.numbers.is_none() && page.max_quantity.is_none() {
        return Some(CacheKey::Skus(Arc::new(page)));
    }
    let rows = page.numbers.as_ref().map_or(0, Vec::len).max(page.limit? as usize);
    // Pages with `max_quantity` are not cached, because any sale can add an item to them.
    (page.max_quantity.is_none() && rows <= SHORT_PAGE).then(|| CacheKey::Page(Arc::new(page)))
}

/// The read request for a whole `/list` or `/search` result, without a limit. Used for lists that are streamed.
pub fn whole_view_of(key: &CacheKey) -> ReadScope {
    let topic = if let CacheKey::Search(topic) = key { Some(topic.to_string()) } else { None };
    ReadScope::Items(compat::list_query(topic, None))
}
