//! The catalog's operations of the compatible surface.

use std::{sync::Arc, time::Instant};

use axum::{
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, StatusCode, header},
    response::Response,
};
use catalog_model::{
    CommandId, Item, KeyOrigin, Revision,
    protocol::{Data, ReadAt, ReadScope, Refusal},
    v2::{Command, legacy::OrderForm},
};
use catalog_net::client::Error;
use http_api::{
    backend::Author,
    body::MAX_BODY,
    compat::{self, BadRequest, ListWriter, Operation, command_action},
};
use server_kit::{bulk::BulkPool, security::audit};
use tokio::{sync::mpsc, time::timeout};
use tokio_stream::{StreamExt, wrappers::ReceiverStream};

use super::{Api, IDEMPOTENCY_KEY, MIN_REVISION, REVISION, SERVED_BY, error, json};
use crate::group::reads::Parts;

/// Parts of a long list that are read ahead of a slow client.
const PARTS_AHEAD: usize = 2;

/// Answers all paths without a route of their own.
pub(super) async fn answer(State(api): State<Arc<Api>>, request: Request) -> Response {
    let began = Instant::now();
    let (parts, body) = request.into_parts();
    let path = parts.uri.path().to_owned();
    let mut key = None;
    let parsed = timeout(api.deadline, parse(&parts.method, &path, &parts.headers, body)).await;
    let response = match parsed {
        Err(_) => error(StatusCode::REQUEST_TIMEOUT, "the body did not arrive in time"),
        Ok(Err(response)) => response,
        Ok(Ok(operation)) => match command_action(&operation) {
            Some(action) => {
                let author = parts.extensions.get().cloned().unwrap_or_default();
                let (response, used) = api.write(&parts.headers, &operation, action, author).await;
                key = used;
                response
            }
            None => api.read(&parts.headers, parts.uri.query(), &operation).await,
        },
    };
    api.log(&parts.method, &path, &response, key.as_deref(), began);
    response
}

async fn parse(method: &Method, path: &str, headers: &HeaderMap, body: Body) -> Result<Operation, Response> {
    let methods = compat::methods_of(path).ok_or_else(|| error(StatusCode::NOT_FOUND, "there is nothing here"))?;
    if !methods.contains(&method.as_str()) {
        let allowed = methods.join(", ");
        let mut response = error(StatusCode::METHOD_NOT_ALLOWED, &format!("use {allowed}"));
        if let Ok(allowed) = HeaderValue::from_str(&allowed) {
            response.headers_mut().insert(header::ALLOW, allowed);
        }
        return Err(response);
    }
    let parsed = if method == Method::POST {
        let body = read_body(body).await?;
        let content_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
        compat::parse_post(path, content_type, &body)
    } else {
        compat::parse_get(path)
    };
    match parsed {
        // Order servers sell, and front ends invalidate.
        None | Some(Ok(Operation::Buy(_) | Operation::Invalidate(_))) => {
            Err(error(StatusCode::NOT_FOUND, "replicas do not serve this operation: ask a front end"))
        }
        Some(parsed) => parsed.map_err(|BadRequest { status, message }| {
            error(StatusCode::from_u16(status).unwrap_or(StatusCode::BAD_REQUEST), &message)
        }),
    }
}

async fn read_body(body: Body) -> Result<Bytes, Response> {
    let too_large = || error(StatusCode::PAYLOAD_TOO_LARGE, &format!("the body is longer than {}", MAX_BODY));
    to_bytes(body, MAX_BODY).await.map_err(|_| too_large())
}

impl Api {
    async fn write(
        &self,
        headers: &HeaderMap,
        operation: &Operation,
        action: catalog_model::Action,
        Author(by): Author,
    ) -> (Response, Option<String>) {
        if headers.get_all(IDEMPOTENCY_KEY).iter().count() > 1 {
            return (error(StatusCode::BAD_REQUEST, "the header idempotency-key must be there once"), None);
        }
        let (id, origin, text) = match headers.get(IDEMPOTENCY_KEY) {
            None => {
                let id = CommandId::new();
                (id, KeyOrigin::Made, id.to_string())
            }
            Some(value) => {
                match value.to_str().map_err(|_| ()).and_then(|t| Ok((CommandId::from_key(t).map_err(|_| ())?, t))) {
                    Ok((id, text)) => (id, KeyOrigin::Client, text.to_owned()),
                    Err(()) => return (error(StatusCode::BAD_REQUEST, &catalog_model::InvalidKey.to_string()), None),
                }
            }
        };
        let mut command = Command::new(id, origin, self.reads.newest_known(), action.into());
        command.by = by;
        audit::note_change(&command.action);
        let deadline = tokio::time::Instant::now() + self.deadline;
        let mut response = match self.reads.peers().submit_v2(vec![command], deadline).await {
            Ok(submitted) => {
                let (status, body, revision) = match submitted.answers.first() {
                    Some(answer) => {
                        audit::note_answer(answer);
                        let outcome = answer.outcome.clone().into_legacy(OrderForm::Plain);
                        let (status, body) = compat::write_body(operation, &outcome);
                        (status, body, answer.version.revision)
                    }
                    None => (500, compat::error_body("the leader gave no answer"), 0),
                };
                let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
                stamp(json(status, body), revision, self.reads.peers().name_of(submitted.leader))
            }
            Err(reason) => refused(&reason, &text),
        };
        if let Ok(value) = HeaderValue::from_str(&text) {
            response.headers_mut().insert(IDEMPOTENCY_KEY, value);
        }
        (response, Some(text))
    }

    async fn read(&self, headers: &HeaderMap, query: Option<&str>, operation: &Operation) -> Response {
        let at = match read_at(headers, query) {
            Ok(at) => at,
            Err(message) => return error(StatusCode::BAD_REQUEST, &message),
        };
        let (topic, item) = match operation {
            Operation::Search(topic) => (Some(topic.clone()), None),
            Operation::Lookup(n) | Operation::Quantity(n) | Operation::Name(n) => (None, Some(*n)),
            _ => (None, None),
        };
        let view = match item {
            Some(item_number) => ReadScope::Item(item_number),
            None => ReadScope::Items { topic, words: None, after: None, limit: None },
        };
        let mut parts = match self.reads.read(&view, at, self.deadline).await {
            Ok(parts) => parts,
            Err(refusal) => return refused(&Error::Refused(refusal), ""),
        };
        let revision = parts.revision;
        let response = match parts.next_part() {
            Some((Data::Item(item), _)) => json(StatusCode::OK, item_body(operation, item.as_ref())),
            Some((Data::Items { items, .. }, last)) => list(operation, items, last, parts, self.reads.bulk().clone()),
            _ => error(StatusCode::INTERNAL_SERVER_ERROR, "the view has no data"),
        };
        read_from(response, revision, self.reads.name())
    }
}

fn item_body(operation: &Operation, item: Option<&Item>) -> Bytes {
    match operation {
        Operation::Quantity(_) => compat::quantity_body(item),
        Operation::Name(_) => compat::name_body(item),
        _ => compat::lookup_body(item),
    }
}

/// A short list in one piece, a long one part by part as the client reads it.
fn list(operation: &Operation, first: Vec<Item>, last: bool, mut rest: Parts, pool: BulkPool) -> Response {
    let mut writer = match operation {
        Operation::Search(_) => ListWriter::search(),
        _ => ListWriter::list(),
    };
    let first = writer.part(&first);
    if last {
        let body = [first, writer.end()].concat();
        return json(StatusCode::OK, body.into());
    }
    let (sender, receiver) = mpsc::channel::<Bytes>(PARTS_AHEAD);
    tokio::spawn(async move {
        loop {
            let next = move || {
                let part = if let Some((Data::Items { items, .. }, _)) = rest.next_part() {
                    Some(writer.part(&items))
                } else {
                    None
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
        // The client is gone if this fails.
        let _ = sender.send(writer.end()).await;
    });
    let stream = tokio_stream::once(first).chain(ReceiverStream::new(receiver)).map(Ok::<_, std::convert::Infallible>);
    let mut response = Response::new(Body::from_stream(stream));
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// The state that a read asks for. The default is this replica's own.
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

/// Completes the answer to a read. Caches must revalidate it each time.
fn read_from(mut response: Response, revision: Revision, node: &str) -> Response {
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    stamp(response, revision, node)
}

fn stamp(mut response: Response, revision: Revision, node: &str) -> Response {
    response.headers_mut().insert(REVISION, revision.into());
    if let Ok(node) = HeaderValue::from_str(node) {
        response.headers_mut().insert(SERVED_BY, node);
    }
    response
}

fn refused(reason: &Error, key: &str) -> Response {
    match reason {
        Error::Refused(Refusal::Overloaded) => error(StatusCode::TOO_MANY_REQUESTS, "overloaded: come back later"),
        Error::Refused(refusal @ Refusal::Invalid(_)) => error(StatusCode::BAD_REQUEST, &refusal.to_string()),
        Error::Refused(refusal) => error(StatusCode::SERVICE_UNAVAILABLE, &refusal.to_string()),
        Error::Unknown => error(
            StatusCode::SERVICE_UNAVAILABLE,
            &format!("outcome-unknown: ask again with the Idempotency-Key {key} to learn what became of it"),
        ),
    }
}
