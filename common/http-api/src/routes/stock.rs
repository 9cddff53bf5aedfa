//! Reads and counts the stock of items.

use axum::response::Response;
use catalog_model::v2::{
    Action, Data, Fulfilment, OrderQuery, Outcome, ReadScope, WarehouseCount, WarehouseFault, WarehouseRefusal,
    WarehouseStock,
};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{Read, ReadOptions, request::Call},
    body::{MAX_BATCH_BODY, MAX_BODY},
    items::{parse_count, parse_counts},
    json::{Counted, Stock, StockBatch, StockCount, StockWarning},
    level_eleven,
    notes::{count_warnings, notes_of},
    off_sale::{self, OffSale, conceal, marked},
    openapi::parameters::*,
    refusals::refusal,
    response::{Handled, Refused},
};

/// The maximum number of orders that a `below-committed` error lists.
const MAX_NAMED_ORDERS: u32 = 20;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND, routes!(get)),
        Route::new(Access::Stock, FRONTEND, routes!(count)),
        Route::new(Access::Stock, FRONTEND, routes!(count_many)),
    ]
}

/// Returns the stock of an item
///
/// The stock is cached like the item. With `read=linearizable`, the response includes every write that was acknowledged
/// anywhere before the read began.
#[utoipa::path(
    get, path = "/v1/items/{n}/stock", operation_id = "getStock", tag = "items",
    params(ItemNumber, Consistency, MinRevision),
    responses((status = 200, description = "The stock.", body = Stock)),
)]
async fn get(call: Call) -> Handled {
    let name = call.item()?;
    let options = call.read_options()?;
    if let Some(cached) = call.backend.cached_stock(&name, options, call.deadline()) {
        return conceal(&call, cached.await?, off_sale::stock).await;
    }
    let mut query = name.query();
    query.with_stock = true;
    query.without_attributes = true;
    let read = call.backend.read(ReadScope::Items(query), options, call.deadline()).await?;
    let mark = OffSale::of(&read.data);
    let Read { data: Data::Items { mut items, .. }, origin } = read else {
        return Err(Refused::unexpected_data());
    };
    let (stock, warehouse, sellable) =
        items.pop().map(|item| (item.stock, item.warehouse, item.sellable)).unwrap_or_default();
    let document =
        stock.map(|stock| Stock { sellable, ..Stock::new(stock, &warehouse.unwrap_or_default(), origin.revision) });
    let draft = document.map(|stock| marked(ok(&stock), mark)).ok_or_else(|| name.unknown());
    conceal(&call, call.read_response(origin, draft), off_sale::stock).await
}

/// The value of [`Stock::sellable`]: `None` if unknown, and `Some(None)` if the item never runs out.
type Sellable = Option<Option<u64>>;

/// Submits a stock count. If the count succeeds, `document` builds the response.
async fn submit(
    call: &Call,
    action: Action,
    document: fn(WarehouseCount, Sellable, Vec<StockWarning>, u64) -> Response,
) -> Handled {
    let key = call.key()?;
    let on_hand = match &action {
        Action::CountStock(count) => count.rows.first().map_or(0, |row| row.on_hand),
        _ => 0,
    };
    let decided = level_eleven::write(call, action, &key).await?;
    let orders = match decided.as_ref().map(|placed| (placed.answer.version, placed.answer.outcome.plain())) {
        Ok((version, Outcome::WarehouseRefused(why))) if why.fault == WarehouseFault::BelowCommitted => {
            committed_orders(call, why, version.revision).await
        }
        _ => None,
    };
    let warnings = count_warnings(&decided);
    let (noted, sellable) =
        notes_of(&decided).map(|notes| (notes.warehouse.clone(), notes.sellable)).unwrap_or_default();
    Ok(call.write_response(decided, Some(&key), |answer| {
        let count = match answer.outcome {
            Outcome::WarehouseCounted(ref count) => (**count).clone(),
            Outcome::Counted { counted, changed, ended_holds, stock } => {
                // `Outcome::Counted` omits the free units at `main` if `main` is not set to `sells: always`. Those
                // units are the counted total minus the available and held units.
                let mut warehouse = WarehouseStock::default();
                warehouse.set_aside = on_hand.saturating_sub(stock.available + stock.held);
                if let Some(noted) = noted.filter(|noted| noted.owed + noted.promised > 0) {
                    warehouse = *noted;
                }
                WarehouseCount::new(counted, changed, ended_holds, stock, warehouse)
            }
            ref other => {
                return Err(orders.into_iter().fold(refusal(other), |problem, ids| problem.with("orders", ids)));
            }
        };
        Ok(document(count, sellable, warnings, answer.version.revision))
    }))
}

/// The ids of the oldest orders that still have to ship the item in `refusal` from its location. `None` if the orders
/// cannot be read.
async fn committed_orders(call: &Call, refusal: &WarehouseRefusal, min_revision: u64) -> Option<Vec<String>> {
    let mut query = OrderQuery::new(None, MAX_NAMED_ORDERS, false);
    query.fulfilment = Some(Fulfilment::Unshipped);
    query.item = refusal.item_number;
    query.location.clone_from(&refusal.location);
    let options = ReadOptions { linearizable: false, min_revision };
    let mut ids = Vec::new();
    loop {
        let read = call.backend.read(ReadScope::Orders(query.clone()), options, call.deadline()).await.ok()?;
        let Data::Orders { orders, resume, .. } = read.data else { return None };
        ids.extend(orders.iter().map(|details| details.order.id.to_string()));
        query.after = resume;
        query.limit = MAX_NAMED_ORDERS - ids.len() as u32;
        if resume.is_none() || query.limit == 0 {
            return Some(ids);
        }
    }
}

/// Sets the stock of an item to a counted number
///
/// The count includes held units, and the remaining units become available. `on_shelf` also includes units that are
/// sold but not yet shipped. A count states what it expects, with `if_on_hand` or `if_on_shelf`, so that it undoes no
/// sale that was made meanwhile. Otherwise it needs `overwrite`.
#[utoipa::path(
    put, path = "/v1/items/{n}/stock", operation_id = "countStock", tag = "items",
    params(ItemNumber, IdempotencyKey),
    request_body(content = StockCount, example = json!({
        "on_hand": 98, "if_on_hand": 100, "if_on_shelf": 100, "end_holds": false, "reason": "Two were damaged", "location": "main",
        "without_committed": true, "accept_shortage": false, "overwrite": false, "tracked": false, "without_withdrawn": false,
    })),
    responses((status = 200, description = "The stock after the count.", body = Stock)),
)]
async fn count(mut call: Call) -> Handled {
    let name = call.item()?;
    let action = name.apply_to(parse_count(name.number(), &call.json_body(MAX_BODY).await?)?);
    submit(&call, action, |count, sellable, warnings, revision| {
        ok(&Stock {
            ended_holds: Some(count.ended_holds),
            sellable,
            warnings,
            ..Stock::new(count.stock, &count.warehouse, revision)
        })
    })
    .await
}

/// Counts many items, or adds to their stock: all rows or none
#[utoipa::path(
    post, path = "/v1/stock:batch", operation_id = "countStocks", tag = "items",
    params(IdempotencyKey),
    request_body(content = StockBatch, example = json!({
        "counts": [{"item_number": 1, "on_hand": 98, "if_on_hand": 100, "if_on_shelf": 100, "location": "main", "without_committed": true, "overwrite": false, "tracked": false, "without_withdrawn": false}, {"item_number": 3, "add_quantity": 12, "promised": false, "arrived": false}],
        "end_holds": false, "accept_shortage": false, "reason": "Stocktake", "overwrite": false,
    })),
    responses((status = 200, description = "All rows were applied, at one revision.", body = Counted)),
)]
async fn count_many(mut call: Call) -> Handled {
    let action = parse_counts(&call.json_body(MAX_BATCH_BODY).await?)?;
    submit(&call, action, |WarehouseCount { counted, changed, ended_holds, .. }, _, warnings, revision| {
        ok(&Counted { counted, changed, ended_holds, revision, warnings })
    })
    .await
}
