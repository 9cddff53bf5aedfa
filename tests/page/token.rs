//! A shop with TLS and roles: the page asks for a token when it needs one, and keeps it for its tab.

use tests::{Options, TestCluster};

use crate::{
    browser::{Browser, browser},
    rules,
    shop::{open, orders},
};

const ASKS: &str = "document.querySelector('#token')?.open";

async fn buy(browser: &Browser) {
    browser.click(".row[data-number='1'] .add").await;
    browser.click("#basket-body button.primary").await;
}

async fn enter(browser: &Browser, token: &str) {
    browser.until(ASKS).await;
    browser.type_into("#token input", token).await;
    browser.click("#token button.primary").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_asked_for_once_in_each_tab() {
    let Some(browser) = browser("a_token_is_asked_for_once_in_each_tab").await else { return };
    let cluster = TestCluster::start("page-token", Options::single().secure()).await;
    let token = cluster.token.as_ref().unwrap();
    open(&browser, &cluster).await;
    assert_ne!(browser.value(ASKS).await, true, "anyone may read");
    buy(&browser).await;
    enter(&browser, "wrong").await;
    browser.until_text("#token[open]", "does not know that token").await;
    rules::are_kept(&browser, "the question for a token").await;
    browser.picture("token-light-desktop.png", false).await;
    assert!(orders(&cluster).await.is_empty());
    enter(&browser, &format!(" {token} ")).await;
    browser.until_text(".row[data-number='1']", "99 in stock").await;
    browser.until("document.querySelector('#bought').textContent").await;

    open(&browser, &cluster).await;
    buy(&browser).await;
    browser.until_text(".row[data-number='1']", "98 in stock").await;
    browser.until("document.querySelector('#bought').textContent").await;
    let shared = browser.value("document.cookie + JSON.stringify(localStorage) + location.href").await;
    assert!(!shared.to_string().contains(token));

    browser.open_tab().await;
    open(&browser, &cluster).await;
    buy(&browser).await;
    browser.until(ASKS).await;
    browser.click("#token button.quiet").await;
    browser.picture("token-declined-light-desktop.png", false).await;
    assert_eq!(orders(&cluster).await.len(), 2);
    browser.click("#token-needed button").await;
    enter(&browser, token).await;
    browser.until_text(".row[data-number='1']", "97 in stock").await;
    assert_eq!(browser.text("#errors").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_closed_shop_shows_its_books_after_a_token() {
    let Some(browser) = browser("a_closed_shop_shows_its_books_after_a_token").await else { return };
    let cluster = TestCluster::start("page-closed", Options::single().set("roles", "{}").secure()).await;
    browser.go(&cluster.front()).await;
    browser.until_text("#token", "to see the shop").await;
    enter(&browser, cluster.token.as_ref().unwrap()).await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
    cluster.ctl(&["buy", "1"]).await;
    browser.until_text(".row[data-number='1']", "99 in stock").await;
    assert_eq!(browser.text("#errors").await, "");
}
