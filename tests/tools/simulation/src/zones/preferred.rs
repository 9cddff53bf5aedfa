//! The leadership goes to the preferred replica, leaves it while its machine is sick, and returns. Orders succeed all
//! the while.

use std::{cell::Cell, time::Duration};

use anyhow::{Context, ensure};
use catalog_model::NodeId;
use futures::future::{try_join, try_join_all};
use tokio::time::{Instant, sleep};

use super::{MACHINES, STOCK, Zones};
use crate::old_answers::catalogs;

pub const REPLICA: NodeId = 3;
const NEAR: Duration = Duration::from_millis(20);
/// Slow enough for the followers to replace a leader, and fast enough to pass for live and caught up.
const SICK: Duration = Duration::from_millis(140);
/// Longer than the return of a healthy replica takes after one setback.
const SICK_FOR: Duration = Duration::from_secs(55);
/// For any order, also during a handover.
const ORDER_WITHIN: Duration = Duration::from_secs(1);

pub async fn check(zones: &Zones) -> anyhow::Result<()> {
    let is_over = Cell::new(false);
    let client = async |machine| {
        let mut sold = 0;
        while !is_over.get() {
            let (took, _) = zones.request(machine, "GET /buy/1", "").await?;
            ensure!(took <= ORDER_WITHIN, "an order at machine {machine} took {took:?}");
            sold += 1;
            sleep(NEAR * 2).await;
        }
        Ok(sold)
    };
    let events = async { follow_leadership(zones).await.map(|()| is_over.set(true)) };
    let sold: u64 = try_join(try_join_all(MACHINES.map(client)), events).await?.0.into_iter().sum();
    let (_, item) = zones.request(REPLICA, "GET /v1/items/1?read=linearizable", "").await?;
    let left = serde_json::from_slice::<serde_json::Value>(&item)?["quantity"].as_u64();
    ensure!(left == Some(STOCK - sold), "{sold} were sold, and {left:?} are left");
    Ok(())
}

async fn follow_leadership(zones: &Zones) -> anyhow::Result<()> {
    zones.set_distances([NEAR; 3]);
    let (first, term) = zones.leader().await?;
    let term = if first == REPLICA { term } else { returns(zones, term, 7..=12).await.context("at the start")? };
    sleep(Duration::from_secs(3)).await;
    zones.set_distances([NEAR, NEAR, SICK]);
    sleep(SICK_FOR).await;
    let (leader, now) = zones.leader().await?;
    ensure!(
        leader != REPLICA && now == term + 1,
        "beside the sick machine, {leader} leads in term {now}, after {term}"
    );
    zones.set_distances([NEAR; 3]);
    returns(zones, now, 38..=43).await.context("after the sickness").map(drop)
}

/// Waits for the preferred replica to lead in the term after `term`, within that range of seconds. Returns its term.
async fn returns(zones: &Zones, term: u64, seconds: std::ops::RangeInclusive<u64>) -> anyhow::Result<u64> {
    let (began, catalog) = (Instant::now(), catalogs(&zones.layout, |_| true));
    while catalog.leader() != Some(REPLICA) && began.elapsed().as_secs() <= *seconds.end() {
        sleep(Duration::from_millis(100)).await;
    }
    let (took, now) = (began.elapsed(), zones.leader().await?);
    ensure!(
        seconds.contains(&took.as_secs()) && now == (REPLICA, term + 1),
        "{now:?} leads after {took:?} and term {term}"
    );
    Ok(now.1)
}
