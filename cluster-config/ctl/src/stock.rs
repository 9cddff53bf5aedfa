//! Reads items' held units and limits per customer.

use http_api::json::Stock;
use serde::de::DeserializeOwned;

use crate::http::{Answer, RequestError, Store, StoreRequest};

/// Reads an item's stock with a linearizable read. Returns `None` if the item does not exist.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<Stock>, RequestError> {
    match latest(store, item_number).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => Ok(None),
        other => other.map(Some),
    }
}

/// Reads an item's stock with a linearizable read. Fails if the item does not exist.
pub async fn latest(store: &Store, item_number: u64) -> Result<Stock, RequestError> {
    let request = StoreRequest::get(format!("/v1/items/{item_number}/stock?read=linearizable"));
    parse(&store.send(&request).await?)
}

fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, RequestError> {
    answer.json().map_err(|_| RequestError::Unavailable("the response could not be parsed: check the address".into()))
}
