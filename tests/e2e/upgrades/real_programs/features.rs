//! Features that need a higher level, during an upgrade and after it.

use std::time::Duration;

use reqwest::Method;
use serde_json::json;
use tests::{
    Options, Request,
    release::{binaries_of_1_1_0, released_binaries},
    shop::Shop,
};

use super::{finish, send, start_from, start_old};

/// The level from which a store has shipments, locations and webhooks.
const WAREHOUSE_SINCE: u64 = 7;
/// The level that brought ranked searches.
const RELEVANCE_SINCE: u64 = 8;

/// Each new feature either works, or is refused without effect and works under the same key once the upgrade is
/// finished.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_features_wait_for_the_end_of_an_upgrade() {
    let Some((cluster, _, new, old_level)) =
        start_old(released_binaries(), "upgrade-features", Options::single()).await
    else {
        return;
    };
    let layout = &cluster.cluster.selector;
    std::fs::write(
        layout,
        std::fs::read_to_string(layout).expect("a layout") + "\n[webhooks]\nallow = [\"127.0.0.1:9\"]\n",
    )
    .expect("a layout");
    let line = json!({"item_number": 101, "quantity": 1});
    let writes = [
        ("PATCH /v1/shop", json!({"shipments": true})),
        ("PATCH /v1/shop", json!({"low_stock": 0})),
        ("PUT /v1/locations/north", json!({})),
        ("POST /v1/transfers", json!({"from": "main", "to": "north", "lines": [line]})),
        ("POST /v1/orders", json!({"lines": [{"item_number": 101, "quantity": 1, "unit_cost": 1}]})),
        ("POST /v1/orders/write-4/shipments", json!({})),
        // No event of this type follows, so nothing is ever sent.
        ("POST /v1/webhooks", json!({"url": "http://127.0.0.1:9/", "types": ["item.withdrawn"]})),
    ];
    let write = async |at: usize| {
        let (method, path) = writes[at].0.split_once(' ').expect("a method");
        let request = Request::new(method.parse().expect("a method"), cluster.front() + path)
            .header("content-type", "application/json");
        send(&request.header("idempotency-key", format!("write-{at}")).body(writes[at].1.to_string())).await
    };
    let ranked = "items?q=a&match=fuzzy&sort=relevance&stock=true";
    let reads = [
        "items?q=a&match=fuzzy&stock=true",
        "items?sort=cost&stock=true",
        "items:summary",
        "orders?id_suffix=00000000",
    ];
    let read = async |path: &str| send(&Request::get(format!("{}/v1/{path}", cluster.front()))).await;
    for node in ["frontend-1", "order-1", "catalog-1"] {
        cluster.stop(node).await;
        start_from(&cluster, node, &new).await;
        if old_level < RELEVANCE_SINCE && node != "catalog-1" {
            assert_eq!(read(ranked).await.expect(409).json()["type"], "/problems/upgrade-required", "{node}");
        }
        if old_level >= WAREHOUSE_SINCE {
            continue;
        }
        if node == "order-1" {
            // The front end takes it for outdated for a second after its last refusal.
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        for (at, (route, _)) in writes.iter().enumerate() {
            assert_eq!(write(at).await.expect(409).json()["type"], "/problems/upgrade-required", "{node}: {route}");
        }
        for path in reads.into_iter().chain(["items:changes"]).filter(|_| node != "catalog-1") {
            assert_eq!(read(path).await.expect(409).json()["type"], "/problems/upgrade-required", "{node}: {path}");
        }
    }
    assert_eq!(Shop::new(&cluster).ledger("frontend-1").await.len(), 0);
    let file = read("items:export").await.expect(200).body;
    let preview =
        send(&Request::new(Method::POST, cluster.front() + "/v1/items:preview?existing=update&stock=set").body(file))
            .await;
    assert_eq!(preview.expect(200).json()["requests"], json!([]));
    finish(&cluster).await;
    for (at, (route, _)) in writes.iter().enumerate() {
        let answer = write(at).await;
        assert!(answer.status < 300, "{route}: {answer:?}");
    }
    for path in reads.into_iter().chain([ranked]) {
        read(path).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shipments_from_1_1_0_stay_visible_and_are_corrected_once_the_upgrade_is_finished() {
    let Some((cluster, old, new, _)) =
        start_old(binaries_of_1_1_0(), "upgrade-shipments", Options::new().frontends(2)).await
    else {
        return;
    };
    let run = async |line: &str| cluster.runs("catalogctl", &line.split(' ').collect::<Vec<_>>()).await;
    let succeeds = async |line: &str, words: &str| {
        let (succeeded, output) = run(line).await;
        assert!(succeeded && output.contains(words), "{line}: {output}");
    };
    for line in [
        "shop --shipments yes",
        "location add north",
        "add-stock 1 9 --location north",
        "buy 1x4 --key ada",
        "ship ada 1 --reference 1Z",
        "hold 1 --key bob",
    ] {
        succeeds(line, "").await;
    }
    let corrections = [
        "shipment change ada 1 --reference 2Z --key a",
        "shipment cancel ada 1 --key b",
        "reallocate ada --to north --key c",
        "change 2 --requires-shipping no --key d",
        "shop --strict-stock yes --key e",
        "buy --hold bob --shipped",
    ];
    cluster.stop("frontend-2").await;
    for nodes in [&["frontend-1", "order-1", "order-2", "catalog-1"][..], &["catalog-2", "catalog-3"]] {
        for node in nodes {
            cluster.stop(node).await;
            start_from(&cluster, node, &new).await;
        }
        for line in corrections {
            let (succeeded, output) = run(line).await;
            assert!(!succeeded && output.contains("upgrade"), "{line}: {output}");
        }
        succeeds("set-stock 1 50 --location main --without-committed", "").await;
        succeeds("ship ada 1", "").await;
        cluster.wait_equal_hashes().await;
    }
    succeeds("shipment list ada", "shipment 1: 1x3 at main (1Z)").await;
    succeeds("orders --shipment-reference 1Z", "1x4").await;
    finish(&cluster).await;
    for line in corrections {
        succeeds(line, "").await;
    }
    // A front end that was forgotten still understands the corrected orders.
    start_from(&cluster, "frontend-2", &old).await;
    let shop = Shop::new(&cluster);
    let order = shop.get_at("frontend-2", "/v1/orders/ada?read=linearizable").await.expect(200).json();
    assert_eq!(order["to_ship"], json!([{"item_number": 1, "quantity": 4, "location": "north"}]));
    shop.get_at("frontend-2", "/v1/journal").await.expect(200);
    shop.post_at("frontend-2", "/v1/orders/bob/cancel", json!({})).await.expect(422);
}
