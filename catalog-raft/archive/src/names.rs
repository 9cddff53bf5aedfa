//! The names of objects. Numbers have a fixed width, so names sort by revision.
//!
//! ```text
//! HISTORY/base/REVISION_TIME[_of-HISTORY].zst[.age]
//! HISTORY/log/FOLDER/LAST_from-FIRST_TIME[_erasure].zst[.age]
//! ```
//!
//! A segment's name begins with its last revision, so that a listing can start at the first segment that a base needs.

use std::{fmt, str::FromStr};

use anyhow::Context;
use catalog_model::Revision;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The segments of so many revisions share a folder.
const FOLDER_REVISIONS: u64 = 100_000;
const PLAIN: &str = ".zst";
const ENCRYPTED: &str = ".zst.age";

/// Identifies a history: the id of the group that one founding or restore began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HistoryId(u128);

impl HistoryId {
    /// Of a group, unless that has no id yet.
    pub fn of(group: u128) -> Option<Self> {
        (group != 0).then_some(Self(group))
    }

    pub(crate) fn bases(self) -> String {
        format!("{self}/base/")
    }

    pub(crate) fn segments(self) -> String {
        format!("{self}/log/")
    }

    /// Sorts before all segments that end at `last` or later, and after all others.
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

/// What the name of a base says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BaseName {
    pub history: HistoryId,
    /// It has everything up to this revision.
    pub revision: Revision,
    /// The time of its last write, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The history from whose backup this one was restored.
    pub parent: Option<HistoryId>,
    pub is_encrypted: bool,
}

impl BaseName {
    /// The key of the object.
    pub fn key(&self) -> String {
        let parent = self.parent.map_or_else(String::new, |parent| format!("_of-{parent}"));
        format!("{}{:020}_{}{parent}{}", self.history.bases(), self.revision, self.time_ms, suffix(self.is_encrypted))
    }

    pub(crate) fn parse(history: HistoryId, key: &str) -> Option<Self> {
        let (mut parts, is_encrypted) = split(key)?;
        let (revision, time_ms) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
        let parent = parts.next().and_then(|part| part.strip_prefix("of-")?.parse().ok());
        Some(Self { history, revision, time_ms, parent, is_encrypted }).filter(|name| name.key() == key)
    }
}

/// What the name of a segment says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SegmentName {
    pub history: HistoryId,
    pub first: Revision,
    pub last: Revision,
    /// The greatest time of its entries, in milliseconds since the Unix epoch; 0 if none has a time.
    pub time_ms: u64,
    /// Whether it erases a customer.
    pub has_erasure: bool,
    pub is_encrypted: bool,
}

impl SegmentName {
    /// The key of the object.
    pub fn key(&self) -> String {
        let Self { history, first, last, time_ms, has_erasure, is_encrypted } = *self;
        let erasure = if has_erasure { "_erasure" } else { "" };
        format!("{}_from-{first}_{time_ms}{erasure}{}", history.segments_from(last), suffix(is_encrypted))
    }

    pub(crate) fn parse(history: HistoryId, key: &str) -> Option<Self> {
        let (mut parts, is_encrypted) = split(key)?;
        let (last, first) = (parts.next()?.parse().ok()?, parts.next()?.strip_prefix("from-")?.parse().ok()?);
        let (time_ms, has_erasure) = (parts.next()?.parse().ok()?, parts.next().is_some());
        let name = Self { history, first, last, time_ms, has_erasure, is_encrypted };
        ((1..=last).contains(&first) && name.key() == key).then_some(name)
    }
}

fn suffix(is_encrypted: bool) -> &'static str {
    if is_encrypted { ENCRYPTED } else { PLAIN }
}

/// The parts of a file name, and whether the object is encrypted.
fn split(key: &str) -> Option<(impl Iterator<Item = &str>, bool)> {
    let (_, name) = key.rsplit_once('/')?;
    let is_encrypted = name.ends_with(ENCRYPTED);
    Some((name.strip_suffix(suffix(is_encrypted))?.split('_'), is_encrypted))
}

/// Milliseconds since the Unix epoch in RFC 3339.
pub fn format_time(time_ms: u64) -> String {
    let time = i64::try_from(time_ms).ok().filter(|ms| *ms > 0).and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.map_or_else(|| "an unknown time".to_owned(), |time| format!("{time:.3}"))
}

/// The reverse of [`format_time`], with any offset.
pub fn parse_time(text: &str) -> anyhow::Result<u64> {
    u64::try_from(text.parse::<Timestamp>()?.as_millisecond()).context("it is before 1970")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HISTORY: HistoryId = HistoryId(0xab);

    #[test]
    fn names_keep_their_form() {
        let parent = Some(HistoryId(1));
        let base = BaseName { history: HISTORY, revision: 7, time_ms: 99, parent, is_encrypted: false };
        assert_eq!(base.key(), format!("{HISTORY}/base/00000000000000000007_99_of-{:032}.zst", 1));
        assert_eq!(BaseName::parse(HISTORY, &base.key()), Some(base));
        let segment = SegmentName {
            history: HISTORY,
            first: 8,
            last: 200_001,
            time_ms: 5,
            has_erasure: true,
            is_encrypted: true,
        };
        let key = format!("{HISTORY}/log/000000000000002/00000000000000200001_from-8_5_erasure.zst.age");
        assert_eq!(segment.key(), key);
        assert_eq!(SegmentName::parse(HISTORY, &key), Some(segment));
        assert!(HISTORY.segments_from(200_001) < key && key < HISTORY.segments_from(200_002));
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
