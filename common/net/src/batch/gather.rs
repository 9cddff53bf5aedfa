//! Delays a batch briefly so that a small pool of closed-loop clients stays in one batch.
//!
//! Clients that send a new request after each response tend to split into groups. Each batch is then a fraction of its
//! possible size, at the same cost. So when the last batch in flight completes, the next batch waits for the clients
//! that have just received their results, as group commit does in databases (PostgreSQL's `commit_delay`, MySQL's
//! `binlog_group_commit_sync_delay`). It waits up to twice as long as the completed batch took, because on a busy
//! machine a third of the clients need longer than that batch did.
//!
//! Shoppers who arrive at random also fill a delayed batch, but gain nothing from the delay. They are recognized by
//! more requests arriving while that batch is in flight. Such a delay counts as useless, and makes later delays rarer.

use std::time::Duration;

/// The maximum time that a batch waits for clients to send their next requests.
const MAX_WAIT: Duration = Duration::from_millis(10);
/// The minimum and maximum number of rounds without a batching delay after a delay that proved useless.
const SKIPS: (u32, u32) = (2, 1024);
/// The minimum number of concurrent clients for which delaying a batch is worthwhile.
const MIN_POOL: usize = 8;
/// Batches are delayed only after this many consecutive rounds with at least [`MIN_POOL`] clients, so that a single
/// burst after a stall does not trigger delays.
const CROWDED_ROUNDS: u32 = 8;

/// Tracks whether delaying batches to collect more clients has been worthwhile. It works in rounds: a round lasts for
/// as long as any batch is in flight.
#[derive(Debug)]
pub(super) struct Gather {
    /// The weight of the first batch that completed in the current round.
    first: Option<usize>,
    /// The greatest weight that was queued or in flight at one time in the current round. It estimates the number of
    /// concurrent clients.
    clients: usize,
    /// The weight that the round's first batch was delayed to collect; `None` if that batch was not delayed.
    wanted: Option<usize>,
    crowded: u32,
    /// `skips` is the number of rounds that still go without a batching delay. `next_skips` is the value that `skips`
    /// gets after the next useless delay.
    skips: u32,
    next_skips: u32,
}

impl Gather {
    pub fn new() -> Self {
        Self { first: None, clients: 0, wanted: None, crowded: 0, skips: 0, next_skips: SKIPS.0 }
    }

    /// Records a completed batch of `weight`. `clients` is the total weight that is queued or in flight, including that
    /// batch.
    pub fn returned(&mut self, weight: usize, clients: usize) {
        self.first.get_or_insert(weight);
        self.clients = self.clients.max(clients);
    }

    /// Ends a round whose last batch took the time `took`. Returns the weight that the next batch should wait for and
    /// the maximum delay, or `None` for no delay.
    pub fn end_round(&mut self, took: Duration) -> Option<(usize, Duration)> {
        let first = self.first.take()?;
        let clients = std::mem::take(&mut self.clients);
        if let Some(wanted) = self.wanted {
            let is_pool = first * 4 >= wanted * 3 && (clients - first) * 4 < first;
            if is_pool {
                self.next_skips = (self.next_skips / 2).max(SKIPS.0);
            } else {
                self.skips = self.next_skips;
                self.next_skips = (self.next_skips * 4).min(SKIPS.1);
            }
        }
        self.crowded = if clients >= MIN_POOL { self.crowded.saturating_add(1) } else { 0 };
        self.wanted = (self.skips == 0 && self.crowded >= CROWDED_ROUNDS).then_some(clients);
        self.skips = self.skips.saturating_sub(1);
        Some((self.wanted?, (took * 2).min(MAX_WAIT)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_are_bounded_and_those_in_vain_become_rare() {
        let mut gather = Gather::new();
        let mut round = |weight, took_ms| {
            gather.returned(weight, 10);
            gather.end_round(Duration::from_millis(took_ms))
        };
        let waits: Vec<_> = (0..3_000).filter(|_| round(5, 3).is_some()).collect();
        assert_eq!(waits, [7, 10, 19, 52, 181, 694, 1_719, 2_744]);
        while round(10, 3).is_none() {}
        assert!((0..100).all(|_| round(10, 3) == Some((10, Duration::from_millis(6)))), "all travel together");
        assert_eq!(round(10, 1_000), Some((10, MAX_WAIT)));
    }
}
