//! A snapshot over a narrow link that is cut in between.

use super::*;

/// A follower that has missed too much gets a snapshot over a narrow link. The link is cut again and again. The
/// follower installs the whole snapshot or nothing of it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_over_a_link_that_breaks_arrives_whole() {
    const BREAKS: u32 = 6;
    let options = Options::new().raft("snapshot_entries", 100).raft("log_kept_entries", 20);
    let mut test = NetworkTest::begin("broken-snapshot", options).await;
    let leader = test.cluster().leader().await;
    let away = test.others(&[&leader]).remove(0);
    test.net().part(slice::from_ref(&away), &test.others(&[&away]), Cut::Silent);
    let had = test.cluster().status(&away).await.last_log;
    test.buys(&format!("while {away} is away")).await;
    let purged = eventually("the log purged beyond what the absent replica has", || async {
        let status = test.cluster().try_status(&test.cluster().leader().await).await?;
        ensure!(status.purged > had, "purged up to {} and not {had}", status.purged);
        Ok(status.purged)
    })
    .await;
    test.cluster().say(&format!("the log begins after {purged}, {away} has {had}"));
    let narrow = Link { rate: Some(1_000_000 / 8), ..Link::default() };
    for round in 0..BREAKS {
        for other in test.others(&[&away]) {
            test.net().set_both(&other, &away, narrow);
        }
        // Time for some chunks or for none.
        sleep(Duration::from_millis(80 * u64::from(round + 1))).await;
        test.net().part(slice::from_ref(&away), &test.others(&[&away]), CUTS[round as usize % 2]);
        sleep(Duration::from_millis(100)).await;
    }
    test.heal();
    let back = eventually("the replica back through a snapshot", || async {
        let status = test.cluster().try_status(&away).await?;
        ensure!(status.snapshot > had && status.applied > purged, "{status:?}");
        Ok(status)
    })
    .await;
    test.cluster().say(&format!("{away} is back: snapshot {}, applied {}", back.snapshot, back.applied));
    test.judge().await;
}
