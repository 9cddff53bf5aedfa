//! Waiting lists in the shop view: the countdown, joining, the position, the turn, leaving, and a true "sold out".

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster};

use crate::{
    browser::{Browser, PHONE, Screen, browser},
    holds::{PAY, change, hold},
    rules,
    shop::{BUY, add, lose_first_answers, open, orders, stock},
    token::enter,
};

/// The example book with ten units.
const ITEM: u64 = 4;
const ROW: &str = ".row[data-number='4']";
const CARD: &str = ".place[data-number='4']:not([hidden]) .waiting:not([hidden])";
const TURN: &str = ".place .turn";
const ENTER: char = '\u{E007}';

/// Another customer holds units or waits for them, under their name as the key.
async fn rival(cluster: &TestCluster, name: &str, quantity: u64, status: u16) {
    let body = json!({"lines": [{"item_number": ITEM, "quantity": quantity}], "customer": name, "wait": true});
    let request = Request::post(cluster.front() + "/v1/holds", body.to_string()).header("idempotency-key", name);
    Client::new().send(request).await.expect(status);
}

async fn delete(cluster: &TestCluster, path: &str) {
    Client::new().send(Request::delete(cluster.front() + path)).await.expect(204);
}

async fn list(cluster: &TestCluster) -> Value {
    Client::new().get(format!("{}/v1/items/{ITEM}/waiting-list", cluster.front())).await.expect(200).json()
}

/// Sets an item's opening to so many minutes from now, by the page's clock.
async fn schedule(browser: &Browser, cluster: &TestCluster, item: u64, minutes: f64) {
    let opens_at = browser.value(&format!("new Date(Date.now() + {minutes} * 60_000).toISOString()")).await;
    change(cluster, item, json!({"opens_at": opens_at})).await;
}

/// Presses the row's button once it has this label, and joins by keyboard.
async fn join(browser: &Browser, label: &str, name: &str) {
    browser.until_text(ROW, label).await;
    browser.type_into(&format!("{ROW} .add"), &ENTER.to_string()).await;
    browser.type_into("#join input:focus", &format!("\u{E009}a\u{E000}{name}{ENTER}")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_place_survives_reloads_and_is_paid_beside_a_hold() {
    let Some(browser) = browser("a_place_survives_reloads_and_is_paid_beside_a_hold").await else { return };
    let cluster = TestCluster::start("page-wait", Options::single()).await;
    for (name, quantity, status) in [("bob", 9, 201), ("cy", 1, 201), ("di", 1, 202), ("ed", 1, 202)] {
        rival(&cluster, name, quantity, status).await;
    }
    open(&browser, &cluster).await;
    schedule(&browser, &cluster, 7, 25.0).await;
    hold(&browser, &[2]).await;
    browser.until_text(ROW, "All in other baskets").await;
    lose_first_answers(&browser).await;
    join(&browser, "Wait for one", "Ada").await;
    browser.until_text(CARD, "At most 2 people ahead").await;
    assert_eq!(list(&cluster).await["joined"], 3);

    open(&browser, &cluster).await;
    browser.until_text(CARD, "At most 2 people ahead").await;
    browser.until_text(".row[data-number='7']", "Opens in 2").await;
    rules::are_kept(&browser, "a hold and a place").await;
    browser.picture("waiting-light-desktop.png", false).await;
    delete(&cluster, "/v1/holds/cy").await;
    browser.until_text(CARD, "At most 1 person ahead").await;
    delete(&cluster, "/v1/holds/ed").await;
    browser.until_text(CARD, "You are next").await;

    // The turn reaches a customer who is in another tab.
    browser.script("Object.defineProperty(document, 'hidden', {value: true})").await;
    delete(&cluster, "/v1/holds/di").await;
    browser.until("document.title.startsWith('Your turn')").await;
    open(&browser, &cluster).await;
    browser.until_text(TURN, "Your turn").await;
    browser.until_text("#turn", "It is your turn to buy “Cooking").await;
    browser.until_text(ROW, "On hold for you").await;
    rules::are_kept(&browser, "a turn").await;
    browser.picture("turn-light-desktop.png", false).await;
    browser.click(&format!("{TURN} .quiet")).await;
    browser.until_text(&format!("{TURN} .left"), "9:").await;
    browser.click(&format!("{TURN} .primary")).await;
    browser.until_text("#bought", "Bought 1 book for 2.").await;
    browser.until("document.activeElement.id === 'bought' && !document.title.includes('Your turn')").await;
    browser.click(PAY).await;
    browser.until_text("#bought", "Bought 1 book for 51").await;
    assert_eq!((orders(&cluster).await.len(), stock(&cluster, ITEM).await), (2, (json!(0), json!(9))));
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_buyer_waits_leaves_and_hears_sold_out_when_it_is_true() {
    let Some(browser) = browser("a_refused_buyer_waits_leaves_and_hears_sold_out_when_it_is_true").await else {
        return;
    };
    let cluster = TestCluster::start("page-sold-out", Options::single()).await;
    open(&browser, &cluster).await;
    let watch = "new MutationObserver(() => { window.saidSoldOut ||= /sold out/i.test(document.body.textContent); })
                   .observe(document.body, {subtree: true, childList: true})";
    browser.script(watch).await;
    add(&browser, &[ITEM, ITEM, 1]).await;
    rival(&cluster, "bob", 10, 201).await;
    browser.until_text(".lines", "All in other baskets").await;
    browser.click(BUY).await;
    browser.until_text("#refused", "are in other baskets").await;
    browser.click("#refused .wait").await;
    rules::are_kept(&browser, "the question before joining").await;
    browser.picture("join-light-desktop.png", false).await;
    browser.type_into("#join input", &format!("Ada{ENTER}")).await;
    browser.until_text(CARD, "2 × Cooking").await;
    browser.until_text(BUY, "Buy 1 book").await;

    // Tabs share the place.
    let first = browser.tab().await;
    browser.open_tab().await;
    open(&browser, &cluster).await;
    browser.until_text(CARD, "You are next").await;
    browser.click(".place .leave").await;
    browser.until_text("#bought", "You have left the waiting list").await;
    assert_eq!(list(&cluster).await["waiting"], 0);
    browser.turn_to(&first).await;

    rival(&cluster, "cy", 1, 202).await;
    join(&browser, "Wait for one", "Cy").await;
    browser.until_text("#refused", "somebody with your name is waiting for “Cooking").await;
    join(&browser, "Wait for one", "Ada").await;
    browser.until_text(CARD, "At most 1 person ahead").await;
    assert_eq!(browser.value("window.saidSoldOut").await, false);
    Client::new().post(cluster.front() + "/v1/holds/bob/order", "").await.expect(201);
    browser.until_text(CARD, "Sold out").await;
    browser.until_text(ROW, "Sold out").await;
    browser.click(".place .leave").await;
    browser.until("document.querySelector('.place').hidden").await;
    assert_eq!(browser.text("#errors").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_phone_with_a_wrong_clock_counts_down_to_the_draw() {
    let Some(browser) = browser("a_phone_with_a_wrong_clock_counts_down_to_the_draw").await else { return };
    let cluster = TestCluster::start("page-draw", Options::single()).await;
    schedule(&browser, &cluster, ITEM, 119.0).await;
    let soon = browser.value("new Date(Date.now() + 3000).toISOString()").await;
    browser.before_each_page("{ const now = Date.now; Date.now = () => now() + 86_400_000; }").await;
    browser.set_screen(Screen { width: 375, ..PHONE }).await;
    browser.set_media(&[("prefers-color-scheme", "dark")]).await;
    open(&browser, &cluster).await;
    browser.until_text(ROW, "Opens in 1:5").await;
    let shown = browser.text(ROW).await;
    browser.until(&format!("document.querySelector({ROW:?}).textContent !== {shown:?}")).await;
    browser.picture("countdown-dark-phone.png", false).await;
    join(&browser, "Join the draw", "Ada").await;
    browser.until_text(CARD, "Opens in 1:5").await;
    browser.until("document.body.dataset.view === 'basket'").await;
    rules::are_kept(&browser, "a place in the draw").await;
    browser.picture("draw-dark-phone.png", false).await;

    browser.click("nav a[data-to=shop]").await;
    change(&cluster, ITEM, json!({"opens_at": soon})).await;
    browser.until_text("#turn", "It is your turn").await;
    browser.until_text(ROW, "9 in stock").await;
    browser.picture("turn-dark-phone.png", false).await;
    browser.click("#turn a").await;
    browser.until("document.body.dataset.view === 'basket'").await;
    browser.click(&format!("{TURN} .quiet:last-child")).await;
    browser.until_text("#bought", "You have left").await;
    assert_eq!(stock(&cluster, ITEM).await, (json!(10), json!(0)));
    browser.is_content().await;

    browser.click("nav a[data-to=shop]").await;
    schedule(&browser, &cluster, ITEM, 1.0).await;
    join(&browser, "Join the draw", "Ada").await;
    browser.until_text(CARD, "In the draw").await;
    delete(&cluster, &format!("/v1/items/{ITEM}")).await;
    browser.until_text(CARD, "No longer sold").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn joining_asks_for_a_token() {
    let Some(browser) = browser("joining_asks_for_a_token").await else { return };
    let cluster = TestCluster::start("page-wait-token", Options::single().secure()).await;
    rival(&cluster, "bob", 10, 201).await;
    open(&browser, &cluster).await;
    join(&browser, "Wait for one", "Ada").await;
    enter(&browser, cluster.token.as_ref().unwrap()).await;
    browser.until_text(CARD, "You are next").await;
    delete(&cluster, "/v1/holds/bob").await;
    browser.until_text(TURN, "Your turn").await;
}
