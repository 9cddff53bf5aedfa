//! The program `simulate`: runs the whole store in one process, with one seed after the other. `make simulate` runs it.
//!
//! Each seed has its own process ([`one`]) with the disk layer of the tests, so that power can be lost, and random
//! numbers and the wall clock repeat.

mod clients;
mod configurations;
mod deadlines;
mod failover;
mod links;
mod old_answers;
mod one;
mod runner;
mod world;
mod zones;

use std::{path::PathBuf, process::ExitCode};

use clap::Parser;

/// Runs the store on a simulated network and disk in virtual time, injects faults drawn from a seed, and checks all
/// promises.
#[derive(Debug, Parser)]
#[command(name = "simulate", version)]
struct Args {
    /// Number of seeds.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// Longest run in minutes.
    #[arg(long)]
    minutes: Option<f64>,
    /// The first seed. Each further one has the next number. Default: a random one.
    #[arg(long)]
    seed: Option<u64>,
    /// Load per seed in simulated seconds. To repeat a seed, use the same value.
    #[arg(long, default_value_t = 12)]
    seconds: u64,
    /// Processes at the same time. Default: one per core.
    #[arg(long)]
    jobs: Option<usize>,
    /// Ends at the first seed that fails.
    #[arg(long)]
    first_failure: bool,
    /// Keeps the traces of all seeds, not only of failed ones.
    #[arg(long)]
    keep: bool,
    /// Folder of the traces.
    #[arg(long, default_value = "run/simulation")]
    out: PathBuf,
    /// Runs another test instead of random faults: a leader gets old answers after another one has led.
    #[arg(long)]
    old_answers: bool,
    /// Runs another test instead of random faults: a firewall refuses followers, and the leader is killed.
    #[arg(long, conflicts_with = "old_answers")]
    failover: bool,
    /// Draws only faults that the leader must outlast, and fails if there is an election.
    #[arg(long, conflicts_with_all = ["old_answers", "failover"])]
    steady: bool,
    /// Runs another test instead of random faults: how soon servers respond while others are gone or overloaded.
    #[arg(long, conflicts_with_all = ["old_answers", "failover", "steady"])]
    deadlines: bool,
    /// Only episodes with a sick machine, whose fault lasts 30 seconds. By default one seed in seven is one.
    #[arg(long, conflicts_with_all = ["old_answers", "failover", "steady", "deadlines"])]
    sick: bool,
    /// Runs another test instead of random faults: the round trips of requests between three zones, and the preferred
    /// leader.
    #[arg(long, conflicts_with_all = ["old_answers", "failover", "steady", "deadlines", "sick"])]
    zones: bool,
    /// Runs another test instead of random faults: five replicas, a cut link, narrow links or slow disks. The seed
    /// selects the case.
    #[arg(long, conflicts_with_all = ["old_answers", "failover", "steady", "deadlines", "sick", "zones"])]
    configurations: bool,
    /// Runs one seed in this process, with this folder.
    #[arg(long, hide = true)]
    one: Option<PathBuf>,
}

impl Args {
    /// The option that selects another test than random faults.
    fn scenario(&self) -> Option<&'static str> {
        let options = [
            (self.old_answers, "--old-answers"),
            (self.failover, "--failover"),
            (self.deadlines, "--deadlines"),
            (self.steady, "--steady"),
            (self.sick, "--sick"),
            (self.zones, "--zones"),
            (self.configurations, "--configurations"),
        ];
        options.into_iter().find_map(|(is_set, option)| is_set.then_some(option))
    }
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    match (&args.one, args.seed) {
        (Some(folder), Some(seed)) if args.old_answers => old_answers::run(folder, seed),
        (Some(folder), Some(seed)) if args.failover => failover::run(folder, seed),
        (Some(folder), Some(seed)) if args.deadlines => deadlines::run(folder, seed),
        (Some(folder), Some(seed)) if args.zones => zones::run(folder, seed),
        (Some(folder), Some(seed)) if args.configurations => configurations::run(folder, seed),
        (Some(folder), Some(seed)) => one::run(folder, seed, &args),
        _ => runner::run(&args),
    }
}
