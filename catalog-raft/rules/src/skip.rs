//! Skipped time: how the test clock of a dev store moves the catalogue ahead.
//!
//! The rules distrust the dates of entries. They count at most a few seconds from one entry to the next, and give holds
//! some slack, so that a clock that jumps ends nothing early. A skip is a jump on purpose. So it counts in full, and its
//! entry needs no slack: a hold of 60 seconds has ended after a skip of 60 seconds.

use std::io;

use crate::{
    catalogue::Catalogue, entry_changes::EntryChanges, holds::set::SLACK_MS, ledger::Ledger, selling::Selling,
};

impl Catalogue {
    /// Moves the store's time on before an entry that has no commands, and whose date is later by `skipped_ms` too.
    pub fn skip(&mut self, skipped_ms: u64) {
        let clock = &mut self.selling.clock;
        clock.now_ms = clock.now_ms.saturating_add(skipped_ms);
        clock.time_ms = clock.time_ms.saturating_add(skipped_ms);
        let keys = &mut self.idempotency_keys;
        keys.age_ms = keys.age_ms.saturating_add(skipped_ms);
        keys.time_ms = keys.time_ms.saturating_add(skipped_ms);
        self.selling.is_skipping = true;
    }

    /// The longest skip from the date `time_ms` that passes over no deadline of a hold, a place or a sale. It is 0 while
    /// work is due, and `None` if nothing has a deadline.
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

    /// Ends the entry after a skip. Its old keys leave the dedup window too, which otherwise only more entries move.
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
    /// The store's time up to which deadlines with slack are due in this entry.
    pub fn due_ms(&self) -> u64 {
        self.clock.now_ms + if self.is_skipping { SLACK_MS } else { 0 }
    }
}
