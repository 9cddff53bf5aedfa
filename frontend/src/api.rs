//! Dispatches requests: cache hits first, then the compatible routes (`/lookup/1`, …), then the shared axum routes.
//!
//! Cache hits bypass axum. A cached response needs only the head of a request, so [`cached_reply`] finds the response
//! without a handler, a body or an `.await`. The compatible routes parse their own paths, and bypass axum too.
//!
//! # Invariants
//!
//! - [`cached_reply`] handles only simple, valid requests that the cache can answer. Every other request, including an
//!   invalid one, goes to [`answer`].

mod backend;
mod cluster;
mod compat;
mod dev_store;
mod export;
mod health;
mod import;
mod item_pages;
mod journal;
mod openapi;
mod report_file;
mod watch;

use std::{
    future::Future,
    pin::Pin,
    sync::{Arc, LazyLock},
};

use axum::{Router, body::Body, routing::any};
use http_api::{
    backend::{Backend, request::Call},
    items::{ItemName, ItemPage, check_encoding, parse_list},
    response::{MIN_REVISION, NO_STORE, ProblemCode, Surface, or_not_modified},
    routes::{self, Server, Target},
};
use hyper::{
    Method,
    header::{CACHE_CONTROL, IF_MATCH, IF_NONE_MATCH},
};
use tokio::time::Instant;
use tower::Service;

use crate::{
    cache::{
        entries::CacheKey,
        fill::Source,
        response::{CachedValue, page_key},
    },
    compression::{self, Coding},
    front::Front,
    page,
    reply::{self, Reply},
};

static ROUTER: LazyLock<Router> = LazyLock::new(|| {
    routes::router(Server::Frontend).route("/", any(page_file)).route("/page/{*file}", any(page_file))
});

/// An HTTP request as hyper delivers it.
pub type Request = hyper::Request<hyper::body::Incoming>;

/// A boxed future that produces the response to a request.
pub type Answering = Pin<Box<dyn Future<Output = Reply> + Send>>;

/// The fast path: answers a simple GET of `/v1/items`, `/v1/items/{n}`, an item's stock or waiting list, `/lookup/{n}`
/// or `/get_quantity/{n}` from the cache, without a handler and without an `.await`. Returns `None` for any other
/// request, or if the cache has no fresh entry. The caller then uses [`answer`].
pub fn cached_reply(front: &Front, request: &Request) -> Option<Reply> {
    let headers = request.headers();
    if request.method() != Method::GET || headers.contains_key(MIN_REVISION) {
        return None;
    }
    let Target { label, argument, .. } = Target::of(request.uri().path());
    let is_conditional = || headers.contains_key(IF_MATCH) || headers.contains_key(IF_NONE_MATCH);
    let key = match (label, request.uri().query()) {
        ("/v1/items", query) => plain_page(query.unwrap_or_default())?,
        ("/v1/items/{n}", None) if !is_conditional() => CacheKey::V1Item(plain_number(argument)?),
        ("/v1/items/{n}/stock", None) => {
            CacheKey::Stock(plain_number(argument).map(ItemName::Number).or_else(|| ItemName::parse(argument).ok())?)
        }
        ("/v1/items/{n}/waiting-list", None) => {
            // Handle `If-None-Match` on the fast path, because browsers and proxies send it every time they poll the
            // list.
            let known = headers.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
            return Some(or_not_modified(hit(front, &CacheKey::WaitingList(plain_number(argument)?))?, known));
        }
        ("/lookup", None) => CacheKey::Lookup(plain_number(argument)?),
        ("/get_quantity", None) => CacheKey::Quantity(plain_number(argument)?),
        _ => return None,
    };
    hit(front, &key)
}

fn hit(front: &Front, key: &CacheKey) -> Option<Reply> {
    let CachedValue::Response(response) = front.state().lookup(key, 0)? else { return None };
    // Only the route reduces an item that is not on sale for customers.
    response.off_sale.is_none().then(|| reply::cached_response(&response, front.cache_status.of(Source::Hit)))
}

/// The cache key for a query of `GET /v1/items`. Returns `None` if the query is invalid, or has a parameter that the
/// fast path does not handle.
fn plain_page(query: &str) -> Option<CacheKey> {
    check_encoding(query).ok()?;
    let mut values = [const { None }; ItemPage::NAMES.len()];
    let mut skus = Vec::new();
    let mut attributes = None;
    let mut stock = None;
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        let slot = match &*name {
            "sku" => {
                skus.push(value);
                continue;
            }
            "attributes" => &mut attributes,
            "stock" => &mut stock,
            name => &mut values[ItemPage::NAMES.iter().position(|known| *known == name)?],
        };
        if slot.replace(value).is_some() {
            return None;
        }
    }
    let page = ItemPage::new(values.each_ref().map(Option::as_deref));
    let skus = skus.iter().map(|sku| &**sku);
    let mut query = parse_list(page, &skus.collect::<Vec<_>>(), attributes.as_deref()).ok()?;
    query.with_stock = stock.as_deref().map_or(Ok(false), str::parse).ok()?;
    page_key(query)
}

/// Parses a number of at most 15 digits without leading zeros. Returns `None` for any other text, which is left to the
/// full router.
fn plain_number(text: &str) -> Option<u64> {
    let plain = (1..=15).contains(&text.len()) && !text.starts_with('0') && text.bytes().all(|b| b.is_ascii_digit());
    if plain { text.parse().ok() } else { None }
}

pub fn answer(front: Arc<Front>, request: Request) -> Answering {
    if front.layout.is_dev_store { dev_store::answer(front, request, route) } else { route(front, request) }
}

fn route(front: Arc<Front>, mut request: Request) -> Answering {
    let coding = Coding::of(&request);
    // The compatible routes parse their own paths, so they skip the cost of the axum router.
    if Target::of(request.uri().path()).is_compatible() {
        return Box::pin(async move {
            let answered = compat::answer(&front, &mut Call::new(front.clone(), request.map(Body::new))).await;
            finish(&front, coding, answered.unwrap_or_else(|refused| refused.into_reply(Surface::Compatible))).await
        });
    }
    request.extensions_mut().insert::<Arc<dyn Backend>>(front.clone());
    let routed = ROUTER.clone().call(request);
    Box::pin(async move {
        let Ok(reply) = routed.await;
        finish(&front, coding, reply).await
    })
}

async fn finish(front: &Front, coding: Coding, mut reply: Reply) -> Reply {
    reply.headers_mut().entry(CACHE_CONTROL).or_insert(NO_STORE);
    if let Some(ProblemCode(code)) = reply.extensions().get() {
        front.gate.refusals().count(code);
    }
    // The future is boxed, so that its size does not burden orders and small reads.
    if compression::is_large(&reply) { Box::pin(compress(front, coding, reply)).await } else { reply }
}

/// Compresses `reply` if `coding` allows that and the response gains by it.
pub async fn compress(front: &Front, coding: Coding, reply: Reply) -> Reply {
    compression::apply(&front.upstream.bulk, front.deadline(), coding, reply).await
}

/// Answers a request, and logs its method, path, status and duration.
pub async fn answer_and_log(front: Arc<Front>, request: Request) -> Reply {
    let begun = Instant::now();
    let line = format!("{} {}", request.method(), http_api::redact::target(request.uri()));
    let reply = match cached_reply(&front, &request) {
        Some(reply) => compress(&front, Coding::of(&request), reply).await,
        None => answer(front, request).await,
    };
    tracing::info!(status = reply.status().as_u16(), ms = begun.elapsed().as_millis(), "{line}");
    reply
}

async fn page_file(call: Call) -> Reply {
    page::file(&call).unwrap_or_else(|refused| refused.into_reply(Surface::Compatible))
}
