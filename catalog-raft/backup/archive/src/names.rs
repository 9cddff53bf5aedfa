//! The names of objects. Numbers have a fixed width, so names sort by revision.
//!
//! ```text
//! HISTORY/base/REVISION_TIME[_of-HISTORY][_to-KEYS]_at-TIME_erased-REVISION.zst[.age]
//! HISTORY/log/FOLDER/LAST_from-FIRST_TIME[_erasure][_to-KEYS]_sum-BYTES-MD5.zst[.age]
//! ```
//!
//! A segment's name begins with its last revision, so that a listing can start at the first segment that a base needs.
//! Names that version 1.1.0 wrote lack the parts from `_to` on.

use std::{fmt, str::FromStr};

use anyhow::Context;
use catalog_model::Revision;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{checksum::Checksum, encryption::Keys};

/// Added to a history's id to derive the id of the history that follows a rollback. The value is large so that the
/// first digits change, because people abbreviate ids to those digits.
const ROLLBACK_STEP: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
/// The maximum number of successive rollbacks of one Raft group that the archive is searched for.
const MAX_ROLLBACKS: usize = 1_000;
/// The number of revisions whose segments share a folder.
const FOLDER_REVISIONS: u64 = 100_000;
const PLAIN: &str = ".zst";
const ENCRYPTED: &str = ".zst.age";

/// Identifies a history (an unbroken sequence of revisions). It is the id that the Raft group got when it was founded
/// or restored, or an id derived from the group's after a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HistoryId(u128);

impl HistoryId {
    /// The history of the Raft group with this id. `None` if `group` is 0, which means that the group has no id yet.
    pub fn of(group: u128) -> Option<Self> {
        (group != 0).then_some(Self(group))
    }

    /// The id of the history that follows this history if all disks are rolled back. All archivers derive the same id.
    #[must_use]
    pub fn after_rollback(self) -> Self {
        Self(self.0.wrapping_add(ROLLBACK_STEP).max(1))
    }

    /// This id, followed by the ids of the histories that successive rollbacks would start.
    pub fn with_rollbacks(self) -> impl Iterator<Item = Self> {
        std::iter::successors(Some(self), |id| Some(id.after_rollback())).take(MAX_ROLLBACKS)
    }

    /// The last of [`HistoryId::with_rollbacks`] that is among `existing`.
    pub fn latest_in(self, existing: &[Self]) -> Option<Self> {
        self.with_rollbacks().filter(|id| existing.contains(id)).last()
    }

    pub(crate) fn notes(self) -> String {
        format!("{self}/notes/")
    }

    pub(crate) fn bases(self) -> String {
        format!("{self}/base/")
    }

    pub(crate) fn segments(self) -> String {
        format!("{self}/log/")
    }

    /// A listing position that sorts before the keys of all segments that end at revision `last` or later, and after
    /// the keys of all earlier segments.
    pub(crate) fn segments_from(self, last: Revision) -> String {
        format!("{self}/log/{:015}/{last:020}", last / FOLDER_REVISIONS)
    }
}

impl fmt::Display for HistoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl FromStr for HistoryId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let id = u128::from_str_radix(text, 16).ok().and_then(Self::of).filter(|id| id.to_string() == text);
        id.ok_or("a history has 32 hexadecimal digits, as catalogctl archive status prints them")
    }
}

/// The metadata that is encoded in the name of a base (a full backup).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BaseName {
    pub history: HistoryId,
    /// The base contains the state at this revision.
    pub revision: Revision,
    /// The time of the last write in the base, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The history from which the base's history was restored or rolled back.
    pub parent: Option<HistoryId>,
    pub keys: Keys,
    /// When the upload of the base began. This time makes the name unique.
    pub uploaded_ms: Option<u64>,
    /// The revision of the last erasure of customer data in the base, or 0 if there was none.
    pub erased_at: Option<Revision>,
}

impl BaseName {
    /// The object key: the base's path within the archive.
    pub fn key(&self) -> String {
        let at = part("at", self.uploaded_ms);
        let erased = part("erased", self.erased_at);
        let end = format!("{}{}{at}{erased}{}", part("of", self.parent), keys_part(self.keys), suffix(self.keys));
        format!("{}{:020}_{}{end}", self.history.bases(), self.revision, self.time_ms)
    }

    pub(crate) fn parse(history: HistoryId, key: &str) -> Option<Self> {
        let (parts, keys) = split(key)?;
        let revision = parts.first()?.parse().ok()?;
        let time_ms = parts.get(1)?.parse().ok()?;
        let parent = find(&parts, "of");
        let uploaded_ms = find(&parts, "at");
        let erased_at = find(&parts, "erased");
        Some(Self { history, revision, time_ms, parent, keys, uploaded_ms, erased_at }).filter(|name| name.key() == key)
    }
}

/// The metadata that is encoded in the name of a log segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SegmentName {
    pub history: HistoryId,
    pub first: Revision,
    pub last: Revision,
    /// The latest time of the segment's entries, in milliseconds since the Unix epoch, or 0 if no entry has a time.
    pub time_ms: u64,
    /// Whether an entry of the segment erases a customer's data.
    pub has_erasure: bool,
    pub keys: Keys,
    pub checksum: Option<Checksum>,
}

impl SegmentName {
    /// The object key: the segment's path within the archive.
    pub fn key(&self) -> String {
        let Self { history, first, last, time_ms, has_erasure, keys, checksum } = *self;
        let erasure = if has_erasure { "_erasure" } else { "" };
        let end = format!("{erasure}{}{}{}", keys_part(keys), part("sum", checksum), suffix(keys));
        format!("{}_from-{first}_{time_ms}{end}", history.segments_from(last))
    }

    pub(crate) fn parse(history: HistoryId, key: &str) -> Option<Self> {
        let (parts, keys) = split(key)?;
        let last = parts.first()?.parse().ok()?;
        let first = find(&parts, "from")?;
        let time_ms = parts.get(2)?.parse().ok()?;
        let has_erasure = parts.contains(&"erasure");
        let checksum = find(&parts, "sum");
        let name = Self { history, first, last, time_ms, has_erasure, keys, checksum };
        ((1..=last).contains(&first) && name.key() == key).then_some(name)
    }
}

fn suffix(keys: Keys) -> &'static str {
    if keys == Keys::None { PLAIN } else { ENCRYPTED }
}

fn keys_part(keys: Keys) -> String {
    if let Keys::Hashed(hash) = keys { format!("_to-{hash:08x}") } else { String::new() }
}

/// Formats an optional part of an object's name as `_LABEL-VALUE`, or as nothing for `None`.
pub(crate) fn part(label: &str, value: Option<impl fmt::Display>) -> String {
    value.map_or_else(String::new, |value| format!("_{label}-{value}"))
}

/// Finds the part `LABEL-VALUE` among the `parts` of an object's name, and parses its value.
pub(crate) fn find<T: FromStr>(parts: &[&str], label: &str) -> Option<T> {
    parts.iter().find_map(|part| part.strip_prefix(label)?.strip_prefix('-')?.parse().ok())
}

/// Splits the file name of an object key at underscores. Also returns the encryption keys that the name records.
fn split(key: &str) -> Option<(Vec<&str>, Keys)> {
    let (_, name) = key.rsplit_once('/')?;
    let Some(name) = name.strip_suffix(ENCRYPTED) else {
        return Some((name.strip_suffix(PLAIN)?.split('_').collect(), Keys::None));
    };
    let parts = Vec::from_iter(name.split('_'));
    let hash = find::<String>(&parts, "to").and_then(|hash| u32::from_str_radix(&hash, 16).ok());
    Some((parts, hash.map_or(Keys::Unknown, Keys::Hashed)))
}

/// Formats milliseconds since the Unix epoch as an RFC 3339 time.
pub fn format_time(time_ms: u64) -> String {
    let time = i64::try_from(time_ms).ok().filter(|ms| *ms > 0).and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.map_or_else(|| "an unknown time".to_owned(), |time| format!("{time:.3}"))
}

/// Parses an RFC 3339 time with any UTC offset into milliseconds since the Unix epoch.
pub fn parse_time(text: &str) -> anyhow::Result<u64> {
    u64::try_from(text.parse::<Timestamp>()?.as_millisecond()).context("the time is before 1970: give a later one")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HISTORY: HistoryId = HistoryId(0xab);

    #[test]
    fn names_keep_their_form() {
        let (history, parent, keys) = (HISTORY, Some(HistoryId(1)), Keys::None);
        let old = BaseName { history, revision: 7, time_ms: 99, parent, keys, uploaded_ms: None, erased_at: None };
        let new = BaseName { keys: Keys::Hashed(10), uploaded_ms: Some(100), erased_at: Some(0), ..old };
        for (base, end) in [(old, ".zst"), (new, "_to-0000000a_at-100_erased-0.zst.age")] {
            assert_eq!(base.key(), format!("{HISTORY}/base/00000000000000000007_99_of-{:032}{end}", 1));
            assert_eq!(BaseName::parse(HISTORY, &base.key()), Some(base));
        }
        let keys = Keys::Unknown;
        let old = SegmentName { history, first: 8, last: 200_001, time_ms: 5, has_erasure: true, keys, checksum: None };
        let new = SegmentName { keys: Keys::None, checksum: Some(Checksum::of(b"abc")), ..old };
        for (segment, end) in [(old, ".zst.age"), (new, "_sum-3-900150983cd24fb0d6963f7d28e17f72.zst")] {
            let key = format!("{HISTORY}/log/000000000000002/00000000000000200001_from-8_5_erasure{end}");
            assert_eq!(segment.key(), key);
            assert_eq!(SegmentName::parse(HISTORY, &key), Some(segment));
            assert!(HISTORY.segments_from(200_001) < key && key < HISTORY.segments_from(200_002));
        }
    }

    #[test]
    fn the_latest_rollback_is_found_although_earlier_ones_are_deleted() {
        let second = HISTORY.after_rollback().after_rollback();
        assert_eq!(second.to_string(), "3c6ef372fe94f82be73980c0b9db9115");
        assert_eq!(HISTORY.latest_in(&[second, HistoryId(1), HISTORY]), Some(second));
        assert_eq!(HISTORY.latest_in(&[HistoryId(1)]), None);
    }

    #[test]
    fn other_files_are_not_taken_for_objects() {
        for name in ["notes.txt", "7_99.zst", "00000000000000000007_99_copy.zst", "00000000000000000007_99.zst.bak"] {
            assert_eq!(BaseName::parse(HISTORY, &format!("{HISTORY}/base/{name}")), None, "{name}");
        }
        let backwards = format!("{}_from-9_5.zst", HISTORY.segments_from(8));
        assert_eq!(SegmentName::parse(HISTORY, &backwards), None);
    }

    #[test]
    fn a_time_needs_its_offset() {
        assert_eq!(format_time(parse_time("2026-12-24T15:00:00+01:00").unwrap()), "2026-12-24T14:00:00.000Z");
        assert!(parse_time("2026-12-24T15:00:00").is_err());
    }
}
