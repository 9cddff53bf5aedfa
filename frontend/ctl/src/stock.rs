//! Reads held units and limits, from servers of any release.

use http_api::json::{Item, ItemPage, Stock};
use serde::de::DeserializeOwned;

use crate::http::{Answer, RequestError, Store, StoreRequest};

/// Reads the stock of an item, linearizable. `None` if there is no such item, or the servers are from before holds.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<Stock>, RequestError> {
    match latest(store, item_number).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => Ok(None),
        other => other.map(Some),
    }
}

/// As [`read`], for an item that must exist.
pub async fn latest(store: &Store, item_number: u64) -> Result<Stock, RequestError> {
    let path = format!("/v1/items/{item_number}/stock");
    let answer = match store.send(&StoreRequest::get(format!("{path}?read=linearizable"))).await {
        // Front ends up to 1.3.0 refuse the parameter, and always read the latest stock.
        Err(RequestError::Refused { problem, .. }) if problem.status == 400 => {
            store.send(&StoreRequest::get(path)).await
        }
        other => other,
    };
    parse(&answer?)
}

/// Sends a request for a page with `stock=true`. `None` if the servers are too old for that.
pub async fn page(store: &Store, request: &StoreRequest) -> Result<Option<ItemPage>, RequestError> {
    match store.send(request).await {
        Err(RequestError::Refused { problem, .. }) if problem.needs_upgrade() => Ok(None),
        other => parse(&other?).map(Some),
    }
}

/// The item with this stock. Its quantity is replaced too, so that all units are from one moment.
pub fn merge(item: Item, stock: &Stock) -> Item {
    item.with_stock(stock.clone())
}

fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, RequestError> {
    answer
        .json()
        .map_err(|_| RequestError::Unavailable("the response has an unknown form: check the address".to_owned()))
}
