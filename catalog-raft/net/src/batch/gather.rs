//! Keeps a pool of clients in one batch.
//!
//! Clients that send again after each response fall into groups, and each batch is then a fraction of what it could be, at the same
//! cost. So when the last batch has returned, the next waits for the clients that have just received their results, as group commit
//! does in databases (PostgreSQL's `commit_delay`, MySQL's `binlog_group_commit_sync_delay`). It waits up to twice as long as that
//! batch took: on a busy machine, a third of the clients need more than once that time.
//!
//! Shoppers who arrive at random also fill a batch that waits, but gain nothing. They differ in that more of them arrive
//! while that batch is in flight. Such a wait was in vain, and makes waits rare.

use std::time::Duration;

/// The longest wait for clients to return.
const MAX_WAIT: Duration = Duration::from_millis(10);
/// How many rounds skip the wait after one in vain: at least, and at most.
const SKIPS: (u32, u32) = (2, 1024);
/// Fewer clients are not worth a wait.
const MIN_POOL: usize = 8;
/// So many rounds in a row must have had a pool before one waits. A burst after a stall is none.
const CROWDED_ROUNDS: u32 = 8;

/// Whether waiting has been worthwhile. A round lasts for as long as any batch is in flight.
#[derive(Debug)]
pub(super) struct Gather {
    /// The weight of the round's first batch.
    first: Option<usize>,
    /// The greatest weight that was queued and in flight at once in this round.
    clients: usize,
    /// The weight that the first batch waited for, if it did.
    wanted: Option<usize>,
    crowded: u32,
    /// How many rounds still skip the wait, and how many will after the next wait in vain.
    skips: u32,
    next_skips: u32,
}

impl Gather {
    pub fn new() -> Self {
        Self { first: None, clients: 0, wanted: None, crowded: 0, skips: 0, next_skips: SKIPS.0 }
    }

    /// Records a batch that returns, and the weight that is queued or in flight, including its own.
    pub fn returned(&mut self, weight: usize, clients: usize) {
        self.first.get_or_insert(weight);
        self.clients = self.clients.max(clients);
    }

    /// Ends a round whose last batch `took` so long. Returns the weight that the next one waits for, and for how long.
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
