//! The request and response bodies of a front end's `POST /v1/orders:batch`. Each order in a batch is independent and
//! has its own idempotency key, but one malformed order refuses the whole request.
//!
//! This module must not depend on an HTTP library, or on how orders are placed.

use catalog_model::{Action, Line, Revision};
pub use http_api::{body::MAX_BATCH_BODY as MAX_ORDERS_BODY, selling::MAX_ORDERS};
use http_api::{json::to_vec, selling};

use super::{
    Key, Problem,
    bodies::frozen,
    orders::{plain_lines, without_state},
};
use crate::{NotPlaced, Placed};

/// Parses and validates the body of `POST /v1/orders:batch`: `{"orders": [{"lines": [{"item_number", "quantity",
/// "max_unit_cost"?}], "customer"?, "note"?, "idempotency_key"?}]}`, with 1 to [`MAX_ORDERS`] orders. An order without
/// a key gets a new key.
///
/// # Errors
/// One problem for the whole request, with the index of the faulty order in `order`: 415 for a wrong content type, 413
/// for a body that is too large, 400 for a malformed body or key, 422 for a value that is out of range.
pub fn parse_purchases(content_type: Option<&str>, body: &[u8]) -> Result<Vec<(Key, Action)>, Problem> {
    let orders = selling::parse_purchases(None, content_type, body)?;
    orders.into_iter().map(|(key, action)| Ok((key, frozen(action)?))).collect()
}

/// Parses a batch as [`parse_purchases`] does, for servers that support no price limits, customers or notes.
///
/// # Errors
/// The errors of [`parse_purchases`], and 400 if an order has a price limit, a customer or a note.
pub fn parse_orders(content_type: Option<&str>, body: &[u8]) -> Result<Vec<(Key, Vec<Line>)>, Problem> {
    let orders = parse_purchases(content_type, body)?.into_iter().enumerate();
    orders.map(|(n, (key, action))| Ok((key, plain_lines(action).map_err(|problem| problem.of_order(n))?))).collect()
}

/// Builds the response body of a batch, with one result for each order in request order: `{"orders": [{"status",
/// "idempotency_key", "order" or "problem"}], "revision"}`. Each result is what `POST /v1/orders` would return for that
/// order. `revision` is the newest revision among the outcomes, or 0 if no order has an outcome.
pub fn batch_json(orders: &[(Key, Result<Placed, NotPlaced>)]) -> Vec<u8> {
    let results = orders.iter().cloned().map(|(key, result)| (key, result.map(Into::into)));
    let mut answer = selling::batch_answer(results.collect());
    for entry in &mut answer.orders {
        entry.order = entry.order.take().map(without_state);
    }
    to_vec(&answer)
}

/// The newest revision among the outcomes of `orders`; 0 if no order has an outcome.
pub fn newest(orders: &[(Key, Result<Placed, NotPlaced>)]) -> Revision {
    orders.iter().filter_map(|(_, result)| Some(result.as_ref().ok()?.answer.version.revision)).max().unwrap_or(0)
}

#[cfg(test)]
mod tests;
