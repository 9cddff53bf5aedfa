//! A replica rebuilds a damaged snapshot, and stops serving when its database is damaged.

use std::{
    fs::{self, File},
    os::unix::fs::FileExt,
    path::PathBuf,
    time::{Duration, SystemTime},
};

use anyhow::ensure;
use serde_json::json;
use tests::{Options, TestCluster, disk::damage::files, eventually, shop::Shop};

fn snapshot(cluster: &TestCluster, node: &str) -> Option<PathBuf> {
    files(&cluster.data(node), ("", "snapshots", |name| name.ends_with(".snap"))).into_iter().max()
}

fn open_snapshot(cluster: &TestCluster, node: &str) -> File {
    File::options().read(true).write(true).open(snapshot(cluster, node).unwrap()).unwrap()
}

fn flip(file: &File, at: u64) {
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 1], at).unwrap();
}

async fn wait_until_rebuilt(cluster: &TestCluster, node: &str) {
    eventually("the snapshot is rebuilt", || async {
        ensure!(Shop::new(cluster).metric(node, "catalog_damaged_snapshots_total").await == 1.0, "it is not noticed");
        ensure!(snapshot(cluster, node).is_some(), "there is none");
        Ok(())
    })
    .await;
}

async fn sell_and_snapshot(cluster: &TestCluster, nodes: &[String]) {
    let shop = Shop::new(cluster);
    let item = shop.own_item(1, 100).await;
    for order in 0..30 {
        shop.order_with_retries(&format!("order-{order}"), item.number).await;
    }
    for node in nodes {
        cluster.ctl(&["snapshot", node]).await;
    }
}

async fn order_for(cluster: &TestCluster, customer: &str) {
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": customer});
    Shop::new(cluster).post("/v1/orders", order).await.expect(201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_followers_rebuild_their_damaged_snapshots_and_an_erasure_removes_the_old_files() {
    let cluster = TestCluster::start("damaged-snapshots", Options::new().raft("log_kept_entries", 4)).await;
    let followers = cluster.followers().await;
    order_for(&cluster, "ada").await;
    sell_and_snapshot(&cluster, &followers).await;
    cluster.kill_at_once(&followers);
    for (node, is_header) in followers.iter().zip([true, false]) {
        let file = open_snapshot(&cluster, node);
        flip(&file, if is_header { 20 } else { file.metadata().unwrap().len() - 100 });
    }
    cluster.start_all().await.unwrap();
    for node in &followers {
        wait_until_rebuilt(&cluster, node).await;
        assert!(cluster.ctl(&["status"]).await.contains(&format!("{node}: a damaged snapshot was set aside")));
    }
    Shop::new(&cluster).order_with_retries("after", 1).await;
    cluster.ctl(&["erase-customer", "ada"]).await;
    eventually("the files with her name are gone", || async {
        followers.iter().find(|node| cluster.data(node).join("snapshots/last.damaged").exists()).map_or(Ok(()), Err)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_rebuilds_the_damaged_snapshot_that_a_follower_needs() {
    let cluster = TestCluster::start("damaged-transfer", Options::new().steady().raft("log_kept_entries", 4)).await;
    let (leader, behind) = (cluster.leader().await, cluster.followers().await.remove(0));
    cluster.kill(&behind).await;
    sell_and_snapshot(&cluster, std::slice::from_ref(&leader)).await;
    eventually("the log is purged", || async { (cluster.status(&leader).await.purged > 20).then_some(()).ok_or("no") })
        .await;
    let file = open_snapshot(&cluster, &leader);
    flip(&file, file.metadata().unwrap().len() - 100);
    cluster.restart(&behind).await;
    wait_until_rebuilt(&cluster, &leader).await;
    cluster.wait_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_replica_renews_a_snapshot_that_is_a_day_old() {
    let cluster = TestCluster::start("daily-snapshot", Options::single()).await;
    cluster.ctl(&["snapshot", "catalog-1"]).await;
    cluster.stop("catalog-1").await;
    let before = cluster.log("catalog-1").matches("snapshot of ").count();
    open_snapshot(&cluster, "catalog-1").set_modified(SystemTime::now() - Duration::from_secs(86_398)).unwrap();
    cluster.restart("catalog-1").await;
    eventually("it is renewed", || async {
        (cluster.log("catalog-1").matches("snapshot of ").count() > before).then_some(()).ok_or("not yet")
    })
    .await;
}

/// Flips a bit in each copy of `text` in the memory of one of this test's servers.
fn flip_in_memory(pid: i32, text: &str) -> std::io::Result<()> {
    let memory = File::options().read(true).write(true).open(format!("/proc/{pid}/mem"))?;
    for line in fs::read_to_string(format!("/proc/{pid}/maps"))?.lines().filter(|line| line.contains(" rw-p ")) {
        let mut bounds = line.split(['-', ' ']).map(|bound| u64::from_str_radix(bound, 16).unwrap());
        let (start, end) = (bounds.next().unwrap(), bounds.next().unwrap());
        let mut bytes = vec![0; (end - start) as usize];
        // A thread's stack may be gone by now.
        let _ = memory.read_exact_at(&mut bytes, start);
        for (page, _) in bytes.chunks(4096).enumerate().filter(|(_, page)| page.contains(&text.as_bytes()[0])) {
            let copies = (page * 4096..(page + 1) * 4096).filter(|at| bytes[*at..].starts_with(text.as_bytes()));
            copies.for_each(|at| flip(&memory, start + at as u64 + 5));
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_finds_a_flipped_bit_in_memory_and_that_replica_stops_serving() {
    let cluster = TestCluster::start("flipped-row", Options::new()).await;
    let (shop, victim, customer) = (Shop::new(&cluster), cluster.followers().await.remove(0), "Quintessa-0451");
    order_for(&cluster, customer).await;
    cluster.wait_caught_up().await;
    // The backup must not just send this one.
    cluster.ctl(&["snapshot", &victim]).await;
    if let Err(error) = flip_in_memory(cluster.cluster.pid(&victim).unwrap(), customer) {
        return tests::skip(format!("a server's memory cannot be written here: {error}"));
    }
    cluster.runs("catalogctl", &["backup", cluster.data("copy").to_str().unwrap(), "--from", &victim]).await;
    cluster.wait_for_log(&victim, "so it no longer serves").await;
    eventually("it says so", || async { (cluster.status(&victim).await.role == "differs").then_some(()).ok_or("no") })
        .await;
    assert!(shop.get_at(&victim, "/readyz").await.expect(503).text().contains("do not match their hash"));
    assert_eq!(shop.metric(&victim, "catalog_differing_replicas").await, 1.0);
    for _ in 0..9 {
        assert_eq!(shop.get("/v1/orders?read=linearizable").await.json()["orders"][0]["customer"], customer);
    }
}
