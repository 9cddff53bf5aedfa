//! Documents of orders, returns and cancellations.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{
    BasketLine, Fulfilment, Integer, Options, ReportedOrder, Shipment, StockWarning, UnitsAt, UnitsToShip, schema,
};
use crate::object::objects_or_empty;

/// A line of a new order or hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLine {
    /// The item's number. Give either `item_number` or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The number of units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: Integer,
    /// The highest unit price that you accept. If the item costs more, nothing is sold. If the item costs less, the
    /// lower price is charged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub max_unit_cost: Option<Integer>,
    /// The unit price to charge instead of the item's price, for example with a coupon. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub unit_cost: Option<Integer>,
    /// Your id for the line, unique within the order. The default is the line's position, starting at "1".
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub id: Option<String>,
    /// The price of all units of the line, instead of `unit_cost`. Needs the right `price`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub total: Option<Integer>,
}

/// An order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Order {
    /// The order's id.
    #[schema(format = "uuid")]
    pub id: String,
    /// The units that leave the stock, each row at a whole-number unit price, sorted by item number. An item can appear
    /// in several rows if the order has a `basket` or is `reported`. Only a `reported` order can have no rows.
    #[schema(max_items = 300)]
    pub lines: Vec<OrderLine>,
    /// The total price of all lines.
    #[schema(value_type = schema::Number)]
    pub total: u64,
    /// The revision at which the order was placed.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// When the order was placed, in UTC with millisecond precision.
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
    /// The units that were returned, if any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(min_items = 1, max_items = 300)]
    pub returned: Vec<UnitsOfItem>,
    /// Whether the order was returned or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = OrderState, required = true)]
    pub state: Option<OrderState>,
    /// True if the order's `customer`, `note` and the titles of its reported lines were erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub erased: Option<bool>,
    /// The currency of the prices, which are in its minor units. Absent if the shop had not set a currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// How much of the order was shipped. Present if the shop has shipments turned on, or the order has shipments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fulfilment: Option<Fulfilment>,
    /// Present with `fulfilment`: the units that were shipped, including units that were returned later.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipped: Option<Vec<UnitsOfItem>>,
    /// Present with `fulfilment`: the units that are left to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub to_ship: Option<Vec<UnitsToShip>>,
    /// The last 20 references (such as tracking numbers) of the order's shipments.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<String>,
    /// Your own order number. You can search for orders by this reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Reference)]
    pub reference: Option<String>,
    /// The order's last 100 shipments, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shipments: Vec<Shipment>,
    /// The sales channel that the order comes from. Orders, the journal and sales can be filtered by channel.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// For an order that a sales channel reports: the latest reported version. The order's `lines` then contain only
    /// the reported lines that match an item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reported: Option<Box<ReportedOrder>>,
    /// Assumptions that the store had to make about the order. Warnings with a `time` are stored with the order, oldest
    /// first. Warnings without a `time` appear only in the response to the write that caused them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
    /// The lines as they were requested. Present if the request had a line `id`, a line `total`, a `discount`, one item
    /// at several prices, a kit or a fee. For a channel's order, the basket also includes the `kept` lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 200)]
    pub basket: Vec<BasketLine>,
    /// The discount, which has already been subtracted from `total` and from the lines. Absent if it is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub discount: Option<u64>,
    /// The value of all units that were returned or cancelled. Present if the order has a basket, a return or a refund.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub returned_total: Option<u64>,
    /// Only in the response to a return: what its units are worth, which is the amount to pay back. A retry gets the
    /// same amount. Absent until the upgrade from release 1.5.0 is finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub return_amount: Option<u64>,
    /// Present with `returned_total`: the amount that was refunded without a return of goods.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// The units in `to_ship` that are not on the shelf yet. Older orders get units first. Never present in the
    /// response to a write.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<UnitsToShip>,
    /// The units in `shipped` that needed no shipping, such as postage. They count towards `fulfilment` only if the
    /// order has no other units. Absent in orders placed below feature level 11.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_shipping: Vec<UnitsOfItem>,
}

/// A line of an order or hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderLine {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's title when the order or hold was made.
    pub title: String,
    /// The number of units.
    #[schema(value_type = schema::Number)]
    pub quantity: u64,
    /// The price of one unit when the order or hold was made.
    #[schema(value_type = schema::Number)]
    pub unit_cost: u64,
    /// The item's SKU when the order or hold was made, if the item had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The item's options when the order or hold was made, if the item had any.
    #[serde(default, skip_serializing_if = "Options::is_empty")]
    #[schema(value_type = schema::Options)]
    pub options: Options,
    /// The locations that supply the line's units. Absent if the order or hold predates the shop's locations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub from: Vec<UnitsAt>,
    /// The item's regular price, if the line was given its own `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// The `id` of the corresponding line in `basket`, if there is a basket.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
}

/// A page of orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderPage {
    /// The orders, sorted as requested. With a filter, the list may be empty even though `next` is not null.
    #[schema(max_items = 1000)]
    pub orders: Vec<Order>,
    /// The value to send as `after` to get the next page. Null on the last page.
    #[schema(required)]
    pub next: Option<String>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// Units of one item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UnitsOfItem {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The number of units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
}

/// A request to return units of an order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReturn {
    /// The units to return. The default is all units of the order that have not been returned yet.
    #[serde(default, deserialize_with = "objects_or_empty", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100, nullable = false)]
    pub lines: Option<Vec<ReturnLine>>,
    /// Whether the returned units are added to the stock. If omitted, they are, unless a count has found a surplus
    /// since they were shipped. The field is then required: send false if that count included them, or if nobody knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restock: Option<bool>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// The location that receives returned units that had been shipped. The default is the location that shipped them.
    /// Unshipped units stay at their location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// If true, only units that have not been shipped are returned. If false, shipped units are returned first.
    /// Required if the return could mean either.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unshipped: Option<bool>,
    /// Applies the return only if the order's `returned` quantities add up to this number. This prevents an outdated
    /// form from returning units twice.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_returned: Option<Integer>,
    /// With `"restock": false`, for unshipped units at a location that owes units: true if the units were not found,
    /// and false if they are damaged and must be removed from the shelf. Required if both are possible.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing: Option<bool>,
}

/// A line of a return, a shipment or a transfer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnLine {
    /// The item's number. Give either `item_number` or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU as recorded in the order or, failing that, the item's current SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The number of units.
    #[schema(value_type = schema::Quantity)]
    pub quantity: Integer,
    /// The `id` of a line in the order's `basket`. Allowed only in a return. Add `item_number` or `sku` only to return
    /// a single part of a kit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub line: Option<String>,
}

/// Options for cancelling an order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    /// If true, an order that has already been placed is not cancelled, and the request gets 409 `already-bought`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub unless_bought: Option<bool>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// Whether the order's shipped units are back on the shelf. Required if the shop has shipments and units were
    /// shipped. Also required if a count has found a surplus since they left: send false if that count included them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restock_shipped: Option<bool>,
}

/// The result of a cancellation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Cancelled {
    /// The id of the order.
    #[schema(format = "uuid")]
    pub id: String,
    /// Always true, because a failed cancellation returns an error instead.
    pub cancelled: bool,
    /// The order after the cancellation. Null if no order had been placed with this id.
    #[schema(required)]
    pub order: Option<Order>,
    /// The order's stored warnings, followed by the assumptions that the store made for this request.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}

/// Whether an order was returned, in part or in full, or cancelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OrderState {
    /// The order was placed, and no units were returned.
    Placed,
    /// Some units were returned.
    PartlyReturned,
    /// All units were returned.
    Returned,
    /// The order was cancelled.
    Cancelled,
}

impl std::fmt::Display for OrderState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}
