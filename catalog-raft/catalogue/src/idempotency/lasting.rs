//! Outcomes that are remembered for a day: those of commands with client-chosen keys that placed no order.
//!
//! The records are only on disk. Memory has their number and where the oldest is ([`Lasting`]). Placed orders need no record
//! here, because the ledger has them for ever, and the dedup window ([`crate::idempotency::dedup`]) remembers all other commands for some
//! seconds.
//!
//! # A day without a clock
//!
//! `apply` reads no clock, and the leaders' clocks, whose times are in the entries, may jump. What counts is the store's age.
//! From one entry to the next it grows by the difference of their times, by nothing if time went back, and by at most
//! [`LONGEST_STEP_MS`]. So a clock that is a day ahead does not make the store forget keys. A store with few writes ages more
//! slowly, and so remembers keys for longer than a day, never for less.

use std::io;

use catalog_model::{CommandId, Revision, Version};

use crate::{
    draft::Draft,
    ledger::Ledger,
    limits::Limits,
    rows::{self, DedupRecord, Lasting, LastingRecords, Remembered, Table},
};

/// The most that the store ages from one entry to the next, in milliseconds.
const LONGEST_STEP_MS: u64 = 60_000;

/// The most rows that one entry deletes for their age. An entry adds at most one row, so the number of old rows falls.
const DUE_ROWS: usize = 2;

/// The first answer to a command: its version, the fingerprint of the command's body, and the outcome.
pub(crate) type FirstAnswer = (Version, u64, Remembered);

impl Lasting {
    /// The first answer to the command with this id, if it is remembered for a day.
    pub(crate) fn first_answer(&self, id: CommandId, ledger: &dyn Ledger) -> io::Result<Option<FirstAnswer>> {
        if self.keys == 0 {
            return Ok(None);
        }
        let Some((revision, value)) = ledger.lasting(id)? else { return Ok(None) };
        let mut records = rows::read_lasting(&value)?.records.into_iter();
        let Some((n, DedupRecord { fingerprint, outcome, .. })) = records.find(|(_, record)| record.id == id) else {
            return Err(rows::invalid(format!("the row of revision {revision} lacks the outcome of command {id}")));
        };
        Ok(Some((Version { revision, n }, fingerprint, outcome)))
    }

    /// Ends an entry that has commands: deletes rows that are due and adds that of this entry. `hash` is the hash of the
    /// table, and `horizon` that of the dedup window.
    pub(crate) fn end_entry(
        &mut self,
        draft: &mut Draft,
        hash: &mut u128,
        limits: &Limits,
        horizon: Revision,
        ledger: &dyn Ledger,
    ) -> io::Result<()> {
        self.grow_older(draft.time_ms);
        let mut deleted = 0;
        while let Some(revision) = self.due(draft.lasting.len() as u64, deleted < DUE_ROWS, limits)
            // A restart fills the window from this table too, so rows within the window stay.
            && revision < horizon
        {
            self.forget(revision, draft, hash, ledger)?;
            deleted += 1;
        }
        if draft.lasting.is_empty() {
            return Ok(());
        }
        let revision = draft.version.revision;
        let row = LastingRecords { age_ms: self.age_ms, records: std::mem::take(&mut draft.lasting) };
        let write = rows::put_lasting(revision, &row);
        *hash = hash.wrapping_add(write.hash());
        draft.rows.push(write);
        draft.rows.extend(row.records.iter().map(|(_, record)| rows::put_lasting_id(record.id, revision)));
        self.keys += row.records.len() as u64;
        self.oldest.get_or_insert((revision, self.age_ms));
        Ok(())
    }

    fn grow_older(&mut self, time_ms: u64) {
        let passed = time_ms.saturating_sub(self.time_ms).min(LONGEST_STEP_MS);
        (self.age_ms, self.time_ms) = (self.age_ms.saturating_add(passed), time_ms);
    }

    /// The revision of the oldest row, if it must go to make room for `more` records, or, with `for_age`, because it is old.
    fn due(&self, more: u64, for_age: bool, limits: &Limits) -> Option<Revision> {
        let (revision, _) = self.oldest?;
        let is_old = for_age && self.reach_ms() >= limits.lasts_ms;
        let is_full = self.keys + more > limits.lasting_keys;
        (is_old || is_full).then_some(revision)
    }

    fn forget(
        &mut self,
        revision: Revision,
        draft: &mut Draft,
        hash: &mut u128,
        ledger: &dyn Ledger,
    ) -> io::Result<()> {
        let lost =
            || rows::invalid(format!("revision {revision} lacks its row of records kept for a day, or has another"));
        let (found, value) = ledger.lasting_from(revision)?.ok_or_else(lost)?;
        let records = rows::read_lasting(&value)?.records;
        let left = self.keys.checked_sub(records.len() as u64);
        self.keys = left.filter(|_| found == revision).ok_or_else(lost)?;
        *hash = hash.wrapping_sub(rows::row_hash(Table::Lasting, &rows::revision_key(revision), &value));
        draft.rows.push(rows::delete_lasting(revision));
        draft.rows.extend(records.iter().map(|(_, record)| rows::delete_lasting_id(record.id)));
        self.oldest = match ledger.lasting_from(revision + 1)? {
            Some((next, value)) => Some((next, rows::read_lasting(&value)?.age_ms)),
            None => None,
        };
        Ok(())
    }
}
