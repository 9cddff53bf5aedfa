//! Records the entries that tests apply. If `RULES_HISTORIES` names a folder, each history becomes a file there.

use std::{cell::RefCell, path::PathBuf};

use catalog_model::v2::Command;
use xxhash_rust::xxh3::xxh3_64;

use super::history::{Entry, History, MAX_BYTES, MAX_STEPS, Start, Step, entries_mut};
use crate::{Catalogue, Level, Limits, rows::Clock};

/// Some tests draw thousands of similar histories.
const MAX_HISTORIES: usize = 40;

thread_local! {
    /// Each test has a thread of its own.
    static RECORDER: RefCell<Option<Recorder>> =
        RefCell::new(std::env::var_os("RULES_HISTORIES").map(|folder| Recorder::new(Some(folder.into()))));
}

struct Recorder {
    folder: Option<PathBuf>,
    histories: Vec<History>,
    is_full: bool,
    /// What the last entry makes of the clock. Any more has passed idly.
    clock: Clock,
}

/// Call this before an entry is applied.
pub(crate) fn record(catalogue: &Catalogue, time_ms: u64, level: Level, commands: &[Command]) {
    RECORDER.with_borrow_mut(|recorder| {
        if let Some(recorder) = recorder {
            recorder.add(catalogue, time_ms, level.max(catalogue.level()), commands);
        }
    });
}

pub(super) fn recorded(run: impl FnOnce()) -> Vec<History> {
    let outer = RECORDER.replace(Some(Recorder::new(None)));
    run();
    let mut recorder = RECORDER.replace(outer).unwrap();
    recorder.histories.drain(..).map(|history| History::read(&history.bytes(MAX_BYTES))).collect()
}

impl Recorder {
    fn new(folder: Option<PathBuf>) -> Self {
        Self { folder, histories: Vec::new(), is_full: false, clock: Clock::default() }
    }

    fn begin(&mut self, catalogue: &Catalogue) {
        self.is_full = self.histories.len() == MAX_HISTORIES;
        if self.is_full {
            return;
        }
        let has_small_limits = catalogue.limits.revisions < Limits::default().revisions;
        let start = Start { has_small_limits, has_fixed_group: catalogue.group() != 0 };
        self.histories.push(History { start, steps: Vec::new() });
        self.clock = Clock::default();
    }

    fn add(&mut self, catalogue: &Catalogue, time_ms: u64, level: Level, commands: &[Command]) {
        let index = catalogue.applied() + 1;
        if index == 1 {
            self.begin(catalogue);
        }
        let Some(History { steps, .. }) = self.histories.last_mut() else { return };
        // Some tests apply each entry to several replicas.
        if self.is_full || steps.len() == MAX_STEPS || steps.len() as u64 + 1 != index {
            return;
        }
        // Some tests lower the level once they have stocked their shop, which no log can do.
        entries_mut(steps).for_each(|entry| entry.level = entry.level.min(level));
        let passed_ms = u32::try_from(catalogue.selling.clock.now_ms.saturating_sub(self.clock.now_ms)).unwrap_or(0);
        let skipped_ms = catalogue.selling.is_skipping.then_some(passed_ms);
        let idle_ms = if skipped_ms.is_some() { 0 } else { passed_ms };
        self.clock = catalogue.selling.clock;
        if level >= Level::Four && time_ms > 0 {
            self.clock.advance(time_ms);
        }
        let mut commands = commands.to_vec();
        commands.iter_mut().for_each(|command| command.issued_at = index.wrapping_sub(command.issued_at));
        steps.push(Step::Entry(Entry { level, time_ms, idle_ms, skipped_ms, commands }));
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        let Some(folder) = &self.folder else { return };
        for history in &self.histories {
            let bytes = history.bytes(MAX_BYTES);
            std::fs::write(folder.join(format!("{:016x}", xxh3_64(&bytes))), bytes).unwrap();
        }
    }
}
