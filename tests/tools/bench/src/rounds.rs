//! Runs the rows that compare one workload across systems. In each round, the systems take turns, so that compared
//! samples are close in time. After the peers, our store is started and measured again, as the control.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context;
use server_kit::say;

use crate::{
    drive::Driver,
    figure::{Bound, Figure, Sample, format_number},
    measure::{measure, warm_up},
    report::{Report, caught},
    rows::{Case, LOADS, Load},
    settings::Settings,
    system::{Kind, Systems},
    turns::undisturbed,
};

/// Measures and reports the selected rows.
pub async fn run(
    settings: &Settings,
    wanted: &dyn Fn(&str) -> bool,
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    let loads = || LOADS.iter().filter(|load| wanted(load.row));
    let cases: BTreeSet<Case> = loads().flat_map(Load::cases).collect();
    let cases: Vec<Case> = cases.into_iter().collect();
    let kinds: BTreeSet<Kind> = cases.iter().map(|case| case.kind).collect();
    let mut skipped: BTreeMap<Kind, String> = BTreeMap::new();
    for kind in kinds {
        if let Some(package) = kind.missing() {
            say!("{kind} is skipped: {package} is not installed; make bench-peers installs it");
            skipped.insert(kind, format!("{package} is not installed"));
        }
    }
    let mut samples: BTreeMap<Case, Vec<Sample>> = BTreeMap::new();
    let mut controls = samples.clone();
    for round in 1..=settings.rounds {
        for (turn, is_control) in turns(&cases) {
            let (kind, samples) = (turn[0].kind, if is_control { &mut controls } else { &mut samples });
            // Idle measurements are taken only once.
            if skipped.contains_key(&kind) || (round > 1 && turn[0].connections == 0) {
                continue;
            }
            report.step(&format!("round {round} of {}: {kind}, {}", settings.rounds, turn[0].at()));
            if let Err(error) = caught(run_turn(settings, turn, systems, driver, report, samples)).await {
                // It may have started partially.
                let _ = systems.stop(kind).await;
                if is_required(kind) {
                    fail_rows(turn, &error, report);
                    continue;
                }
                let reason = format!("{error:#}").split_whitespace().collect::<Vec<_>>().join(" ");
                eprintln!("{kind} is skipped for the rest of the run: {reason}");
                skipped.insert(kind, reason);
            }
        }
    }
    for (case, controls) in controls {
        let pairs = samples.get_mut(&case).into_iter().flatten().zip(controls);
        pairs.for_each(|(sample, control)| sample.set_control(&control));
    }
    for figure in loads().flat_map(|load| figures(load, &samples)) {
        report.add(figure)?;
    }
    for (kind, reason) in &skipped {
        say!("skipped: {kind}: {reason}");
    }
    Ok(())
}

/// The turns of one round, and whether each is a control.
fn turns(cases: &[Case]) -> impl Iterator<Item = (&[Case], bool)> {
    cases.chunk_by(Case::shares_group).flat_map(|group| {
        let turns = || group.chunk_by(Case::shares_turn);
        let ours = turns().filter(|turn| matches!(turn[0].kind, Kind::Ours | Kind::OursTls));
        turns().map(|turn| (turn, false)).chain(ours.map(|turn| (turn, true)))
    })
}

/// Whether a failure of this system fails its rows. A failing peer is only skipped.
fn is_required(kind: Kind) -> bool {
    matches!(kind, Kind::Ours | Kind::OursTls | Kind::Disk)
}

/// Marks the selected rows that need one of these cases as failed.
fn fail_rows(cases: &[Case], error: &anyhow::Error, report: &mut Report) {
    for load in LOADS.iter().filter(|load| load.cases().any(|case| cases.contains(&case))) {
        if report.rows.contains(&load.row) {
            report.fail(load.row, error);
        }
    }
}

/// Starts a system, measures its cases, and stops it.
async fn run_turn(
    settings: &Settings,
    cases: &[Case],
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
    samples: &mut BTreeMap<Case, Vec<Sample>>,
) -> anyhow::Result<()> {
    let kind = cases[0].kind;
    systems.start(kind).await.context("starting")?;
    warm_up(systems, driver, cases[0]).await.context("warming up")?;
    for case in cases {
        let measured = undisturbed(async || measure(systems, driver, *case, settings.seconds).await);
        let sample = match caught(measured).await.context(*case) {
            Err(error) if is_required(kind) => {
                fail_rows(&[*case], &error, report);
                continue;
            }
            sample => sample?,
        };
        report.step(&format!("    {case}, {}: {} {}", case.at(), format_number(sample.value), case.unit()));
        samples.entry(*case).or_default().push(sample);
    }
    systems.stop(kind).await.context("stopping")
}

/// The figures of a load, with the comparisons that have samples.
pub fn figures(load: &'static Load, samples: &BTreeMap<Case, Vec<Sample>>) -> Vec<Figure> {
    let figure = |connections: &u32| {
        let case = Case::new(load.kind, load.work, *connections);
        let ours = samples.get(&case)?.iter().cloned();
        let mut figure = Figure::new(load.row, case.to_string(), case.at(), case.unit(), ours);
        figure.bound = case.bound();
        for (kind, work, target) in load.beside {
            let other = Case::new(*kind, *work, *connections);
            let Some(theirs) = samples.get(&other) else { continue };
            let bound = if case.unit() == "/s" { Bound::AtLeast(*target) } else { Bound::AtMost(*target) };
            let bound = (*target > 0.0).then_some(bound);
            figure = figure.beside(other.to_string(), theirs.iter().cloned(), bound);
        }
        Some(figure)
    };
    load.connections.iter().filter_map(figure).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::Workload;

    #[test]
    fn compares_with_measured_peers_and_omits_missing_ones() {
        let buy = LOADS.iter().find(|load| load.row == "buy").unwrap();
        let sample = |kind, value: f64| (Case::new(kind, Workload::Buy, 64), vec![Sample::from(value)]);
        let samples = BTreeMap::from([sample(Kind::Ours, 30_000.0), sample(Kind::Etcd, 5_000.0)]);
        let [figure]: [Figure; 1] = figures(buy, &samples).try_into().unwrap();
        let beside: Vec<_> = figure.beside.iter().map(|one| one.what.as_str()).collect();
        assert_eq!(beside, ["etcd: puts of one key"]);
        assert_eq!(figure.verdicts().collect::<Vec<_>>(), [true], "the ratio is 6 and the target is 2");
    }
}
