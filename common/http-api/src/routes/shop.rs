//! `/v1/shop`: the settings of the shop.

use std::sync::Arc;

use catalog_model::v2::{self, Action, Data, MAX_FORMER_CURRENCIES, Outcome, ReadScope, ShopPatch};
use money::Currency;
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, retention, submit::ok};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, check_identifier, parse},
    json::{Integer, Shop, ShopChange},
    openapi::parameters::*,
    problem::{Problem, bad_request, invalid},
    refusals::{TOO_LARGE, refusal},
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Browse, FRONTEND, routes!(get)), Route::new(Access::Edit, FRONTEND, routes!(change))]
}

/// Returns the settings of the shop
#[utoipa::path(
    get, path = "/v1/shop", operation_id = "getShop", tag = "items",
    params(Consistency, MinRevision),
    responses((status = 200, description = "The settings.", body = Shop)),
)]
async fn get(call: Call) -> Handled {
    let Read { data: Data::Shop(shop), origin } = call.read(ReadScope::Shop).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok(call.read_response(origin, Ok(ok(&document(&call, &shop)))))
}

/// Changes the settings of the shop
///
/// Changing the currency converts no prices: a `cost` of 1250 means 12.50 in EUR, and 1250 in JPY. So it needs
/// `keep_prices`. Orders and holds keep the currency in which they were made.
#[utoipa::path(
    patch, path = "/v1/shop", operation_id = "changeShop", tag = "items",
    params(IdempotencyKey),
    request_body(content = ShopChange, example = json!({
        "name": "Ada's Books", "currency": "EUR", "shipments": false, "strict_stock": true, "low_stock": 2,
        "erase_after_days": null, "confirm_erasure": false, "keep_prices": true, "closed": false,
    })),
    responses((status = 200, description = "The settings after the change.", body = Shop)),
)]
async fn change(mut call: Call) -> Handled {
    let change: ShopChange = parse("a change of the shop", MAX_BODY, &call.json_body(MAX_BODY).await?)?;
    let is_confirmed = change.confirm_erasure == Some(true);
    let patch = patch_of(change)?;
    let key = call.key()?;
    if let Some(Some(days)) = patch.erase_after_days
        && !is_confirmed
    {
        return Err(retention::unconfirmed(&call, days).await?.into());
    }
    call.write(Action::ChangeShop(patch), Some(&key), |answer| match &answer.outcome {
        Outcome::ShopChanged(shop) => Ok(ok(&document(&call, shop))),
        Outcome::TooLarge => {
            Err(TOO_LARGE
                .because(format!("the currency can be changed only {MAX_FORMER_CURRENCIES} times: leave it out")))
        }
        outcome => Err(refusal(outcome)),
    })
    .await
}

fn document(call: &Call, shop: &v2::Shop) -> Shop {
    Shop { image_origins: call.image_origins().to_vec(), ..shop.into() }
}

fn patch_of(change: ShopChange) -> Result<ShopPatch, Problem> {
    let name = |name: String| check_identifier("name", &name).map(|()| Arc::from(name)).map_err(invalid);
    let code = |code: String| match Currency::from_code(&code) {
        Some(currency) => Ok(Arc::from(currency.code())),
        None => Err(invalid("currency must be an ISO 4217 code, such as USD or EUR".to_owned())),
    };
    let mut patch = ShopPatch::default();
    patch.name = change.name.map(|to| to.map(name).transpose()).transpose()?;
    patch.currency = change.currency.map(|to| to.map(code).transpose()).transpose()?;
    patch.shipments = change.shipments;
    patch.strict_stock = change.strict_stock;
    let units = |units: Integer| units.check("low_stock", 0).map_err(invalid);
    patch.low_stock = change.low_stock.map(|to| to.map(units).transpose()).transpose()?;
    let days = |days: Integer| retention::check_days(days.at_least(1)).map_err(invalid);
    patch.erase_after_days = change.erase_after_days.map(|to| to.map(days).transpose()).transpose()?;
    if change.closed == Some(true) {
        return Err(invalid("closed can only be false: to stop selling, take the items off sale"));
    }
    patch.reopen = change.closed == Some(false);
    if patch == ShopPatch::default() {
        return Err(bad_request("nothing to change: give name, currency, shipments, low_stock or erase_after_days"));
    }
    patch.keep_prices = change.keep_prices == Some(true);
    Ok(patch)
}
