//! The bodies of orders.

use catalog_model::{Action, FullOrder, Line, Order, Outcome, Revision, v2::OrderDetails};
use http_api::{
    json::{self, to_vec},
    selling,
};

use super::{Problem, Success, bad_request, bodies::frozen};

/// Reads and checks the body of `POST /v1/orders`: `{"lines": [{"item_number", "quantity", "max_unit_cost"?}], "customer"?,
/// "note"?}`.
///
/// # Errors
/// 415 or 413 by content type and length, 400 when it has another shape, 422 when a value is out of its range.
pub fn parse_purchase(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_purchase(content_type, body).and_then(frozen)
}

/// As [`parse_purchase`], for servers that sell at any price and to anybody: `{"lines": [{"item_number", "quantity"}]}`.
///
/// # Errors
/// As [`parse_purchase`], and 400 when the order has more than that.
pub fn parse_order(content_type: Option<&str>, body: &[u8]) -> Result<Vec<Line>, Problem> {
    parse_purchase(content_type, body).and_then(plain_lines)
}

/// The body of an order: `{"id", "lines": [{"item_number", "title", "quantity", "unit_cost"}], "total", "revision",
/// "time"}`, the time in UTC with milliseconds.
pub fn order_json(order: &Order) -> Vec<u8> {
    full_order_json(&order.clone().into())
}

/// As [`order_json`], and `customer`, `note` and `returned`: `[{"item_number", "quantity"}]`, where there are any.
pub fn full_order_json(order: &FullOrder) -> Vec<u8> {
    to_vec(&without_state((&OrderDetails::from(order.clone())).into()))
}

/// The body of a page of orders read at `revision`: `{"orders": […], "next": "<revision>.<n>" or null, "revision"}`.
/// `more`: whether there are orders after these.
pub fn orders_json(orders: &[Order], more: bool, revision: Revision) -> Vec<u8> {
    full_orders_json(&orders.iter().cloned().map(Into::into).collect::<Vec<_>>(), more, revision)
}

/// As [`orders_json`], with orders as in [`full_order_json`].
pub fn full_orders_json(orders: &[FullOrder], more: bool, revision: Revision) -> Vec<u8> {
    let mut page = selling::order_page(&orders.iter().cloned().map(Into::into).collect::<Vec<_>>(), more, revision);
    page.orders = page.orders.into_iter().map(without_state).collect();
    to_vec(&page)
}

/// The order that an outcome holds, or why there is none.
///
/// # Errors
/// 409 or 404 for what the catalogue says, 422 for a key that cannot be used.
pub fn order_of(outcome: &Outcome) -> Result<&Order, Problem> {
    match outcome {
        Outcome::Placed(order) => Ok(order),
        Outcome::Bought(full) | Outcome::Returned(full) => Ok(&full.order),
        refusal => Err(selling::refusal(&refusal.clone().into())),
    }
}

/// The answer to an order, or to the purchase of a hold: 201 with the order.
///
/// # Errors
/// As [`order_of`].
pub fn bought(outcome: &Outcome) -> Result<Success, Problem> {
    let order = without_state(selling::order_of(&outcome.clone().into())?);
    Ok(Success::created(&order, format!("/v1/orders/{}", order.id)))
}

/// The lines of an order that has nothing else.
pub(super) fn plain_lines(action: Action) -> Result<Vec<Line>, Problem> {
    match action {
        Action::PlaceOrder { lines } => Ok(lines),
        _ => Err(bad_request("max_unit_cost, customer and note cannot be used here: leave them out".to_owned())),
    }
}

/// The frozen types cannot tell a cancellation from a return, nor what was paid back.
pub(super) fn without_state(order: json::Order) -> json::Order {
    json::Order { state: None, returned_total: None, refunded: None, ..order }
}
