//! Rights × routes × methods on all HTTP ports, rates, and tokens that come and go.

use std::fs;

use reqwest::Method;
use serde_json::json;
use tests::{Options, TestCluster};

use crate::stranger::{client, edit_layout, logs, status, token};

const PORTS: [&str; 3] = ["frontend-1", "order-1", "catalog-1"];
const RIGHTS: [&str; 7] = ["browse", "read", "buy", "price", "stock", "edit", "operate"];
/// Rights, and methods and paths that need one of them.
const NEEDS: [(&str, &str, &str); 20] = [
    ("", "GET HEAD", "/ /page/app.js /livez /readyz /openapi.json /problems/invalid"),
    ("browse read", "GET HEAD POST", "/list /search/x /lookup/1 /lookup /get_quantity/1 /get_name/1"),
    ("browse read", "GET HEAD", "/v1/items /v1/items/1 /v1/items/1/stock /v1/items/1/waiting-list /v1/watch"),
    ("browse read", "GET HEAD", "/v1/items:summary /v1/locations"),
    ("browse read", "GET", "/v1/items?q=a&match=fuzzy&sort=relevance"),
    ("read", "GET", "/v1/items?q=a&match=fuzzy&sort=relevance&on_sale=any"),
    (
        "stock edit",
        "POST PUT DELETE",
        "/v1/items:preview /v1/transfers /v1/orders/k/shipments /v1/items/7/stock /v1/stock:batch",
    ),
    (
        "stock edit",
        "POST PATCH",
        "/v1/items/7 /v1/orders/k/shipments/1 /v1/orders/k/shipments/1/cancel /v1/orders/k/reallocations",
    ),
    ("stock edit", "GET HEAD POST", "/update_q/1/1 /update_q/"),
    ("edit", "DELETE", "/v1/items/7"),
    ("buy", "POST", "/v1/holds?ahead=true /v1/orders:batch?ahead=true /buy/1?ahead=true"),
    (
        "read",
        "GET HEAD",
        "/v1/orders /v1/holds /v1/journal /v1/sales /v1/stock /v1/items:changes /v1/items:export \
         /v1/items:summary?on_sale=any /v1/orders:export /v1/sales:export /v1/stock:export",
    ),
    ("read buy", "GET HEAD", "/v1/orders/k /v1/orders/k/shipments /v1/holds/k"),
    ("buy", "GET HEAD POST", "/buy/1 /buy/ /buy /buy/%31"),
    (
        "buy",
        "POST PATCH PUT DELETE",
        "/v1/orders /v1/orders:batch /v1/orders/k/returns /v1/orders/k/cancel /v1/holds /v1/holds/k /v1/holds/k/order",
    ),
    ("edit", "GET HEAD POST", "/update_c/1/9 /update_c"),
    (
        "edit",
        "POST PATCH PUT DELETE",
        "/v1/items /v1/items:batch /v1/items/7/open /v1/locations/north /v1/shop /v1/customers:erase",
    ),
    ("operate", "GET HEAD", "/metrics /v1/cluster /v1/status /invalidate/1"),
    ("two at once", "GET HEAD", "/v1/webhooks /v1/webhooks/k"),
    ("two at once", "POST PATCH DELETE", "/v1/webhooks /v1/webhooks/k /v1/webhooks/k/rotate /v1/webhooks/k/test"),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_route_needs_its_right_on_every_port() {
    let mut cluster = TestCluster::prepare("rights", &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| text.replace("[\"browse\"]", "[]"));
    cluster.start_all().await.unwrap();
    let mut senders = vec![("none", None), ("unknown", Some("0".repeat(64)))];
    for right in RIGHTS {
        senders.push((right, Some(token(&cluster, right, &["--can", right]).await)));
    }
    let http = client(&cluster);
    for (has, token) in &senders {
        let before = cluster.status("catalog-1").await.state_hash;
        for (needs, methods, paths) in NEEDS {
            let requests = methods.split(' ').flat_map(|method| paths.split(' ').map(move |path| (method, path)));
            for ((method, path), node) in requests.flat_map(|request| PORTS.map(|node| (request, node))) {
                let request = http.request(method.parse::<Method>().unwrap(), cluster.url(node) + path);
                let request = token.iter().fold(request, |request, token| request.bearer_auth(token));
                let status = status(request.header("x-forwarded-for", "192.0.2.1")).await;
                let refusal =
                    (!needs.is_empty() && !needs.contains(has)).then(|| if RIGHTS.contains(has) { 403 } else { 401 });
                assert_eq!([401, 403].contains(&status).then_some(status), refusal, "{has}: {method} {path} at {node}");
            }
        }
        if *has == "read" {
            // Other spellings must not reach a route that writes.
            for path in ["//buy/1", "/%62uy/1", "/BUY/1", "/buy;/1", "/buy:/1", "/page/..%2fbuy/1", "/update%5fc/1/0"] {
                for node in PORTS {
                    assert_eq!(
                        status(http.get(cluster.url(node) + path).bearer_auth(token.as_ref().unwrap())).await,
                        404
                    );
                }
            }
        }
        let has_written = cluster.status("catalog-1").await.state_hash != before;
        assert_eq!(has_written, ["buy", "stock", "edit"].contains(has), "{has}");
    }
    let partner = token(&cluster, "partner", &["--can", "operate,read"]).await;
    assert_eq!(status(http.get(cluster.front() + "/v1/webhooks").bearer_auth(partner)).await, 200);
    let coupon = json!({"lines": [{"item_number": 2, "quantity": 1, "unit_cost": 1}]});
    for (name, rights, is_allowed) in
        [("till", "buy", false), ("checkout", "buy,price", true), ("backend", "buy,edit", true)]
    {
        let token = token(&cluster, name, &["--can", rights]).await;
        for (path, body) in
            [("orders", coupon.clone()), ("holds", coupon.clone()), ("orders:batch", json!({"orders": [coupon]}))]
        {
            // Only front ends take batches.
            for node in ["frontend-1", "order-1"].into_iter().take(if path == "orders:batch" { 1 } else { 2 }) {
                let request = http.post(format!("{}/v1/{path}", cluster.url(node))).bearer_auth(&token).json(&body);
                let status = status(request).await;
                assert!(if is_allowed { status < 300 } else { status == 403 }, "{rights}: {path} at {node}: {status}");
            }
        }
    }
    for node in PORTS {
        assert_eq!(status(http.get(cluster.url(node) + "/metrics")).await, 200, "this machine needs no token");
        let proxied = http.get(cluster.url(node) + "/metrics").version(reqwest::Version::HTTP_10);
        assert_eq!(status(proxied).await, 401, "nginx adds no header by default, but speaks HTTP/1.0");
        let plain = http
            .get(cluster.url(node).replace("https", "http") + "/buy/1")
            .bearer_auth(cluster.token.as_ref().unwrap());
        assert!(plain.send().await.unwrap().text().await.unwrap().contains("use https://"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_has_a_rate_outlives_a_damaged_file_and_can_be_removed() {
    let cluster = TestCluster::start("tokens", Options::single().secure()).await;
    let (http, till) = (client(&cluster), token(&cluster, "till-3", &["--can", "read,buy", "--rate", "2"]).await);
    let get = |path: &str, token: &str| http.get(cluster.front() + path).bearer_auth(token);
    let refused = get("/update_c/1/0", &till).send().await.unwrap().text().await.unwrap();
    assert!(refused.contains("/update_c needs a token that may edit"), "{refused}");
    let mut sold = 0;
    let too_fast = loop {
        let answer = get("/buy/1", &till).send().await.unwrap();
        if answer.status() != 200 || sold == 99 {
            break answer;
        }
        sold += 1;
    };
    assert!(sold >= 2 && too_fast.status() == 429 && too_fast.headers()["retry-after"] == "1", "{sold}: {too_fast:?}");
    let left = http.get(cluster.front() + "/v1/items/1").send().await.unwrap().json::<serde_json::Value>().await;
    assert_eq!(left.unwrap()["quantity"], 100 - sold, "anyone may browse, and the refused buy did nothing");

    let (file, admin) = (cluster.data("tokens.toml"), cluster.token.as_ref().unwrap());
    let whole = fs::read(&file).unwrap();
    cluster_layout::layout::edit::save(&file, "[[token").unwrap();
    logs(&cluster, "frontend-1", "What was read before stays in use").await;
    assert_eq!(status(get("/buy/2", admin)).await, 200);
    cluster_layout::layout::edit::save(&file, &String::from_utf8(whole).unwrap()).unwrap();
    cluster.ctl(&["token", "remove", "till-3"]).await;
    logs(&cluster, "frontend-1", "till-3 is removed").await;
    assert_eq!((status(get("/buy/2", &till)).await, status(get("/buy/2", admin)).await), (401, 200));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn roles_work_without_tls_and_pages_of_allowed_origins_can_read_refusals() {
    let options = Options::single().set("roles", "{}").set("allowed_origins", "[\"https://shop.example\"]");
    let cluster = TestCluster::start("plain-roles", options).await;
    let (http, till) = (tests::Client::new(), token(&cluster, "till", &["--can", "buy"]).await);
    for node in ["frontend-1", "order-1"] {
        let buy = || http.http().get(cluster.url(node) + "/buy/1").header("origin", "https://shop.example");
        let refused = buy().send().await.unwrap();
        assert!(refused.status() == 401 && refused.headers().contains_key("access-control-allow-origin"));
        assert_eq!(status(buy().bearer_auth(&till)).await, 200);
        logs(&cluster, node, "tokens can be overheard").await;
    }
}
