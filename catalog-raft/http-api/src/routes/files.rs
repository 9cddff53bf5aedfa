//! `/v1/items:preview` and `/v1/items:export`: item files. They are declared here, and answered by the front end.

use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, local::delegate};
use crate::{
    backend::{LocalEndpoint, request::Call},
    json::{ImportPreview, ItemFile},
    openapi::{parameters::*, problems::*},
    response::Handled,
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Stock, FRONTEND, routes!(preview)), Route::new(Access::Read, FRONTEND, routes!(export))]
}

/// Reads an item file, and says what importing it would do
///
/// It changes nothing. To import the file, send the `requests` of the response in their order, each with an `Idempotency-Key`.
/// The file is read as by `catalogctl import`, and the parameters are that command's options.
#[utoipa::path(
    post, path = "/v1/items:preview", operation_id = "previewImport", tag = "items",
    params(FileColumn, FileEncoding, FileDecimal, FileLocation, FileLocations, FileInto, FileCount, FileSheet,
        FileHeaders, FileFractions, FileBadRows, ExistingItems, ExistingStock, FileDelivery, FileArrived, FileRoundPrices,
        FileUnknownStatus, FileBlankStock, FileChangedItems, FileAsk, FilePriceWords, FileStockWords, FileBadValues,
        FileExtraCells, FileSeparateRows, FileZeroPrice),
    request_body(content = ItemFile, content_type = "application/octet-stream"),
    responses(
        (status = 200, description = "What was read. A file with `errors` has no `requests`.", body = ImportPreview),
        (status = 409, description = UPGRADE_REQUIRED),
        (status = 413, description = "`content-too-large`: the file has more than 32 MiB, or needs too much memory or time."),
    ),
)]
async fn preview(call: Call) -> Handled {
    delegate(LocalEndpoint::Preview, call).await
}

/// Returns all items as a CSV file that an import reads
///
/// It has all columns, and each item once that exists during the whole download. If the store fails meanwhile, the connection is cut.
#[utoipa::path(
    get, path = "/v1/items:export", operation_id = "exportItems", tag = "items",
    params(ExportFor, ExportPrices, CountSheetOf, Consistency),
    responses(
        (status = 200, description = "The file.", body = String, content_type = "text/csv; charset=utf-8",
            headers(("Content-Disposition" = String, description = "Has a browser save it."))),
        (status = 404, description = NO_SUCH_LOCATION),
        (status = 409, description = UPGRADE_REQUIRED),
    ),
)]
async fn export(call: Call) -> Handled {
    delegate(LocalEndpoint::Export, call).await
}
