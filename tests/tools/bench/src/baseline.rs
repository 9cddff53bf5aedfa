//! Compares this version with another. They alternate every second, so that a slow period of the machine affects both.

use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use ::tests::Options;
use anyhow::Context;
use tokio::time::sleep;

use crate::{
    drive::Driver,
    figure::{Bound, Figure},
    ledger, machine,
    measure::ours,
    report::Report,
    rows::{Case, Workload},
    settings::Settings,
    store::Store,
    system::{ITEMS, Kind},
    turns::alternate,
};

/// Where `.ci/build/released` keeps release 1.0.0. The targets below apply only to that baseline.
const RELEASE_FOLDER: &str = "released-819eff5-dist";
/// The workloads, each with its minimum ratio to release 1.0.0.
const LOADS: [(Workload, Option<f64>); 7] = [
    (Workload::Lookup, None),
    (Workload::Item, None),
    (Workload::Buy, None),
    ORDERS,
    (Workload::Checkout, Some(1.4)),
    (Workload::Batch, None),
    (Workload::KeyedBatch, Some(1.4)),
];
const ORDERS: (Workload, Option<f64>) = (Workload::Order, Some(1.5));
/// Maximum ratio of CPU time per order.
const CPU_TARGET: f64 = 0.67;
/// Item counts, each with the memory target for all idle servers, in megabytes.
const MEMORY_TARGETS: [(u64, f64); 2] = [(7, 100.0), (ITEMS, 260.0)];
/// Idle time before memory is read. It is longer than jemalloc keeps freed pages by default.
const REST: Duration = Duration::from_secs(12);

struct Pair {
    /// This version, then the other.
    stores: [Store; 2],
    name: String,
    has_targets: bool,
}

/// Compares memory and throughput with the programs in `folder`. The folder's name labels the results.
pub async fn run(settings: &Settings, folder: &Path, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    for (items, megabytes) in MEMORY_TARGETS {
        let pair = Pair::start(folder, items).await?;
        pair.memory(&format!("{items} items, just loaded"), megabytes, report).await?;
        for store in &pair.stores {
            store.stop().await?;
            store.cluster.start_all().await?;
        }
        pair.memory(&format!("{items} items, after a restart"), megabytes, report).await?;
        for load in LOADS.into_iter().filter(|_| items == ITEMS) {
            pair.compare("baseline", load, 64, settings, driver, report).await?;
        }
    }
    Ok(())
}

/// Compares keyed orders from few and many clients, and at random times. They should be no slower than those of any
/// baseline.
pub async fn orders(settings: &Settings, folder: &Path, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let pair = Pair::start(folder, 1_000).await?;
    for clients in [1, 64, 256] {
        pair.compare("baseline-orders", (Workload::Order, Some(1.0)), clients, settings, driver, report).await?;
    }
    for per_second in [1_000, 3_000] {
        let arrivals = (Workload::Arrivals(per_second), None);
        pair.compare("baseline-orders", arrivals, 256, settings, driver, report).await?;
    }
    Ok(())
}

/// Compares cached and linearizable reads.
pub async fn reads(settings: &Settings, folder: &Path, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let pair = Pair::start(folder, ITEMS).await?;
    for store in &pair.stores {
        store.until_idle().await?;
    }
    for work in [Workload::Item, Workload::Page, Workload::Search, Workload::Linearizable] {
        pair.compare("baseline-reads", (work, None), 64, settings, driver, report).await?;
    }
    pair.compare("baseline-reads", (Workload::Linearizable, None), 256, settings, driver, report).await
}

/// Compares keyed orders in stores that have a large ledger.
pub async fn large_ledger(
    settings: &Settings,
    folder: &Path,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    let pair = Pair::start(folder, ITEMS).await?;
    for store in &pair.stores {
        report.step(&format!("placing {} orders", settings.orders));
        ledger::place(&store.catalog(), settings.orders, store.items).await?;
    }
    report.step("waiting for indexes, snapshots and compactions");
    for store in &pair.stores {
        store.until_idle().await?;
    }
    pair.compare("baseline-ledger", ORDERS, 64, settings, driver, report).await
}

impl Pair {
    async fn start(folder: &Path, items: u64) -> anyhow::Result<Self> {
        let programs: PathBuf =
            folder.canonicalize().with_context(|| format!("no folder of programs at {}", folder.display()))?;
        let name = folder.file_name().unwrap_or(folder.as_os_str()).to_string_lossy();
        let has_targets = name == RELEASE_FOLDER;
        let stores = [
            Store::start("current", items, Options::new()).await?.0,
            Store::start_programs("baseline", items, Options::new(), Some(programs)).await?.0,
        ];
        Ok(Self { stores, name: if has_targets { "1.0.0".to_owned() } else { name.into_owned() }, has_targets })
    }

    async fn memory(&self, at: &str, megabytes: f64, report: &mut Report) -> anyhow::Result<()> {
        sleep(REST).await;
        let [current, baseline] =
            self.stores.each_ref().map(|store| anyhow::Ok(machine::memory(&store.pids()?)? / 1e6));
        let figure = Figure::new("baseline", "memory of all servers at rest", at, "MB", [current?]);
        report.add(figure.bound(Bound::AtMost(megabytes)).beside(&self.name, [baseline?], None))
    }

    async fn compare(
        &self,
        row: &'static str,
        (work, min_ratio): (Workload, Option<f64>),
        clients: u32,
        settings: &Settings,
        driver: &Driver,
        report: &mut Report,
    ) -> anyhow::Result<()> {
        let case = Case::new(Kind::Ours, work, clients);
        let [current, baseline] =
            alternate(settings, async |side| ours(&self.stores[side], driver, case, 1).await).await?;
        let target = |bound: Option<Bound>| bound.filter(|_| self.has_targets || row == "baseline-orders");
        let figure = Figure::new(row, case.to_string(), case.at(), case.unit(), current);
        report.add(figure.beside(&self.name, baseline, target(min_ratio.map(Bound::AtLeast))))?;
        if work == Workload::Order && row != "baseline-orders" {
            let [current, baseline] = alternate(settings, async |side| {
                let store = &self.stores[side];
                let (before, began) = (store.cpu_seconds()?, Instant::now());
                let orders = ours(store, driver, case, 1).await?.value * began.elapsed().as_secs_f64();
                Ok(((store.cpu_seconds()? - before) / orders * 1e6).into())
            })
            .await?;
            let figure = Figure::new(row, "CPU time of all servers per order", case.at(), "µs", current);
            report.add(figure.beside(&self.name, baseline, target(Some(Bound::AtMost(CPU_TARGET)))))?;
        }
        Ok(())
    }
}
