//! How many syncs an order takes, from the moment that the disks of all three machines become slow.

use std::time::Duration;

use ::tests::{Options, TestCluster, disk::Disk};
use tokio::time::sleep;

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    shop::buyers_at,
    shoppers::{self, Orders},
    store::items_csv,
};

const SYNC: Duration = Duration::from_secs(1);
/// This is multiplied by `--seconds`.
const SYNCS_PER_ROUND: u32 = 5;

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let mut rounds = Vec::new();
    for round in 1..=settings.rounds {
        report.step(&format!("slow-disks   round {round} of {}", settings.rounds));
        rounds.push(trial(round.into(), SYNC * SYNCS_PER_ROUND * settings.seconds).await?);
    }
    let figure = |what: &str, unit, value: fn(&Orders) -> f64| {
        Figure::new("slow-disks", what, format!("syncs of {SYNC:?}"), unit, rounds.iter().map(value))
    };
    let median = figure("the median order", "syncs", |orders| orders.seconds.median / SYNC.as_secs_f64());
    report.add(median.bound(Bound::AtMost(2.0)))?;
    report.add(figure("the longest order", "syncs", |orders| orders.seconds.most / SYNC.as_secs_f64()))?;
    report.add(figure("failed orders", "", |orders| orders.failed.into()).bound(Bound::AtMost(0.0)))
}

async fn trial(seed: u64, lasts: Duration) -> anyhow::Result<Orders> {
    let options = Options::new().orders(3).frontends(3).items_csv(items_csv(1)).quiet();
    let (cluster, disk) = TestCluster::start_after("slow-disks", options, Disk::prepare).await;
    let disk = disk?;
    let connect = async || {
        let mut buyers = Vec::new();
        for id in 1..=3 {
            let url = cluster.url(&format!("frontend-{id}"));
            buyers.extend(buyers_at(url.trim_start_matches("http://"), shoppers::CONNECTIONS).await?);
        }
        anyhow::Ok(buyers)
    };
    // The servers first learn the times of fast disks.
    shoppers::during(connect().await?, seed, sleep(SYNC)).await?;
    cluster.catalogs().iter().for_each(|replica| disk.slow(replica, SYNC));
    Ok(shoppers::during(connect().await?, seed, sleep(lasts)).await?.1)
}
