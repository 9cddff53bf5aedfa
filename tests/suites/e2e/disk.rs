//! Lost disks: a replica must not return under its old id with an empty disk.

use tests::{Options, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

/// A replica without its data folder is refused with a clear message. The others continue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_disk_is_refused() {
    let cluster = TestCluster::start("lost-disk", Options::new()).await;
    let shop = Shop::new(&cluster);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    cluster.kill("catalog-2").await;
    std::fs::remove_dir_all(cluster.data("catalog-2")).expect("its data can be removed");
    let said_before = cluster.log("catalog-2").len();
    cluster.launch("catalog-2");
    let said = eventually("catalog-2 says what is wrong and what to do", || async {
        assert!(cluster.ready("catalog-2").await.is_err(), "it must not serve");
        let said = cluster.log("catalog-2")[said_before..].to_owned();
        if said.contains("new id") { Ok(said) } else { Err(said) }
    })
    .await;
    cluster.say(said.lines().find(|line| line.contains("new id")).unwrap_or_default());
    eventually("catalog-2 ends", || async {
        if cluster.cluster.process("catalog-2").is_none() { Ok(()) } else { Err("it runs") }
    })
    .await;
    assert_eq!(shop.buy(1).await.text(), BOUGHT, "the others go on");
    assert_eq!(shop.stock(1).await, 98);
}

/// If a majority loses its disks, it must not found a second group beside the last replica.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_with_lost_disks_found_no_second_group() {
    let cluster = TestCluster::start("second-group", Options::new().set("deadline_ms", 1_500)).await;
    let shop = Shop::new(&cluster);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    cluster.wait_caught_up().await;
    // An entry's rows are written a moment after it is applied, but before the next one is.
    shop.get("/update_c/2/7").await.expect(200);
    cluster.wait_caught_up().await;
    cluster.kill_at_once(&cluster.catalogs());
    for node in ["catalog-1", "catalog-2"] {
        std::fs::remove_dir_all(cluster.data(node)).expect("its data can be removed");
    }
    let said_before = cluster.log("catalog-1").len();
    for node in cluster.catalogs() {
        cluster.launch(&node);
    }
    eventually("catalog-1 refuses to serve with an empty disk", || async {
        assert!(cluster.ready("catalog-1").await.is_err());
        let said = cluster.log("catalog-1")[said_before..].to_owned();
        if said.contains("new id") { Ok(()) } else { Err(said) }
    })
    .await;
    eventually("catalog-3 says that it cannot serve alone", || async {
        if cluster.ready("catalog-3").await.is_err() { Ok(()) } else { Err("ready") }
    })
    .await;
    assert_eq!(shop.buy(1).await.status, 503);
    let survivor = cluster.status("catalog-3").await;
    assert_eq!((survivor.orders, survivor.items), (1, 7), "what the last replica knows is untouched");
}
