//! Every released type of event is still sent, with its fields and headers.
//!
//! Journal entries and items in `data` are models of the OpenAPI document, whose own test covers their fields.

use std::{
    fs,
    sync::{Arc, Mutex},
};

use serde_json::{Value, json};
use tests::{
    Options, TestCluster, eventually,
    receiver::{Delivery, Reaction, Receiver},
    shop::Shop,
};

const TYPES: &str = include_str!("../../released-api/names/webhooks.txt");
/// Its items are older than the journal, which `stock.opened` needs.
const BACKUP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/suites/e2e/released/8f07379/store.backup");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_released_type_of_event_is_delivered() {
    let deliveries = Arc::new(Mutex::new(Vec::new()));
    let received = deliveries.clone();
    let receiver = Receiver::start(move |delivery| {
        received.lock().expect("a lock").push(delivery);
        Reaction::Status(204)
    })
    .await;
    let cluster = TestCluster::prepare("released-events", &Options::single().webhooks_to(&receiver.address)).await;
    let restore = async |backup: &str| {
        assert!(cluster.restore(backup).await.0);
        cluster.start_all().await.expect("it serves");
        cluster.reopen().await;
    };
    let run = async |commands: &str| {
        for command in commands.split(';') {
            cluster.ctl(&command.split_whitespace().collect::<Vec<_>>()).await;
        }
    };
    let assert_arrives = async |kind: &str, field: &str| {
        eventually(&format!("an event {kind} with data.{field}"), || async {
            let deliveries = deliveries.lock().expect("a lock");
            let mut bodies =
                deliveries.iter().flat_map(|delivery| delivery.events().into_iter().chain([body(delivery)]));
            bodies.find(|event| event["type"] == kind && !event["data"][field].is_null()).ok_or("it has not come")
        })
        .await;
    };

    restore(BACKUP).await;
    let url = receiver.url("/");
    let others = ["item.changed", "store.restored", "webhook.test"];
    let of_journal = TYPES.lines().filter(|kind| !others.contains(kind));
    let types = of_journal.clone().collect::<Vec<_>>().join(",");
    run(&format!(
        "webhook add {url} --key items --type item.changed; webhook test items;
        webhook add {url} --key journal --type {types} --after start --batch 1000;
        shop --shipments yes; location add north; add --title Mug --topic Kitchen --cost 9 --quantity 1;
        change 660 --cost 7; add-stock 660 5; set-stock 660 50 --overwrite;
        transfer 660x1 --from main --to north;
        buy 660 --key shipped; ship shipped; return shipped 660;
        buy 660 --key cancelled --location main; reallocate cancelled --to north; cancel cancelled; withdraw 660;
        add --title Cup --topic Kitchen --cost 9 --quantity 2 --sku CUP; buy sku:CUP --key corrected; ship corrected;
        shipment change corrected 1 --reference 1Z; shipment cancel corrected 1;
        transfer sku:CUP x1 --from main --to north; location set north --sells when-named;
        location set north --sells always;
        change sku:CUP --requires-shipping no; change sku:CUP --requires-shipping yes"
    ))
    .await;
    let oversold = json!({"sku": "CUP", "quantity": 3});
    let repriced = json!({"sku": "CUP", "quantity": 3, "unit_cost": 8});
    let overshipped = json!({"sku": "CUP", "quantity": 3, "unit_cost": 8, "shipped": 4});
    for (version, line) in (1..).zip([oversold, repriced, overshipped]) {
        let report = json!({"version": version, "lines": [line]});
        Shop::new(&cluster).put("/v1/channels/fair/orders/1", report).await.expect(200);
    }
    run("add-stock sku:CUP 5 --promised; refund corrected 1").await;
    for kind in of_journal {
        assert_arrives(kind, "cursor").await;
    }
    assert_arrives("item.changed", "revision").await;
    assert_arrives("item.changed", "withdrawn").await;
    assert_arrives("webhook.test", "webhook").await;
    assert_arrives("batch", "events").await;

    let backup = cluster.data("shop.backup");
    cluster.backup(&backup, "catalog-1").await;
    cluster.kill_at_once(&cluster.cluster.nodes());
    fs::remove_dir_all(cluster.data("catalog-1")).expect("a folder");
    restore(backup.to_str().expect("a UTF-8 path")).await;
    run("webhook resume journal").await;
    assert_arrives("store.restored", "resume_after").await;

    for delivery in deliveries.lock().expect("a lock").iter() {
        for header in ["webhook-id", "webhook-timestamp", "webhook-signature"] {
            assert!(delivery.headers.contains_key(header), "{delivery:?}");
        }
        for event in delivery.events().into_iter().chain([body(delivery)]) {
            assert!(event["id"].is_string() && event["timestamp"].is_string(), "{event}");
        }
    }
}

fn body(delivery: &Delivery) -> Value {
    serde_json::from_slice(&delivery.body).expect("valid JSON")
}
