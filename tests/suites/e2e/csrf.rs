//! Web pages of other sites, and browsers that prefetch, must not buy or change anything at any port. Programs, typed
//! addresses, the store's own page and allowed origins can. `tests/suites/page` tests the same in a browser.

use reqwest::Method;
use serde_json::json;
use tests::{Answer, Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

const ALLOWED: &str = "https://shop.example";

/// Headers of a browser's request that must not write.
const FOREIGN: [(&str, &str); 6] = [
    ("sec-fetch-site", "cross-site"),
    ("sec-fetch-site", "same-site"),
    ("origin", "https://evil.example"),
    ("origin", "null"),
    ("sec-purpose", "prefetch;prerender"),
    ("purpose", "prefetch"),
];

/// All ways to write: server, method, path, and body if there is one.
fn writes() -> Vec<(&'static str, Method, &'static str, Option<serde_json::Value>)> {
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    let item = json!({"title": "New", "topic": "New", "cost": 1, "quantity": 1});
    vec![
        ("frontend-1", Method::GET, "/buy/1", None),
        ("frontend-1", Method::GET, "/buy/1?plain=no", None),
        ("frontend-1", Method::POST, "/buy/", Some(json!({"item_number": 1}))),
        ("frontend-1", Method::GET, "/update_c/1/0", None),
        ("frontend-1", Method::POST, "/update_c/", Some(json!({"item_number": 1, "cost": 0}))),
        ("frontend-1", Method::GET, "/update_q/1/-1", None),
        ("frontend-1", Method::GET, "/invalidate/1", None),
        ("frontend-1", Method::POST, "/v1/orders", Some(order.clone())),
        ("frontend-1", Method::POST, "/v1/orders:batch", Some(json!({"orders": [order]}))),
        ("frontend-1", Method::POST, "/v1/items", Some(item.clone())),
        ("frontend-1", Method::POST, "/v1/items:batch", Some(json!({"items": [item]}))),
        ("frontend-1", Method::PATCH, "/v1/items/1", Some(json!({"cost": 0}))),
        ("frontend-1", Method::DELETE, "/v1/items/1", None),
        ("order-1", Method::GET, "/buy/1", None),
        ("order-1", Method::POST, "/buy/", Some(json!({"item_number": 1}))),
        ("order-1", Method::POST, "/v1/orders", Some(order)),
        ("catalog-1", Method::GET, "/update_c/1/0", None),
        ("catalog-1", Method::POST, "/update_q/", Some(json!({"item_number": 1, "quantity": -1}))),
    ]
}

#[track_caller]
fn is_refused(what: &str, path: &str, answer: &Answer) {
    assert_eq!(answer.status, 403, "{what}: {answer:?}");
    assert_eq!(answer.header("cache-control"), Some("no-store"), "{what}");
    assert_eq!(answer.header("access-control-allow-origin"), None, "{what}");
    let (kind, member) =
        if path.starts_with("/v1/") { ("application/problem+json", "detail") } else { ("application/json", "error") };
    assert_eq!(answer.header("content-type"), Some(kind), "{what}");
    let said = answer.json();
    assert!(said[member].as_str().is_some_and(|text| text.contains("`allowed_origins`")), "{what}: {said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn foreign_pages_and_prefetching_cannot_write_and_all_others_can() {
    // A pause of the machine must not turn a hit into a miss.
    let options = Options::single().set("allowed_origins", format!("[{ALLOWED:?}]")).set("freshness_ms", 30_000);
    let cluster = TestCluster::start("foreign", options).await;
    let shop = Shop::new(&cluster);
    let book = r#"{"title": "How to get a good grade in 677 in 20 minutes a day", "cost": 50, "quantity": 100}"#;
    eventually("the book in the cache", || async {
        let answer = shop.get("/lookup/1").await;
        if answer.is_hit() { Ok(()) } else { Err(answer.text()) }
    })
    .await;
    let before = cluster.status("catalog-1").await.last_log;
    for (node, method, path, body) in writes() {
        for (name, value) in FOREIGN {
            let request = Request::new(method.clone(), cluster.url(node) + path).header(name, value);
            let request = match &body {
                Some(body) => request.header("content-type", "application/json").body(body.to_string()),
                None => request,
            };
            is_refused(&format!("{node} {method} {path} {name}: {value}"), path, &shop.client.send(request).await);
        }
    }
    assert_eq!(cluster.status("catalog-1").await.last_log, before, "something was written");
    eventually("a line in the log", || async {
        let told = cluster.log("frontend-1").matches(" was refused: ").count();
        if (1..5).contains(&told) { Ok(()) } else { Err(format!("{told} lines")) }
    })
    .await;
    let figures = shop.get("/metrics").await.text();
    let (foreign, ahead) = (13 * 4, 13 * 2);
    for line in [
        format!("frontend_refusals_total{{reason=\"foreign-page\"}} {foreign}\n"),
        format!("frontend_refusals_total{{reason=\"fetched-ahead\"}} {ahead}\n"),
    ] {
        assert!(figures.contains(&line), "no {line} in {figures}");
    }

    // Anybody may read, also from the cache. The refused `/invalidate` has not emptied it.
    for (origin, reader) in [("https://evil.example", None), (ALLOWED, Some(ALLOWED))] {
        for node in ["frontend-1", "catalog-1"] {
            let request = Request::get(cluster.url(node) + "/lookup/1").header("origin", origin);
            let answer = shop.client.send(request.header("sec-fetch-site", "cross-site")).await.expect(200);
            assert_eq!(answer.text(), book);
            assert_eq!(answer.header("access-control-allow-origin"), reader, "{node}: {answer:?}");
            assert_eq!(answer.header("vary"), Some("Origin"), "{node}");
            assert!(node != "frontend-1" || answer.is_hit(), "{answer:?}");
        }
    }

    // Allowed to write: programs, typed addresses, an allowed page, and the store's own page at the front end.
    let with = |url: String, headers: &[(&str, String)]| {
        headers.iter().fold(Request::get(url), |request, (name, value)| request.header(name, value))
    };
    let port = cluster.front().rsplit_once(':').expect("a port").1.to_owned();
    let own = |host: &str| [("host", format!("{host}:{port}")), ("origin", format!("http://{host}:{port}"))];
    let typed = [("sec-fetch-site", "none".to_owned())];
    let allowed = [("origin", ALLOWED.to_owned()), ("sec-fetch-site", "cross-site".to_owned())];
    for headers in [&[][..], &typed, &allowed, &own("127.0.0.1"), &own("localhost")] {
        let bought = shop.client.send(with(cluster.front() + "/buy/2", headers)).await.expect(200);
        assert_eq!(bought.text(), BOUGHT, "{headers:?}");
    }
    for headers in [&[][..], &typed, &allowed] {
        let bought = shop.client.send(with(cluster.url("order-1") + "/buy/2", headers)).await.expect(200);
        assert_eq!(bought.text(), BOUGHT, "{headers:?}");
        let priced = shop.client.send(with(cluster.url("catalog-1") + "/update_c/2/7", headers)).await.expect(200);
        assert_eq!(priced.text(), "\"Cost of item :2 successfully updated to:7\"", "{headers:?}");
    }
    // If another name points to this machine, a browser takes a page under that name for the store's own.
    let elsewhere = shop.client.send(with(cluster.front() + "/buy/2", &own("evil.example"))).await;
    is_refused("another name", "/buy/2", &elsewhere);
}

/// Before a request that no `<form>` could send, a browser asks for permission (CORS preflight).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn preflight_requests_name_what_pages_may_send() {
    let options = Options::single().set("allowed_origins", format!("[{ALLOWED:?}]"));
    let cluster = TestCluster::start("beforehand", options).await;
    let shop = Shop::new(&cluster);
    for (node, path) in [("frontend-1", "/v1/orders"), ("order-1", "/v1/orders"), ("catalog-1", "/update_c/")] {
        let ask = |origin: &str| {
            Request::new(Method::OPTIONS, cluster.url(node) + path)
                .header("origin", origin)
                .header("access-control-request-method", "POST")
                .header("access-control-request-headers", "content-type,idempotency-key")
        };
        let answer = shop.client.send(ask(ALLOWED)).await.expect(204);
        for (name, value) in [
            ("access-control-allow-origin", ALLOWED),
            ("access-control-allow-methods", "POST"),
            ("access-control-allow-headers", "content-type,idempotency-key"),
        ] {
            assert_eq!(answer.header(name), Some(value), "{node}: {answer:?}");
        }
        let answer = shop.client.send(ask("https://evil.example")).await.expect(405);
        assert_eq!(answer.header("access-control-allow-origin"), None, "{node}: {answer:?}");
    }
}
