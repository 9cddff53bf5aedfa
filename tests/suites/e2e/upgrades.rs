//! Upgrades, one server at a time. Programs built for tests can pretend to be of the previous release.

use std::path::PathBuf;

use serde_json::Value;
use tests::{
    Options, TestCluster, eventually,
    release::{EARLIER_LEVEL, FORMAT, NEWEST},
};

use crate::shop::{Customers, Shop, some_buys};

mod answers;
mod old_clients;
mod real_programs;

async fn level(shop: &Shop<'_>, node: &str) -> Value {
    shop.get_at(node, "/v1/status").await.expect(200).json()["level"].clone()
}

async fn wait_for_level(cluster: &TestCluster, shop: &Shop<'_>, wanted: u8) {
    for node in cluster.catalogs() {
        eventually(&format!("{node} is at level {wanted}"), || async {
            let level = level(shop, &node).await;
            anyhow::ensure!(level == wanted, "it is at {level}");
            Ok(())
        })
        .await;
    }
}

/// Waits for the backup of the state before the rise to the newest level, which a replica writes after that rise.
async fn rollback_backup(cluster: &TestCluster, node: &str) -> PathBuf {
    let backup = cluster.data(node).join(format!("before-level-{NEWEST}.backup"));
    eventually(&format!("{} exists", backup.display()), || async { std::fs::metadata(&backup) }).await;
    backup
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_are_upgraded_one_at_a_time_and_can_go_back_until_the_level_rises() {
    let start = |cluster: &TestCluster| {
        cluster.catalogs().iter().for_each(|node| cluster.set_earlier(node, true));
    };
    let (cluster, ()) = TestCluster::start_after("upgrade", Options::new(), start).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let scenario = async {
        some_buys(&shop, item.number).await;
        wait_for_level(&cluster, &shop, EARLIER_LEVEL).await;
        let upgrade = async |node: &str, earlier| {
            cluster.set_earlier(node, earlier);
            cluster.stop(node).await;
            cluster.restart(node).await;
            some_buys(&shop, item.number).await;
        };
        // The leader learns of the others' programs from their periodic reports.
        let all_are_new = async || {
            eventually("all are known to run the new version", || async {
                let said = cluster.ctl(&["upgrade"]).await;
                anyhow::ensure!(said.contains(&format!("rises from level {EARLIER_LEVEL} to {NEWEST} in")), "{said}");
                Ok(())
            })
            .await;
        };
        upgrade("catalog-2", false).await;
        let (succeeded, why) = cluster.runs("catalogctl", &["upgrade", "finish"]).await;
        assert!(!succeeded && why.contains("catalog-1 and catalog-3 must first run the new version"), "{why}");
        upgrade("catalog-3", false).await;
        upgrade("catalog-1", false).await;
        all_are_new().await;
        // Something is wrong with it: back again, with all data.
        upgrade("catalog-3", true).await;
        upgrade("catalog-3", false).await;
        all_are_new().await;
        assert!(cluster.ctl(&["upgrade", "hold"]).await.contains(&format!("held at level {EARLIER_LEVEL}")));
        wait_for_level(&cluster, &shop, EARLIER_LEVEL).await;
        eventually("the upgrade is finished", || async {
            let (succeeded, said) = cluster.runs("catalogctl", &["upgrade", "finish"]).await;
            anyhow::ensure!(
                succeeded && said.contains(&format!("at level {NEWEST}: no upgrade is under way")),
                "{said}"
            );
            Ok(())
        })
        .await;
        wait_for_level(&cluster, &shop, NEWEST).await;
        some_buys(&shop, item.number).await;
    };
    let (bought, _) = Customers::buy_during(&shop, item.number, 2, scenario).await;
    assert_eq!(shop.stock(item.number).await, 1_000_000 - bought);
    cluster.wait_equal_hashes().await;
    for node in cluster.catalogs() {
        let rollback = rollback_backup(&cluster, &node).await;
        cluster.ctl(&["backup", "--check", rollback.to_str().expect("a path that is text")]).await;
    }

    cluster.set_earlier("catalog-2", true);
    cluster.kill("catalog-2").await;
    cluster.launch("catalog-2");
    eventually("the previous release cannot go on", || async {
        anyhow::ensure!(cluster.cluster.process("catalog-2").is_none(), "it runs");
        Ok(())
    })
    .await;
    let log = cluster.log("catalog-2");
    assert!(log.contains(&format!("holds format {FORMAT}")) && log.contains("version that wrote it"), "{log}");
}

/// Nobody can go back to an earlier release, so there is nothing to wait for.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_group_is_at_the_newest_level_at_once() {
    let cluster = TestCluster::start("newest-level", Options::new()).await;
    for node in cluster.catalogs() {
        assert_eq!(level(&Shop::new(&cluster), &node).await, NEWEST, "{node} serves at an earlier level");
    }
}
