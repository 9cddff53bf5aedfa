//! The document of a warning.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// Something that may have put units on sale which are not there, or have hidden some that are.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockWarning {
    /// `count-unclear`, `cancellation-unclear`, `delivery-unclear` or `price-unclear`, which `strict_stock` refuses.
    /// Or `return-unclear`, `loss-unclear`, `counted-since`, `count-needed`, `withdrawn-committed` or `shipped-ahead`.
    /// For a channel's order also `units-kept`, `over-shipped`, `shipped-lowered`, `location-changed`, `parcel-unclear`,
    /// `became-kit` or `parts-changed`.
    pub code: String,
    /// What was presumed, and how to correct it.
    pub detail: String,
    /// The item, in `shipped-ahead`, `loss-unclear`, `count-needed` and warnings with a `time`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// With `time`, and in `loss-unclear` and `count-needed`: how many units it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub quantity: Option<u64>,
    /// When it arose. Only a warning that is stored with its order has this.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub time: Option<String>,
    /// The `id` of the reported line that it is about, or else its position, from "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
    /// The location whose shelf it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::LocationCode)]
    pub location: Option<String>,
}

impl StockWarning {
    /// A warning without the optional fields.
    pub fn new(code: &str, detail: String) -> Self {
        Self { code: code.to_owned(), detail, ..Self::default() }
    }
}
