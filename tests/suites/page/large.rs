//! A shop with ten thousand books stays fast.

use std::fmt::Write;

use serde_json::json;
use tests::{Client, Options, Request, TestCluster};

use crate::{
    browser::browser,
    shop::{BUY, add, open, orders},
};

fn books(count: u64) -> String {
    let mut text = "item_number,title,topic,cost,quantity\n".to_owned();
    let (things, topics) = (["Rivers", "Engines", "Gardens", "Maps", "Clocks"], ["Nature", "Science", "History"]);
    for n in 1..=count {
        let (thing, topic) = (things[(n % 5) as usize], topics[(n % 3) as usize]);
        writeln!(text, "{n},Volume {n} of {thing},{topic},{},{}", n % 90 + 1, n % 40 + 1).expect("a string takes all");
    }
    text
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_books_stay_fast() {
    let Some(browser) = browser("ten_thousand_books_stay_fast").await else { return };
    let cluster = TestCluster::start("page-large", Options::single().items_csv(books(10_000))).await;
    open(&browser, &cluster).await;
    browser.until_text("#found", "10,000 items").await;
    assert_eq!(browser.text("#topics").await, "All 10,000History 3,333Nature 3,333Science 3,334");
    let (requests, bytes) = browser.transferred("/").await;
    assert!(requests <= 60 && bytes <= 200_000, "a visit takes {requests} requests and {bytes} bytes");
    assert_eq!(browser.transferred("/v1/items?").await.0, 1);
    assert!(browser.value("document.querySelectorAll('.row').length").await.as_u64().is_some_and(|rows| rows < 60));

    browser.type_into("#search", "gardens").await;
    browser.until_text("#found", "2,000 items match").await;
    browser.type_into("#search", " 9999").await;
    browser.until("document.querySelector('#found').textContent === '0 items match'").await;
    browser.type_into("#search", "\u{E009}a\u{E000}clocks 9999").await;
    browser.until_text("#found", "1 item matches").await;
    browser.until_text(".row", "Volume 9999 of Clocks").await;
    browser.type_into("#search", "\u{E009}a\u{E000}\u{E003}").await;
    browser.until_text("#found", "10,000 items").await;

    // The keyboard reaches the last book that was read, whose row did not exist before. That reads the next page.
    browser.script("document.querySelector('.row .title').focus()").await;
    for last in [100, 200] {
        browser.press('\u{E010}').await;
        browser.until(&format!("document.activeElement.closest('.row')?.dataset.number === '{last}'")).await;
        browser.until_text(&format!(".row[data-number='{}']", last + 1), "Volume").await;
    }
    browser.press('\u{E013}').await;
    browser.until("document.activeElement.closest('.row')?.dataset.number === '199'").await;
    browser.press('\u{E011}').await;
    browser.until("document.activeElement.closest('.row')?.dataset.number === '1'").await;
    browser.is_content().await;
}

/// The page asks the servers for what it has not read, and keeps that current.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_searches_large_catalogs_at_the_servers() {
    let Some(browser) = browser("the_page_searches_large_catalogs_at_the_servers").await else { return };
    let cluster = TestCluster::start("page-huge", Options::single().items_csv(books(21_000))).await;
    open(&browser, &cluster).await;
    browser.until_text("#found", "21,000 items").await;
    let dearest = Request::patch(cluster.front() + "/v1/items/20500", r#"{"cost": 999}"#.to_owned());
    Client::new().send(dearest).await.expect(200);
    browser.click("#sort [value='-cost']").await;
    browser.until_text(".row", "Volume 20500").await;
    browser.click("#sort [value='']").await;
    // The servers also find words by their first letters.
    browser.type_into("#search", "2095 vol").await;
    browser.until_text("#found", "11 items match").await;
    browser.until_text(".row[data-number='20959']", "Volume 20959").await;
    browser.type_into("#search", "\u{E009}a\u{E000}20999").await;
    browser.until_text(".row[data-number='20999']", "Volume 20999").await;
    let row = ".row[data-number='20999'] .stock";
    browser.until_text(row, "40 in stock").await;
    Client::new().get(cluster.front() + "/buy/20999").await.expect(200);
    browser.until_text(row, "39 in stock").await;
    browser.is_content().await;

    // After a reload the basket has a book beyond the loaded part. Nothing is bought until its price is known.
    add(&browser, &[20_999]).await;
    browser
        .before_each_page(
            "const ask = window.fetch;
             window.fetch = (url, options) =>
               url.startsWith('/v1/items/') && !window.isBack ? Promise.reject(new TypeError()) : ask(url, options);",
        )
        .await;
    open(&browser, &cluster).await;
    add(&browser, &[1]).await;
    assert_eq!(browser.text(".sum b").await, "unknown");
    browser.click(BUY).await;
    browser.script("window.isBack = true").await;
    browser.until_text(".sum b", "32").await;
    assert_eq!(orders(&cluster).await.len(), 1, "only the order from before the reload");
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought 2 items for 32").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn variants_fees_and_changes_beyond_the_first_page_are_shown() {
    let Some(browser) = browser("variants_fees_and_changes_beyond_the_first_page_are_shown").await else { return };
    let items = books(250).replace("\n2,Volume 2 of Gardens,History,3,3\n", "\n");
    let cluster = TestCluster::start("page-beyond", Options::single().items_csv(items)).await;
    let client = Client::new();
    let batch = async |items| {
        let body = json!({"existing": "update", "items": items}).to_string();
        client.post(cluster.front() + "/v1/items:batch", body).await.expect(200);
    };
    let size = |number: u64, size: &str| json!({"item_number": number, "product": "shirt", "options": {"Size": size}});
    let fee = json!({"item_number": 2, "title": "Parcel", "topic": "Postage", "cost": 5, "fee": true});
    batch(json!([size(1, "S"), size(240, "XL"), fee])).await;
    browser.go(&(cluster.front() + "/#shop/items/240")).await;
    browser.until_text("#book-variant", "SXL").await;
    browser.press('\u{E00C}').await;
    browser.until_text(".row[data-number='1'] select", "SXL").await;
    browser.until_text("#found", "249 items").await;
    assert!(!browser.text("#topics").await.contains("Postage"));

    // The response is held back until the stream has reported a sale of one of its items.
    let hold_back = "const ask = window.fetch;
        window.fetch = async (url, options) => {
          const response = await ask(url, options);
          if (url.includes('sort=-cost')) await new Promise((resolve) => { window.deliver = resolve; });
          return response;
        };";
    browser.script(hold_back).await;
    browser.click("#sort [value='-cost']").await;
    browser.until("window.deliver").await;
    for item in [179, 3] {
        client.get(format!("{}/buy/{item}", cluster.front())).await.expect(200);
    }
    browser.until_text(".row[data-number='3']", "Only 3 left").await;
    browser.script("const last = deliver; Object.defineProperty(window, 'deliver', {set: (go) => go()}); last()").await;
    browser.until_text(".row[data-number='179']", "19 in stock").await;

    // A list that was read to its end gains new items.
    browser.click("#topics [data-topic='Nature']").await;
    browser.until_text("#found", "83 items").await;
    batch(json!([{"item_number": 300, "title": "Atlas", "topic": "Nature", "cost": 999, "quantity": 1}])).await;
    browser.until_text(".row", "Atlas").await;
    browser.until_text("#topics", "Nature 84").await;
    browser.is_content().await;
}
