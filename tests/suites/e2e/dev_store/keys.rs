//! Which idempotency keys outlast days.

use serde_json::{Value, json};
use tests::{Options, TestCluster, shop::Shop};

use super::Dev;
use crate::permanent_keys::{FACTS, OPENING, WRITES, assert_retries_change_nothing, requests};

const THREE_DAYS: u64 = 3 * 86_400;

impl Dev {
    async fn facts(&self) -> Vec<Value> {
        let mut facts = Vec::new();
        for (path, member) in FACTS {
            let fact = self.get(path).await[member].take();
            assert!(!fact.is_null(), "{path} has no {member}");
            facts.push(fact);
        }
        facts
    }
}

#[tokio::test]
async fn writes_that_move_stock_or_money_count_once_however_late_they_are_retried() {
    let store = Dev::start(&[]).await;
    let mut first_answers = Vec::new();
    for (key, line, body) in requests(OPENING) {
        assert!(store.send_under(key, line, body).await.status < 300, "{key}");
    }
    for (key, line, body) in requests(WRITES) {
        let answer = store.send_under(key, line, body).await;
        assert!(answer.status < 300, "{key}: {}", answer.text());
        first_answers.push(answer);
    }
    let before = store.facts().await;
    for seconds in [THREE_DAYS, 100 * THREE_DAYS] {
        store.advance(seconds).await;
        for ((key, line, body), first) in requests(WRITES).zip(&first_answers) {
            let retry = store.send_under(key, line, body).await.expect(first.status);
            assert_eq!(retry.header("idempotent-replayed"), Some("true"), "{key}");
            // A retry about an order shows that order as it is now.
            if !line.contains("/v1/orders/") {
                assert_eq!((retry.revision(), retry.json()), (first.revision(), first.json()), "{key}");
            }
        }
        assert_eq!(store.facts().await, before);
    }
    let other = store.send_under("delivery", "PATCH /v1/items/1", json!({"add_quantity": 6})).await;
    assert_eq!(other.expect(422).json()["type"], "/problems/key-reused");
}

/// The backup has no key that lasts a day, so only the permanent ones can answer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_replica_that_is_restored_from_a_later_backup_knows_those_keys() {
    let store = Dev::start(&[]).await;
    for (key, line, body) in requests(OPENING).chain(requests(WRITES)) {
        assert!(store.send_under(key, line, body).await.status < 300, "{key}");
    }
    store.advance(THREE_DAYS).await;
    let cluster = &TestCluster::prepare("old-keys", &Options::new()).await;
    let backup = cluster.data("keys.backup").display().to_string();
    store.catalogctl(&["backup", &backup]).await;
    let (is_restored, output) = cluster.restore(&backup).await;
    assert!(is_restored, "{output}");
    cluster.start_all().await.expect("it serves");
    // All replicas decide each retry, and their hashes are compared.
    assert_retries_change_nothing(&Shop::new(cluster), "a restore").await;
    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("all are back");
    assert_retries_change_nothing(&Shop::new(cluster), "a restart").await;
}

#[tokio::test]
async fn the_keys_of_holds_and_refusals_expire() {
    let store = Dev::start(&[]).await;
    store.add(2).await;
    let hold = json!({"lines": [{"item_number": 1, "quantity": 1}], "seconds": 60, "grace_seconds": 0});
    let hold = || store.send_under("hold", "POST /v1/holds", hold.clone());
    let remove = || store.send_under("removal", "PATCH /v1/items/1", json!({"add_quantity": -5}));
    hold().await.expect(201);
    remove().await.expect(409);
    store.send("PATCH /v1/items/1", json!({"add_quantity": 10})).await.expect(200);
    store.advance(3_600).await;
    hold().await.expect(404);
    remove().await.expect(409);

    store.advance(THREE_DAYS).await;
    assert_eq!(remove().await.expect(200).json()["quantity"], 7);
    assert_eq!(hold().await.expect(201).header("idempotent-replayed"), None);
    assert_eq!(store.get("/v1/items/1/stock").await["held"], 1);
}
