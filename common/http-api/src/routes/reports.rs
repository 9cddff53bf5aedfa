//! `/v1/journal`, `/v1/sales` and `/v1/stock`.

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
    json::{JournalPage, SalesReport, StockReport},
    openapi::parameters::*,
    past_stock::PastStockRequest,
    refusals::no_such_location,
    response::{self, Handled, Refused},
    sales::SalesRequest,
};

pub(super) fn routes() -> Vec<Route> {
    let events = [("entry", "JournalEntry"), ("bookmark", "JournalBookmark"), ("problem", "Problem")];
    vec![
        with_events(Route::new(Access::Read, FRONTEND, routes!(journal)), &events),
        Route::new(Access::Read, FRONTEND, routes!(sales)),
        Route::new(Access::Read, FRONTEND, routes!(past_stock)),
    ]
}

/// Lists or streams every stock movement and price change, in commit order
///
/// A client sees each entry exactly once if it saves `next` atomically with the results of processing the page.
///
/// With `Accept: text/event-stream`, the entries are sent as Server-Sent Events, and new entries follow as they are
/// committed. The stream ignores `limit`, and waits instead of returning 503. The `id` of an event is its cursor. While
/// there is no `entry` event, a `bookmark` event is sent about once a second. If a 409 or 410 error occurs after the
/// stream has started, a `problem` event reports the error and ends the stream.
#[utoipa::path(
    get, path = "/v1/journal", operation_id = "readJournal", tag = "reports",
    params(AfterCursor, Limit, WithItem, EntryKinds, SortOrder, Consistency, MinRevision, LastCursor, FromTime, ToTime, Zone, AtLocation, OfChannel),
    responses(
        (status = 200, description = "The page, or the stream.", body = JournalPage, headers(
            ("Vary"),
            ("X-Revision" = u64, description = "For a page: the revision that was read."),
            ("X-Served-By" = String, description = "For a page: the replica that served it."),
            ("Cache-Status" = String, description = "For a page: how the cache was used. Pages are never cached."),
            ("X-Accel-Buffering" = String, description = "`no`, for the stream."),
        )),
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
/// The period can have at most 1,000 days with `by=day`, and otherwise 1,000 months. The default is the 30 days that
/// end today. Times must fall on quarter hours. A return or cancellation counts on the day on which it happened, at the
/// prices of its order. A report covers one currency.
#[utoipa::path(
    get, path = "/v1/sales", operation_id = "getSales", tag = "reports",
    params(FromTime, ToTime, Zone, GroupBy, ReportLimit, Offset, Consistency, MinRevision, SalesCurrency, OfChannel, KitsAs, CalendarPeriod),
    responses((status = 200, description = "The report.", body = SalesReport)),
)]
async fn sales(call: Call) -> Handled {
    let request = SalesRequest::parse(|name| call.query(name), dev_store::now())?;
    let Read { data: Data::Sales(sums), origin } = call.read(ReadScope::Sales(request.query.clone())).await? else {
        return Err(Refused::unexpected_data());
    };
    let rows = sums.periods.len().max(sums.items.len());
    call.page_response(origin, rows, move |revision| request.report(&sums, revision)).await
}

/// Lists the units that were on each shelf at the end of a day
///
/// The store works back from the present stock through the journal, at low priority. Until that is done, pages are
/// empty and `percent` is the progress. Request `next` at once, until it is null.
#[utoipa::path(
    get, path = "/v1/stock", operation_id = "getPastStock", tag = "reports",
    params(StockDay, Zone, AtLocation, ReportLimit, AfterShelves, Consistency, MinRevision),
    responses((status = 200, description = "A page of the report.", body = StockReport)),
)]
async fn past_stock(call: Call) -> Handled {
    let request = PastStockRequest::parse(|name| call.query(name), dev_store::now())?;
    let scope = ReadScope::PastStock(request.query.clone());
    let Read { data: Data::PastStock(page), origin } = call.read(scope).await? else {
        return Err(Refused::unexpected_data());
    };
    if let Some(code) = request.query.location.as_ref().filter(|_| page.is_location_unknown) {
        return Err(no_such_location(code).into());
    }
    call.page_response(origin, page.shelves.len(), move |revision| request.report(&page, revision)).await
}
