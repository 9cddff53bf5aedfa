//! What `catalogctl import` does to the sales of three hosts whose uplinks are narrow.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use ::tests::{
    Options,
    cluster::binaries,
    lab::{self, Lab},
};
use anyhow::Context;
use server_kit::say;
use tokio::{process::Command, time::sleep};

use crate::{
    figure::{Bound, Figure},
    process::{Folder, find, output},
    report::Report,
    settings::Settings,
    shop::buyers_at,
    shoppers::{self, Orders},
    store::Store,
    zones::{HOSTS, SETTLE},
};

const ROW: &str = "narrow-import";
const MEGABYTES: usize = 4;
const MBIT_PER_SECOND: u32 = 10;
const ROUND_TRIP: Duration = Duration::from_millis(2);
/// Each title has this ten times, so that a row is as long as an item with a description.
const PHRASE: &str = " A sturdy mug of stoneware with a handle";
/// The orders go on for so long after the import, because a follower may still be receiving it.
const AFTERMATH: Duration = Duration::from_secs(2);

struct Trial {
    elections: u64,
    took: Duration,
    orders: Orders,
}

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    if let Some(why) = lab::unavailable() {
        say!("{ROW} is skipped: {why}");
        return Ok(());
    }
    let folder = Folder::new()?;
    let file = folder.file("import.csv", &items())?;
    let mut trials = Vec::new();
    for round in 1..=settings.rounds {
        report.step(&format!("{ROW} round {round} of {}", settings.rounds));
        trials.push(trial(&file, round.into()).await?);
    }
    let at = format!("{MEGABYTES} MB, {MBIT_PER_SECOND} Mbit/s");
    let figure =
        |what: &str, unit, value: fn(&Trial) -> f64| Figure::new(ROW, what, &at, unit, trials.iter().map(value));
    report.add(figure("elections", "", |trial| trial.elections as f64).bound(Bound::AtMost(0.0)))?;
    report.add(figure("the longest order", "ms", |trial| trial.orders.seconds.most * 1e3).bound(Bound::AtMost(1e3)))?;
    report.add(figure("the median order", "ms", |trial| trial.orders.seconds.median * 1e3))?;
    report.add(figure("failed orders", "", |trial| trial.orders.failed.into()).bound(Bound::AtMost(0.0)))?;
    report.add(figure("the import", "s", |trial| trial.took.as_secs_f64()))
}

fn items() -> String {
    let mut text = "item_number,title,topic,cost,quantity\n".to_owned();
    let mut number = 1;
    while text.len() < MEGABYTES * 1_000_000 {
        number += 1;
        text += &format!("{number},{number}{},Imported,50,10\n", PHRASE.repeat(10));
    }
    text
}

async fn trial(file: &Path, seed: u64) -> anyhow::Result<Trial> {
    let lab = Lab::zones(&HOSTS, ROUND_TRIP)?;
    let _entered = lab.enter(HOSTS[0]);
    let store = Store::start_on(&lab, &HOSTS, 1, Options::new()).await?;
    sleep(SETTLE).await;
    let mut fronts = [1, 2, 3].map(|id| store.address(&format!("frontend-{id}")));
    let mut buyers = Vec::new();
    for (host, front) in HOSTS.iter().zip(&fronts) {
        let _entered = lab.enter(host);
        narrow_uplink().await?;
        buyers.extend(buyers_at(front, shoppers::CONNECTIONS).await?);
    }
    // From a follower's host, the rows cross one more link.
    let follower = store.follower().await?;
    let host = store.cluster.catalogs().iter().position(|name| *name == follower).context("an unknown follower")?;
    fronts.rotate_left(host);
    let _entered = lab.enter(HOSTS[host]);
    let mut command = Command::new(binaries()?.join("catalogctl"));
    command.args(["-a", &fronts.join(","), "--allow-http", "--timeout", "60", "import"]).arg(file);
    let term_before = term(&store).await?;
    let import = async {
        let began = Instant::now();
        let took = output(&mut command).await.map(|_| began.elapsed());
        sleep(AFTERMATH).await;
        took
    };
    let (took, orders) = shoppers::during(buyers, seed, import).await?;
    Ok(Trial { took: took?, elections: term(&store).await? - term_before, orders })
}

/// Limits what this thread's host sends to all others together. Packets that would wait for more than 50 ms are
/// dropped.
async fn narrow_uplink() -> anyhow::Result<()> {
    let arguments =
        format!("qdisc add dev {} root tbf rate {MBIT_PER_SECOND}mbit burst 16kb latency 50ms", lab::DEVICE);
    let tc = find("tc").context("tc is not installed; Debian has it in iproute2")?;
    output(Command::new(tc).args(arguments.split(' '))).await.map(drop)
}

async fn term(store: &Store) -> anyhow::Result<u64> {
    Ok(store.cluster.try_status(&store.cluster.leader().await).await?.term)
}
