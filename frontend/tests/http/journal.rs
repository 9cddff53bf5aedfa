//! The journal as a stream.

use frontend::front::MAX_JOURNAL_STREAMS;
use reqwest::{Method, RequestBuilder};

use crate::{
    described::{Described, value},
    fake_catalog::eventually,
    proxies::{event_source, until},
    test_frontend::{TestFrontend, book},
};

const JOURNAL: &str = "/v1/journal";

fn follow(frontend: &TestFrontend, query: &str) -> RequestBuilder {
    frontend.request(Method::GET, &format!("{JOURNAL}?{query}")).header("accept", "text/event-stream")
}

#[tokio::test]
async fn a_stream_has_the_entries_of_the_pages_and_resumes_at_an_id() {
    let described = Described::open("").await;
    let frontend = &described.frontend;
    let held = frontend.json(Method::POST, "/v1/holds", r#"{"lines": [{"item_number": 1, "quantity": 2}]}"#).await;
    let mut stream = described.stream(JOURNAL, "/v1/journal?item=1").await;
    let added = stream.next("entry").await;
    stream.next("bookmark").await;
    // This changes no item.
    frontend.json(Method::POST, &format!("{}/order", held.header("location")), "{}").await;
    let order = stream.next("entry").await;
    assert_eq!((&order["order"], &order["lines"][0]["on_hand_change"]), (&value(&held.body)["id"], &(-2).into()));
    frontend.get("/buy/3").await;
    frontend.get("/update_c/1/7").await;
    let entries = vec![added, order, stream.next("entry").await];
    let page = value(&described.get(200, JOURNAL, "/v1/journal?item=1").await.body);
    assert_eq!(page["entries"].as_array(), Some(&entries));

    let cursor = |index: usize| entries[index]["cursor"].as_str().unwrap();
    let resumed = follow(frontend, &format!("item=1&after={}", cursor(0))).header("last-event-id", cursor(1));
    let mut resumed = resumed.send().await.unwrap();
    assert!(until(&mut resumed, "\n\n").await.starts_with(&format!("id: {}\nevent: entry\n", cursor(2))));
    drop(stream);
    described.frontend.stop().await.unwrap();
    resumed.text().await.expect("the stream ends with its front end");
}

#[tokio::test]
async fn a_stream_that_can_never_start_is_refused() {
    let described = Described::open("").await;
    let frontend = &described.frontend;
    let gone = described.send(410, Method::GET, JOURNAL, follow(frontend, "after=4-0-0")).await;
    assert_eq!(value(&gone.body)["resume_after"], value(&frontend.get(JOURNAL).await.body)["next"]);
    for query in ["order=newest", "kind=hold", "kind=", "item=0", "after=4"] {
        described.send(400, Method::GET, JOURNAL, follow(frontend, query)).await;
    }
    frontend.catalog.with(|state| state.lacks_reads = true);
    described.send(409, Method::GET, JOURNAL, follow(frontend, "")).await;
}

#[tokio::test]
async fn a_stream_waits_for_a_permit_and_for_a_quorum() {
    let frontend = TestFrontend::open_with("freshness_ms = 300\ndeadline_ms = 1000", vec![book(1, "x", 1)]).await;
    let permits = &frontend.front.journal_streams;
    let all = permits.acquire_many(MAX_JOURNAL_STREAMS as u32).await.unwrap();
    let (mut stream, gone) =
        (event_source(&frontend, JOURNAL).await, event_source(&frontend, "/v1/journal?after=4-0-0").await);
    assert!(until(&mut stream, "\n").await.starts_with(": waiting"));
    drop(all);
    until(&mut stream, "\"added\"").await;
    let last = gone.text().await.unwrap();
    assert!(last.contains("event: problem\n") && last.contains("resume_after") && !last.contains("id: "), "{last}");

    frontend.catalog.with(|state| (state.stream, state.quorum) = (false, false));
    until(&mut stream, ": waiting").await;
    frontend.catalog.write(catalog_model::Action::WithdrawItem { item_number: 1, if_match: None });
    frontend.catalog.with(|state| (state.stream, state.quorum) = (true, true));
    assert_eq!(until(&mut stream, "\"withdrawn\"").await.matches("event: entry").count(), 1);
    drop(stream);
    eventually("the permits are free", async || permits.available_permits() == MAX_JOURNAL_STREAMS).await;
}
