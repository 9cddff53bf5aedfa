//! Time skips: how the test clock of a dev store moves the catalogue ahead.
//!
//! The rules do not trust the timestamps of log entries. They count at most a few seconds from one entry to the next,
//! and give holds some slack, so that a clock jump ends nothing early. A skip is a deliberate jump, so it counts in
//! full and its entry ignores the slack: a hold of 60 seconds has ended after a skip of 60 seconds.

use std::io;

use crate::{
    catalogue::Catalogue, entry_changes::EntryChanges, holds::set::SLACK_MS, ledger::Ledger, selling::Selling,
};

impl Catalogue {
    /// Advances the store's clock by `skipped_ms`. The next log entry must have no commands, and its timestamp must
    /// include the skip.
    pub fn skip(&mut self, skipped_ms: u64) {
        let clock = &mut self.selling.clock;
        clock.now_ms = clock.now_ms.saturating_add(skipped_ms);
        clock.time_ms = clock.time_ms.saturating_add(skipped_ms);
        let keys = &mut self.idempotency_keys;
        keys.age_ms = keys.age_ms.saturating_add(skipped_ms);
        keys.time_ms = keys.time_ms.saturating_add(skipped_ms);
        self.selling.is_skipping = true;
    }

    /// The longest skip from `time_ms` that passes no deadline of a hold, a waiting-list entry or a sale's opening. 0
    /// while background work is due, and `None` if nothing has a deadline.
    pub fn longest_skip(&self, time_ms: u64) -> Option<u64> {
        if self.has_backlog() {
            return Some(0);
        }
        let Selling { clock, holds, waiting, .. } = &self.selling;
        let places = [&waiting.timeouts, &waiting.ended].into_iter().filter_map(|by_time| by_time.first());
        let with_slack = places.map(|(at_ms, _)| *at_ms).chain(holds.next_end());
        let grace_end = holds.next_to_forget().map(|(at_ms, _)| at_ms);
        let deadlines = with_slack.map(|at_ms| at_ms.saturating_sub(SLACK_MS)).chain(grace_end);
        let opening = self.view.profiles.next_opening().map(|at_ms| at_ms.saturating_sub(time_ms));
        deadlines.map(|at_ms| at_ms.saturating_sub(clock.now_ms)).chain(opening).min()
    }

    /// Finishes the log entry after a skip. Deletes the expired idempotency records, and also drops them from the
    /// deduplication window, which otherwise advances only with further entries.
    pub(super) fn end_skip(&mut self, changes: &mut EntryChanges, ledger: &dyn Ledger) -> io::Result<()> {
        self.selling.is_skipping = false;
        let hash = &mut self.hashes.idempotency_keys;
        if let Some(revision) = self.idempotency_keys.forget_all_old(changes, hash, &self.limits, ledger)? {
            self.window.raise_horizon(revision + 1);
        }
        Ok(())
    }
}

impl Selling {
    /// The store's time up to which deadlines count as due in this log entry. After a skip, this cancels the deadlines'
    /// slack.
    pub fn due_ms(&self) -> u64 {
        self.clock.now_ms + if self.is_skipping { SLACK_MS } else { 0 }
    }
}
