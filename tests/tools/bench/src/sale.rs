//! A limited sale during which the leader is killed and restarted. The README's picture shows it.
//!
//! Clients never retry, so the row fails unless the servers alone hide the crash.

mod picture;

use std::{
    cell::RefCell,
    time::{Duration, Instant},
};

use ::tests::{Options, Request};
use anyhow::{Context, ensure};
use plain_text::grouped;
use serde_json::json;
use tokio::time::{sleep, sleep_until};

use self::picture::{Lane, Response, Role, Timeline};
use crate::{
    figure::Figure,
    report::Report,
    shop::{self, Buyer},
    store::Store,
    writers::{Writer, on_schedule, schedule},
};

const UNITS: u64 = 5_000;
const CUSTOMERS: u32 = 6_000;
const PER_SECOND: u32 = 1_000;
const CONNECTIONS: u32 = 256;
const KILL_AFTER: Duration = Duration::from_secs(2);
const RESTART_AFTER: Duration = Duration::from_millis(3_500);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

struct Customer<'a> {
    buyer: Buyer,
    began: Instant,
    responses: &'a RefCell<Vec<Response>>,
}

impl Writer for Customer<'_> {
    async fn write(&mut self) -> anyhow::Result<()> {
        let is_placed = self.buyer.order().await?;
        self.responses.borrow_mut().push(Response { at: self.began.elapsed(), is_placed });
        Ok(())
    }
}

pub async fn run(report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start("sale", 1, Options::new()).await?;
    let stock = json!({"add_quantity": UNITS as i64 - store.stock(1).await? as i64}).to_string();
    store.send(Request::patch(store.cluster.front() + "/v1/items/1", stock)).await?;
    store.until_idle().await?;
    let timeline = sell(&store).await?;
    check_books(&store, timeline.placed()).await?;
    report.write_picture("sale.svg", &picture::draw(&timeline))?;
    let at = format!("{} a second", grouped(PER_SECOND.into()));
    report.add(Figure::new("sale", "the slowest order while the leader is killed", at, "ms", [timeline.slowest_ms]))
}

async fn sell(store: &Store) -> anyhow::Result<Timeline> {
    let leader = store.cluster.leader().await;
    let buyers = shop::buyers(store, CONNECTIONS).await?;
    let mut lanes = Vec::from_iter(store.cluster.catalogs().into_iter().map(|name| Lane { name, roles: Vec::new() }));
    let responses = RefCell::default();
    let began = Instant::now();
    let customers = buyers.into_iter().map(|buyer| Customer { buyer, began, responses: &responses }).collect();
    let orders = on_schedule(customers, schedule(PER_SECOND, CUSTOMERS, 1));
    let (sample, killed) = tokio::select! {
        done = async { tokio::try_join!(orders, crash(store, &leader, began)) } => done?,
        _ = futures::future::join_all(lanes.iter_mut().map(|lane| follow_role(store, lane, began))) => {
            anyhow::bail!("the store has no replicas")
        }
    };
    let slowest_ms = sample.max_ms.context("no order was timed")?;
    Ok(Timeline { units: UNITS, responses: responses.take(), lanes, killed, slowest_ms })
}

/// Kills and restarts the replica, and returns when it was killed.
async fn crash(store: &Store, replica: &str, began: Instant) -> anyhow::Result<Duration> {
    let processes = store.cluster.cluster.clone();
    let victim = replica.to_owned();
    sleep_until((began + KILL_AFTER).into()).await;
    let killed = began.elapsed();
    // This waits for the process to end, which must not hold up the customers.
    tokio::task::spawn_blocking(move || processes.kill(&victim)).await??;
    sleep_until((began + RESTART_AFTER).into()).await;
    store.timed_restart(replica).await?;
    Ok(killed)
}

/// Never returns.
async fn follow_role(store: &Store, lane: &mut Lane, began: Instant) {
    loop {
        let role = match store.cluster.try_status(&lane.name).await {
            Ok(status) if status.role == "leader" => Role::Leader,
            Ok(_) => Role::Follower,
            Err(_) => Role::Down,
        };
        if lane.roles.last().is_none_or(|(_, last)| *last != role) {
            lane.roles.push((began.elapsed(), role));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Checks what the picture's last line claims. A lost order would have freed its unit for one more confirmation, and a
/// doubled one would have taken another customer's.
async fn check_books(store: &Store, confirmed: u64) -> anyhow::Result<()> {
    ensure!(confirmed == UNITS, "{confirmed} orders were confirmed for {UNITS} units");
    let left = store.stock(1).await?;
    ensure!(left == 0, "{left} units are left");
    store.cluster.try_equal_hashes().await?;
    for replica in store.cluster.catalogs() {
        let stored = store.cluster.try_status(&replica).await?.orders;
        ensure!(stored == confirmed, "{replica} has {stored} of {confirmed} orders");
    }
    Ok(())
}
