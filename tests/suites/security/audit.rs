//! The audit log has every change, act and refusal, and never holds a request up.

use std::{fs, time::Duration};

use catalog_model::{Action, Command, CommandId, KeyOrigin, levels::NEWEST_LEVEL};
use order_link::{
    PlaceBatch,
    v2::{LEVEL_HEADER, encode_batch},
};
use serde_json::{Value, json};
use tests::{Options, TestCluster, eventually};

use crate::stranger::{client, status, token};

/// Waits for the line in `file` that has these members.
pub async fn line(cluster: &TestCluster, file: &str, members: Value) -> Value {
    eventually(&format!("{members} in {file}"), || async {
        let text = fs::read_to_string(cluster.data(&format!("{file}.jsonl"))).unwrap_or_default();
        let mut lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines
            .find(|line| members.as_object().unwrap().iter().all(|(name, value)| line[name] == *value))
            .ok_or(text.clone())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_acts_and_refusals_have_their_lines() {
    let cluster = TestCluster::start("audit", Options::single().secure().set("deadline_ms", 30_000)).await;
    let (http, office) = (client(&cluster), token(&cluster, "office", &["--can", "edit"]).await);
    for node in ["frontend-1", "catalog-1"] {
        let (change, file) = (json!({"item_number": 2, "cost": 77}), format!("{node}.audit"));
        let answer =
            http.post(cluster.url(node) + "/update_c").bearer_auth(&office).json(&change).send().await.unwrap();
        let revision: u64 = answer.headers()["x-revision"].to_str().unwrap().parse().unwrap();
        let found =
            line(&cluster, &file, json!({"who": "office", "change": change, "done": true, "revision": revision})).await;
        assert!(found["from"].as_str().unwrap().starts_with("127.0.0.1:"), "{found}");
        status(http.get(cluster.url(node) + "/update_c/99/1").bearer_auth(&office)).await;
        line(&cluster, &file, json!({"what": "GET /update_c/99/1", "done": false})).await;
    }
    let title = "\"}, {\"who\": \"nobody\"";
    status(http.patch(cluster.front() + "/v1/items/3").bearer_auth(&office).json(&json!({"title": title}))).await;
    line(&cluster, "frontend-1.audit", json!({"who": "office", "change": {"item_number": 3, "title": title}})).await;
    status(http.get(cluster.url("order-1") + "/buy/1").bearer_auth(&office)).await;
    line(&cluster, "order-1.audit-refused", json!({"who": "office", "what": "GET /buy/1", "status": 403})).await;
    cluster.ctl(&["snapshot"]).await;
    line(&cluster, "catalog-1.audit", json!({"who": "operator", "what": "write a snapshot", "done": true})).await;
    let backup = cluster.backup(&cluster.data("a.backup"), "catalog-1").await;
    line(&cluster, "catalog-1.audit", json!({"what": "take a backup", "revision": backup["revision"]})).await;

    cluster.pause("catalog-1").await;
    let impatient = http.get(cluster.front() + "/update_c/1/0").bearer_auth(&office).timeout(Duration::from_secs(2));
    impatient.send().await.expect_err("it hangs up before the answer");
    cluster.resume("catalog-1");
    line(&cluster, "frontend-1.audit", json!({"what": "GET /update_c/1/0", "done": true})).await;

    let files = fs::read_dir(&cluster.cluster.run_dir).unwrap().map(|file| file.unwrap().path());
    for file in files.filter(|file| file.is_file()) {
        assert!(!String::from_utf8_lossy(&fs::read(&file).unwrap()).contains(&office), "the token is in {file:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lines_that_cannot_be_written_are_counted_and_stop_nothing() {
    let cluster = TestCluster::start("audit-lost", Options::single().secure()).await;
    let (http, file) = (tests::Client::new(), cluster.data("frontend-1.audit.jsonl"));
    fs::create_dir(&file).unwrap();
    for _ in 0..5 {
        http.get(cluster.front() + "/update_q/1/1").await.expect(200);
    }
    eventually("five lost lines", || async {
        let metrics = http.get(cluster.front() + "/metrics").await.text();
        metrics.contains("frontend_audit_lost_total 5\n").then_some(()).ok_or(metrics)
    })
    .await;
    fs::remove_dir(&file).unwrap();
    http.get(cluster.front() + "/update_q/1/2").await.expect(200);
    line(&cluster, "frontend-1.audit", json!({"change": {"item_number": 1, "add_quantity": 2}})).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn returns_cancellations_and_counts_have_their_lines() {
    let cluster = TestCluster::start("audit-returns", Options::single().secure()).await;
    let (http, till) = (client(&cluster), token(&cluster, "till", &["--can", "buy,edit"]).await);
    let lines = json!([{"item_number": 1, "quantity": 1}]);
    let done = |change: Value| json!({"who": "till", "change": change, "done": true});
    for node in ["frontend-1", "order-1"] {
        let post = |path: &str| http.post(cluster.url(node) + path).bearer_auth(&till);
        let order: Value =
            post("/v1/orders").json(&json!({"lines": lines})).send().await.unwrap().json().await.unwrap();
        let (id, file) = (order["id"].as_str().unwrap(), format!("{node}.audit"));
        status(post(&format!("/v1/orders/{id}/refunds")).json(&json!({"amount": 5}))).await;
        line(&cluster, &file, done(json!({"order": id, "refunded": 5}))).await;
        status(post(&format!("/v1/orders/{id}/returns")).json(&json!({"lines": lines}))).await;
        line(&cluster, &file, done(json!({"order": id, "returned": lines, "restock": true}))).await;
        status(post(&format!("/v1/orders/{id}/cancel"))).await;
        line(&cluster, &file, done(json!({"order": id, "cancelled": true}))).await;
    }
    let count = json!({"counts": [{"item_number": 1, "on_hand": 7, "if_on_hand": 100}], "reason": "stocktake"});
    status(http.post(cluster.front() + "/v1/stock:batch").bearer_auth(&till).json(&count)).await;
    let change = json!({"counts": [{"item_number": 1, "on_hand": 7}], "reason": "stocktake"});
    line(&cluster, "frontend-1.audit", done(change)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cancellation_in_a_binary_batch_has_its_line() {
    let cluster = TestCluster::start("audit-batch", Options::single().secure()).await;
    let (http, till) = (client(&cluster), token(&cluster, "till", &["--can", "buy"]).await);
    let order = CommandId(7);
    let buy = Action::PlaceOrder { lines: vec![catalog_model::Line { item_number: 1, quantity: 1 }] };
    let commands = [(order, buy), (CommandId(8), Action::Cancel { order })]
        .map(|(id, action)| Command { id, origin: KeyOrigin::Client, born: 1, action })
        .map(catalog_model::v2::Command::from);
    // The first batch has only a sale.
    for commands in [&commands[..1], &commands] {
        let body = encode_batch(&PlaceBatch { commands: commands.iter().collect(), wait_ms: 5000 });
        let request =
            http.post(cluster.url("order-1") + "/v1/orders:batch").header(LEVEL_HEADER, NEWEST_LEVEL.to_string());
        assert_eq!(status(request.bearer_auth(&till).body(body)).await, 200);
    }
    let found = line(&cluster, "order-1.audit", json!({"who": "till"})).await;
    let entry = &found["change"]["batch"][0];
    assert!(entry["order"] == order.to_string() && entry["index"] == 1 && entry["done"] == true, "{found}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_logs_can_go_to_standard_output() {
    let to_stdout = |cluster: &TestCluster| {
        cluster.override_start("frontend-1", |start| start.arguments.push("--audit-stdout".into()));
    };
    let (cluster, ()) = TestCluster::start_after("audit-stdout", Options::single().secure(), to_stdout).await;
    cluster.ctl(&["set-cost", "1", "77"]).await;
    assert_eq!(status(client(&cluster).get(cluster.front() + "/buy/1")).await, 401);
    cluster.stop("frontend-1").await;
    let output = std::fs::read_to_string(cluster.data("frontend-1.out")).unwrap();
    let lines: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).expect(line)).collect();
    assert!(lines.iter().any(|line| line["log"] == "audit" && line["change"]["cost"] == 77), "{output}");
    assert!(lines.iter().any(|line| line["log"] == "audit-refused" && line["status"] == 401), "{output}");
    assert!(!cluster.data("frontend-1.audit.jsonl").exists());
}
