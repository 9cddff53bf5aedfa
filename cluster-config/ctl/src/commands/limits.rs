//! `limit`: shows or sets how many units of an item one customer can have.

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

/// The output of `limit`: an item's limit per customer, if it has one.
#[derive(Serialize)]
struct Limit {
    item_number: u64,
    per_customer: Option<u64>,
    revision: u64,
}

pub async fn show(tools: &mut Tools, item: &ItemRef) -> Result<(), Failure> {
    let item_number = tools.number_of(item, true).await?;
    let Stock { per_customer, revision, .. } =
        stock::latest(&tools.store, item_number).await.map_err(|error| tools.store.failed(error, None))?;
    print(tools, &Limit { item_number, per_customer, revision })
}

pub async fn set(tools: &mut Tools, item: &ItemRef, limit: CustomerLimit, key: &Key) -> Result<(), Failure> {
    let item_number = tools.number_to_change(item, key).await?;
    let change = ItemChange { per_customer: Some(limit.0.map(Into::into)), ..ItemChange::default() };
    let request = StoreRequest::patch(format!("/v1/items/{item_number}"), body(&change), &key.text);
    let Item { revision, .. } = super::items::write(tools, request, key).await?.json()?;
    let places = effects::places(&tools.store, item_number).await;
    let holds = effects::holds(&tools.store, item_number).await;
    effects::tell_of_customers(&change, places, holds);
    print(tools, &Limit { item_number, per_customer: limit.0, revision })
}

fn print(tools: &mut Tools, limit: &Limit) -> Result<(), Failure> {
    let most = limit.per_customer.map_or("no limit".to_owned(), |units| format!("at most {units}"));
    tools.out.json_or_line(limit, format_args!("item {}: {most} for each customer", limit.item_number))
}
