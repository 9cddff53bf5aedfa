//! What happens to a store, in a form that stays meaningful when steps are added or removed.

use std::fmt;

use catalog_model::{
    encoding::{decode_first, encode, encode_onto},
    v2::Command,
};
use serde::{Deserialize, Serialize};

use crate::{Level, Limits};

/// Longer histories reach little more, and fewer of them are tried in a second.
pub(super) const MAX_STEPS: usize = 120;
pub(super) const MAX_BYTES: usize = 16 << 10;

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct History {
    pub start: Start,
    pub steps: Vec<Step>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Start {
    /// No short history reaches the real limits.
    pub has_small_limits: bool,
    /// As in `MemoryStore`, whose tests name versions.
    pub has_fixed_group: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) enum Step {
    Entry(Entry),
    /// A second replica starts from the rows, and must agree with the first from then on.
    Restart,
    /// A new group begins with a backup.
    Restore,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Entry {
    pub level: Level,
    pub time_ms: u64,
    pub idle_ms: u32,
    /// Only a dev store skips time, and only in an entry without commands.
    pub skipped_ms: Option<u32>,
    /// Their `issued_at` counts back from this entry's index.
    pub commands: Vec<Command>,
}

impl Start {
    pub fn limits(self) -> Limits {
        if !self.has_small_limits {
            // Allocating the real window would take longer than playing a history.
            return Limits { records: 1_000, ..Limits::default() };
        }
        Limits {
            revisions: 8,
            records: 12,
            lasts_ms: 30_000,
            idempotency_key_count: 20,
            holds: 12,
            places: 12,
            steps: 1,
        }
    }
}

impl History {
    /// Reads the steps up to the first that is damaged or cut off, so all bytes are a history.
    pub fn read(bytes: &[u8]) -> Self {
        let Ok((start, mut rest)) = decode_first(bytes) else { return Self::default() };
        let mut steps = Vec::new();
        while let Ok((step, after)) = decode_first(rest) {
            steps.push(step);
            rest = after;
        }
        Self { start, steps }
    }

    /// Writes as many steps as fit.
    pub fn bytes(&self, room: usize) -> Vec<u8> {
        let mut bytes = encode(&self.start);
        for step in &self.steps {
            let length = bytes.len();
            encode_onto(&mut bytes, step);
            if bytes.len() > room {
                bytes.truncate(length.min(room));
                break;
            }
        }
        bytes
    }
}

pub(super) fn entries(steps: &[Step]) -> impl DoubleEndedIterator<Item = &Entry> {
    steps.iter().filter_map(|step| if let Step::Entry(entry) = step { Some(entry) } else { None })
}

pub(super) fn entries_mut(steps: &mut [Step]) -> impl Iterator<Item = &mut Entry> {
    steps.iter_mut().filter_map(|step| if let Step::Entry(entry) = step { Some(entry) } else { None })
}

impl fmt::Display for History {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{:?}; each issued_at counts back from the index of its entry", self.start)?;
        self.steps.iter().try_for_each(|step| writeln!(out, "{step:?}"))
    }
}
