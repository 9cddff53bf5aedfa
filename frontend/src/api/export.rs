//! `GET /v1/items:export`: streams all items as a file.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::v2::{ItemQuery, Shop};
use futures::{StreamExt, TryStreamExt, stream};
use http_api::{
    backend::request::Call,
    locations::{of_shop, parse_code},
    refusals::{BAD_REQUEST, no_such_location},
    response::{Handled, Refused},
};
use hyper::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use import_plan::{parse_decimal, stored};
use item_files::{CountSheet, Currency, ExportColumns, For};

use super::item_pages::{has_any, newest_entry, pages, read_shop, with_origin};
use crate::{
    front::Front,
    reply::{self, CutShort},
};

pub async fn download(front: Arc<Front>, call: &Call) -> Handled {
    // An export is always linearizable, so the parameter `read` is only validated.
    if call.query("read").is_some_and(|read| read != "linearizable") {
        return Err(Refused::new(&BAD_REQUEST, "read can only be linearizable: write that, or leave read out"));
    }
    let reader = match call.query("for") {
        None => For::Anyone,
        Some("programs") => For::Programs,
        Some("spreadsheets") => For::Spreadsheets,
        Some(_) => return Err(Refused::new(&BAD_REQUEST, "the parameter for must be programs or spreadsheets")),
    };
    let prices = call.query("prices").map(parse_decimal).transpose();
    let prices = prices.map_err(|why| Refused::new(&BAD_REQUEST, format!("prices: {why}")))?;
    let (shop, origin) = read_shop(&front).await?;
    let currency = shop.currency.as_deref().and_then(Currency::from_code);
    let (sheet, min_revision) = match call.query("location") {
        Some(code) => {
            let location = known_location(&shop, code)?;
            let (revision, read_at) = newest_entry(&front, origin.revision).await?;
            (Some(CountSheet { location, revision }), read_at)
        }
        None => (None, origin.revision),
    };
    let name = sheet.as_ref().map_or_else(|| "items".to_owned(), |sheet| format!("count-{}", sheet.location));
    // The header depends on the items, but is sent before they are read.
    let balances = sheet.is_none()
        && (has_any(&front, origin.revision, |query| query.owed = true).await?
            || has_any(&front, origin.revision, |query| query.promised = true).await?);
    let parts = sheet.is_none() && has_any(&front, origin.revision, |query| query.kits = true).await?;
    let columns =
        ExportColumns::all(currency).with_prices(prices).with_locations(shop.locations).with_optional(balances, parts);
    let mut header = Vec::new();
    match &sheet {
        Some(sheet) => sheet.write_header(&mut header, reader),
        None => columns.write_header(&mut header, reader),
    }
    let mut pages = Box::pin(pages(front.clone(), ItemQuery::default(), min_revision, move |items| {
        let mut rows = Vec::new();
        items.into_iter().map(stored).for_each(|item| match &sheet {
            Some(sheet) => sheet.write_row(&mut rows, reader, &item),
            None => columns.write_row(&mut rows, reader, &item),
        });
        rows
    }));
    // Read the first page before sending the head, so that an early failure can still return an error status.
    let first = pages.try_next().await?.unwrap_or_default();
    let rest = pages.map_err(|_| CutShort("the export could not read all items from the store".to_owned()));
    let mut response = reply::parts(stream::iter([Bytes::from(header), first].map(Ok)).chain(rest));
    reply::put(&mut response, CONTENT_TYPE, "text/csv; charset=utf-8");
    reply::put(&mut response, CONTENT_DISPOSITION, &format!("attachment; filename=\"{name}.csv\""));
    response.headers_mut().extend(origin.cache_status.clone().map(|status| (reply::CACHE_STATUS, status)));
    Ok(with_origin(&front, origin, response))
}

fn known_location(shop: &Shop, code: &str) -> Result<String, Refused> {
    let code = parse_code(code).map_err(|why| Refused::new(&BAD_REQUEST, why))?;
    let exists = of_shop(shop).iter().any(|location| location.code == code);
    if exists { Ok(code.to_string()) } else { Err(no_such_location(&code).into()) }
}
