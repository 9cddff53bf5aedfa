//! The bodies of holds: `/v1/holds`, in and out.

use catalog_model::{
    Action, Hold, OrderId, Outcome, Revision,
    protocol::ReadScope,
    v2::{Absence, HoldDetails},
};
use http_api::{json::to_vec, page::parse_hold_query, refusals::absent_hold, selling};

use super::{Problem, Success, bodies::frozen};

/// Reads and checks the body of `POST /v1/holds`: `{"lines": [{"item_number", "quantity", "max_unit_cost"?}], "seconds"?,
/// "customer"?, "note"?}`.
///
/// # Errors
/// 415 or 413 by content type and length, 400 when it has another shape, 422 when a value is out of its range.
pub fn parse_hold(content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_hold(content_type, body).and_then(frozen)
}

/// Reads and checks the body of `PATCH /v1/holds/{id}`: `{"seconds"}`.
///
/// # Errors
/// As [`parse_hold`].
pub fn parse_extension(hold: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    selling::parse_extension(hold, content_type, body).and_then(frozen)
}

/// Reads `limit` and `after` of `GET /v1/holds`.
pub fn parse_hold_page(limit: Option<&str>, after: Option<&str>) -> Result<ReadScope, Problem> {
    parse_hold_query(limit, after).map(|query| ReadScope::Holds { after: query.after, limit: query.limit })
}

/// The body of a hold: `{"id", "lines": [{"item_number", "title", "quantity", "unit_cost"}], "total", "seconds_left",
/// "revision", "time"}`, and `customer` and `note` where there are any.
pub fn hold_json(hold: &Hold) -> Vec<u8> {
    to_vec(&http_api::json::Hold::from(&HoldDetails::new(hold.clone())))
}

/// The body of a page of holds read at `revision`: `{"holds": […], "next": "<id>" or null, "revision"}`. `more`: whether
/// there are holds after these.
pub fn holds_json(holds: &[Hold], more: bool, revision: Revision) -> Vec<u8> {
    let holds: Vec<_> = holds.iter().cloned().map(HoldDetails::new).collect();
    to_vec(&selling::hold_page(&holds, more, revision))
}

/// The answer to a new hold: 201 with the hold. `id`: that of the command.
///
/// # Errors
/// Why there is none: 404, 409, 422 or 429.
pub fn held(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    let hold = selling::hold_of(id, &outcome.clone().into())?;
    Ok(Success::created(&hold, format!("/v1/holds/{}", hold.id)))
}

/// The answer to the extension of a hold: 200 with the hold.
///
/// # Errors
/// 404 or 409 when there is no such hold any more.
pub fn extended(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    selling::hold_of(id, &outcome.clone().into()).map(|hold| Success::ok(&hold))
}

/// The answer to the release of a hold: 204.
///
/// # Errors
/// As [`extended`].
pub fn released(id: OrderId, outcome: &Outcome) -> Result<Success, Problem> {
    if *outcome == Outcome::Released {
        Ok(Success::empty())
    } else {
        Err(selling::hold_refusal(id, &outcome.clone().into()))
    }
}

/// The problem of a hold that is not there.
pub fn no_such_hold() -> Problem {
    absent_hold(Absence::Unknown)
}

#[cfg(test)]
mod tests;
