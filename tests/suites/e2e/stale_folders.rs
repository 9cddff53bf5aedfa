//! A replica that starts with an older folder, another replica's folder or another address is refused, and says what to
//! do.

use std::fs;

use cluster_config::launch::free_addresses;
use tests::{Options, TestCluster, disk::damage::copy, eventually};

use crate::shop::Shop;

/// Starts `node` and waits until it has ended with `words`.
async fn is_refused(cluster: &TestCluster, node: &str, words: &str) {
    let told = last_words(cluster, node).await;
    assert!(told.contains(words) && told.contains(&format!("cluster-config replace {node}")), "{told:.2000}");
}

/// Starts `node`, and returns what it logs until it ends.
async fn last_words(cluster: &TestCluster, node: &str) -> String {
    let told_before = cluster.log(node).len();
    cluster.launch(node);
    eventually("it has ended", || async {
        let is_gone = cluster.cluster.process(node).is_none();
        is_gone.then_some(()).ok_or_else(|| format!("{node} still runs"))
    })
    .await;
    let log = cluster.log(node);
    log[told_before.min(log.len())..].to_owned()
}

fn put(from: &std::path::Path, to: &std::path::Path) {
    fs::remove_dir_all(to).expect("the folder of before");
    copy(from, to).expect("a folder can be copied");
}

/// The older folder lacks acknowledged sales. As a voter it could help to lose them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_folder_is_refused_also_after_all_others_were_restarted() {
    let cluster = TestCluster::start("older", Options::new()).await;
    let shop = Shop::new(&cluster);
    let (data, older) = (cluster.data("catalog-2"), cluster.cluster.run_dir.join("older"));
    cluster.stop("catalog-2").await;
    copy(&data, &older).expect("its folder can be copied");
    cluster.restart("catalog-2").await;
    for _ in 0..5 {
        shop.buy(1).await;
    }
    for node in ["catalog-1", "catalog-2", "catalog-3"] {
        cluster.stop(node).await;
    }
    put(&older, &data);
    for node in ["catalog-1", "catalog-3"] {
        cluster.launch(node);
    }
    cluster.wait_serving(&["catalog-1", "catalog-3"]).await.expect("two of three serve");
    is_refused(&cluster, "catalog-2", "is an older copy of itself").await;
    assert_eq!(shop.stock(1).await, 95);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folder_of_another_replica_is_refused() {
    let cluster = TestCluster::start("copied", Options::new()).await;
    cluster.stop("catalog-2").await;
    cluster.stop("catalog-3").await;
    put(&cluster.data("catalog-3"), &cluster.data("catalog-2"));
    cluster.restart("catalog-3").await;
    is_refused(&cluster, "catalog-2", "this is not the disk with which catalog-2 is a member").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_container_with_a_lost_disk_advises_no_command_that_it_lacks() {
    let cluster = TestCluster::start("lost-volume", Options::new()).await;
    cluster.stop("catalog-2").await;
    fs::remove_dir_all(cluster.data("catalog-2")).expect("its folder");
    let variable = ("CATALOG_STORE_IN_CONTAINER".into(), "yes".into());
    cluster.override_start("catalog-2", |start| start.environment.push(variable));
    let told = last_words(&cluster, "catalog-2").await;
    assert!(told.contains("this disk is empty") && told.contains("the steps for containers"), "{told:.2000}");
    assert!(!told.contains("cluster-config"), "{told:.2000}");
}

/// Otherwise it would serve but receive nothing, because the other replicas use the old address.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_changed_only_in_the_layout_is_refused() {
    let cluster = TestCluster::start("moved", Options::new()).await;
    cluster.stop("catalog-2").await;
    let before = cluster.cluster.layout.catalogs[1].peer.clone();
    let free = free_addresses(1).expect("a free port").remove(0);
    let layout = fs::read_to_string(&cluster.cluster.selector).expect("the layout");
    fs::write(&cluster.cluster.selector, layout.replace(&before, &free)).expect("the layout");
    cluster.launch("catalog-2");
    eventually("it is refused, and never ready before", || async {
        let Some(_) = cluster.cluster.process("catalog-2") else { return Ok(()) };
        assert!(cluster.ready("catalog-2").await.is_err(), "a replica that nobody reaches says that it is ready");
        Err("it still runs".to_owned())
    })
    .await;
    let told = cluster.log("catalog-2");
    assert!(told.contains(&format!("the group reaches catalog-2 at {before}")), "{told:.3000}");
}
