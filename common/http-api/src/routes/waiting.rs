//! The waiting list of an item, and the opening of its sale. Customers join through `/v1/holds`.

use axum::{
    http::{StatusCode, header::ETAG},
    response::Response,
};
use catalog_model::v2::{self, Action, Data, Opening, Outcome, ReadScope};
use utoipa_axum::routes;

use super::{Access, FRONTEND, FRONTEND_AND_REPLICA, Route, submit::ok};
use crate::{
    backend::{Read, request::Call},
    body::check_no_body,
    items::{ItemName, no_such_item},
    json::WaitingList,
    off_sale::{self, OffSale, conceal, marked},
    openapi::parameters::*,
    refusals::refusal,
    response::{self, Handled, Refused},
    selling::waiting_list_json,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Browse, FRONTEND_AND_REPLICA, routes!(get)),
        Route::new(Access::Edit, FRONTEND, routes!(open)),
    ]
}

/// Returns the progress of an item's waiting list
///
/// The response is cached, so all waiting customers can poll it. A client needs to read its own hold only when its
/// `ticket` is at most `called`, when it wants more units than `max_quantity`, or when it has no ticket and the `state`
/// is `open`.
#[utoipa::path(
    get, path = "/v1/items/{n}/waiting-list", operation_id = "getWaitingList", tag = "holds",
    params(ItemNumber, CachedTags, Consistency, MinRevision),
    responses(
        (status = 200, description = "The list, which may be empty.", body = WaitingList, headers(("ETag"))),
        (status = 304, description = "The client's cached copy is current.", headers(("ETag"))),
    ),
)]
async fn get(call: Call) -> Handled {
    let number = match call.item()? {
        ItemName::Number(number) => number,
        name => match call.find(&name).await? {
            (Some(details), _) => details.item.item_number,
            (None, origin) => return Ok(call.read_response(origin, Err(name.unknown()))),
        },
    };
    let scope = ReadScope::WaitingList(number);
    let response = if let Some(cached) = call.backend.cached(&scope, call.read_options()?, call.deadline()) {
        cached.await?
    } else {
        let Read { data: Data::WaitingList(list), origin } = call.read(scope).await? else {
            return Err(Refused::unexpected_data());
        };
        let found = list.as_deref().map(|list| marked(with_etag(list), OffSale::of_list(list)));
        call.read_response(origin, found.ok_or_else(|| no_such_item(number)))
    };
    let response = conceal(&call, response, off_sale::waiting_list).await?;
    Ok(response::or_not_modified(response, call.if_none_match().as_deref()))
}

fn with_etag(list: &v2::WaitingList) -> Response {
    let (body, etag) = waiting_list_json(list);
    let mut response = response::json(StatusCode::OK, body);
    response::put(&mut response, ETAG, &etag);
    response
}

/// Opens the sale of an item now
///
/// Removes the item's `opens_at`, and puts the customers who joined the waiting list early into a random order. The
/// request does nothing if the sale is already open. Send no body, or `{}`.
#[utoipa::path(
    post, path = "/v1/items/{n}/open", operation_id = "openSale", tag = "holds",
    params(ItemNumber),
    responses((status = 200, description = "The list after the opening.", body = WaitingList)),
)]
async fn open(mut call: Call) -> Handled {
    let name = call.item()?;
    check_no_body(&call.body().await?)?;
    call.write(name.apply_to(Action::Open(Opening::new(name.number()))), None, |answer| {
        let Outcome::Opened(list) = &answer.outcome else { return Err(refusal(&answer.outcome)) };
        Ok(ok(&WaitingList::from(&**list)))
    })
    .await
}
