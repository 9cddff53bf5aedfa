//! Lines that name a SKU, and lookups by SKU in the cache.

use catalog_model::v2::{Action, ItemPatch, ProfilePatch};
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    fake_catalog::eventually,
    shop::NONE,
};

const LOOKUP: &str = "/v1/items?sku=A";

fn units(quantity: u64) -> Value {
    json!({"lines": [{"sku": "A", "quantity": quantity}]})
}

/// Moves the SKU from item 1 to item 3, without this front end.
fn move_elsewhere(shop: &Described) {
    for (item, sku) in [(1, None), (3, Some("A".into()))] {
        let (mut patch, mut profile) = (ItemPatch::new(item), ProfilePatch::default());
        profile.sku = Some(sku);
        patch.profile = Some(profile.into());
        assert!(shop.frontend.catalog.write(Action::ChangeItem(patch)).outcome.took_effect());
    }
}

/// A shop whose item 1 has the SKU, with that lookup in the cache.
async fn open() -> Described {
    let shop = Described::open("freshness_ms = 60000").await;
    assert!(shop.listed("sku=A").await.is_empty());
    shop.change(1, json!({"sku": "A", "attributes": {"revision": "1"}})).await;
    assert_eq!(shop.listed("sku=A").await, [1]);
    eventually("a hit", async || shop.frontend.get(LOOKUP).await.is_hit()).await;
    shop
}

pub async fn cut_stream(shop: &Described) {
    shop.frontend.catalog.with(|state| state.stream = false);
    eventually("the stream is cut", async || !shop.frontend.front.state().stream().live).await;
}

#[tokio::test]
async fn an_order_keeps_its_item_and_its_sku_after_the_sku_has_moved() {
    let shop = open().await;
    let lines = json!({"lines": [{"item_number": 1, "title": "Book 1", "quantity": 2, "unit_cost": 50, "sku": "A"}]});
    let first = shop.expect("POST /v1/orders o", units(2), 201, lines.clone()).await;
    shop.expect("POST /v1/holds h", units(2), 201, lines.clone()).await;
    move_elsewhere(&shop);
    assert_eq!(shop.expect("POST /v1/orders o", units(2), 201, NONE).await.body, first.body);
    shop.expect("POST /v1/holds/h/order", NONE, 201, lines.clone()).await;
    shop.expect("GET /v1/orders/o", NONE, 200, lines).await;
    shop.expect("POST /v1/orders/o/returns", units(1), 200, json!({"returned": [{"item_number": 1, "quantity": 1}]}))
        .await;
    shop.expect("GET /v1/items/1", NONE, 200, json!({"quantity": 97})).await;
    shop.expect("POST /v1/orders", units(6), 409, json!({"item_number": 3, "left": 5})).await;
}

#[tokio::test]
async fn a_sku_is_unique_until_its_item_is_withdrawn() {
    let (shop, new) = (open().await, json!({"sku": "A", "title": "T", "topic": "t", "cost": 1, "quantity": 1}));
    let taken = json!({"type": "/problems/sku-taken", "item_number": 1, "index": null});
    shop.expect("POST /v1/items", new.clone(), 409, taken.clone()).await;
    shop.expect("PATCH /v1/items/3", json!({"sku": "A"}), 409, taken).await;
    shop.expect("DELETE /v1/items/1", NONE, 204, NONE).await;
    assert!(shop.listed("sku=A").await.is_empty());
    shop.expect("POST /v1/orders", units(1), 404, json!({"type": "/problems/no-such-item", "sku": "A"})).await;
    shop.expect("POST /v1/items", new, 201, json!({"sku": "A"})).await;
    assert_eq!(shop.listed("sku=A").await, [4]);
}

#[tokio::test]
async fn a_line_has_either_a_number_or_a_sku() {
    let shop = open().await;
    for (request, list, amount) in [
        ("POST /v1/orders", "lines", "quantity"),
        ("POST /v1/orders/o/returns", "lines", "quantity"),
        ("POST /v1/stock:batch", "counts", "on_hand"),
    ] {
        for (mut line, status) in
            [(json!({}), 400), (json!({"item_number": 1, "sku": "A"}), 400), (json!({"sku": ""}), 422)]
        {
            line[amount] = 1.into();
            shop.expect(request, json!({list: [line]}), status, NONE).await;
        }
    }
}

#[tokio::test]
async fn a_lookup_stays_cached_while_other_items_sell() {
    let shop = open().await;
    shop.frontend.get("/buy/3").await;
    shop.frontend.caught_up().await;
    let cached = shop.frontend.get(LOOKUP).await;
    assert!(cached.is_hit(), "{cached:?}");
    assert_eq!(cached.body, shop.frontend.get("/v1/items?numbers=1").await.body, "with the current revision");
    move_elsewhere(&shop);
    shop.frontend.caught_up().await;
    assert_eq!(shop.listed("sku=A").await, [3]);
}

#[tokio::test]
async fn no_read_is_older_than_a_write_by_sku_even_without_the_stream() {
    for (request, body, status, quantity) in [
        ("POST /v1/orders", units(1), 201, 4),
        ("POST /v1/orders", units(9), 409, 5),
        ("POST /v1/orders:batch", json!({"orders": [units(1)]}), 200, 4),
        ("POST /v1/holds", units(1), 201, 4),
        ("PATCH /v1/items/3", json!({"add_quantity": 1}), 200, 6),
        ("POST /v1/stock:batch", json!({"counts": [{"sku": "A", "on_hand": 7, "if_on_hand": 5}]}), 200, 7),
        ("POST /v1/items:batch", json!({"items": [{"sku": "A", "cost": 1}], "existing": "update"}), 200, 5),
    ] {
        // One shop for each path, because the first miss switches the whole cache off.
        for (path, pointer) in [(LOOKUP, "/items/0"), ("/v1/items/3", "")] {
            let shop = open().await;
            shop.frontend.get(path).await;
            cut_stream(&shop).await;
            move_elsewhere(&shop);
            assert!(shop.frontend.get(path).await.is_hit());
            shop.expect(request, body.clone(), status, NONE).await;
            let read = value(&shop.frontend.get(path).await.body);
            let item = read.pointer(pointer).unwrap();
            assert!(item["sku"] == "A" && item["quantity"] == quantity, "{path} after {request}: {item}");
        }
    }
}
