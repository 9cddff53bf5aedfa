//! The document of `/v1/items:summary`.

use catalog_model::{Revision, v2};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// The number of items that match the request's filters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemSummary {
    /// The total number of matching items.
    pub total: u64,
    /// The 1,000 topics with the most matching items, sorted by name.
    #[schema(max_items = 1000)]
    pub topics: Vec<TopicCount>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The number of matching items in one topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TopicCount {
    /// The name of the topic (category).
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The number of matching items in the topic.
    pub total: u64,
}

impl ItemSummary {
    pub(crate) fn new(summary: &v2::ItemSummary, revision: Revision) -> Self {
        let topics = summary.topics.iter().map(|(topic, total)| TopicCount { topic: topic.to_string(), total: *total });
        Self { total: summary.total, topics: topics.collect(), revision }
    }
}
