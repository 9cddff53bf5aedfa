//! An erased customer leaves every file of a cluster, and replicas still agree on retries.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use serde_json::{Value, json};
use tests::{
    Options, TestCluster,
    client::{Answer, Client, Request},
    eventually,
    metrics::Metrics,
    try_eventually,
};

use crate::ctl;

/// RocksDB flushes at the lowest priority, so a scrub is slow beside other tests.
const SCRUB_TIMEOUT: Duration = Duration::from_secs(300);

// No four bytes of these occur anywhere else, so LZ4 leaves the first copy in each block as it is.
const CUSTOMER: &str = "Zq7xKw9vJb3Y";
const NOTE: &str = "Hm4Rt8PfXc2L";
const REFUSED: &str = "Vn6Gd1WsQy5B";
const KEPT: &str = "Ej0UkT3oNi8C";

fn files_with(text: &str, path: &Path) -> Vec<PathBuf> {
    if let Ok(entries) = fs::read_dir(path) {
        let entries = entries.flatten().filter(|entry| entry.file_name() != "bin" && entry.file_name() != "reserve");
        return entries.flat_map(|entry| files_with(text, &entry.path())).collect();
    }
    let has_it = fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text));
    has_it.then(|| path.to_owned()).into_iter().collect()
}

#[track_caller]
fn assert_found(text: &str, folder: &Path, extensions: &[&str]) {
    let files = files_with(text, folder);
    for extension in extensions {
        assert!(
            files.iter().any(|file| file.extension() == Some(extension.as_ref())),
            "{text}: no .{extension} in {files:?}"
        );
    }
}

#[track_caller]
fn assert_gone(text: &str, folder: &Path) {
    assert_eq!(files_with(text, folder), Vec::<PathBuf>::new(), "{text}");
}

fn purchase(customer: &str, quantity: u64) -> Value {
    json!({"lines": [{"item_number": 1, "quantity": quantity}], "customer": customer, "note": (customer == CUSTOMER).then_some(NOTE)})
}

async fn post(cluster: &TestCluster, path: &str, key: &str, body: &Value) -> Answer {
    eventually("a definite answer", || async {
        let request = Request::post(format!("{}{path}", cluster.front()), body.to_string());
        let answer = Client::new().try_send(request.header("idempotency-key", key)).await?;
        anyhow::ensure!(answer.status < 500, "{answer:?}");
        Ok(answer)
    })
    .await
}

/// Returns the counts, and whether they are exact: they are not if a response was lost in a failover.
async fn erase(cluster: &TestCluster, customer: &str) -> (Value, bool) {
    let run = ctl(cluster, &["-o", "json", "erase-customer", customer]).await.expect(0);
    (run.document(), !run.err.contains("the counts may be too low"))
}

async fn wait_scrubbed(cluster: &TestCluster, nodes: &[String], erased: &Value) {
    for node in nodes {
        try_eventually("the replica has scrubbed its files", SCRUB_TIMEOUT, || async {
            let metrics = Metrics::parse(&Client::new().get(format!("{}/metrics", cluster.url(node))).await.text())?;
            anyhow::ensure!(metrics.get("catalog_scrubbed_index") >= erased["revision"].as_f64().unwrap(), "{node}");
            assert_eq!(metrics.get("catalog_erasure_pending"), 0.0);
            Ok(())
        })
        .await
        .unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erased_customer_leaves_every_file_and_retries_agree() {
    let cluster = TestCluster::start("erasure", Options::new().secure().set("log_requests", true)).await;
    let (replicas, everywhere) = (cluster.catalogs(), &cluster.cluster.run_dir);
    ctl(&cluster, &["hold", "1", "--customer", CUSTOMER, "--note", NOTE]).await.expect(0);
    let mut place = purchase(CUSTOMER, 100);
    (place["wait"], place["seconds"]) = (true.into(), 600.into());
    post(&cluster, "/v1/holds", "place", &place).await.expect(202);
    let mut order = purchase(CUSTOMER, 1);
    order["lines"][0]["item_number"] = 2.into();
    ctl(&cluster, &["add-stock", "2", "1000"]).await.expect(0);
    ctl(&cluster, &["buy", "2", "--customer", KEPT]).await.expect(0);
    let first = post(&cluster, "/v1/orders", "first", &order).await.expect(201).json();
    post(&cluster, "/v1/orders", "refused", &purchase(REFUSED, 5000)).await.expect(409);
    Client::new().get(format!("{}/v1/orders?customer={CUSTOMER}", cluster.front())).await;

    // A name that is only in the log. This scrub also moves the others into snapshots and compressed tables.
    assert_found(REFUSED, everywhere, &["log"]);
    let (erased, _) = erase(&cluster, REFUSED).await;
    assert_eq!((&erased["orders"], &erased["holds"]), (&json!(0), &json!(0)));
    wait_scrubbed(&cluster, &replicas, &erased).await;
    assert_gone(REFUSED, everywhere);

    // More than one round erases.
    post(&cluster, "/v1/orders:batch", "batch", &json!({"orders": vec![&order; 600]})).await.expect(200);
    cluster.wait_equal_hashes().await;
    for node in &replicas {
        fs::write(cluster.data(node).join("restore.new"), CUSTOMER).unwrap();
        assert_found(CUSTOMER, &cluster.data(node), &["log", "sst", "snap"]);
        assert_found(NOTE, &cluster.data(node), &["log", "sst", "snap"]);
    }

    // One replica misses the erasure and catches up by snapshot. Another crashes right after it.
    let (absent, present) = replicas.split_first().unwrap();
    cluster.kill(absent).await;
    cluster.leader().await;
    let (erased, is_exact) = erase(&cluster, CUSTOMER).await;
    for (kind, all) in [("orders", 601), ("holds", 2)] {
        let counted = erased[kind].as_u64().unwrap();
        assert!(counted == all || (counted < all && !is_exact), "{erased}");
    }
    cluster.kill(&present[0]).await;
    cluster.restart(&present[0]).await;
    wait_scrubbed(&cluster, present, &erased).await;
    cluster.restart(absent).await;
    wait_scrubbed(&cluster, &replicas, &erased).await;
    assert!(cluster.log(absent).contains("installing the snapshot"));
    assert_gone(CUSTOMER, everywhere);
    assert_gone(NOTE, everywhere);
    assert_found(KEPT, everywhere, &["sst", "snap"]);

    let mut expected = first;
    expected.as_object_mut().unwrap().retain(|name, _| name != "customer" && name != "note");
    expected["erased"] = true.into();
    for node in &replicas {
        let retry = eventually("this replica answers the retry", || async {
            ctl(&cluster, &["transfer-leader", node]).await;
            let retry = post(&cluster, "/v1/orders", "first", &order).await;
            anyhow::ensure!(retry.served_by() == node, "{retry:?}");
            Ok(retry)
        })
        .await;
        assert_eq!(retry.expect(201).json(), expected, "{node}");
    }
    cluster.wait_equal_hashes().await;
}
