//! Each click buys once, and nothing is bought without a click, even if answers, tabs or servers are lost.

use serde_json::Value;
use tests::{Options, TestCluster, eventually};

use crate::{
    browser::{Browser, browser},
    rules,
    shop::{open, orders},
};

const BUY: &str = ".basket-pane .primary";
const UNKNOWN: &str = "may or may not have been bought";

/// Kills all catalogs except the leader.
async fn lose_the_quorum(cluster: &TestCluster) -> Vec<String> {
    let followers = cluster.followers().await;
    cluster.kill_at_once(&followers);
    followers
}

/// Tries to buy while the front end is down, and then removes the book from the basket.
async fn buy_in_vain(browser: &Browser, cluster: &TestCluster) {
    cluster.kill("frontend-1").await;
    // This notice moves the page, which must not happen during a click.
    browser.until_text("#halt", "the shop cannot be reached").await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(BUY).await;
    browser.until_text("#refused", UNKNOWN).await;
    browser.click("#basket-body [aria-label^='One less of']").await;
    browser.until_text("#refused", "sent again only if you say so").await;
    cluster.restart("frontend-1").await;
    open(browser, cluster).await;
    browser.until_text("#refused", "1 × How to get a good grade").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_clicks_in_two_tabs_without_a_quorum_make_one_order() {
    let Some(browser) = browser("two_clicks_in_two_tabs_without_a_quorum_make_one_order").await else { return };
    let cluster = TestCluster::start("page-tabs", Options::new()).await;
    open(&browser, &cluster).await;
    let first = browser.tab().await;
    browser.click(".row[data-number='1'] .add").await;
    let followers = lose_the_quorum(&cluster).await;
    browser.click(BUY).await;
    browser.until_text("#refused", UNKNOWN).await;
    let second = browser.open_tab().await;
    browser.go(&(cluster.front() + "/#basket")).await;
    browser.until_text("#refused", UNKNOWN).await;
    // An impatient customer clicks again in both tabs.
    for tab in [&first, &second] {
        browser.turn_to(tab).await;
        browser.click(BUY).await;
        browser.until_text("#refused", UNKNOWN).await;
    }
    for node in &followers {
        cluster.restart(node).await;
    }
    for tab in [&first, &second] {
        browser.turn_to(tab).await;
        browser.until_text("#bought", "Bought 1 book for 50").await;
        assert_eq!(browser.text("#refused").await, "");
        browser.until("document.querySelectorAll('.lines li').length === 0").await;
    }
    assert_eq!(orders(&cluster).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_item_is_bought_only_by_another_click() {
    let Some(browser) = browser("a_removed_item_is_bought_only_by_another_click").await else {
        return;
    };
    let cluster = TestCluster::start("page-taken-out", Options::single()).await;
    open(&browser, &cluster).await;
    buy_in_vain(&browser, &cluster).await;
    rules::are_kept(&browser, "an order in doubt").await;
    browser.picture("doubt-light-desktop.png", false).await;
    // If it had been sent automatically, it could not be cancelled any more.
    browser.click("#refused .quiet").await;
    browser.until_text("#refused", "Nothing was bought").await;
    assert_eq!(orders(&cluster).await, [] as [Value; 0]);

    buy_in_vain(&browser, &cluster).await;
    browser.click("#refused .primary").await;
    browser.until_text("#bought", "Bought 1 book for 50").await;
    assert_eq!(orders(&cluster).await.len(), 1);
}

/// If an order was placed before it is cancelled, its books are taken back, and the page says so.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_cancelled_too_late_is_taken_back() {
    let Some(browser) = browser("an_order_cancelled_too_late_is_taken_back").await else { return };
    let cluster = TestCluster::start("page-too-late", Options::single()).await;
    open(&browser, &cluster).await;
    // Answers to the order are lost after the store has decided, until another request comes.
    browser
        .script(
            "const ask = window.fetch; window.isDeaf = true;
             window.fetch = async (url, options) => {
               const answer = await ask(url, options);
               if (options?.method !== 'POST' || !window.isDeaf) return answer;
               throw new TypeError('Failed to fetch');
             };",
        )
        .await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(BUY).await;
    browser.until_text("#refused", UNKNOWN).await;
    eventually("the order is placed", || async {
        let placed = orders(&cluster).await.len();
        if placed == 1 { Ok(()) } else { Err(format!("{placed} orders")) }
    })
    .await;
    browser.click("#refused .quiet").await;
    browser.until_text("#refused", "being cancelled").await;
    browser.script("window.isDeaf = false").await;
    browser
        .until_text("#refused", "Nothing was bought: the order had been placed already, and all of it was taken back")
        .await;
    let placed = orders(&cluster).await;
    assert_eq!((placed.len(), &placed[0]["returned"][0]["quantity"]), (1, &Value::from(1)));
}
