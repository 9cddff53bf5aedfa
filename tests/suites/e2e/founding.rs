//! No store is founded by accident, and the commands that make room for another store leave a way back.

use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf};

use cluster_config::run_files::FOUNDED;
use tests::{Options, TestCluster};

use crate::shop::Shop;

/// Starts a store with `cluster-config up`, sells one unit of item 1, and stops the store.
async fn sold_one(name: &str) -> TestCluster {
    let mut cluster = TestCluster::prepare(name, &Options::single()).await;
    cluster.operate(&["up"]).await;
    Shop::new(&cluster).buy(1).await.expect(200);
    cluster.operate(&["down"]).await;
    cluster
}

/// Starts the store, and stops it again. Returns the stock of item 1, of which a new store has 100.
async fn stock(cluster: &mut TestCluster) -> u64 {
    cluster.operate(&["up"]).await;
    let stock = Shop::new(cluster).stock(1).await;
    cluster.operate(&["down"]).await;
    stock
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn up_founds_no_second_store_where_the_data_has_gone() {
    let mut cluster = sold_one("unmounted").await;
    // The run folder of 1.5.0 has data, but no note.
    fs::remove_file(cluster.data(FOUNDED)).unwrap();
    assert_eq!(stock(&mut cluster).await, 99);

    fs::rename(cluster.data("catalog-1"), cluster.data("away")).unwrap();
    let refusal = cluster.is_refused(&["up"]).await;
    assert!(refusal.contains("check that its disks are mounted"), "{refusal}");
    fs::remove_dir_all(cluster.data("catalog-1")).unwrap();
    fs::rename(cluster.data("away"), cluster.data("catalog-1")).unwrap();
    assert_eq!(stock(&mut cluster).await, 99);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_layout_can_refuse_even_the_first_up() {
    let cluster = TestCluster::prepare("no-first-up", &Options::single().set("allow_new_store", false)).await;
    assert!(cluster.is_refused(&["up"]).await.contains("without permission"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_store_that_clean_sets_aside_comes_back_as_printed() {
    let mut cluster = sold_one("cleaned").await;
    let said = cluster.operate(&["clean"]).await;
    assert_eq!(stock(&mut cluster).await, 100);
    cluster.operate(&["clean"]).await;
    let way_back = said.lines().find_map(|line| line.split_once("and run: ")).expect(&said).1;
    assert!(std::process::Command::new("sh").args(["-c", way_back]).status().unwrap().success());
    assert_eq!(stock(&mut cluster).await, 99);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn up_closes_old_data_and_logs_to_other_users() {
    let mut cluster = sold_one("private").await;
    fs::create_dir(cluster.data("catalog-7")).unwrap();
    fs::write(cluster.data("order-1.log.3"), "").unwrap();
    let paths = ["catalog-1", "catalog-7", "order-1.log.3", "frontend-1.out"].map(|name| cluster.data(name));
    let mode = |path: &PathBuf| path.metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(&paths[3]), 0o600);
    for path in &paths {
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    assert_eq!(stock(&mut cluster).await, 99);
    assert_eq!(paths.each_ref().map(|path| mode(path) & 0o077), [0; 4]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_that_is_set_aside_is_never_overwritten_and_comes_back() {
    let mut cluster = sold_one("aside").await;
    let moves = async |cluster: &TestCluster, line: &str, succeeds: bool, words: &str| {
        let run_dir = cluster.cluster.run_dir.to_str().unwrap();
        let arguments = Vec::from_iter(["--run-dir", run_dir].into_iter().chain(line.split(' ')));
        let (succeeded, said) = cluster.runs("catalog-raft", &arguments).await;
        assert!(succeeded == succeeds && said.contains(words), "{line}: {said}");
    };
    moves(&cluster, "--set-aside ../up", false, "use letters").await;
    moves(&cluster, "--set-aside first", true, "--put-back first brings it back").await;
    moves(&cluster, "--set-aside first", true, "no data to set aside").await;
    cluster.permit_new_store();
    assert_eq!(stock(&mut cluster).await, 100);

    moves(&cluster, "--set-aside first", false, "another name").await;
    moves(&cluster, "--put-back first", false, "add --set-aside").await;
    moves(&cluster, "--set-aside second --put-back frist", false, "one of [first]").await;
    moves(&cluster, "--set-aside second --put-back first", true, "is back").await;
    assert_eq!(stock(&mut cluster).await, 99);
    assert!(cluster.data("before.second/catalog-1/db").exists() && !cluster.data("before.first").exists());
}
