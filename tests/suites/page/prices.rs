//! The page never charges more than it has shown.

use serde_json::json;
use tests::{Client, Options, Request, TestCluster};

use crate::{
    browser::browser,
    holds::change,
    shop::{BUY, add, open, orders},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_is_guarded_by_the_price_shown() {
    let Some(browser) = browser("an_order_is_guarded_by_the_price_shown").await else { return };
    let cluster = TestCluster::start("page-shown", Options::single()).await;
    open(&browser, &cluster).await;
    add(&browser, &[1]).await;
    change(&cluster, 1, json!({"cost": 10})).await;
    browser.until_text(".sum b", "10").await;
    // The price rises while the order is on its way.
    browser.script("const ask = window.fetch;
             window.fetch = async (url, options) => {
               if (options?.method === 'POST') {
                 window.fetch = ask;
                 await ask('/v1/items/1', {method: 'PATCH', headers: {'content-type': 'application/json'}, body: JSON.stringify({cost: 40})});
               }
               return ask(url, options);
             };").await;
    browser.click(BUY).await;
    browser.until_text("#refused", "costs 40 now, not 10").await;
    browser.until_text(".sum b", "40").await;
    browser.click("#refused button").await;

    // It rises just before the click, to what it was when the book was added.
    change(&cluster, 1, json!({"cost": 50})).await;
    browser.until_text(".sum b", "50").await;
    browser.click(BUY).await;
    browser.until_text("#refused", "costs 50 now, not 40").await;
    browser.click("#refused button").await;

    // A withdrawn book has no price.
    add(&browser, &[2]).await;
    Client::new().send(Request::delete(cluster.front() + "/v1/items/2")).await.expect(204);
    open(&browser, &cluster).await;
    browser.until_text(".lines", "No longer sold").await;
    assert_eq!(browser.text(".sum b").await, "unknown");
    browser.click(".lines li:last-child button").await;
    assert!(orders(&cluster).await.is_empty());

    // A typed quantity is in the total before the field is left.
    browser.type_into(".lines input", "\u{E009}a\u{E000}3").await;
    browser.until_text(".sum b", "150").await;
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought 3 books for 150").await;
}
