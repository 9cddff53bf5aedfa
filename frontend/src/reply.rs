//! The kinds of responses that only a front end sends: cached responses and streams.

use axum::body::Body;
use bytes::Bytes;
use futures::Stream;
pub use http_api::response::{CACHE_STATUS, NO_CACHE, Refused, empty, from_state, json, put};
use http_api::response::{EVENT_STREAM, JSON, NO_STORE, PROBLEM, REVISION, SERVED_BY};
use hyper::{
    Response, StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, HeaderName, HeaderValue},
};

use crate::cache::{fill::Source, response::CachedResponse};

/// The error that aborts a streamed response body. The connection is then closed, so the client notices that the body
/// is incomplete.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct CutShort(pub String);

pub type Reply = Response<Body>;

/// The prebuilt values of the `Cache-Status` header for this front end.
#[derive(Debug)]
pub struct CacheStatus {
    hit: HeaderValue,
    miss: HeaderValue,
    bypass: HeaderValue,
    stale: HeaderValue,
}

impl CacheStatus {
    /// Builds the header values. `node` is the name of this front end.
    pub fn new(node: &str) -> Self {
        let value = |status: &str| {
            HeaderValue::from_str(&format!("{node}; {status}")).unwrap_or(HeaderValue::from_static("frontend"))
        };
        Self { hit: value("hit"), miss: value("fwd=uri-miss"), bypass: value("fwd=bypass"), stale: value("fwd=stale") }
    }

    /// The `Cache-Status` value for a response that came from `source`.
    pub fn of(&self, source: Source) -> HeaderValue {
        match source {
            Source::Hit => self.hit.clone(),
            Source::Miss => self.miss.clone(),
            Source::Bypass => self.bypass.clone(),
            Source::Stale => self.stale.clone(),
        }
    }
}

/// A response that streams Server-Sent Events. It sets `X-Accel-Buffering: no`, because nginx would otherwise buffer
/// several kilobytes of events.
pub fn events<S>(events: S) -> Reply
where
    S: Stream<Item = Result<Bytes, CutShort>> + Send + 'static,
{
    let mut reply = parts(events);
    let headers = reply.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(EVENT_STREAM));
    headers.insert(CACHE_CONTROL, NO_STORE);
    headers.insert(HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no"));
    reply
}

/// A response whose body is streamed in parts.
pub fn parts<S>(parts: S) -> Reply
where
    S: Stream<Item = Result<Bytes, CutShort>> + Send + 'static,
{
    Response::new(Body::from_stream(parts))
}

/// Builds the HTTP response for a cached entry.
pub fn cached_response(response: &CachedResponse, cache_status: HeaderValue) -> Reply {
    let mut reply = Response::new(Body::from(response.body.clone()));
    *reply.status_mut() = response.status;
    let headers = reply.headers_mut();
    headers.reserve(8);
    headers.insert(CONTENT_TYPE, if response.status == StatusCode::OK { JSON } else { PROBLEM });
    headers.insert(REVISION, response.revision.clone());
    headers.insert(SERVED_BY, response.served_by.clone());
    headers.insert(CACHE_STATUS, cache_status);
    headers.insert(CACHE_CONTROL, NO_CACHE);
    if let Some(etag) = &response.etag {
        headers.insert(ETAG, etag.clone());
    }
    if let Some(memo) = &response.memo {
        reply.extensions_mut().insert(memo.clone());
    }
    http_api::off_sale::marked(reply, response.off_sale)
}
