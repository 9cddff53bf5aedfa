//! The data of the events of `/v1/watch`.

use serde::{Deserialize, Serialize};
use utoipa::{PartialSchema, ToSchema};

use super::schema;

/// The changes of items in one revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchChange {
    /// The revision in which the items changed.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The changes, at most one for each item.
    #[schema(inline, min_items = 1)]
    pub changes: Vec<Change>,
}

/// The new state of an item that was added or changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemPut {
    /// The kind of change.
    #[schema(schema_with = PutTag::schema)]
    pub r#type: PutTag,
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's title.
    #[schema(value_type = schema::Title)]
    pub title: String,
    /// The item's topic (category).
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The price of one unit.
    #[schema(value_type = schema::Number)]
    pub cost: u64,
    /// Units that can be bought now.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The revision of the item's last change.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The number of the change within its revision. The item's `ETag` is `"<revision>.<n>"`.
    #[schema(format = Int64)]
    pub n: u32,
}

/// An item that was withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemWithdrawn {
    /// The kind of change.
    #[schema(schema_with = WithdrawnTag::schema)]
    pub r#type: WithdrawnTag,
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The topic that the item had when it was withdrawn.
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The number of the change within its revision.
    #[schema(format = Int64)]
    pub n: u32,
}

/// Confirms that the stream has sent all changes up to a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchBookmark {
    /// The stream has sent all changes up to this revision.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The store no longer keeps the changes after the client's position, so the client must reload the items.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchCompacted {
    /// The oldest revision from which a watch can still start.
    #[schema(value_type = schema::Revision)]
    pub oldest: u64,
}

/// A change of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
// With `#[serde(tag)]`, the variants would have no schemas of their own, so generated clients would have no names for
// them.
#[serde(untagged)]
pub enum Change {
    /// An item was added or changed.
    Put(ItemPut),
    /// An item was withdrawn.
    Withdrawn(ItemWithdrawn),
}

/// The `type` of a change that adds or updates an item. Always `put`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PutTag {
    /// Serialized as `put`.
    Put,
}

/// The `type` of a change that withdraws an item. Always `withdrawn`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WithdrawnTag {
    /// Serialized as `withdrawn`.
    Withdrawn,
}

impl From<&catalog_model::Change> for Change {
    fn from(change: &catalog_model::Change) -> Self {
        match change {
            catalog_model::Change::Put { item, .. } => {
                let super::Item { item_number, title, topic, cost, quantity, revision, .. } = item.into();
                let n = item.version.n;
                Self::Put(ItemPut { r#type: PutTag::Put, item_number, title, topic, cost, quantity, revision, n })
            }
            catalog_model::Change::Withdrawn { item_number, topic, version } => Self::Withdrawn(ItemWithdrawn {
                r#type: WithdrawnTag::Withdrawn,
                item_number: *item_number,
                topic: (**topic).to_owned(),
                n: version.n,
            }),
        }
    }
}
