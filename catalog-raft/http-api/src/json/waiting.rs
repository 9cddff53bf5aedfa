//! The document of `/v1/items/{n}/waiting-list`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;

/// How far the waiting list of an item has come. It is the same for all customers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WaitingList {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// How far the sale is.
    pub state: SaleState,
    /// When the sale will open.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opens_at: Option<String>,
    /// When it was last opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opened_at: Option<String>,
    /// The places that wait.
    pub waiting: u64,
    /// No `ticket` up to this one waits any more.
    pub called: u64,
    /// No place for more units than this waits any more.
    pub max_quantity: u64,
    /// The places that ever joined.
    pub joined: u64,
    /// Those that became holds.
    pub served: u64,
    /// Those that ended as `sold-out`.
    pub sold_out: u64,
    /// True while the item is not on sale. Then the opening waits, and no place is served or sold out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub paused: Option<bool>,
}

/// `scheduled` before the opening, `drawing` while early places get their tickets, and otherwise `open`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SaleState {
    /// Nothing is sold yet.
    Scheduled,
    /// Some early places have no ticket yet.
    Drawing,
    /// Every place has a ticket.
    Open,
}

impl std::fmt::Display for SaleState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}
