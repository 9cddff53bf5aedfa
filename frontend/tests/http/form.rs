//! The form of requests and answers: statuses, headers and errors.

use std::time::Duration;

use reqwest::Method;
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};

use crate::{
    fake_catalog::eventually,
    test_frontend::{TestFrontend, book},
};

#[tokio::test]
async fn buys_change_stock_and_are_read_back() {
    let frontend = TestFrontend::open_with("", vec![book(1, "x", 1)]).await;
    assert_eq!(frontend.get("/get_quantity/1").await.body, r#"{"quantity": 1}"#);
    let bought = frontend.get("/buy/1").await;
    assert_eq!(bought.body, r#""Record successfully bought""#);
    assert_eq!((bought.header("cache-control"), bought.header("x-served-by")), ("no-store", "catalog-1"));
    assert!(bought.header("idempotency-key").len() == 36 && bought.revision == 6, "{bought:?}");
    assert_eq!(frontend.get("/get_quantity/1").await.body, r#"{"quantity": 0}"#);
    let refused = frontend.json(Method::POST, "/buy/", r#"{"item_number": "1"}"#).await;
    assert_eq!((refused.status, refused.body.as_str()), (200, r#""Item is unavailable.""#));
    assert_eq!(refused.header("cache-control"), "no-store");
}

#[tokio::test]
async fn each_surface_reports_invalid_requests_in_its_own_form() {
    let frontend = TestFrontend::open().await;
    for (method, path, status) in [
        (Method::GET, "/nowhere", 404),
        (Method::GET, "/get_name/1", 404),
        (Method::GET, "/lookup/x", 400),
        (Method::GET, "/lookup/0", 400),
        (Method::PUT, "/lookup/1", 405),
        (Method::DELETE, "/list", 405),
        (Method::HEAD, "/buy/1", 405),
    ] {
        let reply = frontend.send(frontend.request(method.clone(), path)).await;
        assert_eq!(reply.status, status, "{method} {path}");
        assert!(method == Method::HEAD || reply.body.starts_with(r#"{"error": ""#), "{reply:?}");
        assert_eq!(status == 405, !reply.header("allow").is_empty());
    }
    for (method, path, status) in [
        (Method::GET, "/v1/nowhere", 404),
        (Method::GET, "/v1/items/abc", 404),
        (Method::GET, "/v1/orders/abc", 404),
        (Method::GET, "/v1/items?limit=0", 400),
        (Method::GET, "/v1/items?x=1", 400),
        (Method::GET, "/v1/items?limit=1&limit=2", 400),
        (Method::GET, "/v1/watch?after=x", 400),
        (Method::PUT, "/v1/items/1", 405),
        (Method::POST, "/v1/cluster", 405),
        (Method::POST, "/v1/items", 415),
    ] {
        let reply = frontend.send(frontend.request(method.clone(), path)).await;
        assert_eq!(
            (reply.status, reply.header("content-type")),
            (status, "application/problem+json"),
            "{method} {path}"
        );
        assert_eq!(status == 405, !reply.header("allow").is_empty());
    }
    assert_eq!(frontend.json(Method::POST, "/buy/", &" ".repeat(70_000)).await.status, 413);
    assert_eq!(frontend.json(Method::POST, "/v1/items", &" ".repeat(70_000)).await.status, 413);
    assert_eq!(frontend.json(Method::POST, "/lookup/", "{").await.status, 400);
    let bad_key = frontend.request(Method::GET, "/buy/1").header("idempotency-key", "a b");
    assert_eq!(frontend.send(bad_key).await.status, 400);
    let two_keys = frontend.request(Method::GET, "/buy/1").header("idempotency-key", "a");
    assert_eq!(frontend.send(two_keys.header("idempotency-key", "b")).await.status, 400);
    let unreadable = frontend.request(Method::DELETE, "/v1/items/1").header("if-match", &b"\"\xff\""[..]);
    assert_eq!(frontend.send(unreadable).await.status, 400);
    assert_eq!(frontend.catalog.with(|state| state.revision), 5, "nothing of this reached the catalog");
}

#[tokio::test]
async fn a_list_that_is_too_long_for_the_cache_is_streamed() {
    let items: Vec<_> = (1..=10_001).map(|n| book(n, "x", 1)).collect();
    let frontend = TestFrontend::open_with("", items.clone()).await;
    let expected = http_api::compat::list_body(&items);
    for _ in 0..2 {
        let reply = frontend.get("/list").await;
        assert!(reply.is_miss() && reply.body.as_bytes() == expected, "{} bytes", reply.body.len());
        assert_eq!((reply.header("x-served-by"), reply.revision), ("catalog-1", 5));
    }
    let body = frontend.get("/search/x").await.body;
    assert_eq!(body.as_bytes(), http_api::compat::search_body(&items));
    frontend.catalog.write(catalog_model::Action::WithdrawItem { item_number: 7, if_match: None });
    frontend.caught_up().await;
    frontend.get("/list").await;
    assert!(frontend.get("/list").await.is_hit(), "10,000 are cached");
}

#[tokio::test]
async fn the_page_at_the_root_names_the_routes() {
    let frontend = TestFrontend::open().await;
    let page = frontend.get("/").await;
    assert_eq!((page.status, page.header("content-type")), (200, "text/html; charset=utf-8"));
    assert!(page.body.contains("/v1/items"));
}

#[tokio::test]
async fn v1_cluster_shows_all_servers() {
    let frontend = TestFrontend::open().await;
    frontend.get("/lookup/1").await;
    frontend.get("/lookup/1").await;
    let body = frontend.get("/v1/cluster").await.body;
    let frontend = r#"{"frontend":{"node":"frontend-1","position":5,"stream":"live","stream_age_ms":"#;
    assert!(body.starts_with(frontend), "{body}");
    assert!(body.contains(r#""cache":{"entries":1,"hits":1,"misses":1,"invalidations":0}"#), "{body}");
    let catalog = r#"{"node":"catalog-1","address":"127.0.0.1:1","active":true,"role":"leader","term":1,"applied":5}"#;
    assert!(body.contains(catalog), "{body}");
    assert!(body.contains(r#""active":true}],"leader":"catalog-1"}"#), "{body}");
}

/// A leader without a majority does not count, and servers that run are not down.
#[tokio::test]
async fn without_a_quorum_there_is_no_leader() {
    let frontend = TestFrontend::open().await;
    let led = async || serde_json::from_str::<Value>(&frontend.get("/v1/cluster").await.body).unwrap();
    frontend.catalog.with(|state| state.quorum = false);
    eventually("nobody leads", async || led().await["leader"].is_null()).await;
    let seen = led().await;
    assert!(seen["frontend"]["led_age_ms"].as_u64().is_some_and(|age| age >= 2000), "{seen}");
    assert!(seen["catalogs"][0]["active"] == true && seen["orders"][0]["active"] == true, "{seen}");
    frontend.catalog.with(|state| state.quorum = true);
    eventually("it leads again", async || led().await["leader"] == "catalog-1").await;
}

#[tokio::test]
async fn when_stopped_it_answers_open_requests_and_accepts_no_more() {
    let frontend = TestFrontend::open().await;
    let mut watch = frontend.request(Method::GET, "/v1/watch").send().await.unwrap();
    frontend.catalog.with(|state| state.hold_reads = true);
    let slow = frontend.begin("/lookup/1");
    frontend.reads(1).await;
    let (catalog, again) =
        (frontend.catalog.clone(), frontend.request(Method::GET, "/livez").header("connection", "close"));
    let stopped = frontend.stop();
    let refused = async || again.try_clone().unwrap().send().await.is_err();
    crate::fake_catalog::eventually("new connections are refused", refused).await;
    while watch.chunk().await.unwrap().is_some() {}
    assert!(!stopped.is_finished(), "a read is still under way");
    catalog.with(|state| state.hold_reads = false);
    assert_eq!(slow.await.unwrap().status, 200);
    stopped.await.unwrap();
}

/// hyper's `pipeline_flush` would hold an answer back while unread bytes follow the request, and lose it if a body was
/// not read to its end.
#[tokio::test]
async fn an_answer_is_sent_even_if_unread_bytes_follow_its_request() {
    let frontend = TestFrontend::open_with("", vec![book(1, "x", 1)]).await;
    let body = "host: x\r\ntransfer-encoding: chunked\r\n\r\n3\r\nabc\r\n3\r\ndef\r\n0\r\n\r\n";
    for (sent, status) in [
        (format!("POST /nowhere HTTP/1.1\r\n{body}"), "404"),
        (format!("GET /buy/1 HTTP/1.1\r\n{body}"), "200"),
        ("GET /livez HTTP/1.1\r\nhost: x\r\n\r\nGET /li".to_owned(), "200"),
    ] {
        let mut stream = TcpStream::connect(frontend.url.trim_start_matches("http://")).await.unwrap();
        stream.write_all(sent.as_bytes()).await.unwrap();
        let mut head = [0; 12];
        let read = timeout(Duration::from_secs(10), stream.read_exact(&mut head)).await;
        read.expect("an answer in time").expect("an answer before the connection ends");
        assert_eq!(std::str::from_utf8(&head[9..]), Ok(status), "{sent}");
    }
}
