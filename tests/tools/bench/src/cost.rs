//! Counts what one order costs in each program. Unlike times, these counts hardly depend on what else the machine does.

mod callgrind;

use std::{
    fs,
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};

use ::tests::{Options, TIMEOUT, cluster::binaries, try_eventually};
use anyhow::{Context, ensure};
use futures::future::try_join_all;
use rustix::process::{Pid, Signal, kill_process};
use tokio::{process::Command, time::sleep};

use crate::{
    figure::Figure,
    machine,
    process::find,
    report::Report,
    rows::{Case, Workload},
    settings::Settings,
    shop::{self, Buyer},
    store::Store,
    system::Kind,
    writers::Writer,
};

/// Numbers of clients, and how many orders each client places.
const LOADS: [(u32, u32); 2] = [(1, 500), (64, 100)];
/// The start of a node's name, and its label.
const PROGRAMS: [(&str, &str); 4] =
    [("", "all servers"), ("catalog", "replicas"), ("order", "order servers"), ("frontend", "front end")];
/// For how long the work of an idle server is counted.
const IDLE: Duration = Duration::from_secs(6);
/// Replicas index orders some seconds after the last one, and that belongs to their cost.
const SETTLE: Duration = Duration::from_secs(10);
/// An idle replica stores its peers' reports, about four rows a second. Indexing writes a row for each order of a load.
const MAX_IDLE_ROWS: f64 = 200.0;

/// The counts of one build, always in the same order.
#[derive(Default)]
struct Costs(Vec<Figure>);

/// Counts this build, and the baseline if there is one. callgrind's profiles stay in the folder of the results.
pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    for tool in ["valgrind", "strace"] {
        ensure!(find(tool).is_some(), "{tool} is not installed; make bench-peers installs it");
    }
    let ours = Costs::of(&binaries()?, &settings.out.join("cost"), report).await?;
    let baseline = match &settings.baseline {
        Some(programs) => Costs::of(programs, &settings.out.join("cost-baseline"), report).await?,
        None => Costs::default(),
    };
    let mut baseline = baseline.0.into_iter();
    ours.0.into_iter().try_for_each(|figure| match baseline.next() {
        Some(other) => report.add(figure.beside("the baseline", other.samples, None)),
        None => report.add(figure),
    })
}

impl Costs {
    async fn of(programs: &Path, out: &Path, report: &Report) -> anyhow::Result<Self> {
        let programs = programs.canonicalize().with_context(|| format!("no programs at {}", programs.display()))?;
        fs::create_dir_all(out)?;
        let (mut costs, out) = (Self::default(), out.canonicalize()?);
        report.step(&format!("counting context switches and system calls of {}", programs.display()));
        costs.count_in_kernel(&programs, &out).await?;
        report.step("counting instructions, allocations and rows");
        costs.count_in_programs(&programs, &out).await?;
        Ok(costs)
    }

    async fn count_in_kernel(&mut self, programs: &Path, out: &Path) -> anyhow::Result<()> {
        let (store, _) = Store::start_programs("cost", 1, Options::new().steady(), Some(programs.to_owned())).await?;
        let switches = || store.pids()?.into_iter().map(machine::context_switches).collect::<anyhow::Result<Vec<_>>>();
        for load @ (clients, orders) in LOADS {
            let mut buyers = shop::buyers(&store, clients).await?;
            place(&mut buyers, orders).await?;
            let before = switches()?;
            place(&mut buyers, orders).await?;
            self.add("context switches", &store, load, switches()?.iter().zip(before).map(|(now, then)| now - then));
            self.add("system calls", &store, load, system_calls(&store, out, place(&mut buyers, orders)).await?);
        }
        Ok(())
    }

    /// Under valgrind, timers fire many times as often for each order. So they are slowed, and their work is
    /// subtracted.
    async fn count_in_programs(&mut self, programs: &Path, out: &Path) -> anyhow::Result<()> {
        let wrappers = callgrind::wrap(programs)?;
        let options = Options::new().steady().raft("heartbeat_ms", 1_000).set("deadline_ms", 30_000);
        let (store, _) = Store::start_programs("cost", 1, options, Some(wrappers.path().to_owned())).await?;
        let take = async |label: &str| {
            let (nodes, mut counts) = (store.cluster.cluster.nodes(), Vec::new());
            for node in nodes {
                let profile = out.join(format!("{node}.{label}.callgrind"));
                counts.push((callgrind::take(wrappers.path(), store.pid(&node)?, &profile).await?, Instant::now()));
            }
            anyhow::Ok(counts)
        };
        for load @ (clients, orders) in LOADS {
            let mut buyers = shop::buyers(&store, clients).await?;
            place(&mut buyers, orders / 10).await?;
            sleep(SETTLE).await;
            let start = take("idle").await?;
            place(&mut buyers, orders).await?;
            sleep(SETTLE).await;
            let busy = take(&clients.to_string()).await?;
            sleep(IDLE).await;
            let idle = take("idle").await?;
            let is_settled = idle.iter().all(|([.., rows], _)| *rows <= MAX_IDLE_ROWS);
            ensure!(is_settled, "a replica was still indexing after {SETTLE:?}; repeat this on a quieter machine");
            for (at, what) in callgrind::COUNTED.into_iter().enumerate() {
                let counts =
                    start.iter().zip(&busy).zip(&idle).map(|(((_, began), (busy, between)), (idle, ended))| {
                        busy[at] - idle[at] * (*between - *began).div_duration_f64(*ended - *between)
                    });
                self.add(what, &store, load, counts);
            }
        }
        Ok(())
    }

    /// `counts` has one total for each node.
    fn add(&mut self, what: &str, store: &Store, (clients, orders): (u32, u32), counts: impl IntoIterator<Item = f64>) {
        let counts: Vec<_> = store.cluster.cluster.nodes().into_iter().zip(counts).collect();
        for (prefix, label) in PROGRAMS {
            let total: f64 = counts.iter().filter(|(node, _)| node.starts_with(prefix)).map(|(_, count)| count).sum();
            let at = Case::new(Kind::Ours, Workload::Order, clients).at();
            self.0.push(Figure::new("cost", format!("{what}: {label}"), at, "", [total / f64::from(clients * orders)]));
        }
    }
}

/// All buyers order at the same moment, so that the size of batches depends little on the servers' speed.
async fn place(buyers: &mut [Buyer], times: u32) -> anyhow::Result<()> {
    for _ in 0..times {
        try_join_all(buyers.iter_mut().map(Buyer::write)).await?;
    }
    Ok(())
}

/// The system calls of each node during `load`.
async fn system_calls(
    store: &Store,
    out: &Path,
    load: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<Vec<f64>> {
    let mut tracers = Vec::new();
    for node in store.cluster.cluster.nodes() {
        let (pid, summary) = (store.pid(&node)?, out.join(format!("{node}.strace")));
        let mut strace = Command::new("strace");
        strace.args(["-q", "-f", "-c", "-U", "calls,name", "-p", &pid.to_string(), "-o"]).arg(&summary);
        tracers.push((strace.stdin(Stdio::null()).kill_on_drop(true).spawn()?, summary));
        let attached = try_eventually("strace attaches, which may need root", TIMEOUT, || async {
            ensure!(!fs::read_to_string(format!("/proc/{pid}/status"))?.contains("TracerPid:\t0\n"), "not traced");
            Ok(())
        });
        attached.await?;
    }
    load.await?;
    let mut calls = Vec::new();
    for (mut strace, summary) in tracers {
        let pid = strace.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)).context("strace has ended")?;
        kill_process(pid, Signal::INT)?;
        strace.wait().await?;
        let text = fs::read_to_string(&summary)?;
        let total = text.lines().find_map(|line| line.strip_suffix("total")?.trim().parse::<f64>().ok());
        calls.push(total.with_context(|| format!("no total in {}", summary.display()))?);
    }
    Ok(calls)
}
