//! Serves the compatible routes (`/lookup/1`, `/buy/1`, …), which clients that predate `/v1` use.

use bytes::Bytes;
use catalog_model::v2::Data;
use catalog_net::client;
use futures::{Stream, stream};
use http_api::{
    backend::request::Call,
    compat::{
        ListWriter, Operation,
        serve::{operation_of, write},
    },
};
use hyper::{
    StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue},
};
use server_kit::bulk::BulkPool;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::{
    cache::{entries::CacheKey, response::CachedValue},
    front::Front,
    reply::{self, CACHE_STATUS, CutShort, NO_CACHE, Refused, Reply},
};

/// Handles a request to one of the compatible routes, such as `/lookup/1`.
pub(super) async fn answer(front: &Front, request: &mut Call) -> Result<Reply, Refused> {
    // Only catalog replicas serve `/get_name`.
    if request.path().starts_with("/get_name") {
        return Err(Refused::not_found());
    }
    let key = match operation_of(request).await? {
        Operation::Lookup(n) => CacheKey::Lookup(n),
        Operation::Quantity(n) => CacheKey::Quantity(n),
        Operation::List => CacheKey::List,
        Operation::Search(topic) => CacheKey::Search(topic.into()),
        Operation::Invalidate(n) => return Ok(invalidate(front, n)),
        Operation::Name(_) => return Err(Refused::not_found()),
        operation @ (Operation::Buy(_) | Operation::SetCost(..) | Operation::ChangeStock(..)) => {
            return write(request, &operation).await;
        }
    };
    // Box the large future of a read, so that it does not enlarge this function's future for `/buy`.
    Box::pin(read(front, request, key)).await
}

fn invalidate(front: &Front, item: u64) -> Reply {
    front.state().drop_item(item);
    tracing::info!(item, "dropped an item from the cache at the request of a client");
    let mut reply = reply::json(StatusCode::OK, format!("Invalidated entry for item {item}"));
    reply.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain"));
    reply
}

async fn read(front: &Front, request: &Call, key: CacheKey) -> Result<Reply, Refused> {
    let options = request.read_options()?;
    let (value, source) = front.upstream.read_cached(key.clone(), options, request.deadline()).await?;
    match value {
        CachedValue::Response(response) => Ok(reply::cached_response(&response, front.cache_status.of(source))),
        CachedValue::TooLong => read_in_parts(front, request, key).await,
    }
}

/// Streams a list that is too long for the cache.
async fn read_in_parts(front: &Front, request: &Call, key: CacheKey) -> Result<Reply, Refused> {
    let options = request.read_options()?;
    let permit = front.upstream.stream_permit()?;
    let (first, rest, source) = front.upstream.stream(&key, options, request.deadline()).await?;
    let writer = if key == CacheKey::List { ListWriter::list() } else { ListWriter::search() };
    let served_by = front.catalog.name_of(first.replica);
    let list = List { writer, first: Some(first.data), rest, pool: front.upstream.bulk.clone(), _permit: permit };
    let mut reply = reply::parts(list.into_stream());
    let headers = reply.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(CACHE_STATUS, front.cache_status.of(source));
    headers.insert(CACHE_CONTROL, NO_CACHE);
    reply::from_state(&mut reply, first.revision, served_by);
    Ok(reply)
}

/// The state of a `/list` or `/search` response that is streamed in parts.
struct List {
    writer: ListWriter,
    first: Option<Data>,
    rest: mpsc::Receiver<Result<Data, client::Error>>,
    pool: BulkPool,
    _permit: OwnedSemaphorePermit,
}

impl List {
    fn into_stream(self) -> impl Stream<Item = Result<Bytes, CutShort>> {
        stream::unfold(Some(self), |list| async { Some(list?.next().await) })
    }

    /// Serializes the next part of the list. Also returns `self`, or `None` after the last part or an error.
    async fn next(mut self) -> (Result<Bytes, CutShort>, Option<Self>) {
        let part = match self.first.take() {
            Some(first) => Some(Ok(first)),
            None => self.rest.recv().await,
        };
        match part {
            Some(Ok(Data::Items { items, .. })) => {
                let pool = self.pool.clone();
                pool.resume(move || (Ok(self.writer.part(items.iter().map(|details| &details.item))), Some(self))).await
            }
            Some(Ok(_)) => (Err(CutShort("a replica sent data of another kind within a list".to_owned())), None),
            Some(Err(error)) => (Err(CutShort(error.to_string())), None),
            None => (Ok(self.writer.end()), None),
        }
    }
}
