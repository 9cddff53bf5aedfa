//! The results of drills (trial recoveries), which `archive verify` stores in the archive for the archiver to read.
//!
//! Each drill explicitly marks the results that it replaces. So the latest result depends neither on a clock nor on a
//! deletion, which a bucket may refuse.

use crate::{encryption::Keys, history::History, notes::Note, store::Store};

/// The notes to write and then to delete, in order, to record a drill. The process may be interrupted after any step.
struct Steps {
    write: Vec<Note>,
    delete: Vec<Note>,
}

impl History {
    /// The time of the last failed drill if `failed` is true, otherwise of the last successful drill.
    pub fn last_drill_ms(&self, failed: bool) -> Option<u64> {
        let times = self.notes.iter().filter_map(|note| match *note {
            Note::Drill { time_ms, has_failed } if has_failed == failed => Some(time_ms),
            _ => None,
        });
        times.filter(|time_ms| !self.is_replaced(*time_ms)).max()
    }

    /// The time of the last successful drill that had a private key for the recipients identified by `keys`.
    pub fn last_drill_with_ms(&self, keys: Keys) -> Option<u64> {
        let times = self.notes.iter().filter_map(|note| match *note {
            Note::DrilledKeys { time_ms, keys: tested } if tested == keys => Some(time_ms),
            _ => None,
        });
        times.filter(|time_ms| !self.is_replaced(*time_ms)).max()
    }

    /// The number of accounting discrepancies that the last successful drill found in the recovered data.
    pub fn last_drill_differences(&self) -> u64 {
        let last_ms = self.last_drill_ms(false);
        let count = self.notes.iter().find_map(|note| match *note {
            Note::DrillDifferences { time_ms, count } if Some(time_ms) == last_ms => Some(count),
            _ => None,
        });
        count.unwrap_or(0)
    }

    /// Records the result of a drill (a trial recovery). `self` must be the listing from before the drill. A successful
    /// drill replaces all earlier results, and a failed drill replaces only earlier failures.
    pub async fn record_drill(
        &self,
        store: &Store,
        time_ms: u64,
        has_failed: bool,
        differences: u64,
    ) -> anyhow::Result<()> {
        let steps = self.drill_steps(time_ms, has_failed, differences);
        for note in steps.write {
            store.note(self.id, note).await?;
        }
        for note in steps.delete {
            // After a failed deletion, the next drill deletes the remaining notes. The archiver warns if a bucket
            // refuses deletions.
            if store.delete(&note.key(self.id)).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    fn drill_steps(&self, mut time_ms: u64, has_failed: bool, differences: u64) -> Steps {
        // A drill is identified by its time, so the time must be unique.
        while self.notes.iter().any(|note| drill_time_ms(note) == Some(time_ms)) {
            time_ms += 1;
        }
        // The drill's recovery started from the newest base, so it tested the keys of that base.
        let keys = self.bases.last().map(|base| base.name.keys).filter(|keys| !has_failed && *keys != Keys::Unknown);
        let mut write = Vec::new();
        // The number of differences is written first. Otherwise an interrupted drill would appear to have found none.
        if differences > 0 {
            write.push(Note::DrillDifferences { time_ms, count: differences });
        }
        write.push(Note::Drill { time_ms, has_failed });
        write.extend(keys.map(|keys| Note::DrilledKeys { time_ms, keys }));
        let mut delete = Vec::new();
        for old in &self.notes {
            let Some(old_ms) = drill_time_ms(old) else { continue };
            if self.is_replaced(old_ms) {
                delete.push(*old);
            } else if !has_failed || matches!(old, Note::Drill { has_failed: true, .. }) {
                delete.push(*old);
                let mark = Note::DrillReplaced { time_ms: old_ms };
                if !write.contains(&mark) {
                    write.push(mark);
                    delete.push(mark);
                }
            }
        }
        // Delete the `DrillReplaced` marks last: a result whose mark is gone would count as current again.
        delete.sort_by_key(|note| matches!(note, Note::DrillReplaced { .. }));
        Steps { write, delete }
    }

    fn is_replaced(&self, time_ms: u64) -> bool {
        self.notes.contains(&Note::DrillReplaced { time_ms })
    }
}

fn drill_time_ms(note: &Note) -> Option<u64> {
    match *note {
        Note::Drill { time_ms, .. }
        | Note::DrilledKeys { time_ms, .. }
        | Note::DrillDifferences { time_ms, .. }
        | Note::DrillReplaced { time_ms } => Some(time_ms),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::tests::history;

    /// Tries all sequences of `depth` more drills. `good_ms` is the time of the last good one so far.
    fn explore(before: &History, good_ms: Option<u64>, depth: u32) {
        for (clock_ms, has_failed) in [(100, true), (100, false), (900, true), (900, false)] {
            let steps = before.drill_steps(clock_ms, has_failed, 0);
            let time_ms = drill_time_ms(&steps.write[0]);
            let good_ms = if has_failed { good_ms } else { time_ms };
            for deletions in 0..=steps.delete.len() {
                let mut after = before.clone();
                after.notes.extend(&steps.write);
                after.notes.retain(|note| !steps.delete[..deletions].contains(note));
                after.notes.sort_by_key(|note| note.key(before.id));
                let notes = &after.notes;
                assert_eq!(after.last_drill_ms(true), time_ms.filter(|_| has_failed), "{notes:?}");
                assert_eq!(after.last_drill_ms(false), good_ms, "{notes:?}");
                assert_eq!(after.last_drill_with_ms(Keys::None), good_ms, "{notes:?}");
                if deletions == steps.delete.len() {
                    // Only what counts is left.
                    assert_eq!(notes.len(), usize::from(has_failed) + good_ms.map_or(0, |_| 2), "{notes:?}");
                }
                if depth > 1 {
                    explore(&after, good_ms, depth - 1);
                }
            }
        }
    }

    #[test]
    fn the_last_drill_counts_whatever_the_clocks_say_and_wherever_deletions_stop() {
        explore(&history(&[5], &[]), None, 4);
    }

    #[test]
    fn differences_count_until_the_next_good_drill() {
        let mut history = history(&[5], &[]);
        for (has_failed, found, expected) in [(false, 3, 3), (true, 0, 3), (false, 2, 2), (false, 0, 0)] {
            let steps = history.drill_steps(100, has_failed, found);
            history.notes.extend(steps.write);
            assert_eq!(history.last_drill_differences(), expected, "in a bucket that refuses deletions");
            history.notes.retain(|note| !steps.delete.contains(note));
            assert_eq!(history.last_drill_differences(), expected);
        }
        assert_eq!(history.notes.len(), 2, "{:?}", history.notes);
    }
}
