//! `/v1/orders`: places, reads, returns, refunds and cancels orders.

use axum::http::header::RETRY_AFTER;
use catalog_model::{
    KeyOrigin,
    v2::{Action, Answer, Data, ReadScope},
};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, FRONTEND_AND_ORDER, Route,
    submit::{Draft, created, ok},
};
use crate::{
    backend::{Read, request::Call},
    body::MAX_BATCH_BODY,
    json::{Cancellation, Cancelled, NewOrder, NewRefund, NewReturn, Order, OrderBatch, OrderBatchAnswer, OrderPage},
    notes::{RETURN_UNCLEAR, warnings_in},
    openapi::parameters::*,
    page::parse_order_search,
    refusals::{absent_order, no_such_order},
    response::{self, Handled, IDEMPOTENCY_KEY, RETRY_SECONDS, Refused},
    selling,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Read, FRONTEND_AND_ORDER, routes!(list)),
        Route::new(Access::Buy, FRONTEND_AND_ORDER, routes!(place)),
        // Only front ends mount this route, because order servers use the same path for the binary batches from front
        // ends.
        Route::new(Access::Buy, FRONTEND, routes!(place_many)),
        Route::new(Access::ReadById, FRONTEND_AND_ORDER, routes!(get)),
        Route::new(Access::UndoSale, FRONTEND_AND_ORDER, routes!(return_units)),
        Route::new(Access::Refund, FRONTEND_AND_ORDER, routes!(refund)),
        Route::new(Access::UndoSale, FRONTEND_AND_ORDER, routes!(cancel)),
    ]
}

/// Lists or searches orders
///
/// An order must match all filters. The work for one request is bounded, so a filtered page may be short or empty:
/// follow `next` until it is null.
#[utoipa::path(
    get, path = "/v1/orders", operation_id = "listOrders", tag = "orders",
    params(
        Limit, AfterOrder, SortOrder, Consistency, MinRevision, OrderCustomer, WithItem, InState, FromTime, ToTime, Zone,
        InFulfilment, AtLocation, WithReference, IdSuffix, ShipmentReference, OfChannel, Unmatched, ReadyToShip,
    ),
    responses((status = 200, description = "The page.", body = OrderPage)),
)]
async fn list(call: Call) -> Handled {
    let scope = ReadScope::Orders(parse_order_search(|name| call.query(name))?);
    let Read { data: Data::Orders { orders, more, resume }, origin } = call.read(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    call.page_response(origin, orders.len(), move |revision| {
        let page = selling::order_page(&orders, more, revision);
        OrderPage { next: resume.map(|after| after.to_string()).or(page.next), ..page }
    })
    .await
}

/// Returns an order
#[utoipa::path(
    get, path = "/v1/orders/{id}", operation_id = "getOrder", tag = "orders",
    params(OrderId, Consistency, MinRevision),
    responses((status = 200, description = "The order.", body = Order)),
)]
async fn get(call: Call) -> Handled {
    let id = call.id().map_err(|_| no_such_order())?;
    let Read { data: Data::Order(order), origin } = call.read_by_id(ReadScope::Order(id)).await? else {
        return Err(Refused::unexpected_data());
    };
    Ok(call.read_response(origin, order.map(|order| ok(&Order::from(&order))).map_err(absent_order)))
}

/// Places an order: all lines or none
///
/// If the `Idempotency-Key` is a UUID, it becomes the order's id. Otherwise the id is derived from the key. To allow
/// only one order per customer, derive the key from the sale and the customer with a keyed hash.
#[utoipa::path(
    post, path = "/v1/orders", operation_id = "placeOrder", tag = "orders",
    params(IdempotencyKey, Ahead, Lost),
    request_body(content = NewOrder, example = json!({
        "lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": 50, "unit_cost": 45, "id": "a"}],
        "discount": 5, "customer": "ada", "note": "A gift",
        "locations": ["main"], "split": true, "shipped": false, "reference": "SO-1042", "channel": "web",
    })),
    responses((status = 201, description = "The order. A retry shows its current `state`.", body = Order)),
)]
async fn place(mut call: Call) -> Handled {
    call.take_lost_mark()?;
    let key = call.key()?;
    let body = call.body().await?;
    let mut action = selling::parse_purchase(call.content_type(), &body)?;
    if let Action::Buy(purchase) = &mut action {
        purchase.ahead = call.flag("ahead")?;
    }
    call.write(action, Some(&key), placed).await
}

pub(super) fn placed(answer: &Answer) -> Draft {
    let order = selling::order_of(&answer.outcome)?;
    Ok(created(ok(&order), &["/v1/orders/", &order.id].concat()))
}

/// Places many independent orders
///
/// The status is 200 even if some orders are refused, so check the result of each order. If one order is malformed, the
/// whole request is rejected, and the error's `order` is that order's position, from 0. `Idempotency-Key` applies only
/// to orders without a key of their own.
#[utoipa::path(
    post, path = "/v1/orders:batch", operation_id = "placeOrders", tag = "orders",
    params(IdempotencyKey, Lost),
    request_body(content = OrderBatch, example = json!({"orders": [{
        "lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": 50, "unit_cost": 45, "id": "a"}], "discount": 5,
        "customer": "ada", "note": "A gift", "idempotency_key": "ada-18", "locations": ["main"], "split": true, "shipped": false, "reference": "SO-1042", "channel": "web",
    }]})),
    responses((status = 200, description = "The result of each order.", body = OrderBatchAnswer, headers(
        ("X-Revision" = u64, description = "The newest revision of an outcome, if there is one."),
        ("X-Served-By" = String, description = "The leader that committed the orders, if any did."),
        ("Idempotency-Key" = String, description = "The request's key, if the request had one."),
        ("Retry-After" = u32, description = "If an order has no outcome: seconds until it can be retried with its key."),
    ))),
)]
async fn place_many(mut call: Call) -> Handled {
    call.take_lost_mark()?;
    let key = Some(call.key()?).filter(|key| key.origin == KeyOrigin::Client);
    let body = call.body_within(MAX_BATCH_BODY).await?;
    let orders = selling::parse_purchases(key.as_ref(), call.content_type(), &body)?;
    orders.iter().try_for_each(|(_, action)| call.check_right(action))?;
    let results = call.backend.write_all(orders, call.author(), call.deadline()).await;
    let needs_retry = results.iter().any(|(_, decided)| decided.is_err());
    let leader = results.iter().find_map(|(_, decided)| Some(decided.as_ref().ok()?.leader));

    let answer = selling::batch_answer(results);
    let mut response = ok(&answer);
    if needs_retry {
        response::put(&mut response, RETRY_AFTER, RETRY_SECONDS);
    }
    if let Some(key) = key {
        response::put(&mut response, IDEMPOTENCY_KEY, &key.text);
    }
    if let Some(leader) = leader {
        response::from_state(&mut response, answer.revision, call.backend.replica_name(leader));
    }
    Ok(response)
}

/// Returns units of an order to the shop: all listed units or none
///
/// Without `lines`, or without a body, the request returns all units that have not been returned yet.
#[utoipa::path(
    post, path = "/v1/orders/{id}/returns", operation_id = "returnUnits", tag = "orders",
    params(OrderId, IdempotencyKey),
    request_body(content = Option<NewReturn>, example = json!({
        "lines": [{"item_number": 1, "quantity": 1}], "restock": true, "reason": "Too small",
        "location": "main", "unshipped": false, "if_returned": 0, "missing": null,
    })),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn return_units(mut call: Call) -> Handled {
    let id = call.id()?;
    let key = call.key()?;
    let body = call.body().await?;
    let action = selling::parse_return(id, call.content_type(), &body)?;
    // A store at feature level 11 never sees `"unshipped": false`, and warns although the request was clear.
    let is_clear = matches!(&action, Action::Return(units) if units.shipped);
    call.write_with_notes(action, Some(&key), |answer, notes| {
        let mut warnings = warnings_in(notes);
        if is_clear {
            warnings.retain(|warning| warning.code != RETURN_UNCLEAR);
        }
        let order = Order { return_amount: notes.return_amount, ..selling::return_of(&answer.outcome)? };
        Ok(ok(&order.with_warnings(warnings)))
    })
    .await
}

/// Records a refund: money that was paid back without a return of goods
///
/// Returns and refunds together never exceed the amount paid, so a later return is worth at most the remaining amount.
#[utoipa::path(
    post, path = "/v1/orders/{id}/refunds", operation_id = "refundOrder", tag = "orders",
    params(OrderId, IdempotencyKey),
    request_body(content = NewRefund, example = json!({"amount": 10, "line": "1", "reason": "Dented"})),
    responses((status = 200, description = "The order as it is now.", body = Order)),
)]
async fn refund(mut call: Call) -> Handled {
    let id = call.id()?;
    let key = call.key()?;
    let body = call.body().await?;
    let action = selling::parse_refund(id, call.content_type(), &body)?;
    call.write(action, Some(&key), |answer| Ok(ok(&selling::order_of(&answer.outcome)?))).await
}

/// Cancels an order or a hold
///
/// If the order was placed, all of its remaining units are taken back. If the order has not been placed yet, it never
/// will be: a late request to place it gets 409 `cancelled`. Retrying is safe.
#[utoipa::path(
    post, path = "/v1/orders/{id}/cancel", operation_id = "cancelOrder", tag = "orders",
    params(OrderId),
    request_body(content = Option<Cancellation>, example = json!({"unless_bought": false, "reason": "Ordered twice", "restock_shipped": true})),
    responses((status = 200, description = "The order is cancelled.", body = Cancelled)),
)]
async fn cancel(mut call: Call) -> Handled {
    let id = call.id()?;
    let action = selling::parse_cancellation(id, &call.body().await?)?;
    call.write_with_warnings(action, None, |answer, warnings| {
        let mut cancelled = selling::cancellation_of(id, &answer.outcome)?;
        cancelled.warnings.extend(warnings);
        Ok(ok(&cancelled))
    })
    .await
}
