//! `/v1/retention`: what the setting `erase_after_days` would erase, and what it has erased.

use catalog_model::{
    encoding::{decode, encode},
    v2::{Data, ErasurePreviewQuery, ErasureSurvey, MAX_ERASE_AFTER_DAYS, ReadScope},
};
use serde_json::json;
use tokio::time::Instant;
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Origin, Read, ReadOptions, request::Call},
    json::{ErasurePreview, Retention},
    openapi::parameters::*,
    page::{digits, parse_after},
    problem::{Problem, bad_request},
    refusals::ERASURE_UNCONFIRMED,
    response::{Handled, Refused},
    time::rfc3339,
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Read, FRONTEND, routes!(get)), Route::new(Access::Edit, FRONTEND, routes!(preview))]
}

/// Shows the progress of the automatic erasure of personal data from old orders
#[utoipa::path(
    get, path = "/v1/retention", operation_id = "getRetention", tag = "orders",
    params(Consistency, MinRevision),
    responses((status = 200, description = "The setting, and its latest run.", body = Retention)),
)]
async fn get(call: Call) -> Handled {
    let Read { data: Data::Retention(status), origin } = call.read(ReadScope::Retention).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok(call.read_response(origin, Ok(ok(&Retention::from(&*status)))))
}

/// Counts the orders whose personal data a value of `erase_after_days` would erase
///
/// This request changes nothing. In a large store, repeat the request with `after` until `next` is null. The counts are
/// cumulative: each response includes the counts of the earlier responses.
#[utoipa::path(
    get, path = "/v1/retention/{days}/preview", operation_id = "previewErasure", tag = "orders",
    params(RetentionDays, AfterPreview, Consistency, MinRevision),
    responses((status = 200, description = "The count so far.", body = ErasurePreview)),
)]
async fn preview(call: Call) -> Handled {
    let days = check_days(digits(call.resource())).map_err(bad_request)?;
    let mut query = ErasurePreviewQuery::new(days);
    query.resume = parse_after(call.query("after"), |cursor| parse_cursor(days, cursor))?;
    let (preview, origin) = count(&call, query, call.read_options()?).await?;
    Ok(call.read_response(origin, Ok(ok(&preview))))
}

pub(super) fn check_days(days: Option<u64>) -> Result<u32, String> {
    let days = days.and_then(|days| u32::try_from(days).ok()).filter(|days| (1..=MAX_ERASE_AFTER_DAYS).contains(days));
    days.ok_or_else(|| format!("erase_after_days must be an integer from 1 to {MAX_ERASE_AFTER_DAYS}"))
}

/// The 409 error for setting `erase_after_days` without confirmation, with a preview of what `days` would erase.
pub(super) async fn unconfirmed(call: &Call, days: u32) -> Result<Problem, Refused> {
    let latest = ReadOptions { linearizable: true, min_revision: 0 };
    let (preview, _) = count(call, ErasurePreviewQuery::new(days), latest).await?;
    let detail = format!(
        "nothing was changed: this would erase the personal data of {}{} of the orders from before {}, and more each \
         day, which cannot be undone; to go ahead, set confirm_erasure to true",
        if preview.next.is_some() { "at least " } else { "" },
        preview.orders,
        preview.before,
    );
    Ok(ERASURE_UNCONFIRMED.because(detail).with("preview", json!(preview)))
}

/// Counts the orders that would be erased, in as many reads as time allows. No new read starts after a quarter of the
/// time until the deadline has passed, so that the last read can finish.
async fn count(
    call: &Call,
    mut query: ErasurePreviewQuery,
    options: ReadOptions,
) -> Result<(ErasurePreview, Origin), Refused> {
    let start = Instant::now();
    let budget = call.deadline().saturating_duration_since(start) / 4;
    loop {
        let read = call.backend.read(ReadScope::ErasurePreview(query.clone()), options, call.deadline()).await?;
        let Read { data: Data::ErasurePreview(survey), origin } = read.ready()? else {
            return Err(Refused::unexpected_data());
        };
        if survey.is_complete || start.elapsed() >= budget {
            return Ok((document(query.days, &survey), origin));
        }
        query.resume = Some(survey);
    }
}

fn document(days: u32, survey: &ErasureSurvey) -> ErasurePreview {
    ErasurePreview {
        orders: survey.orders,
        waiting: survey.waiting,
        before: rfc3339(survey.before_ms),
        scanned: survey.scanned,
        next: (!survey.is_complete).then(|| format!("{days}.{}", hex::encode(encode(survey)))),
    }
}

/// Parses the cursor of an erasure preview. The cursor starts with its number of days, and is rejected for any other
/// `days`, because the count would be wrong.
fn parse_cursor(days: u32, cursor: &str) -> Option<Box<ErasureSurvey>> {
    let bytes = hex::decode(cursor.strip_prefix(&format!("{days}."))?).ok()?;
    decode(&bytes).ok().map(Box::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_continues_only_the_preview_of_its_own_days() {
        let mut survey = ErasureSurvey::new(5, 9);
        survey.orders = 7;
        let cursor = document(30, &survey).next.unwrap();
        assert_eq!(parse_cursor(30, &cursor), Some(Box::new(survey)));
        assert_eq!(parse_cursor(3, &cursor), None);
    }
}
