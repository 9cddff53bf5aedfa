//! A store of an old release is raised to the oldest live level by one log entry, however its replicas were stopped.

use serde_json::Value;
use tests::{TestCluster, eventually, shop::Shop};

use super::{
    own_network::prepare_layout_4,
    previous::{
        PREVIEW_1, PREVIEW_2, Release, V1_0_0, V1_1_0, V1_2_0, V1_3_0, V1_4_0, V1_5_0, assert_recorded_responses,
    },
    rewind::{Past, forget_other_replicas},
};

const LIVE: u8 = catalog_model::levels::OLDEST_LIVE_LEVEL;
const PLANTED_BUG: &str = "CATALOG_TEST_PLANTED_BUG";

macro_rules! with_unequal_tails {
    ($($name:ident: $release:expr,)*) => {$(
        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        async fn $name() {
            let Some(cluster) = prepare_unequal_tails($release).await else { return };
            cluster.start_all().await.expect("it serves");
            assert_whole_and_selling(&cluster, $release).await;
        }
    )*};
}

with_unequal_tails! {
    unequal_tails_of_preview_1_give_one_state: PREVIEW_1,
    unequal_tails_of_preview_2_give_one_state: PREVIEW_2,
    unequal_tails_of_1_0_0_give_one_state: V1_0_0,
    unequal_tails_of_1_1_0_give_one_state: V1_1_0,
    unequal_tails_of_1_2_0_give_one_state: V1_2_0,
    unequal_tails_of_1_3_0_give_one_state: V1_3_0,
    unequal_tails_of_1_4_0_give_one_state: V1_4_0,
    unequal_tails_of_1_5_0_give_one_state: V1_5_0,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_replica_serves_nothing_two_are_enough_and_the_third_may_come_late() {
    let Some(cluster) = prepare_unequal_tails(V1_2_0).await else { return };
    let shop = Shop::new(&cluster);
    cluster.launch("catalog-1");
    cluster.status("catalog-1").await;
    for path in ["/readyz", "/v1/items/1", "/v1/items", "/v1/items?topic=Books"] {
        let refused = shop.get_at("catalog-1", path).await.expect(503).text();
        assert!(refused.contains("docs/operator/upgrade.md"), "{path}: {refused}");
    }
    for path in ["/lookup/1", "/list"] {
        shop.get_at("catalog-1", path).await.expect(503);
    }
    assert_eq!(level_of(&cluster, "catalog-1").await, V1_2_0.level);

    let first = ["catalog-1", "catalog-3", "order-1", "order-2", "frontend-1"];
    first[1..].iter().for_each(|node| cluster.launch(node));
    cluster.wait_serving(&first).await.expect("a majority serves");
    assert_eq!(level_of(&cluster, "catalog-3").await, LIVE);
    cluster.restart("catalog-2").await;
    assert_whole_and_selling(&cluster, V1_2_0).await;
}

/// The others have purged their logs, and have only the snapshots that 1.2.0 wrote.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_gets_an_old_snapshot_and_then_the_raise() {
    let Some(cluster) = prepare_layout_4("").await else { return };
    unpack(&cluster, V1_2_0);
    Past::in_archive(&V1_2_0.archive()).await.rewind(&cluster.data("catalog-3"), 200, Some(300)).await;
    cluster.start_all().await.expect("it serves");
    assert_whole_and_selling(&cluster, V1_2_0).await;
    let log = cluster.log("catalog-3");
    let installed = log.find("installed: at revision 7").expect("it needs a snapshot of 1.2.0");
    assert!(log[installed..].contains("the group rises to level"), "{log}");
}

/// The planted bug ends each replica in the middle of the raising entry, which is the first with a present time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_that_are_killed_just_before_the_raise_complete_it() {
    let Some(cluster) = prepare_unequal_tails(V1_2_0).await else { return };
    let bug = format!("time:{}", jiff::Timestamp::now().as_millisecond());
    for node in cluster.catalogs() {
        cluster.override_start(&node, |start| start.environment.push((PLANTED_BUG.into(), bug.clone().into())));
        cluster.launch(&node);
    }
    let failed = eventually("a replica has come to the raise", || async {
        let has_failed = |node: &String| catalog_raft::halt::note::read(&cluster.data(node)).is_some();
        cluster.catalogs().into_iter().find(has_failed).ok_or("not yet")
    })
    .await;
    cluster.kill_at_once(&cluster.catalogs());
    assert_eq!(kept_state(&cluster, &failed).0, V1_2_0.level);
    for node in cluster.catalogs() {
        cluster.override_start(&node, |start| start.environment.retain(|(name, _)| name != PLANTED_BUG));
    }
    cluster.start_all().await.expect("it serves");
    assert_whole_and_selling(&cluster, V1_2_0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_that_are_killed_just_after_the_raise_keep_it() {
    let Some(cluster) = prepare_unequal_tails(V1_2_0).await else { return };
    cluster.catalogs().iter().for_each(|node| cluster.launch(node));
    eventually("a leader has applied the raise", || async {
        let has_risen = |node: &String| cluster.log(node).contains("the group has risen");
        cluster.catalogs().into_iter().find(has_risen).ok_or("not yet")
    })
    .await;
    cluster.kill_at_once(&cluster.catalogs());
    cluster.start_all().await.expect("it serves");
    assert_whole_and_selling(&cluster, V1_2_0).await;
}

fn unpack(cluster: &TestCluster, release: Release) {
    release.unpack("run.tar.xz", &cluster.cluster.run_dir);
    cluster.catalogs().iter().for_each(|node| forget_other_replicas(&cluster.data(node)));
}

/// No replica has applied the last 20 entries, and the third lacks the last 150. Returns `None` if the test has run in
/// another process instead.
async fn prepare_unequal_tails(release: Release) -> Option<TestCluster> {
    let cluster = prepare_layout_4("").await?;
    unpack(&cluster, release);
    let end = release.expected().applied;
    let has_archive = release.level >= V1_1_0.level;
    let past = if has_archive {
        Past::in_archive(&release.archive()).await
    } else {
        Past::in_folder(&cluster.data("catalog-1"))
    };
    past.rewind(&cluster.data("catalog-1"), end - 20, None).await;
    past.rewind(&cluster.data("catalog-2"), end - 90, None).await;
    past.rewind(&cluster.data("catalog-3"), end - 250, Some(end - 150)).await;
    Some(cluster)
}

/// Checks every recorded order and response, that the replicas agree, that each has kept the same old state, and a
/// sale.
async fn assert_whole_and_selling(cluster: &TestCluster, release: Release) {
    assert_recorded_responses(cluster, release, LIVE).await;
    if release.level < LIVE {
        let first = kept_state(cluster, "catalog-1");
        assert_eq!((first.0, first.1), (release.level, release.expected().orders));
        assert_eq!(kept_state(cluster, "catalog-2"), first);
        assert_eq!(kept_state(cluster, "catalog-3"), first);
    }
    Shop::new(cluster).buy(1).await.expect(200);
    cluster.wait_equal_hashes().await;
}

/// The level, the number of orders and the state hash of a replica's way back.
fn kept_state(cluster: &TestCluster, node: &str) -> (u8, u64, u128) {
    let bytes = std::fs::read(cluster.data(node).join(format!("before-level-{LIVE}.backup"))).expect("a way back");
    let orders = snapshot_file::check(&bytes[..]).expect("a sound backup").orders;
    let (_, state) = snapshot_file::peek_state(&bytes[..]).expect("a header");
    (state.level as u8, orders, state.hashes.sum())
}

async fn level_of(cluster: &TestCluster, node: &str) -> Value {
    Shop::new(cluster).get_at(node, "/v1/status").await.json()["level"].take()
}
