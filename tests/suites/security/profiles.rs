//! Who may list and read items that are not on sale, and the audit lines of SKUs, attributes and the shop's settings.

use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::{
    audit::line,
    stranger::{client, status, token},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn items_off_sale_are_listed_only_with_read_and_changes_are_audited() {
    let cluster = TestCluster::start("profile-rights", Options::single().secure()).await;
    let (http, office) = (client(&cluster), token(&cluster, "office", &["--can", "read,edit"]).await);
    let window = token(&cluster, "window", &["--can", "browse"]).await;
    let shop = json!({"name": null, "currency": "EUR"});
    let count = json!({"counts": [{"sku": "A", "on_hand": 7, "if_on_hand": 100}]});
    for (method, path, body, change) in [
        (
            "PATCH",
            "/v1/items/1",
            json!({"sku": "A", "barcode": null, "on_sale": false, "attributes": {"vendor": "Ada"}}),
            json!({"item_number": 1, "sku": "A", "barcode": null, "on_sale": false, "attributes": ["vendor"]}),
        ),
        (
            "POST",
            "/v1/items:batch",
            json!({"items": [{"sku": "B", "title": "T"}]}),
            json!({"imported": [{"sku": "B"}]}),
        ),
        ("POST", "/v1/stock:batch", count, json!({"counts": [{"sku": "A", "on_hand": 7}]})),
        ("PATCH", "/v1/shop", shop.clone(), shop),
        (
            "PATCH",
            "/v1/shop",
            json!({"erase_after_days": 30, "confirm_erasure": true}),
            json!({"erase_after_days": 30}),
        ),
        ("POST", "/v1/customers:erase", json!({"customer": "ada"}), json!({"erased": 0})),
    ] {
        for (token, expected) in [(&window, 403), (&office, 200)] {
            let request = http.request(method.parse().unwrap(), cluster.front() + path).bearer_auth(token);
            assert_eq!(status(request.json(&body)).await, expected, "{path}");
        }
        line(&cluster, "frontend-1.audit", json!({"who": "office", "change": change, "done": true})).await;
    }
    assert_eq!(status(http.get(cluster.front() + "/v1/shop").bearer_auth(&window)).await, 200);
    for node in ["frontend-1", "catalog-1"] {
        let list = |query: &str, token| status(http.get(cluster.url(node) + "/v1/items?" + query).bearer_auth(token));
        for query in ["on_sale=any", "on_sale=false", "sku=A&on%5Fsale=%61ny"] {
            // The first read fills the cache.
            assert_eq!([list(query, &office).await, list(query, &window).await], [200, 403], "{query} at {node}");
        }
        assert_eq!(list("on_sale=true&on_sale=any", &window).await, 403);
        assert_eq!(list("on_sale=true&sku=A", &window).await, 200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_see_only_what_a_basket_needs_of_an_item_off_sale() {
    let cluster = TestCluster::start("draft-rights", Options::single().secure()).await;
    let http = client(&cluster);
    let office = token(&cluster, "office", &["--can", "read,edit"]).await;
    let stockroom = token(&cluster, "stockroom", &["--can", "browse,stock"]).await;
    let window = token(&cluster, "window", &["--can", "browse,buy"]).await;
    let draft = json!({
        "item_number": 8, "title": "Mug", "topic": "Cups", "cost": 5, "quantity": 3, "sku": "A", "on_sale": false,
        "options": {"Size": "L"}, "barcode": "hidden", "product": "hidden", "source_id": "hidden",
        "attributes": {"note": "hidden"}, "opens_at": "2099-12-01T09:00:00Z", "per_customer": 2,
    });
    assert_eq!(status(http.post(cluster.front() + "/v1/items").bearer_auth(&office).json(&draft)).await, 201);
    for (node, path, secret) in [
        ("frontend-1", "8", "hidden"),
        ("frontend-1", "sku:A", "hidden"),
        ("frontend-1", "8/stock", "per_customer"),
        ("frontend-1", "sku:A/stock", "per_customer"),
        ("frontend-1", "8/waiting-list", "2099-"),
        ("frontend-1", "sku:A/waiting-list", "2099-"),
        ("catalog-1", "8", "hidden"),
        ("catalog-1", "8/waiting-list", "2099-"),
    ] {
        let get = || http.get(format!("{}/v1/items/{path}", cluster.url(node)));
        // Staff and customers take turns, so each reads from a cache that the other has used.
        for (staff, customer) in [(&office, Some(&window)), (&stockroom, None)] {
            let full = get().bearer_auth(staff).send().await.unwrap();
            let tag = full.headers().get("etag").cloned();
            assert!(full.text().await.unwrap().contains(secret), "{path} at {node}");

            let request = customer.iter().fold(get(), |request, token| request.bearer_auth(token));
            let request = tag.iter().fold(request, |request, tag| request.header("if-none-match", tag));
            let reduced = request.send().await.unwrap();
            assert_eq!(reduced.status(), 200, "{path} at {node}");
            assert_eq!(reduced.headers()["cache-control"], "no-store", "{path} at {node}");
            assert!(!reduced.text().await.unwrap().contains(secret), "{path} at {node}");
        }
    }
    let read = || async { http.get(cluster.front() + "/v1/items/8").send().await.unwrap().json::<Value>().await };
    let item = read().await.unwrap();
    let basket = json!({
        "item_number": 8, "title": "Mug", "topic": "Cups", "cost": 5, "quantity": 3, "sku": "A", "on_sale": false,
        "options": {"Size": "L"}, "revision": item["revision"],
    });
    assert_eq!(item, basket);
    cluster.ctl(&["change", "8", "--on-sale", "yes"]).await;
    assert_eq!(read().await.unwrap()["attributes"], draft["attributes"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_right_edit_goes_ahead_of_a_list() {
    let cluster = TestCluster::start("ahead-rights", Options::single().secure()).await;
    let (http, office) = (client(&cluster), token(&cluster, "office", &["--can", "read,buy,edit"]).await);
    let till = token(&cluster, "till", &["--can", "read,buy"]).await;
    cluster.ctl(&["change", "1", "--on-sale", "no"]).await;
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    for node in ["frontend-1", "order-1"] {
        let post = |path: &str, token| status(http.post(cluster.url(node) + path).bearer_auth(token).json(&order));
        for path in ["/v1/orders?ahead=true", "/v1/orders?%61head=tru%65"] {
            assert_eq!([post(path, &till).await, post(path, &office).await], [403, 201], "{path} at {node}");
        }
        assert_eq!(post("/v1/orders", &office).await, 409);
        let place = format!("{}/v1/holds/{}/order?ahead=true", cluster.url(node), uuid::Uuid::new_v4());
        assert_eq!(status(http.post(place).bearer_auth(&till)).await, 403);
    }
}
