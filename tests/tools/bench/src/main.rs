//! Benchmarks the store: against its peers under the same loads, at large sizes, and while replicas fail.
//!
//! Peers are configured for durability: they sync before they acknowledge, and they have replicas. The exit status
//! reports rows that failed, not targets that were missed. `docs/contributor/benchmarking.md` describes the method.

mod archive;
mod backup;
mod baseline;
mod chart;
mod consistency;
mod cost;
mod dev_store;
mod drive;
mod erasure;
mod figure;
mod fuzzy;
mod growth;
mod headlines;
mod highlights;
mod holds;
mod import_memory;
mod ledger;
mod machine;
mod measure;
mod month_end;
mod narrow_import;
mod outages;
mod page;
mod process;
mod profiles;
mod ratio;
mod report;
mod results;
mod rounds;
mod rows;
mod sale;
mod settings;
mod setup;
mod shop;
mod shoppers;
mod sick;
mod slow_disks;
mod store;
mod system;
mod turns;
mod warehouse;
mod watchers;
mod webhooks;
mod writers;
mod zones;

use std::{process::ExitCode, sync::Arc};

use clap::Parser;

use crate::{
    drive::Driver,
    process::Folder,
    report::Report,
    rows::LOADS,
    settings::Settings,
    setup::Setup,
    system::{Kind, Systems},
};

fn main() -> ExitCode {
    let settings = Settings::parse();
    machine::run("bench", run(&settings))
}

async fn run(settings: &Settings) -> anyhow::Result<()> {
    settings.rows()?;
    let folder = Arc::new(Folder::new()?);
    if folder.is_in_memory()? {
        eprintln!("the data folder is on tmpfs, so writes will look too fast; set TMPDIR to a folder on a disk");
    }
    let driver = Driver::new(folder.clone(), !settings.loadgen);
    let busy = machine::warn_if_busy().await?;
    let mut report = Report::new(settings.clone(), busy, Setup::detect(driver.name()).await?)?;
    measure(settings, folder, &driver, &mut report).await;
    report.finish()
}

async fn measure(settings: &Settings, folder: Arc<Folder>, driver: &Driver, report: &mut Report) {
    let shared: Vec<_> =
        LOADS.iter().map(|load| load.row).chain(["failover", "silent", "follower", "consistency"]).collect();
    report.attempt_group(&shared, async |report| compare_with_peers(settings, folder, driver, report).await).await;
    if let Some(programs) = &settings.baseline {
        report.attempt("baseline", async |report| baseline::run(settings, programs, driver, report).await).await;
        let orders = async |report: &mut Report| baseline::orders(settings, programs, driver, report).await;
        report.attempt("baseline-orders", orders).await;
        let reads = async |report: &mut Report| baseline::reads(settings, programs, driver, report).await;
        report.attempt("baseline-reads", reads).await;
        let large = async |report: &mut Report| baseline::large_ledger(settings, programs, driver, report).await;
        report.attempt("baseline-ledger", large).await;
    }
    report.attempt("sale", sale::run).await;
    report.attempt("distance", async |report| zones::one_distance(settings, report).await).await;
    report.attempt("zones", async |report| zones::run(settings, report).await).await;
    report.attempt("zone-reads", async |report| zones::reads(settings, report).await).await;
    report.attempt("narrow-import", async |report| narrow_import::run(settings, report).await).await;
    report.attempt("slow-disks", async |report| slow_disks::run(settings, report).await).await;
    report.attempt("dev-store", async |report| dev_store::run(settings, report).await).await;
    report.attempt("sick", async |report| sick::run(settings, report).await).await;
    report.attempt("cost", async |report| cost::run(settings, report).await).await;
    report.attempt("items", async |report| growth::items(settings, driver, report).await).await;
    report.attempt("skus", async |report| profiles::rates(settings, driver, report).await).await;
    report.attempt("warehouse", async |report| warehouse::rate(settings, report).await).await;
    report.attempt("webhooks", async |report| webhooks::run(settings, report).await).await;
    report.attempt("import-memory", async |report| import_memory::run(settings, report).await).await;
    report.attempt("item-memory", async |report| profiles::memory(settings, report).await).await;
    report.attempt("location-memory", async |report| warehouse::memory(settings, report).await).await;
    report.attempt("hold-memory", async |report| holds::memory(settings, report).await).await;
    report.attempt("fuzzy", async |report| fuzzy::run(settings, driver, report).await).await;
    report.attempt("watchers", async |report| watchers::run(settings, report).await).await;
    report.attempt("restore", async |report| backup::restore(settings, report).await).await;
    report.attempt("erasure", async |report| erasure::run(settings, report).await).await;
    report.attempt("month-end", async |report| month_end::run(settings, report).await).await;
    report.attempt("archive", async |report| archive::rate(settings, report).await).await;
    report.attempt("archive-loss", async |report| archive::loss(settings, report).await).await;
    report.attempt("replay", async |report| archive::replay(settings, report).await).await;
    report.attempt("orders", async |report| growth::orders(settings, driver, report).await).await;
}

async fn compare_with_peers(
    settings: &Settings,
    folder: Arc<Folder>,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    let rows = report.rows.clone();
    let mut systems = Systems::new(folder).await?;
    for row in headlines::ROWS {
        report.attempt(row, async |report| headlines::run(row, settings, &mut systems, driver, report).await).await;
    }
    rounds::run(settings, &|row| rows.contains(&row) && !headlines::ROWS.contains(&row), &mut systems, driver, report)
        .await?;
    outages::run(settings, &systems.ours, &systems.folder, report).await;
    systems.start(Kind::Ours).await?;
    report.attempt("consistency", async |report| consistency::run(settings, &systems.ours, driver, report).await).await;
    Ok(())
}
