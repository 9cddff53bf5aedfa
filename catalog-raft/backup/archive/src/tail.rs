//! Checks whether a replica's log continues an archived history, without a decryption key.
//!
//! When all disks are rolled back, the store reuses archived revisions for new writes. The new writes have other times
//! than the archived ones, whose times are in the names of the objects. Replicas cut the log into segments so that a
//! segment's latest time is the time of its last write.

use std::ops::RangeInclusive;

use catalog_model::Revision;

use crate::{history::History, names::SegmentName};

/// How many log entries before a base's revision are searched for its last write. The entries that follow an election
/// have no time.
const BASE_ENTRIES: u64 = 16;

/// The newest objects of an archived history, against which a replica's log is compared.
#[derive(Debug, Clone, Default)]
pub struct Tail {
    /// The highest revision that the archive knows to have existed.
    pub end: Revision,
    /// The newest segment that has a time, and the newest segment overall.
    segments: [Option<SegmentName>; 2],
    /// The revision and the time of the newest base.
    base: Option<(Revision, u64)>,
}

impl Tail {
    pub fn add(&mut self, history: &History) {
        history.segments.iter().for_each(|segment| self.add_segment(segment.name));
        self.base = self.base.max(history.bases.last().map(|base| (base.name.revision, base.name.time_ms)));
        self.end = self.end.max(history.end());
    }

    pub fn add_segment(&mut self, name: SegmentName) {
        for kept in &mut self.segments[usize::from(name.time_ms == 0)..] {
            if kept.is_none_or(|kept| kept.last < name.last) {
                *kept = Some(name);
            }
        }
        self.end = self.end.max(name.last);
    }

    /// Whether a replica's log has different writes than the archive at the same revisions. `times` must return the
    /// times of the log entries in a range, with 0 for an entry without a time, and omit purged entries.
    pub async fn differs<E>(
        &self,
        mut times: impl AsyncFnMut(RangeInclusive<Revision>) -> Result<Vec<u64>, E>,
    ) -> Result<bool, E> {
        for segment in self.segments.iter().flatten() {
            let times = times(segment.first..=segment.last).await?;
            let is_complete = times.len() as u64 == segment.last - segment.first + 1;
            let greatest = times.into_iter().max().unwrap_or(0);
            if greatest > segment.time_ms || (is_complete && greatest != segment.time_ms) {
                return Ok(true);
            }
        }
        let Some((revision, time_ms)) = self.base.filter(|(_, time_ms)| *time_ms > 0) else { return Ok(false) };
        let times = times(revision.saturating_sub(BASE_ENTRIES)..=revision).await?;
        Ok(times.into_iter().rfind(|time| *time > 0).is_some_and(|last| last != time_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::tests::history;

    /// In the archive, times are equal to revisions. In the log, `changed` have other times.
    async fn differs(history: &History, purged: Revision, changed: &[(Revision, u64)]) -> bool {
        let mut tail = Tail::default();
        tail.add(history);
        let time = |revision| changed.iter().find(|(at, _)| *at == revision).map_or(revision, |(_, time)| *time);
        let times =
            async |range: RangeInclusive<Revision>| Ok::<_, ()>(range.filter(|at| *at > purged).map(time).collect());
        tail.differs(times).await.unwrap()
    }

    #[tokio::test]
    async fn a_log_with_other_times_has_been_rolled_back() {
        let (with_log, base_alone) = (history(&[5], &[(6, 8), (9, 12)]), history(&[5], &[]));
        assert!(!differs(&with_log, 0, &[]).await && !differs(&base_alone, 0, &[]).await);
        assert!(differs(&with_log, 0, &[(12, 99)]).await);
        assert!(differs(&with_log, 0, &[(12, 0)]).await, "an election in place of a write");
        assert!(differs(&with_log, 10, &[(12, 99)]).await, "a part is purged");
        assert!(!differs(&with_log, 12, &[]).await, "all is purged");
        assert!(differs(&base_alone, 0, &[(5, 0)]).await);
    }
}
