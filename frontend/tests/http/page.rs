//! The files of the page with their headers, and the live stream of `/v1/cluster`.

use std::time::Duration;

use frontend::front::MAX_LOOKERS;
use reqwest::{Method, Response};
use serde_json::Value;

use crate::{fake_catalog::eventually, sse, test_frontend::TestFrontend};

async fn look(frontend: &TestFrontend) -> Response {
    frontend.request(Method::GET, "/v1/cluster").header("accept", "text/event-stream").send().await.unwrap()
}

/// The next message of a stream.
async fn next(stream: &mut Response, rest: &mut String) -> Value {
    let message = sse::next_message(stream, rest, Duration::from_secs(10)).await;
    let data = message.strip_prefix("event: cluster\ndata: ").unwrap_or_else(|| panic!("{message}"));
    serde_json::from_str(data).unwrap()
}

#[tokio::test]
async fn the_page_has_a_security_policy_and_is_not_sent_again() {
    let frontend = TestFrontend::open().await;
    for (path, kind) in [
        ("/", "text/html; charset=utf-8"),
        ("/page/app.js", "text/javascript; charset=utf-8"),
        ("/page/style.css", "text/css; charset=utf-8"),
        ("/page/icon.svg", "image/svg+xml"),
    ] {
        let file = frontend.get(path).await;
        assert_eq!((file.status, file.header("content-type")), (200, kind), "{path}");
        let policy = file.header("content-security-policy");
        assert!(policy.starts_with("default-src 'none'; script-src 'self';") && !policy.contains("unsafe"), "{policy}");
        assert_eq!(file.header("x-content-type-options"), "nosniff");
        let again = frontend.request(Method::GET, path).header("if-none-match", file.header("etag"));
        let again = frontend.send(again).await;
        assert_eq!((again.status, again.body.as_str()), (304, ""), "{path}");
    }
    assert_eq!(frontend.get("/page/nothing.js").await.status, 404);
    assert_eq!(frontend.get("/page/").await.status, 404);
    assert_eq!(frontend.send(frontend.request(Method::POST, "/page/app.js")).await.status, 405);
}

#[tokio::test]
async fn only_the_files_of_this_build_are_kept_for_good() {
    let frontend = TestFrontend::open().await;
    let index = frontend.get("/").await.body;
    let folder = index.split('"').find_map(|address| address.strip_suffix("app.js")).unwrap();
    for (path, status, control) in [
        (format!("{folder}app.js"), 200, "max-age=31536000, immutable"),
        (format!("{folder}admin/main.js"), 200, "max-age=31536000, immutable"),
        (format!("{folder}index.html"), 404, "no-store"),
        (format!("{folder}nothing.js"), 404, "no-store"),
        ("/page/0123456789abcdef/app.js".to_owned(), 404, "no-store"),
        ("/page/errors.js".to_owned(), 200, "no-cache"),
    ] {
        let file = frontend.get(&path).await;
        assert_eq!((file.status, file.header("cache-control")), (status, control), "{path}");
    }
}

#[tokio::test]
async fn the_cluster_is_streamed_to_clients_that_accept_events() {
    let frontend = TestFrontend::open().await;
    let plain = frontend.get("/v1/cluster").await;
    assert_eq!((plain.header("content-type"), plain.header("vary")), ("application/json", "accept"));
    let mut stream = look(&frontend).await;
    assert_eq!(stream.headers()["content-type"], "text/event-stream");
    let mut rest = String::new();
    let first = next(&mut stream, &mut rest).await;
    assert_eq!(first["cluster"]["leader"], "catalog-1");
    assert_eq!(first["status"][0]["role"], "leader");
    frontend.get("/buy/1").await;
    frontend.get("/lookup/1").await;
    frontend.get("/lookup/1").await;
    let mut samples = Vec::new();
    while samples.len() < 2 {
        let message = next(&mut stream, &mut rest).await;
        samples.extend(message["samples"].as_array().unwrap().clone());
    }
    assert_eq!(samples[0]["roles"], "L");
    let sum = |name: &str| samples.iter().map(|sample| sample[name].as_f64().unwrap()).sum::<f64>();
    assert!(sum("orders") > 0.0 && sum("hits") > 0.0 && sum("reads") > 0.0, "{samples:?}");
    assert!(samples.iter().any(|sample| sample["order_ms"]["p99"].as_f64().is_some_and(|ms| ms > 0.0)), "{samples:?}");
    // A later client gets the earlier samples too.
    let later = next(&mut look(&frontend).await, &mut String::new()).await;
    assert!(later["samples"].as_array().is_some_and(|kept| kept.len() >= 2), "{later}");
    // A failure appears in the stream.
    frontend.catalog.with(|state| state.stream = false);
    let mut events = Vec::new();
    while events.is_empty() {
        events.clone_from(next(&mut stream, &mut rest).await["events"].as_array().unwrap());
    }
    assert_eq!(events[0]["what"], "stream-cut");
}

#[tokio::test]
async fn live_streams_are_limited_and_end_with_the_front_end() {
    let frontend = TestFrontend::open().await;
    let mut lookers = Vec::new();
    for _ in 0..MAX_LOOKERS {
        let looker = look(&frontend).await;
        assert_eq!(looker.status(), 200);
        lookers.push(looker);
    }
    assert_eq!(look(&frontend).await.status(), 429);
    lookers.pop();
    eventually("a place is free", async || look(&frontend).await.status() == 200).await;
    let mut last = lookers.pop().unwrap();
    let stopped = frontend.stop();
    while last.chunk().await.unwrap().is_some() {}
    drop(lookers);
    stopped.await.unwrap();
}
