//! The catalogue's time-driven work. The leader uses it to decide when to propose a log entry although no client
//! writes.

use catalog_model::ItemNumber;

use crate::catalogue::Catalogue;

impl Catalogue {
    /// The number of live holds, and the milliseconds until the next of them ends. `None` if there is no live hold.
    pub fn next_end(&self) -> Option<(usize, u64)> {
        let holds = &self.selling.holds;
        holds.next_end().map(|ends_ms| (holds.live(), ends_ms.saturating_sub(self.selling.clock.now_ms)))
    }

    /// The milliseconds until the next waiting-list entry times out, or the next ended hold or waiting-list entry is
    /// deleted.
    pub fn next_grace_end(&self) -> Option<u64> {
        let waiting = &self.selling.waiting;
        let places = [&waiting.timeouts, &waiting.ended].into_iter().filter_map(|by_time| by_time.first().copied());
        let places = places.filter(|_| !self.selling.is_closed);
        let (at_ms, _) = places.chain(self.selling.holds.next_to_forget()).min()?;
        Some(at_ms.saturating_sub(self.selling.clock.now_ms))
    }

    /// Whether background work may be left for the next log entry: opening balances for the journal, the pause after a
    /// restore, quantity updates, or waiting-list steps.
    pub fn has_backlog(&self) -> bool {
        let waiting = &self.selling.waiting;
        let is_timed_out = waiting.timeouts.first().is_some_and(|(at_ms, _)| *at_ms <= self.selling.clock.now_ms);
        self.selling.journal.opened_to.is_some()
            || self.selling.is_just_restored
            || self.selling.shop.locations.iter().any(|location| location.updating.is_some())
            || (!self.selling.is_closed && (!waiting.due.is_empty() || is_timed_out))
    }

    /// The items whose sale should have opened by `time_ms`, in milliseconds since the Unix epoch. Paused items are
    /// excluded, and a closed store opens no sale.
    pub fn due_to_open(&self, time_ms: u64) -> impl Iterator<Item = ItemNumber> {
        self.view.profiles.opening_by(time_ms).take_while(|_| !self.selling.is_closed)
    }

    /// Advances the store's clock by `idle_ms` before a log entry is applied. The leader reports this idle time when it
    /// exceeds the most that one entry can advance the clock. The report is ignored while there are live holds: a
    /// working leader is never idle that long then, and no hold may end early.
    pub fn idle(&mut self, idle_ms: u32) {
        if self.selling.holds.live() == 0 {
            self.selling.clock.now_ms += u64::from(idle_ms);
        }
    }
}
