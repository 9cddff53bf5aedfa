//! What `--rescue` and `--restore` report is true, also with damaged folders, pipes and forgotten steps.

use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::Value;
use tests::{Options, TestCluster, eventually};

use crate::{
    backup::sh,
    shop::{BOUGHT, Shop},
};

async fn buy(cluster: &TestCluster, times: usize) {
    let shop = Shop::new(cluster);
    let item = shop.own_item(1, 1_000).await;
    for _ in 0..times {
        assert_eq!(shop.buy(item.number).await.text(), BOUGHT);
    }
}

/// Damages the middle of the newest file of a kind. Returns the file and its new content.
fn flip_a_bit(folder: &Path, extension: &str) -> (PathBuf, Vec<u8>) {
    let files = fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path());
    let file = files.filter(|path| path.extension().is_some_and(|end| end == extension)).max().expect("a file");
    let mut bytes = fs::read(&file).expect("a file");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(&file, &bytes).expect("a file");
    (file, bytes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_names_the_revisions_that_damage_has_cost() {
    let cluster = &TestCluster::start("rescue-damage", Options::single()).await;
    buy(cluster, 80).await;
    cluster.ctl(&["snapshot"]).await;
    buy(cluster, 20).await;
    let last = cluster.status("catalog-1").await.applied;
    cluster.stop("catalog-1").await;
    sh(cluster, "catalog-raft --rescue catalog-1 whole", 0, "has 100 orders").await;
    sh(cluster, "stat -c mode=%a whole", 0, "mode=600").await;
    sh(cluster, "catalog-raft --rescue catalog-1 whole", 1, "exists already").await;
    sh(cluster, "catalog-raft --rescue catalog-1 catalog-1/new/file", 1, "is inside").await;

    sh(cluster, "cp -r catalog-1 copy", 0, "").await;
    flip_a_bit(&cluster.data("copy/snapshots"), "snap");
    sh(cluster, "catalog-raft --rescue copy without-snapshot", 0, "has 100 orders").await;

    let (wal, bytes) = flip_a_bit(&cluster.data("catalog-1/db"), "log");
    let said = sh(cluster, "catalog-raft --rescue catalog-1 part", 3, "INCOMPLETE").await;
    let part: Value =
        serde_json::from_str(&sh(cluster, "catalogctl -o json backup --check part", 0, "").await).expect("JSON");
    assert_eq!(part["orders"], 80, "the snapshot has more than what is left of the WAL");
    let first = part["revision"].as_u64().expect("a number") + 1;
    assert!(said.contains(&format!("revisions {first} to {last} were synced, and are lost")), "{said}");
    assert!(fs::read(&wal).expect("a file") == bytes, "the folder is not changed");
    sh(cluster, "rm catalog-1/mark; catalog-raft --rescue catalog-1 unsure", 3, "may be lost").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_restore_from_a_pipe_has_the_orders_its_own_revisions_and_an_audit_line() {
    let cluster = &TestCluster::start("restore-twice", Options::single().secure()).await;
    let shop = Shop::new(cluster);
    buy(cluster, 3).await;
    let ledger = shop.ledger("frontend-1").await;
    let made = cluster.backup(&cluster.data("b"), "catalog-1").await;
    let second = &ledger[2]["time"].as_str().expect("a time")[..19];
    let origin =
        format!("last write at {second}Z, in the cluster of catalog-1 at {}", cluster.cluster.layout.catalogs[0].peer);
    for (before, restore) in
        ["catalog-raft -i 1 --restore <(cat b)", "cat b | catalog-raft -i 1 --restore -"].iter().enumerate()
    {
        buy(cluster, 2).await;
        let seen = cluster.status("catalog-1").await.applied;
        cluster.kill("catalog-1").await;
        sh(cluster, "rm -r catalog-1; head -c -1 b | catalog-raft -i 1 --restore -", 1, "is damaged").await;
        assert_eq!(sh(cluster, "ls -A catalog-1", 0, "").await, "");
        // What a restore leaves when it is killed.
        sh(cluster, "head -c 99 b > catalog-1/restore.new; timeout 60 catalog-raft -i 1", 1, "restore again").await;
        let said = sh(cluster, restore, 0, &origin).await;
        assert!(said.contains(&format!("staged as {}", cluster.data("catalog-1/restore.backup").display())));
        sh(cluster, "cmp b catalog-1/restore.backup; stat -c mode=%a catalog-1/restore.backup", 0, "mode=600").await;
        cluster.start_all().await.expect("it serves again");
        shop.wait_for_new_store().await;

        assert_eq!(shop.ledger("frontend-1").await, ledger);
        let revision = cluster.status("catalog-1").await.applied;
        assert!((seen + 1..1 << 53).contains(&revision), "{revision} after {seen}");
        cluster.reopen().await;
        buy(cluster, 5).await;
        eventually("a watcher is told to start anew", || async {
            let status = shop.get(&format!("/v1/watch?after={seen}")).await.status;
            if status == 410 { Ok(()) } else { Err(status) }
        })
        .await;
        eventually("the restore has an audit line", || async {
            let text = fs::read_to_string(cluster.data("catalog-1.audit.jsonl")).unwrap_or_default();
            let lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            let count =
                lines.filter(|line| line["what"] == "restore a backup" && line["revision"] == made["revision"]).count();
            if count == before + 1 { Ok(()) } else { Err(text) }
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_names_the_replica_whose_old_folder_was_forgotten() {
    let cluster = &TestCluster::start("restore-forgotten", Options::new()).await;
    buy(cluster, 3).await;
    cluster.backup(&cluster.data("b"), "catalog-3").await;
    cluster.kill_at_once(&cluster.catalogs());
    sh(cluster, "rm -r catalog-[12]; catalog-raft -i 1 --restore b", 1, "catalog-3 still has data").await;

    // On another machine, the folder is found only at the start.
    sh(cluster, "mv catalog-3 away; catalog-raft -i 1 --restore b; mv away catalog-3", 0, "staged").await;
    cluster.launch("catalog-3");
    let why = sh(cluster, "timeout 60 catalog-raft -i 1", 1, "old data is left on catalog-3").await;
    assert!(why.contains("restore again") && !why.contains("replace"), "{why}");
    sh(cluster, "timeout 60 catalog-raft -i 2", 1, "catalog-3 still has its old folder").await;

    cluster.kill("catalog-3").await;
    fs::remove_dir_all(cluster.data("catalog-3")).expect("its folder");
    cluster.start_all().await.expect("it serves again");
    Shop::new(cluster).wait_for_new_store().await;
    assert_eq!(Shop::new(cluster).ledger("frontend-1").await.len(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_refuses_a_replica_that_would_not_keep_the_store_closed() {
    let older = |cluster: &TestCluster| {
        let level = ("CATALOG_TEST_NEWEST_LEVEL".into(), "11".into());
        cluster.override_start("catalog-3", |start| start.environment.push(level));
    };
    let (cluster, ()) = &TestCluster::start_after("restore-mixed", Options::new(), older).await;
    buy(cluster, 3).await;
    cluster.backup(&cluster.data("b"), "catalog-2").await;
    cluster.kill_at_once(&cluster.catalogs());
    sh(cluster, "rm -r catalog-[123]; catalog-raft -i 1 --restore b", 0, "staged").await;
    cluster.launch("catalog-2");
    cluster.launch("catalog-3");
    sh(cluster, "timeout 60 catalog-raft -i 1", 1, "catalog-3 runs an older release").await;

    cluster.kill("catalog-3").await;
    cluster.override_start("catalog-3", |start| start.environment.clear());
    cluster.start_all().await.expect("all serve again");
    let shop = Shop::new(cluster);
    shop.wait_for_new_store().await;
    assert_eq!(shop.get("/v1/shop?read=linearizable").await.json()["closed"], true);
}
