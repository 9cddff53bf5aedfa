//! The servers' logs.

use std::collections::BTreeSet;

use tests::{Options, TestCluster, client::Request, eventually};

use crate::shop::{BOUGHT, Shop};

/// Whether a line begins with a time in UTC and a level, such as `2026-01-02T03:04:05.678Z  INFO main started`.
fn is_log_line(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let time = words.next().unwrap_or_default().as_bytes();
    let level = words.next().unwrap_or_default();
    let shape = b"dddd-dd-ddTdd:dd:dd.dddZ";
    let is_time = time.len() == shape.len()
        && time.iter().zip(shape).all(|(is, like)| if *like == b'd' { is.is_ascii_digit() } else { is == like });
    is_time && ["ERROR", "WARN", "INFO", "DEBUG", "TRACE"].contains(&level) && words.next().is_some()
}

/// Each server has its own log with time, level, thread and message. A sale names the book and the request.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sale_is_logged_with_its_request() {
    let cluster = TestCluster::start("logs", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 5).await;
    let bought = shop.buy(item.number).await;
    assert_eq!(bought.text(), BOUGHT);
    let id = bought.header("idempotency-key").expect("a buy has an id").to_owned();
    let line = eventually("a line for the sale", || async {
        let logs = cluster.cluster.nodes().iter().map(|node| cluster.log(node)).collect::<String>();
        let sale = format!("Bought book {}", item.title);
        logs.lines().find(|line| line.contains(&sale)).map(str::to_owned).ok_or("none yet")
    })
    .await;
    assert!(is_log_line(&line) && line.contains(&id), "{line} without {id}");
    for node in cluster.cluster.nodes() {
        let log = std::fs::read_to_string(cluster.cluster.run_dir.join(format!("{node}.log"))).expect("a log");
        let first = log.lines().next().expect("a first line");
        assert!(is_log_line(first), "{node}: {first}");
    }
    shop.withdraw(&item).await;
}

/// Requests are logged only if the layout says so.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_are_logged_only_when_asked_for() {
    let path = "/lookup/123123123";
    let lines = |cluster: &TestCluster| cluster.log("frontend-1").lines().filter(|line| line.contains(path)).count();
    let cluster = TestCluster::start("requests", Options::single().set("log_requests", true)).await;
    Shop::new(&cluster).get(path).await.expect(200);
    eventually("a line for the request", || async { if lines(&cluster) > 0 { Ok(()) } else { Err("none") } }).await;
    drop(cluster);
    let quiet = TestCluster::start("no-requests", Options::single()).await;
    let shop = Shop::new(&quiet);
    shop.get(path).await.expect(200);
    // The log is in order. If this sale is in it, a line of the earlier request would be too.
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    quiet.stop("frontend-1").await;
    assert_eq!(lines(&quiet), 0, "{}", quiet.log("frontend-1"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_can_be_followed_through_all_three_servers() {
    const TRACE: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    let cluster = TestCluster::start("trace", Options::single().set("log_requests", true)).await;
    let http = tests::Client::new();
    let traced = |request: Request| request.header("x-request-id", "cart-7").header("traceparent", TRACE);
    let order = Request::post(cluster.front() + "/v1/orders", r#"{"lines": [{"item_number": 1, "quantity": 1}]}"#);
    let placed = http.send(traced(order).header("idempotency-key", "ada-17")).await.expect(201);
    let command = format!("command={}", placed.json()["id"].as_str().expect("an id"));
    for (node, words) in [
        ("frontend-1", vec![command.as_str(), "cart-7", TRACE]),
        ("frontend-1", vec!["POST /v1/orders", "status=201", "cart-7", TRACE]),
        ("order-1", vec![&command]),
        ("catalog-1", vec![&command, "revision="]),
    ] {
        eventually(&format!("{node} logs {words:?}"), || async {
            let log = cluster.log(node);
            if log.lines().any(|line| words.iter().all(|word| line.contains(word))) { Ok(()) } else { Err(log) }
        })
        .await;
    }

    Shop::new(&cluster).warm("/lookup/1").await;
    for (node, path) in [("frontend-1", "/lookup/1"), ("order-1", "/nowhere"), ("catalog-1", "/livez")] {
        let response = http.send(traced(Request::get(cluster.url(node) + path))).await;
        assert_eq!((response.header("x-request-id"), response.header("traceparent")), (Some("cart-7"), Some(TRACE)));
    }
    let unfit = Request::get(cluster.front() + "/lookup/1").header("x-request-id", "a".repeat(129));
    let response = http.send(unfit.header("traceparent", "00-1-2-3")).await.expect(200);
    assert_eq!(response.header("x-request-id").map(str::len), Some(16));
    assert_eq!(response.header("traceparent"), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_any_setting_responses_have_ids_and_stages_and_a_refused_order_has_a_line() {
    let cluster = TestCluster::start("ids", Options::single().secure()).await;
    let shop = Shop::new(&cluster);
    let mut ids = BTreeSet::new();
    shop.warm("/lookup/1").await;
    for (node, path) in [("frontend-1", "/lookup/1"), ("order-1", "/nowhere"), ("catalog-1", "/livez")].repeat(2) {
        let response = shop.get_at(node, path).await;
        assert!(ids.insert(response.header("x-request-id").expect("an id").to_owned()), "{response:?}");
    }

    shop.order_with_retries("ada-17", 1).await;
    let too_many = r#"{"lines": [{"item_number": 1, "quantity": 9999}]}"#;
    let batch = format!(r#"{{"orders": [{too_many}]}}"#);
    // The last two are audited, and so handled by a task of their own.
    for (node, path, body, queue) in [
        ("frontend-1", "/v1/orders", too_many, "order_queue"),
        ("order-1", "/v1/orders", too_many, "order_queue"),
        ("frontend-1", "/v1/orders:batch", &batch, "order_queue"),
        ("frontend-1", "/v1/orders/ada-17/cancel", "{}", "order_queue"),
        ("frontend-1", "/v1/items", r#"{"title": "New", "topic": "Books", "cost": 1, "quantity": 1}"#, "queue"),
    ] {
        let request = Request::post(cluster.url(node) + path, body.to_owned()).header("x-server-timing", "true");
        let response = shop.client.send(request).await;
        let stages = response.header("server-timing").expect("stages");
        for stage in [queue, "leader_network", "sync", "apply", "total"] {
            assert!(stages.contains(&format!(" {stage};dur=")), "{path} lacks {stage}: {response:?}");
        }
        if body == too_many {
            let id = format!("request={:?}", response.header("x-request-id").expect("an id"));
            cluster.wait_for_log(node, &id).await;
            let log = cluster.log(node);
            assert!(log.lines().any(|line| line.contains(&id) && line.contains(r#"problem="out-of-stock""#)), "{log}");
        }
    }
}
