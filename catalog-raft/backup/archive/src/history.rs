//! Lists the objects of one history (an unbroken sequence of revisions), and works out which revisions can be recovered
//! from them.

use std::time::UNIX_EPOCH;

use catalog_model::Revision;

use crate::{
    checksum::Checksum,
    encryption::Keys,
    names::{BaseName, HistoryId, SegmentName},
    notes::{Heartbeat, Note, Origin},
    store::{Object, Store},
};

/// The minimum size of a valid object, which is the size of an empty zstd frame with a checksum.
const MIN_BYTES: u64 = 13;
/// The maximum age of the last heartbeat of a running archiver.
const HEARTBEAT_AGE_MS: u64 = 60_000;

/// An object from a listing of the archive, with its parsed name and its expected checksum.
#[derive(Debug, Clone)]
pub struct Listed<Name> {
    pub name: Name,
    pub object: Object,
    /// The expected checksum. `None` if none is recorded, as in objects that version 1.1.0 wrote.
    pub checksum: Option<Checksum>,
}

impl<Name> Listed<Name> {
    /// Whether the object has the size that its checksum records, or at least the minimum size if it has no checksum.
    pub fn is_whole(&self) -> bool {
        self.checksum.map_or(self.object.bytes >= MIN_BYTES, |checksum| checksum.bytes == self.object.bytes)
    }

    /// Whether the listed ETag matches the expected MD5 hash, so that the object need not be downloaded to verify it.
    pub fn is_attested(&self) -> bool {
        self.checksum.is_some_and(|checksum| checksum.is_etag(&self.object.etag))
    }
}

impl Listed<BaseName> {
    /// The upload time of the base. The time in its name is preferred, because copying an archive changes the
    /// modification times.
    pub fn uploaded_ms(&self) -> u64 {
        self.name.uploaded_ms.unwrap_or(self.object.modified_ms)
    }
}

/// The listed objects of one history. The segments may be listed only in part.
#[derive(Debug, Clone)]
pub struct History {
    pub id: HistoryId,
    /// The bases (full backups), sorted by revision.
    pub bases: Vec<Listed<BaseName>>,
    /// The log segments that have been listed, sorted by their last revision. Segments from different archivers may
    /// overlap.
    pub segments: Vec<Listed<SegmentName>>,
    pub notes: Vec<Note>,
}

/// A range of revisions, any of which can be recovered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// The revision of the base (full backup) that the span starts with.
    pub first: Revision,
    /// The last revision before a gap in the log, or before the end of the history.
    pub last: Revision,
    /// The time of the last write in the span's first base, in milliseconds since the Unix epoch.
    pub first_ms: u64,
    /// The time of the latest write in the span, in milliseconds since the Unix epoch.
    pub last_ms: u64,
}

impl History {
    /// Lists the bases and notes of all histories, but not their segments.
    pub async fn all(store: &Store) -> anyhow::Result<Vec<Self>> {
        let mut all = Vec::new();
        for id in store.histories().await? {
            all.push(Self::with_bases(store, id).await?);
        }
        all.sort_by_key(|history| history.bases.last().map(|base| base.name.time_ms));
        Ok(all)
    }

    /// Lists the bases and notes of one history, but not its segments. List the segments afterwards, so that they cover
    /// every revision that the notes mention.
    pub async fn with_bases(store: &Store, id: HistoryId) -> anyhow::Result<Self> {
        // A base's checksum note is written before the base. Listing the bases first ensures that each listed base has
        // its note.
        let objects = store.list(&id.bases(), "", None).await?;
        let notes = list_notes(store, id, objects.iter().map(|base| base.modified_ms).max()).await?;
        let base = |object: Object| {
            let name = BaseName::parse(id, &object.key)?;
            let checksum = notes.iter().find_map(|note| match *note {
                Note::BaseChecksum { revision, uploaded_ms, checksum } => {
                    ((revision, Some(uploaded_ms)) == (name.revision, name.uploaded_ms)).then_some(checksum)
                }
                _ => None,
            });
            Some(Listed { name, object, checksum })
        };
        let mut bases = Vec::from_iter(objects.into_iter().filter_map(base));
        bases.sort_by_key(|base| (base.name.revision, base.uploaded_ms()));
        Ok(Self { id, bases, segments: Vec::new(), notes })
    }

    /// Lists the segments whose last revision is greater than `after` and at most `upto`. Listing a month of segments
    /// takes minutes.
    pub async fn list_segments(
        &mut self,
        store: &Store,
        after: Revision,
        upto: Option<Revision>,
    ) -> anyhow::Result<()> {
        let [from, to] = [after, upto.unwrap_or(0)].map(|revision| self.id.segments_from(revision.saturating_add(1)));
        let objects = store.list(&self.id.segments(), &from, upto.map(|_| to.as_str())).await?;
        self.segments.retain(|old| old.name.last <= after || upto.is_some_and(|upto| old.name.last > upto));
        for object in objects {
            if let Some(name) = SegmentName::parse(self.id, &object.key) {
                self.segments.push(Listed { name, object, checksum: name.checksum });
            }
        }
        self.segments.sort_by_key(|segment| segment.name.last);
        Ok(())
    }

    /// Returns a copy without the objects that have the wrong size. If `keys` is given, the copy also omits objects
    /// that are encrypted to other keys.
    #[must_use]
    pub fn usable(&self, keys: Option<Keys>) -> Self {
        let mut usable = self.clone();
        usable.bases.retain(|base| base.is_whole() && keys.is_none_or(|keys| keys == base.name.keys));
        usable.segments.retain(|segment| segment.is_whole() && keys.is_none_or(|keys| keys == segment.name.keys));
        usable
    }

    /// The revision of the newest base, or 0 if there is no base.
    pub fn newest_base(&self) -> Revision {
        self.bases.last().map_or(0, |base| base.name.revision)
    }

    pub fn origin(&self) -> Option<Origin> {
        self.notes.iter().find_map(|note| if let Note::Origin(origin) = note { Some(*origin) } else { None })
    }

    /// The history that this one was restored or rolled back from.
    pub fn parent(&self) -> Option<HistoryId> {
        self.origin().map(|origin| origin.parent).or_else(|| self.bases.iter().find_map(|base| base.name.parent))
    }

    pub fn follows_rollback(&self) -> bool {
        self.parent().is_some_and(|parent| parent.after_rollback() == self.id)
    }

    pub fn heartbeat(&self) -> Option<Heartbeat> {
        self.notes.iter().filter_map(|note| if let Note::Heartbeat(beat) = note { Some(*beat) } else { None }).max()
    }

    /// The highest revision that any listed base or segment contains.
    pub fn last_object(&self) -> Revision {
        self.newest_base().max(self.segments.last().map_or(0, |segment| segment.name.last))
    }

    /// The highest revision that is known to have existed, from the objects or from the last heartbeat.
    pub fn end(&self) -> Revision {
        self.last_object().max(self.heartbeat().map_or(0, |heartbeat| heartbeat.revision))
    }

    /// The time of the last archived write, or 0 if the time is unknown.
    pub fn last_write_ms(&self) -> u64 {
        let segment = self.segments.iter().map(|it| (it.name.last, it.name.time_ms)).rfind(|(_, time_ms)| *time_ms > 0);
        let base = self.bases.last().map(|base| (base.name.revision, base.name.time_ms));
        segment.max(base).map_or(0, |(_, time_ms)| time_ms)
    }

    /// Returns a warning if this history received writes after another history in `all` had been restored from it.
    pub fn outlives_restore(&self, all: &[Self]) -> Option<String> {
        let is_replacement = |other: &&Self| {
            let began_ms = other.origin().map(|origin| origin.time_ms).or(other.bases.first().map(Listed::uploaded_ms));
            other.parent() == Some(self.id) && !other.follows_rollback() && began_ms < Some(self.last_write_ms())
        };
        let old = self.id;
        let new = all.iter().find(is_replacement)?.id;
        Some(format!(
            "history {old} went on after history {new} was restored from it, so each lacks orders of the other: keep one \
             store running, and delete the other's history once you have its orders"
        ))
    }

    /// The segments that follow revision `after` without a gap, up to revision `upto` or the first gap.
    pub fn chain(&self, after: Revision, upto: Revision) -> Vec<SegmentName> {
        let mut chain = Vec::<SegmentName>::new();
        let mut reached = after;
        let start = self.segments.partition_point(|segment| segment.name.last <= after);
        for segment in self.segments[start..].iter().map(|segment| segment.name) {
            if reached >= upto {
                break;
            }
            if segment.first <= reached + 1 && segment.last > reached {
                reached = segment.last;
                chain.push(segment);
            }
        }
        chain
    }

    /// The last revision that the segments reach from revision `after` without a gap.
    pub fn reach(&self, after: Revision) -> Revision {
        self.chain(after, Revision::MAX).last().map_or(after, |segment| segment.last)
    }

    /// The last revision that can be recovered, or 0 if there is no base.
    pub fn recoverable(&self) -> Revision {
        self.bases.last().map_or(0, |base| self.reach(base.name.revision))
    }

    /// The recoverable ranges of revisions, in ascending order. No chain of segments connects a range to the next.
    pub fn spans(&self) -> Vec<Span> {
        let mut spans: Vec<Span> = Vec::new();
        for base in self.bases.iter().map(|base| base.name) {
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

    /// The ranges of revisions between the first base and `end` that cannot be recovered. `end` must be at least the
    /// revision of the newest base.
    pub fn gaps(&self, end: Revision) -> Vec<(Revision, Revision)> {
        let spans = self.spans();
        let lasts = spans.iter().skip(1).map(|next| next.first - 1).chain([end]);
        spans.iter().map(|span| span.last + 1).zip(lasts).filter(|(first, last)| first <= last).collect()
    }

    /// The ranges of revisions between `after` and the known end of the history that no segment contains.
    pub fn missing_after(&self, after: Revision) -> Vec<(Revision, Revision)> {
        let mut ranges: Vec<_> = self.segments.iter().map(|segment| (segment.name.first, segment.name.last)).collect();
        ranges.push((self.end() + 1, self.end()));
        ranges.sort_unstable();
        let mut missing = Vec::new();
        let mut reached = after;
        for (first, last) in ranges {
            if first > reached + 1 {
                missing.push((reached + 1, first - 1));
            }
            reached = reached.max(last);
        }
        missing
    }
}

/// Lists a history's notes, skipping its old heartbeats.
///
/// In a bucket with versioning, each deleted heartbeat leaves a delete marker, 8,640 a day, and scanning those markers
/// takes minutes. So the search for the last heartbeat covers first the last minute, then the time since the upload of
/// the newest base (`base_ms`), and only then all times.
async fn list_notes(store: &Store, id: HistoryId, base_ms: Option<u64>) -> anyhow::Result<Vec<Note>> {
    let folder = id.notes();
    let list = async |prefix: &str, after: &str| {
        let objects = store.list(&format!("{folder}{prefix}"), after, None).await?;
        anyhow::Ok(Vec::from_iter(objects.iter().filter_map(|object| Note::parse(id, &object.key))))
    };
    if store.is_folder() {
        return list("", "").await;
    }
    let mut notes = [list("base_", "").await?, list("drill_", "").await?].concat();
    let now_ms = UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as u64);
    let mut recent = Vec::new();
    for time_ms in [now_ms].into_iter().chain(base_ms).chain([0]) {
        // This listing also returns the origin note, whose name sorts after those of the heartbeats.
        recent = list("", &format!("{folder}heartbeat_at-{}", time_ms.saturating_sub(HEARTBEAT_AGE_MS))).await?;
        if recent.iter().any(|note| matches!(note, Note::Heartbeat(_))) {
            break;
        }
    }
    notes.append(&mut recent);
    Ok(notes)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn listed<Name>(name: Name) -> Listed<Name> {
        let object = Object { key: String::new(), bytes: 100, modified_ms: 0, etag: String::new() };
        Listed { name, object, checksum: None }
    }

    /// Times are equal to revisions.
    pub(crate) fn history(bases: &[Revision], segments: &[(Revision, Revision)]) -> History {
        let (history, keys, parent, uploaded_ms, erased_at) = (HistoryId::of(1).unwrap(), Keys::None, None, None, None);
        let base = |&revision: &Revision| {
            listed(BaseName { history, revision, time_ms: revision, parent, keys, uploaded_ms, erased_at })
        };
        let segment = |&(first, last): &(Revision, Revision)| {
            listed(SegmentName { history, first, last, time_ms: last, has_erasure: false, keys, checksum: None })
        };
        let mut segments: Vec<_> = segments.iter().map(segment).collect();
        segments.sort_by_key(|segment| segment.name.last);
        History { id: history, bases: bases.iter().map(base).collect(), segments, notes: Vec::new() }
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
    fn a_base_right_after_a_span_leaves_no_gap() {
        let history = history(&[5, 11, 20], &[(6, 10), (21, 22)]);
        assert_eq!(history.gaps(20), [(12, 19)]);
        assert_eq!(history.gaps(25), [(12, 19), (23, 25)]);
    }

    #[test]
    fn a_wrong_size_or_another_key_is_a_gap() {
        let mut history = history(&[5], &[(6, 7), (8, 9), (10, 11), (12, 13)]);
        history.segments[3].object.bytes = 0;
        assert_eq!(history.usable(None).recoverable(), 11);
        history.segments[2].checksum = Some(Checksum::of(&[0; 101]));
        history.segments[1].name.keys = Keys::Hashed(1);
        let recoverable = |keys| history.usable(keys).recoverable();
        assert_eq!([None, Some(Keys::None), Some(Keys::Hashed(1))].map(recoverable), [9, 7, 0]);
    }

    #[test]
    fn a_heartbeat_shows_that_the_last_segments_are_missing() {
        let mut history = history(&[5], &[(6, 7)]);
        history.notes.push(Note::Heartbeat(Heartbeat { revision: 9, time_ms: 20 }));
        assert_eq!(history.missing_after(5), [(8, 9)]);
    }
}
