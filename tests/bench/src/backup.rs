//! A backup of a large store while clients buy, and a restore from it. Must not know what is in the file.

use std::{
    fs,
    time::{Duration, Instant},
};

use anyhow::ensure;
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    replicas::buyers,
    report::Report,
    settings::Settings,
    store::Store,
};

/// A time without a backup lasts at least so long.
const CONTROL: Duration = Duration::from_secs(5);
/// Buys while one is made may not be slower than this share of buys without.
const KEEPS: Bound = Bound::AtLeast(0.85);
/// How long a restore may take, in seconds.
const RESTORE: Bound = Bound::AtMost(60.0);
/// A restore of many millions of orders outlasts the wait for an ordinary start.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(300);

/// Makes backups while clients buy, by turns with as long a time without. Then restores the last one.
pub async fn run(settings: &Settings, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let cluster = &store.cluster;
    let at = format!("{} orders", grouped(cluster.try_status(&cluster.leader().await).await?.orders));
    let figure = |what: &str, unit, values: Vec<f64>| Figure::new("backup", what, &at, unit, values);
    let file = cluster.cluster.run_dir.join("last.backup");
    let buyers = buyers(store)?;
    sleep(Duration::from_secs(1)).await;
    let (mut without, mut during, mut took, mut bytes) = (Vec::new(), Vec::new(), Vec::new(), 0.0);
    for _ in 0..settings.rounds {
        let rate = |began: Instant| buyers.turn(Instant::now()).stats.ok() as f64 / began.elapsed().as_secs_f64();
        buyers.turn(Instant::now());
        let began = Instant::now();
        sleep(took.last().copied().map_or(CONTROL, Duration::from_secs_f64).max(CONTROL)).await;
        without.push(rate(began));
        let began = Instant::now();
        bytes = cluster.backup(&file, &store.follower().await?).await["bytes"].as_f64().unwrap_or_default();
        took.push(began.elapsed().as_secs_f64());
        during.push(rate(began));
    }
    drop(buyers);
    report.add(figure("buys while one is made", "/s", during).beside("without", without, Some(KEEPS)))?;
    report.add(figure("making one, checked and synced", "s", took))?;
    report.add(figure("size", "MB", vec![bytes / 1e6]))?;

    store.stop().await?;
    for node in cluster.catalogs() {
        fs::remove_dir_all(cluster.data(&node))?;
    }
    let began = Instant::now();
    let (restored, said) = cluster.restore(&file.display().to_string()).await;
    ensure!(restored, "{said}");
    while let Err(error) = cluster.start_all().await {
        ensure!(began.elapsed() < RESTORE_TIMEOUT, "the restored store does not serve: {error:#}");
    }
    report.add(figure("restoring it, until all servers serve", "s", vec![began.elapsed().as_secs_f64()]).bound(RESTORE))
}
