//! Which responses are compressed, and that they unpack to what other clients get.

use std::io::Read;

use flate2::read::GzDecoder;
use reqwest::{Method, Response};

use crate::test_frontend::{TestFrontend, book};

async fn with_books() -> TestFrontend {
    let books = (1..=1500).map(|number| book(number, "Distributed_systems", 100));
    TestFrontend::open_with("freshness_ms = 30000", books.collect()).await
}

async fn accepting_gzip(frontend: &TestFrontend, path: &str) -> Response {
    frontend.request(Method::GET, path).header("accept-encoding", "gzip, br").send().await.unwrap()
}

fn unpacked(packed: &[u8]) -> String {
    let mut text = String::new();
    GzDecoder::new(packed).read_to_string(&mut text).unwrap();
    text
}

#[tokio::test]
async fn large_reads_shrink_to_a_third_and_unpack_to_the_plain_response() {
    let frontend = with_books().await;
    for path in ["/v1/items", "/v1/items?limit=1000", "/list", "/v1/items:export", "/openapi.json"] {
        // The second response comes from the cache, if it has that path.
        for _ in 0..2 {
            let response = accepting_gzip(&frontend, path).await;
            assert_eq!(response.headers()["content-encoding"], "gzip", "{path}");
            assert_eq!(response.headers()["vary"], "accept-encoding", "{path}");
            let packed = response.bytes().await.unwrap();
            let plain = frontend.get(path).await;
            assert_eq!((plain.header("content-encoding"), plain.header("vary")), ("", "accept-encoding"), "{path}");
            assert!(unpacked(&packed) == plain.body, "{path}");
            assert!(packed.len() * 3 < plain.body.len(), "{path}: {} of {}", packed.len(), plain.body.len());
        }
    }
}

#[tokio::test]
async fn a_cached_page_keeps_its_compressed_beginning_while_its_revision_moves() {
    let frontend = with_books().await;
    let path = "/v1/items?topic=Distributed_systems";
    let first = accepting_gzip(&frontend, path).await.bytes().await.unwrap();
    frontend.catalog.with(|state| state.pass_seconds(10));
    frontend.caught_up().await;
    let hit = accepting_gzip(&frontend, path).await;
    assert_eq!(hit.headers()["cache-status"], "frontend-1; hit");
    let end = format!("{}}}", hit.headers()["x-revision"].to_str().unwrap());
    let second = hit.bytes().await.unwrap();
    assert_eq!(unpacked(&second), frontend.get(path).await.body);
    assert_ne!(unpacked(&first), unpacked(&second));
    // Only the last block differs, which has the revision as plain text, between 5 bytes and gzip's trailer of 8.
    let (shared, last) = second.split_at(second.len() - end.len() - 13);
    assert!(first.starts_with(shared));
    assert_eq!(&last[5..last.len() - 8], end.as_bytes());
}

#[tokio::test]
async fn small_reads_orders_and_events_are_not_compressed() {
    let frontend = with_books().await;
    for path in ["/v1/items/1", "/v1/items?limit=2", "/lookup/1", "/buy/1", "/v1/watch"] {
        let response = accepting_gzip(&frontend, path).await;
        assert_eq!(response.status(), 200, "{path}");
        assert!(["content-encoding", "vary"].iter().all(|name| !response.headers().contains_key(*name)), "{path}");
    }
}

#[tokio::test]
async fn each_coding_of_a_file_has_its_own_entity_tag() {
    let frontend = TestFrontend::open().await;
    let packed = accepting_gzip(&frontend, "/").await;
    let again = || frontend.request(Method::GET, "/").header("if-none-match", &packed.headers()["etag"]);
    let same = frontend.send(again().header("accept-encoding", "gzip")).await;
    assert_eq!((same.status, same.header("vary")), (304, "accept-encoding"));
    let plain = frontend.send(again()).await;
    assert_eq!((plain.status, plain.body), (200, unpacked(&packed.bytes().await.unwrap())));
}
