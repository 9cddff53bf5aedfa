//! Books on hold: the time runs, can be extended, and survives a reload; nothing is bought twice or at another price.

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster, eventually};

use crate::{
    browser::{Browser, DESKTOP, PHONE, browser},
    rules,
    shop::{lose_first_answers, open, orders, stock},
};

pub const HOLD: &str = "#basket-body .hold";
pub const PAY: &str = "#held .primary";
const EXTEND: &str = "#held .actions button:nth-child(2)";
pub const LET_GO: &str = "#held .actions button:last-child";
/// The seconds that the page shows.
pub const LEFT: &str =
    "((text) => text[0] * 60 + Number(text[1]))(document.querySelector('#held .left').textContent.split(':'))";

/// Puts items into the basket and on hold.
pub async fn hold(browser: &Browser, items: &[u64]) {
    for item in items {
        browser.click(&format!(".row[data-number='{item}'] .add")).await;
    }
    browser.click(HOLD).await;
    browser.until_text("#held", "On hold for you").await;
}

pub async fn change(cluster: &TestCluster, item: u64, change: Value) {
    let url = format!("{}/v1/items/{item}", cluster.front());
    Client::new().send(Request::patch(url, change.to_string())).await.expect(200);
}

/// Ends the only hold, of item 4, and loads the page again, which then learns of it at once.
async fn let_time_run_out(browser: &Browser, cluster: &TestCluster) {
    let client = Client::new();
    let holds = client.get(cluster.front() + "/v1/holds").await.expect(200).json();
    let id = holds["holds"][0]["id"].as_str().expect("there is a hold");
    let url = format!("{}/v1/holds/{id}", cluster.front());
    client.send(Request::patch(&url, json!({"seconds": 1}).to_string())).await.expect(200);
    open(browser, cluster).await;
    browser.until_text("#held", "The time is over").await;
    eventually("the units are back", || async {
        let stock = stock(cluster, 4).await;
        if stock.1 == 0 { Ok(()) } else { Err(format!("{stock:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn books_on_hold_are_extended_and_paid_after_a_reload() {
    let Some(browser) = browser("books_on_hold_are_extended_and_paid_after_a_reload").await else { return };
    let cluster = TestCluster::start("page-hold", Options::new()).await;
    open(&browser, &cluster).await;
    hold(&browser, &[1, 1, 5]).await;
    browser.until_text(".row[data-number='1']", "98 in stock").await;
    assert_eq!(stock(&cluster, 1).await, (json!(98), json!(2)));
    browser.until(&format!("{LEFT} < 599 && {LEFT} > 580")).await;
    browser.until(&format!("{LEFT} < 597")).await;
    browser.click(EXTEND).await;
    browser.until(&format!("{LEFT} > 597")).await;

    // What is put into the basket now is another order. A reload forgets neither.
    browser.click(".row[data-number='2'] .add").await;
    open(&browser, &cluster).await;
    browser.until_text("#held", "2 × How to get a good grade").await;
    browser.until(&format!("{LEFT} > 580")).await;
    browser.until_text("#basket-body", "Buy 1 book").await;
    rules::are_kept(&browser, "books on hold").await;
    browser.picture("hold-light-desktop.png", false).await;
    browser.set_screen(PHONE).await;
    browser.click("nav a[data-to=basket]").await;
    browser.until_text("#basket-count", "4").await;
    rules::are_kept(&browser, "books on hold, on a phone").await;
    browser.picture("hold-light-phone.png", false).await;
    browser.set_screen(DESKTOP).await;

    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 3 books for 130").await;
    browser.until("!document.querySelector('#held').firstChild").await;
    browser.until("document.activeElement.id === 'bought'").await;
    browser.until_text("#orders-body", "2 × How to get a good grade").await;
    assert_eq!(stock(&cluster, 1).await, (json!(98), json!(0)));
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn books_let_go_are_in_the_basket_again() {
    let Some(browser) = browser("books_let_go_are_in_the_basket_again").await else { return };
    let cluster = TestCluster::start("page-let-go", Options::single()).await;
    open(&browser, &cluster).await;
    hold(&browser, &[1, 5]).await;
    browser.click(LET_GO).await;
    browser.until_text("#bought", "back in your basket").await;
    browser.until_text("#basket-body", "Buy 2 books").await;
    assert_eq!(stock(&cluster, 1).await, (json!(100), json!(0)));
    assert_eq!(orders(&cluster).await.len(), 0);
    browser.is_content().await;
}

/// Late payments succeed if the books are left. Otherwise the page says that they are gone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hold_that_has_ended_is_paid_if_books_are_left() {
    let Some(browser) = browser("a_hold_that_has_ended_is_paid_if_books_are_left").await else { return };
    let cluster = TestCluster::start("page-hold-over", Options::single()).await;
    open(&browser, &cluster).await;
    hold(&browser, &[4]).await;
    let_time_run_out(&browser, &cluster).await;
    browser.until_text("#held", "Others may buy these books now. You still can, if").await;
    rules::are_kept(&browser, "a hold that has ended").await;
    browser.picture("hold-over-light-desktop.png", false).await;
    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 1 book for 2").await;

    hold(&browser, &[4, 4]).await;
    let_time_run_out(&browser, &cluster).await;
    change(&cluster, 4, json!({"add_quantity": -8})).await;
    browser.click(PAY).await;
    browser.until_text("#refused", "you want 2, and only 1 left. The books are back in your basket").await;
    browser.click("#refused button").await;
    browser.until_text("#basket-body", "Buy 1 book").await;
    assert_eq!(orders(&cluster).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_countdown_ends_without_an_answer_of_the_store() {
    let Some(browser) = browser("a_countdown_ends_without_an_answer_of_the_store").await else { return };
    let cluster = TestCluster::start("page-countdown", Options::single()).await;
    open(&browser, &cluster).await;
    hold(&browser, &[1]).await;
    browser
        .script(
            "window.holdEnd = () => JSON.parse(localStorage.basket).hold.until;
             window.fetch = () => new Promise(() => {});
             Date.now = () => holdEnd() - 10_000;",
        )
        .await;
    browser.until_text("#held", "Less than a minute is left").await;
    browser.script("Date.now = holdEnd").await;
    browser.until_text("#held .left", "0:00").await;
    browser.until_text("#held", "Others may buy these books now").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_raised_price_is_told_before_anything_is_bought() {
    let Some(browser) = browser("a_raised_price_is_told_before_anything_is_bought").await else { return };
    let cluster = TestCluster::start("page-price", Options::single()).await;
    open(&browser, &cluster).await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click(".row[data-number='5'] .add").await;
    browser.until_text("#basket-body", "Buy 2 books").await;
    change(&cluster, 1, json!({"cost": 60})).await;
    browser.until_text(".lines", "60 each now, not 50").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#refused", "costs 60 now, not 50").await;
    rules::are_kept(&browser, "a raised price").await;
    browser.picture("price-light-desktop.png", false).await;
    browser.click("#refused button").await;

    // This price rises while the order is on its way, so the page cannot know of it.
    browser
        .script(
            "const ask = window.fetch; let isRaised = false;
             window.fetch = async (url, options) => {
               if (options?.method === 'POST' && !isRaised) {
                 isRaised = true;
                 const headers = {'content-type': 'application/json'};
                 await ask('/v1/items/5', {method: 'PATCH', headers, body: JSON.stringify({cost: 33})});
               }
               return ask(url, options);
             };",
        )
        .await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#refused", "costs 33 now, not 30").await;
    browser.until_text(".sum b", "93").await;
    assert_eq!(orders(&cluster).await.len(), 0);
    browser.click("#refused button").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#bought", "Bought 2 books for 93").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hold_whose_answers_are_lost_is_made_and_paid_once() {
    let Some(browser) = browser("a_hold_whose_answers_are_lost_is_made_and_paid_once").await else { return };
    let cluster = TestCluster::start("page-hold-lost", Options::single()).await;
    open(&browser, &cluster).await;
    lose_first_answers(&browser).await;
    hold(&browser, &[1]).await;
    assert_eq!(stock(&cluster, 1).await, (json!(99), json!(1)));
    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 1 book for 50").await;
    assert_eq!((stock(&cluster, 1).await, orders(&cluster).await.len()), ((json!(99), json!(0)), 1));

    // The page is closed after a click, and finds out what became of the payment when it is opened again.
    hold(&browser, &[5]).await;
    browser.script("window.fetch = () => new Promise(() => {})").await;
    browser.click(PAY).await;
    browser.until_text(PAY, "Paying").await;
    open(&browser, &cluster).await;
    browser.until_text("#bought", "Bought 1 book for 30").await;
    eventually("both are bought", || async {
        let placed = orders(&cluster).await.len();
        if placed == 2 { Ok(()) } else { Err(format!("{placed} orders")) }
    })
    .await;
}
