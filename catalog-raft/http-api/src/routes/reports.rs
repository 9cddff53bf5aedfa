//! `/v1/journal` and `/v1/sales`.

use axum::http::{Method, header::VARY};
use catalog_model::v2::{Data, ReadScope};
use utoipa_axum::routes;

use super::{
    Access, FRONTEND, Route,
    local::{delegate, with_events},
};
use crate::{
    backend::{LocalEndpoint, Read, request::Call},
    dev_store,
    journal::{parse_query, read_page},
    json::{JournalPage, SalesReport},
    openapi::{parameters::*, problems::*},
    response::{self, Handled, Refused},
    sales::SalesRequest,
};

pub(super) fn routes() -> Vec<Route> {
    let events = [("entry", "JournalEntry"), ("bookmark", "JournalBookmark"), ("problem", "Problem")];
    vec![
        with_events(Route::new(Access::Read, FRONTEND, routes!(journal)), &events),
        Route::new(Access::Read, FRONTEND, routes!(sales)),
    ]
}

/// Lists or follows every movement of stock and change of a price, in commit order
///
/// A consumer that stores `next` together with what it did with a page sees each entry once.
///
/// With `Accept: text/event-stream` the entries come as Server-Sent Events, and new ones follow as they are committed.
/// The stream ignores `limit`, and waits instead of answering 503. The `id` of an event is its cursor. `bookmark` comes
/// about once a second when there is no `entry`. `problem` ends the stream, in place of a 409 or 410 that came too late.
#[utoipa::path(
    get, path = "/v1/journal", operation_id = "readJournal", tag = "reports",
    params(AfterCursor, Limit, WithItem, EntryKinds, SortOrder, Consistency, MinRevision, LastCursor, FromTime, ToTime, Zone, AtLocation, OfChannel),
    responses(
        (status = 200, description = "The page, or the stream.", body = JournalPage, headers(
            ("Vary"),
            ("X-Revision" = u64, description = "For a page: the revision that was read."),
            ("X-Served-By" = String, description = "For a page: the replica that gave it."),
            ("Cache-Status" = String, description = "For a page, which is never cached."),
            ("X-Accel-Buffering" = String, description = "`no`, for the stream."),
        )),
        (status = 409, description = UPGRADE_REQUIRED),
        (status = 410, description = "`cursor-gone`: the cursor names no entry, as after a restore. Discard what was \
            read after `resume_after`, and resume there. `0-0-0` is the beginning."),
        (status = 503, description = INDEX_NOT_READY),
    ),
)]
async fn journal(call: Call) -> Handled {
    let mut response = if call.accepts_events() && call.method() == Method::GET {
        delegate(LocalEndpoint::Journal, call).await?
    } else {
        let query = parse_query(|name| call.query(name))?;
        let (page, origin) = read_page(&*call.backend, &query, call.read_options()?, call.deadline()).await?;
        let rows = page.entries.len();
        let document = move |revision| JournalPage {
            entries: page.entries.iter().map(Into::into).collect(),
            next: page.next.to_string(),
            more: page.more,
            revision,
        };
        call.page_response(origin, rows, document).await?
    };
    response::put(&mut response, VARY, "accept");
    Ok(response)
}

/// Sums the units and money that were sold, returned, refunded and corrected
///
/// The period has at most 1,000 days. By default it ends today and has 30. Times must be whole quarter hours. A return
/// or cancellation counts on its own day, at the prices of its order. A report is of one currency.
#[utoipa::path(
    get, path = "/v1/sales", operation_id = "getSales", tag = "reports",
    params(FromTime, ToTime, Zone, GroupBy, Limit, Offset, Consistency, MinRevision, SalesCurrency, OfChannel, KitsAs),
    responses(
        (status = 200, description = "The report.", body = SalesReport),
        (status = 409, description = UPGRADE_REQUIRED),
        (status = 503, description = INDEX_NOT_READY),
    ),
)]
async fn sales(call: Call) -> Handled {
    let request = SalesRequest::parse(|name| call.query(name), dev_store::now())?;
    let Read { data: Data::Sales(sums), origin } = call.read(ReadScope::Sales(request.query.clone())).await? else {
        return Err(Refused::unexpected_data());
    };
    let rows = sums.periods.len().max(sums.items.len());
    call.page_response(origin, rows, move |revision| request.report(&sums, revision)).await
}
