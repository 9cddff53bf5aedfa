//! The archive, encrypted and in a folder on the store's disk: its cost, the orders lost in a disaster, and replay
//! speed.

use std::{
    fs,
    time::{Duration, Instant},
};

use ::tests::{
    Options,
    archive::TestArchive,
    load::{
        clients::{Clients, Plan},
        mix::{Order, Requests},
    },
};
use anyhow::{Context, ensure};
use cluster_config::launch::ARCHIVER;
use plain_text::grouped;
use tokio::time::sleep;

use crate::{
    drive::run_loadgen,
    figure::{Bound, Figure},
    ledger::fill_log,
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

const ITEMS: u64 = 1_000;
const CONNECTIONS: u32 = 64;
const MIN_RATIO: Bound = Bound::AtLeast(0.9);
/// Target for the window of lost orders, in seconds.
const MAX_LOSS: Bound = Bound::AtMost(2.0);
/// Acknowledged orders are counted at this interval, so a loss is overstated by at most this much.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(10);
const MAX_ENTRIES: u64 = 1_000_000;

async fn archived_store(options: Options) -> anyhow::Result<(TestArchive, Store)> {
    let archive = TestArchive::new();
    let (store, _) = Store::start("archived", ITEMS, archive.add_to(options)).await?;
    archive.start(&store.cluster)?;
    store.cluster.wait_archived().await?;
    Ok((archive, store))
}

fn keyed_orders(store: &Store) -> anyhow::Result<Requests> {
    let (read, write) = Requests::templates(&store.front(), false, true);
    Ok(Requests::new("buy".parse()?, "1".parse()?, Order::Uniform, read, write)?)
}

/// Compares keyed orders in stores with and without an archiver.
pub async fn rate(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (_archive, archived) = archived_store(Options::new()).await?;
    let (plain, _) = Store::start("not-archived", ITEMS, Options::new()).await?;
    let [with, without] = alternate(settings, async |side| {
        let store = [&archived, &plain][side];
        // Long enough for an upload.
        let sample = run_loadgen(&store.front(), keyed_orders(store)?, CONNECTIONS, 2).await?;
        // Its last upload must not slow the other store.
        archived.cluster.wait_archived().await?;
        Ok(sample)
    })
    .await?;
    let figure =
        Figure::new("archive", "keyed orders while archiving", format!("{CONNECTIONS} connections"), "/s", with);
    report.add(figure.beside("not archiving", without, Some(MIN_RATIO)))
}

/// Kills all servers and the archiver under load, then recovers. Each trial hits a different point between two uploads.
pub async fn loss(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let mut losses = Vec::new();
    for trial in 0..settings.times {
        let (archive, store) = archived_store(Options::new()).await?;
        let (clients, began) =
            (Clients::start(Plan::new(store.front(), keyed_orders(&store)?, CONNECTIONS)), Instant::now());
        let load = Duration::from_secs(settings.seconds.into()) + Duration::from_secs(1) * trial / settings.times;
        let (mut acknowledged, mut counts) = (0, vec![(began, 0)]);
        while began.elapsed() < load {
            sleep(SAMPLE_INTERVAL).await;
            acknowledged += clients.take_interval(Instant::now()).stats.ok();
            counts.push((Instant::now(), acknowledged));
        }
        let cluster = &store.cluster;
        cluster.kill_at_once(&[vec![ARCHIVER.to_owned()], cluster.cluster.nodes()].concat());
        let killed = counts.last().map_or(began, |(at, _)| *at);
        drop(clients);
        cluster.catalogs().iter().try_for_each(|node| fs::remove_dir_all(cluster.data(node)))?;
        let orders = archive.check(&archive.recover(&[]).await?.0).await?["orders"].as_u64().context("no orders")?;
        ensure!(acknowledged > 0, "no order was placed");
        // Acknowledgements follow the log's order, except for at most one order in flight per connection.
        let safe =
            counts.iter().rfind(|(_, count)| count + u64::from(CONNECTIONS) <= orders).map_or(began, |(at, _)| *at);
        losses.push((killed - safe).as_secs_f64());
    }
    let figure =
        |what: &str, values| Figure::new("archive-loss", what, format!("{} times", settings.times), "s", values);
    let worst = losses.iter().copied().fold(0.0, f64::max);
    report.add(figure("orders lost with all disks, under load", losses))?;
    report.add(figure("the largest loss", vec![worst]).bound(MAX_LOSS))
}

/// Times a recovery from a base and a long log with one order per entry. A single replica writes that log faster than
/// three.
pub async fn replay(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (archive, store) = archived_store(Options::single()).await?;
    let entries = settings.orders.min(MAX_ENTRIES);
    report.step("filling the log");
    fill_log(&store.catalog(), entries, ITEMS).await?;
    store.cluster.wait_archived().await?;
    store.cluster.stop(ARCHIVER).await;
    store.stop().await?;
    let mut took = Vec::new();
    for _ in 0..settings.rounds {
        let began = Instant::now();
        let (backup, _) = archive.recover(&[]).await?;
        took.push(began.elapsed().as_secs_f64());
        let orders = archive.check(&backup).await?["orders"].as_u64();
        ensure!(orders.is_some_and(|orders| orders * 100 >= entries * 99), "only {orders:?} orders were recovered");
    }
    let at = format!("{} entries of one order", grouped(entries));
    report.add(Figure::new("replay", "recovering from the archive, until the backup is written", at, "s", took))
}
