//! Documents of `/v1/holds`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BasketLine, Integer, OrderLine, UnitsToShip, schema};

/// A request to change when a hold ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldChange {
    /// The hold ends this many seconds from now.
    #[schema(value_type = u32, minimum = 1, maximum = 86400)]
    pub seconds: Integer,
}

/// Options for buying a hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldPurchase {
    /// If true, the units count as shipped immediately, as in a sale at a till.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shipped: Option<bool>,
    /// With `shipped`: the locations at which the units are handed over, in order of preference. Required if the hold
    /// names none, and an item is on the shelves of several locations that sell always.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
}

/// A reservation of units for a customer, or the customer's entry in the waiting list for those units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Hold {
    /// The hold's id. If the hold is bought, the order has the same id.
    #[schema(format = "uuid")]
    pub id: String,
    /// The held units, each row at a whole-number unit price, sorted by item number. If the hold has a `basket`, an
    /// item can appear in several rows.
    #[schema(min_items = 1, max_items = 300)]
    pub lines: Vec<OrderLine>,
    /// The total price of all lines.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// The seconds until the hold expires. The hold ends within about two seconds after this reaches 0. Always 0 for a
    /// waiting-list entry.
    #[schema(maximum = 86402)]
    pub seconds_left: u64,
    /// The revision at which the hold was made. For a hold from a waiting list, the revision at which it got its units.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// When the hold was made, in UTC with millisecond precision.
    #[schema(format = DateTime)]
    pub time: String,
    /// Your id for the customer. Limits per customer are counted by this id, which is compared exactly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::BuyerText)]
    pub customer: Option<String>,
    /// A free-text note that is stored with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::BuyerText)]
    pub note: Option<String>,
    /// The current state of the hold or waiting-list entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = HoldState)]
    pub state: Option<HoldState>,
    /// The position of an entry in its waiting list, where 1 is next. Absent until the entry has a `ticket`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub position: Option<u64>,
    /// The entry's fixed number in the waiting list, to compare with the list's `called`. Entries that join before the
    /// sale opens get their tickets in the draw. The ticket is kept when the entry becomes a hold.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub ticket: Option<u64>,
    /// The currency of the prices, which are in its minor units. Absent if the shop had not set a currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// Your own order number. You can search for orders by this reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Reference)]
    pub reference: Option<String>,
    /// The sales channel that the order comes from. Orders, the journal and sales can be filtered by channel.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// The lines as they were requested. Present if the request had a line `id`, a line `total`, a `discount`, one item
    /// at several prices, a kit or a fee.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub basket: Vec<BasketLine>,
    /// The discount, which has already been subtracted from `total` and from the lines. Absent if it is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// The name of the token that made the hold. Shown only to clients with the right `read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
    /// The held units that are not on the shelf, so that the order would wait for them if the hold were bought now.
    /// Never present in the response to a write.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<UnitsToShip>,
}

/// The state of a hold (`held`, `ended`) or of a waiting-list entry. An entry is `waiting`, or has ended without units
/// (`sold-out`, `timed-out`, `withdrawn`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HoldState {
    /// The units are reserved.
    Held,
    /// The hold has expired, and its units are free again.
    Ended,
    /// The entry is in the waiting list, and has no units yet.
    Waiting,
    /// The waiting-list entry ended because it wanted more units than were available and held in total.
    SoldOut,
    /// The waiting-list entry ended because its `wait_seconds` ran out.
    TimedOut,
    /// The waiting-list entry ended because its item was withdrawn.
    Withdrawn,
}

impl std::fmt::Display for HoldState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

/// A page of holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HoldPage {
    /// The holds, sorted by id.
    #[schema(max_items = 1000)]
    pub holds: Vec<Hold>,
    /// The value to send as `after` to get the next page. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}
