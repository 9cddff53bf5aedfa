//! Pages of other sites in the same browser can buy nothing unless the layout allows their origin. The browser does not
//! buy anything by prefetching either.

use serde_json::{Value, json};
use tests::{Client, Options, TestCluster, eventually};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

use crate::{
    browser::{Browser, browser},
    shop::open,
};

/// A web site with its own origin and an empty page.
async fn site() -> String {
    const PAGE: &str = "<!doctype html><title>Another site</title><body>";
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let origin = format!("http://{}", listener.local_addr().expect("an address"));
    tokio::spawn(async move {
        while let Ok((mut visitor, _)) = listener.accept().await {
            tokio::spawn(async move {
                let length = PAGE.len();
                let answer = format!(
                    "HTTP/1.1 200 OK\r\ncontent-type: text/html\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{PAGE}"
                );
                // The browser may close the connection early.
                let _ = visitor.read(&mut [0; 8192]).await;
                let _ = visitor.write_all(answer.as_bytes()).await;
            });
        }
    });
    origin
}

/// Runs `body`, of an async function, in the current page. The function can use `load` to load an element and `say` to
/// describe the result of a request.
async fn run(browser: &Browser, front: &str, body: &str) -> Value {
    let script = format!(
        "const front = {front:?};
         const load = (kind, properties) => new Promise((done) => {{
           const element = Object.assign(document.createElement(kind), properties);
           element.onload = element.onerror = () => done();
           document.body.append(element);
         }});
         const say = (answer) => answer.then(async (answer) => `${{answer.status}} ${{await answer.text()}}`, () => 'failed');
         const order = {{
           method: 'POST',
           headers: {{'content-type': 'application/json', 'idempotency-key': crypto.randomUUID()}},
           body: JSON.stringify({{lines: [{{item_number: 1, quantity: 1}}]}}),
         }};
         return (async () => {{ {body} }})()"
    );
    browser.script(&script).await
}

async fn stock(client: &Client, front: &str, item: u64) -> Value {
    client.get(format!("{front}/get_quantity/{item}")).await.expect(200).json()["quantity"].take()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_of_other_sites_cannot_buy_unless_allowed() {
    let Some(browser) = browser("pages_of_other_sites_cannot_buy_unless_allowed").await else { return };
    let (foreign, allowed) = (site().await, site().await);
    let options = Options::single().set("allowed_origins", format!("[{allowed:?}]"));
    let cluster = TestCluster::start("page-foreign", options).await;
    let (client, front) = (Client::new(), cluster.front());

    // Both sites use all requests that need no permission. Only the foreign one also uses `fetch`.
    for site in [&foreign, &allowed] {
        browser.go(site).await;
        run(
            &browser,
            &front,
            "await load('img', {src: front + '/buy/1'});
             await load('script', {src: front + '/buy/1'});
             await load('link', {rel: 'prefetch', href: front + '/buy/1'});
             await load('iframe', {src: front + '/buy/1', name: 'frame'});
             for (const method of ['get', 'post']) {
               const form = Object.assign(document.createElement('form'), {method, action: front + '/buy/1', target: 'frame'});
               document.body.append(form);
               const done = new Promise((done) => { document.querySelector('iframe').onload = done; });
               form.submit();
               await done;
             }
             await fetch(front + '/buy/1', {mode: 'no-cors'});
             await fetch(front + '/update_c/1/0', {mode: 'no-cors'});
             navigator.sendBeacon(front + '/v1/orders', order.body);",
        )
        .await;
    }
    browser.go(&foreign).await;
    let said = run(
        &browser,
        &front,
        "return [await say(fetch(front + '/buy/1')), await say(fetch(front + '/v1/orders', order)),
                 await say(fetch(front + '/lookup/1'))]",
    )
    .await;
    assert_eq!(said, json!(["failed", "failed", "failed"]));
    let book = client.get(front.clone() + "/lookup/1").await.expect(200).json();
    assert_eq!((&book["quantity"], &book["cost"]), (&json!(100), &json!(50)));

    browser.go(&allowed).await;
    let said = run(
        &browser,
        &front,
        "const read = await fetch(front + '/lookup/1');
         return [read.headers.has('x-revision'), (await read.json()).quantity, await say(fetch(front + '/buy/1')),
                 (await fetch(front + '/v1/orders', order)).status]",
    )
    .await;
    assert_eq!(said, json!([true, 100, "200 \"Record successfully bought\"", 201]));
    assert_eq!(stock(&client, &front, 1).await, 98);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_stores_page_and_typed_addresses_buy_and_prefetching_does_not() {
    let Some(browser) = browser("the_stores_page_and_typed_addresses_buy_and_prefetching_does_not").await else {
        return;
    };
    let cluster = TestCluster::start("page-ahead", Options::single()).await;
    let (client, front) = (Client::new(), cluster.front());
    open(&browser, &cluster).await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(".basket-pane .primary").await;
    browser.until_text("#bought", "Bought 1 book").await;
    browser.is_content().await;

    browser.go(&(front.clone() + "/buy/2")).await;
    browser.until_text("body", "Record successfully bought").await;
    assert_eq!(stock(&client, &front, 2).await, 100);

    // A page of the store's own origin without the shop's content security policy, which would forbid the test.
    browser.go(&(front.clone() + "/lookup/7")).await;
    run(
        &browser,
        &front,
        "await load('link', {rel: 'prefetch', href: front + '/buy/7'});
         const rules = {prerender: [{source: 'list', urls: [front + '/buy/7']}]};
         document.head.append(Object.assign(document.createElement('script'),
                                            {type: 'speculationrules', textContent: JSON.stringify(rules)}));",
    )
    .await;
    let refused = "frontend_refusals_total{reason=\"fetched-ahead\"} ";
    eventually("both are refused", || async {
        let figures = client.get(front.clone() + "/metrics").await.text();
        let count = figures.lines().find_map(|line| line.strip_prefix(refused)?.parse::<u64>().ok());
        if count >= Some(2) { Ok(()) } else { Err(format!("{count:?}")) }
    })
    .await;
    assert_eq!(stock(&client, &front, 7).await, 100);
    // A click does not use the prefetched answer.
    run(&browser, &front, "location.href = front + '/buy/7'").await;
    browser.until_text("body", "Record successfully bought").await;
    assert_eq!(stock(&client, &front, 7).await, 99);
}
