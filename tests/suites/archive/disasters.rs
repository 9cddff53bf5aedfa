//! All disks are lost under load; archivers, leaders and the bucket fail.

use std::{cell::Cell, fs};

use anyhow::ensure;
use cluster_config::launch::ARCHIVER;
use futures::future::join_all;
use rustix::process::Signal;
use serde_json::json;
use tests::{
    Client, Options, Request, TestCluster,
    archive::{TestArchive, guard, minio},
    eventually,
    shop::{Customers, Shop, some_buys},
};

use crate::support::{self, assert_ctl, assert_refused, recovered};

const STOCK: u64 = 1_000_000;

/// Kills everything under load. `make bench` measures how many seconds of orders that loses.
async fn lose_everything(archive: &TestArchive, cluster: &TestCluster) {
    let shop = Shop::new(cluster);
    let (item, is_over) = (shop.own_item(1, STOCK).await.number, Cell::new(false));
    let customer = async |_| {
        let client = Client::new();
        while !is_over.get() && client.try_send(Request::get(format!("{}/buy/{item}", cluster.front()))).await.is_ok() {
        }
    };
    let disaster = async {
        some_buys(&shop, item).await;
        let safe = shop.ledger("frontend-1").await;
        cluster.wait_archived().await.unwrap();
        cluster.kill_at_once(&[cluster.cluster.nodes(), vec![ARCHIVER.to_owned()]].concat());
        is_over.set(true);
        safe
    };
    let (_, safe) = tokio::join!(join_all((0..2).map(customer)), disaster);
    cluster.catalogs().iter().for_each(|node| fs::remove_dir_all(cluster.data(node)).unwrap());

    support::restore(cluster, &archive.recover(&[]).await.unwrap().0).await;
    let ledger = shop.ledger("frontend-1").await;
    assert!(safe.len() >= 20 && ledger.starts_with(&safe), "{} orders, of at least {}", ledger.len(), safe.len());
    assert_eq!(shop.stock(item).await, STOCK - ledger.len() as u64);
    shop.buy(item).await.expect(200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_disks_are_lost_and_a_folder_has_all_that_was_archived() {
    let archive = TestArchive::new();
    lose_everything(&archive, &support::start("archive-folder", &archive, Options::new()).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_disks_are_lost_and_a_bucket_has_all_that_was_archived() {
    let Some((_minio, mut archive, cluster)) = support::start_with_bucket("archive-s3", Options::new().secure()).await
    else {
        return;
    };
    lose_everything(&archive, &cluster).await;

    // Credentials in a file, then wrong ones.
    let file = cluster.data("credentials");
    let [key, secret] = [1, 2].map(|at| std::mem::take(&mut archive.environment[at].1));
    archive
        .environment
        .extend([("AWS_SHARED_CREDENTIALS_FILE", file.display().to_string()), ("AWS_PROFILE", "shop".into())]);
    let write = |secret: &str| {
        fs::write(&file, format!("[shop]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n"))
    };
    write(&secret).unwrap();
    assert_eq!(support::status(&archive, &cluster).await["histories"][0]["bases"], 1);
    write("wrong").unwrap();
    assert_refused(&archive, &[], &["403", "check the credentials"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sales_never_wait_for_the_archive_and_it_gets_no_gap() {
    // Without an archive, these replicas would purge their log at once.
    let options = Options::new().raft("log_kept_entries", 4).raft("snapshot_entries", 20);
    let Some((minio, archive, cluster)) = support::start_with_bucket("archive-faults", options).await else { return };
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, STOCK).await.number;
    let sell_past_a_snapshot = async || {
        for _ in 0..2 {
            some_buys(&shop, item).await;
            cluster.ctl(&["snapshot", "all"]).await;
        }
    };
    let faults = async {
        cluster.kill(ARCHIVER).await;
        sell_past_a_snapshot().await;
        archive.start(&cluster).unwrap();
        cluster.wait_archived().await.unwrap();

        let leader = cluster.kill("leader").await;
        some_buys(&shop, item).await;
        cluster.wait_archived().await.unwrap();
        cluster.restart(&leader).await;

        let paused = cluster.followers().await.remove(0);
        cluster.pause(&paused).await;
        some_buys(&shop, item).await;
        cluster.wait_archived().await.unwrap();
        cluster.resume(&paused);

        minio.signal(Signal::STOP).unwrap();
        sell_past_a_snapshot().await;
        eventually("the lag shows", || async {
            let lag = shop.metric(&cluster.leader().await, "catalog_archive_lag_seconds").await;
            if lag > 3.0 { Ok(()) } else { Err(lag) }
        })
        .await;
        minio.signal(Signal::CONT).unwrap();
        cluster.wait_archived().await.unwrap();

        let mut second =
            archive.command("catalogctl").args(["-c", &cluster.cluster.selector, "archive", "run"]).spawn().unwrap();
        guard(&cluster, "second", second.id().unwrap()).unwrap();
        for _ in 0..3 {
            some_buys(&shop, item).await;
            cluster.wait_archived().await.unwrap();
        }
        cluster.kill(ARCHIVER).await;
        some_buys(&shop, item).await;
        cluster.wait_archived().await.unwrap();
        second.kill().await.unwrap();
        archive.start(&cluster).unwrap();
    };
    // Each buy must succeed.
    Customers::buy_during(&shop, item, 1, faults).await;

    let end = cluster.wait_equal_hashes().await;
    cluster.wait_archived().await.unwrap();
    assert_eq!(recovered(&archive, &[]).await, end);
    let history = &support::status(&archive, &cluster).await["histories"][0];
    assert!(history["bases"] == 1 && history["gaps"] == json!([]), "{history}");
    cluster.ctl(&["snapshot", "all"]).await;
    eventually("replicas purge what is archived, and have no lag", || async {
        for (node, status) in cluster.statuses().await {
            ensure!(status.purged + 5 >= end.0, "{node} has purged up to {} of {}", status.purged, end.0);
            ensure!(shop.metric(&node, "catalog_archive_lag_seconds").await == 0.0, "{node} has a lag");
        }
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_base_of_several_parts_is_checked_mended_and_recovered() {
    let Some((minio, archive, cluster)) = support::start_with_bucket("archive-parts", Options::single()).await else {
        return;
    };
    minio::fill_two_parts(&cluster, tests::seed()).await.unwrap();
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base at revision").await;
    let (key, etag) = minio.list().await.unwrap().into_iter().rfind(|(key, _)| key.contains("/base/")).unwrap();
    assert!(etag.ends_with("-2\""), "{etag}");
    let identity = archive.key().display().to_string();
    assert_ctl(&archive, &cluster, &["verify", "--identity", &identity], 0, "recovered revision").await;

    cluster.stop(ARCHIVER).await;
    let mut bytes = minio.get(&key).await.unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    minio.set(&key, Some(bytes)).await.unwrap();
    assert_ctl(&archive, &cluster, &["verify"], 1, "is damaged").await;
    archive.start(&cluster).unwrap();
    eventually("the base is replaced", || async {
        let bases = minio.list().await.unwrap().iter().filter(|(key, _)| key.contains("/base/")).count();
        if bases == 3 { Ok(()) } else { Err(bases) }
    })
    .await;
    assert_ctl(&archive, &cluster, &["verify", "--identity", &identity], 0, "has a sound copy").await;
    assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
}
