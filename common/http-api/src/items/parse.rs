//! Parses and checks requests of `/v1/items`.

use catalog_model::{
    ItemNumber, MAX_TITLE, MAX_TOPIC, Version,
    v2::{Action, ItemPatch, ItemValues, MAX_REASON, NewItem},
};

use super::{invalid, profile::check_profile};
use crate::{
    body::{MAX_BODY, lists::TooLong, optional_text, parse_with},
    json::{self, Integer},
    locations::{first_stock, optional_code},
    problem::{Problem, bad_request},
    refusals::{INVALID, UNSUPPORTED_MEDIA_TYPE},
};

/// Checks the content type of a request body.
///
/// # Errors
/// 415 unless the content type is `application/json`.
pub fn parse_content_type(content_type: Option<&str>) -> Result<(), Problem> {
    let essence = content_type.and_then(|text| text.split(';').next()).unwrap_or_default();
    if essence.trim().eq_ignore_ascii_case("application/json") {
        return Ok(());
    }
    Err(UNSUPPORTED_MEDIA_TYPE.because("the content type must be application/json"))
}

/// Parses a [`json::NewItem`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_new_item(body: &[u8]) -> Result<Action, Problem> {
    new_item(parse_with("an item", MAX_BODY, body, too_long)?).map(Action::AddItem)
}

/// The error for a list that is too long to deserialize, with the code that the list's validation uses.
fn too_long(list: TooLong<'_>) -> Problem {
    if list.field == "locations" { INVALID.because(list.to_string()) } else { invalid(list.to_string()) }
}

fn new_item(body: json::NewItem) -> Result<NewItem, Problem> {
    if body.quantity.is_none() && body.parts.as_ref().is_none_or(Vec::is_empty) && body.fee != Some(true) {
        let detail = "the body is not an item: missing field `quantity`, which only a kit or a fee may leave out";
        return Err(bad_request(detail));
    }
    let profile = check_profile(body.profile())?;
    let mut item = NewItem::new(
        body.item_number.map(|number| in_range("item_number", &number, 1)).transpose()?,
        title(body.title)?.into(),
        topic(body.topic)?.into(),
        in_range("cost", &body.cost, 0)?,
        in_range("quantity", &body.quantity.unwrap_or_default(), 0)?,
    );
    item.per_customer = body.per_customer.map(|limit| in_range("per_customer", &limit, 1).map(Some)).transpose()?;
    item.profile = profile;
    item.elsewhere = first_stock(body.locations)?;
    item.without_withdrawn = body.without_withdrawn == Some(true);
    Ok(item)
}

/// Parses a [`json::ItemChange`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_change(item_number: ItemNumber, if_match: Option<Version>, body: &[u8]) -> Result<Action, Problem> {
    let body: json::ItemChange = parse_with("a change of an item", MAX_BODY, body, too_long)?;
    let mut patch = ItemPatch::new(item_number);
    patch.profile = check_profile(body.profile())?;
    patch.title = body.title.map(title).transpose()?.map(Into::into);
    patch.topic = body.topic.map(topic).transpose()?.map(Into::into);
    patch.cost = body.cost.map(|cost| in_range("cost", &cost, 0)).transpose()?;
    patch.add_quantity = body.add_quantity.map(|by| by.check_signed("add_quantity")).transpose().map_err(invalid)?;
    patch.per_customer = body.per_customer.map(nullable_limit).transpose()?;
    if patch == ItemPatch::new(item_number) {
        return Err(bad_request("nothing to change: give title, topic, cost, add_quantity or another field"));
    }
    patch.location = optional_code(body.location.as_deref())?;
    if patch.location.is_some() && patch.add_quantity.is_none() {
        return Err(invalid("location needs add_quantity: add it, or leave location out".to_owned()));
    }
    (patch.promised, patch.arrived) = check_promise(patch.add_quantity, body.promised, body.arrived)?;
    patch.accept_shortage = body.accept_shortage == Some(true);
    if patch.accept_shortage && !patch.promised {
        return Err(invalid(
            "accept_shortage needs promised: set promised to true, or record a shortage with a stock count".to_owned(),
        ));
    }
    patch.if_match = if_match;
    patch.reason = optional_text("reason", body.reason, MAX_REASON).map_err(invalid)?;
    patch.if_unchanged = if_unchanged(body.if_unchanged)?;
    Ok(Action::ChangeItem(patch))
}

/// Validates the fields `promised` and `arrived` against `change`, the request's `add_quantity`. Returns the values of
/// `promised` and `arrived` for the command.
pub(super) fn check_promise(
    change: Option<i64>,
    promised: Option<bool>,
    arrived: Option<bool>,
) -> Result<(bool, Option<bool>), Problem> {
    let is_promised = promised == Some(true);
    let detail = match (change, arrived == Some(true)) {
        (None, has_arrived) if is_promised || has_arrived => {
            "promised and arrived need add_quantity: add it, or leave them out"
        }
        (_, true) if is_promised => "promised and arrived cannot both be true: give only one of the two",
        (Some(..0), true) => "arrived needs a positive add_quantity: to take a promise back, send promised",
        (Some(change), _) if change > 0 && !is_promised => return Ok((false, arrived)),
        _ => return Ok((is_promised, None)),
    };
    Err(invalid(detail.to_owned()))
}

pub(super) fn if_unchanged(seen: Option<Box<json::ItemValues>>) -> Result<Option<Box<ItemValues>>, Problem> {
    let values = seen.map(|seen| item_values(*seen).map(Box::new)).transpose();
    values.map_err(|problem| invalid(format!("if_unchanged: {}", problem.detail)))
}

fn item_values(body: json::ItemValues) -> Result<ItemValues, Problem> {
    let mut values = ItemValues::default();
    values.profile = check_profile(body.profile())?;
    values.title = body.title.map(title).transpose()?.map(Into::into);
    values.topic = body.topic.map(topic).transpose()?.map(Into::into);
    values.cost = body.cost.map(|cost| in_range("cost", &cost, 0)).transpose()?;
    values.per_customer = body.per_customer.map(nullable_limit).transpose()?;
    Ok(values)
}

pub(super) fn nullable_limit(limit: Option<Integer>) -> Result<Option<u64>, Problem> {
    let limit = limit.map(|limit| in_range("per_customer", &limit, 1)).transpose();
    limit.map_err(|problem| invalid(format!("{}, or null to end the limit", problem.detail)))
}

pub(super) fn title(text: String) -> Result<String, Problem> {
    of_length("title", text, MAX_TITLE)
}

pub(super) fn topic(text: String) -> Result<String, Problem> {
    of_length("topic", text, MAX_TOPIC)
}

fn of_length(name: &str, text: String, max: usize) -> Result<String, Problem> {
    if (1..=max).contains(&text.len()) {
        Ok(text)
    } else {
        Err(invalid(format!("{name} must be 1 to {max} bytes long")))
    }
}

pub(super) fn in_range(name: &str, number: &Integer, least: u64) -> Result<u64, Problem> {
    number.check(name, least).map_err(invalid)
}

/// Parses `If-Match`: one entity tag, or `*` for any existing item.
pub fn parse_if_match(header: Option<&str>) -> Result<Option<Version>, Problem> {
    // No item has this version, so unknown tags fail like outdated ones.
    const NEVER: Version = Version { revision: 0, n: 0 };
    let Some(text) = header.map(str::trim).filter(|text| *text != "*") else { return Ok(None) };
    let (weak, tag) = text.strip_prefix("W/").map_or((false, text), |tag| (true, tag));
    let opaque = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"')).filter(|opaque| !opaque.contains('"'));
    let Some(opaque) = opaque else {
        return Err(bad_request("If-Match must be one entity tag, as in ETag, or *"));
    };
    // `If-Match` uses strong comparison (RFC 9110 section 13.1.1), so weak tags never match.
    let version = opaque.parse::<Version>().ok().filter(|version| !weak && version.to_string() == opaque);
    Ok(Some(version.unwrap_or(NEVER)))
}

/// Whether `If-None-Match` lists `etag` (with quotes). Weak tags match too.
pub fn tags_match(header: &str, etag: &str) -> bool {
    header.split(',').map(str::trim).any(|tag| tag == "*" || tag.strip_prefix("W/").unwrap_or(tag) == etag)
}

/// Checks that a query string decodes to valid UTF-8.
///
/// # Errors
/// 400 for invalid UTF-8, because lossy decoding would change the values.
pub fn check_encoding(query: &str) -> Result<(), Problem> {
    let text = percent_encoding::percent_decode_str(query).decode_utf8();
    text.map(drop).map_err(|_| bad_request("the query string must be percent-encoded UTF-8"))
}
