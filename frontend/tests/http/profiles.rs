//! Identifiers, attributes and switches of items, and the shop's settings. Each response must match the OpenAPI
//! document.

use catalog_model::v2::Data;
use frontend::cache::{entries::CacheKey, response::view_of};
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    shop::NONE,
};

const BATCH: &str = "POST /v1/items:batch";

impl Described {
    /// The numbers of the items that a query lists.
    pub async fn listed(&self, query: &str) -> Vec<u64> {
        let page = value(&self.expect(&format!("GET /v1/items?{query}"), NONE, 200, NONE).await.body);
        page["items"].as_array().unwrap().iter().map(|item| item["item_number"].as_u64().unwrap()).collect()
    }

    pub async fn change(&self, item: u64, change: Value) {
        self.expect(&format!("PATCH /v1/items/{item}"), change, 200, NONE).await;
    }
}

#[tokio::test]
async fn members_are_set_merged_and_removed_and_the_compatible_surface_keeps_its_bytes() {
    let shop = Described::open("").await;
    let compatible = async || {
        let paths = ["/list", "/lookup/1", "/get_quantity/1", "/search/Distributed_systems"];
        futures::future::join_all(paths.map(async |path| shop.frontend.get(path).await.body)).await
    };
    let before = compatible().await;
    let members = concat!(
        r#""sku":"A/1 b","barcode":"007","product":"shirt","source_id":"9","options":{"Size":"M","Colour":"Red"},"#,
        r#""attributes":{"a":"1","b":"2"},"tracked":false}"#
    );
    let changed = shop.frontend.json(reqwest::Method::PATCH, "/v1/items/1", &format!("{{{members}")).await;
    assert!(changed.body.ends_with(members), "{changed:?}");
    assert_eq!(shop.expect("GET /v1/items/1", NONE, 200, NONE).await.body, changed.body);
    assert_eq!(compatible().await, before);

    let change = json!({"attributes": {"a": null, "c": "3"}, "options": {"Size": "L"}, "barcode": null});
    let merged = json!({"attributes": {"b": "2", "c": "3"}, "options": {"Size": "L"}, "barcode": null, "sku": "A/1 b"});
    shop.expect("PATCH /v1/items/1", change, 200, merged).await;
    let count = json!({"on_hand": 100, "if_on_hand": 100, "tracked": true});
    shop.expect("PUT /v1/items/1/stock", count, 200, NONE).await;
    let none = json!({"sku": null, "product": null, "source_id": null, "options": null, "attributes": null});
    shop.change(1, none).await;
    assert_eq!(value(&shop.frontend.get("/v1/items/1").await.body).as_object().unwrap().len(), 6);
}

#[tokio::test]
async fn texts_beyond_their_limits_are_refused_by_name() {
    let shop = Described::open("").await;
    shop.change(1, json!({"sku": "x".repeat(255), "attributes": {"a": "x".repeat(4095)}})).await;
    for (name, wrong) in [
        ("sku", json!("ä".repeat(128))),
        ("barcode", json!("")),
        ("options", json!({"": "M"})),
        ("attributes", json!({"a": "x".repeat(4096)})),
        ("attributes", json!({"with the others": ""})),
        ("attributes", json!({"x".repeat(4097): null})),
    ] {
        let refused = shop.expect("PATCH /v1/items/1", json!({name: wrong}), 422, NONE).await;
        assert!(refused.body.contains(name), "{refused:?}");
    }
    shop.expect("PATCH /v1/items/1", json!({"attributes": {}}), 400, NONE).await;
    shop.expect("PATCH /v1/items/1", json!({"barcode": 7}), 400, NONE).await;
}

#[tokio::test]
async fn one_list_has_the_variants_of_several_products() {
    let shop = Described::open("").await;
    shop.change(1, json!({"sku": "A", "product": "shirt", "cost": 1})).await;
    shop.change(3, json!({"sku": "B", "product": "coat, long", "cost": 2})).await;
    let both = "product=shirt&product=coat%2C+long&product=unknown&product=shirt";
    for (more, expected) in [
        ("", &[1, 3][..]),
        ("&after=1", &[3]),
        ("&sort=-cost", &[3, 1]),
        ("&numbers=3", &[3]),
        ("&sku=A", &[1]),
        ("&q=book+3&match=fuzzy&sort=relevance", &[3]),
    ] {
        assert_eq!(shop.listed(&format!("{both}{more}")).await, expected, "{more}");
    }
    shop.change(1, json!({"product": "hat"})).await;
    assert_eq!(shop.listed(both).await, [3]);
    shop.expect(&format!("GET /v1/items:summary?{both}"), NONE, 200, json!({"total": 1})).await;
    for wrong in ["product=a&product=".to_owned(), ["product=a"; 201].join("&")] {
        assert_eq!(shop.frontend.get(&format!("/v1/items?{wrong}")).await.status, 400);
    }
}

#[tokio::test]
async fn a_barcode_is_found_in_another_spelling_until_an_item_has_it_exactly() {
    let shop = Described::open("").await;
    shop.change(1, json!({"sku": "A", "barcode": "978-3-16-148410-0"})).await;
    let queries = ["barcode=9783161484100", "barcode=9783161484100&sku=A&sku=B", "barcode=9783161484100&location=main"];
    for query in queries {
        assert_eq!(shop.listed(query).await, [1], "{query}");
    }
    shop.change(3, json!({"barcode": "9783161484100"})).await;
    assert_eq!([shop.listed(queries[0]).await, shop.listed(queries[1]).await], [vec![3], vec![]]);
    for (code, is_valid) in [("04006381333931", true), ("4006381333932", false)] {
        let page = json!({"items": [], "is_product_number": is_valid});
        shop.expect(&format!("GET /v1/items?barcode={code}"), NONE, 200, page).await;
    }
}

#[tokio::test]
async fn lists_filter_by_identifiers_and_leave_out_what_is_not_on_sale() {
    let shop = Described::open("").await;
    shop.change(1, json!({"sku": "A/1 +", "barcode": "007", "product": "shirt"})).await;
    shop.change(3, json!({"sku": "B", "barcode": "007", "product": "shirt"})).await;
    assert_eq!(shop.listed("sku=A%2F1+%2B").await, [1]);
    for query in ["sku=b", "barcode=7", "product=coat", "numbers=2", "sku=B&after=3", "sku=B&topic=x", "on_sale=false"]
    {
        assert!(shop.listed(query).await.is_empty(), "{query}");
    }
    for (on_sale, expected) in [(true, &[1, 3][..]), (false, &[1])] {
        shop.change(3, json!({"on_sale": on_sale})).await;
        for query in ["limit=9", "q=book", "barcode=007", "product=shirt", "numbers=3,1,3,99"] {
            assert_eq!(shop.listed(query).await, expected, "{query}");
        }
        for path in ["/list", "/search/y", "/v1/items?topic=y", "/v1/items?sku=B"] {
            assert_eq!(shop.frontend.get(path).await.body.contains("Book 3"), on_sale, "{path}");
        }
    }
    assert_eq!(shop.listed("on_sale=any").await, [1, 3]);
    assert_eq!([shop.listed("on_sale=false").await, shop.listed("sku=B&on_sale=any").await], [[3], [3]]);
    shop.expect("GET /v1/items/3", NONE, 200, json!({"on_sale": false})).await;
    for request in ["POST /v1/orders", "POST /v1/holds"] {
        let refusal = json!({"type": "/problems/not-on-sale", "item_number": 3});
        shop.expect(request, json!({"lines": [{"sku": "B", "quantity": 1}]}), 409, refusal).await;
    }
    assert_eq!(shop.frontend.get("/buy/3").await.body, r#""Item is unavailable.""#);
    for query in ["sku=", "sku=B&sku=", "barcode=7&barcode=7", "numbers=", "numbers=1,,2", "numbers=0", "on_sale=all"] {
        shop.expect(&format!("GET /v1/items?{query}"), NONE, 400, NONE).await;
    }
}

#[tokio::test]
async fn an_untracked_item_never_runs_out_and_is_tracked_again_only_if_its_holds_fit() {
    let (shop, nine) = (Described::open("").await, json!({"lines": [{"item_number": 3, "quantity": 9}]}));
    shop.change(3, json!({"tracked": false})).await;
    shop.expect("POST /v1/orders o", nine.clone(), 201, NONE).await;
    shop.expect("POST /v1/orders/o/returns", NONE, 200, NONE).await;
    shop.expect("POST /v1/holds", nine, 201, NONE).await;
    shop.expect("GET /v1/items/3", NONE, 200, json!({"quantity": 5})).await;
    let refusal = json!({"type": "/problems/below-held", "on_hand": 5, "held": 9});
    let count = |on_hand: u64| json!({"on_hand": on_hand, "if_on_hand": 5, "tracked": true});
    shop.expect("PUT /v1/items/3/stock", count(5), 409, refusal).await;
    shop.expect("PUT /v1/items/3/stock", count(10), 200, NONE).await;
    shop.expect("GET /v1/items/3", NONE, 200, json!({"quantity": 1, "tracked": null})).await;
}

#[tokio::test]
async fn rows_are_matched_by_their_keys_and_change_only_what_they_have() {
    let (shop, update) = (Described::open("").await, |rows: Value| json!({"items": rows, "existing": "update"}));
    let rows = json!([{"source_id": "s", "sku": "A", "title": "Shirt", "cost": 5}, {"sku": "B", "title": "Coat"}]);
    shop.expect(BATCH, update(rows.clone()), 200, json!({"added": 2})).await;
    shop.expect(BATCH, update(rows.clone()), 200, json!({"kept": 2})).await;
    shop.expect(BATCH, json!({"items": rows}), 409, json!({"count": 2})).await;
    shop.expect("GET /v1/items/5", NONE, 200, json!({"topic": "Other", "quantity": 0, "on_sale": false})).await;
    shop.expect(BATCH, update(json!([{"source_id": "s", "sku": "C"}])), 200, json!({"updated": 1})).await;
    for (row, status, code) in [
        (json!({"item_number": 1, "sku": "B"}), 409, "sku-taken"),
        (json!({"item_number": 1, "source_id": "s"}), 409, "source-id-taken"),
        (json!({"source_id": "s", "cost": 1}), 422, "invalid"),
        (json!({"sku": "unknown", "cost": 1}), 404, "no-such-item"),
        (json!({"title": "No key"}), 400, "bad-request"),
    ] {
        let refusal = json!({"type": format!("/problems/{code}"), "index": 1});
        shop.expect(BATCH, update(json!([{"sku": "C", "cost": 99}, row])), status, refusal).await;
    }
    shop.expect("GET /v1/items/4", NONE, 200, json!({"sku": "C", "title": "Shirt", "cost": 5})).await;
}

#[tokio::test]
async fn the_shop_has_a_name_and_a_currency_and_no_cost_is_converted() {
    let (shop, change) = (Described::open("").await, "PATCH /v1/shop");
    assert_eq!(shop.frontend.get("/v1/shop").await.body, "{}");
    shop.expect(change, json!({"name": "Ada's"}), 200, NONE).await;
    shop.expect(change, json!({"currency": "eur"}), 200, json!({"currency": "EUR"})).await;
    for (code, decimals) in [("eur", 2), ("JPY", 0), ("KWD", 3)] {
        let settings = json!({"name": "Ada's", "currency": code.to_uppercase(), "decimals": decimals});
        shop.expect(change, json!({"currency": code, "keep_prices": true}), 200, settings.clone()).await;
        shop.expect("GET /v1/shop", NONE, 200, settings).await;
    }
    shop.expect("GET /v1/items/1", NONE, 200, json!({"cost": 50})).await;
    for (wrong, status) in [(json!({"currency": "ABC"}), 422), (json!({"name": ""}), 422), (json!({}), 400)] {
        shop.expect(change, wrong, status, NONE).await;
    }
    assert_eq!(
        shop.expect(change, json!({"name": null, "currency": null, "keep_prices": true}), 200, NONE).await.body,
        r#"{"former_currencies":{"EUR":2,"JPY":0,"KWD":3}}"#
    );
}

#[tokio::test]
async fn a_compatible_list_fetches_no_profiles() {
    let shop = Described::open("").await;
    shop.change(1, json!({"sku": "A"})).await;
    let data = shop.frontend.catalog.with(|state| state.store.read(&view_of(&CacheKey::List)));
    assert!(matches!(data, Data::Items { items, .. } if items[0].profile.is_none()));
}
