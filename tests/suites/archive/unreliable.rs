//! S3 as it really is: with versions and locks, errors and outages, other dialects, and missing permissions.

use std::{
    fs,
    time::{Duration, Instant, UNIX_EPOCH},
};

use archive::{BaseName, Heartbeat, HistoryId, Keys, Note};
use cluster_config::launch::ARCHIVER;
use rand::{RngExt, SeedableRng, rngs::StdRng};
use reqwest::Method;
use tests::{
    Options, TestCluster,
    archive::{
        TestArchive,
        minio::{self, Minio},
        proxy::{Fault, Proxy, Seen},
    },
    eventually,
    shop::Shop,
};

use crate::support::{self, assert_ctl, buy_archived, history, recovered, state_of};

const SLOW_DOWN: Fault = Fault::Refuse(503, "SlowDown");
const DENIED: Fault = Fault::Refuse(403, "AccessDenied");
const HOUR_MS: u64 = 3_600_000;

async fn start(name: &str) -> Option<(Proxy, Minio, TestArchive, TestCluster)> {
    let mut archive = minio::archive()?;
    let cluster = TestCluster::start(name, archive.add_to(Options::single())).await;
    let minio = Minio::start(&cluster, &mut archive).await.unwrap();
    let proxy = Proxy::start(&minio, &mut archive).await.unwrap();
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    Some((proxy, minio, archive, cluster))
}

/// Archives some orders, and stops the archiver. Returns the store's state.
async fn sell_and_stop(cluster: &TestCluster) -> (u64, String) {
    for _ in 0..4 {
        buy_archived(cluster, 1).await;
    }
    cluster.stop(ARCHIVER).await;
    cluster.wait_equal_hashes().await
}

fn is_base(seen: &Seen) -> bool {
    seen.method == Method::GET && seen.url.path().contains("/base/")
}

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_outlasts_errors_cuts_and_a_minutes_outage() {
    let Some((proxy, _minio, archive, cluster)) = start("s3-outage").await else { return };
    let state = sell_and_stop(&cluster).await;
    let faults = [SLOW_DOWN, Fault::Refuse(500, "InternalError"), Fault::Close, Fault::Cut];
    for (seed, share) in (0..6).zip([0.05, 0.3].into_iter().cycle()) {
        let mut random = StdRng::seed_from_u64(seed);
        proxy
            .set_rule(move |_| if random.random_bool(share) { faults[random.random_range(0..4)] } else { Fault::None });
        assert_eq!(recovered(&archive, &[]).await, state, "seed {seed}");
    }
    // Each response is cut once, so every download and listing is resumed or repeated.
    let mut asked = Vec::new();
    proxy.set_rule(move |seen| {
        let subject = (seen.url.path().to_owned(), seen.parameter("prefix"));
        let is_new = !asked.contains(&subject);
        asked.push(subject);
        if is_new { Fault::Cut } else { Fault::None }
    });
    assert_eq!(recovered(&archive, &[]).await, state);

    let (mut random, mut outage) = (StdRng::seed_from_u64(7), None::<Instant>);
    proxy.set_rule(move |seen| {
        outage = outage.or(is_base(seen).then(Instant::now));
        let is_out = outage.is_some_and(|began| began.elapsed() < Duration::from_secs(60));
        if is_out || random.random_bool(0.05) { SLOW_DOWN } else { Fault::None }
    });
    let (backup, said) = archive.recover(&[]).await.unwrap();
    assert_eq!(state_of(&backup), state);
    assert!(said.matches("SlowDown").count() >= 3 && said.contains("retrying for up to"), "{said}");
    assert!(!said.contains("X-Amz") && proxy.seen().len() < 100, "{} requests: {said}", proxy.seen().len());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_that_cannot_read_the_bucket_has_not_failed() {
    let Some((proxy, minio, mut archive, cluster)) = start("s3-drill").await else { return };
    sell_and_stop(&cluster).await;
    let key = archive.key().display().to_string();
    let drill = ["verify", "--identity", &key, "--retry-seconds", "1"];
    // The first download of the base compares its checksum, and the second is the recovery's.
    for (fault, good_downloads) in [(SLOW_DOWN, 0), (SLOW_DOWN, 1), (DENIED, 0), (DENIED, 1)] {
        let mut downloads = 0;
        proxy.set_rule(move |seen| {
            downloads += usize::from(is_base(seen));
            if is_base(seen) && downloads > good_downloads { fault } else { Fault::None }
        });
        assert_ctl(&archive, &cluster, &drill, 3, "could not be checked").await;
    }
    assert!(!minio.list().await.unwrap().iter().any(|(key, _)| key.contains("drill")));

    // A new shell has no credentials, but they lie beside the layout.
    proxy.set_rule(|_| Fault::None);
    let lines = std::mem::take(&mut archive.environment).into_iter().map(|(name, value)| format!("{name}={value}\n"));
    fs::write(cluster.data("archive.env"), String::from_iter(lines)).unwrap();
    let mut command = archive.command("catalogctl");
    let output = command.env_clear().args(["-c", &cluster.cluster.selector, "archive"]).args(drill).output();
    let output = output.await.unwrap();
    assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains("4 orders"), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_good_drill_clears_the_alert_although_deletions_are_refused() {
    let Some((proxy, minio, archive, cluster)) = start("s3-drill-kept").await else { return };
    proxy.set_rule(|seen| if seen.method == Method::DELETE { DENIED } else { Fault::None });
    let other = TestArchive::new();
    for (key, status, words) in [(other.key(), 1, "another key"), (archive.key(), 0, "recovered revision")] {
        assert_ctl(&archive, &cluster, &["verify", "--identity", key.to_str().unwrap()], status, words).await;
        // It checks at its start, and otherwise only once a minute.
        cluster.stop(ARCHIVER).await;
        archive.start(&cluster).unwrap();
        support::wait_for_metric(&cluster, "catalog_archive_drill_failed", status.into()).await;
    }
    assert!(cluster.archive_status("catalog-1").await.unwrap()["drilled_seconds_ago"].is_u64());
    assert!(minio.list().await.unwrap().iter().any(|(key, _)| key.ends_with("failed-true")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_base_whose_confirmation_is_lost_is_not_sent_again() {
    let Some((proxy, _minio, archive, cluster)) = start("s3-completion").await else { return };
    cluster.stop(ARCHIVER).await;
    Shop::new(&cluster).buy(1).await.expect(200);
    let is_completion = |seen: &Seen| seen.method == Method::POST && seen.parameter("uploadId").is_some();
    proxy.set_rule(move |seen| if is_completion(seen) { Fault::Cut } else { Fault::None });
    assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
    assert_eq!(proxy.seen().into_iter().filter(is_completion).count(), 1);
    assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_namespace_of_a_response_does_not_matter() {
    let Some((proxy, _minio, archive, cluster)) = start("s3-namespace").await else { return };
    minio::fill_two_parts(&cluster, 1).await.unwrap();
    for namespace in [" xmlns=\"http://doc.s3.amazonaws.com/2006-03-01\"", ""] {
        proxy.set_rule(move |_| Fault::Namespace(namespace));
        buy_archived(&cluster, 1).await;
        assert_ctl(&archive, &cluster, &["base"], 0, "has a base").await;
        assert!(proxy.seen().iter().any(|seen| seen.parameter("uploadId").is_some()));
        assert_ctl(&archive, &cluster, &["status"], 0, "the archive is 0 behind").await;
        assert_eq!(recovered(&archive, &[]).await, cluster.wait_equal_hashes().await);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_lists_no_old_heartbeats_and_waits_for_a_slow_listing() {
    let Some((proxy, minio, archive, cluster)) = start("s3-aged").await else { return };
    let id: HistoryId = history(&archive, &cluster).await.parse().unwrap();
    eventually("the first heartbeat", || async {
        minio.list().await.unwrap().iter().any(|(key, _)| key.contains("heartbeat")).then_some(()).ok_or("none")
    })
    .await;
    let state = sell_and_stop(&cluster).await;
    let old = Note::Heartbeat(Heartbeat { revision: 1, time_ms: now_ms() - HOUR_MS }).key(id);
    let old = format!("{}/{old}", minio::PREFIX);
    // As a listing that has to pass many delete markers. That is longer than other requests may take.
    let mut slow_listings = 0;
    proxy.set_rule(move |seen| {
        let is_log = seen.parameter("prefix").is_some_and(|prefix| prefix.ends_with("/log/"));
        slow_listings += usize::from(is_log);
        if is_log && slow_listings <= 2 { Fault::Delay(Duration::from_secs(16)) } else { Fault::None }
    });
    let (backup, said) = archive.recover(&[]).await.unwrap();
    assert!(state_of(&backup) == state && said.contains("waiting for a response"), "{said}");
    let seen = proxy.seen();
    assert!(seen.iter().any(|seen| seen.lists(&old.replace("heartbeat_at-1", "heartbeat_at-9"))), "{seen:?}");
    assert!(!seen.iter().any(|seen| seen.lists(&old)), "{seen:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_deletions_and_uploads_are_reported_and_retried_slowly() {
    let Some((proxy, _minio, _archive, cluster)) = start("s3-refusals").await else { return };
    let count = |method: Method, part: &str| {
        proxy.seen().iter().filter(|seen| seen.method == method && seen.url.path().contains(part)).count()
    };
    proxy.set_rule(|seen| if seen.method == Method::DELETE { DENIED } else { Fault::None });
    cluster.wait_for_log(ARCHIVER, "the bucket refuses deletions").await;
    let (deletions, heartbeats) = (count(Method::DELETE, "heartbeat"), count(Method::PUT, "heartbeat"));
    eventually("two more heartbeats", || async {
        (count(Method::PUT, "heartbeat") >= heartbeats + 2).then_some(()).ok_or("fewer")
    })
    .await;
    assert_eq!(count(Method::DELETE, "heartbeat"), deletions);
    assert!(cluster.ctl(&["status"]).await.contains("s3:DeleteObject"));

    proxy.set_rule(|seen| if seen.method == Method::PUT { DENIED } else { Fault::None });
    let began = Instant::now();
    Shop::new(&cluster).buy(1).await.expect(200);
    eventually("four attempts", || async { (count(Method::PUT, "/log/") >= 4).then_some(()).ok_or("fewer") }).await;
    // A slow machine can only make this longer.
    assert!(began.elapsed() >= Duration::from_millis(500 + 1000 + 2000));
    proxy.set_rule(|_| Fault::None);
    cluster.wait_archived().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bases_expire_under_object_lock() {
    let Some(mut archive) = minio::archive() else { return };
    let table = format!("{{ url = '{}', unencrypted = true, keep_days = 1 }}", archive.url);
    let cluster = TestCluster::start("s3-lock", Options::single().set("archive", table)).await;
    let minio = Minio::start(&cluster, &mut archive).await.unwrap();
    minio.retain_versions().await.unwrap();
    archive.start(&cluster).unwrap();
    let state = sell_and_stop(&cluster).await;
    let history = history(&archive, &cluster).await.parse().unwrap();
    let old = [(1, 50), (2, 25)].map(|(revision, hours)| {
        let (time_ms, keys) = (now_ms() - hours * HOUR_MS, Keys::None);
        BaseName { history, revision, time_ms, parent: None, keys, uploaded_ms: Some(time_ms), erased_at: Some(0) }
            .key()
    });
    for key in &old {
        minio.set(key, Some(vec![0; 100])).await.unwrap();
    }
    archive.start(&cluster).unwrap();
    cluster.wait_for_log(ARCHIVER, "expired 1 bases").await;
    let left = minio.list().await.unwrap();
    assert_eq!(old.map(|old| left.iter().any(|(key, _)| *key == old)), [false, true]);
    assert_eq!(recovered(&archive, &[]).await, state);
    assert_eq!(support::status(&archive, &cluster).await["histories"].as_array().unwrap().len(), 1);
}
