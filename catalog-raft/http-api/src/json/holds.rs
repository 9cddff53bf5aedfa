//! Documents of `/v1/holds`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BasketLine, Integer, NewLine, OrderLine, schema};
use crate::object::objects;

/// Units to hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewHold {
    /// One item may stand on several lines. Its stock and its limit are checked on their sum.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Vec<NewLine>,
    /// How long the hold lasts.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 86400, default = 600)]
    pub seconds: Option<Integer>,
    /// Your id for the customer. Limits count by it, and compare it exactly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub customer: Option<String>,
    /// Kept with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub note: Option<String>,
    /// The id or key of a hold to release in the same step. It stays if the new hold is refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Key>)]
    pub replaces: Option<String>,
    /// How long the hold can still be bought after it has ended. The default is three days.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 0, maximum = 259200)]
    pub grace_seconds: Option<Integer>,
    /// Joins the waiting list if the units cannot be held now. Needs one line and a `customer`, and no `replaces`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<bool>,
    /// With `wait`: how long a hold from the list lasts unless it is extended. The default is 60.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 86400)]
    pub claim_seconds: Option<Integer>,
    /// With `wait`: the place ends this long after joining. By default it has no time limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 2592000)]
    pub wait_seconds: Option<Integer>,
    /// The locations that may give the units, in order of preference. By default those that sell always, by priority.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// If false, all lines must come from one location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub split: Option<bool>,
    /// Your own number for the order. Orders can be found by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reference>)]
    pub reference: Option<String>,
    /// The sales channel that it comes from. Orders, the journal and sales can be filtered by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Channel>)]
    pub channel: Option<String>,
    /// An amount off the whole order, which is spread over its lines in proportion. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub discount: Option<Integer>,
}

/// An extension of a hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldChange {
    /// The hold ends this long from now.
    #[schema(value_type = u32, minimum = 1, maximum = 86400)]
    pub seconds: Integer,
}

/// Options for buying a hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldPurchase {
    /// If true, the units leave at once, as at a till, and are not left to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shipped: Option<bool>,
}

/// Units that are kept for a customer, or a place in the waiting list for them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Hold {
    /// Its id, and that of the order that it may become.
    #[schema(format = "uuid")]
    pub id: String,
    /// The units, each at a whole price, sorted by item number. With a `basket`, an item can stand on several.
    #[schema(min_items = 1, max_items = 300)]
    pub lines: Vec<OrderLine>,
    /// The price of all lines.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// 0 when its time is over. It ends within about two seconds of that. Always 0 for a place.
    #[schema(maximum = 86402)]
    pub seconds_left: u64,
    /// The revision at which it was made. For a hold from a waiting list, that of its turn.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// When it was made: UTC, to the millisecond.
    #[schema(format = DateTime)]
    pub time: String,
    /// Your id for the customer. Limits count by it, and compare it exactly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::BuyerText)]
    pub customer: Option<String>,
    /// Kept with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::BuyerText)]
    pub note: Option<String>,
    /// What has become of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = HoldState)]
    pub state: Option<HoldState>,
    /// Of a waiting place: 1 is next. Absent until the place is drawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub position: Option<u64>,
    /// Its fixed number in the list, to compare with `called`. Absent until the place is drawn. It stays on the hold.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub ticket: Option<u64>,
    /// The currency in whose minor units its prices are. Absent until the shop has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// Your own number for the order. Orders can be found by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Reference)]
    pub reference: Option<String>,
    /// The sales channel that it comes from. Orders, the journal and sales can be filtered by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// The lines of the request, if that had an `id`, a `total`, a `discount`, an item at several prices, or a kit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 100)]
    pub basket: Vec<BasketLine>,
    /// The amount that was taken off, if it is above 0. `total` and all lines are without it already.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// The name of the token that made it. Only the right `read` sees it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
}

/// `held` and `ended` are holds. `waiting` is a place in a waiting list, and the others are places that got no units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HoldState {
    /// The units are kept.
    Held,
    /// The hold's time is over, and its units are free.
    Ended,
    /// Its turn has not come.
    Waiting,
    /// It wanted more than was available and held.
    SoldOut,
    /// Its `wait_seconds` are over.
    TimedOut,
    /// Its item was withdrawn.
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
    /// Sorted by id.
    #[schema(max_items = 1000)]
    pub holds: Vec<Hold>,
    /// The `after` of the next page; null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}
