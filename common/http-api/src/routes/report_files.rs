//! Declares the routes that return orders, sales and stock as CSV files. The front end implements them.

use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, local::delegate};
use crate::{
    backend::{LocalEndpoint, Report, request::Call},
    openapi::parameters::*,
    response::Handled,
};

pub(super) fn routes() -> Vec<Route> {
    Vec::from([routes!(orders), routes!(sales), routes!(stock)].map(|route| Route::new(Access::Read, FRONTEND, route)))
}

/// Exports all orders that match the filters as a CSV file
///
/// The file is that of `catalogctl orders -o csv`. `zone` also decides its column `day`.
/// If the store fails during the download, the connection is closed before the file is complete.
#[utoipa::path(
    get, path = "/v1/orders:export", operation_id = "exportOrders", tag = "orders",
    params(
        SortOrder, Consistency, MinRevision, OrderCustomer, WithItem, InState, FromTime, ToTime, Zone, InFulfilment,
        AtLocation, WithReference, IdSuffix, ShipmentReference, OfChannel, Unmatched, ReadyToShip,
    ),
    responses(
        (status = 200, description = "The file.", body = String, content_type = "text/csv; charset=utf-8",
            headers(("Content-Disposition" = String, description = "Makes a browser save the file."))),
    ),
)]
async fn orders(call: Call) -> Handled {
    delegate(LocalEndpoint::ReportFile(Report::Orders), call).await
}

/// Exports a sales report as a CSV file
///
/// The file is that of `catalogctl sales -o csv`. Without `currency`, it has the rows of each currency in turn.
/// If the store fails during the download, or new sales change a report of more than 50,000 items, the connection is
/// closed before the file is complete.
#[utoipa::path(
    get, path = "/v1/sales:export", operation_id = "exportSales", tag = "reports",
    params(FromTime, ToTime, Zone, GroupBy, Consistency, MinRevision, SalesCurrency, OfChannel, KitsAs, CalendarPeriod),
    responses(
        (status = 200, description = "The file.", body = String, content_type = "text/csv; charset=utf-8",
            headers(("Content-Disposition" = String, description = "Makes a browser save the file."))),
    ),
)]
async fn sales(call: Call) -> Handled {
    delegate(LocalEndpoint::ReportFile(Report::Sales), call).await
}

/// Exports the units that were on each shelf at the end of a day as a CSV file
///
/// The file is that of `catalogctl stock -o csv`.
/// If the store fails during the download, the connection is closed before the file is complete.
#[utoipa::path(
    get, path = "/v1/stock:export", operation_id = "exportStock", tag = "reports",
    params(StockDay, Zone, AtLocation, Consistency, MinRevision),
    responses(
        (status = 200, description = "The file.", body = String, content_type = "text/csv; charset=utf-8",
            headers(("Content-Disposition" = String, description = "Makes a browser save the file."))),
    ),
)]
async fn stock(call: Call) -> Handled {
    delegate(LocalEndpoint::ReportFile(Report::Stock), call).await
}
