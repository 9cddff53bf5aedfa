//! Erasure by age on real replicas: through a failover, into the files and the index, and after a recovery.

use std::{fs, time::Duration};

use anyhow::{Context, bail, ensure};
use catalog_model::{
    protocol::ReadAt,
    v2::{Data, ErasurePreviewQuery, ErasureRun, ReadScope},
};
use serde_json::json;
use tests::{
    Options, TestCluster,
    archive::{TestArchive, files, plain},
    disk::Disk,
    eventually,
    shop::Shop,
    try_eventually,
    watcher::direct_client,
};
use tokio::time::Instant;

// No four bytes of these occur anywhere else, so compression leaves the first copy in each block as it is.
const OLD: &str = "Zq7xKw9vJb3Y";
const RECENT: &str = "Ej0UkT3oNi8C";
const ORDERS: u64 = 1_000;
/// RocksDB flushes at the lowest priority, so a scrub is slow beside other tests.
const SCRUB_TIMEOUT: Duration = Duration::from_secs(300);

async fn read(cluster: &TestCluster, scope: ReadScope) -> anyhow::Result<Data> {
    let deadline = Instant::now() + Duration::from_secs(5);
    Ok(direct_client(&cluster.cluster.layout).read_v2(None, &scope, ReadAt::Linearizable, deadline).await?.data)
}

async fn wait_for_run(cluster: &TestCluster, condition: fn(&ErasureRun) -> bool) -> ErasureRun {
    eventually("the run has come that far", || async {
        let Data::Retention(status) = read(cluster, ReadScope::Retention).await? else { bail!("no status") };
        status.run.filter(condition).with_context(|| format!("{status:?}"))
    })
    .await
}

fn is_on_disk(cluster: &TestCluster, node: &str, text: &str) -> bool {
    let files = files(&cluster.data(node)).into_iter().filter(|file| !file.ends_with("reserve"));
    files.filter_map(|file| fs::read(file).ok()).any(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_orders_are_erased_through_a_failover_with_one_scrub_and_stay_so_after_a_recovery() {
    let archive = TestArchive::new();
    let three_days_ago = |cluster: &TestCluster| {
        let disk = Disk::prepare(cluster).unwrap();
        cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, -3 * 86_400_000));
        disk
    };
    let (cluster, disk) = TestCluster::start_after("retention", archive.add_to(Options::new()), three_days_ago).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 2 * ORDERS).await.number;
    let order = |customer| json!({"lines": [{"item_number": item, "quantity": 1}], "customer": customer});
    let batch = json!({"orders": vec![order(OLD); ORDERS as usize]});
    shop.post_under("old", "frontend-1", "/v1/orders:batch", batch).await.expect(200);
    cluster.catalogs().iter().for_each(|node| disk.heal(node));
    for node in &cluster.cluster.layout.catalogs {
        eventually("this replica's preview counts by today's date", || async {
            let scope = ReadScope::ErasurePreview(ErasurePreviewQuery::new(2));
            let catalog = direct_client(&cluster.cluster.layout);
            let deadline = Instant::now() + Duration::from_secs(5);
            let data = catalog.read_v2(Some(node.id), &scope, ReadAt::Local, deadline).await?.data;
            ensure!(matches!(&data, Data::ErasurePreview(survey) if survey.orders == ORDERS), "{data:?}");
            Ok(())
        })
        .await;
    }
    shop.post("/v1/orders", order(RECENT)).await.expect(201);
    let most = json!({"lines": [{"item_number": item, "quantity": ORDERS - 2}], "seconds": 3_600});
    shop.post("/v1/holds", most).await.expect(201);
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();

    // Slow syncs stretch the run, so that the leader dies within it.
    let leader = cluster.leader().await;
    cluster.catalogs().iter().for_each(|node| disk.slow(node, Duration::from_millis(100)));
    shop.patch("/v1/shop", json!({"erase_after_days": 2, "confirm_erasure": true})).await.expect(200);
    wait_for_run(&cluster, |run| run.orders > 0).await;
    cluster.kill(&leader).await;
    cluster.catalogs().iter().for_each(|node| disk.heal(node));
    let run = wait_for_run(&cluster, |run| run.finished_ms.is_some()).await;
    assert_eq!((run.due, run.orders), (ORDERS, ORDERS));
    for node in cluster.catalogs().iter().filter(|node| **node != leader) {
        let scrubs = try_eventually("the replica has scrubbed its files", SCRUB_TIMEOUT, || async {
            let log = cluster.log(node);
            ensure!(log.contains(&format!("scrubbed erasures up to revision {} ", run.revision)), "{node}");
            Ok(log.matches("scrubbed erasures").count())
        });
        assert_eq!(scrubs.await.unwrap(), 1);
        assert!(!is_on_disk(&cluster, node, OLD) && is_on_disk(&cluster, node, RECENT), "{node}");
        assert_eq!(shop.metric(node, "catalog_retention_lag_seconds").await, 0.0);
        eventually("the held stock is measured", || async {
            (shop.metric(node, "catalog_items_mostly_held").await == 1.0).then_some(()).ok_or("not yet")
        })
        .await;
    }
    assert_eq!(shop.get(&format!("/v1/orders?customer={OLD}")).await.expect(200).json()["orders"], json!([]));

    // The last entries of the run are lost with the store.
    cluster.wait_archived().await.unwrap();
    let (backup, _) = archive.recover(&["--until", &(run.revision - 5).to_string()]).await.unwrap();
    let content = plain(&backup).unwrap();
    assert!(!content.contains(OLD) && content.contains(RECENT));
    for node in cluster.catalogs() {
        if node != leader {
            cluster.kill(&node).await;
        }
        fs::remove_dir_all(cluster.data(&node)).unwrap();
    }
    let (is_staged, said) = cluster.restore(&backup.to_string_lossy()).await;
    assert!(is_staged && said.contains("the backup has erase_after_days = 2"), "{said}");
    cluster.start_all().await.unwrap();
    let resumed = wait_for_run(&cluster, |run| run.finished_ms.is_some()).await;
    assert_eq!(resumed.started_ms, run.started_ms);
    assert!(resumed.finished_ms > run.finished_ms);
}
