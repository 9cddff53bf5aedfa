//! Tells whether a replica's log continues a history, without a key.
//!
//! When all disks are rolled back, the store gives archived revisions to other writes. Those have other times, and the names of
//! objects have the times of the archived ones. Replicas cut the log so that a segment's greatest time is that of its last write.

use std::ops::RangeInclusive;

use catalog_model::Revision;

use crate::{history::History, names::SegmentName};

/// How far before a base its last write is looked for. Entries without a time follow elections.
const BASE_ENTRIES: u64 = 16;

/// The end of a history.
#[derive(Debug, Clone, Default)]
pub struct Tail {
    /// The last revision that the archive knows of.
    pub end: Revision,
    /// The last segment that has a time, and the last of all.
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

    /// Whether the log has other writes than the archive. `times` gives those of the entries in a range, 0 for one that has none,
    /// and leaves out the purged ones.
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
