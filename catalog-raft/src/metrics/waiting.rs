//! Counters of waiting lists.

use catalog_rules::WaitingCounts;
use server_kit::metrics::{Counter, Exposition};

const CAUSES: [&str; 4] = ["sold-out", "timed-out", "withdrawn", "left"];

/// Counts waiting-list entries by what happened to them, and sale openings, since this replica started.
#[derive(Debug, Default)]
pub struct WaitingMetrics {
    joined: Counter,
    promoted: Counter,
    ended: [Counter; CAUSES.len()],
    openings: Counter,
}

impl WaitingMetrics {
    /// Adds the counts from one applied log entry.
    pub fn add(&self, counts: WaitingCounts) {
        let WaitingCounts { joined, served, sold_out, timed_out, withdrawn, left, openings } = counts;
        self.joined.inc_by(joined);
        self.promoted.inc_by(served);
        self.openings.inc_by(openings);
        for (counter, count) in self.ended.iter().zip([sold_out, timed_out, withdrawn, left]) {
            counter.inc_by(count);
        }
    }

    /// Adds the counters to `/metrics`.
    pub fn publish(&self, page: &mut Exposition<'_>) {
        page.counter("catalog_places_joined_total", "Entries added to waiting lists.", self.joined.get());
        page.counter("catalog_places_promoted_total", "Waiting-list entries that became holds.", self.promoted.get());
        let ended = CAUSES.into_iter().zip(self.ended.iter().map(Counter::get));
        let help = "Waiting-list entries that got no units, by cause.";
        page.counters("catalog_places_ended_total", help, "cause", ended);
        page.counter("catalog_sale_openings_total", "Sales that opened, on time or by hand.", self.openings.get());
    }
}
