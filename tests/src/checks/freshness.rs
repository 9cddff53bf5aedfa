//! A default read misses no write that was acknowledged anywhere earlier than the freshness bound.

use std::{collections::BTreeMap, time::Duration};

use super::{CheckResult, broken, greatest_by_then, replay::Replay};
use crate::history::{Final, History, Item, Outcome, Read, Revision};

/// The default of `freshness_ms`.
pub const BOUND: Duration = Duration::from_millis(1000);

pub fn check(history: &History, end: &Final) -> CheckResult {
    let replay = Replay::of(history, end);
    let acknowledged = Acknowledged::of(history);
    for read in history.looks() {
        let Some((at, revision)) = acknowledged.due(&read) else { continue };
        if replay.changed(read.item, read.revision, revision) {
            let age = read.start.saturating_sub(at).as_millis();
            return broken(
                "freshness",
                format_args!("a write acknowledged at revision {revision}, {age} ms before, is not in {read:?}"),
            );
        }
    }
    Ok(())
}

/// For each item, the greatest acknowledged revision at each moment.
#[derive(Debug)]
pub struct Acknowledged(BTreeMap<Item, Vec<(Duration, Revision)>>);

impl Acknowledged {
    /// Collects the acknowledged writes of all front ends.
    pub fn of(history: &History) -> Self {
        let mut acknowledged: BTreeMap<Item, Vec<(Duration, Revision)>> = BTreeMap::new();
        for write in &history.writes {
            if let Outcome::Ok(revision) = write.outcome {
                for item in write.items() {
                    acknowledged.entry(item).or_default().push((write.end, revision));
                }
            }
        }
        acknowledged.values_mut().for_each(|moments| greatest_by_then(moments));
        Self(acknowledged)
    }

    /// The newest write that the read must show, with the time of its acknowledgement. For linearizable reads,
    /// `linearizable` checks more.
    pub fn due(&self, read: &Read) -> Option<(Duration, Revision)> {
        let since = read.start.checked_sub(BOUND)?;
        let moments = self.0.get(&read.item)?;
        let before = moments.partition_point(|(end, _)| *end < since);
        before.checked_sub(1).map(|last| moments[last])
    }
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    #[test]
    fn rejects_a_read_older_than_the_bound_and_only_that() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        // Revision 9 was acknowledged at 80 ms. Revision 8 may be shown for one more second.
        (history.reads[3].revision, history.reads[3].quantity) = (8, 5);
        history.reads[3].start = Duration::from_millis(1079);
        assert_eq!(check(&history, &end), Ok(()));
        history.reads[3].start = Duration::from_millis(1090);
        assert!(check(&history, &end).is_err());
    }
}
