//! What the catalogue does without a command, and so when its leader must propose an entry although nobody writes.

use catalog_model::ItemNumber;

use crate::catalogue::Catalogue;

impl Catalogue {
    /// The number of holds that have not ended, and the milliseconds until the next one ends.
    pub fn next_end(&self) -> Option<(usize, u64)> {
        let holds = &self.selling.holds;
        holds.next_end().map(|ends_ms| (holds.live(), ends_ms.saturating_sub(self.selling.clock.now_ms)))
    }

    /// The milliseconds until the next place times out, or the next ended hold or place is forgotten.
    pub fn next_grace_end(&self) -> Option<u64> {
        let waiting = &self.selling.waiting;
        let places = [&waiting.timeouts, &waiting.ended].into_iter().filter_map(|by_time| by_time.first().copied());
        let (at_ms, _) = places.chain(self.selling.holds.next_to_forget()).min()?;
        Some(at_ms.saturating_sub(self.selling.clock.now_ms))
    }

    /// Whether the last entry may have left work to the next: opening entries of the journal, the pause after a restore, quantities
    /// to update, or steps of waiting lists.
    pub fn has_backlog(&self) -> bool {
        let waiting = &self.selling.waiting;
        self.selling.journal.opened_to.is_some()
            || self.selling.must_pause_sales
            || self.selling.shop.locations.iter().any(|location| location.updating.is_some())
            || !waiting.due.is_empty()
            || waiting.timeouts.first().is_some_and(|(at_ms, _)| *at_ms <= self.selling.clock.now_ms)
    }

    /// The items whose sale should have opened by `time_ms`, in milliseconds since the Unix epoch. Paused ones wait.
    pub fn due_to_open(&self, time_ms: u64) -> impl Iterator<Item = ItemNumber> {
        self.view.profiles.opening_by(time_ms)
    }

    /// Moves the store's time on before an entry whose leader reports that it led for `idle_ms` longer than the entry's own step
    /// can say. With live holds a working leader is never idle that long, so the report is ignored and ends none early.
    pub fn idle(&mut self, idle_ms: u32) {
        if self.selling.holds.live() == 0 {
            self.selling.clock.now_ms += u64::from(idle_ms);
        }
    }
}
