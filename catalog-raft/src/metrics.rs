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

/// A replica's counters since startup, and its gauges.
#[derive(Debug)]
pub struct Metrics {
    /// How long log entries spend in each stage.
    pub stages: Stages,
    /// The number of commands in each entry that this replica proposed.
    pub commands: Histogram,
    /// The number of open watch connections.
    pub watchers: Gauge,
    /// The number of open connections from other servers, for any purpose.
    pub peers: Gauge,
    pub clients: Gauge,
    /// The number of holds that have expired.
    pub ended_holds: Counter,
    /// How much of the stock was held when that was last measured.
    pub held: watch::Sender<HeldShare>,
    /// Counters of waiting-list entries, by what happened to them.
    pub waiting: WaitingMetrics,
    /// Requests to the receivers of webhooks.
    pub webhooks: webhooks::Counters,
    /// The number of refused requests from other servers, by reason.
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
    /// Counts a refused request from another server.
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

    /// The number of refused requests from other servers, by reason.
    pub fn refusals(&self) -> impl Iterator<Item = (&'static str, u64)> {
        REASONS.into_iter().zip(self.refusals.iter().map(Counter::get))
    }
}
