//! A store that has lost all its disks, or was restored, and the backups from before.

use std::fs;

use tests::{Options, TestCluster};

use crate::{backup::sh, shop::Shop};

const HOURLY: &str = "catalogctl backup hourly --keep-hourly 48 --keep-daily 30";
const WARNING: &str = "WARNING: this is not the store of the last backup";

fn lose_all_disks(cluster: &TestCluster) {
    cluster.kill_at_once(&cluster.cluster.nodes());
    fs::remove_dir_all(cluster.data("catalog-1")).unwrap();
}

/// The numbers of orders in the backups of the folder.
async fn orders_in_backups(cluster: &TestCluster) -> Vec<u64> {
    let said = sh(cluster, "for file in hourly/*; do catalogctl backup --check $file -o json; done", 0, "").await;
    let orders = |line: &str| serde_json::from_str::<serde_json::Value>(line).unwrap()["orders"].as_u64().unwrap();
    let mut orders: Vec<_> = said.lines().map(orders).collect();
    orders.sort_unstable();
    orders
}

async fn buy(cluster: &TestCluster, times: usize) {
    for _ in 0..times {
        Shop::new(cluster).buy(1).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_last_backup_before_a_new_store_or_a_restore_is_never_removed() {
    let cluster = TestCluster::start("histories", Options::single()).await;
    buy(&cluster, 3).await;
    assert!(!sh(&cluster, HOURLY, 0, "3 orders").await.contains(WARNING));
    sh(&cluster, "catalogctl backup one.backup", 0, "3 orders").await;

    lose_all_disks(&cluster);
    cluster.permit_new_store();
    cluster.start_all().await.unwrap();
    buy(&cluster, 1).await;
    let said = sh(&cluster, &format!("{HOURLY} -o json"), 0, WARNING).await;
    assert!(said.contains("\"other_history\":\"hourly/"), "{said}");
    assert_eq!(orders_in_backups(&cluster).await, [1, 3]);
    sh(&cluster, "catalogctl backup one.backup", 0, "one.backup.earlier-1 has 3").await;

    lose_all_disks(&cluster);
    cluster.launch("catalog-1");
    let refusal = cluster.wait_serving(&["catalog-1"]).await.unwrap_err().to_string();
    assert!(refusal.contains("without permission") && refusal.contains("--restore"), "{refusal}");

    let (is_staged, said) = cluster.restore(cluster.data("one.backup.earlier-1").to_str().unwrap()).await;
    assert!(is_staged, "{said}");
    cluster.start_all().await.unwrap();
    cluster.reopen().await;
    for _ in 0..2 {
        buy(&cluster, 1).await;
        sh(&cluster, "catalogctl backup hourly --keep 1", 0, "it is the last backup from before").await;
    }
    assert_eq!(orders_in_backups(&cluster).await, [1, 3, 5]);

    let name = format!("hourly/{}-20200101T000000Z-1.backup", cluster.cluster.layout.cluster);
    sh(
        &cluster,
        &format!("echo later > {name}; catalogctl backup hourly --keep 1; test -s {name}"),
        0,
        "cannot be read",
    )
    .await;
}
