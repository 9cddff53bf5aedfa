//! The document of `/v1/items/{n}/waiting-list`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// The progress of an item's waiting list. The response is the same for all customers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WaitingList {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Whether the sale is scheduled, drawing tickets, or open.
    pub state: SaleState,
    /// When the sale will open.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opens_at: Option<String>,
    /// When the sale was last opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opened_at: Option<String>,
    /// The number of entries that are still waiting.
    pub waiting: u64,
    /// No entry whose `ticket` is at most this number is still waiting.
    pub called: u64,
    /// No entry that wants more units than this number is still waiting.
    pub max_quantity: u64,
    /// The total number of entries that have ever joined the list.
    pub joined: u64,
    /// The number of entries that became holds.
    pub served: u64,
    /// The number of entries that ended as `sold-out`.
    pub sold_out: u64,
    /// True while the item is not on sale. While paused, the sale does not open, and no entry is served or ends as
    /// `sold-out`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub paused: Option<bool>,
}

/// The state of a sale: `scheduled` before it opens, `drawing` while customers who joined early get their tickets in
/// random order, and otherwise `open`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SaleState {
    /// The sale has not opened yet.
    Scheduled,
    /// The sale has opened, but some customers who joined the waiting list early have no ticket yet.
    Drawing,
    /// The sale is open, and every waiting-list entry has a ticket.
    Open,
}

impl std::fmt::Display for SaleState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}
