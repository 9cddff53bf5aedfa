//! Runs one seed: its cluster, its faults over time, and the checks.

use std::{
    fs,
    path::Path,
    process::ExitCode,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use anyhow::Context;
use cluster_layout::Layout;
use tests::{
    checks::Violation,
    disk::Layer,
    faults::{
        Kind, Plan,
        effect::{Effect, Servers},
        plan::{Step, Victim},
        sickness,
    },
    net::Link,
    trial,
};
use tracing_subscriber::fmt::{format::Writer, time::FormatTime};

use crate::{
    Args,
    clients::{self, SharedState},
    runner::{REPORT, Report, TRACE},
    world::World,
};

/// The faults that can be simulated: those that cut, delay, end or lose. Processes cannot be paused, and all share one
/// clock.
const KINDS: [Kind; 23] = [
    Kind::KillOne,
    Kind::KillTwo,
    Kind::KillAll,
    Kind::KillOrder,
    Kind::KillFront,
    Kind::Rolling,
    Kind::Halves,
    Kind::Ring,
    Kind::CutLinks,
    Kind::Narrow,
    Kind::Unheard,
    Kind::Deaf,
    Kind::CutFromClients,
    Kind::CutStream,
    Kind::Strand,
    Kind::CutOrder,
    Kind::Delay,
    Kind::Loss,
    Kind::PowerOne,
    Kind::PowerAll,
    Kind::SlowDisk,
    Kind::SnapshotStall,
    Kind::LostSuccessor,
];
/// Faults that must cause no election with the default timeouts, whichever servers they hit.
const HARMLESS: [Kind; 6] =
    [Kind::KillOrder, Kind::KillFront, Kind::CutFromClients, Kind::CutStream, Kind::CutOrder, Kind::SlowDisk];
/// The same, as long as they all hit one follower.
const HARMLESS_AT_A_FOLLOWER: [Kind; 6] =
    [Kind::KillOne, Kind::PowerOne, Kind::Unheard, Kind::Deaf, Kind::Strand, Kind::SnapshotStall];
/// Longest simulated time. It includes the start, the faults, the recovery, and unknown outcomes.
const LONGEST: Duration = Duration::from_secs(180);

/// Simulated milliseconds since the start, for the trace.
pub static NOW_MS: AtomicU64 = AtomicU64::new(0);

/// Runs one seed and leaves its report in `folder`.
pub fn run(folder: &Path, seed: u64, args: &Args) -> anyhow::Result<ExitCode> {
    trace(folder)?;
    die_of_panics();
    let layer = Layer::of_this_process()?;
    let lasts = Duration::from_secs(args.seconds.max(3));
    let plan = if args.steady {
        harmless_plan(seed, lasts)
    } else if args.sick || seed.is_multiple_of(sickness::ONE_SEED_IN) {
        Plan::draw_sick(seed)
    } else {
        Plan::draw_of(seed, lasts, false, &KINDS)
    };
    let layout = layout(plan.catalogs, plan.edges(), plan.snapshots, folder)?;
    let layout = if plan.secure { with_tls(layout, folder)? } else { layout };
    tracing::info!("{}", plan.configuration());
    let shared = Arc::new(Mutex::new(SharedState::default()));
    let mut report = Report::default();
    let (elapsed, verdict) = {
        let mut world = World::new(&layer, &layout, plan.seed);
        if let Some(rate) = plan.bandwidth {
            world.impose(Effect::links(Servers::of(&layout).between(|_, _| true), Link::narrow(rate)))?;
        }
        clients::join(world.sim(), &layout, &plan, &shared);
        play(&mut world, &layer, &plan, &shared, &mut report);
        (world.sim().elapsed(), shared.lock().expect("nobody panics with it").verdict.take())
    };
    report.simulated_ms = u64::try_from(elapsed.as_millis())?;
    match verdict {
        Some(verdict) => verdict.add_to(&mut report, &plan, folder),
        None if report.violations.is_empty() => {
            report.broken(Violation { property: "liveness", what: format!("nothing was decided in {elapsed:?}") });
        }
        None => {}
    }
    let terms = &shared.lock().expect("nobody panics with it").terms;
    let elections = if args.steady { Some(0..=0) } else { plan.demands.map(|demands| demands.elections) };
    if let Some(elections) = elections.filter(|elections| !elections.contains(&terms.len().wrapping_sub(1))) {
        let what = format!("{elections:?} were expected, but there were leaders in the terms {terms:?}");
        report.broken(Violation { property: "elections", what });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}

fn harmless_plan(seed: u64, lasts: Duration) -> Plan {
    let mut plan = Plan::draw_of(seed, lasts, false, &[HARMLESS, HARMLESS_AT_A_FOLLOWER].concat());
    for planned in plan.faults.iter_mut().filter(|planned| HARMLESS_AT_A_FOLLOWER.contains(&planned.fault.kind)) {
        planned.fault.victim = Victim::Follower;
    }
    plan
}

/// Advances the simulation, and begins and ends faults when they are due.
fn play(world: &mut World<'_>, layer: &Layer, plan: &Plan, shared: &Mutex<SharedState>, report: &mut Report) {
    let mut began = None;
    let mut due = plan.steps().into_iter().peekable();
    let (wall, epoch) = (std::time::Instant::now(), std::time::UNIX_EPOCH.elapsed().unwrap_or_default());
    loop {
        let now = world.sim().elapsed();
        NOW_MS.store(u64::try_from(now.as_millis()).unwrap_or(u64::MAX), Relaxed);
        // The wall clock follows the simulated time, and stands still within a step. Otherwise a slow step would move
        // it ahead and then back, and the store's time, which only adds up the moves ahead, would end holds early.
        let ahead =
            i64::try_from(now.as_millis()).unwrap_or(0) - i64::try_from(wall.elapsed().as_millis()).unwrap_or(0);
        layer.hold_clock(u64::try_from((epoch + now).as_millis()).unwrap_or(0), ahead);
        let (is_working, leader) = {
            let shared = shared.lock().expect("nobody panics with it");
            (shared.is_working, shared.leader.clone())
        };
        if is_working && began.is_none() {
            began = Some(now);
        }
        if let Some(began) = began {
            while let Some((_, step, at)) = due.next_if(|(time, ..)| now >= began + *time) {
                let changed = match step {
                    Step::Begin => world.begin(at, &plan.faults[at], leader.clone()).map(|effect| {
                        report.faults += 1;
                        let mut shared = shared.lock().expect("nobody panics with it");
                        shared.successors.extend(effect.successor);
                        shared.excused = effect.excused;
                    }),
                    Step::TakeEffect => world.take_effect(at),
                    Step::End => world.end(at),
                };
                if let Err(error) = changed {
                    report.broken(Violation { property: "no_exit", what: format!("{error:#}") });
                    return;
                }
            }
            if now >= began + plan.lasts && due.peek().is_none() {
                shared.lock().expect("nobody panics with it").faults_are_over = true;
            }
        }
        match world.step() {
            Ok(true) => break,
            Ok(false) if now > LONGEST => break,
            Ok(false) => {}
            Err(error) => {
                report.broken(Violation { property: "no_exit", what: format!("a server ended by itself: {error}") });
                break;
            }
        }
    }
    (report.power_losses, report.lost_changes) = world.losses();
    report.elections = shared.lock().expect("nobody panics with it").elections;
}

/// A layout with `catalogs` replicas, and `edges` order servers and front ends, each on its own host. `snapshots` makes
/// snapshots frequent.
pub fn layout(catalogs: u64, edges: u64, snapshots: bool, folder: &Path) -> anyhow::Result<Layout> {
    use std::fmt::Write;
    let items = folder.join("items.csv");
    fs::write(&items, trial::items_csv(&[&trial::ITEMS[..], &trial::HELD].concat()))?;
    let mut text = format!("insecure = true\nitems = {:?}\n[raft]\n", items.display().to_string());
    if snapshots {
        text.push_str("snapshot_entries = 100\nlog_kept_entries = 20\n");
    }
    for id in 1..=catalogs {
        write!(text, "[[catalog]]\nid = {id}\nclient = \"catalog-{id}:50000\"\npeer = \"catalog-{id}:51000\"\n")?;
    }
    for kind in ["order", "frontend"] {
        for id in 1..=edges {
            write!(text, "[[{kind}]]\nid = {id}\naddress = \"{kind}-{id}:52000\"\n")?;
        }
    }
    Layout::parse(&text, &folder.join("layout.toml")).context("the layout of the simulation")
}

/// Has the servers use TLS with each other. HTTP clients stay plain, because their many handshakes would take most of a
/// seed's time.
pub fn with_tls(mut layout: Layout, folder: &Path) -> anyhow::Result<Layout> {
    layout.tls = Some(cluster_layout::Tls { folder: folder.join("tls"), also_plain: true });
    tests::secure::certify_in_one_folder(&layout)?;
    Ok(layout)
}

/// Writes the servers' logs to the trace, with simulated time and host name.
pub fn trace(folder: &Path) -> anyhow::Result<()> {
    struct Simulated;
    impl FormatTime for Simulated {
        fn format_time(&self, out: &mut Writer<'_>) -> std::fmt::Result {
            write!(out, "{:>7} ms", NOW_MS.load(Relaxed))
        }
    }
    let filter = std::env::var("RUST_LOG").unwrap_or_else(|_| "info,openraft=error".to_owned());
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(false)
        .with_target(false)
        .with_timer(Simulated)
        .with_writer(Mutex::new(fs::File::create(folder.join(TRACE))?))
        .init();
    Ok(())
}

/// A panic of a server ends the process, so that the seed fails.
fn die_of_panics() {
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        tracing::error!("{}", panic.to_string().replace('\n', " "));
        report(panic);
        std::process::abort();
    }));
}
