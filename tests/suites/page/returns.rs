//! Books that are returned, and what the page shows of stock and limits.

use serde_json::json;
use tests::{Client, Options, Request, TestCluster};

use crate::{
    browser::{PHONE, browser},
    rules,
    shop::{lose_first_answers, open, open_with_orders, stock},
};

/// The customer's name in the basket.
const NAME: &str = "#basket-body .name input";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_of_two_books_is_returned_and_then_the_rest() {
    let Some(browser) = browser("one_of_two_books_is_returned_and_then_the_rest").await else { return };
    let cluster = TestCluster::start("page-return", Options::new()).await;
    let client = Client::new();
    let lines = json!([{"item_number": 1, "quantity": 2}, {"item_number": 5, "quantity": 1}]);
    let order = json!({"lines": lines, "customer": "<b>Ann</b>", "note": "<i>Gift</i>"});
    let order = client.post(cluster.front() + "/v1/orders", order.to_string()).await.expect(201).json();
    open_with_orders(&browser, &cluster, json!([order["id"]])).await;
    browser.until_text("#orders-body", "For <b>Ann</b>").await;
    browser.until_text("#orders-body", "<i>Gift</i>").await;
    browser.click(".order-foot button").await;
    browser.until_text(".returns", "Cancel the order").await;
    // The first answer is lost. Still only one book is returned.
    lose_first_answers(&browser).await;
    browser.click(".order-lines [aria-label^='Return one of How to get']").await;
    browser.until_text(".returns", "One book was returned").await;
    assert_eq!(browser.text(".order-lines li b").await.trim(), "1\u{a0}returned");
    assert_eq!(stock(&cluster, 1).await.0, 99);
    rules::are_kept(&browser, "an order with returns").await;
    browser.picture("return-light-desktop.png", false).await;

    open(&browser, &cluster).await;
    browser.until_text("#orders-body", "1\u{a0}returned").await;
    browser.set_screen(PHONE).await;
    browser.click("nav a[data-to=orders]").await;
    browser.click(".order-foot button").await;
    browser.until_text(".returns", "Return the other 2 books").await;
    rules::are_kept(&browser, "an order with returns, on a phone").await;
    browser.picture("return-light-phone.png", false).await;
    browser.click(".returns button").await;
    browser.until_text(".order", "All returned").await;
    assert_eq!((stock(&cluster, 1).await.0, stock(&cluster, 5).await.0), (json!(100), json!(100)));
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_return_made_elsewhere_shows_without_a_reload() {
    let Some(browser) = browser("a_return_made_elsewhere_shows_without_a_reload").await else { return };
    let cluster = TestCluster::start("page-return-elsewhere", Options::single()).await;
    let (client, all) = (Client::new(), cluster.front() + "/v1/orders");
    let order = json!({"lines": [{"item_number": 1, "quantity": 2}]}).to_string();
    let order = client.post(&all, order).await.expect(201).json();
    open_with_orders(&browser, &cluster, json!([order["id"]])).await;
    let order = format!("{all}/{}", order["id"].as_str().expect("an order has an id"));
    browser.mark().await;
    browser.until_text(".order-lines", "2 × How to get a good grade").await;
    let one = json!({"lines": [{"item_number": 1, "quantity": 1}]}).to_string();
    client.post(order.clone() + "/returns", one).await.expect(200);
    browser.until_text(".order-lines", "1\u{a0}returned").await;
    browser.until_text(".order .badge", "Partly returned").await;
    client.post(order + "/cancel", String::new()).await.expect(200);
    browser.until_text(".order", "Cancelled").await;
    browser.is_still_marked().await;
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_book_shows_what_is_on_hold_and_its_limit() {
    let Some(browser) = browser("a_book_shows_what_is_on_hold_and_its_limit").await else { return };
    let cluster = TestCluster::start("page-stock", Options::single()).await;
    let (client, front) = (Client::new(), cluster.front());
    open(&browser, &cluster).await;
    browser.click(".row[data-number='1'] .title").await;
    let facts = "[...document.querySelectorAll('#book .facts div')].map((fact) => fact.textContent).join()";
    browser.until(&format!("{facts}.includes('Available100,Category')")).await;
    let hold = json!({"lines": [{"item_number": 1, "quantity": 3}], "seconds": 600});
    client.post(front.clone() + "/v1/holds", hold.to_string()).await.expect(201);
    client.send(Request::patch(front + "/v1/items/1", json!({"per_customer": 1}).to_string())).await.expect(200);
    browser.until(&format!("{facts}.includes('Available97,On hold for customers3,Most for each customer1')")).await;
    rules::are_kept(&browser, "a book with a limit").await;
    browser.picture("limit-light-desktop.png", false).await;

    // The shop must know who buys such a book.
    browser.click("#book .primary").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#refused", "Your name").await;
    browser.type_into("#customer", "Ann\u{E007}").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#bought", "Bought 1 book").await;
    browser.until_text("#orders-body", "For ann").await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#refused", "each customer can have 1 of").await;
    for spelling in ["ann", " ANN ", "Ａnn\u{200b}"] {
        browser.type_into(NAME, &format!("\u{E009}a\u{E000}{spelling}")).await;
        browser.click("#basket-body .primary").await;
        browser.until_text("#refused", "you have 1 so far").await;
    }

    // The name stays in the basket, where another can be given. Without one, the shop asks again.
    open(&browser, &cluster).await;
    assert_eq!(browser.value(&format!("document.querySelector({NAME:?}).value")).await, "ann");
    rules::are_kept(&browser, "a customer who is known").await;
    browser.picture("customer-light-desktop.png", false).await;
    browser.type_into(NAME, "\u{E009}a\u{E000}Bob").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#bought", "Bought 1 book").await;
    browser.until_text("#orders-body", "For bob").await;
    browser.type_into(NAME, "\u{E009}a\u{E000}\u{E003}").await;
    browser.click(".row[data-number='1'] .add").await;
    browser.click("#basket-body .primary").await;
    browser.until_text("#refused", "the shop must know who you are").await;
    browser.until(&format!("!document.querySelector({NAME:?}).checkVisibility()")).await;
}
