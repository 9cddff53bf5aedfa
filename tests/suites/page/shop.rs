//! The shop page: live changes, baskets, search, and the source of answers.

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster};

use crate::browser::{Browser, browser, browsers};

/// The row of an item.
fn row(item: u64) -> String {
    format!(".row[data-number='{item}']")
}

/// Opens the shop and waits for its stream.
pub async fn open(browser: &Browser, cluster: &TestCluster) {
    browser.go(&(cluster.front() + "/")).await;
    browser.until("document.querySelectorAll('.row').length > 0").await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
}

/// The basket's button that buys.
pub const BUY: &str = "#basket-body .primary";

/// Puts one unit of each item into the basket.
pub async fn add(browser: &Browser, items: &[u64]) {
    for item in items {
        browser.click(&format!("{} .add", row(*item))).await;
    }
}

/// Buys items, and returns the id on the receipt once the order is listed.
pub async fn buy(browser: &Browser, items: &[u64]) -> String {
    add(browser, items).await;
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought").await;
    let id = browser.text("#bought code").await;
    browser.until_text("#orders-body", &id).await;
    id
}

/// Opens the shop in a browser that has placed these orders earlier.
pub async fn open_with_orders(browser: &Browser, cluster: &TestCluster, ids: Value) {
    browser.before_each_page(&format!("localStorage.orders ??= JSON.stringify({ids})")).await;
    open(browser, cluster).await;
}

/// All orders, as the store has them.
pub async fn orders(cluster: &TestCluster) -> Vec<Value> {
    let page = Client::new().get(cluster.front() + "/v1/orders?read=linearizable").await.expect(200).json();
    page["orders"].as_array().cloned().unwrap_or_default()
}

/// Available and held units of an item.
pub async fn stock(cluster: &TestCluster, item: u64) -> (Value, Value) {
    let mut stock = Client::new()
        .get(format!("{}/v1/items/{item}/stock?read=linearizable", cluster.front()))
        .await
        .expect(200)
        .json();
    (stock["available"].take(), stock["held"].take())
}

/// Until the next load of the page, the first answer to each change is lost after the store has decided.
pub async fn lose_first_answers(browser: &Browser) {
    browser
        .script(
            "const ask = window.fetch; const lost = new Set();
             window.fetch = async (url, options) => {
               const answer = await ask(url, options);
               const what = `${options?.method} ${url}`;
               if (!options?.method || options.method === 'GET' || lost.has(what)) return answer;
               lost.add(what);
               throw new TypeError('Failed to fetch');
             };",
        )
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buy_in_one_window_reduces_the_stock_in_another() {
    let Some([one, other]) = browsers("a_buy_in_one_window_reduces_the_stock_in_another").await else { return };
    let cluster = TestCluster::start("page-buy", Options::new()).await;
    other.allow_motion().await;
    for browser in [&one, &other] {
        open(browser, &cluster).await;
        browser.mark().await;
    }
    other.until_text(&row(1), "100 in stock").await;
    one.click(&format!("{} .add", row(1))).await;
    one.click(&format!("{} .add", row(1))).await;
    one.click(&format!("{} .add", row(5))).await;
    one.until_text("#basket-body", "130").await;
    one.click(".basket-pane .primary").await;
    one.until_text("#bought", "Bought 3 books for 130").await;
    let committed = one.text("#bought .source").await;
    assert!(committed.starts_with("committed by catalog-"), "{committed}");
    for browser in [&one, &other] {
        browser.until_text(&row(1), "98 in stock").await;
        browser.until_text(&row(5), "99 in stock").await;
    }
    one.until_text("#orders-body", "2 × How to get a good grade").await;
    assert_eq!(one.value("document.querySelectorAll('.lines li').length").await, 0, "the basket is empty again");

    // Prices, titles, new and withdrawn books are updated too, whoever changes them.
    let client = Client::new();
    let item = |n: u64| format!("{}/v1/items/{n}", cluster.front());
    client.send(Request::patch(item(2), json!({"cost": 7}).to_string())).await.expect(200);
    client.send(Request::patch(item(3), json!({"title": "Xen, revised"}).to_string())).await.expect(200);
    client.send(Request::delete(item(6))).await.expect(204);
    let new = json!({"title": "A book of tomorrow", "topic": "Prophecy", "cost": 3, "quantity": 4});
    client.post(cluster.front() + "/v1/items", new.to_string()).await.expect(201);
    other.until_text(&format!("{} .cost", row(2)), "7").await;
    other.until_text(&row(3), "Xen, revised").await;
    other.until_text(&row(8), "Only 4 left").await;
    other.until(&format!("!document.querySelector({:?})", row(6))).await;
    other.until_text("#topics", "Prophecy 1").await;
    for browser in [&one, &other] {
        browser.is_still_marked().await;
        browser.is_content().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_basket_is_bought_completely_or_not_at_all() {
    let Some(browser) = browser("a_basket_is_bought_completely_or_not_at_all").await else {
        return;
    };
    let cluster = TestCluster::start("page-basket", Options::single()).await;
    open(&browser, &cluster).await;
    browser.click(&format!("{} .add", row(2))).await;
    browser.click(&format!("{} .add", row(4))).await;
    let quantity = "#basket-body [aria-label='How many of Cooking for the Impatient Graduate Student']";
    browser.until(&format!("document.querySelector({quantity:?})")).await;
    browser.type_into(quantity, "\u{E009}a\u{E000}12\u{E007}").await;
    browser.until_text("#basket-body", "Only 10 left").await;
    browser.click(".basket-pane .primary").await;
    browser.until_text("#refused", "Nothing was bought").await;
    let refused = browser.text("#refused").await;
    assert!(refused.contains("Cooking for the Impatient Graduate Student"), "{refused}");
    assert!(refused.contains("you want 12, and only 10 left"), "{refused}");
    let client = Client::new();
    let stock = async |n: u64| client.get(format!("{}/get_quantity/{n}", cluster.front())).await.text();
    assert_eq!((stock(2).await, stock(4).await), (r#"{"quantity": 101}"#.to_owned(), r#"{"quantity": 10}"#.to_owned()));
    // The console logs the refusal, because its status is an error.
    let complaints = browser.complaints().await;
    assert!(complaints.len() == 1 && complaints[0].contains("409"), "{complaints:?}");

    browser.click("#refused button").await;
    browser.until_text(".basket-pane .primary", "Buy 11 books").await;
    // The basket survives a reload.
    open(&browser, &cluster).await;
    browser.until_text(".basket-pane .primary", "Buy 11 books").await;
    browser.click(".basket-pane .primary").await;
    browser.until_text("#bought", "Bought 11 books for 71").await;
    browser.until_text(&row(4), "Sold out").await;
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_topics_and_the_source_of_answers() {
    let Some(browser) = browser("search_topics_and_the_source_of_answers").await else { return };
    // A stall of the machine must not turn a cache hit into a miss.
    let cluster = TestCluster::start("page-search", Options::single().set("freshness_ms", 30_000)).await;
    open(&browser, &cluster).await;
    let rows = "[...document.querySelectorAll('.row')].map((row) => Number(row.dataset.number)).sort()";
    browser.until_text("#found", "7 books").await;
    // The first letters of words are enough, in any case and order.
    browser.press('/').await;
    browser.type_into("#search", "GRAD coo").await;
    browser.until_text("#found", "1 book matches").await;
    assert_eq!(browser.value(rows).await, json!([4]));
    // The page and the servers find the same items.
    let client = Client::new();
    let new = json!({"title": "İstanbul: ΟΔΟΣ Ⓐ 5 Cafe\u{301}", "topic": "Letters", "cost": 3, "quantity": 4});
    client.post(cluster.front() + "/v1/items", new.to_string()).await.expect(201);
    browser.until_text("#topics", "Letters 1").await;
    for (typed, found) in
        [("İST", 1), ("istanbul", 1), ("οδός", 1), ("ΟΔ", 1), ("ⓐ 5", 1), ("cafe", 1), ("CAFÉ", 1), ("tanbul", 0)]
    {
        browser.type_into("#search", &format!("\u{E009}a\u{E000}{typed}")).await;
        browser.until_text("#found", &format!("{found} book")).await;
        let page = client.get(format!("{}/v1/items?q={typed}", cluster.front())).await.expect(200).json();
        assert_eq!(page["items"].as_array().map(Vec::len), Some(found), "{typed}");
    }
    browser.type_into("#search", "\u{E009}a\u{E000}\u{E003}").await;
    browser.click("#topics [data-topic='Distributed_systems']").await;
    browser.until_text("#found", "3 books").await;
    assert_eq!(browser.value(rows).await, json!([1, 2, 5]));
    let source = browser.text("#list-source").await;
    assert!(source.starts_with("Read from catalog-"), "{source}");

    browser.click("#technical").await;
    browser.click(&format!("{} .title", row(2))).await;
    browser.until_text("#book .source", "Read from catalog-").await;
    browser.click("#book .technical button:nth-child(1)").await;
    browser.until_text("#book .source", "From the cache, as of revision").await;
    browser.click("#book .technical button:nth-child(2)").await;
    browser.until_text("#book .source", "revision").await;
    browser.press('\u{E00C}').await;
    browser.until("!document.querySelector('#book').open").await;
    browser.is_content().await;
}
