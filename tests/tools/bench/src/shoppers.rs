//! Orders that arrive at random while the store is in trouble. One that fails is counted, and not retried.

use std::{
    pin::pin,
    time::{Duration, Instant},
};

use anyhow::Context;
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::time::timeout;

use crate::{
    figure::Spread,
    shop::Buyer,
    writers::{Writer, schedule},
};

const PER_SECOND: u32 = 30;
/// The connections to each of three front ends. They suffice even if each order runs into the store's timeout.
pub const CONNECTIONS: u32 = 80;
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct Orders {
    /// From the planned arrival, also for those that failed.
    pub seconds: Spread,
    pub failed: u32,
}

/// Orders through random `buyers` until `work` ends. Returns its result too.
pub async fn during<T>(
    mut buyers: Vec<Buyer>,
    seed: u64,
    work: impl Future<Output = T>,
) -> anyhow::Result<(T, Orders)> {
    let mut work = pin!(work);
    let mut result = None;
    let mut arrivals = schedule(PER_SECOND, u32::MAX, seed);
    let mut running = FuturesUnordered::new();
    let mut seconds = Vec::new();
    let mut failed = 0;
    loop {
        tokio::select! {
            ended = &mut work, if result.is_none() => result = Some(ended),
            Some(due) = arrivals.recv(), if result.is_none() && !buyers.is_empty() => {
                running.push(order(buyers.swap_remove(rand::random_range(0..buyers.len())), due));
            }
            Some(ended) = running.next() => {
                let (buyer, is_placed, took) = ended?;
                buyers.push(buyer);
                seconds.push(took.as_secs_f64());
                failed += u32::from(!is_placed);
            }
            else => break,
        }
    }
    let seconds = Spread::of(seconds).context("the work ended before the first order")?;
    Ok((result.expect("the loop outlasts the work"), Orders { seconds, failed }))
}

async fn order(mut buyer: Buyer, due: Instant) -> anyhow::Result<(Buyer, bool, Duration)> {
    let placed = timeout(TIMEOUT, buyer.write()).await.context("an order got no response")?;
    Ok((buyer, placed.is_ok(), due.elapsed()))
}
