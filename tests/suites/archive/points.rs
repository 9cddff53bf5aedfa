//! Recovery to a revision or a time: the state is the one that the replicas had, without the customers who were erased
//! since.

use std::path::Path;

use cluster_config::launch::ARCHIVER;
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use serde_json::json;
use tests::{
    Options, TestCluster,
    archive::{TestArchive, plain},
    disk::Disk,
    eventually,
    shop::Shop,
};

use crate::support::{self, assert_refused, buy_archived, recovered};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_revision_has_the_state_hash_that_the_replicas_had() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-points", &archive, Options::new()).await;
    let (shop, mut random) = (Shop::new(&cluster), StdRng::seed_from_u64(tests::seed()));
    let (mut states, mut orders) = (vec![cluster.wait_equal_hashes().await], Vec::new());
    for step in 0..60 {
        let lines = json!([{"item_number": random.random_range(1..=7), "quantity": random.random_range(1..=40)}]);
        let path = if random.random_bool(0.3) { "/v1/holds" } else { "/v1/orders" };
        let body = json!({"lines": lines, "customer": format!("c-{step}")});
        let answer = shop.post_under(&format!("key-{step}"), "frontend-1", path, body).await;
        assert!([201, 409].contains(&answer.status), "{answer:?}");
        states.push(cluster.wait_equal_hashes().await);
        if (path, answer.status) == ("/v1/orders", 201) {
            orders.push(answer.json());
        }
        if step % 20 == 19 {
            cluster.wait_archived().await.unwrap();
            shop.own_item(step, 5).await;
        }
    }
    cluster.wait_archived().await.unwrap();
    for state in states.sample(&mut random, 8).chain([&states[0], &states[60]]) {
        assert_eq!(&recovered(&archive, &["--until", &state.0.to_string()]).await, state);
    }

    let times = Vec::from_iter(orders.iter().map(|order| order["time"].as_str().unwrap()));
    let time = times[times.len() / 2];
    let (backup, said) = archive.recover(&["--until", time]).await.unwrap();
    assert_eq!(archive.check(&backup).await.unwrap()["orders"], times.iter().filter(|its| **its <= time).count());
    assert!(
        said.contains(&format!("revision {} is the first after {time}", support::state_of(&backup).0 + 1)),
        "{said}"
    );
    assert_refused(&archive, &["--until", "2020-01-01T00:00:00Z"], &["the nearest is --until"]).await;
    assert_refused(&archive, &["--until", "999999"], &["ends at revision"]).await;
    assert_refused(&archive, &["--until", "0"], &["begins at revision"]).await;
    assert_refused(&archive, &["--until", "2026-12-24T10:00:00"], &["with its offset"]).await;
}

/// Whether the plain content of a backup has this text.
fn has(backup: &Path, text: &str) -> bool {
    plain(backup).unwrap().contains(text)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_to_before_an_erasure_lacks_the_name() {
    let archive = TestArchive::new();
    let cluster = support::start("archive-erasure", &archive, Options::single()).await;
    for customer in ["erased-ada", "later-bob", "kept-cy"] {
        cluster.ctl(&["buy", "1", "--customer", customer, "--note", &format!("note-of-{customer}")]).await;
        cluster.ctl(&["hold", "2", "--customer", customer]).await;
    }
    let before = cluster.wait_archived().await.unwrap().to_string();
    assert!(has(&archive.recover(&["--until", &before]).await.unwrap().0, "erased-ada"));

    // The scrub would purge the erasure from the log within seconds. It has to wait for the archiver.
    cluster.stop(ARCHIVER).await;
    cluster.ctl(&["erase-customer", "erased-ada"]).await;
    let shop = Shop::new(&cluster);
    let metric = async |name| shop.metric("catalog-1", name).await;
    eventually("the scrub is overdue", || async {
        (metric("catalog_archive_lag_seconds").await > 8.0).then_some(()).ok_or("no")
    })
    .await;
    assert_eq!(metric("catalog_erasure_pending").await, 1.0);
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    eventually("the scrub has begun", || async {
        (metric("catalog_purged_index").await > before.parse().unwrap()).then_some(()).ok_or("no")
    })
    .await;
    let (backup, said) = archive.recover(&["--until", &before]).await.unwrap();
    assert!(said.contains("later erasures of 2 orders and holds") && !said.contains("WARNING"), "{said}");
    assert!(!has(&backup, "erased-ada") && has(&backup, "note-of-later-bob"));

    // An erasure after a restore counts for the history before it too.
    let first = support::status(&archive, &cluster).await["store"]["history"].as_str().unwrap().to_owned();
    support::restore(&cluster, &backup).await;
    cluster.wait_archived().await.unwrap();
    let ledger = shop.ledger("frontend-1").await;
    assert_eq!((ledger.len(), &ledger[0]["erased"]), (3, &json!(true)));
    cluster.ctl(&["erase-customer", "later-bob"]).await;
    cluster.wait_archived().await.unwrap();
    let (backup, _) = archive.recover(&["--history", &first, "--until", &before]).await.unwrap();
    assert!(!has(&backup, "erased-ada") && !has(&backup, "later-bob") && has(&backup, "note-of-kept-cy"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_crosses_a_change_of_level_and_a_restore() {
    let archive = TestArchive::new();
    let earlier = |cluster: &TestCluster| cluster.set_earlier("catalog-1", true);
    let (cluster, ()) = TestCluster::start_after("archive-levels", archive.add_to(Options::single()), earlier).await;
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    buy_archived(&cluster, 2).await;
    let before_the_rise = cluster.wait_equal_hashes().await;
    cluster.finish_upgrade().await.unwrap();
    buy_archived(&cluster, 3).await;
    let after_the_rise = cluster.wait_equal_hashes().await;
    let (old, _) = archive.recover(&["--until", &before_the_rise.0.to_string()]).await.unwrap();
    assert_eq!(support::state_of(&old), before_the_rise);
    let (backup, _) = archive.recover(&["--until", &after_the_rise.0.to_string()]).await.unwrap();
    assert_eq!(support::state_of(&backup), after_the_rise);

    // The same archiver goes on with the new history.
    support::restore(&cluster, &backup).await;
    cluster.wait_archived().await.unwrap();
    buy_archived(&cluster, 4).await;
    let restored = cluster.wait_equal_hashes().await;
    let status = support::status(&archive, &cluster).await;
    let [first, second] = [0, 1].map(|at| status["histories"][at]["id"].as_str().unwrap());
    assert_eq!([&status["store"]["history"], &status["histories"][1]["restored_from"]], [second, first]);
    assert_refused(&archive, &[], &[first, second, "name one with --history"]).await;
    assert_eq!(
        recovered(&archive, &["--history", &first[..12], "--until", &after_the_rise.0.to_string()]).await,
        after_the_rise
    );
    let (backup, _) = archive.recover(&["--history", second]).await.unwrap();
    assert_eq!(support::state_of(&backup), restored);
    assert_eq!(archive.check(&backup).await.unwrap()["orders"], 9);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_time_is_reached_or_refused() {
    let archive = TestArchive::new();
    let (cluster, disk) =
        TestCluster::start_after("archive-now", archive.add_to(Options::single()), Disk::prepare).await;
    let (shop, disk, now) = (Shop::new(&cluster), disk.unwrap(), || jiff::Timestamp::now().to_string());
    archive.start(&cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    let quiet = buy_archived(&cluster, 2).await;
    assert_eq!(recovered(&archive, &["--until", &now()]).await.0, quiet, "a live archiver reaches it");

    cluster.stop(ARCHIVER).await;
    shop.buy(1).await.expect(200);
    // Further ahead than a recovery waits for a heartbeat.
    let later = (jiff::Timestamp::now() + std::time::Duration::from_secs(60)).to_string();
    assert_refused(&archive, &["--until", &later], &["it may lack writes", &format!("--until {quiet}")]).await;
    assert_eq!(recovered(&archive, &["--until", &later, "--allow-partial"]).await.0, quiet);

    archive.start(&cluster).unwrap();
    let before = cluster.wait_archived().await.unwrap();
    disk.shift_clock("catalog-1", 365 * 86_400_000);
    shop.buy(1).await.expect(200);
    disk.shift_clock("catalog-1", 0);
    let end = buy_archived(&cluster, 3).await;
    let both = format!("--until {before} or --until {end}");
    assert_refused(&archive, &["--until", &now()], &["a clock was wrong", &both]).await;
}
