//! Owed and promised units and channels' orders during an upgrade, and at a front end that was forgotten.

use reqwest::Method;
use serde_json::{Value, json};
use tests::{
    Answer, Options, Request,
    release::{binaries_of_1_2_0, binaries_of_1_3_0},
    shop::Shop,
};

use super::{finish, send, start_from, start_old};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn facts_wait_for_the_end_of_an_upgrade_from_1_2_0() {
    let options = Options::single().frontends(2);
    let Some((cluster, _, new, _)) = start_old(binaries_of_1_2_0(), "upgrade-channels", options).await else { return };
    let write = async |node: &str, key: &str, route: &str, body: &Value| {
        let (method, path) = route.split_once(' ').expect("a method");
        let request = Request::new(method.parse().expect("a method"), cluster.url(node) + path);
        send(&request.header("content-type", "application/json").header("idempotency-key", key).body(body.to_string()))
            .await
    };
    let line = |quantity: u64| json!([{"item_number": 101, "quantity": quantity}]);
    write("frontend-1", "shop", "PATCH /v1/shop", &json!({"shipments": true})).await.expect(200);
    write("frontend-1", "count", "PUT /v1/items/101/stock", &json!({"on_shelf": 3})).await.expect(200);
    write("frontend-1", "ada", "POST /v1/orders", &json!({"lines": line(2)})).await.expect(201);
    let facts = [
        ("PUT /v1/items/101/stock", json!({"on_shelf": 1, "accept_shortage": true})),
        ("PATCH /v1/items/101", json!({"add_quantity": 2, "promised": true})),
        ("PUT /v1/channels/etsy/orders/1042", json!({"version": 1, "lines": line(4)})),
        ("PUT /v1/channels/etsy/orders/1043", json!({"version": 1, "lines": [{"sku": "UNKNOWN", "quantity": 1}]})),
    ];
    let shop = Shop::new(&cluster);
    let read = async |node, path: &str| shop.get_at(node, path).await.expect(200).json();
    let stock = async |node| read(node, "/v1/items/101/stock").await;
    for node in ["frontend-1", "order-1", "catalog-1"] {
        cluster.stop(node).await;
        start_from(&cluster, node, &new).await;
        for (at, (route, body)) in facts.iter().enumerate() {
            let refusal = write("frontend-1", &format!("fact-{at}"), route, body).await.expect(409).json();
            assert_eq!(refusal["type"], "/problems/upgrade-required", "{node}: {route}");
        }
        if node == "frontend-1" {
            shop.get_at(node, "/v1/items?product=a&product=b").await.expect(409);
        }
        let now = stock("frontend-1").await;
        assert_eq!((&now["available"], &now["on_shelf"]), (&json!(1), &json!(3)), "{node}");
        assert!(now.get("sellable").is_none_or(|units| *units == 1), "{node}: {now}");
    }
    // A delivery from a file needs no new level.
    let note = cluster.cluster.run_dir.join("note.csv");
    std::fs::write(&note, "item_number,qty\n2,5\n").expect("a file");
    let before = read("frontend-1", "/v1/items/2/stock").await["available"].as_u64().expect("a number");
    let import = ["import", note.to_str().expect("a path that is text"), "--stock", "add"];
    cluster.ctl(&import).await;
    finish(&cluster).await;
    let (is_added_again, said) = cluster.runs("catalogctl", &import).await;
    assert!(!is_added_again && said.contains("was added already"), "{said}");
    assert_eq!(read("frontend-1", "/v1/items/2/stock").await["available"], before + 5);
    for (at, (route, body)) in facts.iter().enumerate() {
        let answer = write("frontend-1", &format!("fact-{at}"), route, body).await;
        assert!(answer.status < 300, "{route}: {answer:?}");
    }
    let now = stock("frontend-1").await;
    assert_eq!([&now["owed"], &now["promised"], &now["on_shelf"], &now["sellable"]], [3, 2, 1, 0]);

    // The front end of 1.2.0 sells nothing that is owed, and still reads orders and the journal.
    assert_eq!(stock("frontend-2").await["available"], 0);
    write("frontend-2", "bob", "POST /v1/orders", &json!({"lines": line(1)})).await.expect(409);
    assert_eq!(read("frontend-2", "/v1/orders?read=linearizable").await["orders"].as_array().map(Vec::len), Some(2));
    read("frontend-2", "/v1/journal").await;
}

async fn put(shop: &Shop<'_>, number: &str, body: &Value) -> Answer {
    let request = Request::new(Method::PUT, format!("{}/v1/channels/etsy/orders/{number}", shop.cluster.front()));
    send(&request.header("content-type", "application/json").body(body.to_string())).await
}

/// A report of two mugs, with `changes` to their line.
fn mugs(version: u64, changes: Value) -> Value {
    let mut line = json!({"sku": "MUG", "quantity": 2, "unit_cost": 700});
    for (name, value) in changes.as_object().expect("an object") {
        line[name] = value.clone();
    }
    json!({"version": version, "lines": [line]})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reported_orders_continue_through_an_upgrade_from_1_3_0() {
    let options = Options::single().frontends(2);
    let Some((cluster, old, new, _)) = start_old(binaries_of_1_3_0(), "upgrade-reports", options).await else { return };
    let shop = &Shop::new(&cluster);
    let read = async |node: &str, path: &str| send(&Request::get(cluster.url(node) + path)).await.expect(200).json();
    let assert_stock = async |available: u64, committed: u64| {
        let stock = read("frontend-1", "/v1/items/901/stock").await;
        assert_eq!([&stock["available"], &stock["committed"]], [available, committed]);
    };
    shop.patch("/v1/shop", json!({"shipments": true})).await.expect(200);
    let item = json!({"item_number": 901, "sku": "MUG", "title": "Mug", "topic": "t", "cost": 700, "quantity": 30});
    shop.post("/v1/items", item).await.expect(201);
    for number in ["with-ids", "without-ids"] {
        put(shop, number, &mugs(1, json!({"shipped": 2}))).await.expect(200);
    }
    let order = put(shop, "two-parcels", &mugs(1, json!({"shipped": 1}))).await.expect(200).json();
    shop.post(&format!("/v1/orders/{}/shipments", order["id"].as_str().expect("an id")), json!({})).await.expect(200);

    // A new front end tells this 0 from an absent figure, which 1.3.0 cannot decode.
    let plain = mugs(1, json!({"shipped": 0}));
    let features = [
        ("id", mugs(1, json!({"id": "a"}))),
        ("total", mugs(1, json!({"unit_cost": null, "total": 999}))),
        ("location", mugs(1, json!({"location": "main"}))),
        ("exchange", mugs(1, json!({"quantity": -1}))),
        ("discount", json!({"version": 1, "lines": plain["lines"], "discount": 50})),
    ];
    for node in ["frontend-1", "order-1", "catalog-1"] {
        cluster.stop(node).await;
        start_from(&cluster, node, &new).await;
        if node == "order-1" {
            // The front end takes it for outdated for a second after its last refusal.
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        }
        put(shop, node, &plain).await.expect(200);
        for (number, body) in &features {
            let refusal = put(shop, number, body).await.expect(409).json();
            assert_eq!(refusal["type"], "/problems/upgrade-required", "{node}: {number}");
        }
    }
    assert_stock(18, 6).await;
    finish(&cluster).await;

    for (number, body, total, warning) in [
        ("catalog-1", plain.clone(), 1400, None),
        ("two-parcels", mugs(2, json!({"shipped": 1})), 1400, None),
        ("with-ids", mugs(2, json!({"shipped": 2, "id": "a"})), 1400, None),
        ("with-ids", mugs(3, json!({"shipped": 2, "id": "a", "sku": null, "unit_cost": 600})), 1200, None),
        ("without-ids", mugs(2, json!({"shipped": 2, "sku": null})), 1400, Some("units-kept")),
    ] {
        let order = put(shop, number, &body).await.expect(200).json();
        assert!(order["total"] == total && order["warnings"][0]["code"].as_str() == warning, "{order}");
        assert_stock(18, 6).await;
    }
    for (number, body) in &features {
        put(shop, number, body).await.expect(200);
    }
    assert_stock(11, 14).await;

    // Servers of 1.3.0 still pass on a plain report, and read kept lines, corrections and warnings.
    cluster.stop("order-1").await;
    start_from(&cluster, "order-1", &old).await;
    put(shop, "forgotten", &plain).await.expect(200);
    assert_stock(9, 16).await;
    assert_eq!(read("frontend-2", "/v1/channels/etsy/orders/without-ids").await["total"], 1400);
    assert_eq!(read("frontend-2", "/v1/channels/etsy/orders/with-ids").await["total"], 1200);
    // The response has the stored line, which has an id.
    assert_eq!(put(shop, "with-ids", &plain).await.expect(200).json()["total"], 1200);
    read("frontend-2", "/v1/orders?read=linearizable").await;
    read("frontend-2", "/v1/journal").await;
}
