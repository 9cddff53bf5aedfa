//! This version beside another one, in turns of a second, so that a slow minute of the machine slows both.

use std::path::Path;

use ::tests::Options;
use anyhow::Context;

use crate::{
    drive::Driver,
    figure::Figure,
    measure::ours,
    report::Report,
    rows::{Cell, Work},
    settings::Settings,
    store::Store,
    system::{ITEMS, Kind},
    turns::alternate,
};

/// Compares with the programs in `folder`, whose name labels them.
pub async fn run(settings: &Settings, folder: &Path, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let programs = folder.canonicalize().with_context(|| format!("no folder of programs at {}", folder.display()))?;
    let name = folder.file_name().unwrap_or(folder.as_os_str()).to_string_lossy();
    let stores = [
        Store::start("current", ITEMS, Options::new()).await?.0,
        Store::start_programs("baseline", ITEMS, Options::new(), Some(programs)).await?.0,
    ];
    for work in [Work::Lookup, Work::Item, Work::Buy, Work::Order, Work::Batch] {
        let cell = Cell::new(Kind::Ours, work, 64);
        let [current, baseline] = alternate(settings, async |side| ours(&stores[side], driver, cell, 1).await).await?;
        report
            .add(Figure::new("baseline", cell.to_string(), cell.at(), "/s", current).beside(&*name, baseline, None))?;
    }
    Ok(())
}
