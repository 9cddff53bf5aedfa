//! The replica's operations of the compatible routes, which serve older clients.

use std::{sync::Arc, time::Instant};

use axum::{
    body::{Body, Bytes},
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::Response,
};
use catalog_model::{
    Item, Revision,
    protocol::ReadAt,
    v2::{Data, ItemDetails, ReadScope},
};
use http_api::{
    backend::request::Call,
    compat::{
        self, ListWriter, Operation,
        serve::{operation_of, write},
    },
    problem::bad_request,
    refusals::NOT_FOUND,
    response::{Handled, MIN_REVISION, NO_CACHE, Refused, Surface, from_state, json},
};
use server_kit::bulk::BulkPool;
use tokio::sync::mpsc;
use tokio_stream::{StreamExt, wrappers::ReceiverStream};

use super::Api;
use crate::group::reads::Parts;

/// How many parts of a long list are read ahead of a slow client.
const PARTS_AHEAD: usize = 2;

/// Handles all paths that have no route of their own, which includes the compatible routes.
pub(super) async fn answer(State(api): State<Arc<Api>>, request: Request) -> Response {
    let began = Instant::now();
    let at = read_at(request.headers(), request.uri().query());
    let mut call = Call::new(api.clone(), request);
    let response = api.respond(&mut call, at).await.unwrap_or_else(|refused| refused.into_reply(Surface::Compatible));
    api.log(call.method(), call.path(), &response, began);
    response
}

impl Api {
    async fn respond(&self, call: &mut Call, at: Result<ReadAt, String>) -> Handled {
        match operation_of(call).await? {
            // Buys are served by order servers, and cache invalidations by front ends.
            Operation::Buy(_) | Operation::Invalidate(_) => {
                Err(Refused::new(&NOT_FOUND, "replicas do not serve this operation: ask a front end"))
            }
            operation @ (Operation::SetCost(..) | Operation::ChangeStock(..)) => write(call, &operation).await,
            operation => self.read_items(at.map_err(bad_request)?, &operation).await,
        }
    }

    async fn read_items(&self, at: ReadAt, operation: &Operation) -> Handled {
        let items = |topic| ReadScope::Items(compat::list_query(topic, None));
        let view = match operation {
            Operation::Search(topic) => items(Some(topic.clone())),
            Operation::Lookup(n) | Operation::Quantity(n) | Operation::Name(n) => ReadScope::Item(*n),
            _ => items(None),
        };
        let mut parts = self.reads.read_v2(&view, at, self.deadline).await?;
        let revision = parts.revision;
        let mut response = match parts.next_v2() {
            Some((Data::Item(item), _)) => {
                json(StatusCode::OK, item_body(operation, item.as_ref().map(|details| &details.item)))
            }
            Some((Data::Items { items, .. }, last)) => list(operation, &items, last, parts, self.reads.bulk().clone()),
            _ => return Err(Refused::unexpected_data()),
        };
        response.headers_mut().insert(header::CACHE_CONTROL, NO_CACHE);
        from_state(&mut response, revision, self.reads.name());
        Ok(response)
    }
}

fn item_body(operation: &Operation, item: Option<&Item>) -> Bytes {
    match operation {
        Operation::Quantity(_) => compat::quantity_body(item),
        Operation::Name(_) => compat::name_body(item),
        _ => compat::lookup_body(item),
    }
}

/// Responds with a list of items: a short list in one piece, and a long list streamed as the client reads it.
fn list(operation: &Operation, first: &[ItemDetails], last: bool, mut rest: Parts, pool: BulkPool) -> Response {
    let mut writer = match operation {
        Operation::Search(_) => ListWriter::search(),
        _ => ListWriter::list(),
    };
    let first = writer.part(first.iter().map(|details| &details.item));
    if last {
        return json(StatusCode::OK, [first, writer.end()].concat());
    }
    let (sender, receiver) = mpsc::channel::<Bytes>(PARTS_AHEAD);
    tokio::spawn(async move {
        loop {
            let next = move || {
                let part = match rest.next_v2() {
                    Some((Data::Items { items, .. }, _)) => {
                        Some(writer.part(items.iter().map(|details| &details.item)))
                    }
                    _ => None,
                };
                (part, rest, writer)
            };
            let part;
            (part, rest, writer) = pool.resume(next).await;
            let Some(part) = part else { break };
            if sender.send(part).await.is_err() {
                return;
            }
        }
        // This send fails only if the client has disconnected.
        let _ = sender.send(writer.end()).await;
    });
    let stream = tokio_stream::once(first).chain(ReceiverStream::new(receiver)).map(Ok::<_, std::convert::Infallible>);
    let mut response = Response::new(Body::from_stream(stream));
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// The consistency that a request asks for. The default is this replica's current state.
fn read_at(headers: &HeaderMap, query: Option<&str>) -> Result<ReadAt, String> {
    match query {
        None | Some("") => {}
        Some("read=linearizable") => return Ok(ReadAt::Linearizable),
        Some(_) => return Err("the only parameter of a read is read=linearizable".to_owned()),
    }
    let Some(value) = headers.get(MIN_REVISION) else { return Ok(ReadAt::Local) };
    let revision = value.to_str().ok().and_then(|text| text.parse::<Revision>().ok());
    revision.map(ReadAt::AtLeast).ok_or_else(|| "X-Min-Revision must be a revision: a whole number".to_owned())
}
