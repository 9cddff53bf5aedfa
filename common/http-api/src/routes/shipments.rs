//! The shipments of an order, and their corrections.

use catalog_model::v2::{self, Answer, Data, Outcome, ReadScope, WarehouseFault, WarehouseRefusal};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, Route,
    submit::{Draft, ok},
};
use crate::{
    backend::{Read, request::Call},
    body::MAX_BODY,
    json::{NewReallocation, NewShipment, Order, ShipmentCancellation, ShipmentChange, ShipmentList, StockWarning},
    level_eleven,
    openapi::parameters::*,
    page::digits,
    problem::Problem,
    refusals::{absent_order, item_at, refusal},
    response::{Handled, Refused},
    shipments::{parse_cancellation, parse_change, parse_reallocation, parse_shipment},
    shipped_ahead,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Stock, FRONTEND, routes!(ship)),
        Route::new(Access::ReadById, FRONTEND, routes!(list)),
        Route::new(Access::Stock, FRONTEND, routes!(change)),
        Route::new(Access::Stock, FRONTEND, routes!(cancel)),
        Route::new(Access::Stock, FRONTEND, routes!(reallocate)),
    ]
}

fn order(answer: &Answer) -> Draft {
    order_with(answer, Vec::new())
}

fn order_with(answer: &Answer, warnings: Vec<StockWarning>) -> Draft {
    match &answer.outcome {
        Outcome::Shipped(order) => Ok(ok(&Order::from(order).with_warnings(warnings))),
        outcome => Err(refusal(outcome)),
    }
}

/// Creates a `ShipmentChange`, with no fields set, for the order and the shipment that the request's path names.
fn named(call: &Call) -> Result<v2::ShipmentChange, Problem> {
    let unknown = || refusal(&Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::NoSuchShipment)));
    Ok(v2::ShipmentChange::new(call.id()?, call.path().split('/').nth(5).and_then(digits).ok_or_else(unknown)?))
}

/// Ships units of an order: all listed units or none
///
/// Without `lines`, or without a body, the request ships all units that are left to ship. The warning `shipped-ahead`
/// means that an older order is now waiting for units that this shipment took.
#[utoipa::path(
    post, path = "/v1/orders/{id}/shipments", operation_id = "shipUnits", tag = "warehouse",
    params(OrderId, IdempotencyKey, Lost),
    request_body(content = Option<NewShipment>, example = json!({
        "lines": [{"item_number": 1, "quantity": 1}], "location": "main", "reference": "1Z999", "from": "main",
        "if_shipped": 0,
    })),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn ship(mut call: Call) -> Handled {
    call.take_lost_mark()?;
    let id = call.id()?;
    let key = call.key()?;
    let body = call.body().await?;
    let action = parse_shipment(id, call.content_type(), &body)?;
    let decided = call.backend.write(action, &key, call.author(), call.deadline()).await;
    let warnings = shipped_ahead::warnings(&call, &decided).await;
    Ok(call.write_response(decided, Some(&key), |answer| order_with(answer, warnings)))
}

/// Lists the shipments of an order, including cancelled shipments
#[utoipa::path(
    get, path = "/v1/orders/{id}/shipments", operation_id = "listShipments", tag = "warehouse",
    params(OrderId, Consistency, MinRevision),
    responses((status = 200, description = "The shipments.", body = ShipmentList)),
)]
async fn list(call: Call) -> Handled {
    let Read { data: Data::Order(found), origin } = call.read_by_id(ReadScope::Order(call.id()?)).await? else {
        return Err(Refused::unexpected_data());
    };
    let list =
        found.map(|order| ok(&ShipmentList { shipments: Order::from(&order).shipments, revision: origin.revision }));
    Ok(call.read_response(origin, list.map_err(absent_order)))
}

/// Adds, corrects or removes the reference of a shipment
#[utoipa::path(
    patch, path = "/v1/orders/{id}/shipments/{shipment}", operation_id = "changeShipment", tag = "warehouse",
    params(OrderId, ShipmentId, IdempotencyKey),
    request_body(content = ShipmentChange, example = json!({"reference": "1Z998", "reason": "Mistyped"})),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn change(mut call: Call) -> Handled {
    let body = call.json_body(MAX_BODY).await?;
    call.write(parse_change(named(&call)?, &body)?, Some(&call.key()?), order).await
}

/// Cancels a shipment
///
/// The shipment's units return to the location that they left, and must be shipped again. They do not go on sale. If
/// a stock count has found a surplus since the shipment, `restock` must say whether that count included these units.
#[utoipa::path(
    post, path = "/v1/orders/{id}/shipments/{shipment}/cancel", operation_id = "cancelShipment", tag = "warehouse",
    params(OrderId, ShipmentId, IdempotencyKey),
    request_body(content = Option<ShipmentCancellation>, example = json!({"reason": "Wrong order", "restock": null})),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn cancel(mut call: Call) -> Handled {
    let body = call.body().await?;
    let action = parse_cancellation(named(&call)?, call.content_type(), &body)?;
    let key = call.key()?;
    let unanswered = match &action {
        v2::Action::ChangeShipment(change) if change.restock.is_none() => Some(change.shipment),
        _ => None,
    };
    let decided = level_eleven::write(&call, action, &key).await?;
    let warnings = match unanswered {
        Some(id) => level_eleven::counted_since(&call, &decided, id).await,
        None => Vec::new(),
    };
    Ok(call.write_response(decided, Some(&key), |answer| order_with(answer, warnings)))
}

/// Moves unshipped units of an order to another location: all listed units or none
#[utoipa::path(
    post, path = "/v1/orders/{id}/reallocations", operation_id = "reallocateUnits", tag = "warehouse",
    params(OrderId, IdempotencyKey),
    request_body(content = NewReallocation, example = json!({
        "to": "berlin", "from": "main", "lines": [{"item_number": 1, "quantity": 1}], "restock": false, "reason": "Missing",
        "missing": null,
    })),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn reallocate(mut call: Call) -> Handled {
    let body = call.json_body(MAX_BODY).await?;
    let action = parse_reallocation(call.id()?, &body)?;
    call.write_with_warnings(action, Some(&call.key()?), |answer, warnings| match &answer.outcome {
        Outcome::WarehouseRefused(refused @ WarehouseRefusal { fault: WarehouseFault::NotLeftToShip, units, .. })
            if refused.item_number.is_some() && !refused.is_cancelled =>
        {
            let detail = format!(
                "{}: {units} left of the order to move there, and nothing was done: send a smaller quantity",
                item_at(refused)
            );
            Err(Problem { detail, ..refusal(&answer.outcome) })
        }
        _ => order_with(answer, warnings),
    })
    .await
}
