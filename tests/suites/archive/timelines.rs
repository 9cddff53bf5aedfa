//! Rollbacks and restores: each timeline stays recoverable, and none brings an erased customer back in silence.

use std::fs;

use archive::HistoryId;
use cluster_config::launch::ARCHIVER;
use tests::{
    Options, TestCluster,
    archive::{TestArchive, plain},
    disk::Disk,
    eventually,
    shop::Shop,
};

use crate::support::{self, assert_ctl, assert_refused, buy_archived, history, recovered};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rollback_of_all_disks_is_noticed_and_both_timelines_stay_recoverable() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-rollback", &archive, Options::new()).await;
    let shop = Shop::new(&cluster);
    buy_archived(&cluster, 2).await;
    cluster.snapshot_machines().await.unwrap();
    let mut timelines = Vec::new();
    // The store is behind the archive when the archiver looks, and the next time it has overtaken it.
    for (round, orders) in [(0, 2), (1, 30)] {
        for n in 0..10 {
            shop.order_with_retries(&format!("old-{round}-{n}"), 1).await;
        }
        let old = cluster.wait_equal_hashes().await;
        cluster.wait_archived().await.unwrap();
        timelines.push((history(&archive, &cluster).await, old));
        cluster.stop(ARCHIVER).await;
        cluster.roll_back_machines().await.unwrap();
        for n in 0..orders {
            shop.order_with_retries(&format!("new-{round}-{n}"), 2).await;
        }
        assert_ctl(&archive, &cluster, &["status"], 1, "the store's disks were rolled back").await;
        archive.start(&cluster).unwrap();
        cluster.wait_archive_checked().await.unwrap();
        assert_eq!(shop.metric(&cluster.leader().await, "catalog_archive_forked").await, 1.0);
        // Each rollback closes the store once, although a new archiver reports it again.
        cluster.wait_closed().await.unwrap();
        shop.buy(1).await.expect(503);
        cluster.reopen().await;
        cluster.stop(ARCHIVER).await;
        archive.start(&cluster).unwrap();
        cluster.wait_archive_checked().await.unwrap();
        buy_archived(&cluster, 1).await;
    }
    timelines.push((history(&archive, &cluster).await, cluster.wait_equal_hashes().await));
    for (id, state) in &timelines {
        assert_eq!(&recovered(&archive, &["--history", id, "--until", &state.0.to_string()]).await, state);
    }
    assert_refused(&archive, &[], &[&format!("rolled back from {}", timelines[1].0)]).await;
    assert!(cluster.ctl(&["status"]).await.contains("were rolled back"));

    cluster.stop(ARCHIVER).await;
    for folder in ["notes", "base"] {
        fs::remove_dir_all(archive.objects().join(&timelines[2].0).join(folder)).unwrap();
    }
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    assert_ctl(&archive, &cluster, &["status"], 0, &format!("rolled back from {}", timelines[1].0)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_erasures_of_children_and_siblings_are_applied_or_warned_of() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-family", &archive, Options::single()).await;
    for customer in ["erased-ada", "erased-bob", "erased-cy", "kept-di"] {
        cluster.ctl(&["buy", "1", "--customer", customer]).await;
    }
    cluster.wait_archived().await.unwrap();
    let (parent, (backup, _)) = (history(&archive, &cluster).await, archive.recover(&[]).await.unwrap());
    let mut ids = vec![parent.clone()];
    for customer in ["erased-ada", "erased-bob"] {
        // The erasure comes before the new history's first base.
        cluster.stop(ARCHIVER).await;
        support::restore(&cluster, &backup).await;
        cluster.ctl(&["erase-customer", customer]).await;
        archive.start(&cluster).unwrap();
        cluster.wait_archived().await.unwrap();
        cluster.wait_archive_checked().await.unwrap();
        ids.push(history(&archive, &cluster).await);
    }
    for id in &ids {
        let (backup, said) = archive.recover(&["--history", id]).await.unwrap();
        let content = plain(&backup).unwrap();
        assert!(!content.contains("erased-ada") && !content.contains("erased-bob") && content.contains("kept-di"));
        assert!(!said.contains("WARNING"), "{said}");
    }
    let early = ["--history", &ids[2], "--until", "2020-01-01T00:00:00Z"];
    assert_refused(&archive, &early, &[&format!("in its parent: --history {parent}")]).await;

    cluster.stop(ARCHIVER).await;
    fs::remove_dir_all(archive.objects().join(&ids[1]).join("log")).unwrap();
    let (_, said) = archive.recover(&["--history", &parent]).await.unwrap();
    assert!(said.contains(&format!("of history {} cannot be searched for erasures", ids[1])), "{said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_folders_that_run_again_after_a_restore_are_warned_of() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-old-folders", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    cluster.snapshot_machines().await.unwrap();
    support::restore(&cluster, &archive.recover(&[]).await.unwrap().0).await;
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    cluster.roll_back_machines().await.unwrap();
    Shop::new(&cluster).order_with_retries("late", 1).await;
    cluster.wait_archived().await.unwrap();
    eventually("the status warns", || async {
        let said = cluster.ctl(&["status"]).await;
        if said.contains("was restored from it") { Ok(()) } else { Err(said) }
    })
    .await;
    assert_ctl(&archive, &cluster, &["status"], 0, "went on after history").await;
    assert_refused(&archive, &[], &["LAST WRITE", "LAST REVISION", "restored from", "went on after history"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newer_history_without_a_base_is_not_passed_over_in_silence() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-baseless", &archive, Options::single()).await;
    let revision = buy_archived(&cluster, 1).await;
    let old = history(&archive, &cluster).await;
    support::restore(&cluster, &archive.recover(&[]).await.unwrap().0).await;
    cluster.wait_archived().await.unwrap();
    buy_archived(&cluster, 3).await;
    let new = history(&archive, &cluster).await;
    cluster.stop(ARCHIVER).await;
    fs::remove_dir_all(archive.objects().join(&new).join("base")).unwrap();

    assert_refused(&archive, &[], &[&format!("{new}  no base"), "name one with --history"]).await;
    assert_refused(&archive, &["--history", &new], &["has no base", &old]).await;
    assert!(recovered(&archive, &["--history", &old]).await.0 >= revision);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rollback_is_reported_although_its_archiver_died_after_making_the_folder() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-interrupted", &archive, Options::single()).await;
    cluster.snapshot_machines().await.unwrap();
    buy_archived(&cluster, 3).await;
    let old: HistoryId = history(&archive, &cluster).await.parse().unwrap();
    cluster.stop(ARCHIVER).await;
    cluster.roll_back_machines().await.unwrap();
    fs::create_dir(archive.objects().join(old.after_rollback().to_string())).unwrap();

    archive.start(&cluster).unwrap();
    cluster.wait_archive_checked().await.unwrap();
    assert_eq!(Shop::new(&cluster).metric("catalog-1", "catalog_archive_forked").await, 1.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_from_the_future_hides_no_rollback() {
    let archive = TestArchive::new();
    let options = archive.add_to(Options::single());
    let (cluster, disk) = TestCluster::start_after("archive-future", options, Disk::prepare).await;
    let (disk, shop) = (disk.unwrap(), Shop::new(&cluster));
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    disk.shift_clock("catalog-1", 3_600_000);
    shop.order_with_retries("shared", 1).await;
    disk.shift_clock("catalog-1", 0);
    cluster.snapshot_machines().await.unwrap();
    shop.order_with_retries("lost", 1).await;
    // It asks for both orders at once.
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    cluster.stop(ARCHIVER).await;
    cluster.roll_back_machines().await.unwrap();
    for n in 0..5 {
        shop.order_with_retries(&format!("new-{n}"), 2).await;
    }
    assert_ctl(&archive, &cluster, &["status"], 1, "the store's disks were rolled back").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_copy_does_not_archive_beside_its_running_original() {
    let archive = TestArchive::new();
    let original = support::start("archive-original", &archive, Options::single()).await;
    buy_archived(&original, 1).await;
    let copy = TestCluster::start("archive-copy", archive.add_to(Options::single())).await;
    support::restore(&copy, &archive.recover(&[]).await.unwrap().0).await;
    eventually("the original has a heartbeat", || async {
        let notes = support::files(&archive.objects(), "notes");
        notes.iter().any(|note| note.to_string_lossy().contains("heartbeat")).then_some(()).ok_or("it has none")
    })
    .await;
    archive.start(&copy).unwrap();
    copy.wait_archive_problem("give it another [archive]").await.unwrap();
    assert_eq!(archive.objects().read_dir().unwrap().count(), 1);
    // The first run has the archiver check its access, and the second shows all that it has found.
    for _ in 0..2 {
        let status = copy.ctl(&["status"]).await;
        assert!(!status.contains("url and mount"), "the archive lacks the new history for another reason: {status}");
    }

    original.stop(ARCHIVER).await;
    assert_ctl(&archive, &copy, &["base", "--create"], 0, "has a base").await;
    buy_archived(&copy, 1).await;
}
