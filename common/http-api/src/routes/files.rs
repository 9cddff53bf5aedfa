//! Declares `/v1/items:preview` and `/v1/items:export`, which read and write item files. The front end implements them.

use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, local::delegate};
use crate::{
    backend::{LocalEndpoint, request::Call},
    json::{ImportPreview, ItemFile},
    openapi::parameters::*,
    response::Handled,
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new(Access::Stock, FRONTEND, routes!(preview)).upload_only(),
        Route::new(Access::Read, FRONTEND, routes!(export)),
    ]
}

/// Previews the import of an item file
///
/// This request changes nothing. To import the file, send the `requests` of the response in order, each with an
/// `Idempotency-Key`. The file is read in the same way as by `catalogctl import`, and the parameters match that
/// command's options. For an undo file, the `requests` take back the import that it records.
#[utoipa::path(
    post, path = "/v1/items:preview", operation_id = "previewImport", tag = "items",
    params(FileColumn, FileEncoding, FileDecimal, FileLocation, FileLocations, FileInto, FileCount, FileSheet,
        FileHeaders, FileFractions, FileBadRows, ExistingItems, ExistingStock, FileDelivery, FileArrived, FileRoundPrices,
        FileUnknownStatus, FileBlankStock, FileChangedItems, FileAsk, FilePriceWords, FileStockWords, FileBadValues,
        FileExtraCells, FileSeparateRows, FileZeroPrice, FileSheets, FileHeaderRow, FileHeadingRows,
        FileIdenticalRows, FileEndHolds, FileAcceptShortage),
    request_body(content = ItemFile, content_type = "application/octet-stream"),
    responses(
        (status = 200, description = "The preview. A file with `errors` has no `requests`.", body = ImportPreview),
        (status = 413, description = "`content-too-large`: the file has more than 32 MiB, or needs too much memory or time."),
    ),
)]
async fn preview(call: Call) -> Handled {
    delegate(LocalEndpoint::Preview, call).await
}

/// Exports all items as a CSV file that can be imported again
///
/// The file has all columns. Each item that exists throughout the download appears exactly once. If the store fails
/// during the download, the connection is closed before the file is complete.
#[utoipa::path(
    get, path = "/v1/items:export", operation_id = "exportItems", tag = "items",
    params(ExportFor, ExportPrices, CountSheetOf, Consistency),
    responses(
        (status = 200, description = "The file.", body = String, content_type = "text/csv; charset=utf-8",
            headers(("Content-Disposition" = String, description = "Makes a browser save the file."))),
    ),
)]
async fn export(call: Call) -> Handled {
    delegate(LocalEndpoint::Export, call).await
}
