//! Measures periodically how much of the stock is held, for `/metrics`. A measurement may read all items, which is too
//! slow to do in each request.

use std::time::Duration;

use catalog_rules::HeldShare;
use tokio::time::{Instant, sleep};

use super::reads::Reads;

/// The pause after a measurement is this many times its duration, but between `MIN_REST` and `MAX_REST`.
const REST_FACTOR: u32 = 500;
const MIN_REST: Duration = Duration::from_secs(2);
const MAX_REST: Duration = Duration::from_secs(60);

/// Keeps the metric of held stock up to date. Never returns.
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
