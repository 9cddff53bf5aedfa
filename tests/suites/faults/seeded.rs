//! Random overlapping faults for a short time. `make faults` runs more of them. `TESTS_SEED` repeats a run.

use std::time::Duration;

use tests::{
    faults::{
        Episode, Kind, Plan, Summary, disks,
        plan::{Fault, Planned, Victim},
    },
    net::Cut,
};

const EPISODES: u64 = 3;
/// Duration of the load in each episode.
const LASTS: Duration = Duration::from_secs(15);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn faults_drawn_from_a_seed_break_no_promise() {
    let seed = tests::seed();
    if let Some(skipped) = disks::skipped() {
        tests::skip(skipped);
    }
    let mut summary = Summary { seed, episodes: Vec::new() };
    for at in 0..EPISODES {
        let seed = seed.wrapping_add(at);
        // One of them has TLS.
        let episode = Episode::run(seed, LASTS, seed.is_multiple_of(EPISODES)).await;
        println!("{}", episode.line());
        assert!(episode.report.violations.is_empty(), "TESTS_SEED={} breaks promises: {episode:#?}", episode.seed);
        assert!(episode.faults() > 0 && episode.report.reads_checked > 0, "nothing was tried: {episode:?}");
        summary.episodes.push(episode);
    }
    println!("{}\n{}", summary.table(), summary.line());
}

/// Such a copy equals the folder, so the group is right to accept it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_of_a_replica_that_has_not_run_since_raises_no_alarm() {
    let planned = |kind, start, end| {
        let fault = Fault { kind, victim: Victim::Nth(0), how: Cut::Silent, severity: 0.5 };
        Planned { start, end, fault }
    };
    let copied = Duration::from_secs(2);
    let put_back = copied + Kind::OldFolder.takes_effect_after();
    let faults = vec![
        planned(Kind::KillOne, copied / 2, put_back - Duration::from_millis(1)),
        planned(Kind::OldFolder, copied, copied + Kind::OldFolder.shortest()),
    ];
    let lasts = Duration::from_secs(8);
    let plan = Plan { catalogs: 3, mixed: false, faults, ..Plan::draw(1, lasts, false) };
    let episode = Episode::run_plan(plan, false).await;
    assert_eq!(episode.report.violations, []);
    assert_eq!(episode.faults.get(Kind::KillOne.name()), Some(&1));
}
