//! Reduces what a customer reads about an item that is not on sale to what a basket with that item needs.
//!
//! Such an item may be a draft. The front end's cache is shared by all clients, so it keeps the full document with a
//! mark, and the route reduces a marked response for each customer.

use axum::{
    body::{Body, to_bytes},
    http::header::CACHE_CONTROL,
    response::Response,
};
use catalog_model::v2::{Data, ItemDetails, WaitingList, WarehouseStock};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    backend::request::Call,
    json,
    response::{Handled, NO_STORE, Refused},
};

/// The extension that marks a response about one item that is not on sale.
#[derive(Debug, Clone, Copy)]
pub struct OffSale;

impl OffSale {
    /// The mark for the response about the one item in `data`.
    pub fn of(data: &Data) -> Option<Self> {
        match data {
            Data::Item(item) => Self::of_item(item.as_ref()?),
            Data::Items { items, .. } => Self::of_item(items.first()?),
            Data::WaitingList(list) => Self::of_list(list.as_deref()?),
            _ => None,
        }
    }

    pub(crate) fn of_item(details: &ItemDetails) -> Option<Self> {
        details.profile.as_ref()?.off_sale.then_some(Self)
    }

    /// A list that customers have joined is not marked, because they follow its progress during a pause too.
    pub(crate) fn of_list(list: &WaitingList) -> Option<Self> {
        (list.paused && list.joined == 0).then_some(Self)
    }
}

/// Adds `mark`, if there is one, to `response`.
pub fn marked(mut response: Response, mark: Option<OffSale>) -> Response {
    if let Some(mark) = mark {
        response.extensions_mut().insert(mark);
    }
    response
}

/// Applies `reduce` to the document in `response`, if the response is marked and the client is a customer.
pub(crate) async fn conceal<T: Serialize + DeserializeOwned>(
    call: &Call,
    response: Response,
    reduce: fn(T) -> T,
) -> Handled {
    if !call.lacks.read_and_stock || response.extensions().get::<OffSale>().is_none() {
        return Ok(response);
    }
    let (mut head, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.map_err(|_| Refused::unexpected_data())?;
    let document = serde_json::from_slice(&body).map_err(|_| Refused::unexpected_data())?;
    // Both documents have the same entity tag, so no HTTP cache may take one for the other.
    head.headers.insert(CACHE_CONTROL, NO_STORE);
    Ok(Response::from_parts(head, Body::from(json::to_vec(&reduce(document)))))
}

/// The fields that every item has, and those that identify a basket's line.
pub(crate) fn item(full: json::Item) -> json::Item {
    let json::Item { item_number, title, topic, cost, quantity, revision, sku, options, on_sale, .. } = full;
    json::Item { item_number, title, topic, cost, quantity, revision, sku, options, on_sale, ..json::Item::default() }
}

/// The item's `quantity`, and that none of it can be bought.
pub(crate) fn stock(full: json::Stock) -> json::Stock {
    let units = catalog_model::Stock { available: full.available, held: 0, per_customer: None };
    json::Stock { sellable: full.sellable, ..json::Stock::new(units, &WarehouseStock::default(), full.revision) }
}

/// An empty list that is paused, without the time of the sale.
pub(crate) fn waiting_list(full: json::WaitingList) -> json::WaitingList {
    json::WaitingList { state: json::SaleState::Open, opens_at: None, opened_at: None, ..full }
}
