//! Baskets, refunds, kits and other requests of level 10 during an upgrade, and at servers that were forgotten.

use serde_json::{Value, json};
use tests::{Options, Request, eventually, release::binaries_of_1_3_0, shop::Shop};

use super::{finish, send, start_from, start_old};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn baskets_refunds_and_kits_wait_for_the_end_of_an_upgrade_from_1_3_0() {
    let options = Options::single().frontends(2);
    let Some((cluster, old, new, _)) = start_old(binaries_of_1_3_0(), "upgrade-baskets", options).await else { return };
    let shop = Shop::new(&cluster);
    let post = async |key: &str, path: &str, body: &Value| {
        send(&Request::post(cluster.front() + path, body.to_string()).header("idempotency-key", key)).await
    };
    for (number, sku, cost) in [(901, "CAN", 349), (902, "STICKER", 100)] {
        let item = json!({"item_number": number, "sku": sku, "title": sku, "topic": "t", "cost": cost, "quantity": 60});
        post(sku, "/v1/items", &item).await.expect(201);
    }
    let cans = |quantity: u64| json!([{"sku": "CAN", "quantity": quantity}]);
    post("ada", "/v1/orders", &json!({"lines": cans(2)})).await.expect(201);

    // A new front end sends the positions of these lines, which 1.3.0 cannot decode.
    let mixed = |sku: &str| json!({"lines": [{"sku": sku, "quantity": 1}, {"item_number": 902, "quantity": 1}]});
    let sell_mixed = async |step: &str| {
        for path in ["/v1/orders", "/v1/holds"] {
            let sold = post(&format!("{step}-{}", &path[4..]), path, &mixed("CAN")).await.expect(201).json();
            assert!(sold["total"] == 449 && sold["basket"].is_null(), "{step}: {sold}");
        }
    };
    let kit = json!({"item_number": 903, "sku": "SIX", "title": "Six", "topic": "t", "cost": 1799, "parts": cans(6)});
    let guarded_edit = json!({"sku": "STICKER", "title": "Sticker", "if_unchanged": {"cost": 100}});
    let features = [
        ("kit", "/v1/items", kit),
        ("total", "/v1/orders", json!({"lines": [{"sku": "CAN", "quantity": 3, "total": 1000}]})),
        ("discount", "/v1/holds", json!({"lines": cans(1), "discount": 49})),
        ("refund", "/v1/orders/ada/refunds", json!({"amount": 50})),
        ("return", "/v1/orders/ada/returns", json!({"lines": [{"line": "1", "quantity": 1}]})),
        ("release", "/v1/holds:release", json!({"by": "nobody"})),
        ("edit", "/v1/items:batch", json!({"existing": "update", "items": [guarded_edit]})),
    ];
    for node in ["frontend-1", "order-1", "catalog-1"] {
        cluster.stop(node).await;
        start_from(&cluster, node, &new).await;
        if node == "order-1" {
            // The front end takes it for outdated for a second after its last refusal.
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        }
        sell_mixed(node).await;
        for _ in 0..2 {
            assert!(!shop.get("/v1/items/901/stock").await.expect(200).is_hit(), "{node}");
        }
        for (key, path, body) in &features {
            let refusal = post(key, path, body).await.expect(409).json();
            assert_eq!(refusal["type"], "/problems/upgrade-required", "{node}: {key}");
        }
        for request in [
            Request::patch(cluster.front() + "/v1/shop", r#"{"erase_after_days": 730, "confirm_erasure": true}"#),
            Request::post(cluster.front() + "/v1/orders/ada/shipments", r#"{"if_shipped": 0}"#),
        ] {
            assert_eq!(send(&request).await.expect(409).json()["type"], "/problems/upgrade-required", "{node}");
        }
    }
    finish(&cluster).await;
    shop.warm("/v1/items/901/stock").await;
    // These are retries, although the store now gets their positions.
    sell_mixed("catalog-1").await;
    assert_eq!(shop.stock(901).await, 52);
    for (key, path, body) in &features {
        let answer = post(key, path, body).await;
        assert!(answer.status < 300, "{key}: {answer:?}");
    }
    let order = post("bob", "/v1/orders", &mixed("SIX")).await.expect(201).json();
    assert_eq!([&order["basket"][0]["sku"], &order["basket"][1]["sku"]], ["SIX", "STICKER"]);
    let order = shop.get("/v1/orders/ada").await.expect(200).json();
    assert_eq!([&order["refunded"], &order["returned_total"]], [50, 349]);

    // Servers of 1.3.0 sell the kit as its parts, and show exact totals.
    cluster.stop("order-1").await;
    start_from(&cluster, "order-1", &old).await;
    sell_mixed("forgotten").await;
    let order = eventually("the old front end sells a kit", async || {
        let answer = shop.post_under("cy", "frontend-2", "/v1/orders", mixed("SIX")).await;
        if answer.status == 503 { Err(answer.text()) } else { Ok(answer.expect(201).json()) }
    })
    .await;
    assert_eq!(order["total"], 1899);
    let read = async |path: &str| shop.get_at("frontend-2", &format!("{path}?read=linearizable")).await.expect(200);
    assert_eq!(read("/v1/orders/total").await.json()["total"], 1000);
    assert_eq!(read("/v1/items/901").await.json()["quantity"], 35);
    assert_eq!(read("/v1/items/903").await.json()["quantity"], 5);
    read("/v1/journal").await;
    eventually("the old front end follows the stream of changes", async || {
        let answer = read("/v1/items/901").await;
        if answer.is_hit() { Ok(()) } else { Err(answer.text()) }
    })
    .await;
}
