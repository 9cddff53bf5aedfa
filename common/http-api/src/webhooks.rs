//! Validates the settings of webhook subscriptions, and builds the errors for refused changes.

use std::{collections::BTreeMap, sync::Arc};

use axum::http::{HeaderName, HeaderValue};
use catalog_model::v2::{
    Cursor, EVENT_TYPES, ITEM_CHANGED, MAX_WEBHOOK_BATCH, MAX_WEBHOOK_URL, Position, SecretHeaders, WebhookChange,
    kinds_of_types,
};

use crate::{
    json,
    problem::{Problem, invalid},
};

/// Validates the settings of a subscription, and stores them in `change`.
pub(crate) fn set(change: &mut WebhookChange, settings: json::WebhookChange) -> Result<(), Problem> {
    let json::WebhookChange { url, types, batch, paused, headers } = settings;
    if url.as_ref().is_some_and(|url| !(1..=MAX_WEBHOOK_URL).contains(&url.len())) {
        return Err(invalid(format!("url must be 1 to {MAX_WEBHOOK_URL} bytes long")));
    }
    if batch.is_some_and(|batch| !(1..=MAX_WEBHOOK_BATCH).contains(&batch)) {
        return Err(invalid(format!("batch must be from 1 to {MAX_WEBHOOK_BATCH}")));
    }
    change.url = url.map(Into::into);
    change.batch = batch;
    change.paused = paused;
    change.types = types.map(check_types).transpose()?;
    change.headers = headers.map(check_headers).transpose()?;
    Ok(())
}

/// Validates a subscription's custom HTTP headers. Values can be secrets, so no error quotes a value, or a malformed
/// name, which could contain a value.
fn check_headers(given: BTreeMap<String, String>) -> Result<SecretHeaders, Problem> {
    // These headers would change the destination, the framing or the meaning of the request.
    const RESERVED: [&str; 8] =
        ["host", "connection", "expect", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade"];
    let mut headers = BTreeMap::new();
    for (name, value) in given {
        let name =
            HeaderName::try_from(name).map_err(|_| invalid("a header's name has only letters, digits and dashes"))?;
        let name = name.as_str();
        let value = value.trim();
        if RESERVED.contains(&name) || name.starts_with("content-") || name.starts_with("webhook-") {
            return Err(invalid(format!("the header {name:.60} is reserved: leave it out")));
        }
        if value.is_empty() || !value.is_ascii() || HeaderValue::try_from(value).is_err() {
            return Err(invalid(format!(
                "the value of the header {name:.60} must be one line of ASCII, and not empty"
            )));
        }
        if headers.insert(name.to_owned(), value.to_owned()).is_some() {
            return Err(invalid(format!("the header {name:.60} is given twice: remove one")));
        }
    }
    let headers = Some(SecretHeaders(headers.into_iter().collect())).filter(SecretHeaders::fit);
    headers.ok_or_else(|| invalid("a subscription has at most 16 headers, with 8 KiB in all"))
}

fn check_types(types: Vec<String>) -> Result<Vec<Arc<str>>, Problem> {
    let mut types: Vec<Arc<str>> = types.into_iter().map(Into::into).collect();
    types.sort_unstable();
    types.dedup();
    let is_unknown =
        |name: &&Arc<str>| ***name != *ITEM_CHANGED && kinds_of_types(std::slice::from_ref(name)).is_empty();
    if types.is_empty() || types.iter().any(|name| is_unknown(&name)) {
        let wrong =
            types.iter().find(is_unknown).map_or("types is empty".to_owned(), |name| format!("{name:.60?} is no type"));
        let known: Vec<_> = EVENT_TYPES.iter().map(|(_, name)| *name).collect();
        return Err(invalid(format!(
            "{wrong}: choose from {}, a family such as order.*, * or {ITEM_CHANGED}",
            known.join(", ")
        )));
    }
    if !start_of(&types).fits(&types) {
        return Err(invalid(format!("{ITEM_CHANGED} cannot be combined with other types: add a second subscription")));
    }
    Ok(types)
}

/// The position before the first event, in the source of these event types: the feed of changed items, or the journal.
pub(crate) fn start_of(types: &[Arc<str>]) -> Position {
    if types.iter().any(|name| **name == *ITEM_CHANGED) {
        Position::Items(None)
    } else {
        Position::Journal(Cursor::START)
    }
}

/// Parses a subscription's `after`: `now`, `start` or a cursor. Returns `None` for `now`. `start` is the first position
/// in the subscription's event source, and determines which kind of cursor is accepted.
pub(crate) fn parse_position(text: &str, start: Position) -> Result<Option<Position>, Problem> {
    let (position, source) = match (text, start) {
        ("now", _) => return Ok(None),
        ("start", _) => return Ok(Some(start)),
        (_, Position::Journal(_)) => (text.parse().ok().map(Position::Journal), "/v1/journal"),
        (_, Position::Items(_)) => (text.parse().ok().map(Some).map(Position::Items), "/v1/items:changes"),
    };
    position.map(Some).ok_or_else(|| invalid(format!("after must be now, start, or a cursor of {source}")))
}
