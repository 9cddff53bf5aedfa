//! Counts the round trips of each kind of request: its time, less what it takes in an idle store without distance.

use std::{cell::Cell, collections::BTreeMap, time::Duration};

use anyhow::ensure;
use catalog_model::NodeId;
use futures::future::try_join_all;
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use tokio::time::sleep;

use super::{MACHINES, Zones};

/// Requests a second at all machines together, and for how many seconds.
const IDLE: (u32, u32) = (40, 4);
const LOADS: [(u32, u32); 3] = [(30, 6), (300, 2), (1_500, 1)];
/// Until the servers have forgotten that they were near each other.
const SETTLE: Duration = Duration::from_secs(13);
/// The share of its round trips that a request may take longer, on average.
const TOLERATED: f64 = 0.1;
/// Under load, an entry also waits for the sync before its own, which has nothing to do with distance.
const LONGEST_SYNC: Duration = Duration::from_millis(3);
const PURCHASE: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}]}"#;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Request {
    Order,
    Hold,
    Change,
    LinearizableRead,
    CacheMiss,
}

impl Request {
    const ALL: [Self; 5] = [Self::Order, Self::Hold, Self::Change, Self::LinearizableRead, Self::CacheMiss];
}

/// Fails unless a write takes one round trip on the leader's machine and two elsewhere, a linearizable read one, and a
/// cache miss none.
pub async fn count(zones: &Zones, round_trip: Duration, seed: u64) -> anyhow::Result<()> {
    let mut load = Load { zones, rng: StdRng::seed_from_u64(seed), unread: Cell::new(10) };
    let leader = zones.leader().await?;
    let without_distance = load.run(IDLE, leader.0).await?;
    // In steps, since a sudden distance looks like silence.
    for step in 1..=4 {
        zones.set_distances([round_trip * step / 4; 3]);
        sleep(Duration::from_secs(1)).await;
    }
    load.run(IDLE, leader.0).await?;
    sleep(SETTLE - Duration::from_secs(IDLE.1.into())).await;
    let mut excessive = Vec::new();
    for rate in LOADS {
        for (case @ (request, is_at_leader), mean) in load.run(rate, leader.0).await? {
            let counted = (mean - without_distance[&case]) / round_trip.as_secs_f64();
            let needed: f64 = if request == Request::CacheMiss {
                0.0
            } else if is_at_leader || request == Request::LinearizableRead {
                1.0
            } else {
                2.0
            };
            let place = if is_at_leader { "on the leader's machine" } else { "elsewhere" };
            let line = format!("{request:?} {place}, {} a second: {counted:.2} round trips of {round_trip:?}", rate.0);
            tracing::info!("{line}");
            let is_write = matches!(request, Request::Order | Request::Hold | Request::Change);
            let sync = if is_write { LONGEST_SYNC.div_duration_f64(round_trip) } else { 0.0 };
            excessive.extend((counted > needed + needed.max(1.0) * TOLERATED + sync).then_some(line));
        }
    }
    ensure!(zones.leader().await? == leader, "there was an election");
    ensure!(excessive.is_empty(), "{}", excessive.join("; "));
    Ok(())
}

struct Load<'a> {
    zones: &'a Zones,
    rng: StdRng,
    /// The first item that no cache has.
    unread: Cell<u64>,
}

impl Load<'_> {
    /// Sends requests at random times. Returns their mean seconds, by kind and by whether they went to the leader's
    /// machine.
    async fn run(
        &mut self,
        (rate, seconds): (u32, u32),
        leader: NodeId,
    ) -> anyhow::Result<BTreeMap<(Request, bool), f64>> {
        let plan = (0..rate * seconds).map(|nth| {
            let after = Duration::from_secs(seconds.into()).mul_f64(self.rng.random());
            (after, MACHINES[nth as usize % MACHINES.len()], *Request::ALL.choose(&mut self.rng).expect("it has some"))
        });
        let plan: Vec<_> = plan.collect();
        let send = async |(after, machine, request)| {
            sleep(after).await;
            anyhow::Ok(((request, machine == leader), self.send(machine, request).await?))
        };
        let mut times = BTreeMap::<_, Vec<f64>>::new();
        for (case, took) in try_join_all(plan.into_iter().map(send)).await? {
            times.entry(case).or_default().push(took.as_secs_f64());
        }
        Ok(times.into_iter().map(|(case, times)| (case, times.iter().sum::<f64>() / times.len() as f64)).collect())
    }

    async fn send(&self, machine: NodeId, request: Request) -> anyhow::Result<Duration> {
        let (line, body) = match request {
            Request::Order => ("POST /v1/orders".to_owned(), PURCHASE),
            Request::Hold => ("POST /v1/holds".to_owned(), PURCHASE),
            Request::Change => ("PATCH /v1/items/2".to_owned(), r#"{"cost": 5}"#),
            Request::LinearizableRead => ("GET /v1/items/3?read=linearizable".to_owned(), ""),
            Request::CacheMiss => (format!("GET /v1/items/{}", self.unread.replace(self.unread.get() + 1)), ""),
        };
        Ok(self.zones.request(machine, &line, body).await?.0)
    }
}
