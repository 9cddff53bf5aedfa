//! A real shop's page: its name, money, variants, untracked items, and items that are not on sale.

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster};

use crate::{
    browser::{DESKTOP, PHONE, Screen, browser},
    rules,
    shop::{BUY, add, open, orders},
};

const SMALL_PHONE: Screen = Screen { width: 375, height: 740, ..PHONE };
const NAME: &str = "Ada & <b>Sons</b>, outfitters of the Pioneer Valley";
const MARKUP: &str = "<img src='/from-attribute.png'>";

async fn patch(cluster: &TestCluster, path: &str, change: Value) {
    Client::new().send(Request::patch(format!("{}/v1/{path}", cluster.front()), change.to_string())).await.expect(200);
}

async fn create(cluster: &TestCluster, item: Value) {
    Client::new().post(cluster.front() + "/v1/items", item.to_string()).await.expect(201);
}

fn shirt(size: &str, cost: u64, quantity: u64) -> Value {
    json!({"title": "Linen shirt", "topic": "Shirts", "cost": cost, "quantity": quantity, "sku": format!("SHIRT/{size}"),
        "product": "shirt", "options": {"Colour": "Blue", "Size": size},
        "attributes": {"description": MARKUP, "care": MARKUP, "image": "/from-attribute.png"}})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_real_shop_sells_variants_for_money() {
    let Some(browser) = browser("a_real_shop_sells_variants_for_money").await else { return };
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n".to_owned());
    let cluster = TestCluster::start("page-variants", options).await;
    browser.go(&(cluster.front() + "/")).await;
    browser.until_text("#found", "Nothing is on sale").await;
    patch(&cluster, "shop", json!({"name": NAME, "currency": "EUR"})).await;
    for item in [
        shirt("S", 1250, 0),
        json!({"title": "Gift wrap", "topic": "Services", "cost": 5, "quantity": 0, "tracked": false}),
        shirt("M", 1250, 8),
        json!({"title": "Winter coat", "topic": "Coats", "cost": 123_450, "quantity": 120}),
        shirt("L", 1399, 3),
    ] {
        create(&cluster, item).await;
    }
    browser.until_text("#found", "5 items in 3 products").await;
    browser.until_text(".brand", NAME).await;
    browser.until_text(".row[data-number='4']", "€1,234.50").await;

    open(&browser, &cluster).await;
    assert_eq!(browser.value("document.title").await, NAME);
    browser.until_text(".row option", "sold out").await;
    let choices =
        browser.value("[...document.querySelectorAll('.row option')].map((one) => [one.text, one.selected])").await;
    assert_eq!(choices, json!([["Blue / S (sold out)", false], ["Blue / M", true], ["Blue / L", false]]));
    browser.type_into(".row select", "\u{E015}").await;
    browser.until_text(".row[data-number='5']", "€13.99").await;
    add(&browser, &[5, 2, 2]).await;
    browser.until_text(".lines", "Linen shirt - Blue / L").await;
    assert_eq!(browser.value("document.querySelectorAll('[data-short]').length").await, 0);
    assert_eq!(browser.text(".sum b").await, "€14.09");
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought 3 items for €14.09").await;
    browser.until_text("#orders-body", "Linen shirt - Blue / L").await;
    assert_eq!(orders(&cluster).await[0]["total"], 1409);
    browser.until_text(".row[data-number='5']", "Only 2 left").await;
    assert_eq!(browser.text(".row[data-number='2'] .stock").await, "Available");
    add(&browser, &[5]).await;
    browser.click(".sum .hold").await;
    browser.until_text("#held", "Pay €13.99").await;
    add(&browser, &[4]).await;
    assert_eq!(browser.value("/book/i.test(document.body.textContent)").await, false);

    for (screen, scheme) in [(DESKTOP, "light"), (SMALL_PHONE, "dark")] {
        browser.set_screen(screen).await;
        browser.set_media(&[("prefers-color-scheme", scheme), ("prefers-reduced-motion", "reduce")]).await;
        rules::are_kept(&browser, screen.name).await;
        assert_eq!(browser.value("innerWidth").await, screen.width, "a phone zooms out of a page that is too wide");
        browser.picture(&format!("variants-{scheme}-{}.png", screen.name), false).await;
    }
    browser.click(".row[data-number='5'] .title").await;
    browser.click("#book .attributes summary").await;
    browser.until_text("#book", MARKUP).await;
    rules::are_kept(&browser, "a variant's dialog").await;
    browser.picture("variant-dark-phone.png", false).await;
    let loaded = "performance.getEntriesByType('resource').some(({name}) => name.includes('from-attribute'))";
    assert_eq!(browser.value(loaded).await, false);

    // Browsers give the Iraqi dinar no decimals, and ISO 4217 three.
    patch(&cluster, "items/4", json!({"cost": 9_007_199_254_740_991_u64})).await;
    for (currency, price) in [("JPY", "¥9,007,199,254,740,991"), ("IQD", "9,007,199,254,740.991")] {
        patch(&cluster, "shop", json!({"currency": currency, "keep_prices": true})).await;
        open(&browser, &cluster).await;
        browser.until_text(".row[data-number='4']", price).await;
    }
    // The hold and the order keep their currency.
    browser.until_text("#held li", "€13.99").await;
    browser.until_text(".order .cost", "€14.09").await;
    browser.is_content().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn items_that_are_not_on_sale_never_appear() {
    let Some(browser) = browser("items_that_are_not_on_sale_never_appear").await else { return };
    let cluster = TestCluster::start("page-off-sale", Options::single()).await;
    let draft = json!({"title": "Draft", "topic": "Drafts", "cost": 0, "quantity": 5, "on_sale": false});
    create(&cluster, draft.clone()).await;
    browser
        .before_each_page(
            "new MutationObserver(() => { window.sawDraft ||= document.body?.textContent.includes('Draft'); })
               .observe(document, {subtree: true, childList: true, characterData: true});",
        )
        .await;
    open(&browser, &cluster).await;
    assert_eq!(browser.text(".brand").await, "The book shop");
    add(&browser, &[1]).await;
    create(&cluster, draft).await;
    patch(&cluster, "items/8", json!({"add_quantity": 1})).await;
    patch(&cluster, "items/1", json!({"title": "Draft again", "on_sale": false})).await;
    browser.until_text("#found", "6 books").await;
    browser.until_text(".lines", "No longer sold").await;
    // This event looks like a sale.
    patch(&cluster, "items/2", json!({"add_quantity": -1, "on_sale": false})).await;
    browser.until_text("#found", "5 books").await;
    assert_eq!(browser.value("window.sawDraft").await, false);

    // The saved basket has the page read item 1 by its number.
    open(&browser, &cluster).await;
    browser.until_text(".lines", "No longer sold").await;
    assert_eq!(browser.value("window.sawDraft").await, false);
    patch(&cluster, "items/1", json!({"on_sale": true})).await;
    browser.until_text(".row[data-number='1']", "Draft again").await;
    assert_eq!(browser.value("window.sawDraft").await, true);
    browser.click(BUY).await;
    browser.until_text("#bought", "Bought 1 book for 50").await;
    assert_eq!(browser.text("#errors").await, "");
}
