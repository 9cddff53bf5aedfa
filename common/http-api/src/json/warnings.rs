//! The JSON form of a warning about stock.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// A warning that a request may have put absent units on sale, or have kept existing units off sale.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockWarning {
    /// The stable code of the warning. It is `counted-since`, `shipped-ahead` or `not-restocked`. For a channel's order
    /// also `units-kept`, `over-shipped`, `shipped-lowered`, `location-changed`, `parcel-unclear`, `became-kit` or
    /// `parts-changed`. Until the upgrade from release 1.5.0 is finished, also `count-unclear`, `cancellation-unclear`,
    /// `delivery-unclear`, `price-unclear`, `return-unclear`, `loss-unclear`, `count-needed` or `withdrawn-committed`.
    pub code: String,
    /// What the store has assumed, and how to correct the stock if the assumption is wrong.
    pub detail: String,
    /// The number of the item that the warning is about. `cancellation-unclear` is about the whole order, and has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// How many units of the item the warning is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub quantity: Option<u64>,
    /// When the warning arose. Only a warning that is stored with its order has a time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub time: Option<String>,
    /// The `id` of the reported order line that the warning is about, or else the line's position, from "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
    /// The code of the location whose stock the warning is about.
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
