//! Logs sales in delayed batches, because waking the logging thread for each sale would delay its response.

use std::{
    fmt::Write,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::{MAX_TITLE, Order};
use catalog_net::next_tick;
use server_kit::server::LOG_MESSAGE_BYTES;
use tokio::{sync::Notify, task::yield_now};

const LOG_EVERY: Duration = Duration::from_millis(250);
/// Once this many orders are unlogged, they are logged without waiting for the timer. Batches are kept small because
/// formatting them delays other orders.
const ENOUGH: usize = 128;
/// With this many unlogged orders, the logging task has fallen behind, and the caller that adds more logs them itself.
const MAX_UNLOGGED: usize = 16_384;

#[derive(Debug, Default)]
pub(crate) struct SalesLog {
    unlogged: Mutex<Vec<Arc<Order>>>,
    has_enough: Notify,
}

impl SalesLog {
    pub(crate) fn add(&self, orders: impl Iterator<Item = Arc<Order>>) {
        let mut unlogged = self.unlogged();
        unlogged.extend(orders);
        if unlogged.len() >= MAX_UNLOGGED {
            drop(unlogged);
            self.flush();
        } else if unlogged.len() >= ENOUGH {
            self.has_enough.notify_one();
        }
    }

    /// Logs the collected sales periodically, or sooner if there are many. Never returns.
    pub(crate) async fn run(self: Arc<Self>) {
        loop {
            tokio::select! {
                () = next_tick(LOG_EVERY) => {}
                // Yield first, so that pending responses are sent before the sales are logged.
                () = self.has_enough.notified() => yield_now().await,
            }
            self.flush();
        }
    }

    pub(crate) fn flush(&self) {
        let orders = std::mem::take(&mut *self.unlogged());
        log(&orders);
    }

    fn unlogged(&self) -> MutexGuard<'_, Vec<Arc<Order>>> {
        self.unlogged.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Logs one line for each sold order line. Many lines share one log message, because a message costs far more than a
/// line.
fn log(orders: &[Arc<Order>]) {
    if !tracing::enabled!(tracing::Level::INFO) {
        return;
    }
    let mut lines = String::with_capacity(LOG_MESSAGE_BYTES + MAX_TITLE);
    for (order, line) in orders.iter().flat_map(|order| order.lines.iter().map(move |line| (order, line))) {
        if lines.len() >= LOG_MESSAGE_BYTES {
            tracing::info!(%lines);
            lines.clear();
        }
        // Replace line breaks in the title, because the text after a line break would look like another sale.
        let title = if line.title.contains('\n') { line.title.replace('\n', " ").into() } else { line.title.clone() };
        let _endless = writeln!(lines, "Bought book {title} request={} quantity={}", order.id, line.quantity);
    }
    if !lines.is_empty() {
        tracing::info!(%lines);
    }
}
