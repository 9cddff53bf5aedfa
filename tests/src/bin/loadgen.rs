//! `loadgen`: a load of N connections on a front end, or on any server that speaks HTTP/1.1, and the figures of it. Must
//! not know a cluster's processes, nor judge what was answered: it counts statuses.

use std::{
    fs,
    io::{IsTerminal, Write, stderr},
    net::TcpStream,
    path::PathBuf,
    process::ExitCode,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use clap::{Parser, ValueEnum};
use server_kit::say;
use tests::load::{
    clients::{Clients, Plan},
    mix::{Items, Mix, Order, Requests},
    stats::{Load, Report, Stats},
    template::{Method, Template},
};

/// Between two lines of progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(1);
/// Cells of the progress bar.
const BAR: usize = 30;

/// Puts a front end, or any HTTP server, under load and measures it.
#[derive(Debug, Parser)]
#[command(name = "loadgen", version)]
struct Args {
    /// The server.
    #[arg(default_value = "http://127.0.0.1:35303")]
    url: String,
    /// buy, lookup, or `mixed:PERCENT` (of lookups). Default: lookup; with --post alone, buy.
    #[arg(long)]
    mix: Option<String>,
    /// Items, the most popular first: 1, or 1,3,5, or 1-100000.
    #[arg(long, default_value = "1")]
    items: Items,
    /// Popularity of the k-th item is 1 / k^ZIPF; 0 makes all equal.
    #[arg(long, default_value_t = 0.0)]
    zipf: f64,
    /// Ask for each item once, one after another, before the first comes again.
    #[arg(long, conflicts_with = "zipf")]
    in_turn: bool,
    /// What lookups ask for: what the cache may answer, or the present.
    #[arg(long, value_enum, default_value = "default")]
    read: Read,
    /// What lookups ask for instead, on any server: a path in which {item} stands for the item's number.
    #[arg(long, value_name = "PATH", conflicts_with = "read")]
    get: Option<String>,
    /// What is asked instead of a buy, by POST: a path in which {item} stands for the item's number.
    #[arg(long, value_name = "PATH")]
    post: Option<String>,
    /// The body of --post, of JSON; {item} stands for the item's number.
    #[arg(long, value_name = "TEXT", requires = "post", default_value = "")]
    body: String,
    /// How long, in seconds.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    seconds: u32,
    /// Connections, each with at most one request outstanding.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    connections: u32,
    /// Open loop: so many requests are due a second, and times count from then. Without it, the closed loop.
    #[arg(long, value_name = "PER_SECOND", value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    rate: Option<u32>,
    /// Send an Idempotency-Key of our own with each buy or POST.
    #[arg(long)]
    key: bool,
    /// Where to write the figures as JSON.
    #[arg(long)]
    json: Option<PathBuf>,
    /// Seed of the choice of items.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// How a lookup is to be answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Read {
    Default,
    Linearizable,
}

fn main() -> ExitCode {
    match measure(&Args::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("loadgen: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn measure(args: &Args) -> anyhow::Result<()> {
    let host = args.url.strip_prefix("http://").unwrap_or(&args.url).trim_end_matches('/').to_owned();
    ensure!(!host.contains('/'), "{}: give the server as http://host:port", args.url);
    let (mix, requests) = requests(args, &host)?;
    TcpStream::connect(&host)
        .with_context(|| format!("nobody answers at {host}; a cluster is started with make up"))?;
    let report = run(args, mix, host, requests);
    say!("{report}");
    if let Some(path) = &args.json {
        fs::write(path, serde_json::to_vec_pretty(&report)?)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    ensure!(report.answers > 0, "nothing was answered");
    Ok(())
}

/// The mix's name, and what is asked.
fn requests(args: &Args, host: &str) -> anyhow::Result<(String, Requests)> {
    let writes_only = args.post.is_some() && args.get.is_none();
    let name = args.mix.clone().unwrap_or_else(|| if writes_only { "buy" } else { "lookup" }.to_owned());
    let mix: Mix = name.parse()?;
    let order = match (args.in_turn, args.zipf) {
        (true, _) => Order::InTurn,
        (false, 0.0) => Order::Uniform,
        (false, exponent) => Order::Zipf(exponent),
    };
    let (mut read, mut write) = Requests::templates(host, args.read == Read::Linearizable, args.key);
    if let Some(path) = &args.get {
        read = Template::new(Method::Get, host, path, None);
    }
    if let Some(path) = &args.post {
        write = Template::new(Method::Post, host, path, Some(&args.body));
        if args.key {
            write = write.with_key();
        }
    }
    Ok((name, Requests::new(mix, args.items.clone(), order, read, write)?))
}

/// Drives the load to its end, second by second.
fn run(args: &Args, mix: String, host: String, requests: Requests) -> Report {
    let plan = Plan { rate: args.rate, seed: args.seed, ..Plan::new(host, requests, args.connections) };
    let clients = Clients::start(plan);
    let mut all = Stats::default();
    let began = Instant::now();
    let (mut last, end) = (began, began + Duration::from_secs(args.seconds.into()));
    while last < end {
        sleep(PROGRESS_EVERY.min(end - last));
        let now = Instant::now();
        let stretch = clients.turn(now).stats;
        show(&stretch, now - last, now - began, end - began);
        all.add(&stretch);
        last = now;
    }
    if stderr().is_terminal() {
        eprintln!();
    }
    let load = Load { mix, connections: args.connections as usize, rate: args.rate.map(f64::from) };
    all.report(load, last - began, clients.outstanding(), clients.waiting())
}

/// One line of progress: on a terminal it replaces the line before.
fn show(stretch: &Stats, took: Duration, so_far: Duration, whole: Duration) {
    let full = ((so_far.as_secs_f64() / whole.as_secs_f64() * BAR as f64) as usize).min(BAR);
    let line = format!(
        "[{}{}] {:>3.0}/{:.0} s {:>9.0} requests/s   p50 {:>8.3} ms   p99 {:>8.3} ms   errors {}",
        "#".repeat(full),
        ".".repeat(BAR - full),
        so_far.as_secs_f64(),
        whole.as_secs_f64(),
        stretch.answers() as f64 / took.as_secs_f64(),
        stretch.within_us(0.5) as f64 / 1000.0,
        stretch.within_us(0.99) as f64 / 1000.0,
        stretch.errors(),
    );
    let mut out = stderr();
    let written = if out.is_terminal() { write!(out, "\r{line}") } else { writeln!(out, "{line}") };
    // Progress is for people; a closed standard error must not end the measurement.
    drop(written.and_then(|()| out.flush()));
}
