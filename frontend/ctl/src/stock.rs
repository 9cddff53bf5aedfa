//! Reads held units and limits, from servers of any release.

use http_api::json::{Item, ItemPage, Stock};
use serde::de::DeserializeOwned;

use crate::http::{Answer, RequestError, Store, StoreRequest};

/// Reads the stock of an item, linearizable. `None` if there is no such item, or the servers are from before holds.
pub async fn read(store: &Store, item_number: u64) -> Result<Option<Stock>, RequestError> {
    match store.send(&StoreRequest::get(format!("/v1/items/{item_number}/stock"))).await {
        Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 404 | 410) => Ok(None),
        other => parse(&other?).map(Some),
    }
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
