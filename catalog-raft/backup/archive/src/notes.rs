//! Notes: empty objects in `HISTORY/notes/` that keep their data in their names, so that a listing reads them all.

use std::time::Duration;

use catalog_model::Revision;

use crate::{
    checksum::Checksum,
    encryption::Keys,
    names::{HistoryId, find, part},
};

/// Records that the archive was complete at `time_ms` or later: `revision` was the store's newest revision, and the
/// archive contained everything up to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Heartbeat {
    pub revision: Revision,
    pub time_ms: u64,
}

impl Heartbeat {
    pub const INTERVAL: Duration = Duration::from_secs(10);
}

/// The point where a history branched from its parent, by a restore or a rollback.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    pub parent: HistoryId,
    /// The history shares its parent's revisions at least up to this revision.
    pub shared: Revision,
    /// All erasures of customer data that the history made after branching have revisions greater than this.
    pub erasures_after: Revision,
    /// When an archiver first saw the new history, in milliseconds since the Unix epoch.
    pub time_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Note {
    /// The checksum of the base with this revision and upload time. The checksum cannot be in the base's name, which is
    /// chosen before the content is known.
    BaseChecksum {
        revision: Revision,
        uploaded_ms: u64,
        checksum: Checksum,
    },
    /// The result of a drill (`archive verify`). A successful drill replaces all earlier results.
    Drill {
        time_ms: u64,
        has_failed: bool,
    },
    /// The recipients for which a successful drill had a private key.
    DrilledKeys {
        time_ms: u64,
        keys: Keys,
    },
    /// The number of accounting discrepancies that a successful drill found, if it found any.
    DrillDifferences {
        time_ms: u64,
        count: u64,
    },
    /// Marks the drill with this time as superseded, even if its notes cannot be deleted.
    DrillReplaced {
        time_ms: u64,
    },
    Heartbeat(Heartbeat),
    Origin(Origin),
}

impl Note {
    /// The object key: the note's path within the archive.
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
