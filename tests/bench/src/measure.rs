//! How each figure of a round is measured, with which load generator. Must not know what it is held against.

use std::{
    fs::File,
    io::{self, Write},
    path::Path,
    thread,
    time::{Duration, Instant},
};

use ::tests::load::stats::Stats;
use anyhow::{Context, anyhow, ensure};
use serde_json::json;
use tokio::time::sleep;

use crate::{
    drive::{Ask, Driver},
    figure::Sample,
    machine,
    rows::{Cell, Work},
    shop,
    store::Store,
    system::{CACHED, Kind, Systems, etcd, postgres, redis},
};

/// The item that all buy.
const HOT: u64 = 1;
/// Orders in each request of [`Work::Batch`]: with 64 connections fewer wait than the front end lets wait by default.
pub const ORDERS: usize = 100;
/// Of a warm-up, in seconds.
const WARM_UP: u32 = 1;
/// From a replica's death until its leader has settled; and how long a leader without load is watched.
const SETTLE: Duration = Duration::from_secs(3);

/// Has a system that was just started serve for a second, unmeasured, unless that would change what is measured.
pub async fn warm_up(systems: &Systems, driver: &Driver, cell: Cell) -> anyhow::Result<()> {
    if cell.connections > 0 && !matches!(cell.work, Work::Miss | Work::ThreeFiles) {
        measure(systems, driver, cell, WARM_UP).await?;
    }
    Ok(())
}

/// Takes a figure for so many seconds. Its system runs.
pub async fn measure(systems: &Systems, driver: &Driver, cell: Cell, seconds: u32) -> anyhow::Result<Sample> {
    let connections = cell.connections;
    let ask = match cell.kind {
        _ if cell.work == Work::Memory => {
            sleep(SETTLE).await;
            return Ok(systems.memory()?.into());
        }
        Kind::Disk => {
            let folder = systems.folder.turn("disk")?;
            return tokio::task::spawn_blocking(move || three_files(&folder, seconds)).await?;
        }
        Kind::Ours => return ours(&systems.ours, driver, cell, seconds).await,
        Kind::OursTls => return ours(systems.secure()?, driver, cell, seconds).await,
        Kind::Redis => return redis::drive(systems.address()?, connections, seconds).await,
        Kind::Postgres => return postgres::drive(&systems.folder, systems.address()?, connections, seconds).await,
        Kind::Bare | Kind::Nginx | Kind::NginxTls => Ask::get(cell.work.cached_path()),
        Kind::Etcd => Ask::post(etcd::PUT_PATH, etcd::PUT.to_owned()),
    };
    driver.ask(systems.address()?, &ask, connections, seconds).await
}

/// Takes a figure of one of our stores.
pub async fn ours(store: &Store, driver: &Driver, cell: Cell, seconds: u32) -> anyhow::Result<Sample> {
    let (address, connections) = (store.front(), cell.connections);
    let cached = format!("/lookup/{CACHED}");
    let ask = match cell.work {
        Work::Lookup | Work::Item => Ask::get(cell.work.cached_path()),
        Work::Order => return shop::orders(store, connections, seconds).await,
        Work::Checkout => return shop::checkouts(store, connections, seconds).await,
        Work::Linearizable => Ask::get(format!("{cached}?read=linearizable")),
        // Items that were not bought and are not cached: more than the cache holds.
        Work::Miss => Ask::get("/lookup/{item}").any_of(20_001, 139_000).in_turn(),
        Work::Buy => Ask::get(format!("/buy/{HOT}")),
        Work::Batch => return batch(store, driver, connections, seconds).await,
        Work::KeyedBatch => return shop::keyed_batches(store, connections, seconds).await,
        Work::Idle => return idle(store).await,
        Work::Memory | Work::ThreeFiles => anyhow::bail!("that is no load"),
    };
    driver.ask(&address, &ask, connections, seconds).await
}

/// Orders in requests of many. An answer says nothing of its orders to a load generator: the stock does.
async fn batch(store: &Store, driver: &Driver, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let order = json!({"lines": [{"item_number": HOT, "quantity": 1}]});
    let ask = Ask::post("/v1/orders:batch", json!({"orders": vec![order; ORDERS]}).to_string());
    let before = store.stock(HOT).await?;
    let sample = driver.ask(&store.front(), &ask, connections, seconds).await?;
    let sold = before.saturating_sub(store.stock(HOT).await?);
    let told = sample.value * f64::from(seconds) * ORDERS as f64;
    ensure!(sold as f64 > told * 0.95, "{sold} were sold, and {told:.0} answered");
    Ok(Sample { value: sample.value * ORDERS as f64, ..sample })
}

/// The leader's share of one core, in percent, while nobody asks and one of its followers is dead.
async fn idle(store: &Store) -> anyhow::Result<Sample> {
    let dead = store.follower().await?;
    store.cluster.kill(&dead).await;
    sleep(SETTLE).await;
    let pid = store.pid(&store.cluster.leader().await)?;
    let (before, began) = (machine::cpu_seconds(pid)?, Instant::now());
    sleep(SETTLE).await;
    let share = (machine::cpu_seconds(pid)? - before) / began.elapsed().as_secs_f64() * 100.0;
    store.cluster.restart(&dead).await;
    Ok(share.into())
}

/// What the disk takes, whoever writes to it: three files that are appended to and synced at once, as three replicas on one
/// machine do, again and again.
fn three_files(folder: &Path, seconds: u32) -> anyhow::Result<Sample> {
    let mut files = (0..3).map(|at| File::create(folder.join(format!("file-{at}")))).collect::<io::Result<Vec<_>>>()?;
    let (began, mut stats) = (Instant::now(), Stats::default());
    while began.elapsed() < Duration::from_secs(seconds.into()) {
        let at = Instant::now();
        let synced = thread::scope(|scope| -> anyhow::Result<()> {
            let sync = |file: &mut File| file.write_all(&[1; 4096]).and_then(|()| file.sync_data());
            let all: Vec<_> = files.iter_mut().map(|file| scope.spawn(move || sync(file))).collect();
            all.into_iter().try_for_each(|one| Ok(one.join().map_err(|_| anyhow!("a thread panicked"))??))
        });
        synced.context("a file to sync")?;
        stats.record_response(200, at.elapsed());
    }
    let ms = |share| Some(stats.quantile_us(share) as f64 / 1e3);
    let value = stats.responses() as f64 / began.elapsed().as_secs_f64();
    Ok(Sample { value, p50_ms: ms(0.5), p99_ms: ms(0.99), max_ms: ms(1.0), ..Sample::default() })
}

#[cfg(test)]
mod tests {
    #[test]
    fn all_three_files_are_written_as_often() {
        let folder = tempfile::tempdir().unwrap();
        let sample = super::three_files(folder.path(), 1).unwrap();
        let length = |at: usize| folder.path().join(format!("file-{at}")).metadata().unwrap().len();
        assert!(length(0) >= 4096 && length(1) == length(0) && length(2) == length(0));
        assert!(sample.value > 0.0 && sample.max_ms >= sample.p99_ms && sample.p99_ms >= sample.p50_ms, "{sample:?}");
    }
}
