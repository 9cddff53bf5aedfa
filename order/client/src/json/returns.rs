//! The request and response bodies of `/v1/orders/{id}/returns` and `/v1/orders/{id}/cancel`.

use catalog_model::{Action, OrderId, Outcome};
use http_api::selling;

use super::{Problem, Success, bodies::frozen, orders::without_state};

/// Parses and validates the body of `POST /v1/orders/{id}/returns`: `{"lines"?: [{"item_number", "quantity"}],
/// "restock"?}`. A request without lines, or without a body, returns all remaining units of the order.
///
/// # Errors
/// 415 for a wrong content type, 413 for a body that is too large, 400 for a malformed body, 422 for a value that is
/// out of range.
pub fn parse_return(order: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_return(order, content_type, body).and_then(frozen)
}

/// Builds the response to a return: 200 with the updated order.
///
/// # Errors
/// A problem with status 404, 409 or 422 if the return was refused.
pub fn returned(outcome: &Outcome) -> Result<Success, Problem> {
    selling::return_of(&outcome.clone().into()).map(|order| Success::ok(&without_state(order)))
}

/// Builds the response to a cancellation: 200 with `{"id", "cancelled": true, "order"}`. `order` is the updated order,
/// or null if no order had been placed.
///
/// # Errors
/// A problem with status 422 if the cancellation was refused.
pub fn cancelled(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    let mut cancelled = selling::cancellation_of(id, &outcome.clone().into())?;
    cancelled.order = cancelled.order.map(without_state);
    Ok(Success::ok(&cancelled))
}

#[cfg(test)]
mod tests;
