//! A shop with TLS and roles: the page asks for a token when it needs one, and keeps it for its tab.

use cluster_layout::Right;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use crate::{
    browser::{Browser, browser},
    holds::{HOLD, PAY, hold},
    rules,
    shop::{BUY, open, orders, stock},
};

const ASKS: &str = "document.querySelector('#token')?.open";

async fn buy(browser: &Browser) {
    browser.click(".row[data-number='1'] .add").await;
    browser.click("#basket-body button.primary").await;
}

pub async fn enter(browser: &Browser, token: &str) {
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
    assert_ne!(browser.value(ASKS).await, true, "anyone may browse");
    buy(&browser).await;
    enter(&browser, "wrong").await;
    browser.until_text("#token[open]", "does not know that token").await;
    rules::are_kept(&browser, "the question for a token").await;
    browser.picture("token-light-desktop.png", false).await;
    assert!(orders(&cluster).await.is_empty());
    enter(&browser, &format!(" {token} ")).await;
    browser.until_text(".row[data-number='1']", "99 in stock").await;
    browser.until_text("#bought", "Bought 1 book").await;

    open(&browser, &cluster).await;
    buy(&browser).await;
    browser.until_text(".row[data-number='1']", "98 in stock").await;
    browser.until_text("#bought", "Bought 1 book").await;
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
    browser.until("document.querySelectorAll('.order').length === 2").await;
    browser.until_text(BUY, "Buy 1 book").await;
    browser.click(BUY).await;
    browser.until_text(".row[data-number='1']", "97 in stock").await;
    assert_eq!(browser.text("#errors").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_is_sent_unencrypted_only_with_consent() {
    let Some(browser) = browser("a_token_is_sent_unencrypted_only_with_consent").await else { return };
    let cluster = TestCluster::start("page-cleartext", Options::single().secure()).await;
    // As if the page had come from another machine over plain HTTP.
    browser.before_each_page("Object.defineProperty(window, 'isSecureContext', { value: false })").await;
    open(&browser, &cluster).await;
    buy(&browser).await;
    browser.until(ASKS).await;
    browser.type_into("#token [type=password]", cluster.token.as_ref().unwrap()).await;
    browser.click("#token button.primary").await;
    browser.until_text("#token[open]", "The token was not sent").await;
    rules::are_kept(&browser, "the question for a token over plain HTTP").await;
    browser.picture("token-cleartext-light-desktop.png", false).await;
    assert_eq!(browser.value("sessionStorage.length").await, 0);
    browser.click("#token [type=checkbox]").await;
    browser.click("#token button.primary").await;
    browser.until_text("#bought", "Bought 1 book").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_token_neither_loses_nor_takes_an_order_or_a_hold() {
    let Some(browser) = browser("another_token_neither_loses_nor_takes_an_order_or_a_hold").await else { return };
    let (cluster, [first, second]) = TestCluster::start_after("page-owner", Options::single().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        ["first", "second"].map(|name| token_file::add(file, name, &[Right::Browse, Right::Buy], None, None).unwrap())
    })
    .await;
    let open_with = async |token: &str| {
        browser.script(&format!("sessionStorage.token = {token:?}")).await;
        open(&browser, &cluster).await;
    };
    open(&browser, &cluster).await;
    open_with(&first).await;
    buy(&browser).await;
    browser.until_text("#bought", "Bought 1 book").await;
    hold(&browser, &[1]).await;

    open_with(&second).await;
    browser.until_text("#orders-body", "This order was placed with another token").await;
    browser.click(PAY).await;
    browser.until_text("#held", "this hold was made with another token").await;
    assert_eq!(stock(&cluster, 1).await, (json!(98), json!(1)));

    open_with(&first).await;
    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 1 book").await;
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_click_without_a_token_is_not_sent_by_another_tab() {
    let Some(browser) = browser("a_click_without_a_token_is_not_sent_by_another_tab").await else { return };
    let (cluster, token) = TestCluster::start_after("page-not-now", Options::single().secure(), |cluster| {
        let roles = cluster.cluster.layout.roles.as_ref().unwrap();
        token_file::add(&roles.tokens, "customer", &[Right::Browse, Right::Buy], None, None).unwrap()
    })
    .await;
    let without = browser.tab().await;
    open(&browser, &cluster).await;
    buy(&browser).await;
    browser.until(ASKS).await;
    assert_eq!(browser.value("navigator.locks.query().then(({held}) => held)").await, json!([]));
    browser.click("#token button.quiet").await;
    browser.until_text(BUY, "Buy 1 book").await;
    assert_eq!(browser.text("#bought").await, "");

    let with = browser.open_tab().await;
    browser.before_each_page(&format!("sessionStorage.token = {token:?}")).await;
    open(&browser, &cluster).await;
    browser.until_text(BUY, "Buy 1 book").await;
    browser.click(HOLD).await;
    browser.until_text(PAY, "Pay 50").await;

    // Nor is a payment, while the dialog is open or after Escape.
    browser.turn_to(&without).await;
    open(&browser, &cluster).await;
    browser.until(ASKS).await;
    browser.click("#token button.quiet").await;
    browser.click(PAY).await;
    browser.until(ASKS).await;
    browser.turn_to(&with).await;
    browser.until_text(PAY, "Pay 50").await;
    browser.turn_to(&without).await;
    browser.press('\u{E00C}').await;
    browser.turn_to(&with).await;
    open(&browser, &cluster).await;
    browser.until_text(PAY, "Pay 50").await;
    assert!(orders(&cluster).await.is_empty());

    // `browse` and `buy` are enough for the rest.
    browser.click(PAY).await;
    browser.until_text(".orders", "1 book").await;
    browser.click(".order-foot button").await;
    browser.click(".returns button").await;
    browser.until_text(".order .badge", "Cancelled").await;
    assert_ne!(browser.value(ASKS).await, true);
    browser.turn_to(&without).await;
    browser.until_text("#orders-body", "You need a token to see your orders").await;
    assert_eq!(browser.text("#errors").await, "");
}
