//! `POST /v1/items:preview`: receives an item file, and passes it to a child process that builds the preview.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use catalog_model::v2::{Cursor, JournalQuery};
use http_api::{
    backend::{Backend, ReadOptions, request::Call},
    journal::{parse_query, read_page},
    json::to_vec,
    page::MAX_PAGE,
    refusals::{BAD_REQUEST, CURSOR_GONE, OVERLOADED},
    response::{Handled, Refused},
};
use hyper::StatusCode;
use import_plan::{Choices, MoveReader, PastDeliveries, StoreFacts};
use item_files::ShelfMoves;
use tokio::time::{Instant, timeout};

use super::item_pages::{pages, read_shop, with_origin};
use crate::{file_reader, front::Front, reply};

/// The maximum size of an uploaded item file, in bytes.
const MAX_FILE: usize = 32 << 20;
/// The time limit for uploading an item file.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a preview request waits for other requests' files. The limit applies twice: before the upload, and before
/// the file is parsed.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

pub async fn preview(front: &Arc<Front>, mut call: Call) -> Handled {
    let query = call.query_pairs().to_vec();
    let choices = Choices::parse(&query).map_err(|why| Refused::new(&BAD_REQUEST, why))?;
    let busy = |why| Refused::new(&OVERLOADED, format!("{why}, and nothing was done: try again"));
    let room = timeout(QUEUE_TIMEOUT, front.file_uploads.acquire()).await;
    let _room = room.map_err(|_| busy("too many files are being sent"))?.expect("the semaphore is never closed");
    call.set_deadline(Instant::now() + UPLOAD_TIMEOUT);
    let file = call.body_within(MAX_FILE).await?;
    // Take the lock only after the upload, so that a slow upload does not block other previews.
    let _turn =
        timeout(QUEUE_TIMEOUT, front.file_reading.lock()).await.map_err(|_| busy("another file is being read"))?;
    let (shop, origin) = read_shop(front).await?;
    let locations = http_api::locations::of_shop(&shop).iter().map(Into::into).collect();
    let deliveries =
        if choices.reading.is_delivery { deliveries(front, origin.revision).await? } else { PastDeliveries::default() };
    let currency = shop.currency.as_deref().map(Into::into);
    let mut store = StoreFacts { currency, locations, deliveries, moves: None };
    let items = || pages(front.clone(), origin.revision, |items| to_vec(&items));
    let mut preview = file_reader::read((file.clone(), query.clone()), store.clone(), items()).await?;
    // Only the child can find a count sheet's revisions, and only this process can read the journal.
    if let Ok(revisions) = serde_json::from_slice::<BTreeSet<Cursor>>(&preview) {
        store.moves = Some(moves(front, revisions, origin.revision).await?);
        preview = file_reader::read((file, query), store, items()).await?;
    }
    Ok(with_origin(front, origin, reply::json(StatusCode::OK, preview)))
}

/// Reads which shelves have moved since the `revisions` of a count sheet.
async fn moves(front: &Front, revisions: BTreeSet<Cursor>, min_revision: u64) -> Result<ShelfMoves, Refused> {
    let Some((mut reader, mut after)) = MoveReader::since(revisions) else { return Ok(ShelfMoves::default()) };
    let options = ReadOptions { linearizable: false, min_revision };
    loop {
        let query = JournalQuery::new(Some(after), MAX_PAGE, false);
        let page = match read_page(front, &query, options, front.deadline()).await {
            Err(refused) if refused.problem().code == CURSOR_GONE.code => return Ok(ShelfMoves::default()),
            other => other?.0,
        };
        if !reader.add(&page.entries.iter().map(Into::into).collect::<Vec<_>>(), page.more) {
            return Ok(reader.finish());
        }
        after = page.next;
    }
}

async fn deliveries(front: &Front, min_revision: u64) -> Result<PastDeliveries, Refused> {
    let mut query = parse_query(|name| (name == "kind").then_some(PastDeliveries::KINDS))?;
    query.newest_first = true;
    query.limit = MAX_PAGE;
    let options = ReadOptions { linearizable: false, min_revision };
    let mut past = PastDeliveries::default();
    loop {
        let (page, _) = read_page(front, &query, options, front.deadline()).await?;
        if !past.add(&page.entries.iter().map(Into::into).collect::<Vec<_>>(), page.more) {
            return Ok(past);
        }
        query.after = Some(page.next);
    }
}
