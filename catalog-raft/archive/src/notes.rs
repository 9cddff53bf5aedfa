//! Notes: empty objects in `HISTORY/notes/` whose names say it all, so that listing them reads them.

use std::time::Duration;

use catalog_model::Revision;

use crate::{
    checksum::Checksum,
    encryption::Keys,
    names::{HistoryId, find, part},
};

/// At `time_ms` or later, the store had no revision after `revision`, and the archive had all up to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Heartbeat {
    pub revision: Revision,
    pub time_ms: u64,
}

impl Heartbeat {
    pub const INTERVAL: Duration = Duration::from_secs(10);
}

/// Where a history branched from another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    pub parent: HistoryId,
    /// It has the parent's revisions at least up to this one.
    pub shared: Revision,
    /// Its own erasures are after this revision.
    pub erasures_after: Revision,
    /// When an archiver first saw it.
    pub time_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Note {
    /// That of the base with this revision and time of upload, which is named before its content is known.
    BaseChecksum {
        revision: Revision,
        uploaded_ms: u64,
        checksum: Checksum,
    },
    /// The result of `archive verify`. A good one replaces all earlier ones.
    Drill {
        time_ms: u64,
        has_failed: bool,
    },
    /// The recipients for which a good drill had a key. It is a note of its own, because 1.2.0 ignores a drill with a longer name.
    DrilledKeys {
        time_ms: u64,
        keys: Keys,
    },
    /// How many differences a good drill has found in the books, if any. 1.4.0 ignores this note.
    DrillDifferences {
        time_ms: u64,
        count: u64,
    },
    /// The drill of this time no longer counts, even if its notes cannot be deleted. 1.3.0 ignores this note.
    DrillReplaced {
        time_ms: u64,
    },
    Heartbeat(Heartbeat),
    Origin(Origin),
}

impl Note {
    /// The key of the object.
    pub fn key(&self, history: HistoryId) -> String {
        let (kind, time_ms, rest) = match *self {
            Self::BaseChecksum { revision, uploaded_ms, checksum } => {
                ("base", uploaded_ms, format!("_revision-{revision}_sum-{checksum}"))
            }
            Self::Drill { time_ms, has_failed } => ("drill", time_ms, part("failed", Some(has_failed))),
            Self::DrilledKeys { time_ms, keys } => ("drill", time_ms, format!("_to-{keys}")),
            Self::DrillDifferences { time_ms, count } => ("drill", time_ms, part("differences", Some(count))),
            Self::DrillReplaced { time_ms } => ("drill", time_ms, "_replaced".to_owned()),
            Self::Heartbeat(Heartbeat { revision, time_ms }) => ("heartbeat", time_ms, format!("_revision-{revision}")),
            Self::Origin(Origin { parent, shared, erasures_after, time_ms }) => {
                ("origin", time_ms, format!("_of-{parent}_revision-{shared}_erasures-{erasures_after}"))
            }
        };
        format!("{}{kind}_at-{time_ms}{rest}", history.notes())
    }

    pub(crate) fn parse(history: HistoryId, key: &str) -> Option<Self> {
        let parts = Vec::from_iter(key.rsplit_once('/')?.1.split('_'));
        let time_ms = find(&parts, "at")?;
        let revision = find(&parts, "revision");
        let note = match parts[0] {
            "base" => Self::BaseChecksum { revision: revision?, uploaded_ms: time_ms, checksum: find(&parts, "sum")? },
            "drill" if parts.contains(&"replaced") => Self::DrillReplaced { time_ms },
            "drill" => match (find(&parts, "failed"), find(&parts, "differences")) {
                (Some(has_failed), _) => Self::Drill { time_ms, has_failed },
                (None, Some(count)) => Self::DrillDifferences { time_ms, count },
                (None, None) => Self::DrilledKeys { time_ms, keys: find(&parts, "to")? },
            },
            "heartbeat" => Self::Heartbeat(Heartbeat { revision: revision?, time_ms }),
            "origin" => {
                let parent = find(&parts, "of")?;
                let erasures_after = find(&parts, "erasures")?;
                Self::Origin(Origin { parent, shared: revision?, erasures_after, time_ms })
            }
            _ => return None,
        };
        (note.key(history) == key).then_some(note)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_keep_their_form() {
        let history = HistoryId::of(1).unwrap();
        for name in [
            "base_at-9_revision-7_sum-3-900150983cd24fb0d6963f7d28e17f72".to_owned(),
            "drill_at-9_failed-true".to_owned(),
            "drill_at-9_to-0000abcd".to_owned(),
            "drill_at-9_replaced".to_owned(),
            "drill_at-9_differences-3".to_owned(),
            "drill_at-9_to-none".to_owned(),
            "heartbeat_at-9_revision-7".to_owned(),
            format!("origin_at-9_of-{history}_revision-7_erasures-8"),
        ] {
            let key = format!("{history}/notes/{name}");
            assert!(Note::parse(history, &key).is_some(), "{name}");
            assert_eq!(Note::parse(history, &format!("{key}.bak")), None);
        }
    }
}
