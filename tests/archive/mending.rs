//! The status follows what the archive holds, and the archiver mends what it can.

use std::fs;

use local_cluster::launch::ARCHIVER;
use tests::{Options, archive::TestArchive, eventually, shop::Shop};

use crate::support::{self, assert_ctl, buy_archived, files, flip_bit, recovered};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_empty_and_changed_segments_are_copied_again() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-mend", &archive, Options::single()).await;
    let faults: [fn(&std::path::Path); 3] =
        [|file| fs::remove_file(file).unwrap(), |file| fs::write(file, "").unwrap(), flip_bit];
    for fault in faults {
        buy_archived(&cluster, 1).await;
        fault(&files(&archive.objects(), "log").pop().unwrap());
        Shop::new(&cluster).buy(1).await.expect(200);
        cluster.wait_archive_checked().await.unwrap();
        assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    }
    assert!(cluster.log(ARCHIVER).contains("are missing or damaged; copying them again"));
    assert_eq!(files(&archive.objects(), "base").len(), 1);
    assert_ctl(&archive, &cluster, &["status"], 0, "the archive is 0 behind").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_key_gets_a_base_at_once() {
    let mut archive = TestArchive::new();
    let cluster = support::start("archive-key", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.stop(ARCHIVER).await;
    archive.replace_key(&cluster).unwrap();
    assert_ctl(&archive, &cluster, &["status"], 1, "no sound base for today's recipients").await;
    archive.start(&cluster).unwrap();
    buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    assert_eq!(files(&archive.objects(), "base").len(), 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_folder_that_is_gone_is_not_created_again() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-mount", &archive, Options::single()).await;
    buy_archived(&cluster, 1).await;
    cluster.wait_archive_checked().await.unwrap();
    let (objects, away) = (archive.objects(), archive.objects().with_extension("away"));
    fs::rename(&objects, &away).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    eventually("the lag grows without a write", || async {
        let lag = Shop::new(&cluster).metric("catalog-1", "catalog_archive_lag_seconds").await;
        if lag > 1.0 { Ok(()) } else { Err(lag) }
    })
    .await;

    // The machine restarts without the mount.
    cluster.stop(ARCHIVER).await;
    cluster.stop("catalog-1").await;
    cluster.start_all().await.unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    assert_ctl(&archive, &cluster, &["status"], 1, "has nothing of this store").await;
    assert_ctl(&archive, &cluster, &["base"], 1, "--create").await;
    assert!(cluster.ctl(&["status"]).await.contains("the archive has a problem") && !objects.exists());

    fs::rename(&away, &objects).unwrap();
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!((recovered(&archive, &[]).await.0, files(&objects, "base").len()), (revision, 1));

    fs::rename(&objects, &away).unwrap();
    cluster.wait_archive_problem("mount it").await.unwrap();
    assert_ctl(&archive, &cluster, &["base", "--create"], 0, "has a base").await;
    let revision = buy_archived(&cluster, 1).await;
    assert_eq!(recovered(&archive, &[]).await.0, revision);
}
