//! `/v1/holds`: keeps units for a customer who is about to pay.

use axum::http::StatusCode;
use catalog_client::v2::{Absence, Action, Data, Outcome, ReadScope};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND_AND_ORDER, Route,
    orders::placed,
    submit::{created, ok},
};
use crate::{
    backend::Read,
    body::check_no_body,
    json::{Hold, HoldChange, HoldPage, NewHold, Order},
    openapi::{parameters::*, problems::*},
    page::parse_hold_query,
    refusals::absent_hold,
    request::Call,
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

/// Lists the holds that have not ended, sorted by id
#[utoipa::path(
    get, path = "/v1/holds", operation_id = "listHolds", tag = "holds",
    params(Limit, AfterHold, Consistency, MinRevision),
    responses((status = 200, description = "The page.", body = HoldPage)),
)]
async fn list(call: Call) -> Handled {
    let query = parse_hold_query(call.query("limit"), call.query("after"))?;
    let Read { data: Data::Holds { holds, more, .. }, origin } = call.read(ReadScope::Holds(query)).await? else {
        return Err(Refused::unexpected_data());
    };
    call.page_response(origin, holds.len(), move |revision| selling::hold_page(&holds, more, revision)).await
}

/// Returns a hold
///
/// One that has ended has 0 `seconds_left` until its grace period is over.
#[utoipa::path(
    get, path = "/v1/holds/{id}", operation_id = "getHold", tag = "holds",
    params(HoldId, Consistency, MinRevision),
    responses((status = 200, description = "The hold.", body = Hold), (status = 404, description = NO_SUCH_HOLD)),
)]
async fn get(call: Call) -> Handled {
    let id = call.id()?;
    let Read { data: Data::Hold(hold), origin } = call.read(ReadScope::Hold(id)).await? else {
        return Err(Refused::unexpected_data());
    };
    let draft = match hold {
        Ok(hold) => Ok(ok(&Hold::from(&*hold))),
        Err(absence @ Absence::Bought) => Err(absent_hold(absence).with("order", id.to_string())),
        Err(absence) => Err(absent_hold(absence)),
    };
    Ok(call.read_response(origin, draft))
}

/// Holds units for a while: all lines or none
///
/// Nobody else can buy them until the hold ends, and their prices stay. The hold's id comes from the `Idempotency-Key`
/// like that of an order, and becomes the id of its order.
#[utoipa::path(
    post, path = "/v1/holds", operation_id = "holdUnits", tag = "holds",
    params(IdempotencyKey),
    request_body(content = NewHold, example = json!({
        "lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": 50}],
        "seconds": 600, "customer": "ada", "note": "A gift", "replaces": "ada-19", "grace_seconds": 3600,
    })),
    responses(
        (status = 201, description = "The hold.", body = Hold),
        (status = 404, description = "`no-such-item`. For a retry, `no-such-hold` if the hold is gone."),
        (status = 409, description = NOT_SOLD),
        (status = 429, description = format!("`too-many-holds`: the store is at its limit. {OVERLOADED}")),
    ),
)]
async fn create(mut call: Call) -> Handled {
    let (key, body) = (call.key()?, call.body().await?);
    call.write(selling::parse_hold(call.content_type(), &body)?, Some(&key), |answer| {
        let hold = selling::hold_of(key.id, &answer.outcome)?;
        Ok(created(ok(&hold), &["/v1/holds/", &hold.id].concat()))
    })
    .await
}

/// Moves the end of a hold
#[utoipa::path(
    patch, path = "/v1/holds/{id}", operation_id = "extendHold", tag = "holds",
    params(HoldId, IdempotencyKey),
    request_body(content = HoldChange, example = json!({"seconds": 600})),
    responses(
        (status = 200, description = "The hold as it is now.", body = Hold),
        (status = 404, description = NO_SUCH_HOLD),
        (status = 409, description = ALREADY_BOUGHT),
    ),
)]
async fn extend(mut call: Call) -> Handled {
    let (id, key, body) = (call.id()?, call.key()?, call.body().await?);
    let action = selling::parse_extension(id, call.content_type(), &body)?;
    call.write(action, Some(&key), |answer| Ok(ok(&selling::hold_of(id, &answer.outcome)?))).await
}

/// Releases a hold, so that others can buy its units
#[utoipa::path(
    delete, path = "/v1/holds/{id}", operation_id = "releaseHold", tag = "holds",
    params(HoldId),
    responses(
        (status = 204, description = "Released."),
        (status = 404, description = NO_SUCH_HOLD),
        (status = 409, description = ALREADY_BOUGHT),
    ),
)]
async fn release(call: Call) -> Handled {
    let hold = call.id()?;
    call.write(Action::ReleaseHold { hold }, None, |answer| {
        let Outcome::Released = answer.outcome else { return Err(selling::hold_refusal(hold, &answer.outcome)) };
        Ok(response::empty(StatusCode::NO_CONTENT))
    })
    .await
}

/// Buys a hold, at its prices
///
/// Safe to retry: there is only one order. A hold that has ended can be bought during its grace period. It then takes
/// its units from stock again, or gets 409 `out-of-stock`. The request has no body, or `{}`.
#[utoipa::path(
    post, path = "/v1/holds/{id}/order", operation_id = "buyHold", tag = "holds",
    params(HoldId),
    responses(
        (status = 201, description = "The order. A retry shows its current `state`.", body = Order),
        (status = 404, description = format!("{NO_SUCH_HOLD} {NO_SUCH_ITEM}")),
        (status = 409, description = NOT_SOLD),
    ),
)]
async fn buy(mut call: Call) -> Handled {
    let hold = call.id()?;
    check_no_body(&call.body().await?)?;
    call.write(Action::BuyHold { hold }, None, placed).await
}
