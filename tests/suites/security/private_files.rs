//! The data, logs and audit logs of servers are private to their owner, also those that an earlier release has left.

use std::{
    fs::{self, Permissions},
    os::unix::fs::{MetadataExt, PermissionsExt},
};

use serde_json::json;
use tests::{Options, TestCluster};

use crate::audit::line;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_and_existing_files_of_servers_are_private() {
    let cluster = TestCluster::start("private-files", Options::single().secure()).await;
    cluster.ctl(&["snapshot"]).await;
    line(&cluster, "catalog-1.audit", json!({"what": "write a snapshot"})).await;
    let is_private = |name: &str| cluster.data(name).metadata().unwrap().mode() & 0o077 == 0;
    let mut names = vec!["catalog-1", "catalog-1.log", "catalog-1.audit.jsonl", "order-1.log", "frontend-1.log"];
    for name in names.iter().chain(&["catalog-1/db", "catalog-1/db/CURRENT", "catalog-1/snapshots"]) {
        assert!(is_private(name), "{name}");
    }

    names.extend(["frontend-1.log.4", "order-1.audit-refused.jsonl.1"]);
    for name in names.iter().chain(&["catalog-1-notes"]) {
        if !cluster.data(name).exists() {
            fs::write(cluster.data(name), "").unwrap();
        }
        fs::set_permissions(cluster.data(name), Permissions::from_mode(0o755)).unwrap();
    }
    for node in ["catalog-1", "order-1", "frontend-1"] {
        cluster.stop(node).await;
        cluster.restart(node).await;
    }
    names.retain(|name| !is_private(name));
    assert!(names.is_empty() && !is_private("catalog-1-notes"), "{names:?}");
}
