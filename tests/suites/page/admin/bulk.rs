//! Lists that sort, filter and count; changes of many items; and the settings.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Map, Value, json};
use server_kit::security::token_file;
use tests::{Options, Request, TestCluster};

use super::{Admin, DIALOG, VIEW, basket};
use crate::browser::browser;

const FIRST_ROW: &str = ".panel:not([aria-busy]) tbody tr";
pub(super) const NOTICE: &str = ".bulk-status";

/// Rings with odd numbers and necklaces with even ones, each a unique piece.
fn jewellery() -> Options {
    let row = |n: usize| {
        format!("{n},{} {n},{},{},1\n", ["Necklace", "Ring"][n % 2], ["Necklaces", "Rings"][n % 2], 1000 + 5 * n)
    };
    Options::single()
        .items_csv("item_number,title,topic,cost,quantity\n".to_owned() + &(1..=130).map(row).collect::<String>())
}

async fn total(admin: &Admin, query: &str) -> Value {
    admin.get(&format!("/v1/items:summary?{query}")).await["total"].take()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_items_are_selected_and_changed() {
    let Some(admin) = Admin::start("admin-bulk", jewellery()).await else { return };
    admin.visit("items", "50 of 130 items").await;
    admin.select("sort", "-cost").await;
    admin.sees(FIRST_ROW, "Necklace 130").await;
    admin.click(".pick [value='130']").await;
    admin.sees(VIEW, "1 item selected").await;
    admin.select("topic", "Rings").await;
    admin.sees(VIEW, "50 of 65 items").await;
    assert!(!admin.text(".selection").await.contains("selected"), "another filter ends the selection");
    admin.choose("Next").await;
    admin.sees(FIRST_ROW, "Ring 29").await;
    admin.choose("Select all 65").await;
    admin.sees(VIEW, "65 items selected").await;
    admin.type_into(".pick [value='3']", " ").await;
    admin.sees(VIEW, "64 items selected").await;
    admin.looks_right("selection").await;

    admin.choose("Change price").await;
    admin.fill("percent", "10").await;
    admin.is_refused("with its sign").await;
    admin.fill("percent", "-10").await;
    admin.submit().await;
    admin.sees(DIALOG, "Ring 1 €10.05 €9.05").await;
    admin.looks_right("bulk-preview").await;
    admin.patch("/v1/items/5", json!({"cost": 7})).await;
    admin.choose("Change 64 items").await;
    admin.sees(DIALOG, "Done: 63 items. 1 item left unchanged: Ring 5: Somebody has changed it").await;
    admin.looks_right("bulk-done").await;
    admin.choose("Close").await;
    for (item, cost) in [(1, 905), (2, 1010), (3, 1015), (5, 7), (129, 1481)] {
        assert_eq!(admin.get(&format!("/v1/items/{item}")).await["cost"], cost, "item {item}");
    }

    admin.visit("items?q=necklaces+12", "6 items").await;
    for (action, query, expected) in
        [("Change category", "topic=Sale", 6), ("Change status", "on_sale=false", 6), ("Withdraw", "on_sale=any", 124)]
    {
        admin.choose("Select this page").await;
        admin.choose(action).await;
        if action == "Change category" {
            admin.until("document.querySelector('#field-topics option[value=Rings]')").await;
            admin.type_into("#field-topic", "Sale").await;
        }
        if action == "Withdraw" {
            admin.choose("Withdraw 6 items").await;
        } else {
            admin.submit().await;
            admin.choose("Change 6 items").await;
        }
        admin.sees(DIALOG, "Done: 6 items.").await;
        admin.choose("Close").await;
        assert_eq!(total(&admin, query).await, expected, "{action}");
    }
    admin.has_no_errors().await;
}

/// Items at 10.00. A batch has 1,000.
pub(super) fn many_mugs(count: u64) -> Options {
    let rows: String = (1..=count).map(|n| format!("{n},Mug {n},Mugs,1000,9\n")).collect();
    Options::single().items_csv(format!("item_number,title,topic,cost,quantity\n{rows}"))
}

pub(super) fn mugs() -> Options {
    many_mugs(5)
}

pub(super) async fn five_mugs(name: &str) -> Option<Admin> {
    Admin::start(name, mugs()).await
}

pub(super) async fn prices(admin: &Admin) -> Value {
    let page = admin.get("/v1/items?read=linearizable").await;
    page["items"].as_array().unwrap().iter().map(|item| item["cost"].clone()).collect()
}

/// The prices that differ from `usual`, by item number.
pub(super) async fn other_prices(admin: &Admin, usual: u64) -> Value {
    let mut others = Map::new();
    let mut after = String::new();
    loop {
        let page = admin.get(&format!("/v1/items?read=linearizable&limit=1000{after}")).await;
        let items = page["items"].as_array().unwrap().iter().filter(|item| item["cost"] != usual);
        others.extend(items.map(|item| (item["item_number"].to_string(), item["cost"].clone())));
        let Some(next) = page["next"].as_str() else { return others.into() };
        after = format!("&after={next}");
    }
}

/// Presses a button, and waits until the batch with `item` hangs, before or after the store. `resume()` lets it go on.
pub(super) async fn run_until(admin: &Admin, label: &str, item: u64, is_delivered: bool) {
    let script = format!(
        "const ask = fetch;
         addEventListener('beforeunload', (event) => event.stopImmediatePropagation(), true);
         window.fetch = async (url, options) => {{
           const hasItem = url === '/v1/items:batch' && JSON.parse(options.body).items.some((row) => row.item_number === {item});
           if (!hasItem || window.resume) return ask(url, options);
           if ({is_delivered}) await ask(url, options);
           await new Promise((resolve) => (window.resume = resolve));
           return ask(url, options);
         }};"
    );
    admin.script(&script).await;
    admin.choose(label).await;
    admin.until("window.resume !== undefined").await;
}

pub(super) async fn preview_a_rise(admin: &Admin) {
    preview_a_rise_of(admin, "Select this page").await;
}

pub(super) async fn preview_a_rise_of(admin: &Admin, selection: &str) {
    admin.visit("items", "Mug 5").await;
    admin.choose(selection).await;
    admin.choose("Change price").await;
    admin.fill("percent", "+10").await;
    admin.submit().await;
}

/// Moves the page on by two days, after which the store has forgotten the idempotency keys.
async fn forget_keys(admin: &Admin) {
    let script = "const [now, ask] = [Date.now, fetch];
         Date.now = () => now() + 48 * 3600_000;
         window.fetch = (url, options) => {
           if (options.method === 'POST') options.headers['idempotency-key'] += '.forgotten';
           return ask(url, options);
         };";
    admin.script(script).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn thousands_of_prices_take_a_few_requests_however_many_are_refused() {
    let Some(admin) = Admin::start("admin-bulk-requests", many_mugs(2500)).await else { return };
    preview_a_rise_of(&admin, "Select all 2,500").await;
    let edits: Vec<_> = (1..=300).map(|n| json!({"item_number": 3 * n, "cost": 1100})).collect();
    admin.post("/v1/items:batch", json!({"existing": "update", "items": edits})).await;
    admin.client.send(Request::new(Method::DELETE, admin.cluster.front() + "/v1/items/2")).await.expect(204);
    // A retry repeats its key or its address, so it does not count.
    let count = "const ask = fetch;
         window.writes = new Set();
         window.reads = new Set();
         window.fetch = (url, options) => {
           if (options.method !== 'GET') writes.add(options.headers['idempotency-key']);
           else if (url.includes('linearizable') && !url.includes(':changes')) reads.add(url);
           return ask(url, options);
         };";
    admin.script(count).await;
    admin.choose("Change 2,500 items").await;
    let result = "Done: 2,199 items. 301 items left unchanged: Mug 2: It has been withdrawn. Mug 3: Somebody has";
    admin.sees(DIALOG, result).await;
    admin.looks_right("bulk-many-refused").await;
    assert_eq!(admin.value("[writes.size, reads.size]").await, json!([4, 5]));
    assert_eq!(other_prices(&admin, 1100).await, json!({}));

    admin.choose("Close").await;
    admin.choose("Undo").await;
    admin.choose("Change back 2,199 items").await;
    admin.sees(DIALOG, "Undone: 2,199 items.").await;
    assert_eq!(admin.value("[writes.size, reads.size]").await, json!([7, 5]));
    let edited: Map<_, _> = (1..=300).map(|n| ((3 * n).to_string(), json!(1100))).collect();
    assert_eq!(other_prices(&admin, 1000).await, Value::from(edited));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_change_is_continued_and_undone() {
    let Some(admin) = Admin::start("admin-bulk-reload", many_mugs(3005)).await else { return };
    preview_a_rise_of(&admin, "Select all 3,005").await;
    run_until(&admin, "Change 3,005 items", 1001, true).await;
    admin.reload().await;
    admin.sees(NOTICE, "Not finished: Change prices by +10%").await;
    admin.looks_right("bulk-unfinished").await;
    admin.choose("Select this page").await;
    admin.choose("Change price").await;
    admin.sees(DIALOG, "Finish the last change first").await;
    admin.choose("Close").await;
    run_until(&admin, "Continue", 2004, true).await;
    admin.reload().await;
    admin.sees(NOTICE, "2,000 of 3,005 items done.").await;

    // Somebody has put a price back.
    admin.patch("/v1/items/2004", json!({"cost": 1000})).await;
    forget_keys(&admin).await;
    admin.choose("Continue").await;
    admin.sees(DIALOG, "Done: 3,004 items. 1 item left unchanged: Mug 2004: Its change was never confirmed").await;
    assert_eq!(other_prices(&admin, 1100).await, json!({"2004": 1000}));

    // A sale is no edit, and the price of item 2004 is not this job's.
    admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.patch("/v1/items/3", json!({"cost": 7})).await;
    admin.patch("/v1/items/2004", json!({"cost": 1100})).await;
    admin.reload().await;
    admin.choose("Undo").await;
    run_until(&admin, "Change back 3,004 items", 3, true).await;
    admin.reload().await;
    run_until(&admin, "Continue", 1001, true).await;
    admin.reload().await;
    run_until(&admin, "Continue", 3001, false).await;
    admin.reload().await;

    // A batch that never arrived is sent days later, although one of its items has sold since.
    admin.create("/v1/orders", basket("ada", 3001, 1)).await;
    forget_keys(&admin).await;
    admin.choose("Continue").await;
    admin.sees(DIALOG, "Undone: 3,003 items. 1 item left unchanged: Mug 3: Somebody has changed it").await;
    assert_eq!(other_prices(&admin, 1000).await, json!({"3": 7, "2004": 1100}));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_tab_cannot_repeat_a_change_but_can_undo_it() {
    let Some(admin) = Admin::start("admin-bulk-tabs", many_mugs(2005)).await else { return };
    let first = admin.tab().await;
    preview_a_rise(&admin).await;
    let second = admin.open_tab().await;
    preview_a_rise_of(&admin, "Select all 2,005").await;
    run_until(&admin, "Change 2,005 items", 1001, false).await;

    admin.turn_to(&first).await;
    admin.sees(NOTICE, "1,000 of 2,005 items done.").await;
    admin.choose("Change 50 items").await;
    admin.sees(DIALOG, "Finish the last change first").await;
    admin.choose("Close").await;
    admin.choose("Undo").await;
    admin.choose("Change back 2,000 items").await;
    admin.sees(DIALOG, "Undone: 2,000 items.").await;

    admin.turn_to(&second).await;
    admin.sees(NOTICE, "Finished: Undo").await;
    admin.script("resume()").await;
    admin.sees(DIALOG, "Another tab has begun to undo this change").await;
    assert_eq!(other_prices(&admin, 1000).await, json!({}));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undo_needs_the_right_and_gives_nothing_away() {
    let Some(browser) = browser("admin-bulk-token").await else { return };
    let (cluster, token) = TestCluster::start_after("admin-bulk-token", Options::single().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "manager", &[Right::Read, Right::Edit], None, None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    let sign_in = async || {
        admin.sign_in(&token).await;
        admin.sees(VIEW, "Select this page").await;
    };
    admin.visit("items", "RPCs for Dummies").await;
    sign_in().await;
    admin.choose("Select this page").await;
    admin.choose("Change status").await;
    admin.submit().await;
    admin.choose("Change 7 items").await;
    admin.choose("Close").await;
    admin.sees(NOTICE, "Finished: Hide items").await;
    admin.choose("Sign out").await;
    admin.until(&format!("!document.querySelector({NOTICE:?})")).await;

    admin.patch("/v1/items/2", json!({"cost": 0})).await;
    sign_in().await;
    admin.choose("Undo").await;
    admin.choose("Change back 7 items").await;
    admin.sees(DIALOG, "Undone: 6 items. 1 item left unchanged: RPCs for Dummies").await;
    assert_eq!(total(&admin, "on_sale=false").await, 1);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn settings_short_ids_and_long_texts() {
    let Some(admin) = Admin::start("admin-settings", jewellery()).await else { return };
    let first = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.create("/v1/orders", basket("bob", 2, 1)).await;
    admin.visit("items?show=low", "of 130 items").await;
    admin.visit("settings", "5 units or fewer").await;
    admin.choose("Edit").await;
    admin.sees(DIALOG, "Low stock").await;
    admin.fill("name", "Gold & Co").await;
    admin.fill("low_stock", "0").await;
    admin.fill("currency", "JPY").await;
    admin.is_asked("costs 10.05 EUR now, and would cost 1005 JPY").await;
    admin.choose("Go back").await;
    admin.looks_right("settings").await;
    admin.fill("currency", "EUR").await;
    admin.save().await;
    admin.sees(".brand", "Gold & Co").await;
    assert_eq!(
        admin.get("/v1/shop").await,
        json!({"name": "Gold & Co", "currency": "EUR", "decimals": 2, "low_stock": 0})
    );
    admin.visit("items?show=low", "2 items").await;

    let short = format!("…{}", &first[first.len() - 8..]);
    admin.visit(&format!("orders?q={}", &first[first.len() - 8..]), "1 order").await;
    admin.sees(VIEW, "ada").await;
    admin.search(&short).await;
    admin.until(&format!("location.hash === '#admin/orders/{first}'")).await;

    admin.visit("items/3", "Ring 3").await;
    admin.choose("Edit").await;
    admin.script("document.querySelector('[name=sku]').value = 'é'.repeat(128)").await;
    admin.is_refused("SKU is too long by 1 byte.").await;
    admin.fill("sku", "R3").await;
    admin.choose("Add attribute").await;
    admin.script("const [name, text] = document.querySelectorAll('.pair :is(input, textarea)'); name.value = 'care'; text.value = 'x'.repeat(70000)").await;
    admin.is_refused("The longest is “care”").await;
    admin.has_no_errors().await;
}
