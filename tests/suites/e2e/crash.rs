//! Crashes of all catalogs at the same time during the first start.

use tests::{Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

mod strace;

/// The first items are loaded exactly once, even if the catalogs are killed while they found their group.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_items_are_loaded_exactly_once() {
    let cluster = TestCluster::prepare("first-load", &Options::new()).await;
    let shop = Shop::new(&cluster);
    for round in 0..4 {
        for node in cluster.catalogs() {
            cluster.launch(&node);
        }
        // Each round gives them a little more time before the kill.
        eventually("the catalogs have come as far as this round wants", || async {
            let mut far = 0;
            for node in cluster.catalogs() {
                let answer = shop.client.try_send(Request::get(cluster.url(&node) + "/livez")).await;
                let last_log = cluster.try_status(&node).await.map_or(0, |status| status.last_log);
                far += usize::from(answer.is_ok()) + usize::from(last_log >= 1) + usize::from(last_log >= 2);
            }
            if far >= 2 * round { Ok(()) } else { Err(far) }
        })
        .await;
        cluster.kill_at_once(&cluster.catalogs());
    }
    cluster.start_all().await.expect("all are up");
    for node in cluster.catalogs() {
        eventually("seven items", || async {
            let status = cluster.try_status(&node).await?;
            anyhow::ensure!(status.items == 7, "{status:?}");
            Ok(())
        })
        .await;
    }
    cluster.wait_equal_hashes().await;
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    cluster.kill_at_once(&cluster.catalogs());
    cluster.start_all().await.expect("all are back");
    assert_eq!(shop.stock(1).await, 99, "a restart does not load the items again");
    assert_eq!(cluster.status("catalog-1").await.items, 7);
}
