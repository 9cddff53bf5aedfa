//! Conditional reads and changes of an item (RFC 9110 section 13).

use axum::{
    http::header::ETAG,
    response::{IntoResponse, Response},
};
use catalog_model::{
    CommandId, Version,
    v2::{Action, Answer, Outcome},
};

use crate::{
    backend::request::Call,
    items::{Conditions, parse_if_match},
    json::StockWarning,
    notes,
    problem::Problem,
    refusals::refusal,
    response::{CACHE_STATUS, Handled, REVISION, Refused, SERVED_BY, or_not_modified},
    routes::submit::Draft,
};

/// Applies `If-Match` and `If-None-Match` to the response for an item, which may turn it into 412 or 304. A 404 is
/// returned unchanged.
pub(super) fn read(call: &Call, conditions: &Conditions, mut response: Response) -> Handled {
    let Some(etag) = response.headers().get(ETAG).and_then(|etag| etag.to_str().ok()) else { return Ok(response) };
    if let Some(version) = parse_if_match(Some(etag))?.filter(|version| !conditions.hold_for(*version)) {
        let mut refused = Refused::from(refusal(&Outcome::ChangedSince { version })).into_response();
        for name in [REVISION, SERVED_BY, CACHE_STATUS] {
            refused.headers_mut().extend(response.headers_mut().remove(&name).map(|value| (name, value)));
        }
        return Ok(refused);
    }
    Ok(or_not_modified(response, call.if_none_match().as_deref()))
}

/// Submits a conditional write, and builds the response. `action` builds the command for a required item version.
///
/// A command can require only one version. If the item has a different version that the request's preconditions also
/// accept, the write is sent again with that version, as a new command whose key is derived from the client's key. A
/// retried request therefore gets the same outcomes in the same order, and the write takes effect only once.
pub(super) async fn write(
    call: &Call,
    conditions: &Conditions,
    action: impl Fn(Option<Version>) -> Result<Action, Problem>,
    draft: impl FnOnce(&Answer, Vec<StockWarning>) -> Draft,
) -> Handled {
    let mut key = call.key()?;
    let mut if_match = conditions.first();
    loop {
        let action = action(if_match)?;
        call.check_right(&action)?;
        let decided = call.backend.write(action, &key, call.author(), call.deadline()).await;
        if let Ok(placed) = &decided
            && let Outcome::ChangedSince { version } = *placed.answer.outcome.plain()
            && conditions.hold_for(version)
        {
            key.id = CommandId::from_key(&format!("{}/{version}", key.id)).expect("digits and hyphens are a key");
            if_match = Some(version);
        } else {
            let headers = notes::withdrawal_headers(&decided);
            let warnings = notes::warnings(&decided);
            let mut response = call.write_response(decided, Some(&key), |answer| draft(answer, warnings));
            response.headers_mut().extend(headers);
            return Ok(response);
        }
    }
}
