//! `loadgen`: the load generator as a program. It counts status codes and does not check response bodies.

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

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// Width of the progress bar, in characters.
const BAR_WIDTH: usize = 30;

/// Sends load to a front end, or any HTTP server, and reports throughput and latency.
#[derive(Debug, Parser)]
#[command(name = "loadgen", version)]
struct Args {
    /// The server's URL.
    #[arg(default_value = "http://127.0.0.1:35303")]
    url: String,
    /// The request mix: buy, lookup, or `mixed:PERCENT` with the percentage of lookups. Default: lookup, or buy if
    /// --post is given without --get.
    #[arg(long)]
    mix: Option<String>,
    /// Item numbers, most popular first. Examples: 1 or 1,3,5 or 1-100000.
    #[arg(long, default_value = "1")]
    items: Items,
    /// Request the k-th item with weight 1 / k^ZIPF; 0 is uniform.
    #[arg(long, default_value_t = 0.0)]
    zipf: f64,
    /// Request the items in order, round-robin.
    #[arg(long, conflicts_with = "zipf")]
    in_turn: bool,
    /// Read consistency of lookups. The default allows cached responses.
    #[arg(long, value_enum, default_value = "default")]
    read: Read,
    /// GET this path instead of a lookup; {item} is replaced by the item number.
    #[arg(long, value_name = "PATH", conflicts_with = "read")]
    get: Option<String>,
    /// POST to this path instead of a buy; {item} is replaced by the item number.
    #[arg(long, value_name = "PATH")]
    post: Option<String>,
    /// JSON body for --post; {item} is replaced by the item number.
    #[arg(long, value_name = "TEXT", requires = "post", default_value = "")]
    body: String,
    /// Duration of the run.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=86_400))]
    seconds: u32,
    /// Number of connections, each with at most one request in flight.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    connections: u32,
    /// Schedule this many requests per second (open loop), and measure latency from the scheduled time. Default: closed
    /// loop.
    #[arg(long, value_name = "PER_SECOND", value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    rate: Option<u32>,
    /// Send a new Idempotency-Key with each buy or POST.
    #[arg(long)]
    key: bool,
    /// Also write the results to this file, as JSON.
    #[arg(long)]
    json: Option<PathBuf>,
    /// Random seed for items and keys.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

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
    TcpStream::connect(&host).with_context(|| format!("cannot connect to {host}; start a cluster with make up"))?;
    let report = run(args, mix, host, requests);
    say!("{report}");
    if let Some(path) = &args.json {
        fs::write(path, serde_json::to_vec_pretty(&report)?)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    ensure!(report.answers > 0, "no request got a response");
    Ok(())
}

/// Returns the name of the mix, and the request generator.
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

fn run(args: &Args, mix: String, host: String, requests: Requests) -> Report {
    let plan = Plan { rate: args.rate, seed: args.seed, ..Plan::new(host, requests, args.connections) };
    let clients = Clients::start(plan);
    let mut total = Stats::default();
    let began = Instant::now();
    let (mut last, end) = (began, began + Duration::from_secs(args.seconds.into()));
    while last < end {
        sleep(PROGRESS_INTERVAL.min(end - last));
        let now = Instant::now();
        let interval = clients.take_interval(now).stats;
        print_progress(&interval, now - last, now - began, end - began);
        total.add(&interval);
        last = now;
    }
    if stderr().is_terminal() {
        eprintln!();
    }
    let load = Load { mix, connections: args.connections as usize, rate: args.rate.map(f64::from) };
    total.report(load, last - began, clients.outstanding(), clients.waiting())
}

/// On a terminal, each progress line overwrites the previous one.
fn print_progress(interval: &Stats, took: Duration, elapsed: Duration, duration: Duration) {
    let full = ((elapsed.as_secs_f64() / duration.as_secs_f64() * BAR_WIDTH as f64) as usize).min(BAR_WIDTH);
    let line = format!(
        "[{}{}] {:>3.0}/{:.0} s {:>9.0} requests/s   p50 {:>8.3} ms   p99 {:>8.3} ms   errors {}",
        "#".repeat(full),
        ".".repeat(BAR_WIDTH - full),
        elapsed.as_secs_f64(),
        duration.as_secs_f64(),
        interval.responses() as f64 / took.as_secs_f64(),
        interval.quantile_us(0.5) as f64 / 1000.0,
        interval.quantile_us(0.99) as f64 / 1000.0,
        interval.errors(),
    );
    let mut out = stderr();
    let written = if out.is_terminal() { write!(out, "\r{line}") } else { writeln!(out, "{line}") };
    // A closed stderr must not abort the measurement.
    drop(written.and_then(|()| out.flush()));
}
