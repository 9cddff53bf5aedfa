//! Replicas with much to do: one that has missed many orders, one for which the log is too short, and a leader that builds a
//! snapshot of everything. Must not know what is in a snapshot.

use std::time::{Duration, Instant};

use ::tests::{
    load::{
        clients::{Clients, Plan, Stretch},
        mix::{Order, Requests},
    },
    try_eventually,
};
use anyhow::Context;
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    store::Store,
};

const CLIENTS: u32 = 64;
/// The most orders that a replica is made to miss.
const MISSED: u64 = 1_000_000;
/// A time without a snapshot lasts at least so long.
const CONTROL: Duration = Duration::from_secs(5);
/// Entries beyond those that are kept, so that they are purged.
const BEYOND: u64 = 5_000;
/// How long what was logged may take to be in the file.
const LOG_TIMEOUT: Duration = Duration::from_secs(10);

/// Clients that buy one item.
pub fn buyers(store: &Store) -> anyhow::Result<Clients> {
    let (read, write) = Requests::templates(&store.front(), false, false);
    let requests = Requests::new("buy".parse()?, "1".parse()?, Order::Uniform, read, write)?;
    Ok(Clients::start(Plan::new(store.front(), requests, CLIENTS)))
}

/// Has a follower miss what clients buy, and catch up.
pub async fn behind(settings: &Settings, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let leader = store.cluster.leader().await;
    // So that none becomes due in the middle, and the log is there.
    store.snapshot(&leader).await?;
    let node = store.follower().await?;
    store.cluster.kill(&node).await;
    let (buyers, began) = (buyers(store)?, Instant::now());
    let first = store.cluster.try_status(&leader).await?.orders;
    let wanted = settings.orders.min(MISSED);
    let made = store.until(&leader, |status| status.orders >= first + wanted).await?.orders - first;
    let rate = made as f64 / began.elapsed().as_secs_f64();
    drop(buyers);
    let back = store.bring_back(&node).await?;
    let at = format!("{} orders", grouped(back.missed()));
    let figure = Figure::new("behind", "orders that a replica has missed, made up for", &at, "/s", [back.rate()]);
    report.add(figure.beside("made by clients", [rate], Some(Bound::AtLeast(5.0))))?;
    let caught_up = back.caught_up.as_secs_f64();
    report.add(Figure::new("behind", "from its start until it has caught up", at, "s", [caught_up]))
}

/// Has the leader build snapshots while clients buy, by turns with as long a time without; then send one.
pub async fn snapshots(settings: &Settings, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let leader = store.cluster.leader().await;
    let at = format!("{} orders", grouped(store.cluster.try_status(&leader).await?.orders));
    let figure = |what: &str, unit, values: Vec<f64>| Figure::new("snapshots", what, &at, unit, values);
    let buyers = buyers(store)?;
    sleep(Duration::from_secs(1)).await;
    let (mut without, mut during, mut took) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..settings.rounds {
        buyers.turn(Instant::now());
        sleep(took.last().copied().map_or(CONTROL, Duration::from_secs_f64).max(CONTROL)).await;
        let began = Instant::now();
        without.push(buyers.turn(began));
        store.snapshot(&leader).await?;
        took.push(began.elapsed().as_secs_f64());
        during.push(buyers.turn(Instant::now()));
    }
    drop(buyers);
    let pauses = |seen: &[Stretch]| seen.iter().map(|one| one.pause.as_secs_f64() * 1e3).collect::<Vec<_>>();
    let pause = figure("longest pause of buys while one is built", "ms", pauses(&during));
    report.add(pause.bound(Bound::AtMost(50.0)).beside("while none is", pauses(&without), None))?;
    report.add(figure("building one", "s", took))?;

    let (bytes, sent_ms, installed_ms) = sent(store, &leader).await?;
    let rate = bytes / 1e6 / (sent_ms / 1e3);
    report.add(figure("size", "MB", vec![bytes / 1e6]))?;
    report.add(figure("sent over loopback", "MB/s", vec![rate]).bound(Bound::AtLeast(200.0)))?;
    report.add(figure("then synced, verified and installed", "s", vec![installed_ms / 1e3]))
}

/// Makes a follower need a snapshot, by more entries than the log keeps and a snapshot behind which it is purged; returns what
/// the leader says of it.
async fn sent(store: &Store, leader: &str) -> anyhow::Result<(f64, f64, f64)> {
    let node = store.follower().await?;
    let knows = store.cluster.try_status(&node).await?.last_log;
    store.cluster.kill(&node).await;
    let wanted = knows + store.cluster.cluster.layout.raft.log_kept_entries + BEYOND;
    let buyers = buyers(store)?;
    store.until(leader, |status| status.last_log >= wanted).await?;
    drop(buyers);
    store.snapshot(leader).await?;
    store.until(leader, |status| status.purged > knows).await?;
    let told_before = store.cluster.log(leader).len();
    store.bring_back(&node).await?;
    // The replica may be back before the leader has heard of it.
    let told = try_eventually("the leader's log says what was sent", LOG_TIMEOUT, || async {
        let log = store.cluster.log(leader);
        read_log(log.get(told_before..).unwrap_or(&log), &node).context("not yet")
    });
    told.await
}

/// Bytes, milliseconds until all were sent, and further ones until they were installed: what a leader says of the last
/// snapshot that it has sent to a replica.
fn read_log(log: &str, node: &str) -> Option<(f64, f64, f64)> {
    let number = |line: &str, after: &str| {
        let rest = &line[line.find(after)? + after.len()..];
        rest.split_whitespace().next()?.parse::<f64>().ok()
    };
    let line = |text: String| log.lines().rev().find(|line| line.contains(&text));
    let sent = line(format!(" bytes to {node} in "))?;
    let installed = line(format!("{node} has installed it in another "))?;
    Some((number(sent, "sent a snapshot of ")?, number(sent, " in ")?, number(installed, "in another ")?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn reads_what_a_leader_says_of_a_snapshot() {
        let log = "2026-01-01T00:00:00.000Z  INFO tokio sending a snapshot of 2000000 bytes to catalog-2\n\
                   2026-01-01T00:00:00.010Z  INFO tokio sent a snapshot of 2000000 bytes to catalog-2 in 8 ms\n\
                   2026-01-01T00:00:00.100Z  INFO tokio catalog-2 has installed it in another 90 ms\n";
        assert_eq!(super::read_log(log, "catalog-2"), Some((2_000_000.0, 8.0, 90.0)));
        assert_eq!(super::read_log(log, "catalog-3"), None);
    }
}
