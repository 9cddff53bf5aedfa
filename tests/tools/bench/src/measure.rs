//! Takes one sample of a workload on a system, with the load generator that suits it.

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
    drive::{Driver, RequestSpec},
    figure::Sample,
    machine,
    rows::{Case, Workload},
    shop,
    store::Store,
    system::{CACHED, Kind, Systems, etcd, postgres, redis},
    writers::{Writer, at_random, back_to_back},
};

/// The item that all clients buy.
const HOT_ITEM: u64 = 1;
/// [`Workload::SpreadOrder`] draws from the items up to this one.
const SPREAD_ITEMS: u64 = 20_000;
/// Orders per request of [`Workload::Batch`]. With 64 connections, this stays below the front end's default limit on
/// waiting orders.
pub const ORDERS_PER_BATCH: usize = 100;
const WARM_UP_SECONDS: u32 = 1;
/// Time for a system to settle before idle measurements. Also the period over which idle CPU time is measured.
const SETTLE: Duration = Duration::from_secs(3);
/// That period for a whole system. The kernel reports each process's time in steps of 10 ms.
const REST: Duration = Duration::from_secs(10);

/// Runs the workload unmeasured on a system that has just started, unless that would distort the result.
pub async fn warm_up(systems: &Systems, driver: &Driver, case: Case) -> anyhow::Result<()> {
    if case.kind == Kind::Ours && matches!(case.work, Workload::Arrivals(_)) {
        // Unlike a peer, it has the orders of earlier turns, and may still be indexing them.
        systems.ours.until_idle().await?;
    }
    if case.connections > 0 && !matches!(case.work, Workload::Miss | Workload::ThreeFiles) {
        let work = if matches!(case.work, Workload::Arrivals(_)) { Workload::Arrivals(1_000) } else { case.work };
        measure(systems, driver, Case::new(case.kind, work, case.connections), WARM_UP_SECONDS).await?;
    }
    Ok(())
}

/// The system must be running.
pub async fn measure(systems: &Systems, driver: &Driver, case: Case, seconds: u32) -> anyhow::Result<Sample> {
    let connections = case.connections;
    let spec = match case.kind {
        _ if case.work == Workload::Memory => {
            sleep(SETTLE).await;
            return Ok((machine::memory(&systems.pids())? / 1e6).into());
        }
        _ if case.work == Workload::Rest => return cpu_percent(&systems.pids(), REST).await,
        Kind::Disk => {
            let folder = systems.folder.turn("disk")?;
            return tokio::task::spawn_blocking(move || three_files(&folder, seconds)).await?;
        }
        Kind::Ours => return ours(&systems.ours, driver, case, seconds).await,
        Kind::OursTls => return ours(systems.secure()?, driver, case, seconds).await,
        Kind::Redis => return redis::drive(systems.address()?, connections, seconds).await,
        Kind::Postgres => {
            let rows = if case.work == Workload::SpreadOrder { SPREAD_ITEMS } else { 1 };
            return postgres::drive(&systems.folder, systems.address()?, rows, connections, seconds).await;
        }
        Kind::Bare | Kind::Nginx | Kind::NginxTls => RequestSpec::get(case.work.cached_path()),
        Kind::Etcd => {
            let address = systems.address()?;
            return match driver.h2load.as_ref().filter(|_| case.work == Workload::Buy) {
                Some(h2load) => etcd::h2load::puts(h2load, &systems.folder, address, connections, seconds).await,
                None => write(etcd::putters(address, connections).await?, case, seconds).await,
            };
        }
    };
    driver.run(systems.address()?, &spec, connections, seconds).await
}

/// Takes one sample from one of our stores.
pub async fn ours(store: &Store, driver: &Driver, case: Case, seconds: u32) -> anyhow::Result<Sample> {
    let (address, connections) = (store.front(), case.connections);
    let cached = format!("/lookup/{CACHED}");
    let spec = match case.work {
        Workload::Lookup | Workload::Item | Workload::Stock | Workload::Page | Workload::Search => {
            RequestSpec::get(case.work.cached_path())
        }
        Workload::Order if driver.has_wrk() => return shop::orders_by_wrk(store, driver, connections, seconds).await,
        Workload::Order | Workload::Arrivals(_) => {
            return write(shop::buyers(store, connections).await?, case, seconds).await;
        }
        Workload::SpreadOrder => shop::orders_of_any(SPREAD_ITEMS),
        Workload::Checkout => return shop::checkouts(store, connections, seconds).await,
        Workload::Linearizable => RequestSpec::get(format!("{cached}?read=linearizable")),
        // More items than the cache holds, none of which is bought.
        Workload::Miss => RequestSpec::get("/lookup/{item}").any_of(20_001, 139_000).in_turn(),
        Workload::Buy => RequestSpec::get(format!("/buy/{HOT_ITEM}")),
        Workload::Batch => return batch(store, driver, connections, seconds).await,
        Workload::KeyedBatch => return shop::keyed_batches(store, connections, seconds).await,
        Workload::Idle => return idle(store).await,
        Workload::Memory | Workload::Rest | Workload::ThreeFiles => {
            anyhow::bail!("{:?} is not a request workload", case.work)
        }
    };
    driver.run(&address, &spec, connections, seconds).await
}

async fn write(mut writers: Vec<impl Writer>, case: Case, seconds: u32) -> anyhow::Result<Sample> {
    match case.work {
        Workload::Arrivals(per_second) => at_random(writers, per_second, seconds).await,
        _ => back_to_back(&mut writers, seconds).await,
    }
}

/// Batched orders. The load generator does not see the outcome of each order, so the count is checked against the
/// stock.
async fn batch(store: &Store, driver: &Driver, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let order = json!({"lines": [{"item_number": HOT_ITEM, "quantity": 1}]});
    let spec = RequestSpec::post("/v1/orders:batch", json!({"orders": vec![order; ORDERS_PER_BATCH]}).to_string());
    let before = store.stock(HOT_ITEM).await?;
    let sample = driver.run(&store.front(), &spec, connections, seconds).await?;
    let sold = before.saturating_sub(store.stock(HOT_ITEM).await?);
    let acknowledged = sample.value * f64::from(seconds) * ORDERS_PER_BATCH as f64;
    ensure!(
        sold as f64 > acknowledged * 0.95,
        "{acknowledged:.0} orders were acknowledged, but only {sold} units were sold"
    );
    Ok(Sample { value: sample.value * ORDERS_PER_BATCH as f64, ..sample })
}

/// The leader's CPU use in percent of one core, without load and with one follower dead.
async fn idle(store: &Store) -> anyhow::Result<Sample> {
    let dead = store.follower().await?;
    store.cluster.kill(&dead).await;
    sleep(SETTLE).await;
    let sample = cpu_percent(&[store.pid(&store.cluster.leader().await)?], SETTLE).await;
    store.cluster.restart(&dead).await;
    sample
}

async fn cpu_percent(pids: &[i32], period: Duration) -> anyhow::Result<Sample> {
    let used = || pids.iter().copied().map(machine::cpu_seconds).sum::<anyhow::Result<f64>>();
    let (before, began) = (used()?, Instant::now());
    sleep(period).await;
    Ok(((used()? - before) / began.elapsed().as_secs_f64() * 100.0).into())
}

/// Measures the disk alone: repeatedly appends to three files and syncs them in parallel, like three replicas on one
/// machine.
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
        synced.context("cannot write and sync a file")?;
        stats.record_response(200, at.elapsed());
    }
    Ok(Sample::of(&stats, began.elapsed()))
}

#[cfg(test)]
mod tests {
    #[test]
    fn writes_equally_to_all_three_files() {
        let folder = tempfile::tempdir().unwrap();
        let sample = super::three_files(folder.path(), 1).unwrap();
        let length = |at: usize| folder.path().join(format!("file-{at}")).metadata().unwrap().len();
        assert!(length(0) >= 4096 && length(1) == length(0) && length(2) == length(0));
        assert!(sample.value > 0.0 && sample.max_ms >= sample.p99_ms && sample.p99_ms >= sample.p50_ms, "{sample:?}");
    }
}
