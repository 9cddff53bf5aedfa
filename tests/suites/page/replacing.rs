//! Customers change a hold without losing it.

use serde_json::json;
use tests::{Options, TestCluster};

use crate::{
    browser::browser,
    holds::{HOLD, PAY, change, hold},
    shop::{add, lose_first_answers, open, stock},
};

const ONE_LESS: &str = "#held li button:not([aria-disabled])";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hold_of_the_last_books_is_changed_in_one_step() {
    let Some(browser) = browser("a_hold_of_the_last_books_is_changed_in_one_step").await else { return };
    let cluster = TestCluster::start("page-replace", Options::single()).await;
    change(&cluster, 4, json!({"add_quantity": -8})).await;
    open(&browser, &cluster).await;
    hold(&browser, &[4, 4]).await;
    lose_first_answers(&browser).await;
    browser.click(ONE_LESS).await;
    browser.until_text(PAY, "Pay 2").await;
    assert_eq!(stock(&cluster, 4).await, (json!(1), json!(1)));

    browser.until_text(".row[data-number='4']", "Only 1 left").await;
    add(&browser, &[4, 5]).await;
    browser.click(HOLD).await;
    browser.until_text(PAY, "Pay 34").await;
    browser.until("!document.querySelector('.lines li')").await;

    // A change that is refused leaves the hold and its prices.
    change(&cluster, 5, json!({"cost": 99})).await;
    browser.click(ONE_LESS).await;
    browser.until_text("#refused", "The hold was not changed: a price has risen").await;
    browser.picture("hold-unchanged-light-desktop.png", false).await;
    assert_eq!(stock(&cluster, 4).await, (json!(0), json!(2)));
    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 3 books for 34").await;
    assert_eq!(browser.text("#errors").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hold_stays_if_its_change_needs_a_finished_upgrade() {
    let Some(browser) = browser("a_hold_stays_if_its_change_needs_a_finished_upgrade").await else { return };
    let cluster = TestCluster::start("page-upgrade", Options::single()).await;
    open(&browser, &cluster).await;
    hold(&browser, &[5, 5]).await;
    let refuse = "window.realFetch = fetch;
        window.fetch = async (url, options) => url === '/v1/holds'
          ? Response.json({type: '/problems/upgrade-required'}, {status: 409}) : realFetch(url, options);";
    browser.script(refuse).await;
    browser.click(ONE_LESS).await;
    browser.until_text("#refused", "The hold was not changed: the shop is being upgraded").await;
    browser.until(&format!("document.querySelector({ONE_LESS:?})")).await;

    browser.script("window.fetch = realFetch").await;
    browser.click(ONE_LESS).await;
    browser.until_text(PAY, "Pay 30").await;
    assert_eq!(browser.text("#errors").await, "");
}
