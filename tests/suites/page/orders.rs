//! A browser's own orders: who sees them, their ids, their states, and their width on a phone.

use serde_json::json;
use tests::{Client, Options, TestCluster};

use crate::{
    browser::{Browser, PHONE, Screen, browser, browsers},
    rules,
    shop::{BUY, add, buy, open, open_with_orders, orders, stock},
};

/// Buys a book. The page gets no response until the order has been cancelled elsewhere.
async fn buy_and_cancel_unseen(browser: &Browser) {
    browser
        .script(
            "const ask = window.fetch;
             window.fetch = async (url, options) => {
               const response = await ask(url, options);
               if (url !== '/v1/orders' || !response.ok) return response;
               window.fetch = ask;
               await ask(`/v1/orders/${(await response.json()).id}/cancel`, {method: 'POST'});
               throw new TypeError('Failed to fetch');
             };",
        )
        .await;
    add(browser, &[1]).await;
    browser.click(BUY).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_browser_has_its_own_orders_with_usable_ids() {
    let Some([one, other]) = browsers("each_browser_has_its_own_orders_with_usable_ids").await else { return };
    let cluster = TestCluster::start("page-own", Options::single()).await;
    open(&one, &cluster).await;
    let first = buy(&one, &[1]).await;
    open(&other, &cluster).await;
    other.until_text("#orders-body", "No orders from this browser").await;
    let second = buy(&other, &[2]).await;
    open(&one, &cluster).await;
    for (browser, id) in [(&one, &first), (&other, &second)] {
        browser.until_text("#orders-body", id).await;
        assert_eq!(browser.value("document.querySelectorAll('.order').length").await, 1);
    }
    rules::are_kept(&other, "a receipt").await;
    other.picture("receipt-light-desktop.png", false).await;
    other.click("#bought button").await;
    other.until_text("#bought button", "Copied").await;
    other.type_into("#search", "\u{E009}v").await;
    let pasted = other.value("document.querySelector('#search').value").await;
    assert_eq!(pasted, orders(&cluster).await[1]["id"]);
    other.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_double_click_returns_one_book_and_a_retry_shows_a_cancellation() {
    let Some(browser) = browser("a_double_click_returns_one_book_and_a_retry_shows_a_cancellation").await else {
        return;
    };
    let cluster = TestCluster::start("page-double", Options::single()).await;
    open(&browser, &cluster).await;
    buy(&browser, &[1, 1, 1]).await;
    browser.click(".order-foot button").await;
    browser.click(".order .order-lines button").await;
    browser.until_text(".returns", "One book was returned").await;
    browser.second_click(".order .order-lines button").await;
    browser.repeat_enter().await;
    browser.second_click(".returns button").await;
    browser.until_text(".returns", "One book was returned").await;
    assert_eq!(stock(&cluster, 1).await.0, 98);

    buy_and_cancel_unseen(&browser).await;
    browser.until_text("#refused", "Cancelled. Your order of 1 book for 50").await;
    assert_eq!(browser.text("#bought").await, "");
    browser.until_text(".order .badge", "Cancelled").await;
    browser.picture("cancelled-light-desktop.png", false).await;
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_words_wrap_and_older_orders_are_shown_on_request() {
    let Some(browser) = browser("long_words_wrap_and_older_orders_are_shown_on_request").await else { return };
    let long = "W".repeat(64);
    let items = format!("item_number,title,topic,cost,quantity\n1,{long},{long},5,100\n");
    let cluster = TestCluster::start("page-wrap", Options::single().items_csv(items)).await;
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": long, "note": long});
    let mut ids = Vec::new();
    for _ in 0..10 {
        let placed = Client::new().post(cluster.front() + "/v1/orders", order.to_string()).await;
        ids.push(placed.expect(201).json()["id"].take());
    }
    // As after a restore from a backup that lacks it.
    ids.push(json!(uuid::Uuid::new_v4().to_string()));
    browser.set_screen(Screen { width: 375, ..PHONE }).await;
    open_with_orders(&browser, &cluster, json!(ids)).await;
    add(&browser, &[1]).await;
    browser.until("document.querySelectorAll('.order').length === 10").await;
    for view in ["shop", "basket", "orders"] {
        browser.click(&format!("nav a[data-to={view}]")).await;
        browser.until(&format!("document.body.dataset.view === '{view}'")).await;
        browser.picture(&format!("long-{view}-light-phone.png"), false).await;
        assert_eq!(browser.value("document.documentElement.scrollWidth").await, 375, "{view}");
    }
    browser.script("scrollTo(0, document.body.scrollHeight)").await;
    browser.click(".older").await;
    browser.until_text(".order:last-child", "The shop has no record of this order").await;
}
