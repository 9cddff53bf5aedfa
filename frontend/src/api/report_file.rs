//! `GET /v1/orders:export`, `/v1/sales:export` and `/v1/stock:export`: streams a report as a CSV file.
//!
//! The file is made from the pages of the report's JSON route, as catalogctl makes it. So both have the same filters,
//! refusals and rows, and only one page is in memory at a time.

mod pages;

use std::{sync::Arc, time::Duration};

use axum::body::{Body, to_bytes};
use bytes::Bytes;
use futures::{StreamExt, stream};
use http_api::{
    backend::{Backend, Report, request::Call},
    refusals::{OVERLOADED, UNAVAILABLE},
    response::{Handled, MIN_REVISION, Refused, Surface},
    time::Period,
};
use hyper::{
    Request, StatusCode,
    header::{CONTENT_DISPOSITION, CONTENT_TYPE},
};
use report_files::Prices;
use tower::Service;

use self::pages::Pages;
use super::{
    ROUTER,
    item_pages::{read_shop, with_origin},
};
use crate::{
    front::Front,
    reply::{self, CutShort, Reply},
};

/// How often a page after the first is asked for again, if the store is busy or has no leader. A client can repeat its
/// request for the first page, but cannot resume a file.
const RETRIES: u32 = 5;
const RETRY_PAUSE: Duration = Duration::from_secs(1);

pub async fn download(front: Arc<Front>, call: &Call, report: Report) -> Handled {
    // A file is always linearizable, so the parameter `read` is only validated.
    let asked = call.read_options()?.min_revision;
    let zone = Period::parse(None, None, call.query("zone"))?.zone;
    let (shop, origin) = read_shop(&front).await?;
    let prices = Prices(shop.currency.as_deref().and_then(item_files::Currency::from_code));
    let pages = Pages::new(report, call.query_pairs(), prices, zone);
    let name = pages.name();
    let min_revision = origin.revision.max(asked);
    // Read the first page before sending the head, so that an early failure can still return an error status.
    let (first, pages) = match next_part(&front, min_revision, pages, 0).await {
        Ok(part) => part,
        Err(refusal) => return Ok(refusal),
    };
    let reader = front.clone();
    let rest = stream::try_unfold(pages, move |pages| {
        let front = reader.clone();
        async move {
            let Some(pages) = pages else { return Ok(None) };
            let part = next_part(&front, min_revision, pages, RETRIES).await;
            part.map(Some).map_err(|_| CutShort(format!("the file of {name} could not be completed")))
        }
    });
    let mut response = reply::parts(stream::iter([Ok(first)]).chain(rest));
    reply::put(&mut response, CONTENT_TYPE, "text/csv; charset=utf-8");
    reply::put(&mut response, CONTENT_DISPOSITION, &format!("attachment; filename=\"{name}.csv\""));
    response.headers_mut().extend(origin.cache_status.clone().map(|status| (reply::CACHE_STATUS, status)));
    Ok(with_origin(&front, origin, response))
}

/// Reads one page, and returns its rows, and the pages that follow. The error is the response for the client.
async fn next_part(
    front: &Arc<Front>,
    min_revision: u64,
    pages: Pages,
    retries: u32,
) -> Result<(Bytes, Option<Pages>), Reply> {
    let mut retries = 0..retries;
    loop {
        match try_next_part(front, min_revision, pages.clone()).await {
            Err(refusal)
                if matches!(refusal.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
                    && retries.next().is_some() =>
            {
                tokio::time::sleep(RETRY_PAUSE).await
            }
            result => return result,
        }
    }
}

async fn try_next_part(front: &Arc<Front>, min_revision: u64, pages: Pages) -> Result<(Bytes, Option<Pages>), Reply> {
    let refuse = |refused: Refused| refused.into_reply(Surface::V1);
    let request = Request::get(pages.target()).header(MIN_REVISION, min_revision);
    let request = request.extension::<Arc<dyn Backend>>(front.clone()).body(Body::empty());
    let Ok(response) = ROUTER.clone().call(request.map_err(|_| refuse(Refused::unexpected_data()))?).await;
    if response.status() != StatusCode::OK {
        return Err(response);
    }
    if front.is_replaced() {
        return Err(refuse(Refused::new(&UNAVAILABLE, "the store was restored meanwhile: try again")));
    }
    let json = to_bytes(response.into_body(), usize::MAX).await.map_err(|_| refuse(Refused::unexpected_data()))?;
    let written = front.upstream.bulk.run(front.deadline(), move || pages.write(&json)).await;
    let busy = |_| refuse(Refused::new(&OVERLOADED, "the front end is busy with other long reads: try again"));
    written.map_err(busy)?.ok_or_else(|| refuse(Refused::unexpected_data()))
}
