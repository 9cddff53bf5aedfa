//! Stores for a day the outcomes of commands that have a client-chosen idempotency key and placed no order.
//!
//! The records are only on disk. Memory holds their count and the revision of the oldest ([`IdempotencyKeys`]). Placed
//! orders need no record here, because the ledger keeps them permanently. The deduplication window
//! ([`crate::idempotency::dedup`]) covers all other commands for some seconds.
//!
//! # Measuring a day without a clock
//!
//! `apply` reads no clock, and the leaders' timestamps in the log entries may jump. Expiry therefore uses the store's
//! age. From one entry to the next, the age grows by the difference of their timestamps, by nothing if time went back,
//! and by at most [`LONGEST_STEP_MS`]. So a clock that is a day ahead does not make keys expire. A store with few
//! writes ages more slowly, and so keeps keys for longer than a day, never for less.

use std::io;

use catalog_model::{CommandId, Revision, Version};

use crate::{
    entry_changes::EntryChanges,
    ledger::Ledger,
    limits::Limits,
    rows::{self, DedupRecord, IdempotencyKeyRecords, IdempotencyKeys, Remembered, Table},
};

/// The maximum increase of the store's age from one log entry to the next, in milliseconds.
const LONGEST_STEP_MS: u64 = 60_000;

/// The maximum number of expired rows that one log entry deletes. An entry adds at most one row, so any backlog
/// shrinks.
const DUE_ROWS: usize = 2;

/// The first answer to a command: its version, the fingerprint of the command's body, and the outcome.
pub(crate) type FirstAnswer = (Version, u64, Remembered);

impl IdempotencyKeys {
    /// The first answer to the command with this id, if it is among the idempotency records that are stored for a day.
    pub(crate) fn first_answer(&self, id: CommandId, ledger: &dyn Ledger) -> io::Result<Option<FirstAnswer>> {
        if self.keys == 0 {
            return Ok(None);
        }
        let Some((revision, value)) = ledger.idempotency_keys(id)? else { return Ok(None) };
        let mut records = rows::read_idempotency_keys(&value)?.records.into_iter();
        let Some((n, DedupRecord { fingerprint, outcome, .. })) = records.find(|(_, record)| record.id == id) else {
            return Err(rows::invalid(format!("revision {revision} lacks the idempotency record of command {id}")));
        };
        Ok(Some((Version { revision, n }, fingerprint, outcome)))
    }

    /// Finishes a log entry that has commands: deletes the expired rows of idempotency records, and adds this entry's
    /// row. `hash` is the table's hash, which is updated. `horizon` is the start of the deduplication window.
    pub(crate) fn end_entry(
        &mut self,
        changes: &mut EntryChanges,
        hash: &mut u128,
        limits: &Limits,
        horizon: Revision,
        ledger: &dyn Ledger,
    ) -> io::Result<()> {
        self.grow_older(changes.time_ms);
        let mut deleted = 0;
        while let Some(revision) = self.due(changes.idempotency_keys.len() as u64, deleted < DUE_ROWS, limits)
            // Keep rows that are inside the deduplication window, because a restart refills the window from this table
            // too.
            && revision < horizon
        {
            self.forget(revision, changes, hash, ledger)?;
            deleted += 1;
        }
        if changes.idempotency_keys.is_empty() {
            return Ok(());
        }
        let revision = changes.version.revision;
        let row = IdempotencyKeyRecords { age_ms: self.age_ms, records: std::mem::take(&mut changes.idempotency_keys) };
        let write = rows::put_idempotency_keys(revision, &row);
        *hash = hash.wrapping_add(write.hash());
        changes.rows.push(write);
        changes.rows.extend(row.records.iter().map(|(_, record)| rows::put_idempotency_key_id(record.id, revision)));
        self.keys += row.records.len() as u64;
        self.oldest.get_or_insert((revision, self.age_ms));
        Ok(())
    }

    /// Deletes all rows of idempotency records that are at least a day old. Returns the revision of the newest deleted
    /// row.
    pub(crate) fn forget_all_old(
        &mut self,
        changes: &mut EntryChanges,
        hash: &mut u128,
        limits: &Limits,
        ledger: &dyn Ledger,
    ) -> io::Result<Option<Revision>> {
        self.grow_older(changes.time_ms);
        let mut newest = None;
        while let Some(revision) = self.due(0, true, limits) {
            self.forget(revision, changes, hash, ledger)?;
            newest = Some(revision);
        }
        Ok(newest)
    }

    fn grow_older(&mut self, time_ms: u64) {
        let passed = time_ms.saturating_sub(self.time_ms).min(LONGEST_STEP_MS);
        self.age_ms = self.age_ms.saturating_add(passed);
        self.time_ms = time_ms;
    }

    /// The revision of the oldest row, if that row must be deleted: to make room for `more` records or, if `for_age`,
    /// because it has expired.
    fn due(&self, more: u64, for_age: bool, limits: &Limits) -> Option<Revision> {
        let (revision, _) = self.oldest?;
        let is_old = for_age && self.reach_ms() >= limits.lasts_ms;
        let is_full = self.keys + more > limits.idempotency_key_count;
        (is_old || is_full).then_some(revision)
    }

    fn forget(
        &mut self,
        revision: Revision,
        changes: &mut EntryChanges,
        hash: &mut u128,
        ledger: &dyn Ledger,
    ) -> io::Result<()> {
        let lost = || rows::invalid(format!("the idempotency records of revision {revision} are missing or wrong"));
        let (found, value) = ledger.idempotency_keys_from(revision)?.ok_or_else(lost)?;
        let records = rows::read_idempotency_keys(&value)?.records;
        let left = if found == revision { self.keys.checked_sub(records.len() as u64) } else { None };
        self.keys = left.ok_or_else(lost)?;
        *hash = hash.wrapping_sub(rows::row_hash(Table::IdempotencyKeys, &rows::revision_key(revision), &value));
        changes.rows.push(rows::delete_idempotency_keys(revision));
        changes.rows.extend(records.iter().map(|(_, record)| rows::delete_idempotency_key_id(record.id)));
        self.oldest = match ledger.idempotency_keys_from(revision + 1)? {
            Some((next, value)) => Some((next, rows::read_idempotency_keys(&value)?.age_ms)),
            None => None,
        };
        Ok(())
    }
}
