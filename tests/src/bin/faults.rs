//! `faults`: episodes of faults drawn from seeds, for as long as asked. `make faults` runs it.

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::Context;
use clap::Parser;
use server_kit::say;
use tests::{
    archive,
    faults::{Episode, Plan, Summary, disks, sickness},
};

/// One seed in so many has an episode of the archive too.
const ARCHIVE_EVERY: u64 = 5;

/// Breaks a cluster under load in ways drawn from a seed, again and again, and judges it by all checks.
#[derive(Debug, Parser)]
#[command(name = "faults", version)]
struct Args {
    /// How long, in minutes; the episode under way is finished.
    #[arg(long, default_value_t = 10.0)]
    minutes: f64,
    /// The seed of the first episode; each further one has the next number. Without it one is drawn.
    #[arg(long)]
    seed: Option<u64>,
    /// Episodes at most.
    #[arg(long, default_value_t = usize::MAX)]
    episodes: usize,
    /// How long the load of one episode lasts, in seconds. It is part of what repeats an episode.
    #[arg(long, default_value_t = 25)]
    seconds: u64,
    /// TLS and tokens in all episodes, not only in a quarter; certificates and their authority are exchanged meanwhile.
    #[arg(long)]
    secure: bool,
    /// Only episodes with a sick machine, whose fault lasts 30 seconds. By default one seed in seven is one.
    #[arg(long)]
    sick: bool,
    /// Runtime threads of each server. By default a third of the episodes have four, the others the servers' default.
    #[arg(long)]
    threads: Option<u64>,
    /// The round trip between the machines, in milliseconds.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=150))]
    round_trip: u64,
    /// Adds episodes that break the archive, in a folder and in a bucket by turns.
    #[arg(long)]
    archive: bool,
    /// Where the figures go, as JSON.
    #[arg(long, default_value = "run/faults")]
    out: PathBuf,
}

#[tokio::main]
async fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    // Short enough to be typed.
    let seed = args.seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    let until = Instant::now() + Duration::from_secs_f64(args.minutes.max(0.0) * 60.0);
    let lasts = Duration::from_secs(args.seconds.max(3));
    say!("faults: SEED={seed}, {} minutes, episodes of {} s", args.minutes, lasts.as_secs());
    if let Some(skipped) = disks::skipped() {
        say!("      skipped: {skipped}");
    }
    let mut summary = Summary { seed, episodes: Vec::new() };
    let (mut recoveries, mut archive_violations) = (0, 0);
    while summary.episodes.len() < args.episodes && (summary.episodes.is_empty() || Instant::now() < until) {
        let seed = seed.wrapping_add(summary.episodes.len() as u64);
        let is_sick = args.sick || seed.is_multiple_of(sickness::ONE_SEED_IN);
        let mut plan =
            if is_sick { Plan::draw_sick(seed) } else { Plan::draw(seed, lasts, disks::skipped().is_none()) };
        plan.threads = args.threads.unwrap_or(plan.threads);
        plan.round_trip = Duration::from_millis(args.round_trip);
        let episode = Episode::run_plan(plan, args.secure).await;
        say!("{:>4}  {}", summary.episodes.len() + 1, episode.line());
        tell_violations(&episode, lasts, &args);
        if args.archive && episode.seed.is_multiple_of(ARCHIVE_EVERY) {
            break_archive(episode.seed).await.map_or_else(|| archive_violations += 1, |checked| recoveries += checked);
        }
        summary.episodes.push(episode);
        write(&args.out, &summary)?;
    }
    if args.secure {
        let times = |command| summary.episodes.iter().filter_map(|one| one.certificates.get(command)).sum::<u64>();
        say!(
            "certificates were renewed {} times, and the authority exchanged {} times",
            times("renew"),
            times("new-authority")
        );
    }
    say!("{}\n{}", summary.table(), summary.line());
    if args.archive {
        say!("archive: {recoveries} recoveries were checked, {archive_violations} violations");
    }
    // A run that looked at nothing proves nothing.
    let looked = summary.episodes.iter().all(|one| one.report.operations > 0 && one.report.reads_checked > 0);
    let unseen = summary.selling_checked().into_iter().find(|(_, count)| *count == 0);
    if let Some((name, _)) = unseen {
        say!("faults: {name} found nothing to look at; run it for longer");
    }
    let looked = looked && unseen.is_none();
    Ok(if summary.violations() == 0 && archive_violations == 0 && looked {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// Returns how many recoveries were checked, or `None` after a violation.
async fn break_archive(seed: u64) -> Option<usize> {
    let mut plan = archive::faults::Plan::draw(seed, 2, (seed / ARCHIVE_EVERY) % 2 == 1);
    plan.is_large = plan.has_bucket;
    let place = if plan.has_bucket { "a bucket, with bases of two parts" } else { "a folder" };
    let result = plan.run().await;
    match &result {
        Ok(recoveries) => say!("      the archive in {place}: {recoveries} recoveries were checked"),
        Err(error) => say!("      the archive in {place}: {error:#}\n      again: make faults SEED={seed} EPISODES=1"),
    }
    result.ok()
}

fn tell_violations(episode: &Episode, lasts: Duration, args: &Args) {
    for violation in &episode.report.violations {
        say!("      {violation}");
    }
    if let Some(folder) = &episode.kept {
        say!("      kept {}: faults.log says what was done, history.txt what clients saw", folder.display());
    }
    if !episode.report.violations.is_empty() {
        let secure = if args.secure { " SECURE=yes" } else { "" };
        let sick = if args.sick { " SICK=yes" } else { "" };
        let threads = args.threads.map(|threads| format!(" THREADS={threads}")).unwrap_or_default();
        let distance = if args.round_trip > 0 { format!(" ROUND_TRIP={}", args.round_trip) } else { String::new() };
        say!(
            "      again: make faults SEED={} EPISODES=1 SECONDS={}{secure}{sick}{threads}{distance}",
            episode.seed,
            lasts.as_secs()
        );
    }
}

fn write(folder: &Path, summary: &Summary) -> anyhow::Result<()> {
    let file = folder.join(format!("{}.json", summary.seed));
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(&file, serde_json::to_vec_pretty(summary)?))
        .with_context(|| format!("cannot write {}", file.display()))
}
