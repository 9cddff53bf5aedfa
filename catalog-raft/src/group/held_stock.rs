//! Measures how much of the stock is held, for `/metrics`. That may read all items, so a request does not do it.

use std::time::Duration;

use catalog_rules::HeldShare;
use tokio::time::{Instant, sleep};

use super::reads::Reads;

/// After a measurement the replica rests this many times as long as it took, within the two bounds.
const REST_FACTOR: u32 = 500;
const MIN_REST: Duration = Duration::from_secs(2);
const MAX_REST: Duration = Duration::from_secs(60);

/// Never returns.
pub async fn run(reads: Reads) {
    loop {
        let began = Instant::now();
        if let Ok(stock) = reads.state().held_stock() {
            let share = match stock {
                Some(stock) => reads.bulk().resume(move || stock.measure()).await,
                None => HeldShare::default(),
            };
            reads.metrics().held.send_replace(share);
        }
        sleep((began.elapsed() * REST_FACTOR).clamp(MIN_REST, MAX_REST)).await;
    }
}
