//! A store of the previous release has an entry on which the rules of this release panic.

use serde_json::json;
use tests::{Options, archive::TestArchive, shop::Shop};

use super::start_previous;
use crate::backup::sh;

const WITH_BUG: &str = "CATALOG_TEST_PLANTED_BUG=order:unlucky";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_recovery_tools_stop_before_a_failed_entry_of_the_previous_release() {
    let archive = TestArchive::unencrypted();
    let options = archive.add_to(Options::new().steady().set("deadline_ms", 2_000));
    let Some((cluster, old, _)) = start_previous("old-failed-entry", options).await else { return };
    cluster.cluster.install(&old.join("catalogctl")).unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    let shop = Shop::new(&cluster);
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": "unlucky"});
    let archived = shop.post_under("first", "frontend-1", "/v1/orders", order.clone()).await.expect(201).revision();
    cluster.wait_archived().await.unwrap();
    let recover = format!("{WITH_BUG} catalog-raft --recover {} recovered", archive.url);
    sh(&cluster, &recover, 3, &format!("cannot apply entry {archived} ")).await;
    sh(&cluster, "catalogctl -o json backup --check recovered", 0, &format!("\"revision\":{}", archived - 1)).await;

    // Without its followers, the leader logs the next order and never applies it, as if it had crashed on it.
    let leader = cluster.leader().await;
    cluster.kill_at_once(&cluster.followers().await);
    shop.post_under("second", "frontend-1", "/v1/orders", order).await.expect(503);
    cluster.kill(&leader).await;
    let rescue = format!("{WITH_BUG} catalog-raft --rescue {leader} rescued");
    let said = sh(&cluster, &rescue, 3, "another build has used this folder").await;
    assert!(said.contains("has 1 orders") && said.contains("(Buy, id "), "{said}");

    cluster_config::clusters::remember(&cluster.cluster).unwrap();
    let rescue = format!("{WITH_BUG} cluster-config --run-dir \"$PWD\" rescue");
    sh(&cluster, &rescue, 1, "has run build ").await;
    sh(&cluster, &format!("{rescue} --force"), 0, "blocked requests: ").await;
    assert_eq!(shop.units_ordered(1).await, 1);
}
