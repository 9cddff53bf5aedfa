//! Pictures and accessibility of each page, and work without a mouse.

use serde_json::json;
use tests::{
    Options,
    receiver::{Reaction, Receiver},
};

use super::{Admin, DIALOG, ENTER, TYPED_ENTER, VIEW, basket, button};
use crate::{
    browser::{DESKTOP, PHONE, Screen},
    rules,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_page_is_accessible_on_a_desktop_and_a_dark_phone() {
    let receiver = Receiver::start(|_| Reaction::Status(410)).await;
    let Some(admin) = Admin::start("admin-looks", Options::single().webhooks_to(&receiver.address)).await else {
        return;
    };
    admin
        .patch("/v1/items/4", json!({"cost": 2450, "sku": "COOK-1", "barcode": "9780000000040", "per_customer": 8}))
        .await;
    admin.patch("/v1/items/5", json!({"title": "Unbroken".repeat(12), "tracked": false})).await;
    admin.patch("/v1/items/6", json!({"on_sale": false})).await;
    admin.create("/v1/webhooks", json!({"url": receiver.url(&"/unbroken".repeat(9)), "types": ["order.*"]})).await;
    admin.create("/v1/orders", basket("grace.brewster.murray.hopper@example.com", 3, 100)).await;
    admin.create("/v1/holds", basket("bob@example.com", 4, 2)).await;
    let order = format!("orders/{}", admin.create("/v1/orders", basket("ada@example.com", 4, 6)).await);
    let returned = json!({"lines": [{"item_number": 4, "quantity": 1}], "reason": "a gift twice"});
    admin.post(&format!("/v1/{order}/returns"), returned).await;
    let pages = [
        ("overview", "", "Net sales"),
        ("items", "items", "Not tracked"),
        ("orders", "orders", "2 orders"),
        ("order", order.as_str(), "1 returned"),
        ("holds", "holds", "bob@"),
        ("webhooks", "webhooks", "answered 410"),
        ("item", "items/4", "a gift twice"),
    ];
    for (screen, scheme) in [(DESKTOP, "light"), (Screen { width: 375, ..PHONE }, "dark")] {
        admin.set_screen(screen).await;
        admin.set_media(&[("prefers-color-scheme", scheme), ("prefers-reduced-motion", "reduce")]).await;
        let check = async |page: &str| {
            let name = format!("admin-{page}-{scheme}-{}.png", screen.name);
            admin.picture(&name, false).await;
            rules::are_kept(&admin, &name).await;
            let overflows = "[...document.querySelectorAll('html, .table, dialog')].some((one) => one.scrollWidth > one.clientWidth)";
            assert_eq!(admin.value(overflows).await, false, "{name} scrolls sideways");
        };
        for (page, address, text) in pages {
            admin.visit(address, text).await;
            check(page).await;
        }
        admin.choose("Edit").await;
        admin.choose("Add option").await;
        admin.fill("cost", "free").await;
        admin.is_refused("Enter a price").await;
        check("edit").await;
    }
    admin.set_screen(DESKTOP).await;
    the_keyboard_alone_receives_stock(&admin).await;
    admin.has_no_errors().await;
}

async fn the_keyboard_alone_receives_stock(admin: &Admin) {
    const TAB: char = '\u{E004}';
    const ESCAPE: char = '\u{E00C}';
    let keys = async |text: String| {
        for key in text.chars() {
            admin.press(key).await;
        }
    };
    let is_on_button = format!("document.activeElement.matches({:?})", button("Receive"));
    admin.visit("", "Net sales").await;
    keys(format!("/COOK-1{TYPED_ENTER}")).await;
    admin.sees(VIEW, "On hand 5").await;
    keys(format!("{TAB}{TAB}{TAB}")).await;
    admin.until(&is_on_button).await;
    assert_eq!(admin.value("getComputedStyle(document.activeElement).outlineStyle").await, "solid");
    admin.press(ENTER).await;
    admin.sees(DIALOG, "Receive stock").await;
    admin.press(ESCAPE).await;
    admin.until(&is_on_button).await;
    admin.press(ENTER).await;
    admin.sees(DIALOG, "Receive stock").await;
    // At WebDriver's speed, a text and its Tab or Enter would be a scan.
    admin.type_slowly("7").await;
    admin.press(TAB).await;
    admin.type_slowly("a/b\r").await;
    admin.sees(VIEW, "Received 7 a/b").await;
    admin.sees(VIEW, "On hand 12").await;
    admin.until(&is_on_button).await;
    // The next scan opens its item, and does not press the button.
    admin.scan("#2").await;
    admin.sees("#admin-title", "RPCs for Dummies").await;
}
