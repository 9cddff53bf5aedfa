//! Measures the headline rows. Our store and its peer both run, and take turns. The number of rounds is fixed, because
//! stopping once a ratio looks settled would make its interval too narrow.

use std::collections::BTreeMap;

use server_kit::say;

use crate::{
    drive::Driver,
    machine,
    measure::{measure, warm_up},
    report::{Report, caught},
    rounds::figures,
    rows::{Case, LOADS, Load},
    settings::Settings,
    system::{Kind, Systems},
    turns::undisturbed,
};

/// Each of their loads has one number of connections, and one peer.
pub const ROWS: [&str; 6] = ["item", "stock", "order", "databases", "arrivals", "checkout"];

pub async fn run(
    row: &str,
    settings: &Settings,
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    for load in LOADS.iter().filter(|load| load.row == row) {
        let mut cases: Vec<Case> = load.cases().collect();
        if let Some(package) = cases[1].kind.missing() {
            say!("{} is skipped: {package} is not installed; make bench-peers installs it", cases[1].kind);
            cases.truncate(1);
        }
        let measured = caught(take_turns(load, &cases, settings, systems, driver, report)).await;
        for kind in cases.iter().rev().map(|case| case.kind) {
            systems.stop(kind).await?;
        }
        measured?;
    }
    Ok(())
}

async fn take_turns(
    load: &'static Load,
    cases: &[Case],
    settings: &Settings,
    systems: &mut Systems,
    driver: &Driver,
    report: &mut Report,
) -> anyhow::Result<()> {
    debug_assert_eq!(cases[0].kind, Kind::Ours, "starting our store forgets the peer");
    report.step(&format!("{}, {}", cases[0], cases[0].at()));
    for case in cases {
        systems.start(case.kind).await?;
        warm_up(systems, driver, *case).await?;
    }
    // After its start, our store builds its search index, which would slow the peer too.
    systems.ours.until_idle().await?;
    let (mut samples, mut order) = (BTreeMap::<_, Vec<_>>::new(), cases.to_vec());
    for _ in 0..settings.rounds {
        for case in &order {
            machine::until_quiet().await?;
            let sample = undisturbed(async || measure(systems, driver, *case, settings.seconds).await).await?;
            samples.entry(*case).or_default().push(sample);
        }
        order.reverse();
    }
    figures(load, &samples).into_iter().try_for_each(|figure| report.add(figure))
}
