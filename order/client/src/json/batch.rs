//! Many orders in one request: the body of `POST /v1/orders:batch` of a front end, in and out. Each order is one of its
//! own, with a key of its own; what is wrong in form is refused for all of them.
//!
//! Must not know any HTTP library, nor how orders are placed.

use catalog_model::{Action, Line, Revision};
pub use http_api::{body::MAX_BATCH_BODY as MAX_ORDERS_BODY, selling::MAX_ORDERS};
use http_api::{json::to_vec, selling};

use super::{
    Key, Problem,
    bodies::frozen,
    orders::{plain_lines, without_state},
};
use crate::{NotPlaced, Placed};

/// Reads and checks the body: `{"orders": [{"lines": [{"item_number", "quantity", "max_unit_cost"?}], "customer"?, "note"?,
/// "idempotency_key"?}]}`, 1 to [`MAX_ORDERS`] orders; one without a key gets a new one.
///
/// # Errors
/// For the whole of it, naming the `order` by its place from 0: 415 or 413 by content type and length, 400 when it has
/// another shape or a key is none, 422 when a value is out of its range.
pub fn parse_purchases(content_type: Option<&str>, body: &[u8]) -> Result<Vec<(Key, Action)>, Problem> {
    let orders = selling::parse_purchases(None, content_type, body)?;
    orders.into_iter().map(|(key, action)| Ok((key, frozen(action)?))).collect()
}

/// As [`parse_purchases`], for servers that sell at any price and to anybody.
///
/// # Errors
/// As [`parse_purchases`], and 400 when an order has more than `lines` and `idempotency_key`.
pub fn parse_orders(content_type: Option<&str>, body: &[u8]) -> Result<Vec<(Key, Vec<Line>)>, Problem> {
    let orders = parse_purchases(content_type, body)?.into_iter().enumerate();
    orders.map(|(n, (key, action))| Ok((key, plain_lines(action).map_err(|problem| problem.of_order(n))?))).collect()
}

/// What became of the orders, in their order: `{"orders": [{"status", "idempotency_key", "order" or "problem"}],
/// "revision"}`. The status and what follows are those of `POST /v1/orders` alone; the revision is the newest of them, 0
/// without an outcome.
pub fn batch_json(orders: &[(Key, Result<Placed, NotPlaced>)]) -> Vec<u8> {
    let results = orders.iter().cloned().map(|(key, result)| (key, result.map(Into::into)));
    let mut answer = selling::batch_answer(results.collect());
    for entry in &mut answer.orders {
        entry.order = entry.order.take().map(without_state);
    }
    to_vec(&answer)
}

/// The newest revision that an outcome of these was decided at; 0 without one.
pub fn newest(orders: &[(Key, Result<Placed, NotPlaced>)]) -> Revision {
    orders.iter().filter_map(|(_, result)| Some(result.as_ref().ok()?.answer.version.revision)).max().unwrap_or(0)
}

#[cfg(test)]
mod tests;
