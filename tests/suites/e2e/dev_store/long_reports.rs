//! A report of thousands of rows takes one request, and has the rows of its short pages.

use anyhow::ensure;
use serde_json::{Value, json};
use tests::eventually;

use super::Dev;

const ITEMS: u64 = 2_500;

fn rows(page: &Value) -> Vec<Value> {
    page["rows"].as_array().expect("a list").clone()
}

#[tokio::test]
async fn one_long_page_has_the_rows_of_all_short_ones() {
    let store = Dev::start(&[]).await;
    let item = |number| json!({"item_number": number, "title": "Mug", "topic": "t", "cost": number, "quantity": 9});
    let order = |number: &u64| json!({"lines": [{"item_number": number, "quantity": 1 + number % 3}]});
    for numbers in Vec::from_iter(1..=ITEMS).chunks(500) {
        let items = Value::from_iter(numbers.iter().map(item));
        store.send("POST /v1/items:batch", json!({"items": items})).await.expect(200);
        let orders = Value::from_iter(numbers.iter().map(order));
        store.send("POST /v1/orders:batch", json!({"orders": orders})).await.expect(200);
    }

    let mut sales = Vec::new();
    let mut stock = Vec::new();
    for skipped in [0, 1_000, 2_000] {
        sales.extend(rows(&store.get(&format!("/v1/sales?by=item&limit=1000&offset={skipped}")).await));
        stock.extend(rows(&store.get(&format!("/v1/stock?limit=1000&after={skipped}")).await));
    }
    assert_eq!([sales.len(), stock.len()], [ITEMS as usize; 2]);
    assert_eq!(rows(&store.get("/v1/sales?by=item&limit=50000").await), sales);

    // On a busy machine, a page of stock may end early.
    for (limit, count, next) in [(50_000, 2_500, Value::Null), (2_200, 2_000, json!("2000"))] {
        let page = eventually("a page is as long as it may be", || async {
            let page = store.get(&format!("/v1/stock?limit={limit}")).await;
            ensure!(rows(&page).len() >= count, "only {} rows", rows(&page).len());
            Ok(page)
        });
        let page = page.await;
        assert_eq!((&rows(&page)[..], &page["next"]), (&stock[..count], &next));
    }
    let refusal = store.send("GET /v1/stock?limit=50001", Value::Null).await.expect(400).json();
    assert_eq!(refusal["detail"], "limit must be from 1 to 50000");
}
