//! Runs many seeds, each in its own process, and prints their results.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode, Stdio},
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use anyhow::Context;
use serde::{Deserialize, Serialize};
use server_kit::say;
use tests::{checks::Violation, disk};

use crate::Args;

/// A seed that takes longer is killed and counts as failed.
const TIMEOUT: Duration = Duration::from_secs(300);
/// The report of a seed, as JSON.
pub const REPORT: &str = "report.json";
/// The trace of a seed.
pub const TRACE: &str = "trace.log";

/// The result of a seed.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Report {
    pub operations: u64,
    pub reads: u64,
    /// How much each check of holds, returns and the like has looked at.
    pub selling_checked: BTreeMap<String, u64>,
    pub faults: u64,
    /// How often a replica lost its unsynced data.
    pub power_losses: u64,
    /// Changes of files that were lost that way.
    pub lost_changes: u64,
    /// How often the leader changed.
    pub elections: u64,
    pub simulated_ms: u64,
    /// For each sickness and its bound, the slowest request on a healthy machine.
    pub slowest: BTreeMap<String, Duration>,
    pub imported_bytes: usize,
    /// What a directed case has measured.
    pub figure: Option<String>,
    pub violations: Vec<(String, String)>,
}

impl Report {
    pub fn broken(&mut self, violation: Violation) {
        self.violations.push((violation.property.to_owned(), violation.what));
    }
}

/// The results of all seeds so far.
#[derive(Debug, Default)]
struct Total {
    seeds: u64,
    sum: Report,
    failed: Vec<u64>,
}

/// Runs the seeds and prints the results. Fails after a violation.
pub fn run(args: &Args) -> anyhow::Result<ExitCode> {
    let first = args.seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    let jobs = args.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from)).max(1);
    let lasts = args.minutes.map(|minutes| Duration::from_secs_f64(minutes.max(0.0) * 60.0));
    let seeds = if lasts.is_some() { u64::MAX } else { args.seeds };
    say!("simulation: SEED={first}, {} s of load each, {jobs} at a time", args.seconds);
    let scratch = tempfile::Builder::new().prefix("catalog-simulation-").tempdir_in(memory())?;
    let object = disk::compile(scratch.path())?;
    let (began, next, total) = (Instant::now(), AtomicU64::new(0), Mutex::new(Total::default()));
    thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| {
                loop {
                    let at = next.fetch_add(1, Relaxed);
                    let enough = args.first_failure && !lock(&total).failed.is_empty();
                    if enough || at >= seeds || lasts.is_some_and(|lasts| began.elapsed() >= lasts) {
                        break;
                    }
                    let seed = first.wrapping_add(at);
                    let folder = scratch.path().join(seed.to_string());
                    let report = one(&folder, &object, seed, args).unwrap_or_else(|error| Report {
                        violations: vec![("no_exit".to_owned(), format!("{error:#}"))],
                        ..Report::default()
                    });
                    tell(&mut lock(&total), seed, report, &folder, args, began.elapsed());
                    let _ = fs::remove_dir_all(&folder);
                }
            });
        }
    });
    let Total { seeds, sum, failed } = total.into_inner().unwrap_or_else(PoisonError::into_inner);
    let took = began.elapsed();
    for (sickness, slowest) in &sum.slowest {
        say!("{sickness}: the slowest request took {slowest:.2?}");
    }
    say!(
        "{:.1} min, {:.0} seeds an hour, {:.1} h simulated; {} losses of power ({} changes lost), {} changes of leader, {} MB imported",
        took.as_secs_f64() / 60.0,
        seeds as f64 * 3600.0 / took.as_secs_f64(),
        sum.simulated_ms as f64 / 3.6e6,
        sum.power_losses,
        sum.lost_changes,
        sum.elections,
        sum.imported_bytes / 1_000_000,
    );
    say!(
        "simulation: {seeds} seeds, {} operations, {} reads checked, {} faults, {} violations",
        sum.operations,
        sum.reads,
        sum.faults,
        sum.violations.len()
    );
    // A run without a single check proves nothing.
    let sound = failed.is_empty() && seeds > 0 && sum.operations > 0 && sum.reads > 0;
    let unseen = sum.selling_checked.iter().find(|(_, count)| **count == 0);
    if let Some((name, _)) = unseen {
        say!("simulation: {name} found nothing to look at in holds and returns; run more seeds");
    }
    let sound = sound && unseen.is_none();
    Ok(if sound { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn lock(total: &Mutex<Total>) -> MutexGuard<'_, Total> {
    total.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A folder in memory if possible, because syncs are free there.
fn memory() -> PathBuf {
    let memory = Path::new("/dev/shm");
    if memory.is_dir() { memory.to_owned() } else { std::env::temp_dir() }
}

fn one(folder: &Path, object: &Path, seed: u64, args: &Args) -> anyhow::Result<Report> {
    fs::create_dir_all(folder.join("data"))?;
    let layer = disk::Layer::new(folder.join("data"), folder.join("undo"))?;
    let output = fs::File::create(folder.join("output.log"))?;
    let mut child = Command::new(std::env::current_exe()?)
        .args(["--seed", &seed.to_string(), "--seconds", &args.seconds.to_string(), "--one"])
        .arg(folder)
        .args(args.scenario())
        .envs(layer.environment(object))
        .env("RANDOM_SEED", seed.to_string())
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output)
        .spawn()?;
    let until = Instant::now() + TIMEOUT;
    let status = loop {
        match child.try_wait()? {
            Some(status) => break status,
            None if Instant::now() < until => thread::sleep(Duration::from_millis(5)),
            None => {
                child.kill()?;
                child.wait()?;
                anyhow::bail!("no end within {TIMEOUT:?}");
            }
        }
    };
    let said = || fs::read_to_string(folder.join("output.log")).unwrap_or_default();
    anyhow::ensure!(status.success(), "the process ended with {status}: {}", last_lines(&said()));
    let report = fs::read(folder.join(REPORT)).context("no report")?;
    Ok(serde_json::from_slice(&report)?)
}

fn last_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(8)..].join(" | ")
}

fn tell(total: &mut Total, seed: u64, report: Report, folder: &Path, args: &Args, elapsed: Duration) {
    total.seeds += 1;
    if let Some(figure) = &report.figure {
        say!("seed {seed}: {figure}");
    }
    if !report.violations.is_empty() {
        total.failed.push(seed);
        say!("seed {seed} failed:");
        for (property, what) in &report.violations {
            say!("      {property}: {what}");
        }
        let (program, scenario) = (std::env::args().next().unwrap_or_default(), args.scenario().unwrap_or_default());
        say!("      again: {program} --seed {seed} --seeds 1 --seconds {} {scenario}", args.seconds);
    }
    if args.keep || !report.violations.is_empty() {
        match keep(folder, &args.out.join(seed.to_string())) {
            Ok(kept) => say!("      the trace of seed {seed} is {}", kept.join(TRACE).display()),
            Err(error) => {
                say!("      the trace of seed {seed} could not be kept in {}: {error}", args.out.display())
            }
        }
    }
    let sum = &mut total.sum;
    sum.operations += report.operations;
    sum.reads += report.reads;
    for (name, count) in report.selling_checked {
        *sum.selling_checked.entry(name).or_default() += count;
    }
    for (sickness, took) in report.slowest {
        let slowest = sum.slowest.entry(sickness).or_default();
        *slowest = took.max(*slowest);
    }
    sum.imported_bytes += report.imported_bytes;
    sum.faults += report.faults;
    sum.power_losses += report.power_losses;
    sum.lost_changes += report.lost_changes;
    sum.elections += report.elections;
    sum.simulated_ms += report.simulated_ms;
    sum.violations.extend(report.violations);
    if total.seeds.is_multiple_of(50) {
        let an_hour = total.seeds as f64 * 3600.0 / elapsed.as_secs_f64();
        say!(
            "{:>6} seeds, {an_hour:.0} an hour, {} operations, {} failed",
            total.seeds,
            total.sum.operations,
            total.failed.len()
        );
    }
}

/// Copies the traces and logs, but not the databases.
fn keep(from: &Path, to: &Path) -> std::io::Result<PathBuf> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            fs::copy(entry.path(), to.join(entry.file_name()))?;
        }
    }
    Ok(to.to_owned())
}
