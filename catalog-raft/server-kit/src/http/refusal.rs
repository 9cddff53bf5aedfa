//! Refusals that the HTTP server makes before any route sees the request.

use std::time::Duration;

use http_api::{
    body::MAX_BODY,
    compat::error_body,
    problem::{self, Problem},
    response::ProblemCode,
};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{
    Request, Response, StatusCode,
    body::{Bytes, Incoming},
    header::{CACHE_CONTROL, CONTENT_TYPE, EXPECT, HeaderValue},
};
use tokio::time::timeout;

/// A refusal in the form of the surface that `path` is on. `message` is what the compatible surface says.
pub(super) fn answer(path: &str, problem: &Problem, message: &str) -> Response<Full<Bytes>> {
    let (content_type, body) = if path.starts_with("/v1/") {
        (problem::CONTENT_TYPE, problem.body())
    } else {
        ("application/json", error_body(message))
    };
    let mut answer = Response::new(Full::new(body));
    *answer.status_mut() = StatusCode::from_u16(problem.status).unwrap_or(StatusCode::FORBIDDEN);
    answer.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    answer.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    answer.extensions_mut().insert(ProblemCode(problem.code));
    answer
}

/// Reads and drops the request's body: a client that is cut off while it sends never reads the refusal. A client that sends
/// `Expect` waits for permission to send, and gets none.
pub(super) async fn read_body(request: Request<Incoming>, time_limit: Duration) {
    if !request.headers().contains_key(EXPECT) {
        let _ = timeout(time_limit, Limited::new(request.into_body(), MAX_BODY).collect()).await;
    }
}
