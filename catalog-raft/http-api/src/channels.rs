//! Validates the reports of a channel's orders, and the codes of channels.

use std::sync::Arc;

use catalog_model::{
    MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER, MAX_TITLE,
    v2::{ChannelLine, ChannelReport, MAX_IDENTIFIER, MAX_LOCATION_CODE, MAX_REASON, is_location_code},
};
use money::Currency;

use crate::{
    body::{self, MAX_BATCH_BODY, optional_text},
    json::{self, Integer},
    locations::sourcing,
    path,
    problem::{Problem, bad_request},
};

/// Checks the code of a channel.
pub fn parse_channel(text: &str) -> Result<Arc<str>, String> {
    is_location_code(text).then(|| text.into()).ok_or_else(|| {
        format!("the code of a channel has 1 to {MAX_LOCATION_CODE} small letters, digits, - and _, such as etsy")
    })
}

/// The query parameter `channel`.
pub(crate) fn channel_filter(text: Option<&str>) -> Result<Option<Arc<str>>, Problem> {
    text.map(parse_channel).transpose().map_err(bad_request)
}

/// The channel and the number in `/v1/channels/{channel}/orders/{number}`.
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
    let document = body::parse("a channel's order", MAX_BATCH_BODY, body)?;
    report(channel, number, document).map_err(|detail| Problem::new(422, "invalid-order", detail))
}

fn report(channel: Arc<str>, number: Arc<str>, document: json::OrderReport) -> Result<ChannelReport, String> {
    let json::OrderReport { version, lines, cancelled, customer, locations, sold_at, currency } = document;
    if lines.len() > MAX_LINES {
        return Err(format!(
            "an order has at most {MAX_LINES} lines, not {}: report the rest under another number",
            lines.len()
        ));
    }
    if currency.is_some() && lines.iter().any(|line| line.unit_cost.is_none()) {
        return Err("with currency, each line needs unit_cost".to_owned());
    }
    let lines = (1..).zip(lines).map(|(position, it)| line(it).map_err(|why| format!("line {position}: {why}")));
    let mut report =
        ChannelReport::new(channel, number, in_range("version", &version, 0)?, lines.collect::<Result<_, _>>()?);
    (report.cancelled, report.sold_at_ms) = (cancelled == Some(true), sold_at.map(|time| time.0));
    report.customer = optional_text("customer", customer, MAX_BUYER_TEXT)?;
    report.locations = sourcing(locations, None)?.map(|sourcing| sourcing.locations).unwrap_or_default();
    let code = |text: String| Currency::from_code(&text).ok_or("currency must be an ISO 4217 code, such as EUR");
    report.currency = currency.map(code).transpose()?.map(|currency| currency.code().into());
    Ok(report)
}

fn line(document: json::ReportLine) -> Result<ChannelLine, String> {
    let json::ReportLine { item_number, sku, source_id, title, quantity, unit_cost, shipped, returned } = document;
    let number = |name, given: Option<Integer>, least| given.map(|given| in_range(name, &given, least)).transpose();
    // Marketplaces send an empty text for a listing without a SKU.
    let text = |name, given: Option<String>, most| match given.filter(|text| !text.is_empty()) {
        Some(text) if text.len() > most => Err(format!("{name} must be at most {most} bytes long")),
        text => Ok(text.map(Into::into)),
    };
    let mut line = ChannelLine::new(in_range("quantity", &quantity, 0)?);
    (line.item_number, line.unit_cost) = (number("item_number", item_number, 1)?, number("unit_cost", unit_cost, 0)?);
    (line.sku, line.source_id) = (text("sku", sku, MAX_IDENTIFIER)?, text("source_id", source_id, MAX_IDENTIFIER)?);
    line.title = text("title", title, MAX_TITLE)?;
    (line.shipped, line.returned) =
        (number("shipped", shipped, 0)?.unwrap_or(0), number("returned", returned, 0)?.unwrap_or(0));
    if line.returned > line.quantity.max(line.shipped) {
        return Err(
            "returned is more than quantity, which includes the units that were shipped and returned".to_owned()
        );
    }
    Ok(line)
}

fn in_range(name: &str, number: &Integer, least: u64) -> Result<u64, String> {
    number.at_least(least).ok_or_else(|| format!("{name} must be an integer from {least} to {MAX_NUMBER}"))
}
