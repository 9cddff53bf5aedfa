//! `GET /v1/orders:export`, `/v1/sales:export` and `/v1/stock:export`: streams a report as a CSV file.
//!
//! The file is made from the same pages as the report's JSON route. So both have the same filters, refusals and rows,
//! and at most two pages are in memory at a time.

mod order_rows;
mod pages;

use std::{sync::Arc, time::Duration};

use axum::body::{Body, to_bytes};
use bytes::Bytes;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use http_api::{
    backend::{Backend, Report, request::Call},
    page::parse_order_search,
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

use self::{
    order_rows::OrderFile,
    pages::{Pages, Sums},
};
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
    let min_revision = origin.revision.max(asked);
    // Read the first page before sending the head, so that an early failure can still return an error status.
    let of_sums = |sums| sum_parts(front.clone(), min_revision, Pages::new(sums, call.query_pairs(), prices));
    let (name, parts) = match report {
        Report::Orders => {
            let query = parse_order_search(|name| call.query(name))?;
            let file = OrderFile { front: front.clone(), min_revision, prices, zone };
            ("orders", file.parts(query).await.map(StreamExt::boxed))
        }
        Report::Sales => (Sums::Sales.name(), of_sums(Sums::Sales).await.map(StreamExt::boxed)),
        Report::Stock => (Sums::Stock.name(), of_sums(Sums::Stock).await.map(StreamExt::boxed)),
    };
    let mut response = match parts {
        Ok(parts) => {
            reply::parts(parts.map_err(move |_| CutShort(format!("the file of {name} could not be completed"))))
        }
        Err(refusal) => return Ok(refusal),
    };
    reply::put(&mut response, CONTENT_TYPE, "text/csv; charset=utf-8");
    reply::put(&mut response, CONTENT_DISPOSITION, &format!("attachment; filename=\"{name}.csv\""));
    response.headers_mut().extend(origin.cache_status.clone().map(|status| (reply::CACHE_STATUS, status)));
    Ok(with_origin(&front, origin, response))
}

/// Reads the first page of a report, and returns the parts of its file. The error is the response for the client.
async fn sum_parts(
    front: Arc<Front>,
    min_revision: u64,
    pages: Pages,
) -> Result<impl Stream<Item = Result<Bytes, Reply>>, Reply> {
    let (first, pages) = next_part(&front, min_revision, pages).await?;
    let rest = stream::try_unfold(pages, move |pages| {
        let front = front.clone();
        async move {
            let Some(pages) = pages else { return Ok(None) };
            with_retries(|| next_part(&front, min_revision, pages.clone())).await.map(Some)
        }
    });
    Ok(stream::iter([Ok(first)]).chain(rest))
}

async fn with_retries<T, F: Future<Output = Result<T, Reply>>>(attempt: impl Fn() -> F) -> Result<T, Reply> {
    for _ in 0..RETRIES {
        match attempt().await {
            Err(refusal)
                if matches!(refusal.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) => {}
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    attempt().await
}

fn refuse(refused: Refused) -> Reply {
    refused.into_reply(Surface::V1)
}

fn busy() -> Reply {
    refuse(Refused::new(&OVERLOADED, "the front end is busy with other long reads: try again"))
}

fn check_history(front: &Front) -> Result<(), Refused> {
    if front.is_replaced() {
        return Err(Refused::new(&UNAVAILABLE, "the store was restored meanwhile: try again"));
    }
    Ok(())
}

/// Reads one page, and returns its rows, and the pages that follow.
async fn next_part(front: &Arc<Front>, min_revision: u64, pages: Pages) -> Result<(Bytes, Option<Pages>), Reply> {
    let request = Request::get(pages.target()).header(MIN_REVISION, min_revision);
    let request = request.extension::<Arc<dyn Backend>>(front.clone()).body(Body::empty());
    let Ok(response) = ROUTER.clone().call(request.map_err(|_| refuse(Refused::unexpected_data()))?).await;
    if response.status() != StatusCode::OK {
        return Err(response);
    }
    check_history(front).map_err(refuse)?;
    let json = to_bytes(response.into_body(), usize::MAX).await.map_err(|_| refuse(Refused::unexpected_data()))?;
    let written = front.upstream.bulk.run(front.deadline(), move || pages.write(&json)).await;
    written.map_err(|_| busy())?.ok_or_else(|| refuse(Refused::unexpected_data()))
}
