//! Products with their variants and pictures, and the first steps of an empty store.

use std::sync::Arc;

use serde_json::json;
use tests::{
    Options,
    receiver::{Reaction, Receiver},
};

use super::{Admin, DIALOG, ENTER, VIEW, basket};
use crate::products::picture_server;

const SHIRT: &str = "tr[data-key='product shirt']";

fn empty_store() -> Options {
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
    admin.is_refused("Enter a value for the option “Size”").await;
    admin.type_into("[data-field=options] textarea", "XL").await;
    admin.save().await;
    admin.sees("[data-key=Variants]", "XL Sold out €30.00 0").await;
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
