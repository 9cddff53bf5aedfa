//! The counter finds a title among many like it, says who has its last copy, and fits a laptop's screen.

use reqwest::Method;
use serde_json::json;

use super::{DOWN, F2, OUTCOME, SUMS};
use crate::{
    admin::{Admin, DIALOG, ENTER, basket, products::empty_store},
    browser::{DESKTOP, Screen},
};

const FIRST_CHOICE: &str = ".line-choices button";
const LAST_LINE: &str = ".line-row:last-child";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bookseller_finds_a_title_and_learns_who_has_the_last_copy() {
    let Some(admin) = Admin::start("admin-counter-books", empty_store()).await else { return };
    admin.write(Method::PUT, "/v1/locations/fair", json!({"name": "Fair", "sells": "when-named"})).await;
    let book = |number: u64, title: &str, author: &str, quantity: u64| {
        let (sku, attributes) = (format!("B-{number}"), json!({"author": author}));
        json!({"item_number": number, "title": title, "cost": 900, "quantity": quantity, "sku": sku, "attributes": attributes})
    };
    let mut items: Vec<_> = (1..=10).map(|n| book(n, &format!("Poems of the sea, part {n}"), "Various", 1)).collect();
    items.extend([book(11, "Poems", "Emily Dickinson", 3), book(12, "Poems", "<b>John</b> Keats", 1)]);
    admin.post("/v1/items:batch", json!({"items": items})).await;
    admin.visit("settings", "Currency").await;

    // Without shipments, the store cannot know whether a sold copy is still on the shelf.
    admin.create("/v1/orders", json!({"reference": "W-6", "lines": [{"item_number": 10, "quantity": 1}]})).await;
    admin.press(F2).await;
    admin.scan("B-10").await;
    admin.sees(LAST_LINE, "none available. Last sold to order W-6").await;
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.reload().await;

    the_best_match_comes_first(&admin).await;
    a_scan_says_who_has_the_copy(&admin).await;
    the_usual_sale_fits_and_its_location_is_remembered(&admin).await;
    admin.has_no_errors().await;
}

async fn the_best_match_comes_first(admin: &Admin) {
    admin.press(F2).await;
    admin.fill("code", "poems").await;
    admin.sees(FIRST_CHOICE, "Poems Emily Dickinson · B-11 · €9.00 · 3 available").await;
    admin.sees(".line-choices", "Poems <b>John</b> Keats · B-12 · €9.00 · 1 available").await;
    admin.sees(".line-choices", "More items match.").await;
    admin.form_looks_right("counter-titles").await;
    admin.fill("code", "dickinson").await;
    admin.until("document.querySelector('.line-choices').children.length === 1").await;
    admin.press(DOWN).await;
    admin.press(ENTER).await;
    admin.sees(LAST_LINE, "Emily Dickinson · B-11").await;
}

async fn a_scan_says_who_has_the_copy(admin: &Admin) {
    let mut order = basket("Ada", 12, 1);
    order["reference"] = "W-7".into();
    admin.create("/v1/orders", order).await;
    admin.create("/v1/holds", basket("Bob", 1, 1)).await;
    admin.scan("B-1").await;
    admin.sees(LAST_LINE, "none available. 1 held for Bob.").await;
    admin.scan("B-12").await;
    admin.sees(LAST_LINE, "none available. 1 sold to order W-7 (Ada), and not shipped yet.").await;
    admin.form_looks_right("counter-claimed").await;
    admin.is_refused("Its line says who has the rest").await;
    for _ in 0..2 {
        admin.click(&format!("{LAST_LINE} .remove")).await;
    }
}

async fn the_usual_sale_fits_and_its_location_is_remembered(admin: &Admin) {
    admin.set_screen(Screen { width: 1366, height: 850, ..DESKTOP }).await;
    admin.select("location", "fair").await;
    admin.sees(LAST_LINE, "Not enough: none available.").await;
    admin.select("location", "main").await;
    admin.choose("Cancel").await;

    admin.press(F2).await;
    admin.click("[name=shipped]").await;
    admin.scan_all(&["B-2", "B-3", "B-4", "B-5", "B-11"]).await;
    admin.sees(SUMS, "Goods Handed over, main Total €45.00").await;
    admin.picture("admin-counter-laptop.png", false).await;
    let overflow =
        format!("document.querySelector('{DIALOG}').scrollHeight - document.querySelector('{DIALOG}').clientHeight");
    assert_eq!(admin.value(&overflow).await, 0);
    assert_eq!(admin.value("document.querySelector('.line-shortage:not(:empty)')").await, json!(null));
    admin.press(F2).await;
    admin.sees(OUTCOME, "The customer pays €45.00.").await;
}
