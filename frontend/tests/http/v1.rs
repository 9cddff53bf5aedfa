//! Items, orders and changes in `/v1`.

use std::time::Duration;

use catalog_model::Action;
use reqwest::Method;
use serde_json::{Value, json};

use crate::test_frontend::{Reply, TestFrontend, book};

fn value(reply: &Reply) -> Value {
    serde_json::from_str(&reply.body).unwrap_or_else(|error| panic!("{error}: {reply:?}"))
}

#[tokio::test]
async fn an_item_is_added_changed_and_withdrawn() {
    let frontend = TestFrontend::open().await;
    let body = r#"{"title": "New", "topic": "x", "cost": 3, "quantity": 4}"#;
    let added = frontend.json(Method::POST, "/v1/items", body).await;
    assert_eq!((added.status, added.header("location"), added.header("etag")), (201, "/v1/items/4", "\"6.0\""));
    let expected = json!({"item_number": 4, "title": "New", "topic": "x", "cost": 3, "quantity": 4, "revision": 6});
    assert_eq!(value(&added), expected);
    let read = frontend.get("/v1/items/4").await;
    assert_eq!((value(&read), read.header("etag")), (expected, "\"6.0\""));
    let known = frontend.send(frontend.request(Method::GET, "/v1/items/4").header("if-none-match", "\"6.0\"")).await;
    assert_eq!((known.status, known.body.as_str(), known.header("etag")), (304, "", "\"6.0\""));
    assert!(known.is_hit());

    let patch = |body: &'static str, tag: &str| {
        let request = frontend.request(Method::PATCH, "/v1/items/4").header("content-type", "application/json");
        frontend.send(request.header("if-match", tag).body(body))
    };
    let changed = patch(r#"{"topic": "y", "add_quantity": -1}"#, "\"6.0\"").await;
    assert_eq!((changed.status, changed.header("etag")), (200, "\"7.0\""));
    assert_eq!(value(&changed)["quantity"], 3);
    let late = patch(r#"{"cost": 1}"#, "\"6.0\"").await;
    assert_eq!((late.status, value(&late)["etag"].as_str()), (412, Some("\"7.0\"")));
    let below = patch(r#"{"add_quantity": -9}"#, "*").await;
    assert_eq!((below.status, value(&below)["left"].as_u64()), (409, Some(3)));
    assert_eq!(below.header("x-served-by"), "catalog-1");

    let taken = r#"{"item_number": 1, "title": "New", "topic": "x", "cost": 3, "quantity": 4}"#;
    assert_eq!(frontend.json(Method::POST, "/v1/items", taken).await.status, 409);
    let gone = frontend.send(frontend.request(Method::DELETE, "/v1/items/4")).await;
    assert_eq!((gone.status, gone.body.as_str(), gone.revision), (204, "", 11));
    assert_eq!(frontend.get("/v1/items/4").await.status, 404);
    assert_eq!(frontend.send(frontend.request(Method::DELETE, "/v1/items/4")).await.status, 404);
}

#[tokio::test]
async fn pages_of_items() {
    let frontend =
        TestFrontend::open_with("", (1..=5).map(|n| book(n, if n == 3 { "y" } else { "x" }, 1)).collect()).await;
    let page = frontend.get("/v1/items?limit=2&topic=x").await;
    assert_eq!(page.source, "frontend-1; fwd=uri-miss");
    let first = value(&page);
    assert_eq!((first["items"].as_array().unwrap().len(), &first["next"]), (2, &json!("2")));
    let rest = value(&frontend.get("/v1/items?after=2&topic=x").await);
    let numbers: Vec<_> = rest["items"].as_array().unwrap().iter().map(|item| &item["item_number"]).collect();
    assert_eq!((numbers, &rest["next"]), (vec![&json!(4), &json!(5)], &Value::Null));
}

#[tokio::test]
async fn an_order_and_its_refusals() {
    let frontend = TestFrontend::open().await;
    let order = |lines: &str| {
        frontend.json(Method::POST, "/v1/orders", Box::leak(format!(r#"{{"lines": [{lines}]}}"#).into_boxed_str()))
    };
    let placed = order(r#"{"item_number": 3, "quantity": 2}"#).await;
    assert_eq!((placed.status, placed.revision), (201, 6));
    let body = value(&placed);
    assert_eq!((&body["total"], &body["lines"][0]["title"]), (&json!(100), &json!("Book 3")));
    let location = placed.header("location").to_owned();
    assert_eq!(location, format!("/v1/orders/{}", body["id"].as_str().unwrap()));
    assert_eq!(value(&frontend.get(&location).await), body);
    assert_eq!(value(&frontend.get("/v1/orders").await)["orders"], json!([body]));
    let short = order(r#"{"item_number": 3, "quantity": 9}"#).await;
    assert_eq!((short.status, value(&short)["left"].as_u64()), (409, Some(3)));
    assert_eq!(order(r#"{"item_number": 77, "quantity": 1}"#).await.status, 404);
    assert_eq!(order("").await.status, 422);
    let unknown = frontend.get("/v1/orders/00000000-0000-0000-0000-000000000000").await;
    assert_eq!(unknown.status, 404);
}

/// Reads `n` messages from a stream.
async fn messages(response: &mut reqwest::Response, n: usize) -> Vec<String> {
    let mut text = String::new();
    while text.matches("\n\n").count() < n {
        let chunk =
            tokio::time::timeout(Duration::from_secs(20), response.chunk()).await.expect("the stream is silent");
        text.push_str(std::str::from_utf8(&chunk.unwrap().expect("the stream ended")).unwrap());
    }
    text.split_terminator("\n\n").map(ToOwned::to_owned).collect()
}

#[tokio::test]
async fn a_watch_starts_resumes_and_reports_compaction() {
    let frontend = TestFrontend::open().await;
    let mut present = frontend.request(Method::GET, "/v1/watch").send().await.unwrap();
    assert_eq!(present.headers()["content-type"], "text/event-stream");
    let first = messages(&mut present, 1).await;
    assert_eq!(first[0], "id: 5\nevent: bookmark\ndata: {\"revision\":5}");
    let cost = Action::ChangeItem {
        item_number: 1,
        title: None,
        topic: None,
        cost: Some(7),
        add_quantity: None,
        if_match: None,
    };
    frontend.catalog.write(cost);
    frontend.catalog.write(Action::WithdrawItem { item_number: 3, if_match: None });
    let mut changes = messages(&mut present, 2).await;
    changes.retain(|message| message.contains("event: change"));
    let data = changes[0].split("data: ").nth(1).unwrap();
    let expected = json!({"revision": 6, "changes": [{
        "type": "put", "item_number": 1, "title": "Book 1", "topic": "Distributed_systems", "cost": 7, "quantity": 100,
        "revision": 6, "n": 0,
    }]});
    assert_eq!(serde_json::from_str::<Value>(data).unwrap(), expected);
    assert!(changes[0].starts_with("id: 6\n") && changes[1].starts_with("id: 7\n"), "{changes:?}");
    assert!(changes[1].contains("\"withdrawn\""));
    let idle = messages(&mut present, 1).await;
    assert!(idle[0].starts_with("id: 7\nevent: bookmark"), "{idle:?}");

    let resumed = frontend.request(Method::GET, "/v1/watch?after=1").header("last-event-id", "6");
    let mut resumed = resumed.send().await.unwrap();
    assert!(messages(&mut resumed, 1).await[0].starts_with("id: 7\nevent: change"));

    // The front end has the changes since the first watcher came, and the replica has none from before.
    frontend.catalog.with(|state| state.oldest = 7);
    let gone = frontend.get("/v1/watch?after=4").await;
    assert_eq!((gone.status, gone.header("content-type")), (410, "application/problem+json"));
}

#[track_caller]
fn assert_problem(reply: &Reply, status: u16, code: &str) {
    assert_eq!((reply.status, &value(reply)["type"]), (status, &json!(format!("/problems/{code}"))), "{reply:?}");
}

/// A request with one header, and a JSON body unless `body` is null.
async fn send_with(frontend: &TestFrontend, method: Method, path: &str, header: (&str, &str), body: &Value) -> Reply {
    let request = frontend.request(method, path).header(header.0, header.1);
    frontend.send(if body.is_null() { request } else { request.json(body) }).await
}

#[tokio::test]
async fn a_refused_change_changes_nothing_and_a_withdrawn_number_stays_taken() {
    let frontend = TestFrontend::open().await;
    let new = r#"{"title": "Tünnes & Schäl", "topic": "x", "cost": 7, "quantity": 3}"#;
    let added = frontend.json(Method::POST, "/v1/items", new).await;
    assert_eq!((added.status, added.revision, &value(&added)["title"]), (201, 6, &json!("Tünnes & Schäl")));
    assert_eq!(value(&frontend.get("/v1/items/4").await), value(&added));
    let patch = |body| frontend.json(Method::PATCH, "/v1/items/4", body);
    let changed = patch(r#"{"cost": 9, "add_quantity": -1, "title": "Tünnes"}"#).await;
    let expected = json!({"item_number": 4, "title": "Tünnes", "topic": "x", "cost": 9, "quantity": 2, "revision": 7});
    assert_eq!((changed.status, changed.revision, &value(&changed)), (200, 7, &expected));
    assert_eq!(value(&frontend.get("/v1/items/4").await), expected);
    assert_problem(&patch(r#"{"add_quantity": -3}"#).await, 409, "below-zero");
    assert_problem(&patch(r#"{"add_quantity": -3, "cost": 1}"#).await, 409, "below-zero");
    assert_eq!(value(&frontend.get("/v1/items/4").await), expected);

    let withdraw = || frontend.send(frontend.request(Method::DELETE, "/v1/items/4"));
    assert_eq!(withdraw().await.status, 204);
    for gone in [frontend.get("/v1/items/4").await, patch(r#"{"cost": 1}"#).await, withdraw().await] {
        assert_problem(&gone, 404, "no-such-item");
    }
    let again = r#"{"item_number": 4, "title": "a", "topic": "b", "cost": 1, "quantity": 1}"#;
    assert_problem(&frontend.json(Method::POST, "/v1/items", again).await, 409, "number-taken");
}

#[tokio::test]
async fn invalid_items_are_refused() {
    let frontend = TestFrontend::open().await;
    for (field, wrong, status) in [
        ("title", json!("x".repeat(1025)), 422),
        ("topic", json!("x".repeat(257)), 422),
        ("cost", json!(9_007_199_254_740_993_u64), 422),
        ("cost", json!(-1), 422),
        ("quantity", json!(-1), 422),
        ("item_number", json!(0), 422),
        ("more", json!(1), 400),
        ("title", json!(5), 400),
    ] {
        let mut body = json!({"title": "a", "topic": "b", "cost": 1, "quantity": 1});
        body[field] = wrong;
        assert_eq!(frontend.json(Method::POST, "/v1/items", &body.to_string()).await.status, status, "{body}");
    }
    for (method, path, body) in [
        (Method::POST, "/v1/items", r#"{"title": "a"}"#),
        (Method::POST, "/v1/items", "[]"),
        (Method::PATCH, "/v1/items/1", "{}"),
        (Method::PATCH, "/v1/items/1", r#"{"quantity": 1}"#),
    ] {
        assert_eq!(frontend.json(method, path, body).await.status, 400, "{body}");
    }
    let two_types = frontend.request(Method::POST, "/v1/items").json(&json!({})).header("content-type", "text/plain");
    assert!(matches!(frontend.send(two_types).await.status, 400 | 415));
}

#[tokio::test]
async fn one_of_two_changes_of_the_same_version_succeeds() {
    let (frontend, path, tag) = (TestFrontend::open().await, "/v1/items/1", "\"2.0\"");
    for tags in [tag, r#""0.0", "2.0""#, r#"W/"2.0""#, "*"] {
        let known = send_with(&frontend, Method::GET, path, ("if-none-match", tags), &Value::Null).await;
        assert_eq!((known.status, known.body.as_str(), known.header("etag")), (304, "", tag), "{tags}");
    }
    let change =
        async |cost: u64| send_with(&frontend, Method::PATCH, path, ("if-match", tag), &json!({"cost": cost})).await;
    let (one, other) = tokio::join!(change(55), change(60));
    let (winner, loser) = if one.status == 200 { (one, other) } else { (other, one) };
    assert_eq!(winner.status, 200, "{winner:?}");
    assert_problem(&loser, 412, "changed-since");
    let now = frontend.get(path).await;
    assert_eq!((value(&now), now.header("etag")), (value(&winner), winner.header("etag")));
    let withdraw = |tag| send_with(&frontend, Method::DELETE, path, ("if-match", tag), &Value::Null);
    assert_problem(&withdraw(tag).await, 412, "changed-since");
    assert_eq!(withdraw(winner.header("etag")).await.status, 204);
}

#[tokio::test]
async fn a_repeated_key_gets_the_first_outcome() {
    let frontend = TestFrontend::open().await;
    let add = async |cost: u64| {
        let item = json!({"title": "Once", "topic": "x", "cost": cost, "quantity": 1});
        send_with(&frontend, Method::POST, "/v1/items", ("idempotency-key", "add"), &item).await
    };
    let (first, again) = (add(1).await, add(1).await);
    assert_eq!((first.status, again.status), (201, 201));
    assert_eq!((value(&first), first.revision), (value(&again), again.revision));
    assert_problem(&add(2).await, 422, "key-reused");
    for _ in 0..3 {
        let more = json!({"add_quantity": 5});
        let changed = send_with(&frontend, Method::PATCH, "/v1/items/4", ("idempotency-key", "more"), &more).await;
        assert_eq!((changed.status, value(&changed)["quantity"].as_u64()), (200, Some(6)));
    }
}
