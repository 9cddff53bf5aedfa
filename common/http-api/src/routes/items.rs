//! `/v1/items`: lists, reads, adds, changes and withdraws items.

mod at_location;
mod conditional;

use axum::{
    http::{StatusCode, header::ETAG},
    response::Response,
};
use catalog_model::v2::{Action, Data, ItemDetails, ItemQuery, Outcome, ReadScope, Withdrawal};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, FRONTEND_AND_REPLICA, Route,
    submit::{created, ok},
};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, MAX_IMPORT_BODY},
    items::{self, ItemName, keys_taken},
    json::{ImportBatch, Imported, Item, ItemChange, ItemPage, ItemSummary, NewItem, StockWarning},
    off_sale::{self, OffSale, conceal, marked},
    openapi::parameters::*,
    problem::Problem,
    refusals::{import_refusal, item_refusal, refusal},
    response::{self, Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND_AND_REPLICA, routes!(list)),
        Route::new(Access::Browse, FRONTEND, routes!(summary)),
        Route::new(Access::Edit, FRONTEND, routes!(add)),
        Route::new(Access::Edit, FRONTEND, routes!(import)),
        Route::new(Access::Browse, FRONTEND_AND_REPLICA, routes!(get)),
        Route::new(Access::Stock, FRONTEND, routes!(change)),
        Route::new(Access::Edit, FRONTEND, routes!(withdraw)),
    ]
}

/// Lists or searches items
///
/// Items are sorted by number unless `sort` is given. Paging neither repeats nor skips an item, as long as the value by
/// which the item is sorted does not change.
#[utoipa::path(
    get, path = "/v1/items", operation_id = "listItems", tag = "items",
    params(
        Topic, Search, Limit, AfterItem, Consistency, MinRevision, WithStock, Sku, Barcode, Product, Numbers, OnSale,
        MaxQuantity, StockAt, WithAttributes, Matching, SortItems, InStock, Owing, Promising, Lookup, WithKits,
    ),
    responses((status = 200, description = "The page.", body = ItemPage)),
)]
async fn list(call: Call) -> Handled {
    let with_stock = call.flag("stock")?;
    let mut query = parse_query(&call)?;
    query.with_stock = with_stock;
    items::set_lookup(&mut query, &call.query_all("lookup"), call.flag("with_kits")?)?;
    if let Some(code) = call.query("location") {
        return at_location::list(&call, query, code).await;
    }
    let is_cached = !query.owed && !query.promised && query.products.is_none() && query.lookup.is_none();
    let scope = ReadScope::Items(query.clone());
    if is_cached && let Some(cached) = call.backend.cached(&scope, call.read_options()?, call.deadline()) {
        return cached.await;
    }
    let Read { data: Data::Items { items, more }, origin } = call.read(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    call.page_response(origin, items.len(), move |revision| items::page(&items, &query, more, revision)).await
}

fn parse_query(call: &Call) -> Result<ItemQuery, Problem> {
    let page = items::ItemPage::new(items::ItemPage::NAMES.map(|name| call.query(name)));
    let mut query = items::parse_list(page, &call.query_all("sku"), call.query("attributes"))?;
    items::set_products(&mut query, &call.query_all("product"))?;
    query.max_quantity = call.query("max_quantity").map(items::parse_max_quantity).transpose()?;
    query.in_stock = call.flag("in_stock")?;
    query.owed = call.flag("owed")?;
    query.promised = call.flag("promised")?;
    Ok(query)
}

/// Counts the items that match the filters, in total and by topic
///
/// The request reads every matching item, and is not cached.
#[utoipa::path(
    get, path = "/v1/items:summary", operation_id = "countItems", tag = "items",
    params(Topic, Search, Matching, Product, OnSale, MaxQuantity, InStock, Owing, Promising, StockAt, Consistency, MinRevision),
    responses((status = 200, description = "The counts.", body = ItemSummary)),
)]
async fn summary(call: Call) -> Handled {
    let mut query = parse_query(&call)?;
    if let Some(code) = call.query("location") {
        at_location::narrow(&call, &mut query, code).await?;
    }
    let Read { data: Data::ItemSummary(summary), origin } = call.read(ReadScope::ItemSummary(query)).await? else {
        return Err(Refused::unexpected_data());
    };
    call.page_response(origin, summary.topics.len(), move |revision| ItemSummary::new(&summary, revision)).await
}

/// Returns an item, even if it is not on sale
///
/// Without the right `read` or `stock`, an item that is not on sale has only its required fields, `sku`, `options` and
/// `on_sale`.
#[utoipa::path(
    get, path = "/v1/items/{n}", operation_id = "getItem", tag = "items",
    params(ItemNumber, CachedTags, IfMatch, Consistency, MinRevision),
    responses(
        (status = 200, description = "The item.", body = Item, headers(("ETag"))),
        (status = 304, description = "The client's cached copy is current.", headers(("ETag"))),
    ),
)]
async fn get(call: Call) -> Handled {
    let name = call.item()?;
    let conditions = call.read_conditions()?;
    let scope = ReadScope::Item(name.number());
    let response = if let ItemName::Sku(_) = name {
        let (item, origin) = call.find(&name).await?;
        call.read_response(origin, item.as_ref().map(with_etag).ok_or_else(|| name.unknown()))
    } else if let Some(cached) = call.backend.cached(&scope, call.read_options()?, call.deadline()) {
        cached.await?
    } else {
        let Read { data: Data::Item(item), origin } = call.read(scope).await? else {
            return Err(Refused::unexpected_data());
        };
        call.read_response(origin, item.as_ref().map(with_etag).ok_or_else(|| name.unknown()))
    };
    conditional::read(&call, &conditions, conceal(&call, response, off_sale::item).await?)
}

/// Adds an item
#[utoipa::path(
    post, path = "/v1/items", operation_id = "addItem", tag = "items",
    params(IdempotencyKey),
    request_body(content = NewItem, example = json!({
        "item_number": 8, "title": "Paxos Made Live", "topic": "Consensus", "cost": 40, "quantity": 3, "per_customer": 2,
        "sku": "PAXOS-PB", "barcode": "0012345678905", "product": "paxos", "options": {"Binding": "Paperback"},
        "source_id": "4711", "attributes": {"vendor": "Ada"}, "tracked": true, "requires_shipping": true, "fee": false, "on_sale": true,
        "opens_at": "2030-12-01T09:00:00Z", "locations": [{"location": "berlin", "quantity": 2}], "parts": null,
        "without_withdrawn": false,
    })),
    responses((status = 201, description = "The new item.", body = Item, headers(("ETag")))),
)]
async fn add(mut call: Call) -> Handled {
    let action = items::parse_new_item(&call.json_body(MAX_BODY).await?)?;
    call.write_with_warnings(action, Some(&call.key()?), |answer, warnings| {
        let Outcome::Added(added) = &answer.outcome else { return Err(item_refusal(&answer.outcome)) };
        Ok(created(with_warnings(added, warnings), &format!("/v1/items/{}", added.item.item_number)))
    })
    .await
}

/// Adds or updates many items: all rows or none
#[utoipa::path(
    post, path = "/v1/items:batch", operation_id = "importItems", tag = "items",
    params(IdempotencyKey),
    request_body(content = ImportBatch, example = json!({"existing": "update", "items": [{
        "item_number": 101, "title": "Chains", "topic": "Replication", "cost": 15, "quantity": 5, "per_customer": 2,
        "sku": "CHAINS-PB", "barcode": "0012345678912", "product": "chains", "options": {"Binding": "Paperback"},
        "source_id": "4712", "attributes": {"vendor": "Ada"}, "tracked": true, "requires_shipping": true, "fee": false, "on_sale": true, "opens_at": null,
        "locations": [{"location": "berlin", "quantity": 2}], "parts": null, "if_unchanged": null, "without_withdrawn": false,
    }]})),
    responses((status = 200, description = "All rows were applied, at one revision.", body = Imported)),
)]
async fn import(mut call: Call) -> Handled {
    let action = items::parse_import(&call.json_body(MAX_IMPORT_BODY).await?)?;
    let rows = if let Action::ImportItems { items, .. } = &action { items.clone() } else { Vec::new() };
    call.write_with_warnings(action, Some(&call.key()?), |answer, warnings| match answer.outcome {
        Outcome::Imported { added, updated, kept } => {
            Ok(ok(&Imported { added, updated, kept, revision: answer.version.revision, warnings }))
        }
        Outcome::RowsTaken { count, rows: ref taken } => Err(keys_taken(count, taken, &rows)),
        ref other => Err(import_refusal(other)),
    })
    .await
}

/// Changes an item: all given fields or none
///
/// The right `stock` is enough only for `add_quantity`, with `location`, `reason`, `promised`, `arrived` and
/// `accept_shortage`.
#[utoipa::path(
    patch, path = "/v1/items/{n}", operation_id = "changeItem", tag = "items",
    params(ItemNumber, IfMatch, IfNoneMatch, IdempotencyKey),
    request_body(content = ItemChange, example = json!({
        "title": "Paxos Made Simple", "topic": "Consensus", "cost": 25, "add_quantity": -1, "per_customer": 40,
        "sku": "PAXOS-HC", "barcode": null, "product": "paxos", "options": {"Binding": "Hardcover"},
        "source_id": "4713", "attributes": {"vendor": "Ada", "image": null}, "tracked": true, "requires_shipping": true, "fee": false, "on_sale": true,
        "opens_at": null, "reason": "Water damage", "if_unchanged": {"barcode": null}, "location": "main",
        "promised": false, "arrived": null, "accept_shortage": false, "parts": null,
    })),
    responses((status = 200, description = "The item as it is now.", body = Item, headers(("ETag")))),
)]
async fn change(mut call: Call) -> Handled {
    let name = call.item()?;
    let conditions = call.conditions()?;
    let body = call.json_body(MAX_BODY).await?;
    let action = |if_match| Ok(name.apply_to(items::parse_change(name.number(), if_match, &body)?));
    conditional::write(&call, &conditions, action, |answer, warnings| {
        let Outcome::Changed(changed) = &answer.outcome else { return Err(item_refusal(&answer.outcome)) };
        Ok(with_warnings(changed, warnings))
    })
    .await
}

/// Withdraws an item. Its number is never used again
#[utoipa::path(
    delete, path = "/v1/items/{n}", operation_id = "withdrawItem", tag = "items",
    params(ItemNumber, IfMatch, IfNoneMatch, IdempotencyKey, EndHolds),
    responses(
        (status = 204, description = "The item was withdrawn.", headers(
            ("Live-Holds" = u64, description = "The number of holds with the item that can still be bought, if any."),
            ("Ended-Holds" = u64, description = "The number of holds that `end_holds` ended, if any."),
            ("Committed-Units" = u64, description = "Sold units of the item that are still left to ship, if there are any."),
            ("Absent-Units" = u64, description = "Sold or held units of the item that are on no shelf, if there are any. \
                Their orders keep waiting: `ready=false` lists them."),
            ("Broken-Kits" = String, description = "The numbers of the kits that the item is part of, separated \
                by commas. They cannot be sold until they get other parts."),
        )),
    ),
)]
async fn withdraw(call: Call) -> Handled {
    let name = call.item()?;
    let conditions = call.conditions()?;
    let end_holds = call.flag("end_holds")?;
    let action = |if_match| {
        let mut withdrawal = Withdrawal::new(name.number(), if_match);
        withdrawal.end_holds = end_holds;
        Ok(name.apply_to(Action::WithdrawItem(withdrawal)))
    };
    conditional::write(&call, &conditions, action, |answer, _| {
        let Outcome::Withdrawn { live_holds, ended_holds } = answer.outcome else {
            return Err(refusal(&answer.outcome));
        };
        let mut response = response::empty(StatusCode::NO_CONTENT);
        for (name, count) in [("live-holds", live_holds), ("ended-holds", ended_holds)] {
            if count > 0 {
                response.headers_mut().insert(name, count.into());
            }
        }
        Ok(response)
    })
    .await
}

fn with_etag(details: &ItemDetails) -> Response {
    marked(with_warnings(details, Vec::new()), OffSale::of_item(details))
}

fn with_warnings(details: &ItemDetails, warnings: Vec<StockWarning>) -> Response {
    let mut response = ok(&Item { warnings, ..Item::from(details) });
    response::put(&mut response, ETAG, &items::etag(&details.item));
    response
}
