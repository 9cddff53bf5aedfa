//! The document of `/v1/items:summary`.

use catalog_model::{Revision, v2};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// How many items match.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ItemSummary {
    /// In all.
    pub total: u64,
    /// The 1,000 topics with the most of them, sorted by name.
    #[schema(max_items = 1000)]
    pub topics: Vec<TopicCount>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// How many items of one topic match.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TopicCount {
    /// The topic.
    #[schema(value_type = schema::Topic)]
    pub topic: String,
    /// The number.
    pub total: u64,
}

impl ItemSummary {
    pub(crate) fn new(summary: &v2::ItemSummary, revision: Revision) -> Self {
        let topics = summary.topics.iter().map(|(topic, total)| TopicCount { topic: topic.to_string(), total: *total });
        Self { total: summary.total, topics: topics.collect(), revision }
    }
}
