//! `/v1/items:changes`: the feed of changed items, with which a client keeps a copy of the catalogue up to date.

use catalog_model::v2::{self, ChangeQuery, Data, ReadScope};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route};
use crate::{
    backend::{Origin, Read, ReadOptions, request::Call},
    items::parse_attributes,
    json::ChangePage,
    openapi::parameters::*,
    page::{parse_after, parse_limit},
    refusals::CURSOR_GONE,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Read, FRONTEND, routes!(changes))]
}

/// Lists the items that have changed, each once, in the order of their last change
///
/// The list includes items that are not on sale, and withdrawn items. A client that reads until `more` is false has all
/// items as they are at `revision`. A cursor works at any front end, and stays valid unless the store is restored.
#[utoipa::path(
    get, path = "/v1/items:changes", operation_id = "listChangedItems", tag = "items",
    params(AfterChange, Limit, WithAttributes, Consistency, MinRevision),
    responses((status = 200, description = "The page.", body = ChangePage)),
)]
async fn changes(call: Call) -> Handled {
    let after = parse_after(call.query("after"), |text| text.parse().ok())?;
    let mut query = ChangeQuery::new(after, parse_limit(call.query("limit"))?);
    query.without_attributes = !parse_attributes(call.query("attributes"))?;
    let (page, origin) = read_changes(&call, query, call.read_options()?).await?;
    call.page_response(origin, page.items.len(), move |revision| ChangePage {
        items: page.items.iter().map(Into::into).collect(),
        next: page.next.to_string(),
        more: page.more,
        revision,
    })
    .await
}

pub(super) async fn read_changes(
    call: &Call,
    query: ChangeQuery,
    options: ReadOptions,
) -> Result<(v2::ChangePage, Origin), Refused> {
    let read = call.backend.read(ReadScope::Changes(query), options, call.deadline()).await?;
    let Read { data: Data::Changes(page), origin } = read.ready()? else { return Err(Refused::unexpected_data()) };
    let detail = "this cursor is from another store, or from before a restore: drop your copy of the items, and start \
                  from the beginning";
    Ok((page.ok_or_else(|| CURSOR_GONE.because(detail))?, origin))
}
