//! Products with their variants and pictures, and the first steps of an empty store.

use std::sync::Arc;

use cluster_layout::Right;
use serde_json::json;
use tests::{
    Options,
    receiver::{Reaction, Receiver},
};

use super::{Admin, DIALOG, ENTER, TYPED_ENTER, VIEW, basket, product_form::with_token};
use crate::{
    browser::{PHONE, Screen},
    products::picture_server,
    rules,
};

const SHIRT: &str = "tr[data-key='product shirt']";

pub(super) fn empty_store() -> Options {
    Options::single().items_csv("item_number,title,topic,cost,quantity\n")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_product_is_listed_once_with_its_variants_of_all_pages() {
    let origin = picture_server(Arc::default()).await;
    let options = empty_store().set("image_origins", format!("[{origin:?}]"));
    let Some(admin) = Admin::start("admin-products", options).await else { return };
    let shirts = [(1, "S", 1000, 9), (2, "M", 1200, 0), (99, "L", 3000, 20)].map(|(number, size, cost, quantity)| {
        json!({"item_number": number, "title": format!("Shirt - {size}"), "cost": cost, "quantity": quantity,
               "product": "shirt", "options": {"Size": size},
               "attributes": {"image": format!("{origin}/shirt"), "description": "<p>Soft &amp; light</p>", "care_label": "Cold"}})
    });
    let mugs = (10..70).map(|n| json!({"item_number": n, "title": format!("Mug {n}"), "cost": 2000, "quantity": 9}));
    admin.post("/v1/items:batch", json!({"items": mugs.chain(shirts).collect::<Vec<_>>()})).await;
    admin.create("/v1/holds", basket("ada", 99, 2)).await;

    for address in ["items", "items?sort=-cost", "items?sort=cost&topic=Other"] {
        admin.visit(address, "50 products · 52 of 63 items").await;
        admin.sees(SHIRT, "Shirt 3 variants Active 1 sold out Other €10.00 – €30.00 27 + 2 held").await;
        admin.choose("Next").await;
        admin.sees_rows(11).await;
        assert!(!admin.text(".admin tbody").await.contains("Shirt"), "{address}");
    }
    admin.visit("items?show=out", "1 of 3 variants Active 1 sold out Other €10.00 – €30.00 27").await;
    admin.type_into(&format!("{SHIRT} input"), " ").await;
    admin.sees(VIEW, "1 item selected").await;

    admin.visit("items?q=shirt", "1 product · 3 items").await;
    admin.until("document.querySelector('.thumbnail img')?.naturalWidth > 0").await;
    admin.type_into(&format!("{SHIRT} input"), " ").await;
    admin.type_into(".disclosure", &ENTER.to_string()).await;
    admin.type_into(".pick [value='2']", " ").await;
    admin.sees(VIEW, "2 items selected").await;
    assert_eq!(admin.value("document.querySelector('.pick input').indeterminate").await, true);
    admin.looks_right("products").await;

    admin.visit("items/1", "Description Soft & light").await;
    admin.sees(VIEW, "Care label Cold").await;
    admin.looks_right("variant").await;
    admin.type_into("[data-key=Variants] [data-key='99'] a", &ENTER.to_string()).await;
    admin.sees("#admin-title", "Shirt - L").await;
    admin.choose_more("Add variant").await;
    admin.until("document.activeElement.name === 'values'").await;
    admin.type_into("[name=values]", &format!("XL{TYPED_ENTER}")).await;
    // The variants differ in price, so the form does not guess one.
    admin.is_refused("Enter a price").await;
    admin.type_into("[data-variant=XL] [name=variant_cost]", "30").await;
    admin.save().await;
    admin.sees("[data-key=Variants]", "XL Active Sold out €30.00 0").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_store_gets_a_product_with_a_hebrew_title_and_a_dead_picture() {
    const TITLE: &str = "ספל קפה 2+1!";
    let server = Receiver::start(|_| Reaction::Status(404)).await;
    let origin = server.url("");
    let options = empty_store().set("image_origins", format!("[{origin:?}]"));
    let Some(admin) = Admin::start("admin-first-steps", options).await else { return };
    let direction =
        async |css: &str| admin.value(&format!("getComputedStyle(document.querySelector({css:?})).direction")).await;
    admin.visit("", "Set up your shop Choose a name and a currency Done").await;
    admin.looks_right("first-steps").await;
    admin.choose("Add product").await;
    admin.fill("title", TITLE).await;
    admin.fill("cost", "14").await;
    admin.fill("image", &format!("{origin}/gone")).await;
    admin.save().await;
    admin.sees(VIEW, "The picture cannot be shown").await;
    assert_eq!(direction("#admin-title").await, "rtl");
    admin.choose("Receive").await;
    admin.sees(DIALOG, &format!("“\u{2068}{TITLE}\u{2069}”")).await;
    admin.visit("items", TITLE).await;
    assert_eq!(direction(".pictured a").await, "rtl");
    admin.until("document.querySelector('.thumbnail:not(:has(img)) .icon')").await;
    admin.visit("", "No sales in this period").await;
    assert!(!admin.text(VIEW).await.contains("Set up your shop"));
    admin.has_no_errors().await;
}

/// Opens a list, and returns the status and address of each request for items until its rows appear. `respond` is a
/// JavaScript function that may give a request a status and a body, in place of the store's.
async fn requests_of(admin: &Admin, address: &str, respond: &str) -> Vec<String> {
    admin.visit("settings", "Low stock").await;
    let script = format!(
        "window.realFetch ??= fetch;
         const [log, respond] = [[], {respond}];
         window.shown = null;
         window.fetch = async (url, options) => {{
           const [status, body] = respond(url) || [];
           const response = status ? Response.json(body, {{status}}) : await realFetch(url, options);
           if (url.startsWith('/v1/items')) log.push(`${{response.status}} ${{url}}`);
           return response;
         }};
         new MutationObserver((_, observer) => {{
           if (!document.querySelector('.disclosure')) return;
           observer.disconnect();
           window.shown = [...log];
         }}).observe(document.body, {{childList: true, subtree: true}});
         location.hash = '#admin/{address}';"
    );
    admin.script(&script).await;
    admin.until("window.shown").await;
    serde_json::from_value(admin.value("window.shown").await).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixty_products_load_with_a_few_requests_and_fit_on_a_phone() {
    let Some(admin) = with_token("admin-product-requests", &[Right::Read, Right::Edit], 20).await else { return };
    // The variants of a product lie far apart, and the first of each is sold out.
    let variant = |n: usize| {
        let (product, size) = (n % 60, ["S", "M", "L"][n / 60]);
        json!({"item_number": n + 1, "title": format!("Shirt {product} - {size}"), "cost": 1000, "quantity": n / 60 * 9,
               "product": format!("shirt-{product}"), "options": {"Size": size}})
    };
    admin.post("/v1/items:batch", json!({"items": (0..180).map(variant).collect::<Vec<_>>()})).await;
    let answered = |log: &[String]| log.iter().filter(|line| line.starts_with("200")).count();

    for (address, most) in [("items", 5), ("items?sort=title", 7), ("items?q=shirt", 10), ("items?show=out", 6)] {
        let log = requests_of(&admin, address, "() => null").await;
        assert!(answered(&log) <= most, "{address}: {log:#?}");
        admin
            .sees(VIEW, if address.ends_with("out") { "50 of 60 items" } else { "50 products · 150 of 180 items" })
            .await;
    }
    let once = "(url) => url.includes('product=') && !window.wasRefused
        && (window.wasRefused = [429, {type: '/problems/rate-exceeded'}])";
    let log = requests_of(&admin, "items", once).await;
    assert!(log.iter().any(|line| line.starts_with("429")) && answered(&log) <= 5, "{log:#?}");
    // If the variants are too many for one read, each product takes a request, which may exceed the rate. None is
    // answered twice.
    let too_many = "(url) => url.split('product=').length > 2 && [200, {items: Array(10000).fill({}), next: '1'}]";
    let log = requests_of(&admin, "items", too_many).await;
    assert_eq!(answered(&log), 55, "{log:#?}");
    admin.sees(VIEW, "50 products · 150 of 180 items").await;

    admin.script("window.fetch = realFetch").await;
    admin.set_screen(Screen { width: 375, ..PHONE }).await;
    admin.visit("items?topic=Other", "Filters 1").await;
    let whole_rows = "[...document.querySelectorAll('.admin tbody tr')]
        .filter((row) => row.getBoundingClientRect().bottom + scrollY <= document.querySelector('.views').getBoundingClientRect().top).length";
    let rows = admin.value(whole_rows).await;
    admin.picture("admin-filters-folded.png", false).await;
    assert!(rows.as_u64() >= Some(4), "{rows} products are on the first screen");
    assert_eq!(admin.value("document.querySelector('[name=show]').checkVisibility()").await, false);
    admin.type_into(".fold > button", &ENTER.to_string()).await;
    admin.select("show", "out").await;
    admin.sees(VIEW, "Filters 2").await;
    admin.sees(VIEW, "50 of 60 items").await;
    admin.picture("admin-filters-open.png", false).await;
    rules::are_kept(&admin, "the unfolded filters").await;

    // The shop asks whether sold-out items are only held.
    admin.go(&format!("{}/#shop", admin.cluster.front())).await;
    admin.script("performance.clearResourceTimings()").await;
    let counts: Vec<_> = (61..=180).map(|n| json!({"item_number": n, "on_hand": 0})).collect();
    admin.post("/v1/stock:batch", json!({"counts": counts, "overwrite": true})).await;
    admin.until_text(".row", "Sold out").await;
    let single = "performance.getEntriesByType('resource').filter(({name}) => name.endsWith('/stock')).length";
    assert_eq!(admin.value(single).await, 0);
    admin.has_no_errors().await;
}
