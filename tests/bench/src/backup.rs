//! A backup of a large store while clients buy, and a restore from it. Must not know what is in the file.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use ::tests::Options;
use anyhow::ensure;
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    ledger::place,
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
const RESTORING: &str = "restoring it, until all servers serve";
const ITEMS: u64 = 10_000;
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
    let took = time_restore(store, &file).await?;
    report.add(figure(RESTORING, "s", vec![took]).bound(RESTORE))
}

/// Restores a backup of exactly as many orders as the settings name. That of [`run`] also has what its clients bought.
pub async fn restore(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let (store, _) = Store::start("restore", ITEMS, Options::new()).await?;
    place(&store.catalog(), settings.orders, store.items).await?;
    let file = store.cluster.data("all.backup");
    let follower = store.follower().await?;
    let bytes = store.cluster.backup(&file, &follower).await["bytes"].as_f64().unwrap_or_default();
    let plain = store.disk(&follower, "snapshots")? as f64;
    let took = time_restore(&store, &file).await?;
    let orders = store.cluster.try_status(&store.cluster.leader().await).await?.orders;
    ensure!(orders == settings.orders, "{orders} orders were restored");
    let figure =
        |what: &str, unit, value| Figure::new("restore", what, format!("{} orders", grouped(orders)), unit, [value]);
    report.add(figure("size of a backup", "MB", bytes / 1e6).beside("uncompressed", [plain / 1e6], None))?;
    report.add(figure(RESTORING, "s", took).bound(RESTORE))
}

/// Deletes the replicas' data, and returns the seconds until all servers serve from `file`.
async fn time_restore(store: &Store, file: &Path) -> anyhow::Result<f64> {
    let cluster = &store.cluster;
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
    Ok(began.elapsed().as_secs_f64())
}
