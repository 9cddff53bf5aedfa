//! The front end, the order server, the archiver and the tools of one release, with replicas of the other.

use std::path::Path;

use cluster_config::launch::ARCHIVER;
use serde_json::{Value, json};
use tests::{
    Options, TestCluster,
    archive::TestArchive,
    shop::Shop,
    trial::{HELD, ITEMS},
};

use super::{archived_state, run, start_previous, switch, text_of};
use crate::trade;

const REPLICAS: [&str; 3] = ["catalog-1", "catalog-2", "catalog-3"];
const EDGE_SERVERS: [&str; 2] = ["order-1", "frontend-1"];
/// The items of the topic `Long`. A replica sends so many in three parts.
const LONG_LIST: usize = 2_400;
const BATCH: usize = 400;
/// Reads below `/v1/`, each with the field that has its rows.
const READS: [(&str, &str); 6] = [
    ("items?topic=t", "items"),
    ("orders?limit=1000", "orders"),
    ("orders?channel=etsy&fulfilment=shipped", "orders"),
    ("journal?order=newest&limit=1000", "entries"),
    ("sales?by=item", "rows"),
    ("stock?limit=1000", "rows"),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_other_programs_of_the_previous_release_work_with_new_replicas() {
    let archive = TestArchive::new();
    let Some((cluster, old, new)) = start_previous("old-clients", options(&archive)).await else { return };
    switch(&cluster, &REPLICAS, &new).await;
    use_the_store(&cluster, &archive, &old).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_other_new_programs_work_with_replicas_of_the_previous_release() {
    let archive = TestArchive::new();
    let Some((cluster, _, new)) = start_previous("new-clients", options(&archive)).await else { return };
    switch(&cluster, &EDGE_SERVERS, &new).await;
    use_the_store(&cluster, &archive, &new).await;
}

fn options(archive: &TestArchive) -> Options {
    archive.add_to(Options::new().orders(1).steady())
}

/// The front end and the order server run the programs in the folder `own`, and the replicas those of the other
/// release.
async fn use_the_store(cluster: &TestCluster, archive: &TestArchive, own: &Path) {
    let shop = &Shop::new(cluster);
    cluster.cluster.install(&own.join("catalogctl")).expect("a copy");
    archive.start(cluster).expect("it starts");
    cluster.wait_archived().await.expect("it catches up");
    add_long_list(shop).await;
    trade::open(shop).await;
    trade::trade(shop, 1).await;
    assert_long_lists_are_whole(shop).await;
    let with_the_other_release = rows(shop).await;
    use_the_tools(cluster, own).await;

    let (revision, state_hash) = archived_state(cluster).await;
    let (_, printed) = archive.recover(&["--until", &revision.to_string()]).await.expect("a recovery");
    assert!(printed.contains(&format!("state hash {state_hash}")), "{state_hash} at {revision}: {printed}");
    cluster.stop(ARCHIVER).await;

    // The front end is restarted too, so that it cannot respond from its cache.
    switch(cluster, &REPLICAS, own).await;
    switch(cluster, &["frontend-1"], own).await;
    assert_eq!(rows(shop).await, with_the_other_release);
}

async fn add_long_list(shop: &Shop<'_>) {
    let item = |number| json!({"item_number": 10_000 + number, "title": "Volume", "topic": "Long", "cost": 1});
    for first in (0..LONG_LIST).step_by(BATCH) {
        let batch = json!({"items": Vec::from_iter((first..first + BATCH).map(item))});
        trade::run(shop, &format!("long-{first} POST /v1/items:batch {batch}")).await;
    }
}

/// The compatible routes have no pages, so the front end reads their lists in parts.
async fn assert_long_lists_are_whole(shop: &Shop<'_>) {
    let traded = trade::read(shop, "frontend-1", "items?topic=t").await["items"].as_array().expect("items").len();
    let all = ITEMS.len() + HELD.len() + traded + LONG_LIST;
    for (path, length) in [("/list", all), ("/search/Long", LONG_LIST)] {
        let list = shop.get(path).await.expect(200).json();
        assert_eq!(list.as_array().map(Vec::len), Some(length), "{path}");
    }
}

async fn rows(shop: &Shop<'_>) -> Vec<Value> {
    let mut all = Vec::new();
    for (path, field) in READS {
        let rows = trade::read(shop, "frontend-1", path).await[field].take();
        assert!(rows[0].is_object(), "{path} finds nothing");
        all.push(rows);
    }
    all
}

/// Reads the status, makes a backup, hands over, and changes the members, with the tools in the folder `programs`.
async fn use_the_tools(cluster: &TestCluster, programs: &Path) {
    let ctl = async |arguments: &[&str]| run(&programs.join("catalogctl"), cluster, arguments).await;
    let (_, state_hash) = cluster.wait_equal_hashes().await;
    let status = ctl(&["-o", "json", "status"]).await;
    assert!(status.matches(&state_hash).count() >= REPLICAS.len(), "{state_hash}: {status}");

    let backup = cluster.data("mixed.backup");
    ctl(&["backup", text_of(&backup)]).await;
    let checked = ctl(&["-o", "json", "backup", "--check", text_of(&backup)]).await;
    let checked: Value = serde_json::from_str(&checked).expect("a document");
    assert_eq!(checked["orders"], cluster.status("catalog-1").await.orders);

    let follower = cluster.followers().await.remove(0);
    ctl(&["transfer-leader", &follower]).await;
    assert_eq!(cluster.leader().await, follower);

    let launcher = programs.join("cluster-config");
    let run_dir = text_of(&cluster.cluster.run_dir);
    let added = run(&launcher, cluster, &["--run-dir", run_dir, "add"]).await;
    assert!(added.contains("catalog-4 has caught up"), "{added}");
    run(&launcher, cluster, &["--run-dir", run_dir, "remove", "catalog-4"]).await;
}
