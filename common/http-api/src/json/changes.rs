//! Documents of `/v1/items:changes`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Item, schema};

/// A page of changed items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangePage {
    /// The changed items, in the order of their last change.
    #[schema(max_items = 1000)]
    pub items: Vec<ChangedItem>,
    /// The value to send as `after` in the next request. Present even on the last page, so that you can poll for more.
    pub next: String,
    /// Whether another page is available now.
    pub more: bool,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The current state of an item that has changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum ChangedItem {
    /// The item exists, whether or not it is on sale.
    Live(Box<Item>),
    /// The item was withdrawn.
    Withdrawn(WithdrawnItem),
}

/// An item that was withdrawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WithdrawnItem {
    /// The item's number, which is never used again.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Always true. This field distinguishes a withdrawn item from an existing item.
    pub withdrawn: bool,
}

impl From<&v2::ChangedItem> for ChangedItem {
    fn from(changed: &v2::ChangedItem) -> Self {
        match &changed.details {
            Some(details) => Self::Live(Box::new(details.into())),
            None => Self::Withdrawn(WithdrawnItem { item_number: changed.cursor.item_number, withdrawn: true }),
        }
    }
}
