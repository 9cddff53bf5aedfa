//! Validates the bodies of orders, holds and returns.
//!
//! Errors are 415 for the content type, 413 for the length, 400 for the shape, and 422 for a value out of range.

use std::ops::RangeInclusive;

use catalog_model::{
    MAX_HOLD_SECONDS, OrderId,
    v2::{
        Action, Cancellation, DEFAULT_CLAIM_SECONDS, MAX_GRACE_SECONDS, MAX_REASON, MAX_WAIT_SECONDS, NewHold, Refund,
        Return, Wait,
    },
};
use serde::de::DeserializeOwned;

use super::{
    invalid, line_id,
    lines::{purchase, set_returned_lines},
};
use crate::{
    body::{self, MAX_BATCH_BODY, MAX_BODY, lists::too_many_lines},
    items::parse_content_type,
    json::{self, Integer},
    key::Key,
    locations::optional_code,
    problem::{Problem, bad_request},
};

/// The maximum number of orders in one batch.
pub const MAX_ORDERS: usize = 1_000;
/// How long a hold lasts by default.
const DEFAULT_SECONDS: u32 = 600;

pub fn parse_purchase(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    purchase("an order", parse("an order", content_type, body)?).map(Action::Buy)
}

/// Parses a [`json::OrderBatch`]. An order without an idempotency key gets a key derived from `batch_key`, or a new key
/// if there is no `batch_key`. One invalid order fails the whole batch.
pub fn parse_purchases(
    batch_key: Option<&Key>,
    content_type: Option<&str>,
    body: &[u8],
) -> Result<Vec<(Key, Action)>, Problem> {
    parse_content_type(content_type)?;
    let json::OrderBatch { orders } = body::parse_with("an order", MAX_BATCH_BODY, body, too_many_lines)?;
    if !(1..=MAX_ORDERS).contains(&orders.len()) {
        return Err(invalid(format!("a request must have 1 to {MAX_ORDERS} orders, not {}", orders.len())));
    }
    let one = |index: usize, mut order: json::OrderBatchEntry| {
        let key = order.idempotency_key.take().or_else(|| batch_key.map(|key| format!("{}.{index}", key.id)));
        let key = Key::of_header(key.as_deref().map(str::as_bytes)).map_err(|error| bad_request(error.to_string()))?;
        Ok::<_, Problem>((key, Action::Buy(purchase("an order", order.into())?)))
    };
    let orders = orders.into_iter().enumerate();
    orders.map(|(index, order)| one(index, order).map_err(|problem| problem.of_order(index))).collect()
}

pub fn parse_hold(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    let mut new: json::NewHold = parse("a hold", content_type, body)?;
    let wait = wait_of(&new)?;
    let seconds = new.seconds.as_ref().map_or(Ok(DEFAULT_SECONDS), |it| within("seconds", it, 1..=MAX_HOLD_SECONDS))?;
    let replaces = new.replaces.take();
    let grace_seconds = new.grace_seconds.take();
    let mut hold = NewHold::new(purchase("a hold", new.into())?, seconds);
    hold.replaces = replaces.as_deref().map(OrderId::from_key).transpose().map_err(|_| {
        bad_request("replaces must be the id of a hold or its Idempotency-Key: 1 to 255 visible ASCII characters")
    })?;
    hold.grace_seconds =
        grace_seconds.map(|grace| within("grace_seconds", &grace, 0..=MAX_GRACE_SECONDS)).transpose()?;
    hold.wait = wait;
    Ok(Action::Hold(hold))
}

/// Validates the waiting-list fields of a hold request. Without `wait`, `claim_seconds` and `wait_seconds` are
/// validated but ignored, so that a client can send the same body and change only `wait`.
fn wait_of(hold: &json::NewHold) -> Result<Option<Wait>, Problem> {
    let seconds =
        |name, given: &Option<Integer>, max| given.as_ref().map(|given| within(name, given, 1..=max)).transpose();
    let claim_seconds = seconds("claim_seconds", &hold.claim_seconds, MAX_HOLD_SECONDS)?;
    let wait_seconds = seconds("wait_seconds", &hold.wait_seconds, MAX_WAIT_SECONDS)?;
    if hold.wait != Some(true) {
        return Ok(None);
    }
    if hold.customer.is_none() {
        return Err(invalid("wait needs a customer, because each customer has one place in a list"));
    }
    if hold.replaces.is_some() {
        return Err(invalid("wait cannot be combined with replaces: keep the other hold, or release it first"));
    }
    if hold.locations.is_some() || hold.split == Some(false) {
        return Err(invalid(
            "wait cannot be combined with locations or split: a list is served from all locations that sell always",
        ));
    }
    Ok(Some(Wait::new(claim_seconds.unwrap_or(DEFAULT_CLAIM_SECONDS), wait_seconds)))
}

pub fn parse_extension(hold: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    let json::HoldChange { seconds } = parse("a change of a hold", content_type, body)?;
    Ok(Action::ExtendHold { hold, seconds: within("seconds", &seconds, 1..=MAX_HOLD_SECONDS)? })
}

pub fn parse_return(order: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    let json::NewReturn { lines, restock, reason, location, unshipped, if_returned, missing } =
        parse_optional("a return", content_type, body)?;
    let mut units = Return::new(order, Vec::new(), restock.unwrap_or(true));
    if let Some(lines) = lines {
        set_returned_lines(&mut units, lines)?;
    }
    units.states_restock = restock == Some(true);
    units.unshipped = unshipped == Some(true);
    units.shipped = unshipped == Some(false);
    units.missing = check_missing(missing, units.restock)?;
    units.location = optional_code(location.as_deref())?;
    units.reason = body::optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    units.if_returned = if_returned.map(|units| units.check("if_returned", 0)).transpose().map_err(invalid)?;
    Ok(Action::Return(units))
}

/// Rejects `missing` if `restock` is true, because units cannot both be missing and go back on sale.
pub(crate) fn check_missing(missing: Option<bool>, restock: bool) -> Result<Option<bool>, Problem> {
    if missing.is_some() && restock {
        return Err(invalid("missing is for units that are not restocked: set restock to false, or leave missing out"));
    }
    Ok(missing)
}

pub fn parse_refund(order: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    let json::NewRefund { amount, line, reason } = parse("a refund", content_type, body)?;
    let with_unit = |why| invalid(format!("{why}, in minor units of the order's currency"));
    let mut refund = Refund::new(order, amount.check("amount", 1).map_err(with_unit)?);
    refund.line = line.as_deref().map(line_id).transpose()?;
    refund.reason = body::optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    Ok(Action::Refund(refund))
}

/// Parses an optional [`json::Cancellation`]. For compatibility, the content type is not checked.
pub fn parse_cancellation(order: OrderId, body: &[u8]) -> Result<Action, Problem> {
    let mut cancellation = Cancellation::new(order);
    if !body.trim_ascii().is_empty() {
        let json::Cancellation { unless_bought, reason, restock_shipped } =
            body::parse("a cancellation", MAX_BODY, body)?;
        cancellation.unless_bought = unless_bought.unwrap_or(false);
        cancellation.restock_shipped = restock_shipped;
        cancellation.reason = body::optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    }
    Ok(Action::Cancel(cancellation))
}

fn parse<T: DeserializeOwned>(what: &str, content_type: Option<&str>, body: &[u8]) -> Result<T, Problem> {
    parse_content_type(content_type)?;
    body::parse_with(what, MAX_BODY, body, too_many_lines)
}

pub(crate) fn parse_optional<T: DeserializeOwned + Default>(
    what: &str,
    content_type: Option<&str>,
    body: &[u8],
) -> Result<T, Problem> {
    if body.is_empty() { Ok(T::default()) } else { parse(what, content_type, body) }
}

fn within(name: &str, number: &Integer, range: RangeInclusive<u32>) -> Result<u32, Problem> {
    let value = number.signed().and_then(|value| u32::try_from(value).ok()).filter(|value| range.contains(value));
    value.ok_or_else(|| invalid(format!("{name} must be an integer from {} to {}", range.start(), range.end())))
}
