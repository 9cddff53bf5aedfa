//! The bodies of returns and cancellations: `/v1/orders/{id}/returns` and `/v1/orders/{id}/cancel`, in and out.

use catalog_model::{Action, OrderId, Outcome};
use http_api::selling;

use super::{Problem, Success, bodies::frozen, orders::without_state};

/// Reads and checks the body of `POST /v1/orders/{id}/returns`: `{"lines"?: [{"item_number", "quantity"}], "restock"?}`.
/// Without lines, or without a body, all that is left of the order is taken back.
///
/// # Errors
/// 415 or 413 by content type and length, 400 when it has another shape, 422 when a value is out of its range.
pub fn parse_return(order: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_return(order, content_type, body).and_then(frozen)
}

/// The answer to a return: 200 with the order as it is now.
///
/// # Errors
/// Why nothing was taken back: 404, 409 or 422.
pub fn returned(outcome: &Outcome) -> Result<Success, Problem> {
    selling::return_of(&outcome.clone().into()).map(|order| Success::ok(&without_state(order)))
}

/// The answer to a cancellation: 200 with `{"id", "cancelled": true, "order"}`, the order as it is now, or null if none was
/// placed.
///
/// # Errors
/// Why it was not cancelled: 422.
pub fn cancelled(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    let mut cancelled = selling::cancellation_of(id, &outcome.clone().into())?;
    cancelled.order = cancelled.order.map(without_state);
    Ok(Success::ok(&cancelled))
}

#[cfg(test)]
mod tests;
