//! Continuous backup, encrypted, to a folder on the store's disk: what it costs, what it loses, and how fast it is replayed.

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
use local_cluster::launch::ARCHIVER;
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    drive::own,
    figure::{Bound, Figure},
    ledger::fill_log,
    report::Report,
    settings::Settings,
    store::Store,
};

const ITEMS: u64 = 1_000;
const CONNECTIONS: u32 = 64;
const KEEPS: Bound = Bound::AtLeast(0.9);
/// Seconds of orders that may be lost.
const LOSS: Bound = Bound::AtMost(2.0);
/// How often acknowledged orders are counted. A loss is overstated by up to this.
const SAMPLE: Duration = Duration::from_millis(10);
/// The most entries that are replayed.
const ENTRIES: u64 = 1_000_000;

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

/// Keyed orders in a store with an archiver and in one without, by turns.
pub async fn rate(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (_archive, archived) = archived_store(Options::new()).await?;
    let (plain, _) = Store::start("not-archived", ITEMS, Options::new()).await?;
    let (mut with, mut without) = (Vec::new(), Vec::new());
    for round in 0..=settings.rounds {
        for is_archived in [round % 2 == 0, round % 2 == 1] {
            let (store, samples) = if is_archived { (&archived, &mut with) } else { (&plain, &mut without) };
            let sample = own(&store.front(), keyed_orders(store)?, CONNECTIONS, settings.seconds).await?;
            // The first round warms up.
            samples.extend((round > 0).then_some(sample));
            // Its last upload must not slow the other store.
            archived.cluster.wait_archived().await?;
        }
    }
    let figure =
        Figure::new("archive", "keyed orders while archiving", format!("{CONNECTIONS} connections"), "/s", with);
    report.add(figure.beside("not archiving", without, Some(KEEPS)))
}

/// Kills all servers and the archiver under load, each time at another moment between two uploads, and recovers.
pub async fn loss(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let mut losses = Vec::new();
    for time in 0..settings.times {
        let (archive, store) = archived_store(Options::new()).await?;
        let (clients, began) =
            (Clients::start(Plan::new(store.front(), keyed_orders(&store)?, CONNECTIONS)), Instant::now());
        let load = Duration::from_secs(settings.seconds.into()) + Duration::from_secs(1) * time / settings.times;
        let (mut acknowledged, mut counts) = (0, vec![(began, 0)]);
        while began.elapsed() < load {
            sleep(SAMPLE).await;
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
        // Orders are acknowledged in about the order of the log: the connections can swap at most one each.
        let safe =
            counts.iter().rfind(|(_, count)| count + u64::from(CONNECTIONS) <= orders).map_or(began, |(at, _)| *at);
        losses.push((killed - safe).as_secs_f64());
    }
    let figure =
        |what: &str, values| Figure::new("archive-loss", what, format!("{} times", settings.times), "s", values);
    let worst = losses.iter().copied().fold(0.0, f64::max);
    report.add(figure("orders lost with all disks, under load", losses))?;
    report.add(figure("the most of those", vec![worst]).bound(LOSS))
}

/// Recovers from a base and a long log whose entries have one order each. One replica writes it, which is faster than three.
pub async fn replay(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (archive, store) = archived_store(Options::single()).await?;
    let entries = settings.orders.min(ENTRIES);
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
