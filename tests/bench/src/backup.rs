//! A backup of a large store, and a restore from it. Must not know what is in the file.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use ::tests::Options;
use anyhow::ensure;
use server_kit::text::grouped;

use crate::{
    figure::{Bound, Figure},
    ledger::place,
    report::Report,
    settings::Settings,
    store::Store,
};

/// How long a restore may take, in seconds.
const RESTORE: Bound = Bound::AtMost(60.0);
const ITEMS: u64 = 10_000;
/// A restore of many millions of orders outlasts the wait for an ordinary start.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(300);

/// Restores a backup of exactly as many orders as the settings name.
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
    report.add(figure("restoring it, until all servers serve", "s", took).bound(RESTORE))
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
