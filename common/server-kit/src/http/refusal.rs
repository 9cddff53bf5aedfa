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

/// Builds an error response: `problem` as JSON for a path under `/v1/`, and otherwise `message` in the error format of
/// the compatible routes.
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

/// Reads and discards a refused request's body, because a client that is disconnected while sending never reads the
/// response. Does nothing if the client sent `Expect`, since that client waits for permission before it sends a body.
pub(super) async fn read_body(request: Request<Incoming>, time_limit: Duration) {
    if !request.headers().contains_key(EXPECT) {
        let mut body = Limited::new(request.into_body(), MAX_BODY);
        let _ = timeout(time_limit, async { while let Some(Ok(_)) = body.frame().await {} }).await;
    }
}
