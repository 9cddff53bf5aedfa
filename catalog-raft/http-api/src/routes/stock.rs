//! Reads and counts the stock of items.

use catalog_model::v2::{Data, Outcome, ReadScope};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Read, ReadOptions, request::Call},
    body::{MAX_BATCH_BODY, MAX_BODY},
    items::{no_such_item, parse_count, parse_counts},
    json::{Counted, Stock, StockBatch, StockCount},
    openapi::{parameters::*, problems::*},
    refusals::refusal,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND, routes!(get)),
        Route::new(Access::Edit, FRONTEND, routes!(count)),
        Route::new(Access::Edit, FRONTEND, routes!(count_many)),
    ]
}

/// Returns the current stock of an item
///
/// Never cached: it shows every write that was acknowledged anywhere before the read began.
#[utoipa::path(
    get, path = "/v1/items/{n}/stock", operation_id = "getStock", tag = "items",
    params(ItemNumber),
    responses((status = 200, description = "The stock.", body = Stock), (status = 404, description = NO_SUCH_ITEM)),
)]
async fn get(call: Call) -> Handled {
    let number = call.item_number()?;
    let options = ReadOptions { linearizable: true, min_revision: 0 };
    let read = call.backend.read(ReadScope::Stock(number), options, call.deadline()).await?;
    let Read { data: Data::Stock(stock), origin } = read else { return Err(Refused::unexpected_data()) };
    let draft = stock.map(|stock| ok(&Stock::new(stock, origin.revision))).ok_or_else(|| no_such_item(number));
    Ok(call.read_response(origin, draft))
}

/// Sets the units on hand of an item
///
/// Held units are part of the count, and the rest becomes available.
#[utoipa::path(
    put, path = "/v1/items/{n}/stock", operation_id = "countStock", tag = "items",
    params(ItemNumber, IdempotencyKey),
    request_body(content = StockCount, example = json!({
        "on_hand": 98, "if_on_hand": 100, "end_holds": false, "reason": "Two were damaged",
    })),
    responses(
        (status = 200, description = "The stock after the count.", body = Stock),
        (status = 404, description = NO_SUCH_ITEM),
        (status = 409, description = NOT_COUNTED),
    ),
)]
async fn count(mut call: Call) -> Handled {
    let action = parse_count(call.item_number()?, &call.json_body(MAX_BODY).await?)?;
    call.write(action, Some(&call.key()?), |answer| {
        let Outcome::Counted { stock, ended_holds, .. } = answer.outcome else { return Err(refusal(&answer.outcome)) };
        Ok(ok(&Stock { ended_holds: Some(ended_holds), ..Stock::new(stock, answer.version.revision) }))
    })
    .await
}

/// Sets the units on hand of many items: all rows or none
#[utoipa::path(
    post, path = "/v1/stock:batch", operation_id = "countStocks", tag = "items",
    params(IdempotencyKey),
    request_body(content = StockBatch, example = json!({
        "counts": [{"item_number": 1, "on_hand": 98, "if_on_hand": 100}], "end_holds": false, "reason": "Stocktake",
    })),
    responses(
        (status = 200, description = "All rows were applied, at one revision.", body = Counted),
        (status = 404, description = NO_SUCH_ITEM),
        (status = 409, description = NOT_COUNTED),
    ),
)]
async fn count_many(mut call: Call) -> Handled {
    let action = parse_counts(&call.json_body(MAX_BATCH_BODY).await?)?;
    call.write(action, Some(&call.key()?), |answer| {
        let Outcome::Counted { counted, changed, ended_holds, .. } = answer.outcome else {
            return Err(refusal(&answer.outcome));
        };
        Ok(ok(&Counted { counted, changed, ended_holds, revision: answer.version.revision }))
    })
    .await
}
