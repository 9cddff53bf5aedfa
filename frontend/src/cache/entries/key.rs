//! What identifies a cached response, and what else it depends on.

use std::sync::Arc;

use catalog_model::{ItemNumber, v2::ItemQuery};
use http_api::items::ItemName;

/// The key of a cached answer. Each HTTP form of an item has its own.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum CacheKey {
    /// `/lookup/{n}`
    Lookup(ItemNumber),
    /// `/get_quantity/{n}`
    Quantity(ItemNumber),
    /// `/v1/items/{n}`
    V1Item(ItemNumber),
    /// `/v1/items/{n}/waiting-list`. Every change of a list is also a change of its item.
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
    /// Whether its response can change while its items do not.
    pub fn depends_on_stock(&self) -> bool {
        self.shows_stock() || self.selects_by_stock()
    }

    /// Whether a filter reads the shelves or the locations, so that a stock event of any item can add or remove one.
    pub fn selects_by_stock(&self) -> bool {
        let (Self::Page(query) | Self::Skus(query)) = self else { return false };
        query.in_stock || query.owed || query.promised || query.location.is_some()
    }

    /// Whether its response has figures that only a read with stock fills in.
    pub fn shows_stock(&self) -> bool {
        match self {
            Self::Stock(_) => true,
            Self::Page(query) | Self::Skus(query) => query.with_stock,
            _ => false,
        }
    }
}

/// The items on which an answer depends although its key does not name them: the parts of its kits, and the items of
/// its SKUs. `None` for SKUs of which one has no item. With stock, they include all items shown, and `None` stands for any.
pub type Owners = Option<Arc<[ItemNumber]>>;
