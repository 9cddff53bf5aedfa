//! Deserializes request bodies, and validates fields that several kinds of bodies share.

pub mod budget;
pub(crate) mod lists;
pub(crate) mod receive;

use std::sync::Arc;

use catalog_model::v2::MAX_IDENTIFIER;
use serde::{Deserialize, de::DeserializeOwned};

use self::lists::{TooLong, first_too_long};
use crate::{
    object::Object,
    problem::{Problem, bad_request, invalid, too_large},
};

/// The maximum length of a request body, in bytes.
pub const MAX_BODY: usize = 64 << 10;
/// The maximum length of the body of a batch, in bytes.
pub const MAX_BATCH_BODY: usize = 1 << 20;
/// The maximum length, in bytes, of an item import whose rows have profile fields (SKU, attributes and so on). The
/// limit fits a thousand rows with the longest allowed texts.
pub const MAX_IMPORT_BODY: usize = 8 << 20;
/// The maximum length, in characters, of an error message about a body. Such a message can quote the body.
const MAX_MESSAGE: usize = 400;

/// Deserializes a JSON object of at most `limit` bytes. `what` describes the expected body in errors: "an order".
pub(crate) fn parse<T: DeserializeOwned>(what: &str, limit: usize, body: &[u8]) -> Result<T, Problem> {
    parse_with(what, limit, body, |list| invalid(list.to_string()))
}

/// Like [`parse`], for a body whose lists have an error code of their own. `refuse` builds the error for a list that is
/// too long to deserialize.
pub(crate) fn parse_with<T: DeserializeOwned>(
    what: &str,
    limit: usize,
    body: &[u8],
    refuse: impl FnOnce(TooLong<'_>) -> Problem,
) -> Result<T, Problem> {
    if body.len() > limit {
        return Err(too_large(limit));
    }
    if let Some(list) = first_too_long(body) {
        return Err(refuse(list));
    }
    let Object(value) = serde_json::from_slice(body).map_err(|error| {
        bad_request(format!("the body is not {what}: {error}").chars().take(MAX_MESSAGE).collect::<String>())
    })?;
    Ok(value)
}

/// Checks that an optional text has 1 to `max` characters.
pub(crate) fn optional_text(name: &str, text: Option<String>, max: usize) -> Result<Option<Arc<str>>, String> {
    if text.as_ref().is_none_or(|text| (1..=max).contains(&text.chars().count())) {
        return Ok(text.map(Into::into));
    }
    Err(format!("{name} must be 1 to {max} characters long: leave it out if there is none"))
}

/// Checks the length of a SKU or a similar text.
pub(crate) fn check_identifier(name: &str, text: &str) -> Result<(), String> {
    if (1..=MAX_IDENTIFIER).contains(&text.len()) {
        return Ok(());
    }
    Err(format!("{name} must be 1 to {MAX_IDENTIFIER} bytes long"))
}

/// Checks the body of a request that takes no body.
///
/// # Errors
/// 400 unless the body is empty or `{}`.
pub fn check_no_body(body: &[u8]) -> Result<(), Problem> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Nothing {}
    if body.trim_ascii().is_empty() || serde_json::from_slice::<Object<Nothing>>(body).is_ok() {
        return Ok(());
    }
    Err(bad_request("this request needs no body: leave it out, or send {}"))
}
