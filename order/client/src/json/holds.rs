//! The request and response bodies of `/v1/holds`.

use catalog_model::{
    Action, Hold, OrderId, Outcome, Revision,
    protocol::ReadScope,
    v2::{Absence, HoldDetails},
};
use http_api::{json::to_vec, page::parse_hold_query, refusals::absent_hold, selling};

use super::{Problem, Success, bodies::frozen};

/// Parses and validates the body of `POST /v1/holds`: `{"lines": [{"item_number", "quantity", "max_unit_cost"?}],
/// "seconds"?, "customer"?, "note"?}`.
///
/// # Errors
/// 415 for a wrong content type, 413 for a body that is too large, 400 for a malformed body, 422 for a value that is
/// out of range.
pub fn parse_hold(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_hold(content_type, body).and_then(frozen)
}

/// Parses and validates the body of `PATCH /v1/holds/{id}`: `{"seconds"}`.
///
/// # Errors
/// The same errors as [`parse_hold`].
pub fn parse_extension(hold: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_extension(hold, content_type, body).and_then(frozen)
}

/// Parses the query parameters `limit` and `after` of `GET /v1/holds`.
pub fn parse_hold_page(limit: Option<&str>, after: Option<&str>) -> Result<ReadScope, Problem> {
    parse_hold_query(limit, after).map(|query| ReadScope::Holds { after: query.after, limit: query.limit })
}

/// Serializes a hold as JSON: `{"id", "lines": [{"item_number", "title", "quantity", "unit_cost"}], "total",
/// "seconds_left", "revision", "time"}`, plus `customer` and `note` if they are set.
pub fn hold_json(hold: &Hold) -> Vec<u8> {
    to_vec(&http_api::json::Hold::from(&HoldDetails::new(hold.clone())))
}

/// Serializes a page of holds that was read at `revision`: `{"holds": […], "next": "<id>" or null, "revision"}`. `more`
/// is whether further holds follow this page.
pub fn holds_json(holds: &[Hold], more: bool, revision: Revision) -> Vec<u8> {
    let holds: Vec<_> = holds.iter().cloned().map(HoldDetails::new).collect();
    to_vec(&selling::hold_page(&holds, more, revision))
}

/// Builds the response to the creation of a hold: 201 with the hold. `id` is the id of the command.
///
/// # Errors
/// A problem with status 404, 409, 422 or 429 if the hold was refused.
pub fn held(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    let hold = selling::hold_of(id, &outcome.clone().into())?;
    Ok(Success::created(&hold, format!("/v1/holds/{}", hold.id)))
}

/// Builds the response to the extension of a hold: 200 with the hold.
///
/// # Errors
/// A problem with status 404 or 409 if the hold no longer exists.
pub fn extended(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    selling::hold_of(id, &outcome.clone().into()).map(|hold| Success::ok(&hold))
}

/// Builds the response to the release of a hold: 204.
///
/// # Errors
/// A problem with status 404 or 409 if the hold no longer exists.
pub fn released(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    if *outcome == Outcome::Released {
        Ok(Success::empty())
    } else {
        Err(selling::hold_refusal(id, &outcome.clone().into()))
    }
}

/// The error response for a hold that does not exist.
pub fn no_such_hold() -> Problem {
    absent_hold(Absence::Unknown)
}

#[cfg(test)]
mod tests;
