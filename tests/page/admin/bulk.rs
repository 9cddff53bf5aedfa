//! Lists that sort, filter and count; changes of many items; and the settings.

use serde_json::{Value, json};
use tests::Options;

use super::{Admin, DIALOG, VIEW, basket};

const FIRST_ROW: &str = ".panel:not([aria-busy]) tbody tr";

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
    admin.is_refused("Not changed yet").await;
    admin.patch("/v1/items/5", json!({"cost": 7})).await;
    admin.submit().await;
    admin.sees(DIALOG, "Done: 63 items. 1 item left unchanged: Ring 5: Somebody has changed it").await;
    admin.looks_right("bulk-done").await;
    admin.choose("Close").await;
    for (item, cost) in [(1, 905), (2, 1010), (3, 1015), (5, 7), (129, 1481)] {
        assert_eq!(admin.get(&format!("/v1/items/{item}")).await["cost"], cost, "item {item}");
    }

    admin.visit("items?q=necklaces+12", "6 items").await;
    for (action, query, expected) in
        [("Change topic", "topic=Sale", 6), ("Change listing", "on_sale=false", 6), ("Withdraw", "on_sale=any", 124)]
    {
        admin.choose("Select this page").await;
        admin.choose(action).await;
        if action == "Change topic" {
            admin.until("document.querySelector('#field-topics option[value=Rings]')").await;
            admin.type_into("#field-topic", "Sale").await;
        }
        admin.submit().await;
        admin.sees(DIALOG, "Done: 6 items.").await;
        admin.choose("Close").await;
        assert_eq!(total(&admin, query).await, expected, "{action}");
    }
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
    admin.is_refused("costs 10.05 EUR now, and would cost 1005 JPY").await;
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
