//! The keys of writes that move stock or money survive whatever the data survives.

use std::fs;

use serde_json::Value;
use tests::{Options, TestCluster, eventually, shop::Shop};

use crate::trade;

/// Each line has an idempotency key, a method, a path and a body. The store must have no items.
pub const OPENING: &str = r#"
shop PATCH /v1/shop {"shipments": true}
north PUT /v1/locations/north {}
mug POST /v1/items {"title": "Mug", "topic": "t", "cost": 900, "quantity": 50}
ada POST /v1/orders {"lines": [{"item_number": 1, "quantity": 9}]}
"#;

/// A write of each kind whose key is kept for ever. Each would take effect again under another key.
pub const WRITES: &str = r#"
count PUT /v1/items/1/stock {"location": "main", "on_shelf": 48, "overwrite": true}
transfer POST /v1/transfers {"from": "main", "to": "north", "lines": [{"item_number": 1, "quantity": 10}]}
shipment POST /v1/orders/ada/shipments {"lines": [{"item_number": 1, "quantity": 3}]}
return POST /v1/orders/ada/returns {"lines": [{"item_number": 1, "quantity": 1}], "unshipped": false}
refund POST /v1/orders/ada/refunds {"amount": 100}
reallocation POST /v1/orders/ada/reallocations {"to": "north", "lines": [{"item_number": 1, "quantity": 1}]}
delivery PATCH /v1/items/1 {"add_quantity": 5}
deliveries POST /v1/stock:batch {"counts": [{"item_number": 1, "add_quantity": 7, "location": "north"}]}
new-item POST /v1/items {"title": "Can", "topic": "t", "cost": 100, "quantity": 4}
"#;

/// The paths and members that show what these writes have done.
pub const FACTS: [(&str, &str); 3] = [
    ("/v1/items/1/stock?read=linearizable", "locations"),
    ("/v1/orders/ada?read=linearizable", "refunded"),
    ("/v1/journal?limit=1000&read=linearizable", "entries"),
];

/// The key, the method with the path, and the body of each line.
pub fn requests(script: &str) -> impl Iterator<Item = (&str, &str, Value)> {
    script.trim().lines().map(|line| {
        let (key, request) = line.split_once(' ').expect("a key");
        let (line, body) = request.split_at(request.find(" {").expect("a body"));
        (key, line, serde_json::from_str(body).expect("JSON"))
    })
}

async fn facts(shop: &Shop<'_>) -> Vec<Value> {
    let mut facts = Vec::new();
    for (path, member) in FACTS {
        let fact = eventually(path, || async {
            let answer = shop.get(path).await;
            if answer.status == 200 { Ok(answer.json()[member].take()) } else { Err(answer.text()) }
        });
        facts.push(fact.await);
    }
    facts
}

pub async fn assert_retries_change_nothing(shop: &Shop<'_>, after: &str) {
    let before = facts(shop).await;
    for line in WRITES.trim().lines() {
        let retry = trade::send(shop, "frontend-1", line).await;
        assert!(retry.status < 300, "after {after}: {line}: {}", retry.text());
        assert_eq!(retry.header("idempotent-replayed"), Some("true"), "after {after}: {line}");
    }
    assert_eq!(facts(shop).await, before, "after {after}");
    shop.cluster.wait_equal_hashes().await;
}

/// Has a follower miss `WRITES`, so that it gets their keys in a snapshot, and makes it the leader.
async fn write_and_hand_over_by_snapshot(shop: &Shop<'_>) {
    let cluster = shop.cluster;
    let away = cluster.followers().await.pop().expect("two follow");
    let knew = cluster.status(&away).await.last_log;
    cluster.kill(&away).await;
    trade::run(shop, WRITES).await;
    let leader = cluster.leader().await;
    let written = cluster.status(&leader).await.last_log;
    eventually("the leader has purged these writes", || async {
        shop.get("/update_c/1/900").await;
        let purged = cluster.try_status(&leader).await?.purged;
        anyhow::ensure!(purged >= written, "up to {purged}, not {written}");
        Ok(())
    })
    .await;
    cluster.restart(&away).await;
    cluster.wait_equal_hashes().await;
    assert!(cluster.status(&away).await.snapshot > knew);
    cluster.ctl(&["transfer-leader", &away]).await;
    assert_eq!(cluster.leader().await, away);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn they_survive_a_snapshot_a_restart_and_a_restore() {
    let options = Options::new().raft("snapshot_entries", 20).raft("log_kept_entries", 5);
    let cluster =
        &TestCluster::start("permanent-keys", options.items_csv("item_number,title,topic,cost,quantity\n")).await;
    let shop = &Shop::new(cluster);
    trade::run(shop, OPENING).await;
    write_and_hand_over_by_snapshot(shop).await;
    assert_retries_change_nothing(shop, "a snapshot").await;

    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("all are back");
    assert_retries_change_nothing(shop, "a restart").await;

    let backup = cluster.data("keys.backup");
    cluster.backup(&backup, "catalog-1").await;
    cluster.kill_at_once(&cluster.cluster.nodes());
    for node in cluster.catalogs() {
        fs::remove_dir_all(cluster.data(&node)).expect("its folder");
    }
    let (is_restored, output) = cluster.restore(&backup.display().to_string()).await;
    assert!(is_restored, "{output}");
    cluster.start_all().await.expect("it serves");
    assert_retries_change_nothing(shop, "a restore").await;
}
