//! `/v1/items`: lists, reads, adds, changes and withdraws items.

mod conditional;

use axum::{
    http::{StatusCode, header::ETAG},
    response::Response,
};
use catalog_model::v2::{Action, Data, ItemDetails, Outcome, ReadScope, Withdrawal};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, FRONTEND_AND_REPLICA, Route,
    submit::{created, ok},
};
use crate::{
    backend::{Read, request::Call},
    body::{MAX_BODY, MAX_IMPORT_BODY},
    items::{self, no_such_item},
    json::{ImportBatch, Imported, Item, ItemChange, ItemPage, NewItem},
    openapi::{parameters::*, problems::*},
    refusals::{import_refusal, item_refusal, refusal, upgrade_required},
    response::{self, Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND_AND_REPLICA, routes!(list)),
        Route::new(Access::Edit, FRONTEND, routes!(add)),
        Route::new(Access::Edit, FRONTEND, routes!(import)),
        Route::new(Access::Browse, FRONTEND_AND_REPLICA, routes!(get)),
        Route::new(Access::Edit, FRONTEND, routes!(change)),
        Route::new(Access::Edit, FRONTEND, routes!(withdraw)),
    ]
}

/// Lists or searches items, sorted by number
#[utoipa::path(
    get, path = "/v1/items", operation_id = "listItems", tag = "items",
    params(
        Topic, Search, Limit, AfterItem, Consistency, MinRevision, WithStock, Sku, Barcode, Product, Numbers, OnSale,
        MaxQuantity,
    ),
    responses(
        (status = 200, description = "The page.", body = ItemPage),
        (status = 409, description = UPGRADE_REQUIRED),
    ),
)]
async fn list(call: Call) -> Handled {
    let with_stock = call.flag("stock")?;
    let mut query = items::parse_page(items::ItemPage::new(items::ItemPage::NAMES.map(|name| call.query(name))))?;
    query.with_stock = with_stock;
    query.max_quantity = call.query("max_quantity").map(items::parse_max_quantity).transpose()?;
    let scope = ReadScope::Items(query);
    if !with_stock && let Some(cached) = call.backend.cached(&scope, call.read_options()?, call.deadline()) {
        return cached.await;
    }
    let Read { data: Data::Items { items, more }, origin } = call.read(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    if with_stock && items.iter().any(|item| item.stock.is_none()) {
        return Err(upgrade_required().into());
    }
    call.page_response(origin, items.len(), move |revision| items::page(&items, more, revision)).await
}

/// Returns an item, even if it is not on sale
#[utoipa::path(
    get, path = "/v1/items/{n}", operation_id = "getItem", tag = "items",
    params(ItemNumber, CachedTags, IfMatch, Consistency, MinRevision),
    responses(
        (status = 200, description = "The item.", body = Item, headers(("ETag"))),
        (status = 304, description = "The client has it already.", headers(("ETag"))),
        (status = 404, description = NO_SUCH_ITEM),
        (status = 412, description = CHANGED_SINCE),
    ),
)]
async fn get(call: Call) -> Handled {
    let (number, conditions) = (call.item_number()?, call.read_conditions()?);
    let scope = ReadScope::Item(number);
    let response = if let Some(cached) = call.backend.cached(&scope, call.read_options()?, call.deadline()) {
        cached.await?
    } else {
        let Read { data: Data::Item(item), origin } = call.read(scope).await? else {
            return Err(Refused::unexpected_data());
        };
        call.read_response(origin, item.as_ref().map(with_etag).ok_or_else(|| no_such_item(number)))
    };
    conditional::read(&call, &conditions, response)
}

/// Adds an item
#[utoipa::path(
    post, path = "/v1/items", operation_id = "addItem", tag = "items",
    params(IdempotencyKey),
    request_body(content = NewItem, example = json!({
        "item_number": 8, "title": "Paxos Made Live", "topic": "Consensus", "cost": 40, "quantity": 3, "per_customer": 2,
        "sku": "PAXOS-PB", "barcode": "0012345678905", "product": "paxos", "options": {"Binding": "Paperback"},
        "source_id": "4711", "attributes": {"vendor": "Ada"}, "tracked": true, "on_sale": true,
        "opens_at": "2030-12-01T09:00:00Z",
    })),
    responses(
        (status = 201, description = "The new item.", body = Item, headers(("ETag"))),
        (status = 409, description = format!("{NUMBER_TAKEN} {ITEM_CONFLICT}")),
    ),
)]
async fn add(mut call: Call) -> Handled {
    let action = items::parse_new_item(&call.json_body(MAX_BODY).await?)?;
    call.write(action, Some(&call.key()?), |answer| {
        let Outcome::Added(added) = &answer.outcome else { return Err(item_refusal(&answer.outcome)) };
        Ok(created(with_etag(added), &format!("/v1/items/{}", added.item.item_number)))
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
        "source_id": "4712", "attributes": {"vendor": "Ada"}, "tracked": true, "on_sale": true, "opens_at": null,
    }]})),
    responses(
        (status = 200, description = "All rows were applied, at one revision.", body = Imported),
        (status = 404, description = "`no-such-item`: the row at `index` has an unknown key and no title."),
        (status = 409, description = format!("{NUMBER_TAKEN} {ITEM_CONFLICT}")),
    ),
)]
async fn import(mut call: Call) -> Handled {
    let action = items::parse_import(&call.json_body(MAX_IMPORT_BODY).await?)?;
    call.write(action, Some(&call.key()?), |answer| {
        let Outcome::Imported { added, updated, kept } = answer.outcome else {
            return Err(import_refusal(&answer.outcome));
        };
        Ok(ok(&Imported { added, updated, kept, revision: answer.version.revision }))
    })
    .await
}

/// Changes an item: all given members or none
#[utoipa::path(
    patch, path = "/v1/items/{n}", operation_id = "changeItem", tag = "items",
    params(ItemNumber, IfMatch, IfNoneMatch, IdempotencyKey),
    request_body(content = ItemChange, example = json!({
        "title": "Paxos Made Simple", "topic": "Consensus", "cost": 25, "add_quantity": -1, "per_customer": 40,
        "sku": "PAXOS-HC", "barcode": null, "product": "paxos", "options": {"Binding": "Hardcover"},
        "source_id": "4713", "attributes": {"vendor": "Ada", "image": null}, "tracked": true, "on_sale": true,
        "opens_at": null, "reason": "Water damage", "if_unchanged": {"barcode": null},
    })),
    responses(
        (status = 200, description = "The item as it is now.", body = Item, headers(("ETag"))),
        (status = 404, description = NO_SUCH_ITEM),
        (status = 409, description = format!("`below-zero`: the change takes more from the stock than is `left`. \
            `edit-conflict`: the item no longer has the values of `if_unchanged`. {ITEM_CONFLICT}")),
        (status = 412, description = CHANGED_SINCE),
    ),
)]
async fn change(mut call: Call) -> Handled {
    let (number, conditions) = (call.item_number()?, call.conditions()?);
    let body = call.json_body(MAX_BODY).await?;
    let action = |if_match| items::parse_change(number, if_match, &body);
    conditional::write(&call, &conditions, action, |answer| {
        let Outcome::Changed(changed) = &answer.outcome else { return Err(item_refusal(&answer.outcome)) };
        Ok(with_etag(changed))
    })
    .await
}

/// Withdraws an item. Its number is never used again
#[utoipa::path(
    delete, path = "/v1/items/{n}", operation_id = "withdrawItem", tag = "items",
    params(ItemNumber, IfMatch, IfNoneMatch, IdempotencyKey, EndHolds),
    responses(
        (status = 204, description = "Withdrawn.", headers(
            ("Live-Holds" = u64, description = "Holds with the item that can still be bought, if there are any."),
            ("Ended-Holds" = u64, description = "Holds that `end_holds` ended, if there were any."),
        )),
        (status = 404, description = NO_SUCH_ITEM),
        (status = 409, description = UPGRADE_REQUIRED),
        (status = 412, description = CHANGED_SINCE),
    ),
)]
async fn withdraw(call: Call) -> Handled {
    let (number, conditions, end_holds) = (call.item_number()?, call.conditions()?, call.flag("end_holds")?);
    let action = |if_match| {
        let mut withdrawal = Withdrawal::new(number, if_match);
        withdrawal.end_holds = end_holds;
        Ok(Action::WithdrawItem(withdrawal))
    };
    conditional::write(&call, &conditions, action, |answer| {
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
    let mut response = ok(&Item::from(details));
    response::put(&mut response, ETAG, &items::etag(&details.item));
    response
}
