//! How long the first order of a new client of the Python library takes, from the moment that one of three machines
//! falls sick.

use std::{
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};

use ::tests::{
    Options, TestCluster,
    disk::Disk,
    net::{Cut, Link},
    shop::Shop,
    trial::{ITEMS, items_csv},
};
use anyhow::{Context, ensure};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    process::Command,
    time::{sleep, timeout},
};

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
};

/// Few, because each needs a new cluster: servers remember who was slow.
const MAX_TRIALS: u32 = 5;

#[derive(Debug, Clone, Copy)]
enum Fault {
    None,
    FirstDead,
    FirstCutOff,
    Delayed,
    LargePacketsLost,
    SlowElection,
    Killed,
    Silent,
}

/// Each fault with its label, and its target in milliseconds.
const FAULTS: [(Fault, &str, Option<f64>); 8] = [
    (Fault::None, "no fault", None),
    (Fault::FirstDead, "its first address is dead", Some(600.0)),
    (Fault::FirstCutOff, "its first address is cut off", Some(600.0)),
    (Fault::Delayed, "the leader's machine is delayed by 80 ms each way", Some(3_000.0)),
    (Fault::LargePacketsLost, "the leader's machine drops large packets", Some(3_000.0)),
    (Fault::SlowElection, "an election while all syncs take 300 ms", Some(5_000.0)),
    (Fault::Killed, "the leader's process is killed", None),
    (Fault::Silent, "the leader falls silent", None),
];

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let packages = Command::new(root.join(".ci/setup/python-tools")).arg("python-clients").output().await?;
    ensure!(packages.status.success(), "httpx cannot be installed: {}", String::from_utf8_lossy(&packages.stderr));
    let path = format!("{}/frontend/clients/python:{}", root.display(), String::from_utf8(packages.stdout)?.trim());
    let mut python = Command::new("python3");
    python.args(["-B", "-c", include_str!("new_client.py")]).env("PYTHONPATH", path).env("NO_PROXY", "*");
    let mut python = python.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
    let (mut input, output) = python.stdin.take().zip(python.stdout.take()).context("no pipes")?;
    let mut output = BufReader::new(output).lines();
    let mut order = async |fronts: &str| {
        input.write_all(format!("{fronts}\n").as_bytes()).await?;
        output.next_line().await?.context("the client has failed").map(drop)
    };
    for (fault, label, target) in FAULTS {
        let mut times = Vec::new();
        for _ in 0..settings.times.min(MAX_TRIALS) {
            let took = trial(fault, &mut order).await.context(label)?;
            report.step(&format!("sick         {label}: {took:.0?}"));
            times.push(took.as_secs_f64() * 1e3);
        }
        let figure = Figure::new(
            "sick",
            format!("a new client's order: {label}"),
            format!("{} times", times.len()),
            "ms",
            times,
        );
        report.add(Figure { bound: target.map(Bound::AtMost), ..figure })?;
    }
    Ok(())
}

async fn trial(fault: Fault, order: &mut impl AsyncFnMut(&str) -> anyhow::Result<()>) -> anyhow::Result<Duration> {
    let options = Options::new().orders(3).frontends(3).items_csv(items_csv(&ITEMS)).quiet();
    // A proxy would accept connections for a process that is gone.
    let has_bad_link = matches!(fault, Fault::FirstCutOff | Fault::Delayed | Fault::LargePacketsLost);
    let (cluster, disk) =
        TestCluster::start_after("sick", if has_bad_link { options.proxied() } else { options }, Disk::prepare).await;
    let (disk, shop) = (disk?, Shop::new(&cluster));
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    // The sick machine is always the client's first address.
    let machines = match fault {
        Fault::FirstDead | Fault::FirstCutOff => [&followers[0], &followers[1], &leader],
        _ => [&leader, &followers[0], &followers[1]],
    };
    let fronts = machines.map(|replica| cluster.url(&replica.replace("catalog", "frontend"))).join(" ");
    order(&fronts).await?;
    sleep(Duration::from_secs(1)).await;
    let (sick, processes, began) = (machines[0], &cluster.cluster, Instant::now());
    match fault {
        Fault::None => {}
        Fault::FirstDead => {
            ["catalog", "order", "frontend"]
                .iter()
                .try_for_each(|kind| processes.pause(&sick.replace("catalog", kind)))?;
        }
        Fault::FirstCutOff => cluster.set_machine_link(sick, Link::cut(Cut::Silent)),
        Fault::Delayed => {
            cluster.set_machine_link(sick, Link { latency: Duration::from_millis(80), ..Link::default() })
        }
        Fault::LargePacketsLost => {
            cluster.set_machine_link(sick, Link { largest: Some(1_400), ..Link::default() });
            let large = json!({"title": "Large", "topic": "Large", "cost": 1, "quantity": 1, "attributes": {"text": "x".repeat(2_000)}});
            let added = timeout(
                Duration::from_millis(50),
                shop.post_at(&sick.replace("catalog", "frontend"), "/v1/items", large),
            )
            .await;
            ensure!(added.is_err(), "the large entry did not get stuck: {added:?}");
        }
        Fault::SlowElection => {
            followers.iter().for_each(|node| disk.slow(node, Duration::from_millis(300)));
            processes.pause(sick)?;
        }
        Fault::Killed => processes.kill(sick)?,
        Fault::Silent => processes.pause(sick)?,
    }
    // These two are about the client, so the servers get time to notice.
    let is_old = matches!(fault, Fault::FirstDead | Fault::FirstCutOff);
    if is_old {
        sleep(Duration::from_secs(1)).await;
    }
    let began = if is_old { Instant::now() } else { began };
    order(&fronts).await.map(|()| began.elapsed())
}
