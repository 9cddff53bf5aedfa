//! Rows that are one load on several systems: round after round each system has its turn, and whatever is compared follows
//! one another. Must not know how a system is started or driven.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context;
use server_kit::say;

use crate::{
    drive::Driver,
    figure::{Bound, Figure, Sample},
    measure::{measure, warm_up},
    report::{Report, caught},
    rows::{Cell, LOADS, Load},
    settings::Settings,
    system::{Kind, Systems},
};

/// Measures the loads of the rows that are wanted, and reports them.
pub async fn run(
    settings: &Settings,
    wanted: &dyn Fn(&str) -> bool,
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    let loads = || LOADS.iter().filter(|load| wanted(load.row));
    let cells: BTreeSet<Cell> = loads().flat_map(Load::cells).collect();
    let cells: Vec<Cell> = cells.into_iter().collect();
    let kinds: BTreeSet<Kind> = cells.iter().map(|cell| cell.kind).collect();
    let mut absent: BTreeMap<Kind, String> = BTreeMap::new();
    for kind in kinds {
        if let Some(package) = kind.missing() {
            say!("{kind} is left out: {package} is not installed; make bench-peers installs it");
            absent.insert(kind, format!("{package} is not installed"));
        }
    }
    let mut samples: BTreeMap<Cell, Vec<Sample>> = BTreeMap::new();
    for round in 1..=settings.rounds {
        for turn in cells.chunk_by(|one, next| one.shares_turn(next)) {
            let kind = turn[0].kind;
            // What no load changes is measured once.
            if absent.contains_key(&kind) || (round > 1 && turn[0].connections == 0) {
                continue;
            }
            report.step(&format!("round {round} of {}: {kind}, {}", settings.rounds, turn[0].at()));
            if let Err(error) = caught(take(settings, turn, systems, driver, report, &mut samples)).await {
                // It may be half up.
                let _ = systems.stop(kind).await;
                if is_required(kind) {
                    fail_rows(turn, &error, report);
                    continue;
                }
                let why = format!("{error:#}").split_whitespace().collect::<Vec<_>>().join(" ");
                eprintln!("{kind} is left out from here on: {why}");
                absent.insert(kind, why);
            }
        }
    }
    for figure in loads().flat_map(|load| figures(load, &samples)) {
        report.add(figure)?;
    }
    for (kind, why) in &absent {
        say!("not in it: {kind}: {why}");
    }
    Ok(())
}

/// Whether a row is incomplete without this system. A peer that fails is only left out.
fn is_required(kind: Kind) -> bool {
    matches!(kind, Kind::Ours | Kind::OursTls | Kind::Disk)
}

/// Marks the wanted rows that need one of these cells as failed.
fn fail_rows(cells: &[Cell], error: &anyhow::Error, report: &mut Report) {
    for load in LOADS.iter().filter(|load| load.cells().any(|cell| cells.contains(&cell))) {
        if report.rows.contains(&load.row) {
            report.fail(load.row, error);
        }
    }
}

/// One turn of a system.
async fn take(
    settings: &Settings,
    cells: &[Cell],
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
    samples: &mut BTreeMap<Cell, Vec<Sample>>,
) -> anyhow::Result<()> {
    let kind = cells[0].kind;
    systems.start(kind).await.context("starting")?;
    warm_up(systems, driver, cells[0]).await.context("warming up")?;
    for cell in cells {
        let sample = match caught(measure(systems, driver, *cell, settings.seconds)).await.context(*cell) {
            Err(error) if is_required(kind) => {
                fail_rows(&[*cell], &error, report);
                continue;
            }
            sample => sample?,
        };
        report.step(&format!("    {cell}, {}: {:.0} {}", cell.at(), sample.value, cell.unit()));
        samples.entry(*cell).or_default().push(sample);
    }
    systems.stop(kind).await.context("stopping")
}

/// The figures of a load, each with what it is held against, as far as that was measured.
fn figures(load: &'static Load, samples: &BTreeMap<Cell, Vec<Sample>>) -> Vec<Figure> {
    let figure = |connections: &u32| {
        let cell = Cell::new(load.kind, load.work, *connections);
        let ours = samples.get(&cell)?.iter().cloned();
        let mut figure = Figure::new(load.row, cell.to_string(), cell.at(), cell.unit(), ours);
        figure.bound = cell.bound();
        for (kind, work, least) in load.beside {
            let other = Cell::new(*kind, *work, *connections);
            let Some(theirs) = samples.get(&other) else { continue };
            let bound = (*least > 0.0).then_some(Bound::AtLeast(*least));
            figure = figure.beside(other.to_string(), theirs.iter().cloned(), bound);
        }
        Some(figure)
    };
    load.connections.iter().filter_map(figure).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::Work;

    #[test]
    fn a_figure_has_what_was_measured_beside_it_and_a_missing_peer_is_left_out() {
        let buy = LOADS.iter().find(|load| load.row == "buy").unwrap();
        let sample = |kind, value: f64| (Cell::new(kind, Work::Buy, 64), vec![Sample::from(value)]);
        let samples = BTreeMap::from([sample(Kind::Ours, 30_000.0), sample(Kind::Etcd, 5_000.0)]);
        let [figure]: [Figure; 1] = figures(buy, &samples).try_into().unwrap();
        let beside: Vec<_> = figure.beside.iter().map(|one| one.what.as_str()).collect();
        assert_eq!(beside, ["etcd: puts of one key"]);
        assert_eq!(figure.verdicts().collect::<Vec<_>>(), [true], "six times as many, where five are wanted");
    }
}
