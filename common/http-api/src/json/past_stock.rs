//! Documents of `/v1/stock`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Options, schema};

/// A page of the stock at the end of a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StockReport {
    /// The day of the report.
    #[schema(format = Date)]
    pub day: String,
    /// The time zone in which the day ends.
    pub zone: String,
    /// The end of the day. The report includes all changes before this time.
    #[schema(format = DateTime)]
    pub time: String,
    /// A row for each item and location that had units on the shelf or committed, and at least one for each untracked
    /// item. Sorted by item and location. Kits have no rows.
    pub rows: Vec<ShelfRow>,
    /// The `after` of the next page, or null if this page is the last. A page can be empty although others follow.
    #[schema(required)]
    pub next: Option<String>,
    /// How much of the changes since that day the store has read, in percent. Pages are empty until it is 100.
    #[schema(maximum = 100)]
    pub percent: u8,
    /// Whether the day ended before the store reached level 11, so that all rows are estimates and some may be missing.
    pub incomplete: bool,
    /// The currency of the prices, which are in its minor units. Absent if the shop has not set a currency, and while
    /// `percent` is below 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// The stock of one item at one location, at the end of a day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShelfRow {
    /// The number of the item, which may have been withdrawn since.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's most recent title. Absent if the item was withdrawn below level 7.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub title: Option<String>,
    /// The item's most recent SKU, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The item's options, if it has any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// The code of the location, which may have been removed since.
    #[schema(value_type = schema::LocationCode)]
    pub location: String,
    /// The units that were physically there, including those that waited for their shipment.
    pub on_shelf: u64,
    /// The units that were sold and not yet shipped.
    pub committed: u64,
    /// The item's list price at the end of the day. Absent if the item was withdrawn below level 7.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub unit_cost: Option<u64>,
    /// Present if the figures are only what the store knows, with the reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Incompleteness)]
    pub incomplete: Option<Incompleteness>,
}

/// Why past stock is incomplete. `before-level-11`: the journal did not record shelves yet. `untracked`: the item is
/// untracked, or has been since that day. `negative`: sales that were reported later took more than the shelf had.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Incompleteness {
    /// The day ended before the store reached level 11.
    #[serde(rename = "before-level-11")]
    BeforeLevel11,
    /// The item is untracked, or has been since that day.
    Untracked,
    /// Sales that were reported later took more units than the shelf had on record.
    Negative,
}
