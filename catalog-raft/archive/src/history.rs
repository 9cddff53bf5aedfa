//! What the archive has of one history, and what can be recovered from it.

use std::time::SystemTime;

use catalog_model::Revision;

use crate::{
    names::{BaseName, HistoryId, SegmentName},
    store::Store,
};

/// The objects of a history, or some of them.
#[derive(Debug, Clone)]
pub struct History {
    pub id: HistoryId,
    /// Its bases by revision, each with the time of its upload.
    pub bases: Vec<(BaseName, SystemTime)>,
    /// The segments that were listed, by their last revision. Those of two archivers overlap.
    pub segments: Vec<SegmentName>,
    /// The size of all these.
    pub bytes: u64,
}

/// Revisions of which each can be recovered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// The revision of a base.
    pub first: Revision,
    /// The last revision before a gap or the end.
    pub last: Revision,
    /// The time of the last write in that base, in milliseconds since the Unix epoch.
    pub first_ms: u64,
    /// The greatest time in the span.
    pub last_ms: u64,
}

impl History {
    /// All histories, with their bases and without segments.
    pub async fn all(store: &Store) -> anyhow::Result<Vec<Self>> {
        let mut all = Vec::new();
        for id in store.folders().await?.iter().filter_map(|name| name.parse().ok()) {
            all.push(Self::with_bases(store, id).await?);
        }
        all.sort_by_key(|history| history.bases.last().map(|(base, _)| base.time_ms));
        Ok(all)
    }

    /// One history, with its bases and without segments.
    pub async fn with_bases(store: &Store, id: HistoryId) -> anyhow::Result<Self> {
        let mut history = Self { id, bases: Vec::new(), segments: Vec::new(), bytes: 0 };
        for object in store.list(&id.bases(), "", None).await? {
            if let Some(name) = BaseName::parse(id, &object.key) {
                history.bases.push((name, object.modified));
                history.bytes += object.bytes;
            }
        }
        Ok(history)
    }

    /// Adds the segments that end after `after`, and at `upto` at the latest. A month of them takes minutes to list.
    pub async fn list_segments(
        &mut self,
        store: &Store,
        after: Revision,
        upto: Option<Revision>,
    ) -> anyhow::Result<()> {
        let [from, to] = [after, upto.unwrap_or(0)].map(|revision| self.id.segments_from(revision.saturating_add(1)));
        for object in store.list(&self.id.segments(), &from, upto.map(|_| to.as_str())).await? {
            if let Some(name) = SegmentName::parse(self.id, &object.key) {
                self.segments.push(name);
                self.bytes += object.bytes;
            }
        }
        self.segments.sort_by_key(|segment| segment.last);
        Ok(())
    }

    /// The revision of the newest base; 0 without one.
    pub fn newest_base(&self) -> Revision {
        self.bases.last().map_or(0, |(base, _)| base.revision)
    }

    /// The history that this one was restored from.
    pub fn parent(&self) -> Option<HistoryId> {
        self.bases.iter().find_map(|(base, _)| base.parent)
    }

    /// The last revision of any object.
    pub fn end(&self) -> Revision {
        self.newest_base().max(self.segments.last().map_or(0, |segment| segment.last))
    }

    /// The segments that continue revision `after` without a gap, as far as `upto` if they can.
    pub fn chain(&self, after: Revision, upto: Revision) -> Vec<SegmentName> {
        let (mut chain, mut reached) = (Vec::<SegmentName>::new(), after);
        for segment in &self.segments[self.segments.partition_point(|segment| segment.last <= after)..] {
            if reached >= upto {
                break;
            }
            if segment.first <= reached + 1 && segment.last > reached {
                reached = segment.last;
                chain.push(*segment);
            }
        }
        chain
    }

    /// The last revision that follows `after` without a gap.
    pub fn reach(&self, after: Revision) -> Revision {
        self.chain(after, Revision::MAX).last().map_or(after, |segment| segment.last)
    }

    /// What can be recovered, in ascending order. Between two spans is a gap.
    pub fn spans(&self) -> Vec<Span> {
        let mut spans: Vec<Span> = Vec::new();
        for (base, _) in &self.bases {
            if spans.last().is_some_and(|span| base.revision <= span.last) {
                continue;
            }
            let chain = self.chain(base.revision, Revision::MAX);
            let last = chain.last().map_or(base.revision, |segment| segment.last);
            let last_ms = chain.iter().map(|segment| segment.time_ms).fold(base.time_ms, u64::max);
            spans.push(Span { first: base.revision, last, first_ms: base.time_ms, last_ms });
        }
        spans
    }

    /// The ranges of revisions after `after` that no segment has, although the history goes on.
    pub fn missing_after(&self, after: Revision) -> Vec<(Revision, Revision)> {
        let mut ranges: Vec<_> = self.segments.iter().map(|segment| (segment.first, segment.last)).collect();
        ranges.push((self.end() + 1, self.end()));
        ranges.sort_unstable();
        let (mut missing, mut reached) = (Vec::new(), after);
        for (first, last) in ranges {
            if first > reached + 1 {
                missing.push((reached + 1, first - 1));
            }
            reached = reached.max(last);
        }
        missing
    }

    /// The revision of the oldest base that is needed to recover any moment since `since`, if there is one that old. All that ends
    /// before it can go. The newest base and its segments never can.
    pub fn oldest_needed(&self, since: SystemTime) -> Option<Revision> {
        self.bases.iter().take_while(|(_, uploaded)| *uploaded <= since).last().map(|(base, _)| base.revision)
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    /// Times are equal to revisions.
    fn history(bases: &[Revision], segments: &[(Revision, Revision)]) -> History {
        let (history, is_encrypted) = (HistoryId::of(1).unwrap(), false);
        let base = |&revision: &Revision| {
            let name = BaseName { history, revision, time_ms: revision, parent: None, is_encrypted };
            (name, UNIX_EPOCH + Duration::from_secs(revision))
        };
        let segment = |&(first, last): &(Revision, Revision)| SegmentName {
            history,
            first,
            last,
            time_ms: last,
            has_erasure: false,
            is_encrypted,
        };
        let mut segments: Vec<_> = segments.iter().map(segment).collect();
        segments.sort_by_key(|segment| segment.last);
        History { id: history, bases: bases.iter().map(base).collect(), segments, bytes: 0 }
    }

    #[test]
    fn overlapping_segments_bridge_each_others_gaps() {
        let history = history(&[5], &[(3, 8), (12, 14), (7, 15), (15, 20), (16, 16)]);
        let ranges = |upto| Vec::from_iter(history.chain(5, upto).iter().map(|segment| (segment.first, segment.last)));
        assert_eq!(ranges(20), [(3, 8), (7, 15), (16, 16), (15, 20)]);
        assert_eq!(ranges(9), [(3, 8), (7, 15)]);
        assert_eq!(ranges(5), []);
        assert_eq!(history.missing_after(5), []);
    }

    #[test]
    fn a_gap_ends_a_span_and_only_a_base_begins_one() {
        let history = history(&[5, 9, 30, 50], &[(6, 10), (13, 20), (29, 33)]);
        let spans: Vec<_> = history.spans().iter().map(|span| (span.first, span.last, span.last_ms)).collect();
        assert_eq!(spans, [(5, 10, 10), (30, 33, 33), (50, 50, 50)]);
        assert_eq!(history.missing_after(7), [(11, 12), (21, 28), (34, 50)]);
        assert_eq!((history.reach(5), history.end()), (10, 50));
    }

    #[test]
    fn the_last_base_before_the_kept_time_stays_however_old_it_is() {
        let needed = |seconds| history(&[10, 20, 30], &[]).oldest_needed(UNIX_EPOCH + Duration::from_secs(seconds));
        assert_eq!([needed(9), needed(19), needed(20), needed(9_999)], [None, Some(10), Some(20), Some(30)]);
    }
}
