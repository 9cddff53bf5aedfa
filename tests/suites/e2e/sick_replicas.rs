//! A replica says what is wrong with its folder, its snapshots, its clock or its memory.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    process::Stdio,
    time::Duration,
};

use anyhow::ensure;
use serde_json::json;
use tests::{
    Options, Request, TestCluster,
    disk::{Disk, damage},
    eventually,
};
use tokio::process::Command;

use crate::{backup::sh, shop::Shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_whose_folder_is_deleted_acknowledges_nothing_more_and_exits() {
    let cluster = TestCluster::start("folder-deleted", Options::single()).await;
    let shop = Shop::new(&cluster);
    shop.buy(1).await.expect(200);
    fs::remove_dir_all(cluster.data("catalog-1")).unwrap();
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]}).to_string();
    shop.client.send(Request::post(cluster.front() + "/v1/orders", order)).await.expect(503);
    cluster.wait_for_log("catalog-1", "was deleted, moved or replaced").await;
    eventually("it exits", || async { cluster.cluster.pid("catalog-1").map_or(Ok(()), Err) }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_with_a_file_that_cannot_be_written_is_refused_with_the_remedy() {
    let cluster = TestCluster::start("foreign-file", Options::single()).await;
    cluster.stop("catalog-1").await;
    let (run_dir, file) = (&cluster.cluster.run_dir, cluster.data("catalog-1/db/CURRENT"));
    fs::set_permissions(&file, Permissions::from_mode(0o444)).unwrap();
    // Root can write every file, unless it gives up that capability.
    let mut command = Command::new("setpriv");
    if rustix::process::geteuid().is_root() {
        command.args(["--bounding-set=-dac_override", "--inh-caps=-dac_override"]);
    }
    command.args(["bin/catalog-raft", "-c", "layout.toml", "--run-dir"]).arg(run_dir);
    let ended = command.current_dir(run_dir).stdin(Stdio::null()).kill_on_drop(true).output();
    let output = tokio::time::timeout(tests::eventually::TIMEOUT, ended).await.expect("it does not start").unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && said.contains("db/CURRENT") && said.contains("`chown -R "), "{said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_moves_on_from_a_replica_that_cannot_write_snapshots() {
    let cluster = &TestCluster::start("no-snapshots", Options::new()).await;
    let shop = Shop::new(cluster);
    shop.buy(1).await.expect(200);
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    for node in &followers {
        sh(cluster, &format!("rm -r {node}/snapshots; touch {node}/snapshots"), 0, "").await;
    }
    let (broken, why) = (&followers[0], "a snapshot could not be written");
    let said = sh(cluster, "catalogctl backup first", 0, &format!("{leader} made it instead")).await;
    assert!(said.contains(why), "{said}");
    for command in [format!("backup second --from {broken}"), format!("snapshot {broken}")] {
        let (succeeded, said) = cluster.runs("catalogctl", &command.split(' ').collect::<Vec<_>>()).await;
        assert!(!succeeded && said.contains(why), "{said}");
    }
    assert!(shop.metric(broken, "catalog_snapshot_failures_total").await >= 3.0);
    sh(cluster, "catalogctl status", 0, &format!("{broken}: {why}")).await;
    sh(
        cluster,
        &format!("rm {broken}/snapshots; mkdir {broken}/snapshots; catalogctl backup third --from {broken}"),
        0,
        "1 orders",
    )
    .await;
    assert!(!cluster.ctl(&["status"]).await.contains(&format!("{broken}: {why}")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_replica_with_the_wrong_clock_reports_it() {
    let (mut cluster, disk) =
        TestCluster::start_after("wrong-clock", Options::new(), |cluster| Disk::prepare(cluster).unwrap()).await;
    // `status` needs a cluster that `up` has started.
    cluster.kill("order-2").await;
    cluster.operate(&["up"]).await;
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    let shift = 86_400;
    disk.shift_clock(&leader, shift * 1000);
    let offset_becomes = async |cluster: &TestCluster, node: &str, wanted: i64| {
        eventually("the offset is measured", || async {
            let offset = Shop::new(cluster).metric(node, "catalog_clock_offset_seconds").await;
            ensure!((offset - wanted as f64).abs() < 1.0, "{node}: {offset}");
            Ok(())
        })
        .await;
    };
    offset_becomes(&cluster, &leader, shift).await;
    offset_becomes(&cluster, &followers[0], 0).await;
    for said in [cluster.ctl(&["status"]).await, cluster.operate(&["status"]).await] {
        assert!(said.contains(&format!("{leader}: its clock is 86")) && said.contains("s ahead of"), "{said}");
    }
    disk.shift_clock(&leader, 0);
    offset_becomes(&cluster, &leader, 0).await;
    cluster.wait_for_log(&leader, "agrees with the other replicas again").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_with_a_wrong_clock_is_made_leader_only_by_force() {
    let (cluster, disk) =
        TestCluster::start_after("clock-transfer", Options::new().steady(), |cluster| Disk::prepare(cluster).unwrap())
            .await;
    let wrong = cluster.followers().await.remove(0);
    disk.shift_clock(&wrong, 365 * 86_400_000);
    cluster.wait_for_log(&wrong, "s ahead of the other replicas").await;
    let said = sh(&cluster, &format!("catalogctl transfer-leader {wrong}"), 1, "--force").await;
    assert!(said.contains(&format!("{wrong}: its clock is")), "{said}");
    for _ in 0..2 {
        assert!(!cluster.ctl(&["transfer-leader"]).await.contains(&wrong));
    }
    sh(&cluster, &format!("catalogctl transfer-leader {wrong} --force"), 0, &format!("{wrong} leads now")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_wrong_clock_opens_no_sale_and_dates_no_order_but_a_majority_does() {
    let (cluster, disk) =
        TestCluster::start_after("clock-sale", Options::new().steady(), |cluster| Disk::prepare(cluster).unwrap())
            .await;
    let (shop, wrong, year) = (Shop::new(&cluster), cluster.leader().await, 365 * 86_400_000);
    let (limited, plain) = (shop.own_item(1, 100).await.number, shop.own_item(1, 100).await.number);
    let tomorrow = format!("{:.0}", jiff::Timestamp::now() + Duration::from_secs(86_400));
    shop.patch(&format!("/v1/items/{limited}"), json!({"opens_at": tomorrow})).await.expect(200);
    let order_limited =
        async || shop.post("/v1/orders", json!({"lines": [{"item_number": limited, "quantity": 1}]})).await;
    let is_today = async |key| shop.order_with_retries(key, plain).await["time"].as_str().unwrap() < tomorrow.as_str();

    disk.shift_clock(&wrong, year);
    assert!(is_today("at-once").await);
    cluster.wait_for_log(&wrong, "s ahead of the other replicas").await;
    // Now it starts with the wrong clock, and so sees no jump.
    cluster.stop(&wrong).await;
    cluster.restart(&wrong).await;
    cluster.ctl(&["transfer-leader", &wrong, "--force"]).await;
    assert!(is_today("restarted").await);
    tokio::time::sleep(Duration::from_millis(400)).await;
    order_limited().await.expect(409);

    cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, year));
    eventually("the sale opens", || async { (order_limited().await.status == 201).then_some(()).ok_or("not yet") })
        .await;
    assert!(!is_today("corrected").await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_clone_of_a_running_replica_is_refused_and_the_original_stays() {
    let cluster = TestCluster::start("clone", Options::new().steady()).await;
    let original = cluster.followers().await.remove(0);
    cluster.wait_caught_up().await;
    // Its next report makes it sync, and by then the others have probed it.
    tokio::time::sleep(Duration::from_millis(2_500)).await;
    damage::copy(&cluster.data(&original), &cluster.data("clone").join(&original)).unwrap();
    // As on another host: the same addresses in the layout, but nobody reaches it there.
    let node = cluster.cluster.layout.catalogs.iter().find(|node| node.name == original).unwrap();
    let (peer, free) = (format!("peer = \"{}\"", node.peer), cluster_config::launch::free_addresses(2).unwrap());
    let listen = format!("{peer}\nlisten_peer = \"{}\"\nlisten_client = \"{}\"", free[0], free[1]);
    let layout = fs::read_to_string(cluster.data("layout.toml")).unwrap().replace(&peer, &listen);
    fs::write(cluster.data("clone.toml"), layout).unwrap();
    let start = format!("timeout 30 bin/catalog-raft -c clone.toml --run-dir clone -i {}", node.id);
    sh(&cluster, &start, 1, "this is a copy of its folder").await;
    cluster.kill("leader").await;
    Shop::new(&cluster).order_with_retries("after", 1).await;
}

/// The server sees a folder of the test as its cgroup, in a mount namespace of its own.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_warns_before_it_reaches_its_memory_limit() {
    let in_namespace = |script: &str| {
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-c", script]).stdin(Stdio::null()).kill_on_drop(true);
        command
    };
    if !in_namespace("mount --bind /tmp /sys/fs/cgroup").output().await.is_ok_and(|output| output.status.success()) {
        return tests::skip("mount namespaces are not permitted here");
    }
    let cluster = TestCluster::prepare("memory-limit", &Options::single()).await;
    let set_used = |mebibytes: u64| {
        let stat = format!("anon {0}\ntotal_rss {0}\nfile 999999999\n", mebibytes << 20);
        fs::write(cluster.data("cgroup/memory.stat"), stat).unwrap();
    };
    let limit = 100 << 20;
    sh(
        &cluster,
        &format!("mkdir cgroup; cd cgroup; ln -s . memory; echo {limit} | tee memory.max memory.limit_in_bytes"),
        0,
        "",
    )
    .await;
    set_used(79);
    let mut server = in_namespace("mount --bind cgroup /sys/fs/cgroup && exec bin/order -c layout.toml --run-dir .");
    let _server = server.current_dir(&cluster.cluster.run_dir).spawn().unwrap();
    cluster.wait_for_log("order-1", "is listening").await;
    let shop = Shop::new(&cluster);
    assert_eq!(shop.metric("order-1", "process_memory_limit_bytes").await, f64::from(limit));
    assert_eq!(shop.metric("order-1", "process_memory_used_bytes").await, f64::from(79 << 20));
    assert!(!cluster.log("order-1").contains("raise the limit"));
    set_used(81);
    cluster.wait_for_log("order-1", "81 % of the limit of 100 MiB").await;
}
