//! The three hops of an order in front of a disk that becomes slow.

use std::time::Duration;

use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::{Instant, sleep},
};

use super::{Batcher, Limits};

type Hop = Batcher<(), (), ()>;

const LIMITS: Limits = Limits { queued: 8_192, batch: 1_024, in_flight: 2, gather: false };
const SLOW_SYNC: Duration = Duration::from_secs(1);
/// A fast sync, and the way to the next hop.
const MOMENT: Duration = Duration::from_millis(1);

/// Each of its syncs serves the batches that have arrived before it began.
fn leader(slow_from: Instant) -> Hop {
    let (flusher, mut requests) = mpsc::unbounded_channel::<oneshot::Sender<()>>();
    tokio::spawn(async move {
        let mut served = Vec::new();
        while requests.recv_many(&mut served, usize::MAX).await > 0 {
            sleep(if Instant::now() < slow_from { MOMENT } else { SLOW_SYNC }).await;
            served.drain(..).for_each(|done| done.send(()).unwrap());
        }
    });
    Batcher::pipelined(LIMITS, move |items, _| {
        let (done, synced) = oneshot::channel();
        flusher.send(done).unwrap();
        async move { synced.await.map(|()| items).map_err(drop) }
    })
}

fn before(next: Hop, limits: Limits) -> Hop {
    Batcher::pipelined(limits, move |items: Vec<()>, deadline| {
        let next = next.clone();
        async move {
            sleep(MOMENT).await;
            next.run_weighing(items.len(), (), deadline).await.map(|()| items).map_err(drop)
        }
    })
}

/// The sorted times of orders that arrive at random at three machines, in syncs.
async fn syncs_of_orders(per_second: u32) -> Vec<f64> {
    let slow_from = Instant::now() + Duration::from_secs(3);
    let leader = leader(slow_from);
    let fronts = [(); 3].map(|()| before(before(leader.clone(), LIMITS), Limits { gather: true, ..LIMITS }));
    let mut rng = StdRng::seed_from_u64(1);
    let mut orders = JoinSet::new();
    for _ in 0..per_second * 60 {
        sleep(Duration::from_secs_f64(-rng.random_range(1e-9..1.0_f64).ln()) / per_second).await;
        let front = fronts[rng.random_range(0..fronts.len())].clone();
        orders.spawn(async move {
            let arrived = Instant::now();
            front.run((), arrived + SLOW_SYNC * 60).await.unwrap();
            (arrived >= slow_from).then(|| arrived.elapsed().div_duration_f64(SLOW_SYNC))
        });
    }
    let mut syncs: Vec<f64> = orders.join_all().await.into_iter().flatten().collect();
    syncs.sort_by(f64::total_cmp);
    syncs
}

/// An order must wait for the running sync and its own: one and a half on average.
#[tokio::test(start_paused = true)]
async fn orders_do_not_miss_the_syncs_of_a_slow_disk() {
    for per_second in [3, 12, 50, 300] {
        let syncs = syncs_of_orders(per_second).await;
        let median = syncs[syncs.len() / 2];
        let longest = syncs[syncs.len() - 1];
        assert!(median <= 1.7 && longest <= 2.5, "{median} and up to {longest} syncs at {per_second} a second");
    }
}
