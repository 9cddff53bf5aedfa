//! A store whose release is too old for a rolling upgrade: all its servers must be stopped at once.

use std::{cell::RefCell, fs, time::Duration};

use futures::future::{join, join_all};
use serde_json::{Value, json};
use tests::{
    Options, Request, TestCluster,
    cluster::binaries,
    eventually,
    release::{EARLIER_LEVEL, binaries_of_1_2_0},
    shop::Shop,
    trial::ITEMS,
};

use super::{start_release, switch, wait_for_level};
use crate::backup::sh;

const LEVEL_OF_1_2_0: u8 = 8;
const CUSTOMERS: usize = 8;
/// How many orders are acknowledged before the servers are killed.
const ORDERS_BEFORE_THE_KILL: usize = 300;
/// How long a refused replica is watched: longer than a restarted replica needs to catch up.
const REFUSED_FOR: Duration = Duration::from_secs(3);
/// The page with the steps, which a refusal must name.
const UPGRADE_PAGE: &str = "docs/operator/upgrade.md";

/// Orders item 1 until the front end is gone, and adds each acknowledged order to `acknowledged`.
async fn order_until_killed(shop: &Shop<'_>, customer: usize, acknowledged: &RefCell<Vec<Value>>) {
    let body = json!({"lines": [{"item_number": 1, "quantity": 1}]}).to_string();
    for number in 0.. {
        let request = Request::post(shop.cluster.front() + "/v1/orders", body.clone());
        let request = request.header("idempotency-key", format!("{customer}-{number}"));
        let Ok(answer) = shop.client.try_send(request).await else { return };
        if answer.status != 503 {
            acknowledged.borrow_mut().push(answer.expect(201).json());
        }
    }
}

/// The fields of an order that both releases show.
fn facts(order: &Value) -> [&Value; 4] {
    ["id", "revision", "time", "total"].map(|name| order.get(name).expect("a field of each order"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_that_are_killed_under_load_start_with_the_new_programs_and_have_every_order() {
    let Some(old) = binaries_of_1_2_0() else { return };
    let cluster = &start_release(&old, LEVEL_OF_1_2_0, "upgrade-at-once", Options::new()).await;
    let shop = &Shop::new(cluster);
    let acknowledged = RefCell::default();
    let customers = join_all((0..CUSTOMERS).map(|customer| order_until_killed(shop, customer, &acknowledged)));
    let kill = async {
        eventually("enough orders are acknowledged", || async {
            let count = acknowledged.borrow().len();
            if count >= ORDERS_BEFORE_THE_KILL { Ok(()) } else { Err(count) }
        })
        .await;
        cluster.kill_at_once(&cluster.cluster.nodes());
    };
    join(customers, kill).await;

    cluster.cluster.install_binaries(&binaries().expect("built programs")).expect("copies");
    cluster.start_all().await.expect("the new programs serve");
    wait_for_level(cluster, shop, EARLIER_LEVEL).await;
    let mut acknowledged = acknowledged.into_inner();
    acknowledged.push(shop.order_with_retries("after-the-upgrade", 1).await);
    cluster.wait_equal_hashes().await;
    let ledger = shop.ledger("frontend-1").await;
    for order in &acknowledged {
        assert_eq!(ledger.iter().filter(|stored| facts(stored) == facts(order)).count(), 1, "{order}");
    }
    let (_, first_stock) = ITEMS[0];
    assert_eq!(shop.stock(1).await + shop.units_ordered(1).await, first_stock);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_launcher_refuses_a_rolling_upgrade_before_it_changes_anything() {
    let Some(old) = binaries_of_1_2_0() else { return };
    let cluster = &start_release(&old, LEVEL_OF_1_2_0, "upgrade-refused", Options::new()).await;
    cluster_config::clusters::remember(&cluster.cluster).expect("a file");
    let processes = || Vec::from_iter(cluster.cluster.nodes().iter().map(|node| cluster.cluster.pid(node)));
    let before = processes();

    // The refusal suggests commands of make only in a clone.
    let clone = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let new = std::path::absolute(binaries().expect("built programs")).expect("a path");
    let upgrade = format!("cd '{clone}'; cluster-config --run-dir \"$OLDPWD\" restart all --from '{}'", new.display());
    sh(cluster, &upgrade, 1, "make down").await;
    assert_eq!(processes(), before);
    for program in cluster_config::launch::BINARIES {
        let installed = fs::read(cluster.data("bin").join(program)).expect("a program");
        assert!(installed == fs::read(old.join(program)).expect("a program"), "{program} was replaced");
    }
    Shop::new(cluster).order_with_retries("after-the-refusal", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_new_replica_stays_out_of_the_group_and_can_go_back() {
    let Some(old) = binaries_of_1_2_0() else { return };
    let cluster = &start_release(&old, LEVEL_OF_1_2_0, "upgrade-by-hand", Options::new()).await;
    let shop = Shop::new(cluster);
    shop.order_with_retries("before", 1).await;
    cluster.stop("catalog-3").await;
    assert!(!cluster.log("catalog-3").contains(UPGRADE_PAGE), "only the new program may name the page");
    cluster.cluster.install(&binaries().expect("built programs").join("catalog-raft")).expect("a copy");
    cluster.launch("catalog-3");
    cluster.wait_for_log("catalog-3", UPGRADE_PAGE).await;

    let meanwhile = shop.order_with_retries("meanwhile", 1).await;
    tokio::time::sleep(REFUSED_FOR).await;
    assert_is_left_out(cluster, "catalog-3", meanwhile["revision"].as_u64().expect("a revision")).await;
    shop.order_with_retries("still", 1).await;

    switch(cluster, &["catalog-3"], &old).await;
    cluster.wait_equal_hashes().await;
    assert_eq!(cluster.status("catalog-3").await.orders, 3);
}

/// The replica `node` must be unready, and must not have received the log entry `revision`.
async fn assert_is_left_out(cluster: &TestCluster, node: &str, revision: u64) {
    let status = cluster.status(node).await;
    assert!(status.last_log < revision, "{status:?}");
    Shop::new(cluster).get_at(node, "/readyz").await.expect(503);
}
