//! The data of the events of `/v1/watch`.

use serde::{Deserialize, Serialize};
use utoipa::{PartialSchema, ToSchema};

use super::schema;

/// The changes of one revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchChange {
    /// The revision.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// At most one for each item.
    #[schema(inline, min_items = 1)]
    pub changes: Vec<Change>,
}

/// An item that was added or changed, as it is now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemPut {
    /// The kind of change.
    #[schema(schema_with = PutTag::schema)]
    pub r#type: PutTag,
    /// Its number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its title.
    #[schema(value_type = schema::Title)]
    pub title: String,
    /// Its topic.
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The price of one unit.
    #[schema(value_type = schema::Number)]
    pub cost: u64,
    /// Units that can be bought now.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The revision of its last change.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// The second half of its `ETag`.
    #[schema(format = Int64)]
    pub n: u32,
}

/// An item that was withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemWithdrawn {
    /// The kind of change.
    #[schema(schema_with = WithdrawnTag::schema)]
    pub r#type: WithdrawnTag,
    /// Its number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its last topic.
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The number of the change within its revision.
    #[schema(format = Int64)]
    pub n: u32,
}

/// Nothing else has changed up to a revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchBookmark {
    /// The revision.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The client's position is no longer kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WatchCompacted {
    /// The oldest revision that is kept.
    #[schema(value_type = schema::Revision)]
    pub oldest: u64,
}

/// A change of an item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
// With `tag`, the variants would have no schemas of their own, and generated clients no names for them.
#[serde(untagged)]
pub enum Change {
    /// Added or changed.
    Put(ItemPut),
    /// Withdrawn.
    Withdrawn(ItemWithdrawn),
}

/// Always `put`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PutTag {
    /// The only value.
    Put,
}

/// Always `withdrawn`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WithdrawnTag {
    /// The only value.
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
