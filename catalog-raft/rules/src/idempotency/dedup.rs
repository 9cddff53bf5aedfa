//! The deduplication window: recently executed commands with their outcomes, so that a duplicate gets the same answer.
//!
//! # Why a command never executes twice
//!
//! A command carries the revision at which it was created, `issued_at`. `apply` executes it only if its id is not in
//! the window and `horizon ≤ issued_at ≤ index`. So every record has `issued_at ≤ revision`. A record is dropped only
//! when the horizon has passed its revision, and the horizon never moves back. From then on `issued_at ≤ revision <
//! horizon`, so every duplicate of the command is expired, however late it arrives.
//!
//! Only a *new* command with an old id and a newer `issued_at` gets past this check, which happens when a client sends
//! its own key again. For such commands `apply` also reads the ledger, which keeps placed orders permanently and all
//! other outcomes for a day ([`super::keys`]).
//!
//! A front end sees only committed revisions, so `issued_at < index` holds for every command that it creates: if a
//! stale leader appends an entry at or below a committed index, that entry is never committed.

mod positions;

use std::{collections::VecDeque, hash::BuildHasher};

use catalog_model::{CommandId, Revision, Version};
use foldhash::fast::RandomState;

use self::positions::Positions;
use crate::{limits::Limits, rows::DedupRecord};

#[derive(Debug)]
pub(crate) struct Window {
    limits: Limits,
    horizon: Revision,
    // The records, ordered by version, so that the oldest are dropped from the front.
    records: VecDeque<(Version, DedupRecord)>,
    // The number of records dropped so far, modulo 2^32. The window always holds far fewer than 2^32 records.
    forgotten: u32,
    // The hash of each stored row of records, oldest first. A row's hash is subtracted from the state hash when the row
    // is deleted.
    rows: VecDeque<(Revision, u128)>,
    // Maps each command id to its record's position, counted from the first record ever added. The table does not store
    // the ids: each lookup is a random memory access, so the table must be small. Never iterate over it, because its
    // order differs between replicas. The hasher is seeded, because clients choose ids.
    positions: Positions,
    hasher: RandomState,
}

impl Window {
    pub fn new(limits: Limits) -> Self {
        // Reserve more than the limit, because a log entry's records are added before old records are dropped. Growing
        // in the middle of a burst would cause a pause.
        let capacity = limits.records * 9 / 8;
        let positions = Positions::new(capacity);
        let records = VecDeque::with_capacity(capacity);
        let hasher = RandomState::default();
        Self { limits, horizon: 0, records, forgotten: 0, rows: VecDeque::new(), positions, hasher }
    }

    /// The oldest revision that the window covers. Commands executed below it have no record, and commands issued below
    /// it are expired.
    pub fn horizon(&self) -> Revision {
        self.horizon
    }

    pub fn len(&self) -> usize {
        self.records.len()
    }

    pub fn get(&self, id: CommandId) -> Option<&(Version, DedupRecord)> {
        let record = |position: u32| &self.records[index(position, self.forgotten)];
        self.positions.find(self.hasher.hash_one(id), |position| record(position).1.id == id).map(record)
    }

    /// Loads into the CPU cache the hash table slots of the records that adding `more` records will evict. Otherwise
    /// evicting them one by one would wait for each cache miss. Only the reads matter; the returned count keeps them
    /// from being optimised away.
    pub fn prefetch(&self, more: usize) -> usize {
        let due = (self.records.len() + more).saturating_sub(self.limits.records);
        let ids = self.records.iter().take(due).map(|(_, record)| record.id);
        let positions = ids.zip(0..).map(|(id, n)| (id, self.forgotten.wrapping_add(n)));
        let is_found = |(id, at): &(CommandId, u32)| {
            self.positions.find(self.hasher.hash_one(*id), |position| position == *at).is_some()
        };
        positions.filter(is_found).count()
    }

    /// Adds a command's record. `version` must be above that of all other records. Returns false if the id already has
    /// a record.
    pub fn remember(&mut self, version: Version, record: DedupRecord) -> bool {
        if self.get(record.id).is_some() {
            return false;
        }
        let count = u32::try_from(self.records.len()).expect("fewer than 2^32 records are kept");
        self.positions.insert(self.hasher.hash_one(record.id), self.forgotten.wrapping_add(count));
        self.records.push_back((version, record));
        true
    }

    /// Records that the deduplication records of `revision` are stored in a row with this hash.
    pub fn stored(&mut self, revision: Revision, hash: u128) {
        debug_assert!(
            self.rows.back().is_none_or(|(last, _)| *last < revision),
            "an entry has at most one row, and entries come in order"
        );
        self.rows.push_back((revision, hash));
    }

    /// The revision of the newest stored row.
    pub fn newest_row(&self) -> Option<Revision> {
        self.rows.back().map(|(revision, _)| *revision)
    }

    pub fn restore_horizon(&mut self, horizon: Revision) {
        self.horizon = horizon;
    }

    /// Raises the horizon, so that the next [`Window::forget`] drops all records below `horizon`.
    pub fn raise_horizon(&mut self, horizon: Revision) {
        self.horizon = self.horizon.max(horizon);
    }

    /// The version of the newest record.
    pub fn newest(&self) -> Option<Version> {
        self.records.back().map(|(version, _)| *version)
    }

    /// The version of the oldest record.
    pub fn oldest(&self) -> Option<Version> {
        self.records.front().map(|(version, _)| *version)
    }

    /// Advances the horizon at the end of the log entry `index`, and drops the records below the horizon. Returns the
    /// revision and hash of each stored row to delete, oldest first.
    pub fn forget(&mut self, index: Revision) -> impl Iterator<Item = (Revision, u128)> {
        self.horizon = self.horizon.max(index.saturating_sub(self.limits.revisions));
        while let Some(oldest) = self.oldest() {
            if oldest.revision >= self.horizon {
                if self.records.len() <= self.limits.records || oldest.revision == index {
                    break;
                }
                self.horizon = oldest.revision + 1;
            }
            let (_, record) = self.records.pop_front().expect("the oldest record was just seen");
            self.positions.remove(self.hasher.hash_one(record.id), self.forgotten);
            self.forgotten = self.forgotten.wrapping_add(1);
        }
        let passed = self.rows.partition_point(|(revision, _)| *revision < self.horizon);
        self.rows.drain(..passed)
    }
}

/// Converts a position, which counts from the first record ever added, to an index into `Window::records`.
fn index(position: u32, forgotten: u32) -> usize {
    position.wrapping_sub(forgotten) as usize
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::Remembered;

    #[test]
    fn ids_are_found_where_the_count_of_records_wraps_around() {
        let mut window = Window::new(Limits { revisions: 1000, records: 3, ..Limits::default() });
        window.forgotten = u32::MAX - 5;
        for revision in 1..20_u64 {
            let id = |revision: u64| CommandId(u128::from(revision));
            let record = |revision| DedupRecord { id: id(revision), fingerprint: 0, outcome: Remembered::Placed };
            assert!(window.remember(Version { revision, n: 0 }, record(revision)));
            assert!(!window.remember(Version { revision, n: 1 }, record(revision)));
            assert_eq!(window.forget(revision).count(), 0);
            for known in 1..=revision {
                let found = window.get(id(known)).map(|(version, _)| version.revision);
                assert_eq!(found, (known + 3 > revision).then_some(known), "{known} after {revision}");
            }
        }
    }
}
