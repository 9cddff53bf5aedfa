//! What previews and files read of a large store.

use std::collections::HashSet;

use catalog_model::{
    Buyer, GuardedLine,
    v2::{Action, Purchase},
};
use reqwest::Method;
use serde_json::{Value, json};

use crate::test_frontend::{TestFrontend, book};

async fn large_store() -> TestFrontend {
    TestFrontend::open_with("", (1..=2500).map(|n| book(n, "x", 5000)).collect()).await
}

#[tokio::test]
async fn a_lookup_finds_what_any_of_its_keys_may_mean() {
    let frontend = large_store().await;
    for (number, change) in [
        (1, json!({"sku": "Mug "})),
        (2, json!({"sku": "MUG"})),
        (3, json!({"source_id": "a:b"})),
        (4, json!({"barcode": "0012345678905"})),
        (5, json!({"sku": "Mugs"})),
    ] {
        assert_eq!(frontend.json(Method::PATCH, &format!("/v1/items/{number}"), &change.to_string()).await.status, 200);
    }
    let kit = json!({"title": "Kit", "cost": 1, "parts": [{"item_number": 9, "quantity": 1}]});
    assert_eq!(frontend.json(Method::POST, "/v1/items", &kit.to_string()).await.status, 201);
    let numbers = async |query: &str| {
        let page: Value = serde_json::from_str(&frontend.get(&format!("/v1/items?{query}")).await.body).unwrap();
        Vec::from_iter(page["items"].as_array().unwrap().iter().map(|item| item["item_number"].as_u64().unwrap()))
    };
    let keys = "lookup=9&lookup=sku:mug&lookup=source_id:a:b&lookup=barcode:012345678905&lookup=9999";
    assert_eq!(numbers(keys).await, [1, 2, 3, 4, 9]);
    assert_eq!(numbers(&format!("{keys}&after=2&limit=2")).await, [3, 4]);
    for named in [9, 2501] {
        assert_eq!(numbers(&format!("lookup={named}&with_kits=true")).await, [9, 2501]);
    }
    frontend.json(Method::PATCH, "/v1/items/1", r#"{"sku": "Cap"}"#).await;
    assert_eq!([numbers("lookup=sku:mug").await, numbers("lookup=sku:CAP").await], [[2], [1]]);
    for wrong in ["lookup=mug", "lookup=0", "with_kits=true", &["lookup=1"; 501].join("&")] {
        assert_eq!(frontend.get(&format!("/v1/items?{wrong}")).await.status, 400, "{wrong}");
    }
}

#[tokio::test]
async fn a_preview_reads_only_the_items_of_its_file() {
    let frontend = large_store().await;
    assert_eq!(frontend.json(Method::PATCH, "/v1/shop", r#"{"currency": "EUR"}"#).await.status, 200);
    for rows in [10, 1200] {
        let file = "item_number,price\n".to_owned() + &String::from_iter((1..=rows).map(|n| format!("{},77\n", 2 * n)));
        let preview = async |ignores_lookup| {
            frontend.catalog.with(|state| (state.ignores_lookup, state.items_read) = (ignores_lookup, 0));
            let request = frontend.request(Method::POST, "/v1/items:preview?existing=prices").body(file.clone());
            let preview: Value = serde_json::from_str(&frontend.send(request).await.body).unwrap();
            (preview, frontend.catalog.with(|state| state.items_read))
        };
        let (by_keys, items_read) = preview(false).await;
        assert_eq!((&by_keys["updated"], items_read), (&json!(rows), rows + 1), "{by_keys}");
        let (from_all, items_read) = preview(true).await;
        assert_eq!((from_all, items_read > 2500), (by_keys, true));
    }
}

#[tokio::test]
async fn the_file_of_orders_has_each_order_once_and_is_read_in_full_pages() {
    const ORDERS: usize = 2100;
    let frontend = TestFrontend::open_with("", vec![book(1, "x", 5000)]).await;
    for _ in 0..ORDERS {
        let line = GuardedLine { item_number: 1, quantity: 1, max_unit_cost: None };
        frontend.catalog.write(Action::Buy(Purchase::new(vec![line], Buyer::default())));
    }
    let before = frontend.catalog.with(|state| state.reads);
    let oldest = frontend.get("/v1/orders:export").await.body;
    // One read is that of the shop's settings.
    assert_eq!(frontend.catalog.with(|state| state.reads) - before, 4);
    let rows = Vec::from_iter(oldest.lines().skip(1));
    assert_eq!([rows.len(), HashSet::<&&str>::from_iter(&rows).len()], [ORDERS; 2]);
    let newest = frontend.get("/v1/orders:export?order=newest").await.body;
    assert!(newest.lines().skip(1).eq(rows.into_iter().rev()));
    assert_eq!(frontend.get("/v1/orders:export?state=lost").await.status, 400);
}
