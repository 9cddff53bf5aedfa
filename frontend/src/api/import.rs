//! `POST /v1/items:preview`: receives an item file, and has it read.

use std::{sync::Arc, time::Duration};

use http_api::{
    backend::request::Call,
    json::to_vec,
    response::{Handled, Refused},
};
use hyper::StatusCode;
use import_plan::{Choices, StoreFacts};
use tokio::time::{Instant, timeout};

use super::item_pages::{pages, read_shop, with_origin};
use crate::{file_reader, front::Front, reply};

/// The largest file, in bytes.
const MAX_FILE: usize = 32 << 20;
/// How long it may take to arrive.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);
/// How long it waits for other files: before it is received, and again before it is read.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

pub async fn preview(front: &Arc<Front>, mut call: Call) -> Handled {
    let query = call.query_pairs().to_vec();
    Choices::parse(&query).map_err(|why| Refused::new(400, "bad-request", why))?;
    let busy = |why| Refused::new(429, "overloaded", format!("{why}, and nothing was done: try again"));
    let room = timeout(QUEUE_TIMEOUT, front.file_uploads.acquire()).await;
    let _room = room.map_err(|_| busy("too many files are being sent"))?.expect("the semaphore is never closed");
    call.set_deadline(Instant::now() + UPLOAD_TIMEOUT);
    let file = call.body_within(MAX_FILE).await?;
    // Only now, so that a slow sender holds up nobody else.
    let _turn =
        timeout(QUEUE_TIMEOUT, front.file_reading.lock()).await.map_err(|_| busy("another file is being read"))?;
    let (shop, origin) = read_shop(front).await?;
    let locations = http_api::locations::of_shop(&shop).iter().map(Into::into).collect();
    let store =
        StoreFacts { currency: shop.currency.as_deref().map(Into::into), locations, strict_stock: shop.strict_stock };
    let pages = pages(front.clone(), origin.revision, |items| to_vec(&items));
    let preview = file_reader::read((file, query), store, pages).await?;
    Ok(with_origin(front, origin, reply::json(StatusCode::OK, preview)))
}
