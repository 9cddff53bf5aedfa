//! Documents of orders, returns and cancellations.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{
    BasketLine, Fulfilment, Integer, Options, ReportedOrder, Shipment, StockWarning, UnitsAt, UnitsToShip, schema,
};
use crate::object::{objects, optional_objects};

/// An order to place.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewOrder {
    /// One item may stand on several lines. Its stock and its limit are checked on their sum.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Vec<NewLine>,
    /// Your id for the customer. Limits count by it, and compare it exactly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub customer: Option<String>,
    /// Kept with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::BuyerText>)]
    pub note: Option<String>,
    /// The locations that may give the units, in order of preference. By default those that sell always, by priority.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<schema::LocationCode>>, min_items = 1, max_items = 100)]
    pub locations: Option<Vec<String>>,
    /// If false, all lines must come from one location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub split: Option<bool>,
    /// If true, the units leave at once, as at a till, and are not left to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub shipped: Option<bool>,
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

/// A line of a new order or hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLine {
    /// The item's number. Give either this or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// How many units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: Integer,
    /// If the item costs more, nothing is sold. If it costs less, it is sold for less.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub max_unit_cost: Option<Integer>,
    /// The price to charge in place of the item's, as with a coupon. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub unit_cost: Option<Integer>,
    /// Your id for the line, unique in the order. The default is its position, from "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub id: Option<String>,
    /// The price of all its units, in place of `unit_cost`. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub total: Option<Integer>,
}

/// An order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Order {
    /// Its id.
    #[schema(format = "uuid")]
    pub id: String,
    /// The units that leave the stock, each at a whole price, sorted by item number. With a `basket`, or if it is
    /// `reported`, an item can stand on several. Only an order that is `reported` can have none.
    #[schema(max_items = 300)]
    pub lines: Vec<OrderLine>,
    /// The price of all lines.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// The revision at which it was made.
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
    /// The units that were returned, if any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(min_items = 1, max_items = 300)]
    pub returned: Vec<UnitsOfItem>,
    /// What has become of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = OrderState, required = true)]
    pub state: Option<OrderState>,
    /// True if its `customer`, its `note` and the titles of its reported lines were erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub erased: Option<bool>,
    /// The currency in whose minor units its prices are. Absent until the shop has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// How much was shipped, if the shop or the order has shipments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fulfilment: Option<Fulfilment>,
    /// With `fulfilment`: the units that were shipped, also if they came back.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipped: Option<Vec<UnitsOfItem>>,
    /// With `fulfilment`: the units that are left to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub to_ship: Option<Vec<UnitsToShip>>,
    /// The last 20 references of its shipments.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<String>,
    /// Your own number for the order. Orders can be found by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Reference)]
    pub reference: Option<String>,
    /// Its last 100 shipments, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shipments: Vec<Shipment>,
    /// The sales channel that it comes from. Orders, the journal and sales can be filtered by it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// If its channel reports it: the newest version. `lines` then has those of its lines that have an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reported: Option<Box<ReportedOrder>>,
    /// What the store had to presume. Those with a `time` are stored with the order, oldest first. The others are only
    /// in the response to the write that caused them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// The lines of the request, if that had an `id`, a `total`, a `discount`, an item at several prices, or a kit.
    /// A channel's order also has its `kept` lines here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 200)]
    pub basket: Vec<BasketLine>,
    /// The amount that was taken off, if it is above 0. `total` and all lines are without it already.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// What its returns and its cancellation were worth. Present if it has a basket, a return or a refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub returned_total: Option<u64>,
    /// With `returned_total`: the money that was paid back without goods.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// Those of `to_ship` that are not on their shelf, once older orders have theirs. Never in the response to a write.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<UnitsToShip>,
    /// Those of `shipped` that needed no shipping, such as postage. They count towards `fulfilment` only if the order
    /// has no other units. Absent in orders from below level 11.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_shipping: Vec<UnitsOfItem>,
}

/// A line of an order or hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderLine {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// Its title at the time.
    pub title: String,
    /// How many units.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The price of one unit at the time.
    #[schema(value_type = schema::Number)]
    pub unit_cost: u64,
    /// Its SKU at the time, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// Its options at the time, if it had any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// Where its units come from. Absent if it is from before the shop had locations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub from: Vec<UnitsAt>,
    /// The price that the item had, if the line was given its own `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// The `id` of its line in `basket`, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
}

/// A page of orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderPage {
    /// In the requested order. With a filter there may be none although `next` is not null.
    #[schema(max_items = 1000)]
    pub orders: Vec<Order>,
    /// The `after` of the next page; null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// Units of one item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnitsOfItem {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// How many units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
}

/// Units to return.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReturn {
    /// The default is all that is left of the order.
    #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Option<Vec<ReturnLine>>,
    /// Whether the units can be sold again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub restock: Option<bool>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// Where shipped units go. By default where they came from. Unshipped ones stay where they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// Takes only units that were not shipped. Otherwise shipped ones come first; send false to confirm that.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub unshipped: Option<bool>,
    /// Applies only if the quantities in the order's `returned` add up to this, so that a stale form returns nothing twice.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_returned: Option<Integer>,
    /// With `"restock": false`, for unshipped units at a location that owes units: true if they were not found, false if
    /// they are damaged and leave the shelf. Without it they are presumed to be missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing: Option<bool>,
}

/// A line of a return, a shipment or a transfer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnLine {
    /// The item's number. Give either this or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The SKU that the item has in the order, or else the one that it has now.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// How many units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: Integer,
    /// Only in a return: the `id` of a line of the order's `basket`. Add an item only to name one part of a kit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub line: Option<String>,
}

/// Options of a cancellation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    /// Leaves an order that stands alone, and answers 409 `already-bought`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub unless_bought: Option<bool>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// Whether units that were shipped are back on the shelf. Without it they count as back, or with `strict_stock` it is refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restock_shipped: Option<bool>,
}

/// The result of a cancellation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Cancelled {
    /// The id of the order.
    #[schema(format = "uuid")]
    pub id: String,
    /// Always true.
    pub cancelled: bool,
    /// The order as it is now; null if none was placed.
    #[schema(required)]
    pub order: Option<Order>,
    /// The warnings of the order, and then what this request left open.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}

/// What has become of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OrderState {
    /// Nothing was returned.
    Placed,
    /// Some units were returned.
    PartlyReturned,
    /// All units were returned.
    Returned,
    /// It was cancelled.
    Cancelled,
}

impl std::fmt::Display for OrderState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}
