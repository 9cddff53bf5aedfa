//! How long a shop's test waits for `cluster-config dev`.

use std::{process::Stdio, time::Instant};

use ::tests::{Client, cluster::binaries};
use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
};

const ITEM: &str = r#"{"title": "Mug", "topic": "Kitchen", "cost": 100, "quantity": 1}"#;
const ORDER: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}]}"#;

/// Seconds since the start of the command.
struct Times {
    url: f64,
    order: f64,
    end: f64,
}

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    report.step(&format!("dev-store    {} starts", settings.times));
    let client = Client::new();
    let mut trials = Vec::new();
    for _ in 0..settings.times {
        trials.push(trial(&client).await?);
    }
    let figure = |what: &str, value: fn(&Times) -> f64| {
        Figure::new("dev-store", what, "an empty store", "s", trials.iter().map(value))
    };
    report.add(figure("from its start to its URL", |times| times.url).bound(Bound::AtMost(0.3)))?;
    report.add(figure("to its first order", |times| times.order))?;
    report.add(figure("to its end", |times| times.end))
}

async fn trial(client: &Client) -> anyhow::Result<Times> {
    let mut command = Command::new(binaries()?.join("cluster-config"));
    let began = Instant::now();
    let mut child = command.arg("dev").stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
    let mut lines = BufReader::new(child.stdout.take().context("no pipe")?).lines();
    let store = lines.next_line().await?.context("the dev store has not started")?;
    let url = began.elapsed().as_secs_f64();
    for (path, body) in [("items", ITEM), ("orders", ORDER)] {
        let answer = client.post(format!("{store}/v1/{path}"), body).await;
        ensure!(answer.status == 201, "{}", answer.text());
    }
    let order = began.elapsed().as_secs_f64();
    let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed())).context("the dev store has ended")?;
    kill_process(pid, Signal::TERM)?;
    ensure!(child.wait().await?.success(), "the dev store has failed");
    Ok(Times { url, order, end: began.elapsed().as_secs_f64() })
}
