//! Measures the store: beside its peers under the same loads, one after another in one run; as it grows; and while replicas
//! die.
//!
//! Peers are set up as their users would: what they acknowledge is on disk, and what has replicas has them. Must not
//! know how a server does its work, nor judge by its exit status what was measured: figures are for people.

mod archive;
mod backup;
mod baseline;
mod chart;
mod consistency;
mod drive;
mod elections;
mod figure;
mod fuzzy;
mod growth;
mod highlights;
mod import;
mod ledger;
mod machine;
mod measure;
mod office;
mod outages;
mod page;
mod process;
mod profiles;
mod readers;
mod replicas;
mod report;
mod results;
mod rounds;
mod rows;
mod settings;
mod setup;
mod shop;
mod store;
mod system;
mod turns;
mod waiting;
mod warehouse;
mod watchers;
mod webhooks;

use std::{process::ExitCode, sync::Arc};

use ::tests::Options;
use clap::Parser;

use crate::{
    drive::Driver,
    process::Folder,
    report::Report,
    rows::LOADS,
    settings::Settings,
    setup::Setup,
    store::Store,
    system::{Kind, Systems},
};

/// Items of the store whose ledger grows.
const ITEMS_OF_ORDERS: u64 = 10_000;
/// Entries that its log keeps, a tenth of the default: to make it too short for a replica would be most of a run.
const LOG_KEPT: u64 = 5_000;

fn main() -> ExitCode {
    let settings = Settings::parse();
    machine::run("bench", run(&settings))
}

async fn run(settings: &Settings) -> anyhow::Result<()> {
    settings.rows()?;
    let folder = Arc::new(Folder::new()?);
    if folder.is_in_memory()? {
        eprintln!("data lies in memory: all that syncs is too fast; set TMPDIR to a folder on a disk");
    }
    let driver = Driver::new(folder.clone(), !settings.loadgen);
    let load = machine::warn_if_busy();
    let mut report = Report::new(settings.clone(), load, Setup::detect(driver.name()).await?)?;
    measure(settings, folder, &driver, &mut report).await;
    report.finish()
}

async fn measure(settings: &Settings, folder: Arc<Folder>, driver: &Driver, report: &mut Report) {
    let shared: Vec<_> =
        LOADS.iter().map(|load| load.row).chain(["failover", "silent", "stop", "follower", "consistency"]).collect();
    report.attempt_group(&shared, async |report| beside_peers(settings, folder, driver, report).await).await;
    if let Some(programs) = &settings.baseline {
        report.attempt("baseline", async |report| baseline::run(settings, programs, driver, report).await).await;
        let large = async |report: &mut Report| baseline::large_ledger(settings, programs, driver, report).await;
        report.attempt("baseline-ledger", large).await;
    }
    report.attempt("elections", async |report| elections::run(settings, report).await).await;
    report.attempt_group(&["import", "readers"], async |report| imported_store(settings, driver, report).await).await;
    report.attempt("items", async |report| growth::items(settings, driver, report).await).await;
    report.attempt("skus", async |report| profiles::rates(settings, driver, report).await).await;
    report.attempt("warehouse", async |report| warehouse::rate(settings, report).await).await;
    report.attempt("webhooks", async |report| webhooks::run(settings, report).await).await;
    report.attempt("join", async |report| waiting::join(settings, report).await).await;
    report.attempt("waiting", async |report| waiting::long_list(settings, driver, report).await).await;
    report.attempt("draw", async |report| waiting::draw(settings, report).await).await;
    report.attempt("journal", async |report| office::journal(settings, report).await).await;
    report.attempt("queries", async |report| office::queries(settings, driver, report).await).await;
    report.attempt("item-memory", async |report| profiles::memory(settings, report).await).await;
    report.attempt("location-memory", async |report| warehouse::memory(settings, report).await).await;
    report.attempt("fuzzy", async |report| fuzzy::run(settings, driver, report).await).await;
    report.attempt("watchers", async |report| watchers::run(settings, report).await).await;
    report.attempt("restore", async |report| backup::restore(settings, report).await).await;
    report.attempt("archive", async |report| archive::rate(settings, report).await).await;
    report.attempt("archive-loss", async |report| archive::loss(settings, report).await).await;
    report.attempt("replay", async |report| archive::replay(settings, report).await).await;
    let shared = ["orders", "behind", "snapshots", "backup"];
    report.attempt_group(&shared, async |report| large_ledger(settings, driver, report).await).await;
}

async fn beside_peers(
    settings: &Settings,
    folder: Arc<Folder>,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    let rows = report.rows.clone();
    let mut systems = Systems::new(folder).await?;
    rounds::run(settings, &|row| rows.contains(&row), &mut systems, driver, report).await?;
    outages::run(settings, &systems.ours, &systems.folder, report).await;
    systems.start(Kind::Ours).await?;
    report.attempt("consistency", async |report| consistency::run(settings, &systems.ours, driver, report).await).await;
    Ok(())
}

async fn imported_store(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    report.step("importing items");
    let (store, figure) = import::run(settings).await?;
    report.attempt("import", async |report| report.add(figure)).await;
    report.attempt("readers", async |report| readers::run(settings, driver, &store, report).await).await;
    Ok(())
}

async fn large_ledger(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let options = Options::new().raft("log_kept_entries", LOG_KEPT);
    let (store, _) = Store::start("orders", ITEMS_OF_ORDERS, options).await?;
    if !report.rows.contains(&"orders") {
        ledger::place(&store.catalog(), settings.orders, store.items).await?;
    }
    report.attempt("orders", async |report| growth::orders(settings, driver, &store, report).await).await;
    // Each of these rows kills a replica, and leaves it dead if it fails.
    store.cluster.start_all().await?;
    report.attempt("behind", async |report| replicas::behind(settings, &store, report).await).await;
    store.cluster.start_all().await?;
    report.attempt("snapshots", async |report| replicas::snapshots(settings, &store, report).await).await;
    store.cluster.start_all().await?;
    report.attempt("backup", async |report| backup::run(settings, &store, report).await).await;
    store.cluster.try_equal_hashes().await.map(drop)
}
