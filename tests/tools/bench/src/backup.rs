//! The size of a large store and of its backup, and the time to rescue and to restore it.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use ::tests::Options;
use anyhow::ensure;
use plain_text::grouped;

use crate::{
    figure::{Bound, Figure},
    ledger::place,
    report::Report,
    settings::Settings,
    store::Store,
};

/// Target for a restore or a rescue, in seconds.
const RESTORE_TARGET: Bound = Bound::AtMost(60.0);
const ITEMS: u64 = 10_000;
/// Restoring millions of orders takes longer than the usual start timeout.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(300);

pub async fn restore(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let (store, _) = Store::start("restore", ITEMS, Options::new()).await?;
    place(&store.catalog(), settings.orders, store.items).await?;
    let file = store.cluster.data("all.backup");
    let follower = store.follower().await?;
    let bytes = store.cluster.backup(&file, &follower).await["bytes"].as_f64().unwrap_or_default();
    let uncompressed = store.disk(&follower, "snapshots")? as f64;
    // Indexes are written in the background.
    store.until_idle().await?;
    let database = store.disk(&follower, "db")? as f64;
    let rescue_took = time_rescue(&store, settings.orders).await?;
    let took = time_restore(&store, &file).await?;
    let orders = store.cluster.try_status(&store.cluster.leader().await).await?.orders;
    ensure!(orders == settings.orders, "{orders} orders were restored");
    let figure =
        |what: &str, unit, value| Figure::new("restore", what, format!("{} orders", grouped(orders)), unit, [value]);
    report.add(figure("database on disk, per order", "B", database / orders as f64))?;
    report.add(figure("snapshot on disk, per order", "B", uncompressed / orders as f64))?;
    report.add(figure("size of a backup", "MB", bytes / 1e6).beside("uncompressed", [uncompressed / 1e6], None))?;
    report.add(figure("restoring it, until all servers serve", "s", took).bound(RESTORE_TARGET))?;
    report.add(figure("a rescue after two lost disks, until all servers serve", "s", rescue_took).bound(RESTORE_TARGET))
}

/// Deletes the followers' data, and returns the seconds that `cluster-config rescue` takes. A release build has no
/// planted bug that could halt it, but a rescue after a failed entry has the same steps.
async fn time_rescue(store: &Store, orders: u64) -> anyhow::Result<f64> {
    let cluster = &store.cluster;
    let lost = cluster.followers().await;
    cluster.kill_at_once(&lost);
    for node in &lost {
        fs::remove_dir_all(cluster.data(node))?;
    }
    let began = Instant::now();
    let run_dir = cluster.cluster.run_dir.display().to_string();
    let (is_rescued, output) = cluster.runs("cluster-config", &["--run-dir", &run_dir, "rescue", "--force"]).await;
    let took = began.elapsed().as_secs_f64();
    ensure!(is_rescued, "{output}");
    let rescued = cluster.try_status(&cluster.leader().await).await?.orders;
    ensure!(rescued == orders, "{rescued} of {orders} orders were rescued");
    Ok(took)
}

/// Deletes the replicas' data, and returns the seconds until all servers serve from `file`.
async fn time_restore(store: &Store, file: &Path) -> anyhow::Result<f64> {
    let cluster = &store.cluster;
    store.stop().await?;
    for node in cluster.catalogs() {
        fs::remove_dir_all(cluster.data(&node))?;
    }
    let began = Instant::now();
    let (restored, output) = cluster.restore(&file.display().to_string()).await;
    ensure!(restored, "{output}");
    while let Err(error) = cluster.start_all().await {
        ensure!(began.elapsed() < RESTORE_TIMEOUT, "the restored store does not serve: {error:#}");
    }
    Ok(began.elapsed().as_secs_f64())
}
