//! The data folders, backups and archives that releases wrote still give the responses recorded then.

use std::{collections::BTreeMap, fs, path::Path, process::Command};

use catalog_model::levels::OLDEST_LIVE_LEVEL;
use cluster_config::launch::ARCHIVER;
use serde::Deserialize;
use serde_json::{Value, json};
use tests::{Options, Request, TestCluster, archive::TestArchive, release::NEWEST, shop::Shop};

use super::{
    channels::{LineIds, assert_old_report_continues},
    own_network::prepare_layout_4,
    sha256,
};
use crate::reports::full_scan::{assert_reports_agree, sell_beyond_the_tail};

/// A release whose files lie beside this one.
#[derive(Clone, Copy)]
pub(super) struct Release {
    commit: &'static str,
    pub level: u8,
}

pub(super) const PREVIEW_1: Release = Release { commit: "45ca76a", level: 1 };
pub(super) const PREVIEW_2: Release = Release { commit: "8f07379", level: 5 };
pub(super) const V1_0_0: Release = Release { commit: "819eff5", level: 6 };
pub(super) const V1_1_0: Release = Release { commit: "4d57d33", level: 7 };
pub(super) const V1_2_0: Release = Release { commit: "04c470f", level: 8 };
pub(super) const V1_3_0: Release = Release { commit: "9a52a89", level: 9 };
pub(super) const V1_4_0: Release = Release { commit: "531399e", level: 10 };
pub(super) const V1_5_0: Release = Release { commit: "d3a2940", level: 11 };

impl Release {
    fn file(self, name: &str) -> String {
        if self.commit == PREVIEW_1.commit && name == "run.tar.xz" {
            return super::DATA.to_owned();
        }
        format!("{}/suites/e2e/released/{}/{name}", env!("CARGO_MANIFEST_DIR"), self.commit)
    }

    pub fn expected(self) -> Expected {
        serde_json::from_slice(&fs::read(self.file("expected.json")).expect("a file")).expect("valid JSON")
    }

    /// The files get the present time, so that their age does not vary with the day of the test.
    pub fn unpack(self, name: &str, folder: &Path) {
        let status = Command::new("tar")
            .args(["--no-same-owner", "--touch", "-xJf", &self.file(name), "-C"])
            .arg(folder)
            .status();
        assert!(status.expect("tar").success(), "tar and xz are needed");
    }

    pub fn archive(self) -> TestArchive {
        let archive = TestArchive::unencrypted();
        let objects = archive.objects();
        self.unpack("archive.tar.xz", objects.parent().expect("a folder"));
        fs::rename(objects.with_file_name("archive"), objects).expect("the folder can be moved");
        archive
    }
}

/// What the released programs responded.
#[derive(Deserialize)]
pub(super) struct Expected {
    pub applied: u64,
    state_hash: String,
    pub orders: u64,
    list_sha256: String,
    order_ids_sha256: String,
    keys: BTreeMap<String, Value>,
    #[serde(default)]
    answers: Vec<Exchange>,
}

#[derive(Deserialize)]
struct Exchange {
    method: String,
    path: String,
    body: Option<Value>,
    key: Option<String>,
    status: u16,
    has: BTreeMap<String, Value>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_45ca76a_give_the_same_responses_before_and_after_the_level_rises() {
    open_folders(PREVIEW_1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_8f07379_give_the_same_responses_before_and_after_the_level_rises() {
    open_folders(PREVIEW_2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_0_0_give_the_same_responses_before_and_after_the_level_rises() {
    open_folders(V1_0_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_1_0_give_the_same_responses_before_and_after_an_upgrade_is_finished() {
    open_folders(V1_1_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_2_0_give_the_same_responses_before_and_after_an_upgrade_is_finished() {
    open_folders(V1_2_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_3_0_give_the_same_responses_before_and_after_an_upgrade_is_finished() {
    open_folders(V1_3_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_4_0_give_the_same_responses_before_and_after_an_upgrade_is_finished() {
    open_folders(V1_4_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_folders_of_1_5_0_give_the_same_responses_before_and_after_an_upgrade_is_finished() {
    open_folders(V1_5_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_8f07379_gives_the_same_responses() {
    restore_backup(PREVIEW_2, &PREVIEW_2.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_0_0_gives_the_same_responses() {
    restore_backup(V1_0_0, &V1_0_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_1_0_gives_the_same_responses() {
    restore_backup(V1_1_0, &V1_1_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_2_0_gives_the_same_responses() {
    restore_backup(V1_2_0, &V1_2_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_3_0_gives_the_same_responses() {
    restore_backup(V1_3_0, &V1_3_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_4_0_gives_the_same_responses() {
    restore_backup(V1_4_0, &V1_4_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_1_5_0_gives_the_same_responses() {
    restore_backup(V1_5_0, &V1_5_0.file("store.backup")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_from_the_archive_of_1_1_0_gives_the_same_responses() {
    recover_archive(V1_1_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_from_the_archive_of_1_2_0_gives_the_same_responses() {
    recover_archive(V1_2_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_from_the_archive_of_1_3_0_gives_the_same_responses() {
    recover_archive(V1_3_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_from_the_archive_of_1_4_0_gives_the_same_responses() {
    recover_archive(V1_4_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_from_the_archive_of_1_5_0_gives_the_same_responses() {
    recover_archive(V1_5_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archiver_continues_the_archive_of_1_1_0() {
    continue_archive(V1_1_0, 3, 778).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archiver_continues_the_archive_of_1_2_0() {
    continue_archive(V1_2_0, 3, 790).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archiver_continues_the_archive_of_1_3_0() {
    continue_archive(V1_3_0, 3, 800).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archiver_continues_the_archive_of_1_4_0() {
    continue_archive(V1_4_0, 3, 817).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_archiver_continues_the_archive_of_1_5_0() {
    continue_archive(V1_5_0, 3, 834).await;
}

/// The folders of 1.4.0 and 1.5.0 are some writes past the recorded hash. The recoveries from their archives check it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_folder_has_its_recorded_state_hash() {
    let Some(cluster) = prepare_layout_4("").await else { return };
    for release in [PREVIEW_1, PREVIEW_2, V1_0_0, V1_1_0, V1_2_0, V1_3_0] {
        release.unpack("run.tar.xz", &cluster.cluster.run_dir);
        // Alone, a replica cannot commit anything that would change its hash.
        for node in cluster.catalogs() {
            cluster.launch(&node);
            assert_eq!(cluster.status(&node).await.state_hash, release.expected().state_hash, "{}", release.commit);
            cluster.kill(&node).await;
            fs::remove_dir_all(cluster.data(&node)).expect("its folder");
        }
    }
}

async fn recover_archive(release: Release) {
    let archive = release.archive();
    let Expected { applied, state_hash, .. } = release.expected();
    let (_, printed) = archive.recover(&["--until", &applied.to_string()]).await.expect("a recovery");
    assert!(printed.contains(&format!("state hash {state_hash}")), "{printed}");
    let (backup, _) = archive.recover(&[]).await.expect("a recovery");
    restore_backup(release, backup.to_str().expect("a UTF-8 path")).await;
}

/// `first` and `last` are the revisions that the released archive covers.
async fn continue_archive(release: Release, first: u64, last: u64) {
    let archive = release.archive();
    let table = format!("[archive]\nurl = '{}'\nunencrypted = true\n", archive.url);
    let Some(cluster) = start_on_folders(release, &table).await else { return };
    let assert_covers = async |last: u64| {
        let status = archive.status(&cluster).await.expect("a status");
        let (history, span) = (&status["histories"][0], &status["histories"][0]["spans"][0]);
        assert_eq!(
            json!([history["id"], history["bases"], span["first"]]),
            json!([status["store"]["history"], 1, first])
        );
        assert!(span["last"].as_u64() >= Some(last), "{status}");
        archive.objects().join(history["id"].as_str().expect("an id"))
    };
    let history = assert_covers(last).await;

    archive.start(&cluster).expect("it starts");
    cluster.raise_level().await.expect("all replicas run this release");
    Shop::new(&cluster).buy(660).await.expect(200);
    let archived = cluster.wait_archived().await.expect("it catches up");
    cluster.stop(ARCHIVER).await;
    let log = cluster.log(ARCHIVER);
    assert!(!log.contains("no sound base") && !log.contains("missing or damaged"), "{log}");

    // Since 1.2.0, the name of a base tells its age, so the daily base may have come. The recovery must not need it.
    for base in fs::read_dir(history.join("base")).expect("a folder").map(|base| base.expect("an entry")) {
        if !base.file_name().to_string_lossy().starts_with(&format!("{first:020}_")) {
            fs::remove_file(base.path()).expect("it can be removed");
        }
    }
    assert_covers(archived).await;
    let (backup, _) = archive.recover(&[]).await.expect("a recovery");
    assert_eq!(archive.check(&backup).await.expect("a valid backup")["orders"], release.expected().orders + 1);
}

/// `tables` are added to the layout. Returns `None` if the test has run in another process instead.
async fn start_on_folders(release: Release, tables: &str) -> Option<TestCluster> {
    let cluster = prepare_layout_4(tables).await?;
    release.unpack("run.tar.xz", &cluster.cluster.run_dir);
    cluster.start_all().await.expect("it serves");
    Some(cluster)
}

async fn open_folders(release: Release) {
    let Some(cluster) = start_on_folders(release, "").await else { return };
    assert_recorded_responses(&cluster, release, OLDEST_LIVE_LEVEL).await;

    cluster.raise_level().await.expect("all replicas run this release");
    assert_recorded_responses(&cluster, release, NEWEST).await;
    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("it serves again");
    assert_recorded_responses(&cluster, release, NEWEST).await;
    if release.level >= PREVIEW_2.level {
        assert_old_holds_count(&cluster).await;
    }
    let shop = Shop::new(&cluster);
    if release.level >= V1_3_0.level {
        assert_old_report_continues(&shop, LineIds::Absent).await;
    }
    sell_beyond_the_tail(&shop).await;
    assert_reports_agree(&shop).await;
}

async fn restore_backup(release: Release, backup: &str) {
    let cluster = TestCluster::prepare("released-backup", &Options::new()).await;
    let (restored, output) = cluster.restore(backup).await;
    assert!(restored, "{output}");
    cluster.start_all().await.expect("it serves");
    assert_eq!(Shop::new(&cluster).buy(1).await.status, 503, "the backup of any release starts closed");
    cluster.reopen().await;
    assert_recorded_responses(&cluster, release, NEWEST).await;
    assert_old_holds_count(&cluster).await;
    if release.level >= V1_3_0.level {
        assert_old_report_continues(&Shop::new(&cluster), LineIds::Added).await;
    }
}

/// A value without the members that were added since `recorded`.
fn released_members(now: &Value, recorded: &Value) -> Value {
    match now {
        Value::Object(members) => {
            let added = [
                "currency",
                "shipments",
                "revision",
                "order_reference",
                "returned_total",
                "refunded",
                "waiting_for",
                "unsold",
                "preorder",
            ];
            let is_new = |name: &str| recorded.get(name).is_none() && added.contains(&name);
            let known = members.iter().filter(|(name, _)| !is_new(name));
            known.map(|(name, value)| (name.clone(), released_members(value, &recorded[name]))).collect()
        }
        Value::Array(values) => (0..).zip(values).map(|(at, value)| released_members(value, &recorded[at])).collect(),
        other => other.clone(),
    }
}

pub(super) async fn assert_recorded_responses(cluster: &TestCluster, release: Release, level: u8) {
    let expected = release.expected();
    let shop = Shop::new(cluster);
    for Exchange { method, path, body, key, status, has } in expected.answers {
        let mut request = Request::new(method.parse().expect("a method"), cluster.front() + &path);
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let response = shop.client.send(request).await.expect(status).json();
        for (member, value) in has {
            assert_eq!(released_members(&response[&member], &value), value, "{member} of {method} {path}");
        }
    }
    for (key, sent) in expected.keys {
        let response = shop.post_under(&key, "frontend-1", "/v1/orders", json!({"lines": sent["lines"]})).await;
        assert_eq!(response.expect(201).json()["id"], sent["order"], "{key}");
    }
    if release.level >= V1_1_0.level {
        assert_eq!(shop.get("/v1/webhooks").await.expect(200).json()["webhooks"][0]["state"], "paused");
    }

    // None of these retries has changed anything.
    assert_eq!(sha256(&shop.get("/list").await.expect(200).body), expected.list_sha256);
    let ledger = shop.ledger("frontend-1").await;
    let ids: Vec<_> = ledger.iter().map(|order| order["id"].as_str().expect("an id")).collect();
    assert_eq!(sha256(ids.join("\n").as_bytes()), expected.order_ids_sha256);
    let export = format!("{}/export.csv", cluster.cluster.run_dir.display());
    cluster.ctl(&["export", "--raw", &export]).await;
    let released = rows(&release.file("items.csv"));
    let mut exported = rows(&export);
    // Later releases may add columns at the end.
    exported.iter_mut().for_each(|row| row.truncate(released[0].len()));
    assert_eq!(exported, released);
    cluster.wait_equal_hashes().await;
    assert_eq!(shop.get_at("catalog-1", "/v1/status").await.json()["level"], level);
}

/// Four holds of the old release keep two units of item 651 each.
async fn assert_old_holds_count(cluster: &TestCluster) {
    let shop = Shop::new(cluster);
    let row = json!({"item_number": 651, "on_hand": 7, "without_committed": true, "overwrite": true});
    let count = json!({"counts": [row], "end_holds": true});
    assert_eq!(shop.post("/v1/stock:batch", count).await.expect(200).json()["ended_holds"], 1);
    let stock = shop.get("/v1/items/651/stock").await.expect(200).json();
    assert_eq!((&stock["available"], &stock["held"]), (&json!(1), &json!(6)));
    shop.post("/v1/holds/hold-10/order", json!({})).await.expect(201);
    cluster.wait_equal_hashes().await;
}

/// The rows of an export, with the header.
fn rows(file: &str) -> Vec<Vec<String>> {
    let rows = csv::ReaderBuilder::new().has_headers(false).from_path(file).expect("an export").into_records();
    rows.map(|row| row.expect("valid CSV").iter().map(str::to_owned).collect()).collect()
}
