//! `/v1/holds`: reserves units for a customer who is about to pay.

use axum::{http::StatusCode, response::IntoResponse};
use catalog_model::v2::{
    self, Absence, Action, Data, HoldFilter, HoldQuery, MAX_WAITING_FEE_UNITS, Outcome, ReadScope,
};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND_AND_ORDER, Route,
    orders::placed,
    submit::{created, ok},
};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, check_identifier, parse},
    json::{Hold, HoldChange, HoldPage, HoldPurchase, HoldState, NewHold, Order},
    key::Key,
    level_eleven,
    locations::sourcing,
    openapi::parameters::*,
    page::{parse_customer, parse_hold_query, parse_number, parse_reference},
    problem::{Problem, bad_request, invalid},
    refusals::absent_hold,
    response::{self, Handled, Refused},
    selling,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Read, FRONTEND_AND_ORDER, routes!(list)),
        Route::new(Access::Buy, FRONTEND_AND_ORDER, routes!(create)),
        Route::new(Access::ReadById, FRONTEND_AND_ORDER, routes!(get)),
        Route::new(Access::Buy, FRONTEND_AND_ORDER, routes!(extend)),
        Route::new(Access::Buy, FRONTEND_AND_ORDER, routes!(release)),
        Route::new(Access::Buy, FRONTEND_AND_ORDER, routes!(buy)),
    ]
}

/// Lists holds or waiting-list entries, sorted by id
///
/// A page of large holds may be short, and a filtered page even empty: follow `next` until it is null.
#[utoipa::path(
    get, path = "/v1/holds", operation_id = "listHolds", tag = "holds",
    params(Limit, AfterHold, Consistency, MinRevision, HoldCustomer, HoldItem, HoldStates, HeldBy, WithReference),
    responses((status = 200, description = "The page.", body = HoldPage)),
)]
async fn list(call: Call) -> Handled {
    let scope = ReadScope::Holds(query_of(&call)?);
    let Read { data: Data::Holds { holds, more, resume }, origin } = call.read(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    call.page_response(origin, holds.len(), move |revision| {
        let page = selling::hold_page(&holds, more, revision);
        HoldPage { next: resume.map(|id| id.to_string()).or(page.next), ..page }
    })
    .await
}

fn query_of(call: &Call) -> Result<HoldQuery, Problem> {
    let mut query = parse_hold_query(call.query("limit"), call.query("after"))?;
    query.customer = parse_customer(call.query("customer"))?;
    query.reference = parse_reference(call.query("reference"))?;
    query.item = call.query("item").map(parse_number).transpose()?;
    if let Some(by) = call.query("by") {
        check_identifier("by", by).map_err(bad_request)?;
        query.by = Some(by.into());
    }
    query.state = match call.query("state") {
        None | Some("held") => HoldFilter::Held,
        Some("waiting") => HoldFilter::Waiting,
        Some("any") => HoldFilter::Any,
        Some(_) => return Err(bad_request("state must be held, waiting or any")),
    };
    Ok(query)
}

/// Removes the token name (`by`) from a hold unless the sender has the right `read`, which the journal also requires.
fn visible(call: &Call, hold: Hold) -> Hold {
    if call.lacks.read { Hold { by: None, ..hold } } else { hold }
}

/// Returns a hold, or a waiting-list entry
///
/// A hold that has ended is still returned, with `seconds_left` 0, until its grace period is over.
#[utoipa::path(
    get, path = "/v1/holds/{id}", operation_id = "getHold", tag = "holds",
    params(HoldId, Consistency, MinRevision),
    responses((status = 200, description = "The hold.", body = Hold)),
)]
async fn get(call: Call) -> Handled {
    let id = call.id()?;
    let Read { data: Data::Hold(hold), origin } = call.read_by_id(ReadScope::Hold(id)).await? else {
        return Err(Refused::unexpected_data());
    };
    let draft = match hold {
        Ok(hold) => Ok(ok(&visible(&call, Hold::from(&*hold)))),
        Err(absence @ Absence::Bought) => Err(absent_hold(absence).with("order", id.to_string())),
        Err(absence) => Err(absent_hold(absence)),
    };
    Ok(call.read_response(origin, draft))
}

/// Reserves units for a limited time: all lines or none
///
/// Until the hold ends, nobody else can buy the units, and their prices are fixed. The hold's id is derived from the
/// `Idempotency-Key` in the same way as an order's id. Buying the hold creates an order with the same id.
///
/// With `wait`, a customer who cannot get the units now joins the item's waiting list. When the customer's turn comes,
/// the waiting-list entry becomes a hold with the same id. A retry returns the current `state`.
#[utoipa::path(
    post, path = "/v1/holds", operation_id = "holdUnits", tag = "holds",
    params(IdempotencyKey, Lost),
    request_body(content = NewHold, example = json!({
        "lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": 50, "unit_cost": 45, "id": "a"}], "discount": 5,
        "seconds": 600, "customer": "ada", "note": "A gift", "replaces": "ada-19", "grace_seconds": 3600,
        "wait": false, "claim_seconds": 60, "wait_seconds": 3600, "locations": ["main"], "split": true, "reference": "SO-1042", "channel": "web",
    })),
    responses(
        (status = 200, description = "For a retry with `wait`: the waiting-list entry has ended without units.", body = Hold),
        (status = 201, description = "The hold.", body = Hold),
        (status = 202, description = "With `wait`: the new waiting-list entry.", body = Hold),
    ),
)]
async fn create(mut call: Call) -> Handled {
    call.take_lost_mark()?;
    let key = call.key()?;
    let body = call.body().await?;
    let action = selling::parse_hold(call.content_type(), &body)?;
    let waits_for_several = matches!(&action, Action::Hold(hold) if hold.wait.is_some()) && action.line_count() > 1;
    call.write(action, Some(&key), |answer| {
        // Only the rules know which items are fees.
        if waits_for_several && answer.outcome == Outcome::Invalid {
            return Err(invalid(format!(
                "wait needs exactly one item, and besides that only fees of at most {MAX_WAITING_FEE_UNITS} units: each \
                item has its own list, so send one request for each"
            )));
        }
        let hold = visible(&call, selling::hold_of(key.id, &answer.outcome)?);
        let located = || created(ok(&hold), &["/v1/holds/", &hold.id].concat());
        Ok(match hold.state {
            None | Some(HoldState::Held | HoldState::Ended) => located(),
            Some(HoldState::Waiting) => (StatusCode::ACCEPTED, located()).into_response(),
            Some(HoldState::SoldOut | HoldState::TimedOut | HoldState::Withdrawn) => ok(&hold),
        })
    })
    .await
}

/// Changes when a hold ends
///
/// For a hold that came from a waiting list, the first extension claims the hold. From then on, the hold lasts at most
/// the `seconds` that were requested when joining the list.
#[utoipa::path(
    patch, path = "/v1/holds/{id}", operation_id = "extendHold", tag = "holds",
    params(HoldId, IdempotencyKey),
    request_body(content = HoldChange, example = json!({"seconds": 600})),
    responses((status = 200, description = "The hold as it is now.", body = Hold)),
)]
async fn extend(mut call: Call) -> Handled {
    let id = call.id()?;
    let key = call.key()?;
    let body = call.body().await?;
    let action = selling::parse_extension(id, call.content_type(), &body)?;
    call.write(action, Some(&key), |answer| Ok(ok(&visible(&call, selling::hold_of(id, &answer.outcome)?)))).await
}

/// Releases a hold, so that others can buy its units, or leaves a waiting list
#[utoipa::path(
    delete, path = "/v1/holds/{id}", operation_id = "releaseHold", tag = "holds",
    params(HoldId),
    responses((status = 204, description = "The hold was released.")),
)]
async fn release(call: Call) -> Handled {
    let hold = call.id()?;
    call.write(Action::ReleaseHold { hold }, None, |answer| {
        let Outcome::Released = answer.outcome else { return Err(selling::hold_refusal(hold, &answer.outcome)) };
        Ok(response::empty(StatusCode::NO_CONTENT))
    })
    .await
}

/// Buys a hold, at the prices that it has fixed
///
/// Retrying is safe, because a hold becomes only one order. A hold that has ended can still be bought during its grace
/// period. The order then takes the units from stock again, or gets 409 `out-of-stock`.
///
/// With `ahead`, a waiting-list entry can be bought too, at the price when the customer joined the list.
#[utoipa::path(
    post, path = "/v1/holds/{id}/order", operation_id = "buyHold", tag = "holds",
    params(HoldId, Ahead, Lost),
    request_body(content = Option<HoldPurchase>, example = json!({"shipped": true, "locations": ["main"]})),
    responses((status = 201, description = "The order. A retry shows its current `state`.", body = Order)),
)]
async fn buy(mut call: Call) -> Handled {
    call.take_lost_mark()?;
    let mut purchase = v2::HoldPurchase::new(call.id()?);
    let body = call.body().await?;
    if !body.trim_ascii().is_empty() {
        let HoldPurchase { shipped, locations } = parse("a purchase of a hold", MAX_BODY, &body)?;
        purchase.shipped = shipped == Some(true);
        purchase.locations = sourcing(locations, None).map_err(invalid)?.unwrap_or_default().locations;
    }
    if !purchase.shipped && !purchase.locations.is_empty() {
        return Err(invalid("locations needs shipped: add it, or reallocate the order after buying the hold").into());
    }
    let action = match (call.flag("ahead")?, purchase.shipped) {
        (true, _) => Action::BuyHoldAhead(purchase),
        (false, true) => Action::BuyHoldWith(purchase),
        (false, false) => Action::BuyHold { hold: purchase.hold },
    };
    let decided = level_eleven::write(&call, action, &Key::made()).await?;
    Ok(call.write_response(decided, None, placed))
}
