//! A rolling upgrade from the real programs of an earlier release, under load and with all checks.
//!
//! A test with `from_1_4_0` or the like in its name needs that release, and the others take any. `make test-full` runs
//! those named after the newest release, and `make test-upgrade` all that fit the release that it starts from.
//!
//! A release may already have today's level: then there is nothing to finish, and a rollback is always possible.

mod arm64;
mod baskets;
mod channels;
mod failed_entry;
mod features;
mod mixed_group;
mod operator_folder;
mod reports;

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::ensure;
use local_cluster::launch::ARCHIVER;
use reqwest::Method;
use serde_json::json;
use tests::{
    Answer, Client, Options, Request, TestCluster,
    archive::TestArchive,
    cluster::binaries,
    eventually,
    release::{
        FORMAT, NEWEST, binaries_of_1_1_0, binaries_of_1_2_0, binaries_of_1_3_0, binaries_of_1_4_0, released_binaries,
    },
    shop::Shop,
    trial::{HELD, ITEMS, Trial, items_csv},
    watcher::direct_client,
    workload::selling::Selling,
};
use tokio::time::Instant;

use super::{level, wait_for_level};

/// A new store of Preview 2 already serves at level 4, and rises to this level a moment later.
const PREVIEW_2_LEVEL: u64 = 5;
/// The level from which a store counts stock and replaces holds.
const COUNTS_SINCE: u64 = 6;
/// How many log entries each combination of programs must commit.
const ENTRIES_PER_STEP: u64 = 60;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_are_upgraded_under_load_and_can_go_back_until_the_level_rises() {
    upgrade_under_load(released_binaries(), None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_and_an_archive_are_upgraded_from_1_1_0_under_load_and_can_go_back() {
    let mut archive = TestArchive::new();
    // 1.1.0 ignores this, whereas it would refuse the option.
    archive.environment.push(("CATALOG_STORE_TAKE_TURNS", "true".to_owned()));
    upgrade_under_load(binaries_of_1_1_0(), Some(&archive)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_and_an_archive_are_upgraded_from_1_2_0_under_load_and_can_go_back() {
    upgrade_under_load(binaries_of_1_2_0(), Some(&TestArchive::new())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_and_an_archive_are_upgraded_from_1_3_0_under_load_and_can_go_back() {
    upgrade_under_load(binaries_of_1_3_0(), Some(&TestArchive::new())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_with_tls_and_an_archive_are_upgraded_from_1_4_0_under_load_and_can_go_back() {
    upgrade_under_load(binaries_of_1_4_0(), Some(&TestArchive::new())).await;
}

async fn upgrade_under_load(old: Option<PathBuf>, archive: Option<&TestArchive>) {
    // A new layout would name the right `browse`, which Preview 2 cannot parse.
    let options = Options::new().frontends(2).set("roles", r#"{ anyone = ["read"] }"#).secure();
    let options = archive.iter().fold(options, |options, archive| archive.add_to(options));
    let Some((cluster, old, new, old_level)) = start_old(old, "upgrade-real", options).await else { return };
    let counts = old_level >= COUNTS_SINCE;
    let selling = Selling { customers: 4, rate: 100, seconds: 2, new_commands: counts, sku_clients: 0 };
    let mut trial = Trial::begin_with(cluster, 1, 2, true, Some(selling)).await.expect("a cluster that serves");
    let cluster = &trial.cluster;
    let steps = [
        (ARCHIVER, &old),
        ("frontend-1", &new),
        ("order-1", &new),
        ("catalog-1", &new),
        ("catalog-2", &new),
        ("catalog-3", &new),
        (ARCHIVER, &new),
        // Back, with a log, snapshots and an archive that new programs wrote.
        ("frontend-1", &old),
        (ARCHIVER, &old),
        ("order-1", &old),
        ("catalog-1", &old),
        ("catalog-2", &old),
        ("catalog-3", &old),
        // Forward again, from a store in which no new program is left.
        ("catalog-1", &new),
        ("catalog-2", &new),
        (ARCHIVER, &new),
        ("catalog-3", &new),
        ("order-1", &new),
        ("frontend-1", &new),
    ];
    // An old front end has no routes for the new commands.
    let mut front_is_new = false;
    let mut states = Vec::new();
    for (node, programs) in steps {
        if node == ARCHIVER {
            let Some(archive) = archive else { continue };
            if cluster.cluster.process(ARCHIVER).is_some() {
                states.push(archived_state(cluster).await);
                cluster.stop(ARCHIVER).await;
            }
            start_archiver_from(cluster, archive, programs).await;
            if programs == &new {
                wait_for_drill(cluster, archive).await;
            }
            continue;
        }
        if node == "frontend-1" {
            front_is_new = programs == &new;
        }
        cluster.stop(node).await;
        if node.starts_with("catalog") {
            outrun_stopped_replica(cluster).await;
        }
        start_from(cluster, node, programs).await;
        // While releases are mixed, these two run different ones.
        for leader in [1, 3] {
            make_leader(cluster, leader).await;
            wait_for_progress(cluster).await;
            if !counts && front_is_new {
                assert_new_commands_are_refused(cluster).await;
            }
        }
        if node == "catalog-2" && programs == &new {
            let (succeeded, why) = cluster.runs("catalogctl", &["upgrade", "finish"]).await;
            let rises = old_level < NEWEST.into();
            let words = if rises { "catalog-3 must first run the new version" } else { "no upgrade is under way" };
            assert!(succeeded != rises && why.contains(words), "{why}");
        }
    }
    let snapshots = cluster.log("catalog-1").matches("installing the snapshot").count();
    assert!(snapshots >= 3, "catalog-1 must catch up from a snapshot after each of its restarts");
    wait_for_level(cluster, &Shop::new(cluster), old_level).await;
    finish(cluster).await;
    // order-2 and frontend-2 still run the old programs.
    wait_for_progress(cluster).await;
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    assert_eq!(report.violations, []);
    assert!(report.holds > 0 && report.reads_checked > 0, "nothing was done: {report:?}");

    // Refusals were not remembered under their keys, and the old front end's cache learns of the count.
    let shop = Shop::new(&cluster);
    shop.get_at("frontend-2", "/lookup/101").await.expect(200);
    send(&count(&cluster)).await.expect(200);
    eventually("the old front end shows the count", || async {
        let item = shop.get_at("frontend-2", "/lookup/101").await.json();
        if item["quantity"] == 5 { Ok(()) } else { Err(item) }
    })
    .await;
    cluster.stop("order-2").await;
    start_from(&cluster, "order-2", &new).await;
    send(&replacement(&cluster)).await.expect(201);
    let hold = shop.get_at("frontend-2", "/v1/holds/new-hold?read=linearizable").await.expect(200).json();
    let order = shop.post_at("frontend-2", "/v1/holds/new-hold/order", json!({})).await.expect(201).json();
    assert_eq!(order["lines"], hold["lines"]);

    // What each archiver has written is recovered, the last one's across the change of level.
    let Some(archive) = archive else { return };
    states.push(archived_state(&cluster).await);
    for (revision, state_hash) in states {
        let (_, printed) = archive.recover(&["--until", &revision.to_string()]).await.expect("a recovery");
        assert!(printed.contains(&format!("state hash {state_hash}")), "{state_hash} at {revision}: {printed}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_with_the_right_stock_stops_no_running_server_from_1_1_0() {
    let options = Options::single().frontends(2).secure();
    let Some((cluster, old, new, _)) = start_old(binaries_of_1_1_0(), "upgrade-stock", options).await else { return };
    cluster.stop("frontend-1").await;
    start_from(&cluster, "frontend-1", &new).await;
    let printed = cluster.ctl(&["token", "add", "packer", "--can", "stock"]).await;
    let (shop, token) = (Shop::new(&cluster), printed.lines().next().expect("a token"));
    for (node, words, status) in [("frontend-1", "packer is new", 200), ("frontend-2", "stays in use", 401)] {
        cluster.wait_for_log(node, words).await;
        let delivery = shop.client.http().get(cluster.url(node) + "/update_q/1/1").bearer_auth(token);
        assert_eq!(delivery.send().await.expect("a response").status().as_u16(), status, "{node}");
        shop.get_at(node, "/buy/1").await.expect(200);
    }
    // Without that token, the old program starts again.
    cluster.ctl(&["token", "remove", "packer"]).await;
    cluster.stop("frontend-1").await;
    start_from(&cluster, "frontend-1", &old).await;
    shop.order_with_retries("rolled-back", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_the_level_has_risen_the_old_program_refuses_the_data_and_restores_the_rollback_backup() {
    roll_back_after_finish(released_binaries()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_upgrade_from_1_1_0_is_rolled_back() {
    roll_back_after_finish(binaries_of_1_1_0()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_upgrade_from_1_2_0_is_rolled_back() {
    roll_back_after_finish(binaries_of_1_2_0()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_upgrade_from_1_3_0_is_rolled_back() {
    roll_back_after_finish(binaries_of_1_3_0()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_finished_upgrade_from_1_4_0_is_rolled_back() {
    roll_back_after_finish(binaries_of_1_4_0()).await;
}

async fn roll_back_after_finish(old: Option<PathBuf>) {
    let Some((cluster, old, new, old_level)) = start_old(old, "upgrade-too-late", Options::single()).await else {
        return;
    };
    let shop = Shop::new(&cluster);
    cluster.stop("catalog-1").await;
    start_from(&cluster, "catalog-1", &new).await;
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    shop.post_under("before", "frontend-1", "/v1/orders", order.clone()).await.expect(201);
    cluster.ctl(&["snapshot"]).await;
    finish(&cluster).await;
    shop.post_under("after", "frontend-1", "/v1/orders", order).await.expect(201);
    run(&old.join("catalogctl"), &cluster, &["status"]).await;

    cluster.stop("catalog-1").await;
    if old_level == u64::from(NEWEST) {
        start_from(&cluster, "catalog-1", &old).await;
        return assert_eq!(shop.ledger("frontend-1").await.len(), 2);
    }
    cluster.cluster.install(&old.join("catalog-raft")).expect("a copy");
    cluster.launch("catalog-1");
    let refusal = cluster.wait_serving(&["catalog-1"]).await.expect_err("it cannot read the data").to_string();
    assert!(
        refusal.contains(&format!("holds format {FORMAT}")) && refusal.contains("version that wrote it"),
        "{refusal}"
    );
    start_from(&cluster, "catalog-1", &new).await;
    assert_eq!(shop.ledger("frontend-1").await.len(), 2, "the attempt has lost nothing");

    cluster.kill_at_once(&cluster.cluster.nodes());
    let run_dir = cluster.cluster.run_dir.to_str().expect("a UTF-8 path");
    std::fs::rename(cluster.data("catalog-1"), format!("{run_dir}/upgraded")).expect("the folder can be moved");
    let backup = format!("{run_dir}/upgraded/before-level-{NEWEST}.backup");
    run(&old.join("catalog-raft"), &cluster, &["-i", "1", "--run-dir", run_dir, "--restore", &backup]).await;
    cluster.cluster.install_binaries(&old).expect("copies");
    cluster.start_all().await.expect("the old programs serve");
    Shop::new(&cluster).get("/v1/orders/before").await.expect(200);
}

/// Starts a cluster of the earlier release. Returns it with the folders of the old and the new programs, and its level.
async fn start_old(old: Option<PathBuf>, name: &str, options: Options) -> Option<(TestCluster, PathBuf, PathBuf, u64)> {
    let old = old?;
    let options = options.items_csv(items_csv(&[&ITEMS[..], &HELD].concat())).raft("log_kept_entries", 20);
    let install = |cluster: &TestCluster| cluster.cluster.install_binaries(&old).expect("copies");
    let (cluster, ()) = TestCluster::start_after(name, options, install).await;
    let old_level = level(&Shop::new(&cluster), "catalog-1").await.as_u64().expect("a level");
    let old_level = old_level.max(PREVIEW_2_LEVEL);
    let new = binaries().expect("built programs");
    let program = |folder: &Path| std::fs::read(folder.join("catalog-raft")).expect("a program");
    assert!(
        old_level <= NEWEST.into() && program(&old) != program(&new),
        "{} is not an earlier release",
        old.display()
    );
    wait_for_level(&cluster, &Shop::new(&cluster), old_level).await;
    Some((cluster, old, new, old_level))
}

/// Starts a stopped node with its program from the folder `programs`. Running nodes keep theirs.
async fn start_from(cluster: &TestCluster, node: &str, programs: &Path) {
    let program = ["order", "frontend"].into_iter().find(|kind| node.starts_with(kind)).unwrap_or("catalog-raft");
    cluster.say(&format!("{node} gets the program in {}", programs.display()));
    cluster.cluster.install(&programs.join(program)).expect("a copy");
    cluster.restart(node).await;
}

/// Returns when it has archived writes that came after its start.
async fn start_archiver_from(cluster: &TestCluster, archive: &TestArchive, programs: &Path) {
    cluster.cluster.install(&programs.join("catalogctl")).expect("a copy");
    archive.start(cluster).expect("it starts");
    wait_for_progress(cluster).await;
    cluster.wait_archived().await.expect("it catches up");
}

/// The leader's revision and state hash, once the archive has them.
async fn archived_state(cluster: &TestCluster) -> (u64, String) {
    let status = cluster.status(&cluster.leader().await).await;
    cluster.wait_archived().await.expect("it keeps up");
    (status.applied, status.state_hash)
}

/// The drill fails while the newest base is one of 1.1.0, which does not name its recipients.
async fn wait_for_drill(cluster: &TestCluster, archive: &TestArchive) {
    let key = archive.key().display().to_string();
    eventually("the drill succeeds", || async {
        let (status, out, error) = archive.ctl(cluster, &["verify", "--identity", &key]).await?;
        ensure!(status == 0 && out.contains("recovered revision"), "{out}{error}");
        Ok(())
    })
    .await;
}

async fn run(program: &Path, cluster: &TestCluster, arguments: &[&str]) {
    let mut command = tokio::process::Command::new(program);
    let output = command.args(["-c", &cluster.cluster.selector]).args(arguments).output().await.expect("it starts");
    assert!(output.status.success(), "{arguments:?}: {output:?}");
}

async fn finish(cluster: &TestCluster) {
    cluster.raise_level().await.expect("all replicas run the new program");
    wait_for_level(cluster, &Shop::new(cluster), NEWEST.into()).await;
}

async fn make_leader(cluster: &TestCluster, id: u64) {
    let catalog = direct_client(&cluster.cluster.layout);
    eventually(&format!("catalog-{id} leads"), || async {
        let leader = catalog.transfer_leader(Some(id), Instant::now() + Duration::from_secs(5)).await?;
        ensure!(cluster.leader().await == format!("catalog-{id}"), "{leader:?}");
        Ok(())
    })
    .await;
}

/// Waits until the stopped replica needs a snapshot, whoever leads. A log is purged some time after its snapshot is
/// complete.
async fn outrun_stopped_replica(cluster: &TestCluster) {
    wait_for_progress(cluster).await;
    let missed = cluster.status(&cluster.leader().await).await.applied;
    wait_for_progress(cluster).await;
    for status in cluster.statuses().await.values() {
        cluster.ctl(&["snapshot", &status.node]).await;
        eventually("the log is purged", || async {
            let purged = cluster.try_status(&status.node).await?.purged;
            ensure!(purged >= missed, "up to {purged}, not {missed}");
            Ok(())
        })
        .await;
    }
}

/// Waits until all running replicas have applied more of the load.
async fn wait_for_progress(cluster: &TestCluster) {
    let applied = || async { cluster.statuses().await.values().map(|status| status.applied).min().ok_or("no status") };
    let target = eventually("a status", applied).await + ENTRIES_PER_STEP;
    eventually("the store keeps selling", || async {
        if applied().await? >= target { Ok(()) } else { Err("too few entries") }
    })
    .await;
}

/// The checks at the end would notice if one of them took effect all the same.
async fn assert_new_commands_are_refused(cluster: &TestCluster) {
    for request in [count(cluster), replacement(cluster)] {
        let problem = send(&request).await.expect(409);
        assert_eq!(problem.json()["type"], "/problems/upgrade-required");
        assert!(problem.text().contains("catalogctl upgrade finish"), "{problem:?}");
    }
}

fn count(cluster: &TestCluster) -> Request {
    Request::new(Method::PUT, cluster.front() + "/v1/items/101/stock")
        .header("content-type", "application/json")
        .header("idempotency-key", "count")
        .body(json!({"on_hand": 5, "end_holds": true}).to_string())
}

fn replacement(cluster: &TestCluster) -> Request {
    let body = json!({"lines": [{"item_number": 101, "quantity": 1}], "replaces": "old-hold", "grace_seconds": 60});
    Request::post(cluster.front() + "/v1/holds", body.to_string()).header("idempotency-key", "new-hold")
}

/// Retries while the store has no leader.
async fn send(request: &Request) -> Answer {
    eventually("a definite response", || async {
        let response = Client::new().try_send(request.clone()).await?;
        ensure!(response.status != 503, "{response:?}");
        Ok(response)
    })
    .await
}
