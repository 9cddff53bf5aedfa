//! `/v1/channels`: the orders that other sales channels have taken.

use catalog_model::v2::{Action, Data, Outcome, ReadScope, channel_order_id};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Read, request::Call},
    body::MAX_BATCH_BODY,
    channels::{parse_path, parse_report},
    json::{Order, OrderReport},
    openapi::parameters::*,
    refusals::no_such_order,
    response::{Handled, Refused},
    selling::refusal,
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Report, FRONTEND, routes!(report)), Route::new(Access::ReadById, FRONTEND, routes!(get))]
}

/// Reports the current state of an order that a sales channel has taken
///
/// The store applies the difference from the version that it already has. It takes the free units and records the rest
/// as owed, ignoring purchase limits and waiting lists. A report with a lower `version` changes nothing, so reports can
/// be sent in any order and any number of times. A shipped unit returns to stock only if a report says so. If the store
/// has to make an assumption, the order gets `warnings`.
#[utoipa::path(
    put, path = "/v1/channels/{channel}/orders/{number}", operation_id = "reportOrder", tag = "orders",
    params(ChannelCode, OrderNumber),
    request_body(content = OrderReport, example = json!({
        "version": 3, "cancelled": false, "customer": "ada", "locations": ["main"], "sold_at": "2026-12-01T09:00:00Z", "currency": "EUR",
        "lines": [{
            "item_number": 1, "sku": "MUG", "source_id": "4711", "title": "Mug", "quantity": 2, "unit_cost": 1200, "shipped": 1, "returned": 0,
            "id": "a", "location": "main",
        }],
        "discount": 100,
    })),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn report(mut call: Call) -> Handled {
    let (channel, number) = parse_path(call.path())?;
    let report = parse_report(channel, number, &call.json_body(MAX_BATCH_BODY).await?)?;
    call.write(Action::ReportOrder(Box::new(report)), None, |answer| match &answer.outcome {
        Outcome::Reported(order) => Ok(ok(&Order::from(order))),
        other => Err(refusal(other)),
    })
    .await
}

/// Returns an order that a sales channel has reported
#[utoipa::path(
    get, path = "/v1/channels/{channel}/orders/{number}", operation_id = "getChannelOrder", tag = "orders",
    params(ChannelCode, OrderNumber, Consistency, MinRevision),
    responses((status = 200, description = "The order.", body = Order)),
)]
async fn get(call: Call) -> Handled {
    let (channel, number) = parse_path(call.path())?;
    let scope = ReadScope::Order(channel_order_id(&channel, &number));
    let Read { data: Data::Order(order), origin } = call.read_by_id(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok(call.read_response(origin, order.map(|order| ok(&Order::from(&order))).map_err(|_| no_such_order())))
}
