//! The counters of a replica, shared by all its parts. `metrics_page.rs` publishes them.

mod stages;
mod waiting;

use catalog_model::protocol::Refusal;
use catalog_rules::HeldShare;
use server_kit::metrics::{Counter, Gauge, Histogram};
use tokio::sync::watch;

pub use stages::{Micros, Point, Stages};
pub use waiting::WaitingMetrics;

const REASONS: [&str; 5] = ["not-leader", "overloaded", "unavailable", "outcome-unknown", "invalid"];

/// Counters since the start, and current numbers.
#[derive(Debug)]
pub struct Metrics {
    /// Where the time of an entry goes.
    pub stages: Stages,
    /// Commands in each entry that this replica proposed.
    pub commands: Histogram,
    /// Connections that follow the changes.
    pub watchers: Gauge,
    /// Connections of servers, for any purpose.
    pub peers: Gauge,
    pub clients: Gauge,
    /// Holds that ended because their time was over.
    pub ended_holds: Counter,
    /// How much of the stock was held when that was last measured.
    pub held: watch::Sender<HeldShare>,
    /// What became of places in waiting lists.
    pub waiting: WaitingMetrics,
    /// Requests to the receivers of webhooks.
    pub webhooks: webhooks::Counters,
    /// Requests of servers that were refused.
    refusals: [Counter; REASONS.len()],
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            stages: Stages::default(),
            commands: Histogram::sizes(),
            watchers: Gauge::default(),
            peers: Gauge::default(),
            clients: Gauge::default(),
            ended_holds: Counter::default(),
            held: watch::Sender::default(),
            waiting: WaitingMetrics::default(),
            webhooks: webhooks::Counters::default(),
            refusals: Default::default(),
        }
    }
}

impl Metrics {
    /// Counts a request of a server that was refused.
    pub fn refused(&self, refusal: &Refusal) {
        let which = match refusal {
            Refusal::NotLeader { .. } => 0,
            Refusal::Overloaded => 1,
            Refusal::Unavailable(_) => 2,
            Refusal::Unknown => 3,
            Refusal::Invalid(_) => 4,
        };
        self.refusals[which].inc();
    }

    /// How many requests of servers were refused, by reason.
    pub fn refusals(&self) -> impl Iterator<Item = (&'static str, u64)> {
        REASONS.into_iter().zip(self.refusals.iter().map(Counter::get))
    }
}
