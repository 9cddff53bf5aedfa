//! `/v1/shop`: the name and the currency of the shop.

use std::sync::Arc;

use catalog_model::v2::{Action, Data, Outcome, ReadScope, ShopPatch};
use money::Currency;
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, check_identifier, parse},
    json::{Shop, ShopChange},
    openapi::{parameters::*, problems::*},
    problem::{Problem, bad_request},
    refusals::refusal,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Browse, FRONTEND, routes!(get)), Route::new(Access::Edit, FRONTEND, routes!(change))]
}

/// Returns the name and the currency of the shop
#[utoipa::path(
    get, path = "/v1/shop", operation_id = "getShop", tag = "items",
    params(Consistency, MinRevision),
    responses((status = 200, description = "The settings.", body = Shop)),
)]
async fn get(call: Call) -> Handled {
    let Read { data: Data::Shop(shop), origin } = call.read(ReadScope::Shop).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok(call.read_response(origin, Ok(ok(&Shop::from(&shop)))))
}

/// Changes the name or the currency of the shop
///
/// No cost is converted: 1250 reads as 12.50 in EUR, and as 1250 in JPY.
#[utoipa::path(
    patch, path = "/v1/shop", operation_id = "changeShop", tag = "items",
    params(IdempotencyKey),
    request_body(content = ShopChange, example = json!({"name": "Ada's Books", "currency": "EUR"})),
    responses(
        (status = 200, description = "The settings after the change.", body = Shop),
        (status = 409, description = UPGRADE_REQUIRED),
    ),
)]
async fn change(mut call: Call) -> Handled {
    let action = parse_change(&call.json_body(MAX_BODY).await?)?;
    call.write(action, Some(&call.key()?), |answer| {
        let Outcome::ShopChanged(shop) = &answer.outcome else { return Err(refusal(&answer.outcome)) };
        Ok(ok(&Shop::from(shop)))
    })
    .await
}

fn parse_change(body: &[u8]) -> Result<Action, Problem> {
    let change: ShopChange = parse("a change of the shop", MAX_BODY, body)?;
    if change == ShopChange::default() {
        return Err(bad_request("nothing to change: give name or currency"));
    }
    let invalid = |detail: String| Problem::new(422, "invalid", detail);
    let name = |name: String| check_identifier("name", &name).map(|()| Arc::from(name)).map_err(invalid);
    let code = |code: String| match Currency::from_code(&code) {
        Some(currency) => Ok(Arc::from(currency.code())),
        None => Err(invalid("currency must be an ISO 4217 code, such as USD or EUR".to_owned())),
    };
    let mut patch = ShopPatch::default();
    patch.name = change.name.map(|to| to.map(name).transpose()).transpose()?;
    patch.currency = change.currency.map(|to| to.map(code).transpose()).transpose()?;
    Ok(Action::ChangeShop(patch))
}
