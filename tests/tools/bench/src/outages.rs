//! Kills or pauses replicas under load. Measures how long buys and lookups wait, how fast the replica recovers, and
//! whether any buy is refused, lost or duplicated.
//!
//! Every buy has an idempotency key and is retried until it is acknowledged, so the stock must drop by exactly the
//! number of acknowledged buys. A lost and a duplicated buy would cancel out. Therefore delayed buys are sent again at
//! the end, and must get their original response.

use std::time::{Duration, Instant};

use ::tests::{
    Client, Request,
    cluster::STOP_TIMEOUT,
    load::{
        clients::{Clients, Interval, Plan, Recorded},
        connection::Connection,
        mix::{Order, Requests},
    },
};
use anyhow::{Context, ensure};
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    process::Folder,
    report::Report,
    settings::Settings,
    store::Store,
    system::{Kind, etcd},
};

/// The target for the median pause of buys when the leader is killed.
const FAILOVER_TARGET_MS: f64 = 150.0;
/// The same target when the leader is paused.
const SILENT_TARGET_MS: f64 = 250.0;
/// Replicas start at most one early election for a silent leader every ten seconds.
const BETWEEN_PAUSES: Duration = Duration::from_secs(8);
/// The item that all clients buy and look up.
const ITEM: u64 = 139_999;
const BUYERS: u32 = 64;
/// Clients that look up the item, and their combined requests per second.
const READERS: u32 = 8;
const LOOKUP_RATE: u32 = 500;
/// A slower buy counts as delayed by the outage.
const DELAYED: Duration = Duration::from_millis(15);
/// For this long after a kill, responses from the dead leader may still arrive.
const LATE_RESPONSES: Duration = Duration::from_millis(100);
/// Few trials, because each needs a new etcd cluster.
const MAX_ETCD_TRIALS: u32 = 9;
/// Limit on the delayed buys that are sent again. A busy machine delays many.
const MAX_RESENT: usize = 10_000;
/// Time under load before each fault.
const WARM_UP: Duration = Duration::from_millis(700);
/// Minimum downtime of the replica. It is longer than an election.
const DOWNTIME: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    LeaderKilled,
    LeaderPaused,
    FollowerKilled,
}

/// Each row, with its fault and its label.
const FAULTS: [(&str, Fault, &str); 3] = [
    ("failover", Fault::LeaderKilled, "leader killed"),
    ("silent", Fault::LeaderPaused, "leader paused"),
    ("follower", Fault::FollowerKilled, "follower killed"),
];

/// The results of one trial, in milliseconds.
struct Outage {
    buys: f64,
    lookups: f64,
    detected: f64,
    caught_up: f64,
}

/// Totals over all trials.
#[derive(Default)]
struct Total {
    bought: u64,
    refused: u64,
    delayed: Vec<Recorded>,
}

impl Total {
    fn add(&mut self, interval: Interval) {
        self.bought += interval.stats.ok();
        self.refused += interval.stats.errors();
        self.delayed.extend(interval.recorded);
    }
}

/// Measures each selected row.
pub async fn run(settings: &Settings, store: &Store, folder: &Folder, report: &mut Report) {
    for (row, fault, name) in FAULTS {
        let measure = async |report: &mut Report| {
            if fault == Fault::LeaderKilled {
                etcd_failover(settings, folder, report).await?;
            }
            // Also restarts a replica that a failed row left dead.
            store.cluster.start_all().await?;
            trials(settings, store, report, row, fault, name).await
        };
        report.attempt(row, measure).await;
    }
}

/// If etcd is missing or fails, this prints a message and skips it.
async fn etcd_failover(settings: &Settings, folder: &Folder, report: &mut Report) -> anyhow::Result<()> {
    let mut times = Vec::new();
    for _ in 0..settings.times.min(MAX_ETCD_TRIALS) {
        let took = etcd::failover(folder, BUYERS, WARM_UP).await;
        folder.clear()?;
        match took {
            Ok(took) => times.push(ms(took)),
            Err(error) => {
                eprintln!("{} is skipped in the row failover: {error:#}", Kind::Etcd);
                return Ok(());
            }
        }
    }
    report.add(Figure::new(
        "failover",
        "etcd, leader killed: until puts resume",
        format!("{} times", times.len()),
        "ms",
        times,
    ))
}

async fn trials(
    settings: &Settings,
    store: &Store,
    report: &mut Report,
    row: &'static str,
    fault: Fault,
    name: &str,
) -> anyhow::Result<()> {
    let requests = |mix: &str| {
        let (read, write) = Requests::templates(&store.front(), false, true);
        anyhow::Ok(Requests::new(mix.parse()?, ITEM.to_string().parse()?, Order::Uniform, read, write)?)
    };
    // Idempotency keys derive from the seed. With an earlier seed, the server would only replay stored responses.
    let seed = u64::from(std::time::UNIX_EPOCH.elapsed()?.subsec_nanos());
    let before = store.stock(ITEM).await?;
    let plan = Plan::new(store.front(), requests("buy")?, BUYERS);
    let buyers = Clients::start(Plan { retries: true, record_from: Some(DELAYED), seed, ..plan });
    let plan = Plan::new(store.front(), requests("lookup")?, READERS);
    let readers = Clients::start(Plan { retries: true, rate: Some(LOOKUP_RATE), ..plan });
    let (mut outages, mut total) = (Vec::new(), Total::default());
    for trial in 1..=settings.times {
        sleep(if fault == Fault::LeaderPaused { BETWEEN_PAUSES } else { WARM_UP }).await;
        let node = if fault == Fault::FollowerKilled { store.follower().await? } else { store.cluster.leader().await };
        let began = Instant::now();
        total.add(buyers.take_interval(began));
        readers.take_interval(began);
        let (processes, victim) = (store.cluster.cluster.clone(), node.clone());
        let injection = tokio::task::spawn_blocking(move || match fault {
            Fault::LeaderPaused => processes.pause(&victim),
            _ => processes.kill(&victim),
        });
        let (detected, injected) = tokio::join!(time_to_detect(store, &node, began), injection);
        injected??;
        sleep((began + DOWNTIME).saturating_duration_since(Instant::now())).await;
        let (buys, lookups) = (buyers.take_interval(Instant::now()), readers.take_interval(Instant::now()));
        let resumed = buys.resumed.context("buys did not resume")?;
        // Late responses from the old leader can split the pause, so a failover counts from the fault. If the longest
        // pause came much later, it was a disk stall, and its length is an upper bound for the failover.
        let is_failover =
            matches!(fault, Fault::LeaderKilled | Fault::LeaderPaused) && resumed - began < buys.pause + LATE_RESPONSES;
        let pause = if is_failover { resumed - began } else { buys.pause };
        let slowest = lookups.stats.quantile_us(1.0) as f64 / 1e3;
        total.refused += lookups.stats.errors();
        total.add(buys);
        if fault == Fault::LeaderPaused {
            store.cluster.cluster.kill(&node)?;
        }
        let restart = store.timed_restart(&node).await?;
        let (buys, caught_up) = (ms(pause), ms(restart.caught_up));
        report
            .step(&format!("{row:<12} {trial} of {}: {node} restarted; buys paused for {buys:.0} ms", settings.times));
        outages.push(Outage { buys, lookups: slowest, detected: ms(detected?), caught_up });
    }
    drop(readers);
    total.add(buyers.finish().await?);

    let sold = before.saturating_sub(store.stock(ITEM).await?);
    let wrong = sold.abs_diff(total.bought) + count_changed_responses(store, &total.delayed).await?;
    store.cluster.try_equal_hashes().await?;
    let at = format!("{} times", settings.times);
    let mut add = |what: &str, values: Vec<f64>, unit, bound: Option<f64>| {
        let mut figure = Figure::new(row, format!("{name}: {what}"), &at, unit, values);
        figure.bound = bound.map(Bound::AtMost);
        report.add(figure)
    };
    let all = |time: fn(&Outage) -> f64| outages.iter().map(time).collect::<Vec<f64>>();
    let worst = all(|one| one.buys).into_iter().fold(0.0, f64::max);
    let (what, median_target, worst_target) = match fault {
        Fault::LeaderKilled => ("until buys resume", Some(FAILOVER_TARGET_MS), 705.0),
        Fault::LeaderPaused => ("until buys resume", Some(SILENT_TARGET_MS), 705.0),
        _ => ("longest pause of buys", None, 100.0),
    };
    add(what, all(|one| one.buys), "ms", median_target)?;
    add("the worst pause", vec![worst], "ms", Some(worst_target))?;
    add("the slowest lookup", all(|one| one.lookups), "ms", None)?;
    add("until the front end marks it inactive", all(|one| one.detected), "ms", None)?;
    add("from its start until it has caught up", all(|one| one.caught_up), "ms", None)?;
    add("requests refused", vec![total.refused as f64], "", Some(0.0))?;
    add("buys lost or duplicated", vec![wrong as f64], "", Some(0.0))
}

/// Returns the time until the front end marks the replica inactive.
async fn time_to_detect(store: &Store, node: &str, began: Instant) -> anyhow::Result<Duration> {
    let (http, url) = (Client::new(), format!("{}/v1/cluster", store.cluster.front()));
    loop {
        let response = http.try_send(Request::get(&url)).await?;
        ensure!(response.status == 200, "{}: {}", response.status, response.text());
        let cluster = response.json();
        let mut catalogs = cluster["catalogs"].as_array().into_iter().flatten();
        if !catalogs.any(|one| one["node"] == node && one["active"] == true) {
            return Ok(began.elapsed());
        }
        ensure!(began.elapsed() < STOP_TIMEOUT, "the front end still considers {node} active: {cluster}");
        sleep(POLL_INTERVAL).await;
    }
}

/// Resends the buys, and counts those whose response differs: their first execution was lost.
async fn count_changed_responses(store: &Store, delayed: &[Recorded]) -> anyhow::Result<u64> {
    let mut connection = Connection::open(&store.front()).await?;
    let mut changed = 0;
    for one in delayed.iter().take(MAX_RESENT) {
        let response = connection.ask(&one.request).await?;
        changed += u64::from(response.status != 200 || response.revision != Some(one.revision));
    }
    Ok(changed)
}

fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}
