//! Documents of `/v1/items:changes`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Item, schema};

/// A page of changed items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChangePage {
    /// In the order of their last change.
    #[schema(max_items = 1000)]
    pub items: Vec<ChangedItem>,
    /// The `after` of the next request. The last page has it too.
    pub next: String,
    /// Whether there is more to read now.
    pub more: bool,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// An item as it is now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(untagged)]
pub enum ChangedItem {
    /// It exists, on sale or not.
    Live(Box<Item>),
    /// It was withdrawn.
    Withdrawn(WithdrawnItem),
}

/// An item that was withdrawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WithdrawnItem {
    /// Its number, which is never used again.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Always true.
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
