//! Replicas killed and stopped under load: how long buys and lookups wait, when the replica is back, and whether a buy is
//! refused, lost or doubled. Must not know how a leader is found.
//!
//! Every buy has a key and is repeated under it until it is acknowledged. So what is missing from the stock at the end is what
//! was acknowledged: more is a doubled buy, less a lost one. Since one of each would cancel out, what a pause held up is asked
//! again under its key: it must have its first answer.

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
/// The same when it falls silent.
const SILENT_TARGET_MS: f64 = 250.0;
/// Replicas start one early election for silence in ten seconds.
const BETWEEN_PAUSES: Duration = Duration::from_secs(8);
/// What all buy and look up meanwhile.
const ITEM: u64 = 139_999;
const BUYERS: u32 = 64;
/// Clients that look the item up, and how often in a second, all together.
const READERS: u32 = 8;
const LOOKUPS: u32 = 500;
/// An answer that took longer is one that a pause held up.
const HELD_UP: Duration = Duration::from_millis(15);
/// For so long after a kill, responses of the dead leader may still arrive.
const LATE_RESPONSES: Duration = Duration::from_millis(100);
/// How often the leader of etcd is killed at most: each time takes a new group.
const ETCD_TIMES: u32 = 5;
/// The most of them that are asked again: on a busy machine many take long.
const ASKED_AGAIN: usize = 10_000;
/// Under load, before a replica goes.
const STEADY: Duration = Duration::from_millis(700);
/// How long a replica is gone, at least: longer than an election takes.
const GONE: Duration = Duration::from_secs(2);
/// Between two looks at what the front end sees.
const LOOK: Duration = Duration::from_millis(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Way {
    LeaderKilled,
    LeaderPaused,
    FollowerKilled,
}

/// The rows, and the way of each.
const WAYS: [(&str, Way, &str); 3] = [
    ("failover", Way::LeaderKilled, "leader killed"),
    ("silent", Way::LeaderPaused, "leader paused"),
    ("follower", Way::FollowerKilled, "follower killed"),
];

/// What one replica's going cost. Times are milliseconds.
struct Outage {
    buys: f64,
    lookups: f64,
    noticed: f64,
    caught_up: f64,
}

/// What buyers saw in all.
#[derive(Default)]
struct Total {
    bought: u64,
    refused: u64,
    held_up: Vec<Recorded>,
}

impl Total {
    fn add(&mut self, interval: Interval) {
        self.bought += interval.stats.ok();
        self.refused += interval.stats.errors();
        self.held_up.extend(interval.recorded);
    }
}

/// Has replicas go in each way whose row is wanted.
pub async fn run(settings: &Settings, store: &Store, folder: &Folder, report: &mut Report) {
    for (row, way, name) in WAYS {
        let measure = async |report: &mut Report| {
            if way == Way::LeaderKilled {
                of_etcd(settings, folder, report).await?;
            }
            // Also brings back a replica that a failed row has left dead.
            store.cluster.start_all().await?;
            trials(settings, store, report, row, way, name).await
        };
        report.attempt(row, measure).await;
    }
}

/// Measures the failover of etcd. If it is missing or fails, it is left out and named.
async fn of_etcd(settings: &Settings, folder: &Folder, report: &mut Report) -> anyhow::Result<()> {
    let mut times = Vec::new();
    for _ in 0..settings.times.min(ETCD_TIMES) {
        let took = etcd::failover(folder, BUYERS, STEADY).await;
        folder.clear()?;
        match took {
            Ok(took) => times.push(ms(took)),
            Err(error) => {
                eprintln!("{} is left out of failover: {error:#}", Kind::Etcd);
                return Ok(());
            }
        }
    }
    report.add(Figure::new(
        "failover",
        "etcd, leader killed: until puts go on",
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
    way: Way,
    name: &str,
) -> anyhow::Result<()> {
    let requests = |mix: &str| {
        let (read, write) = Requests::templates(&store.front(), false, true);
        anyhow::Ok(Requests::new(mix.parse()?, ITEM.to_string().parse()?, Order::Uniform, read, write)?)
    };
    // Keys come of the seed: those of the runs before would only have their first answers again.
    let seed = u64::from(std::time::UNIX_EPOCH.elapsed()?.subsec_nanos());
    let before = store.stock(ITEM).await?;
    let plan = Plan::new(store.front(), requests("buy")?, BUYERS);
    let buyers = Clients::start(Plan { retries: true, record_from: Some(HELD_UP), seed, ..plan });
    let plan = Plan::new(store.front(), requests("lookup")?, READERS);
    let readers = Clients::start(Plan { retries: true, rate: Some(LOOKUPS), ..plan });
    let (mut outages, mut total) = (Vec::new(), Total::default());
    for trial in 1..=settings.times {
        sleep(if way == Way::LeaderPaused { BETWEEN_PAUSES } else { STEADY }).await;
        let node = if way == Way::FollowerKilled { store.follower().await? } else { store.cluster.leader().await };
        let began = Instant::now();
        total.add(buyers.take_interval(began));
        readers.take_interval(began);
        let (processes, gone) = (store.cluster.cluster.clone(), node.clone());
        let going = tokio::task::spawn_blocking(move || match way {
            Way::LeaderPaused => processes.pause(&gone),
            _ => processes.kill(&gone),
        });
        let (noticed, gone) = tokio::join!(noticed(store, &node, began), going);
        gone??;
        sleep((began + GONE).saturating_duration_since(Instant::now())).await;
        let (buys, lookups) = (buyers.take_interval(Instant::now()), readers.take_interval(Instant::now()));
        let resumed = buys.resumed.context("no buy is acknowledged any more")?;
        // Late responses may divide the wait for a leader, so it counts from the kill. But a failover may be shorter than a stall of
        // the disk long after it, whose length is then an upper bound.
        let is_failover =
            matches!(way, Way::LeaderKilled | Way::LeaderPaused) && resumed - began < buys.pause + LATE_RESPONSES;
        let pause = if is_failover { resumed - began } else { buys.pause };
        let slowest = lookups.stats.quantile_us(1.0) as f64 / 1e3;
        total.refused += lookups.stats.errors();
        total.add(buys);
        if way == Way::LeaderPaused {
            store.cluster.cluster.kill(&node)?;
        }
        let back = store.bring_back(&node).await?;
        let (buys, caught_up) = (ms(pause), ms(back.caught_up));
        report.step(&format!("{row:<12} {trial} of {}: {node} back, buys after {buys:.0} ms", settings.times));
        outages.push(Outage { buys, lookups: slowest, noticed: ms(noticed?), caught_up });
    }
    drop(readers);
    total.add(buyers.finish().await?);

    let left = before.saturating_sub(store.stock(ITEM).await?);
    let wrong = left.abs_diff(total.bought) + changed(store, &total.held_up).await?;
    store.cluster.try_equal_hashes().await?;
    let at = format!("{} times", settings.times);
    let mut add = |what: &str, values: Vec<f64>, unit, bound: Option<f64>| {
        let mut figure = Figure::new(row, format!("{name}: {what}"), &at, unit, values);
        figure.bound = bound.map(Bound::AtMost);
        report.add(figure)
    };
    let all = |time: fn(&Outage) -> f64| outages.iter().map(time).collect::<Vec<f64>>();
    let worst = all(|one| one.buys).into_iter().fold(0.0, f64::max);
    let (what, median, most) = match way {
        Way::LeaderKilled => ("until buys go on", Some(FAILOVER_TARGET_MS), 705.0),
        Way::LeaderPaused => ("until buys go on", Some(SILENT_TARGET_MS), 705.0),
        _ => ("longest pause of buys", None, 100.0),
    };
    add(what, all(|one| one.buys), "ms", median)?;
    add("the longest of these", vec![worst], "ms", Some(most))?;
    add("the slowest lookup", all(|one| one.lookups), "ms", None)?;
    add("until the front end counts it out", all(|one| one.noticed), "ms", None)?;
    add("from its start until it has caught up", all(|one| one.caught_up), "ms", None)?;
    add("requests refused", vec![total.refused as f64], "", Some(0.0))?;
    add("buys lost or doubled", vec![wrong as f64], "", Some(0.0))
}

/// Until the front end no longer asks a replica.
async fn noticed(store: &Store, node: &str, began: Instant) -> anyhow::Result<Duration> {
    let (http, url) = (Client::new(), format!("{}/v1/cluster", store.cluster.front()));
    loop {
        let answer = http.try_send(Request::get(&url)).await?;
        ensure!(answer.status == 200, "{}: {}", answer.status, answer.text());
        let cluster = answer.json();
        let mut catalogs = cluster["catalogs"].as_array().into_iter().flatten();
        if !catalogs.any(|one| one["node"] == node && one["active"] == true) {
            return Ok(began.elapsed());
        }
        ensure!(began.elapsed() < STOP_TIMEOUT, "the front end does not notice that {node} has gone: {cluster}");
        sleep(LOOK).await;
    }
}

/// How many buys have another answer than before when they are asked again: their first effect was lost.
async fn changed(store: &Store, held_up: &[Recorded]) -> anyhow::Result<u64> {
    let mut connection = Connection::open(&store.front()).await?;
    let mut changed = 0;
    for one in held_up.iter().take(ASKED_AGAIN) {
        let answer = connection.ask(&one.request).await?;
        changed += u64::from(answer.status != 200 || answer.revision != Some(one.revision));
    }
    Ok(changed)
}

fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}
