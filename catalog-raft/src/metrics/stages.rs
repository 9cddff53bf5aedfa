//! Measures how long a log entry spends in each stage on the leader. The log store and the state machine record when
//! entries pass each point, and the proposer reads these times when it has the answers. Nothing blocks: an entry whose
//! slot was overwritten is not counted.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use catalog_net::timing::{Stage, Timing};
use server_kit::metrics::Histogram;
use tokio::time::Instant;

/// The number of entries whose times are kept, which is more than are ever in flight at once.
const SLOTS: usize = 2 * catalog_net::batch::MAX_IN_FLIGHT;
const POINTS: usize = 4;
/// The labels of the measured stages, in the order in which a write passes them.
const LABELS: [&str; 6] = ["queued", "proposed", "synced", "committed", "applied", "answered"];
/// An entry that is still not applied after this many microseconds is considered to be blocking later entries.
const OVERDUE: Micros = 100_000;

/// A milestone that each log entry passes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Point {
    /// The entry is in the log but not yet synced, and is being sent to the followers.
    Appended,
    /// The entry is synced to this replica's disk.
    Synced,
    /// The entry is known to be committed.
    Committed,
    /// The entry is applied, and sent to watchers.
    Applied,
}

/// Microseconds since the replica started, plus one. 0 means never.
pub type Micros = u64;

/// Records when log entries pass each [`Point`], and keeps a histogram of each stage's duration.
#[derive(Debug)]
pub struct Stages {
    base: Instant,
    /// For each [`Point`], the index of the last entry that passed it.
    upto: [AtomicU64; POINTS],
    slots: [Slot; SLOTS],
    /// The durations of each stage, in the order of [`LABELS`].
    durations: [Histogram; LABELS.len()],
}

#[derive(Debug, Default)]
struct Slot {
    index: AtomicU64,
    at: [AtomicU64; POINTS],
}

impl Default for Stages {
    fn default() -> Self {
        Self {
            base: Instant::now(),
            upto: Default::default(),
            slots: std::array::from_fn(|_| Slot::default()),
            durations: LABELS.map(|_| Histogram::times()),
        }
    }
}

impl Stages {
    pub fn now(&self) -> Micros {
        // The cast cannot overflow: 2^64 microseconds are half a million years.
        self.base.elapsed().as_micros() as Micros + 1
    }

    /// Records that all entries up to `last` have passed `point`.
    pub fn reached(&self, point: Point, last: u64) {
        self.reached_at(point, last, self.now());
    }

    fn reached_at(&self, point: Point, last: u64, now: Micros) {
        let before = self.upto[point as usize].swap(last, Relaxed);
        // After a truncation the log continues from an earlier index.
        let first = if before < last { (before + 1).max((last + 1).saturating_sub(SLOTS as u64)) } else { last };
        for index in first..=last {
            let slot = self.slot(index);
            if point == Point::Appended {
                slot.index.store(index, Relaxed);
                slot.at.iter().for_each(|at| at.store(0, Relaxed));
            }
            if slot.index.load(Relaxed) == index {
                slot.at[point as usize].store(now, Relaxed);
            }
        }
    }

    /// Records the queueing time of a submission that arrived at `arrived` and is about to be proposed.
    pub fn taken(&self, arrived: Micros) {
        self.durations[0].observe(self.now().saturating_sub(arrived));
    }

    /// Records that the proposer has received the answers to the entry at `index`, whose proposal began at `taken`.
    /// Returns the duration of each stage.
    pub fn answered(&self, index: u64, taken: Micros) -> Timing {
        self.answered_at(index, taken, self.now())
    }

    fn answered_at(&self, index: u64, taken: Micros, now: Micros) -> Timing {
        let mut timing = Timing::default();
        let slot = self.slot(index);
        let at = |point: Point| slot.at[point as usize].load(Relaxed);
        let [appended, synced, committed, applied] =
            [Point::Appended, Point::Synced, Point::Committed, Point::Applied].map(at);
        if slot.index.load(Relaxed) != index || [appended, committed, applied].contains(&0) {
            return timing;
        }
        // Both followers may have been faster than this replica's disk. The local sync then lasts at least until now.
        let synced = if synced == 0 { now } else { synced };
        // The start and end of each stage from "proposed" to "answered".
        let spans =
            [(taken, appended), (appended, synced), (appended, committed), (committed, applied), (applied, now)];
        for (stage, (from, to)) in self.durations[1..].iter().zip(spans) {
            stage.observe(to.saturating_sub(from));
        }
        timing.add_micros(Stage::Append, appended.saturating_sub(taken));
        timing.add_micros(Stage::Sync, synced.min(committed).saturating_sub(appended));
        timing.add_micros(Stage::Replication, committed.saturating_sub(synced));
        timing.add_micros(Stage::Apply, applied.saturating_sub(committed));
        timing
    }

    /// The stage that currently delays submissions: that of the oldest unapplied entry if the entry is overdue, and
    /// otherwise the leader's queue.
    pub fn bottleneck(&self) -> Stage {
        self.bottleneck_at(self.now())
    }

    fn bottleneck_at(&self, now: Micros) -> Stage {
        let oldest = self.upto[Point::Applied as usize].load(Relaxed) + 1;
        let has_passed = |point: Point| self.upto[point as usize].load(Relaxed) >= oldest;
        let appended = self.slot(oldest).at[Point::Appended as usize].load(Relaxed);
        if !has_passed(Point::Appended) || now < appended + OVERDUE {
            Stage::LeaderQueue
        } else if has_passed(Point::Committed) {
            Stage::Apply
        } else if has_passed(Point::Synced) {
            Stage::Quorum
        } else {
            Stage::Sync
        }
    }

    /// The histogram of each stage, with the stage's label.
    pub fn all(&self) -> [(&'static str, &Histogram); 6] {
        std::array::from_fn(|stage| (LABELS[stage], &self.durations[stage]))
    }

    fn slot(&self, index: u64) -> &Slot {
        &self.slots[(index % SLOTS as u64) as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Point; POINTS] = [Point::Appended, Point::Synced, Point::Committed, Point::Applied];

    /// For each stage but the first, the number of values and their sum in microseconds.
    fn seen(stages: &Stages) -> Vec<(u64, u64)> {
        stages.all()[1..].iter().map(|(_, stage)| (stage.count(), (stage.sum() * 1e6).round() as u64)).collect()
    }

    fn count(stages: &Stages) -> Vec<u64> {
        seen(stages).iter().map(|(count, _)| *count).collect()
    }

    #[test]
    fn the_bottleneck_is_what_an_overdue_entry_waits_for() {
        let stages = Stages::default();
        for (point, next) in ALL.into_iter().zip([Stage::Sync, Stage::Quorum, Stage::Apply, Stage::LeaderQueue]) {
            stages.reached_at(point, 1, 1);
            assert_eq!(stages.bottleneck_at(OVERDUE), Stage::LeaderQueue);
            assert_eq!(stages.bottleneck_at(OVERDUE + 1), next);
        }
    }

    #[test]
    fn each_stage_starts_where_the_one_before_ends_and_syncing_overlaps_committing() {
        let stages = Stages::default();
        ALL.iter().zip([102, 105, 109, 114]).for_each(|(point, now)| stages.reached_at(*point, 70, now));
        let timing = stages.answered_at(70, 100, 120);
        let reported = [Stage::Append, Stage::Sync, Stage::Replication, Stage::Apply];
        assert_eq!(reported.map(|stage| timing.get(stage).as_micros()), [2, 3, 4, 5], "these do not overlap");
        assert_eq!(seen(&stages), [(1, 2), (1, 3), (1, 7), (1, 5), (1, 6)]);
    }

    #[test]
    fn a_sync_slower_than_the_commit_counts_until_the_answer() {
        let stages = Stages::default();
        let points = [Point::Appended, Point::Committed, Point::Applied];
        points.iter().zip([102, 109, 114]).for_each(|(point, now)| stages.reached_at(*point, 1, now));
        stages.answered_at(1, 100, 120);
        assert_eq!(seen(&stages), [(1, 2), (1, 18), (1, 7), (1, 5), (1, 6)]);
    }

    #[test]
    fn a_record_of_the_last_entry_includes_those_before_it() {
        let stages = Stages::default();
        stages.reached_at(Point::Appended, 10, 1);
        ALL.iter().for_each(|point| stages.reached_at(*point, 12, 2));
        for index in 10..=12 {
            stages.answered_at(index, 1, 3);
        }
        assert_eq!(count(&stages), [3; 5]);
    }

    #[test]
    fn an_overwritten_entry_is_not_counted() {
        let stages = Stages::default();
        ALL.iter().for_each(|point| stages.reached_at(*point, 1_000, 1));
        stages.answered_at(1_000 - SLOTS as u64, 1, 2);
        stages.answered_at(1_001, 1, 2);
        stages.reached_at(Point::Appended, 990, 3);
        stages.answered_at(990, 1, 4);
        assert_eq!(count(&stages), [0; 5], "overwritten, not there yet, and not committed");
        stages.answered_at(1_000, 1, 2);
        assert_eq!(count(&stages), [1; 5]);
    }
}
