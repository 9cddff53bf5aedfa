//! `limit`.

use http_api::json::{Item, ItemChange, Stock};
use serde::Serialize;

use super::{Tools, body, effects};
use crate::{
    cli::{CustomerLimit, ItemRef},
    failure::Failure,
    http::StoreRequest,
    key::Key,
    stock,
};

/// The limit of an item.
#[derive(Serialize)]
struct Limit {
    item_number: u64,
    per_customer: Option<u64>,
    revision: u64,
}

pub async fn show(tools: &mut Tools, item: &ItemRef) -> Result<(), Failure> {
    let item_number = match item {
        ItemRef::Number(number) => *number,
        ItemRef::Sku(sku) => tools.find_sku(sku, true).await?.item_number,
    };
    let Stock { per_customer, revision, .. } =
        stock::latest(&tools.store, item_number).await.map_err(|error| tools.store.failed(error, None))?;
    print(tools, &Limit { item_number, per_customer, revision })
}

pub async fn set(tools: &mut Tools, item: &ItemRef, limit: CustomerLimit, key: &Key) -> Result<(), Failure> {
    let item_number = tools.number_to_change(item, key).await?;
    let change = ItemChange { per_customer: Some(limit.0.map(Into::into)), ..ItemChange::default() };
    let request =
        StoreRequest::patch(format!("/v1/items/{item_number}"), body(&change), &key.text).repeated(key.is_given);
    let answer = tools.write(&request).await.map_err(|error| tools.write_failed(error, key))?;
    let Item { revision, .. } = answer.json()?;
    let places = effects::places(&tools.store, item_number).await;
    let holds = effects::holds(&tools.store, item_number).await;
    effects::tell_of_customers(&change, places, holds);
    print(tools, &Limit { item_number, per_customer: limit.0, revision })
}

fn print(tools: &mut Tools, limit: &Limit) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(limit);
    }
    match limit.per_customer {
        Some(units) => tools.out.line(format_args!("item {}: at most {units} for each customer", limit.item_number)),
        None => tools.out.line(format_args!("item {}: no limit for each customer", limit.item_number)),
    }
}
