//! What a shop's backend needs: SKUs in place of numbers, refusals that name everything, its own prices and order
//! numbers.

use catalog_model::v2::{Action, ItemPatch, ProfilePatch};
use http_api::refusals::Refusal;
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    fake_catalog::eventually,
    shop::{NONE, with},
    skus::cut_stream,
};

/// Item 1 is A, with 100 units, and item 3 is `B/3 x`, with 5. Both cost 50.
async fn open() -> Described {
    let shop = Described::open("freshness_ms = 60000").await;
    shop.change(1, json!({"sku": "A", "attributes": {"description": "Long"}})).await;
    shop.change(3, json!({"sku": B})).await;
    shop
}

const B: &str = "B/3 x";
const PATH_OF_B: &str = "/v1/items/sku:B%2F3%20x";

fn lines(lines: &[(&str, u64)]) -> Value {
    json!({"lines": lines.iter().map(|(sku, quantity)| json!({"sku": sku, "quantity": quantity})).collect::<Vec<_>>()})
}

#[tokio::test]
async fn many_skus_are_one_cached_read_that_follows_its_items() {
    let (shop, path) = (open().await, "/v1/items?sku=A&sku=B%2F3+x&sku=C");
    let quantities = async || {
        shop.frontend.caught_up().await;
        let page = value(&shop.frontend.get(path).await.body);
        page["items"].as_array().unwrap().iter().map(|item| item["quantity"].as_u64().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(quantities().await, [100, 5]);
    eventually("a hit in any order", async || shop.frontend.get("/v1/items?sku=C&sku=A&sku=B%2F3+x").await.is_hit())
        .await;
    shop.expect("POST /v1/orders", lines(&[(B, 2)]), 201, NONE).await;
    assert_eq!(quantities().await, [100, 3]);

    let set_sku = |item, sku: &str| {
        let (mut patch, mut profile) = (ItemPatch::new(item), ProfilePatch::default());
        profile.sku = Some(Some(sku.into()));
        patch.profile = Some(profile.into());
        assert!(shop.frontend.catalog.write(Action::ChangeItem(patch)).outcome.took_effect());
    };
    set_sku(1, "Z");
    assert_eq!(quantities().await, [3]);
    set_sku(1, "C");
    assert_eq!(quantities().await, [100, 3]);
    shop.expect(&format!("DELETE {PATH_OF_B}"), NONE, 204, NONE).await;
    assert_eq!(quantities().await, [100]);

    let many = |count: usize| {
        format!("GET /v1/items?{}", (0..count).map(|n| format!("sku={n}")).collect::<Vec<_>>().join("&"))
    };
    shop.expect(&many(200), NONE, 200, json!({"items": []})).await;
    shop.expect(&many(201), NONE, 400, NONE).await;
}

#[tokio::test]
async fn attributes_can_be_left_out_and_the_cache_keeps_both_forms_apart() {
    let shop = open().await;
    for path in ["/v1/items?sku=A", "/v1/items?sku=A&sku=Z", "/v1/items?limit=1", "/v1/items:changes?limit=1"] {
        for (rest, has_them) in [("", true), ("&attributes=false", false)].repeat(2) {
            let page = shop.expect(&format!("GET {path}{rest}"), NONE, 200, NONE).await;
            assert_eq!(page.body.contains("Long"), has_them, "{path}{rest}");
        }
    }
}

#[tokio::test]
async fn a_path_can_name_a_sku_and_a_retry_keeps_its_item() {
    let shop = open().await;
    shop.expect(&format!("GET {PATH_OF_B}"), NONE, 200, json!({"item_number": 3})).await;
    shop.expect(&format!("PUT {PATH_OF_B}/stock"), json!({"on_hand": 7, "if_on_hand": 5}), 200, json!({"on_hand": 7}))
        .await;
    shop.expect(&format!("GET {PATH_OF_B}/stock"), NONE, 200, json!({"available": 7})).await;
    shop.expect(&format!("GET {PATH_OF_B}/waiting-list"), NONE, 200, NONE).await;
    for request in ["GET /v1/items/sku:Z", "DELETE /v1/items/sku:Z", "GET /v1/items/sku:Z/stock"] {
        shop.expect(request, NONE, 404, json!({"type": "/problems/no-such-item", "sku": "Z"})).await;
    }
    let add = async || {
        shop.expect("PATCH /v1/items/sku:A k", json!({"add_quantity": 1}), 200, json!({"item_number": 1})).await
    };
    assert_eq!(add().await.header("idempotent-replayed"), "");
    // The replica resolves the SKU, so a stale cache cannot misdirect a write.
    cut_stream(&shop).await;
    shop.change(1, json!({"sku": "old"})).await;
    shop.change(3, json!({"sku": "A"})).await;
    assert_eq!(add().await.header("idempotent-replayed"), "true");
    shop.expect("PATCH /v1/items/sku:A", json!({"add_quantity": 1}), 200, json!({"item_number": 3, "quantity": 8}))
        .await;
    shop.expect("GET /v1/items/1", NONE, 200, json!({"quantity": 101})).await;
}

#[tokio::test]
async fn a_delivery_adds_to_all_its_items_once_or_to_none() {
    let shop = open().await;
    let delivery = |of_b: i64| json!({"counts": [{"sku": "A", "add_quantity": 12}, {"sku": B, "add_quantity": of_b}]});
    shop.expect("POST /v1/holds", lines(&[(B, 2)]), 201, NONE).await;
    let short = json!({"type": "/problems/below-zero", "sku": B, "left": 3});
    shop.expect("POST /v1/stock:batch", delivery(-4), 409, short).await;
    for _ in 0..2 {
        shop.expect("POST /v1/stock:batch d", delivery(-3), 200, json!({"changed": 2})).await;
    }
    shop.expect("GET /v1/items/1/stock", NONE, 200, json!({"on_hand": 112})).await;
    shop.expect("GET /v1/items/3/stock", NONE, 200, json!({"available": 0, "held": 2})).await;
    let both = json!({"counts": [{"sku": "A", "add_quantity": 1, "on_hand": 1}]});
    shop.expect("POST /v1/stock:batch", both, 400, NONE).await;
    let unknown =
        json!({"counts": [{"sku": "X", "add_quantity": 1}, {"sku": "A", "on_hand": 1}, {"sku": "Y", "on_hand": 1}]});
    shop.expect("POST /v1/stock:batch", unknown, 404, json!({"skus": ["X", "Y"]})).await;
}

#[tokio::test]
async fn a_refusal_names_every_short_line_also_when_it_is_repeated() {
    let shop = open().await;
    let short = json!({"item_number": 1, "sku": "A", "lines": [
        {"item_number": 1, "sku": "A", "wanted": 101, "left": 100}, {"item_number": 3, "sku": B, "wanted": 6, "left": 5},
    ]});
    let wanted = lines(&[(B, 6), ("A", 101)]);
    shop.expect("POST /v1/holds", wanted.clone(), 409, short.clone()).await;
    let batch = shop.expect("POST /v1/orders:batch", json!({"orders": [wanted]}), 200, NONE).await;
    assert_eq!(value(&batch.body)["orders"][0]["problem"]["lines"], short["lines"]);
    shop.expect("POST /v1/orders k", wanted.clone(), 409, short.clone()).await;
    shop.change(3, json!({"add_quantity": 9})).await;
    assert_eq!(
        shop.expect("POST /v1/orders k", wanted.clone(), 409, short).await.header("idempotent-replayed"),
        "true"
    );
    let one = json!({"lines": [{"item_number": 1, "sku": "A", "wanted": 101, "left": 100}]});
    shop.expect("POST /v1/orders", wanted, 409, one).await;
    shop.expect("POST /v1/orders", lines(&[("X", 1), ("A", 1), ("Y", 1)]), 404, json!({"skus": ["X", "Y"]})).await;
    shop.change(1, json!({"on_sale": false})).await;
    let by_number = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    shop.expect("POST /v1/orders", by_number, 409, json!({"type": "/problems/not-on-sale", "sku": "A"})).await;
}

#[tokio::test]
async fn a_price_and_a_reference_reach_the_order_the_journal_and_the_sales() {
    let shop = open().await;
    let coupon = json!({"lines": [{"sku": "A", "quantity": 2, "unit_cost": 20}, {"item_number": 3, "quantity": 1}]});
    let order = with(coupon.clone(), "reference", "SO 1");
    shop.expect("POST /v1/holds h", with(order.clone(), "customer", "ada"), 201, json!({"reference": "SO 1"})).await;
    shop.change(1, json!({"cost": 60})).await;
    let bought = shop.expect("POST /v1/holds/h/order", NONE, 201, json!({"total": 90, "reference": "SO 1"})).await;
    let line = |at: usize| ["unit_cost", "list_cost"].map(|name| value(&bought.body)["lines"][at][name].as_u64());
    assert_eq!([line(0), line(1)], [[Some(20), Some(50)], [Some(50), None]]);
    shop.expect("POST /v1/orders o", with(coupon, "reference", "SO 2"), 201, json!({"total": 90})).await;
    shop.expect("POST /v1/orders o", order, 422, json!({"type": "/problems/key-reused"})).await;
    shop.expect("POST /v1/orders/h/returns", lines(&[("A", 1)]), 200, NONE).await;
    shop.expect("POST /v1/customers:erase", json!({"customer": "ada"}), 200, NONE).await;

    let found = value(&shop.expect("GET /v1/orders?reference=SO+1", NONE, 200, NONE).await.body)["orders"].take();
    assert_eq!((found.as_array().unwrap().len(), &found[0]["lines"][0]["list_cost"]), (1, &json!(50)));
    let journal = value(&shop.expect("GET /v1/journal?kind=order,return", NONE, 200, NONE).await.body);
    let references: Vec<_> =
        journal["entries"].as_array().unwrap().iter().map(|entry| entry["reference"].clone()).collect();
    assert_eq!(references, ["SO 1", "SO 2", "SO 1"]);
    let sales = value(&shop.expect("GET /v1/sales?from=1970-01-01&to=1970-01-02", NONE, 200, NONE).await.body);
    assert_eq!(["sold", "returned"].map(|name| sales["total"][name]["amount"].clone()), [180, 20]);

    let two_prices = json!({"lines": [{"sku": "A", "quantity": 1, "unit_cost": 1}, {"item_number": 1, "quantity": 1}]});
    shop.expect("POST /v1/orders", two_prices, 201, json!({"total": 61})).await;
}

#[tokio::test]
async fn a_repeated_row_with_a_sku_is_told_about_existing() {
    let row = json!({"items": [{"sku": "A", "title": "a", "topic": "x", "cost": 1, "quantity": 1}]});
    let refused = open().await.expect("POST /v1/items:batch", row, 409, json!({"sku": "A"})).await;
    assert!(refused.body.contains("existing") && !refused.body.contains("another number"), "{}", refused.body);
}

#[tokio::test]
async fn a_generated_client_works_with_its_defaults() {
    let shop = open().await;
    for (path, _, operation) in shop.operations().into_iter().filter(|(_, method, _)| method == "GET") {
        let parameters =
            operation["parameters"].as_array().into_iter().flatten().map(|one| shop.document.resolved(one));
        let defaults = parameters.filter(|one| one["in"] == "query").filter_map(|one| {
            Some(format!("{}={}", one["name"].as_str()?, one["schema"].get("default")?.to_string().replace('"', "")))
        });
        let query = defaults.collect::<Vec<_>>().join("&");
        assert!(!query.contains("limit"), "{path}: it would cut lists of numbers and SKUs");
        let request = shop.frontend.request(reqwest::Method::GET, &format!("{}?{query}", shop.example(path)));
        assert_ne!(request.send().await.unwrap().status(), 400, "{path}?{query}");
    }
    let kind = shop.document.resolved(&shop.document.schema("JournalEntry")["properties"]["kind"]);
    assert!(kind["enum"].is_null() && kind["x-extensible-enum"].is_array(), "{kind}");
}

#[tokio::test]
async fn each_type_of_problem_describes_itself() {
    let shop = Described::open("").await;
    for Refusal { code, status, .. } in Refusal::all() {
        let path = format!("/problems/{code}");
        shop.expect(&format!("GET {path}"), NONE, 200, json!({"type": path, "status": status})).await;
    }
    shop.expect("GET /problems/none", NONE, 404, NONE).await;
}

#[tokio::test]
async fn a_subscription_is_checked_and_shows_its_secret_once() {
    let shop = open().await;
    let new = |url: &str, types: Value| json!({"url": url, "types": types});
    let (url, add) = ("https://erp.example/hook", "POST /v1/webhooks");
    let refused = shop
        .expect(add, new("http://erp.example:81/", json!(["*"])), 422, json!({"type": "/problems/address-not-allowed"}))
        .await;
    assert!(refused.body.contains("erp.example:81"), "{}", refused.body);
    for types in [json!([]), json!(["order"]), json!(["item.changed", "order.*"])] {
        shop.expect(add, new(url, types), 422, json!({"type": "/problems/invalid"})).await;
    }
    shop.expect(add, with(new(url, json!(["item.changed"])), "after", "c00000009-1"), 410, NONE).await;

    let first = shop.expect("POST /v1/webhooks k", new(url, json!(["*"])), 201, json!({"state": "active"})).await;
    shop.expect("POST /v1/orders", lines(&[("A", 1)]), 201, NONE).await;
    assert_eq!(shop.expect("POST /v1/webhooks k", new(url, json!(["*"])), 201, NONE).await.body, first.body);
    assert!(
        first.body.contains("whsec_")
            && !shop.expect("GET /v1/webhooks", NONE, 200, NONE).await.body.contains("whsec_")
    );
    shop.expect("PATCH /v1/webhooks/k", json!({"types": ["item.changed"]}), 422, NONE).await;
    shop.expect("PATCH /v1/webhooks/k", json!({"url": "https://a:b@erp.example/"}), 422, NONE).await;
    for _ in 1..32 {
        shop.expect(add, new(url, json!(["*"])), 201, NONE).await;
    }
    shop.expect(add, new(url, json!(["*"])), 409, json!({"type": "/problems/too-many-webhooks"})).await;
}
