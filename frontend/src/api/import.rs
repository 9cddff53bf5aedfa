//! `POST /v1/items:preview`: receives an item file, and passes it to a child process that builds the preview.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::v2::{ChangeCursor, ChangeQuery, Cursor, Data, JournalQuery, ReadScope};
use futures::{Stream, stream};
use http_api::{
    backend::{Backend, ReadOptions, request::Call},
    journal::{parse_query, read_page},
    json::{JournalEntry, StorePosition, to_vec},
    page::MAX_PAGE,
    refusals::{BAD_REQUEST, CURSOR_GONE, OVERLOADED},
    response::{Handled, Refused},
};
use hyper::StatusCode;
use import_plan::{
    Choices, MoveReader, PastDeliveries, StoreFacts,
    record::{Header, OTHER_HISTORY},
};
use item_files::ShelfMoves;
use tokio::time::{Instant, timeout};

use super::item_pages::{has_any, newest_entry, pages, read_shop, with_origin};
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
    let deliveries = if choices.reading.is_delivery() {
        deliveries(front, origin.revision).await?
    } else {
        PastDeliveries::default()
    };
    let currency = shop.currency.as_deref().map(Into::into);
    let changes = end_of_changes(front, None, origin.revision).await?.ok_or_else(Refused::unexpected_data)?;
    let (journal, _) = newest_entry(front, origin.revision).await?;
    let position = StorePosition { changes: changes.to_string(), journal: journal.to_string() };
    let has_items = has_any(front, origin.revision, |_| {}).await?;
    let mut store = StoreFacts { currency, locations, position, has_items, deliveries, moves: None };
    let items = |query| pages(front.clone(), query, origin.revision, |items| to_vec(&items));
    if let Some(header) = Header::of(&file) {
        let preview = match own_history(front, &header.position, origin.revision).await? {
            Some(since) => {
                let journal = journal_pages(front.clone(), since, origin.revision);
                file_reader::read((file, query), store, journal, items).await?
            }
            None => to_vec(&import_plan::preview_undo(Err(OTHER_HISTORY.to_owned()), None)),
        };
        return Ok(with_origin(front, origin, reply::json(StatusCode::OK, preview)));
    }
    let mut preview = file_reader::read((file.clone(), query.clone()), store.clone(), stream::empty(), items).await?;
    // Only the child can find a count sheet's revisions, and only this process can read the journal.
    if let Ok(revisions) = serde_json::from_slice::<BTreeSet<Cursor>>(&preview) {
        store.moves = Some(moves(front, revisions, origin.revision).await?);
        preview = file_reader::read((file, query), store, stream::empty(), items).await?;
    }
    Ok(with_origin(front, origin, reply::json(StatusCode::OK, preview)))
}

/// The cursor at the end of the feed of changed items. `None` if `after` is from another store, or from before a
/// restore.
async fn end_of_changes(
    front: &Front,
    after: Option<ChangeCursor>,
    min_revision: u64,
) -> Result<Option<ChangeCursor>, Refused> {
    let options = ReadOptions { linearizable: false, min_revision };
    let read = front.read(ReadScope::Changes(ChangeQuery::new(after, 0)), options, front.deadline()).await?;
    let Data::Changes(page) = read.ready()?.data else { return Err(Refused::unexpected_data()) };
    Ok(page.map(|page| page.next))
}

/// The journal's cursor at `position`, or `None` if that is not of this store's history.
async fn own_history(front: &Front, position: &StorePosition, min_revision: u64) -> Result<Option<Cursor>, Refused> {
    let (Ok(changes), Ok(journal)) = (position.changes.parse(), position.journal.parse()) else { return Ok(None) };
    Ok(end_of_changes(front, Some(changes), min_revision).await?.map(|_| journal))
}

/// The journal after `since`, as a JSON array for each page.
fn journal_pages(
    front: Arc<Front>,
    since: Cursor,
    min_revision: u64,
) -> impl Stream<Item = Result<Bytes, Refused>> + Send {
    stream::try_unfold(Some(since), move |after| {
        let front = front.clone();
        async move {
            let Some(after) = after else { return Ok(None) };
            let options = ReadOptions { linearizable: false, min_revision };
            let (page, _) =
                read_page(&*front, &JournalQuery::new(Some(after), MAX_PAGE, false), options, front.deadline()).await?;
            let next = page.more.then_some(page.next);
            let rows = page.entries.len();
            let work =
                Box::new(move || to_vec(&page.entries.iter().map(JournalEntry::from).collect::<Vec<_>>()).into());
            Ok(Some((front.render(rows, front.deadline(), work).await?, next)))
        }
    })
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
