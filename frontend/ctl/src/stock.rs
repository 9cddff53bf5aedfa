//! Reads items' held units and limits per customer, from servers of any release.

use http_api::json::{ItemPage, Stock};
use serde::de::DeserializeOwned;

use crate::http::{Answer, RequestError, Store, StoreRequest};

/// Reads an item's stock with a linearizable read. Returns `None` if the item does not exist, or if the servers are too
/// old to support holds.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<Stock>, RequestError> {
    match latest(store, item_number).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => Ok(None),
        other => other.map(Some),
    }
}

/// Reads an item's stock with a linearizable read. Fails if the item does not exist.
pub async fn latest(store: &Store, item_number: u64) -> Result<Stock, RequestError> {
    let path = format!("/v1/items/{item_number}/stock");
    let answer = match store.send(&StoreRequest::get(format!("{path}?read=linearizable"))).await {
        // Retry without `read=linearizable`: front ends up to 1.3.0 reject the parameter, and always read the latest
        // stock.
        Err(RequestError::Refused { problem, .. }) if problem.status == 400 => {
            store.send(&StoreRequest::get(path)).await
        }
        other => other,
    };
    parse(&answer?)
}

/// Sends a request for a page of items that has `stock=true`. Returns `None` if the servers are too old for that
/// parameter.
pub async fn page(store: &Store, request: &StoreRequest) -> Result<Option<ItemPage>, RequestError> {
    match store.send(request).await {
        Err(RequestError::Refused { problem, .. }) if problem.needs_upgrade() => Ok(None),
        other => parse(&other?).map(Some),
    }
}

fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, RequestError> {
    answer.json().map_err(|_| RequestError::Unavailable("the response could not be parsed: check the address".into()))
}
