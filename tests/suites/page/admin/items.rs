//! Items, their stock, and limited sales.

use serde_json::{Value, json};
use tests::Options;

use super::{Admin, DIALOG, HISTORY, VIEW, basket};
use crate::rules;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_item_is_added_found_stocked_and_withdrawn() {
    const TITLE: &str = "<b>Mug</b> & saucer";
    let Some(admin) = Admin::start("admin-items", Options::single()).await else { return };
    admin.visit("items", "7 items").await;
    prices_are_parsed_exactly(&admin).await;
    admin.choose("Add product").await;
    admin.is_refused("Enter a title.").await;
    admin.fill("title", TITLE).await;
    admin.fill("cost", "19.999").await;
    admin.is_refused("Enter a price such as 12.50.").await;
    admin.fill("cost", "€ 19,9").await;
    // The scanner's Enter does not save the form.
    admin.fill("barcode", "123").await;
    admin.click("[name=barcode]").await;
    admin.scan("0012345678905").await;
    admin.fill("sku", "MUG/1&2").await;
    admin.fill("quantity", "10").await;
    admin.save().await;
    admin.sees("#admin-title", TITLE).await;
    assert_eq!(admin.get("/v1/items/8").await["cost"], 1990);

    admin.search("graduate").await;
    admin.sees(VIEW, "4 items").await;
    admin.search("MUG/1&2").await;
    admin.sees("#admin-title", TITLE).await;
    admin.script("history.back()").await;
    admin.sees(VIEW, "1 item").await;
    admin.search("0012345678905").await;
    admin.sees(VIEW, "On hand 10 Held 0 Available 10").await;

    // Buying a hold sends no event, and makes a count that has begun outdated.
    let hold = admin.create("/v1/holds", basket("ada", 8, 2)).await;
    admin.create("/v1/holds", basket("bob", 8, 3)).await;
    admin.sees(VIEW, "On hand 10 Held 5 Available 5").await;
    admin.choose("Count").await;
    admin.fill("on_hand", "2").await;
    admin.fill("reason", "dropped a box").await;
    admin.post(&format!("/v1/holds/{hold}/order"), Value::Null).await;
    admin.sees(VIEW, "On hand 8 Held 3 Available 5").await;
    assert_eq!(admin.value("document.activeElement.value").await, "dropped a box");
    admin.is_refused("went from 10 to 8").await;
    admin.select("changed", "count").await;
    admin.is_refused("customers hold 3 units").await;
    admin.click("[name=end_holds]").await;
    admin.save().await;
    admin.sees(".admin .toast", ": 6 missing.").await;
    admin.sees(HISTORY, "Counted 2 dropped a box – −6").await;

    a_delivery_whose_answers_are_lost_counts_once(&admin).await;

    admin.visit("items?show=low", "1 item").await;
    admin.click(".admin tbody a").await;
    admin.choose_more("Withdraw").await;
    admin.sees(DIALOG, "Withdraw this item?").await;
    admin.save().await;
    admin.sees(VIEW, "This item was withdrawn.").await;
    admin.sees(HISTORY, "Item withdrawn – – −5").await;
    admin.has_no_errors().await;
}

async fn a_delivery_whose_answers_are_lost_counts_once(admin: &Admin) {
    let lose_answers = "const send = window.fetch;
        window.fetch = (url, options) => send(url, options).then((answer) => options.method === 'PATCH' ? Promise.reject() : answer);";
    admin.script(lose_answers).await;
    admin.choose("Receive").await;
    admin.fill("add_quantity", "3").await;
    admin.fill("reason", "delivery 7").await;
    admin.is_refused("may have been saved").await;
    admin.reload().await;
    admin.sees(VIEW, "Not confirmed: Received 3 units").await;
    admin.choose("Try again").await;
    admin.until("!document.querySelector('.unconfirmed .notice')").await;
    assert_eq!(admin.get("/v1/items/8/stock").await["on_hand"], 5);
    admin.sees(HISTORY, "Received 3 delivery 7").await;
}

async fn prices_are_parsed_exactly(admin: &Admin) {
    let check = r#"return import('/page/admin/ui/format.js').then(({decimal, parseAmount}) => {
        const cases = [['12', 2, 1200], ['.5', 2, 50], ['1,250', 2, 125000], ['1,250', 3, null], ['0,250', 2, null],
          ['1.250', 2, null], ['1.5', 0, null], ['-1', 2, null], ['1e3', 0, null], ['.', 2, null], ['9007199254740993', 0, null]];
        let seed = 1;
        const random = (below) => (seed = seed * 48271 % 2147483647) % below;
        for (let round = 0; round < 1000; round += 1) {
          const [cost, decimals] = [random(10 ** random(10)), random(5)];
          const text = decimal(cost, decimals);
          const at = random(text.length + 1);
          const local = (cost / 100).toLocaleString(['en', 'de', 'fr', 'de-CH'][random(4)], {minimumFractionDigits: 2});
          cases.push([text, decimals, cost], [local, 2, cost], [text.slice(0, at) + 'ex-+_/'[random(6)] + text.slice(at), decimals, null]);
        }
        return cases.filter(([text, decimals, cost]) => parseAmount(text, decimals) !== cost);
      })"#;
    assert_eq!(admin.script(check).await, json!([]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_editors_do_not_overwrite_each_other_and_a_sale_blocks_neither() {
    let Some(admin) = Admin::start("admin-editors", Options::single()).await else { return };
    admin.patch("/v1/items/2", json!({"attributes": {"author": "Ada", "blurb": "two\r\nlines"}})).await;
    let first = admin.tab().await;
    admin.visit("items/2", "RPCs").await;
    admin.choose("Edit").await;
    admin.fill("cost", "7").await;
    admin.fill("sku", "RPC").await;
    admin.choose("Remove").await;

    admin.open_tab().await;
    admin.visit("items/2", "RPCs").await;
    admin.choose("Edit").await;
    admin.fill("cost", "9").await;
    admin.fill("title", "RPCs for Experts").await;
    admin.create("/v1/orders", basket("ada", 2, 1)).await;
    admin.save().await;

    admin.turn_to(&first).await;
    admin.sees("#admin-title", "Experts").await;
    admin.is_refused("Price (EUR) is now €9.00.").await;
    admin.picture("admin-conflict.png", false).await;
    assert_eq!(admin.get("/v1/items/2").await["cost"], 900);
    admin.save().await;
    let item = admin.get("/v1/items/2").await;
    assert_eq!(
        json!([item["title"], item["cost"], item["sku"], item["quantity"], item["attributes"]]),
        json!(["RPCs for Experts", 700, "RPC", 100, {"blurb": "two\r\nlines"}])
    );
    admin.sees(HISTORY, "Price from €9.00 to €7.00").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sale_is_set_up_opened_and_followed() {
    let Some(admin) = Admin::start("admin-sale", Options::single()).await else { return };
    let set_time =
        async |time: &str| admin.script(&format!("document.querySelector('[name=opens_at]').value = {time:?}")).await;
    admin.set_zone("Asia/Kolkata").await;
    admin.patch("/v1/items/4", json!({"cost": 2450, "sku": "COOK-SIGNED", "barcode": "9780000000040"})).await;
    admin.visit("items/4", "Available 10").await;
    assert!(!admin.text(".item-page").await.contains("Limited sale"));
    admin.choose_more("Limited sale").await;
    admin.sees(DIALOG, "Time zone: Asia/").await;
    set_time("2020-01-01T10:00").await;
    admin.is_refused("Choose a time in the future.").await;
    set_time("2099-01-01T10:00").await;
    admin.fill("per_customer", "5").await;
    admin.save().await;
    admin.sees(VIEW, "Opens Jan 1, 2099, 10:00 Limit per customer 5").await;
    let opens_at = admin.get("/v1/items/4").await["opens_at"].to_string();
    assert!(opens_at.contains("2099-01-01T04:30"), "{opens_at}");
    admin.choose("Change").await;
    let soon = admin.value("new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 11) + '10:00'").await;
    set_time(soon.as_str().unwrap()).await;
    admin.save().await;

    for customer in ["ada", "bob", "cy"] {
        let mut place = basket(customer, 4, 5);
        place["wait"] = json!(true);
        admin.post("/v1/holds", place).await;
    }
    admin.sees(VIEW, "Joined 3 Waiting 3 Got a turn 0").await;
    rules::are_kept(&admin, "a scheduled sale").await;
    admin.until("!document.querySelector('.toast').textContent").await;
    admin.picture("admin-sale.png", false).await;
    admin.click("[data-key='Waiting list'] a").await;
    admin.sees(VIEW, "Not drawn").await;
    admin.script("history.back()").await;
    admin.choose("Open now").await;
    admin.save().await;
    admin.sees(VIEW, "Waiting 1 Got a turn 2").await;
    for hold in admin.get("/v1/holds").await["holds"].as_array().unwrap() {
        admin.post(&format!("/v1/holds/{}/order", hold["id"].as_str().unwrap()), Value::Null).await;
    }
    admin.sees(VIEW, "Waiting 0 Got a turn 2 Missed out 1 Status Sold out").await;
    // Chromium calls this zone by its old name, which the store must know too.
    admin.visit("", "Net units 10").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_price_is_asked_for_a_count_starts_tracking_and_old_orders_keep_their_currency() {
    let Some(admin) = Admin::start("admin-warnings", Options::single()).await else { return };
    let order = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.patch("/v1/items/2", json!({"cost": 0, "on_sale": false, "tracked": false})).await;
    admin.visit("items/2", "RPCs").await;
    admin.choose("Edit").await;
    admin.click("[name=on_sale]").await;
    admin.is_asked("has no price, so anybody could buy it for nothing").await;
    assert_eq!(admin.get("/v1/items/2").await["on_sale"], false);
    admin.type_into("#question-cost", "0").await;
    admin.saves_with("Make it active at this price").await;
    assert_eq!(admin.get("/v1/items/2?read=linearizable").await["on_sale"], Value::Null);

    admin.choose("Count").await;
    admin.sees(DIALOG, "It is not tracked now").await;
    admin.fill("on_hand", "2").await;
    admin.save().await;
    admin.sees(VIEW, "On hand 2 Held 0 Available 2").await;
    admin.sees(".toast", "is tracked now").await;

    admin.visit("settings", "Currency EUR").await;
    admin.choose("Edit").await;
    admin.fill("currency", "JPY").await;
    admin.is_asked("Earlier orders stay in EUR.").await;
    admin.saves_with("Save, and convert nothing").await;
    admin.sees(VIEW, "Currency JPY").await;
    admin.reload().await;
    admin.visit(&format!("orders/{order}"), "€0.50").await;
    admin.has_no_errors().await;
}
