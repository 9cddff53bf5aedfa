//! `archive verify`, and the metrics of its result.

use std::fs;

use cluster_config::launch::ARCHIVER;
use serde_json::Value;
use tests::{Options, archive::TestArchive, shop::Shop};

use crate::{
    backup_file::BackupFile,
    support::{self, assert_ctl, buy_archived, files, flip_bit},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_recovers_the_stores_state_and_fails_on_any_problem() {
    let (archive, scratch) = (TestArchive::new(), tempfile::tempdir().unwrap());
    let cluster = support::start("archive-drill", &archive, Options::single()).await;
    buy_archived(&cluster, 3).await;
    let (shop, key) = (Shop::new(&cluster), archive.key().display().to_string());
    let drill = ["verify", "--identity", &key, "--scratch", scratch.path().to_str().unwrap(), "-o", "json"];
    let wait_failed = |failed| support::wait_for_metric(&cluster, "catalog_archive_drill_failed", failed);

    assert_ctl(&archive, &cluster, &["verify"], 0, "not checked: whether your key opens it").await;
    let wrong_key = TestArchive::new();
    let wrong = ["verify", "--identity", &wrong_key.key().display().to_string()].map(str::to_owned);
    assert_ctl(&archive, &cluster, &wrong.each_ref().map(String::as_str), 1, "encrypted to another key").await;
    wait_failed(1.0).await;
    assert!(support::status(&archive, &cluster).await["histories"][0]["last_drill"].is_null());

    let (status, report, said) = archive.ctl(&cluster, &drill).await.unwrap();
    let (report, state) = (serde_json::from_str::<Value>(&report).unwrap(), cluster.wait_equal_hashes().await);
    assert!(
        status == 0 && report["recovered"]["state_hash"] == state.1 && report["recovered"]["orders"] == 3,
        "{report} {said}"
    );
    assert!(said.contains(&format!("the state hash was the replicas' at revision {}", state.0)), "{said}");
    let books = &report["recovered"]["reconciliation"];
    assert!(books["items"].as_u64() > Some(0) && books["difference_count"] == 0, "{books}");
    assert_eq!(scratch.path().read_dir().unwrap().count(), 0);
    wait_failed(0.0).await;
    let time = shop.metric("catalog-1", "catalog_archive_last_drill_timestamp_seconds").await;
    assert!((std::time::UNIX_EPOCH.elapsed().unwrap().as_secs_f64() - time).abs() < 600.0, "{time}");
    assert_ctl(&archive, &cluster, &["verify", &archive.url, "--identity", &key], 0, "no replica of this history")
        .await;

    cluster.stop(ARCHIVER).await;
    flip_bit(&files(&archive.objects(), "log").pop().unwrap());
    assert_ctl(&archive, &cluster, &["verify"], 1, "is damaged").await;
    // A base leaves the damage behind, where only --all looks.
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    assert_ctl(&archive, &cluster, &drill, 0, "\"problems\":[]").await;
    assert_ctl(&archive, &cluster, &["verify", "--all"], 1, "is damaged").await;
    shop.buy(1).await.expect(200);
    assert_ctl(&archive, &cluster, &drill, 1, "can be recovered only up to revision").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_passes_once_the_segment_around_its_base_is_mended() {
    let archive = TestArchive::unencrypted();
    let cluster = support::start("archive-around", &archive, Options::single()).await;
    cluster.stop(ARCHIVER).await;
    Shop::new(&cluster).buy(1).await.expect(200);
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    Shop::new(&cluster).buy(1).await.expect(200);
    // While the archiver does not see that base, it puts both orders into one segment.
    let (base, away) = (files(&archive.objects(), "base").pop().unwrap(), archive.objects().with_extension("away"));
    fs::rename(&base, &away).unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    fs::rename(away, base).unwrap();
    cluster.wait_archive_checked().await.unwrap();

    flip_bit(&files(&archive.objects(), "log").pop().unwrap());
    cluster.wait_archive_checked().await.unwrap();
    assert_ctl(&archive, &cluster, &["verify"], 0, "has a sound copy").await;
    assert_ctl(&archive, &cluster, &["verify", "--all"], 1, "is damaged").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bug_of_all_replicas_passes_the_drill_with_a_warning_and_a_metric() {
    let archive = TestArchive::unencrypted();
    let cluster = support::start("archive-books", &archive, Options::single()).await;
    buy_archived(&cluster, 3).await;
    let (path, _) = archive.recover(&[]).await.unwrap();
    let mut backup = BackupFile::read(&path);
    let item = backup.plant_bug();
    backup.write(&path);
    cluster.stop(ARCHIVER).await;
    support::restore(&cluster, &path).await;
    archive.start(&cluster).unwrap();
    buy_archived(&cluster, 1).await;

    let (status, printed, said) = archive.ctl(&cluster, &["verify"]).await.unwrap();
    assert_eq!(status, 0, "{printed}{said}");
    assert!(printed.contains(&format!("difference: item {item} at main: ")), "{printed}");
    assert!(said.contains("warning: the books have 1 difference"), "{said}");
    support::wait_for_metric(&cluster, "catalog_archive_drill_differences", 1.0).await;
    assert_eq!(Shop::new(&cluster).metric("catalog-1", "catalog_archive_drill_failed").await, 0.0);
}
