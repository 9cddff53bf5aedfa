//! Locations and transfers.

use axum::http::StatusCode;
use catalog_model::{
    Line,
    v2::{self, Action, Data, Outcome, ReadScope},
};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Origin, Read, request::Call},
    body::MAX_BODY,
    json::{Location, LocationChange, LocationList, NewTransfer, Transfer, UnitsOfItem},
    locations::{of_shop, parse_code},
    openapi::parameters::*,
    refusals::{NO_SUCH_LOCATION, refusal},
    response::{self, Handled, Refused},
    warehouse::{parse_location, parse_transfer},
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND, routes!(list)),
        Route::new(Access::Edit, FRONTEND, routes!(put)),
        Route::new(Access::Edit, FRONTEND, routes!(remove)),
        Route::new(Access::Stock, FRONTEND, routes!(transfer)),
    ]
}

/// Reads all locations of the shop, sorted by priority.
pub(super) async fn read_locations(call: &Call) -> Result<(Vec<v2::Location>, Origin), Refused> {
    let Read { data: Data::Shop(shop), origin } = call.read(ReadScope::Shop).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok((of_shop(&shop), origin))
}

/// Lists the locations, in the priority order in which they supply orders
#[utoipa::path(
    get, path = "/v1/locations", operation_id = "listLocations", tag = "warehouse",
    params(Consistency, MinRevision),
    responses((status = 200, description = "All locations.", body = LocationList)),
)]
async fn list(call: Call) -> Handled {
    let (locations, origin) = read_locations(&call).await?;
    let list = LocationList { locations: locations.iter().map(Into::into).collect(), revision: origin.revision };
    Ok(call.read_response(origin, Ok(ok(&list))))
}

/// Adds a location, or changes its settings
#[utoipa::path(
    put, path = "/v1/locations/{code}", operation_id = "putLocation", tag = "warehouse",
    params(LocationCode, IdempotencyKey),
    request_body(content = LocationChange, example = json!({"name": "Berlin shop", "priority": 2, "sells": "when-named"})),
    responses((status = 200, description = "The location as it is now.", body = Location)),
)]
async fn put(mut call: Call) -> Handled {
    let body = call.json_body(MAX_BODY).await?;
    let action = parse_location(call.resource(), &body)?;
    call.write(action, Some(&call.key()?), |answer| {
        let location =
            if let Outcome::ShopChanged(shop) = &answer.outcome { shop.location(call.resource()) } else { None };
        location.map(|location| ok(&Location::from(location))).ok_or_else(|| refusal(&answer.outcome))
    })
    .await
}

/// Removes an empty location. Its code is never used again
#[utoipa::path(
    delete, path = "/v1/locations/{code}", operation_id = "removeLocation", tag = "warehouse",
    params(LocationCode, IdempotencyKey),
    responses((status = 204, description = "The location was removed.")),
)]
async fn remove(call: Call) -> Handled {
    let code = parse_code(call.resource()).map_err(|why| NO_SUCH_LOCATION.because(why))?;
    let mut change = v2::LocationChange::new(code);
    change.remove = true;
    call.write(Action::ChangeLocation(change), Some(&call.key()?), |answer| match &answer.outcome {
        Outcome::ShopChanged(_) => Ok(response::empty(StatusCode::NO_CONTENT)),
        outcome => Err(refusal(outcome)),
    })
    .await
}

/// Moves free units from one location to another: all lines or none
#[utoipa::path(
    post, path = "/v1/transfers", operation_id = "transferUnits", tag = "warehouse",
    params(IdempotencyKey),
    request_body(content = NewTransfer, example = json!({
        "from": "main", "to": "berlin", "lines": [{"item_number": 1, "quantity": 5}], "reason": "Van 3",
    })),
    responses((status = 200, description = "The units were moved.", body = Transfer)),
)]
async fn transfer(mut call: Call) -> Handled {
    let transfer = parse_transfer(&call.json_body(MAX_BODY).await?)?;
    let from = transfer.from.to_string();
    let to = transfer.to.to_string();
    call.write(Action::Transfer(transfer), Some(&call.key()?), |answer| {
        let Outcome::Transferred(moved) = &answer.outcome else { return Err(refusal(&answer.outcome)) };
        let lines = moved.lines.iter().map(|&Line { item_number, quantity }| UnitsOfItem { item_number, quantity });
        Ok(ok(&Transfer { from, to, lines: lines.collect(), revision: answer.version.revision }))
    })
    .await
}
