//! Validates the orders that sales channels (such as marketplaces) report, and the codes of channels.

use std::sync::Arc;

use catalog_model::{
    MAX_BUYER_TEXT, MAX_LINES, MAX_TITLE,
    v2::{ChannelLine, ChannelReport, MAX_IDENTIFIER, MAX_LOCATION_CODE, MAX_REASON, is_location_code},
};
use money::Currency;

use crate::{
    body::{self, MAX_BATCH_BODY, lists::too_many_lines, optional_text},
    json::{self, Integer},
    line_ids,
    locations::{parse_code, sourcing},
    path,
    problem::{Problem, bad_request},
    refusals::INVALID_ORDER,
};

/// Checks the code of a channel.
pub fn parse_channel(text: &str) -> Result<Arc<str>, String> {
    is_location_code(text).then(|| text.into()).ok_or_else(|| {
        format!("the code of a channel has 1 to {MAX_LOCATION_CODE} small letters, digits, - and _, such as etsy")
    })
}

/// Parses the query parameter `channel`.
pub(crate) fn channel_filter(text: Option<&str>) -> Result<Option<Arc<str>>, Problem> {
    text.map(parse_channel).transpose().map_err(bad_request)
}

/// Parses the channel code and the order number in `/v1/channels/{channel}/orders/{number}`.
pub(crate) fn parse_path(path: &str) -> Result<(Arc<str>, Arc<str>), Problem> {
    let segment = |at| path.split('/').nth(at).unwrap_or_default();
    let number = path::decode(segment(5)).filter(|number| (1..=MAX_REASON).contains(&number.chars().count()));
    let number = number.ok_or_else(|| {
        bad_request(format!("the number of an order has 1 to {MAX_REASON} characters, percent-encoded"))
    })?;
    Ok((parse_channel(segment(3)).map_err(bad_request)?, number.into()))
}

/// Parses a [`json::OrderReport`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_report(channel: Arc<str>, number: Arc<str>, body: &[u8]) -> Result<ChannelReport, Problem> {
    let document = body::parse_with("a channel's order", MAX_BATCH_BODY, body, too_many_lines)?;
    report(channel, number, document).map_err(|detail| INVALID_ORDER.because(detail))
}

fn report(channel: Arc<str>, number: Arc<str>, document: json::OrderReport) -> Result<ChannelReport, String> {
    let json::OrderReport { version, lines, cancelled, customer, locations, sold_at, currency, discount } = document;
    if lines.len() > MAX_LINES {
        return Err(format!(
            "an order has at most {MAX_LINES} lines, not {}: report the rest under another number",
            lines.len()
        ));
    }
    // A cancellation must free the order's units even if its lines have no prices.
    let needs_prices = currency.is_some() && cancelled != Some(true);
    if needs_prices && lines.iter().any(|line| line.unit_cost.is_none() && line.total.is_none()) {
        return Err("with currency, each line needs unit_cost or total".to_owned());
    }
    line_ids::check_unique(&lines, |line| line.id.as_deref())?;
    let lines = (1..).zip(lines).map(|(position, it)| line(it).map_err(|why| format!("line {position}: {why}")));
    let mut report =
        ChannelReport::new(channel, number, version.check("version", 0)?, lines.collect::<Result<_, _>>()?);
    report.cancelled = cancelled == Some(true);
    report.sold_at_ms = sold_at.map(|time| time.0);
    report.discount = optional("discount", discount.as_ref(), 0)?;
    report.customer = optional_text("customer", customer, MAX_BUYER_TEXT)?;
    report.locations = sourcing(locations, None)?.map(|sourcing| sourcing.locations).unwrap_or_default();
    let code = |text: String| Currency::from_code(&text).ok_or("currency must be an ISO 4217 code, such as EUR");
    report.currency = currency.map(code).transpose()?.map(|currency| currency.code().into());
    Ok(report)
}

fn line(document: json::ReportLine) -> Result<ChannelLine, String> {
    if document.total.is_some() && document.unit_cost.is_some() {
        return Err("it has both total and unit_cost: give only one of the two".to_owned());
    }
    // Marketplaces send an empty text for a listing without a SKU.
    let text = |name, given: Option<String>, most| match given.filter(|text| !text.is_empty()) {
        Some(text) if text.len() > most => Err(format!("{name} must be at most {most} bytes long")),
        text => Ok(text.map(Into::into)),
    };
    let mut line = match document.quantity.check_signed("quantity")? {
        quantity @ 0.. => sold(quantity.unsigned_abs(), &document)?,
        quantity => taken_back(quantity, &document)?,
    };
    line.id = document.id.as_deref().map(line_ids::parse).transpose()?;
    line.item_number = optional("item_number", document.item_number.as_ref(), 1)?;
    line.unit_cost = optional("unit_cost", document.unit_cost.as_ref(), 0)?;
    line.location = document.location.as_deref().map(parse_code).transpose()?;
    line.sku = text("sku", document.sku, MAX_IDENTIFIER)?;
    line.source_id = text("source_id", document.source_id, MAX_IDENTIFIER)?;
    line.title = text("title", document.title, MAX_TITLE)?;
    Ok(line)
}

/// Converts the quantities and the total of a reported line whose `quantity` is not negative.
fn sold(quantity: u64, document: &json::ReportLine) -> Result<ChannelLine, String> {
    if document.total.as_ref().and_then(Integer::signed).is_some_and(i64::is_negative) {
        return Err("total is negative, but quantity is not: send an amount off the order as its discount".to_owned());
    }
    let shipped = optional("shipped", document.shipped.as_ref(), 0)?;
    let mut line = ChannelLine::new(quantity);
    line.total = optional("total", document.total.as_ref(), 0)?;
    line.shipped = shipped.unwrap_or(0);
    line.none_shipped = shipped == Some(0);
    line.returned = optional("returned", document.returned.as_ref(), 0)?.unwrap_or(0);
    if line.returned > line.quantity.max(line.shipped) {
        let why = "returned is more than quantity, which includes the units that were shipped and returned";
        return Err(format!("{why}: raise quantity"));
    }
    Ok(line)
}

/// Converts the quantity and the total of a reported line with a negative `quantity`, which records a return.
fn taken_back(quantity: i64, document: &json::ReportLine) -> Result<ChannelLine, String> {
    // Connectors for point-of-sale systems copy each line's quantity into `shipped`, so that value is accepted.
    if document.shipped.as_ref().is_some_and(|shipped| ![Some(0), Some(quantity)].contains(&shipped.signed())) {
        return Err("with a negative quantity, shipped can only be 0 or that quantity: leave it out".to_owned());
    }
    if document.returned.as_ref().is_some_and(|returned| returned.signed() != Some(0)) {
        return Err("a negative quantity already says that the units are back: leave returned out".to_owned());
    }
    let mut line = ChannelLine::new(0);
    line.taken_back = quantity.unsigned_abs();
    line.total = document.total.as_ref().map(|total| total.check_signed("total")).transpose()?.map(i64::unsigned_abs);
    Ok(line)
}

fn optional(name: &str, number: Option<&Integer>, least: u64) -> Result<Option<u64>, String> {
    number.map(|number| number.check(name, least)).transpose()
}
