//! Parses the parameters of paged lists. Each function returns 400 for an invalid value.

pub use catalog_model::protocol::MAX_REPORT_PAGE;
use catalog_model::{
    ItemNumber, MAX_BUYER_TEXT, MAX_NUMBER, OrderId, Version,
    v2::{Fulfilment, HoldQuery, MAX_REASON, OrderQuery, OrderState},
};

use crate::{
    body::optional_text,
    channels::channel_filter,
    locations::parse_code,
    problem::{Problem, bad_request},
    time::{Period, to_millis},
};

/// The maximum number of rows in a page.
pub const MAX_PAGE: u32 = 1000;
/// The number of rows in a page without a `limit`.
pub const DEFAULT_PAGE: u32 = 100;

/// Parses the query of `GET /v1/orders`. `parameter` looks up a query parameter by name.
pub fn parse_order_search<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Result<OrderQuery, Problem> {
    let mut query = parse_order_query(parameter("limit"), parameter("after"), parameter("order"))?;
    query.customer = parse_customer(parameter("customer"))?;
    query.reference = parse_reference(parameter("reference"))?;
    query.shipment_reference = parse_reference(parameter("shipment_reference"))?;
    query.channel = channel_filter(parameter("channel"))?;
    let unmatched = parameter("unmatched").map_or(Ok(false), str::parse);
    query.unmatched = unmatched.map_err(|_| bad_request("unmatched must be true or false"))?;
    query.id_suffix = parameter("id_suffix").map(parse_id_suffix).transpose()?;
    query.item = parameter("item").map(parse_number).transpose()?;
    query.state = parameter("state").map(parse_order_state).transpose()?;
    query.fulfilment = parameter("fulfilment").map(parse_fulfilment).transpose()?;
    let ready = parameter("ready").map(str::parse).transpose();
    query.ready = ready.map_err(|_| bad_request("ready must be true or false"))?;
    if query.ready.is_some() {
        if query.fulfilment == Some(Fulfilment::Shipped) {
            return Err(bad_request("ready cannot be combined with fulfilment=shipped: leave out one of the two"));
        }
        query.fulfilment.get_or_insert(Fulfilment::Unshipped);
    }
    query.location = parameter("location").map(parse_code).transpose().map_err(bad_request)?;
    let Period { from, to, .. } = Period::parse(parameter("from"), parameter("to"), parameter("zone"))?;
    query.from_ms = from.map(to_millis);
    query.to_ms = to.map(to_millis);
    Ok(query)
}

pub(crate) fn parse_customer(text: Option<&str>) -> Result<Option<String>, Problem> {
    optional_text("customer", text.map(Into::into), MAX_BUYER_TEXT).map_err(bad_request)?;
    Ok(text.map(Into::into))
}

pub(crate) fn parse_reference(text: Option<&str>) -> Result<Option<String>, Problem> {
    optional_text("reference", text.map(Into::into), MAX_REASON).map_err(bad_request)?;
    Ok(text.map(Into::into))
}

fn parse_id_suffix(text: &str) -> Result<u32, Problem> {
    let suffix = hex::FromHex::from_hex(text).map(u32::from_be_bytes);
    suffix.map_err(|_| bad_request("id_suffix must be the last eight characters of an order's id"))
}

fn parse_fulfilment(text: &str) -> Result<Fulfilment, Problem> {
    match text {
        "unshipped" => Ok(Fulfilment::Unshipped),
        "partly-shipped" => Ok(Fulfilment::PartlyShipped),
        "shipped" => Ok(Fulfilment::Shipped),
        _ => Err(bad_request("fulfilment must be unshipped, partly-shipped or shipped")),
    }
}

fn parse_order_state(text: &str) -> Result<OrderState, Problem> {
    match text {
        "placed" => Ok(OrderState::Placed),
        "partly-returned" => Ok(OrderState::PartlyReturned),
        "returned" => Ok(OrderState::Returned),
        "cancelled" => Ok(OrderState::Cancelled),
        _ => Err(bad_request("state must be placed, partly-returned, returned or cancelled")),
    }
}

pub fn parse_order_query(limit: Option<&str>, after: Option<&str>, order: Option<&str>) -> Result<OrderQuery, Problem> {
    let cursor = |text: &str| {
        let (revision, n) = text.split_once('.')?;
        Some(Version { revision: digits(revision)?, n: u32::try_from(digits(n)?).ok()? })
    };
    Ok(OrderQuery::new(parse_after(after, cursor)?, parse_limit(limit)?, is_newest_first(order)?))
}

/// Parses the paging parameters of `GET /v1/holds`.
pub fn parse_hold_query(limit: Option<&str>, after: Option<&str>) -> Result<HoldQuery, Problem> {
    Ok(HoldQuery::new(parse_after(after, OrderId::parse)?, parse_limit(limit)?))
}

/// Parses the query parameter `order`, which is `oldest` (the default) or `newest`.
pub fn is_newest_first(order: Option<&str>) -> Result<bool, Problem> {
    match order {
        None | Some("oldest") => Ok(false),
        Some("newest") => Ok(true),
        Some(_) => Err(bad_request("order must be oldest or newest")),
    }
}

/// Parses the query parameter `limit`. The default is [`DEFAULT_PAGE`].
pub(crate) fn parse_limit(limit: Option<&str>) -> Result<u32, Problem> {
    parse_limit_up_to(MAX_PAGE, limit)
}

/// Like [`parse_limit`], for a list whose pages have at most `most` rows.
pub(crate) fn parse_limit_up_to(most: u32, limit: Option<&str>) -> Result<u32, Problem> {
    let Some(text) = limit else { return Ok(DEFAULT_PAGE) };
    let limit = digits(text).and_then(|limit| u32::try_from(limit).ok()).filter(|limit| (1..=most).contains(limit));
    limit.ok_or_else(|| bad_request(format!("limit must be from 1 to {most}")))
}

/// Parses the query parameter `after`, using `cursor` to decode the value.
pub(crate) fn parse_after<T>(
    after: Option<&str>,
    cursor: impl FnOnce(&str) -> Option<T>,
) -> Result<Option<T>, Problem> {
    let Some(text) = after else { return Ok(None) };
    cursor(text).map(Some).ok_or_else(|| bad_request("after must be the value of next in an earlier page"))
}

pub(crate) fn digits(text: &str) -> Option<u64> {
    if text.bytes().all(|b| b.is_ascii_digit()) { text.parse().ok() } else { None }
}

/// Parses an item number in a path or a query.
pub fn parse_number(text: &str) -> Result<ItemNumber, Problem> {
    digits(text)
        .filter(|number| (1..=MAX_NUMBER).contains(number))
        .ok_or_else(|| bad_request(format!("an item number is an integer from 1 to {MAX_NUMBER}")))
}
