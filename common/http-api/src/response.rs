//! Builds HTTP responses: the common headers, and errors in the format of `/v1` or of the compatible routes.

use axum::{
    body::Body,
    http::{
        Method, StatusCode,
        header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, ETAG, HeaderName, HeaderValue, RETRY_AFTER},
    },
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use catalog_model::{Revision, protocol::Refusal};

use crate::{
    compat::{BadRequest, error_body},
    items::tags_match,
    problem::{self, Problem},
    refusals::{self, BAD_REQUEST, METHOD_NOT_ALLOWED, NOT_FOUND, OVERLOADED, UNAVAILABLE},
};

/// The `Retry-After` of a 429 or 503.
pub const RETRY_SECONDS: &str = "1";

pub const REVISION: HeaderName = HeaderName::from_static("x-revision");
pub const SERVED_BY: HeaderName = HeaderName::from_static("x-served-by");
pub const CACHE_STATUS: HeaderName = HeaderName::from_static("cache-status");
pub const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
pub const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");
pub const MIN_REVISION: HeaderName = HeaderName::from_static("x-min-revision");
/// The `Cache-Control` of reads. HTTP caches must revalidate every response, because they are not notified of changes.
pub const NO_CACHE: HeaderValue = HeaderValue::from_static("no-cache");
/// The `Cache-Control` of responses that must not be cached, such as those to writes, and errors.
pub const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");
pub const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// The `Content-Type` of errors of `/v1`.
pub const PROBLEM: HeaderValue = HeaderValue::from_static(problem::CONTENT_TYPE);

/// The media type of Server-Sent Events.
pub const EVENT_STREAM: &str = "text/event-stream";

pub type Handled = Result<Response, Refused>;

/// The two HTTP APIs, which format errors differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Surface {
    /// The routes outside `/v1`, such as `/lookup/1`. Errors are `{"error": …}`.
    Compatible,
    /// The routes under `/v1`. Errors are `application/problem+json`.
    V1,
}

impl Surface {
    /// The API that `path` belongs to.
    pub fn of(path: &str) -> Self {
        if path == "/v1" || path.starts_with("/v1/") { Self::V1 } else { Self::Compatible }
    }
}

/// A response with a JSON body.
pub fn json(status: StatusCode, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(Body::from(body.into()));
    *response.status_mut() = status;
    response.headers_mut().reserve(8);
    response.headers_mut().insert(CONTENT_TYPE, JSON);
    response
}

/// A response without a body.
pub fn empty(status: StatusCode) -> Response {
    if status == StatusCode::NOT_MODIFIED {
        // For a body of known size, axum would add `Content-Length: 0`, which caches could mistake for the resource's
        // length.
        return (status, Body::from_stream(futures::stream::empty::<std::io::Result<Bytes>>())).into_response();
    }
    status.into_response()
}

/// Turns a response into 304 if its `ETag` is listed in `if_none_match`.
pub fn or_not_modified(mut response: Response, if_none_match: Option<&str>) -> Response {
    // The client's copy cannot be that of a response that must not be stored.
    let may_be_stored = || response.headers().get(CACHE_CONTROL).is_none_or(|control| *control != NO_STORE);
    let etag = || response.headers().get(ETAG).filter(|_| may_be_stored())?.to_str().ok();
    if !if_none_match.is_some_and(|known| etag().is_some_and(|etag| tags_match(known, etag))) {
        return response;
    }
    let mut not_modified = empty(StatusCode::NOT_MODIFIED);
    response.headers_mut().remove(CONTENT_TYPE);
    std::mem::swap(not_modified.headers_mut(), response.headers_mut());
    not_modified
}

/// Sets the headers `X-Revision` and `X-Served-By`.
pub fn from_state(reply: &mut Response, revision: Revision, served_by: &str) {
    reply.headers_mut().insert(REVISION, HeaderValue::from(revision));
    put(reply, SERVED_BY, served_by);
}

/// Sets a header. Does nothing if `text` is not a valid header value.
pub fn put(reply: &mut Response, name: HeaderName, text: &str) {
    if let Ok(value) = HeaderValue::from_bytes(text.as_bytes()) {
        reply.headers_mut().insert(name, value);
    }
}

/// An error that a handler returns, with extra response headers. [`Refused::into_reply`] formats the error for `/v1` or
/// for the compatible routes.
#[derive(Debug)]
pub struct Refused {
    problem: Problem,
    headers: Vec<(HeaderName, String)>,
}

impl Refused {
    pub fn new(refusal: &refusals::Refusal, detail: impl Into<String>) -> Self {
        refusal.because(detail).into()
    }

    /// The 404 error for a path that matches no route.
    pub fn not_found() -> Self {
        Self::new(&NOT_FOUND, "there is nothing at this path")
    }

    /// The 405 error for a method that the path does not support.
    pub fn wrong_method(method: &Method, allowed: &[&str]) -> Self {
        let detail = format!("{method} is not allowed on this path");
        Self::new(&METHOD_NOT_ALLOWED, detail).with(ALLOW, allowed.join(", "))
    }

    /// The 503 error for a replica's response whose kind of data does not match the read request.
    pub fn unexpected_data() -> Self {
        Self::new(&UNAVAILABLE, "a replica answered with data of another kind: try again later")
    }

    /// Why the request is refused.
    pub fn problem(&self) -> &Problem {
        &self.problem
    }

    #[must_use]
    pub fn with(mut self, name: HeaderName, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    /// Builds the error response in the format of `surface`. Statuses 429 and 503 get a `Retry-After` header.
    pub fn into_reply(self, surface: Surface) -> Response {
        let status = StatusCode::from_u16(self.problem.status).unwrap_or(StatusCode::SERVICE_UNAVAILABLE);
        let mut reply = match surface {
            Surface::V1 => {
                let mut reply = json(status, self.problem.body());
                reply.headers_mut().insert(CONTENT_TYPE, PROBLEM);
                reply
            }
            // For a client error, the message is only the detail. From status 429 upwards, the message starts with the
            // code.
            Surface::Compatible if self.problem.status < 429 => json(status, error_body(&self.problem.detail)),
            Surface::Compatible => json(status, error_body(&self.problem.to_string())),
        };
        if matches!(self.problem.status, 429 | 503) {
            reply.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static(RETRY_SECONDS));
        }
        for (name, value) in self.headers {
            put(&mut reply, name, &value);
        }
        reply.headers_mut().insert(CACHE_CONTROL, NO_STORE);
        reply.extensions_mut().insert(ProblemCode(self.problem.code));
        reply
    }
}

/// A response extension with the error's code, so that the server can count errors by code.
#[derive(Debug, Clone, Copy)]
pub struct ProblemCode(pub &'static str);

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        self.into_reply(Surface::V1)
    }
}

impl From<Problem> for Refused {
    fn from(problem: Problem) -> Self {
        Self { problem, headers: Vec::new() }
    }
}

impl From<BadRequest> for Refused {
    fn from(bad: BadRequest) -> Self {
        Problem { status: bad.status, ..BAD_REQUEST.because(bad.message) }.into()
    }
}

impl From<Refusal> for Refused {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Overloaded => Self::new(&OVERLOADED, "too many reads are in progress: try again later"),
            Refusal::Invalid(why) => Self::new(&BAD_REQUEST, why),
            Refusal::Unavailable(why) => Self::new(&UNAVAILABLE, format!("{why}: try again later")),
            Refusal::NotLeader { .. } | Refusal::Unknown => {
                Self::new(&UNAVAILABLE, "the catalog did not answer in time: try again later")
            }
        }
    }
}
