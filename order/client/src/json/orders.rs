//! The request and response bodies of `/v1/orders`.

use catalog_model::{Action, FullOrder, Line, Order, Outcome, Revision, v2::OrderDetails};
use http_api::{
    json::{self, to_vec},
    selling,
};

use super::{Problem, Success, bad_request, bodies::frozen};

/// Parses and validates the body of `POST /v1/orders`: `{"lines": [{"item_number", "quantity", "max_unit_cost"?}],
/// "customer"?, "note"?}`.
///
/// # Errors
/// 415 for a wrong content type, 413 for a body that is too large, 400 for a malformed body, 422 for a value that is
/// out of range.
pub fn parse_purchase(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_purchase(content_type, body).and_then(frozen)
}

/// Parses the body of `POST /v1/orders` for servers that support no price limits, customers or notes: `{"lines":
/// [{"item_number", "quantity"}]}`.
///
/// # Errors
/// The errors of [`parse_purchase`], and 400 if the order has a price limit, a customer or a note.
pub fn parse_order(content_type: Option<&str>, body: &[u8]) -> Result<Vec<Line>, Problem> {
    parse_purchase(content_type, body).and_then(plain_lines)
}

/// Serializes an order as JSON: `{"id", "lines": [{"item_number", "title", "quantity", "unit_cost"}], "total",
/// "revision", "time"}`. The time is in UTC, with milliseconds.
pub fn order_json(order: &Order) -> Vec<u8> {
    full_order_json(&order.clone().into())
}

/// Serializes an order as [`order_json`] does, and adds `customer`, `note` and `returned` (`[{"item_number",
/// "quantity"}]`) if they are set.
pub fn full_order_json(order: &FullOrder) -> Vec<u8> {
    to_vec(&without_state((&OrderDetails::from(order.clone())).into()))
}

/// Serializes a page of orders that was read at `revision`: `{"orders": […], "next": "<revision>.<n>" or null,
/// "revision"}`. `more` is whether further orders follow this page.
pub fn orders_json(orders: &[Order], more: bool, revision: Revision) -> Vec<u8> {
    full_orders_json(&orders.iter().cloned().map(Into::into).collect::<Vec<_>>(), more, revision)
}

/// Serializes a page of orders as [`orders_json`] does, including each order's customer, note and returns.
pub fn full_orders_json(orders: &[FullOrder], more: bool, revision: Revision) -> Vec<u8> {
    let mut page = selling::order_page(&orders.iter().cloned().map(Into::into).collect::<Vec<_>>(), more, revision);
    page.orders = page.orders.into_iter().map(without_state).collect();
    to_vec(&page)
}

/// Extracts the order from a successful outcome.
///
/// # Errors
/// The problem for a refusal: 404 or 409 if the catalogue refused the order, 422 if the idempotency key cannot be used.
pub fn order_of(outcome: &Outcome) -> Result<&Order, Problem> {
    match outcome {
        Outcome::Placed(order) => Ok(order),
        Outcome::Bought(full) | Outcome::Returned(full) => Ok(&full.order),
        refusal => Err(selling::refusal(&refusal.clone().into())),
    }
}

/// Builds the response to placing an order or buying a hold: 201 with the order.
///
/// # Errors
/// The same errors as [`order_of`].
pub fn bought(outcome: &Outcome) -> Result<Success, Problem> {
    let order = without_state(selling::order_of(&outcome.clone().into())?);
    Ok(Success::created(&order, format!("/v1/orders/{}", order.id)))
}

/// Extracts the lines of an order. Fails with 400 if the order also has a price limit, a customer or a note.
pub(super) fn plain_lines(action: Action) -> Result<Vec<Line>, Problem> {
    match action {
        Action::PlaceOrder { lines } => Ok(lines),
        _ => Err(bad_request("max_unit_cost, customer and note cannot be used here: leave them out".to_owned())),
    }
}

/// Removes the JSON fields that the frozen v1 types cannot supply: they do not distinguish a cancellation from a
/// return, and record no refunded amounts.
pub(super) fn without_state(order: json::Order) -> json::Order {
    json::Order { state: None, returned_total: None, refunded: None, ..order }
}
