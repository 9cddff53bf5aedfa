//! Headers and streams for proxies, caches and browsers between a client and the front end.

use std::time::Duration;

use reqwest::{Method, Response};
use tokio::time::timeout;

use crate::{
    fake_catalog::eventually,
    test_frontend::{TestFrontend, book},
};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Varnish caches answers without `Cache-Control` by default. Then even a linearizable read would be seconds old.
#[tokio::test]
async fn every_answer_says_whether_it_may_be_cached() {
    let frontend = TestFrontend::open().await;
    for path in [
        "/lookup/1",
        "/lookup/1",
        "/lookup/1?read=linearizable",
        "/lookup/99",
        "/get_quantity/1",
        "/list",
        "/search/x",
        "/v1/items",
        "/v1/items/1",
        "/v1/items/99",
        "/v1/orders",
        "/v1/journal",
        "/v1/sales",
        "/v1/cluster",
        "/openapi.json",
        "/",
        "/page/app.js",
    ] {
        assert_eq!(frontend.get(path).await.header("cache-control"), "no-cache", "{path}");
    }
    let known = frontend.request(Method::GET, "/v1/items/1").header("if-none-match", "\"2.0\"");
    let known = frontend.send(known).await;
    assert_eq!((known.status, known.header("cache-control")), (304, "no-cache"));
    for path in [
        "/buy/1",
        "/buy/99",
        "/update_c/1/5",
        "/update_q/1/1",
        "/invalidate/1",
        "/v1/access",
        "/livez",
        "/readyz",
        "/metrics",
        "/nowhere",
        "/lookup/x",
        "/v1/nowhere",
        "/v1/items?limit=0",
        "/v1/orders/x",
        "/v1/watch?after=x",
    ] {
        assert_eq!(frontend.get(path).await.header("cache-control"), "no-store", "{path}");
    }
    let item = r#"{"title": "New", "topic": "x", "cost": 3, "quantity": 4}"#;
    let lines = r#"{"lines": [{"item_number": 1, "quantity": 1}]}"#;
    for (path, body) in [("/v1/items", item), ("/v1/orders", lines), ("/buy/", r#"{"item_number": 1}"#)] {
        let done = frontend.json(Method::POST, path, body).await;
        assert!(done.status < 300 && done.header("cache-control") == "no-store", "{path}: {done:?}");
    }
    let gone = frontend.send(frontend.request(Method::DELETE, "/v1/items/1")).await;
    assert_eq!((gone.status, gone.header("cache-control")), (204, "no-store"));
}

#[tokio::test]
async fn a_streamed_list_may_not_be_cached_either() {
    let frontend = TestFrontend::open_with("", (1..=10_001).map(|n| book(n, "x", 1)).collect()).await;
    assert_eq!(frontend.get("/list").await.header("cache-control"), "no-cache");
}

/// By default, nginx holds an answer back until it has some kilobytes of it.
#[tokio::test]
async fn streams_tell_nginx_not_to_buffer_them() {
    let frontend = TestFrontend::open().await;
    for (path, accept) in [
        ("/v1/watch", "*/*"),
        ("/v1/watch", "text/event-stream"),
        ("/v1/cluster", "text/event-stream"),
        ("/v1/journal", "text/event-stream"),
    ] {
        let stream = frontend.request(Method::GET, path).header("accept", accept).send().await.unwrap();
        let header = |name: &str| stream.headers()[name].to_str().unwrap();
        let headers = [header("x-accel-buffering"), header("cache-control"), header("content-type")];
        assert_eq!(headers, ["no", "no-store", "text/event-stream"], "{path} with {accept}");
    }
}

/// Sends a request like an `EventSource`.
pub async fn event_source(frontend: &TestFrontend, path: &str) -> Response {
    let request = frontend.request(Method::GET, path).header("accept", "text/event-stream").timeout(TIMEOUT * 2);
    let response = timeout(TIMEOUT, request.send()).await.expect("an answer at once").unwrap();
    assert_eq!(response.status(), 200, "an EventSource gives up for ever on {}", response.status());
    response
}

/// Reads a stream until `end` is in it.
pub async fn until(stream: &mut Response, end: &str) -> String {
    let mut text = String::new();
    while !text.contains(end) {
        let chunk = timeout(TIMEOUT, stream.chunk()).await.expect("the stream is silent").unwrap();
        text.push_str(std::str::from_utf8(&chunk.expect("the stream has ended")).unwrap());
    }
    text
}

#[tokio::test]
async fn an_event_source_waits_for_a_quorum_instead_of_being_refused() {
    let frontend = TestFrontend::start("deadline_ms = 300", vec![book(1, "x", 1)]).await;
    frontend.catalog.with(|state| (state.stream, state.quorum) = (false, false));
    let refused = frontend.get("/v1/watch").await;
    assert_eq!((refused.status, refused.header("retry-after")), (503, "1"));
    let mut stream = event_source(&frontend, "/v1/watch").await;
    let waiting = until(&mut stream, "\n").await;
    assert!(waiting.lines().all(|line| line.starts_with(':')), "only comments: {waiting}");
    frontend.catalog.with(|state| (state.stream, state.quorum) = (true, true));
    let begun = until(&mut stream, "\n\n").await;
    assert!(begun.contains("event: bookmark\n"), "{begun}");
    frontend.catalog.write(catalog_model::Action::WithdrawItem { item_number: 1, if_match: None });
    until(&mut stream, "\"withdrawn\"").await;
}

#[tokio::test]
async fn an_event_source_learns_of_a_compaction_and_continues_after_it() {
    let frontend = TestFrontend::open().await;
    for _ in 0..4 {
        frontend.get("/update_c/1/7").await;
    }
    frontend.catalog.with(|state| state.oldest = 7);
    let refused = frontend.get("/v1/watch?after=5").await;
    assert_eq!((refused.status, refused.header("content-type")), (410, "application/problem+json"));
    let mut stream = event_source(&frontend, "/v1/watch?after=5").await;
    let received = until(&mut stream, "\n\n").await;
    assert_eq!(received, "id: 7\nevent: compacted\ndata: {\"oldest\":7}\n\n");
    assert_eq!(timeout(TIMEOUT, stream.chunk()).await.expect("it ends").unwrap(), None);
    // An `EventSource` reconnects with the last id.
    let again = frontend.request(Method::GET, "/v1/watch?after=5").header("accept", "text/event-stream");
    let mut again = again.header("last-event-id", "7").send().await.unwrap();
    assert!(until(&mut again, "\n\n").await.starts_with("id: 8\nevent: change\n"));
}

#[tokio::test]
async fn an_event_source_waits_if_there_are_too_many_watchers() {
    let frontend = TestFrontend::open().await;
    let front = frontend.front.clone();
    let all = front.watchers.clone().acquire_many_owned(frontend::front::MAX_WATCHERS as u32).await.unwrap();
    assert_eq!(frontend.get("/v1/watch").await.status, 429);
    let mut stream = event_source(&frontend, "/v1/watch").await;
    drop(all);
    until(&mut stream, "event: bookmark").await;
    drop(stream);
    eventually("its place is free again", async || front.watchers.available_permits() == frontend::front::MAX_WATCHERS)
        .await;
}
