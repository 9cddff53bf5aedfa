//! `GET /v1/items:export`: streams all items as a file.

use std::sync::Arc;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use http_api::{
    backend::request::Call,
    response::{Handled, Refused},
};
use hyper::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use import_plan::stored;
use item_files::{Currency, ExportColumns, For};

use super::item_pages::{pages, read_shop, with_origin};
use crate::{
    front::Front,
    reply::{self, CutShort},
};

pub async fn download(front: Arc<Front>, call: &Call) -> Handled {
    let reader = match call.query("for") {
        None | Some("programs") => For::Programs,
        Some("spreadsheets") => For::Spreadsheets,
        Some(_) => return Err(Refused::new(400, "bad-request", "for must be programs or spreadsheets")),
    };
    let (shop, origin) = read_shop(&front).await?;
    let currency = shop.currency.as_deref().and_then(Currency::from_code);
    let (columns, mut header) = (ExportColumns::all(currency).with_locations(shop.locations), Vec::new());
    columns.write_header(&mut header, reader);
    let mut pages = Box::pin(pages(front.clone(), origin.revision, move |items| {
        let mut rows = Vec::new();
        items.into_iter().for_each(|item| columns.write_row(&mut rows, reader, &stored(item)));
        rows
    }));
    // Until the first page is there, a failure can still have its own status.
    let first = pages.try_next().await?.unwrap_or_default();
    let rest = pages.map_err(|_| CutShort("the store did not give all items".to_owned()));
    let mut response = reply::parts(stream::iter([Bytes::from(header), first].map(Ok)).chain(rest));
    reply::put(&mut response, CONTENT_TYPE, "text/csv; charset=utf-8");
    reply::put(&mut response, CONTENT_DISPOSITION, "attachment; filename=\"items.csv\"");
    response.headers_mut().extend(origin.cache_status.clone().map(|status| (reply::CACHE_STATUS, status)));
    Ok(with_origin(&front, origin, response))
}
