//! Runs the connector of `docs/developer/channels.md` against a mock marketplace. The tests are in `marketplace/`.

use std::process::Stdio;

use tests::{Options, TestCluster};
use tokio::process::Command;

use crate::{file, python::python_path};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_connector_keeps_the_true_stock_of_every_sku() {
    let Some(path) = python_path(&["python-clients"]) else { return };
    let cluster = TestCluster::start("marketplace", Options::new().quiet()).await;
    // So that `cluster-config` can kill and restart its servers.
    cluster_config::clusters::remember(&cluster.cluster).expect("a file");
    let programs = std::path::absolute(tests::cluster::binaries().expect("built programs")).expect("a path");
    let folders = ["tests/suites/guide/marketplace", "tests/suites/clients", "docs/marketplace"];
    let folders = folders.map(|name| file(name).display().to_string()).join(":");
    let status = Command::new("python3")
        .args(["-B", "-m", "unittest", "--verbose", "--buffer", "history", "listings", "outages", "odd_orders"])
        .env("PYTHONPATH", format!("{path}:{folders}"))
        .env("STORE_BIN", programs)
        .env("STORE_LAYOUT", &cluster.cluster.selector)
        .env("STORE_RUN_DIR", &cluster.cluster.run_dir)
        .env("STORE_URLS", cluster.front())
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .status();
    assert!(status.await.expect("Python runs").success(), "a test has failed: see its output");
}
