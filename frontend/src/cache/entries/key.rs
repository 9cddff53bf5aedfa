//! The keys of cached responses, and the items that a response depends on beyond its key.

use std::sync::Arc;

use catalog_model::{ItemNumber, v2::ItemQuery};
use http_api::items::ItemName;

/// The key of a cached response. Each route that shows an item has a separate key.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum CacheKey {
    /// `/lookup/{n}`
    Lookup(ItemNumber),
    /// `/get_quantity/{n}`
    Quantity(ItemNumber),
    /// `/v1/items/{n}`
    V1Item(ItemNumber),
    /// `/v1/items/{n}/waiting-list`. Every change of a waiting list also counts as a change of its item.
    WaitingList(ItemNumber),
    /// `/list`
    List,
    /// `/search/{topic}`
    Search(Arc<str>),
    /// `/v1/items`
    Page(Arc<ItemQuery>),
    /// `/v1/items?sku=`
    Sku(Box<str>),
    /// `/v1/items?sku=&sku=`
    Skus(Arc<ItemQuery>),
    /// `/v1/items/{n}/stock`
    Stock(ItemName),
}

impl CacheKey {
    /// Whether the response for this key is a page of `/v1/items`, including a lookup by SKU, or an item's stock.
    pub fn is_page_or_stock(&self) -> bool {
        matches!(self, Self::Page(_) | Self::Sku(_) | Self::Skus(_) | Self::Stock(_))
    }

    /// Whether the response for this key can change through a stock event, even if none of its items changes.
    pub fn depends_on_stock(&self) -> bool {
        self.shows_stock() || self.selects_by_stock()
    }

    /// Whether the key's query filters by stock or location, so that a stock event of any item can change which items
    /// match.
    pub fn selects_by_stock(&self) -> bool {
        let (Self::Page(query) | Self::Skus(query)) = self else { return false };
        query.in_stock || query.owed || query.promised || query.location.is_some()
    }

    /// Whether the response for this key includes detailed stock figures, such as `held` and `on_hand`.
    pub fn shows_stock(&self) -> bool {
        match self {
            Self::Stock(_) => true,
            Self::Page(query) | Self::Skus(query) => query.with_stock,
            _ => false,
        }
    }
}

/// The items that a cached response depends on although its key does not name them: the parts of its kits, and the
/// items that have its SKUs. For a response with stock, the list includes all items shown. For a key with SKUs or
/// stock, `None` means that a change of any item invalidates the response, as when a SKU has no item.
pub type Owners = Option<Arc<[ItemNumber]>>;
