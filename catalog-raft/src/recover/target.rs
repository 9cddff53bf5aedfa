//! Finds the revision to recover, and the bases that lead to it.

use std::str::FromStr;

use anyhow::{Context, bail, ensure};
use archive::{BaseName, History, format_time, parse_time};
use catalog_model::Revision;
use openraft::EntryPayload;
use server_kit::output::note;

use super::source::{Source, with_advice};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    Revision(Revision),
    /// Before the first entry that is later than this, in milliseconds since the Unix epoch.
    Time(u64),
}

impl FromStr for Until {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // Other commands print revisions with commas.
        let revision = text.replace(',', "").parse().map(Self::Revision);
        revision.or_else(|_| parse_time(text).map(Self::Time)).map_err(
            |_| "give a revision, or a time with its offset, such as 2026-12-24T14:30:00Z or 2026-12-24T15:30+01:00",
        )
    }
}

/// Lists the segments that may be needed, and returns the last revision to apply.
pub(super) async fn find(source: &Source, history: &mut History, until: Option<Until>) -> anyhow::Result<Revision> {
    let after = match until {
        None => second_base(history, Revision::MAX),
        Some(Until::Revision(revision)) => second_base(history, revision),
        Some(Until::Time(_)) => 0,
    };
    history.list_segments(&source.store, after, None).await?;
    let end = history.end();
    match until {
        None => Ok(end),
        Some(Until::Revision(revision)) => {
            ensure!(
                revision <= end,
                "this history ends at revision {end}, before {revision}: omit --until to get all of it"
            );
            Ok(revision)
        }
        Some(Until::Time(time_ms)) => before_first_later(source, history, time_ms).await,
    }
}

/// The revision of the base before the newest one up to `revision`: a recovery falls back to it.
fn second_base(history: &History, revision: Revision) -> Revision {
    history.bases.iter().map(|(base, _)| base.revision).filter(|base| *base <= revision).nth_back(1).unwrap_or(0)
}

/// The revision before the first entry that is later than `time_ms`. Clocks can go backwards, so entries after it may be earlier.
async fn before_first_later(source: &Source, history: &History, time_ms: u64) -> anyhow::Result<Revision> {
    let mut target = history.end();
    let later = history.segments.iter().filter(|segment| segment.time_ms > time_ms).min_by_key(|segment| segment.first);
    if let Some(name) = later {
        for entry in source.segment(name).await.map_err(|error| with_advice(error, name.first - 1))?.entries {
            if let EntryPayload::Normal(batch) = &entry.payload
                && batch.decode()?.1.time_ms > time_ms
            {
                target = entry.log_id.index - 1;
                break;
            }
        }
    }
    // Then the first later entry is in no segment.
    if let Some((base, _)) = history.bases.iter().find(|(base, _)| base.time_ms > time_ms && base.revision <= target) {
        let before = history.spans().into_iter().rfind(|span| span.last < base.revision);
        let before = before.map(|span| format!("--until {} ({}) or ", span.last, format_time(span.last_ms)));
        bail!(
            "the archive lacks the log at {}: the nearest is {}--until {} ({})",
            format_time(time_ms),
            before.unwrap_or_default(),
            base.revision,
            format_time(base.time_ms)
        );
    }
    match later {
        Some(_) => note(format_args!("revision {} is the first after {}", target + 1, format_time(time_ms))),
        None => note(format_args!("this history has nothing after {}", format_time(time_ms))),
    }
    Ok(target)
}

/// The bases from which the listed segments lead to `target`, the newest first. There is at least one.
pub(super) fn bases(history: &History, target: Revision) -> anyhow::Result<Vec<BaseName>> {
    let earlier = history.bases.iter().rev().map(|(base, _)| *base).filter(|base| base.revision <= target);
    let newest = earlier.clone().next().with_context(|| {
        let oldest = history.bases.first().map_or(0, |(base, _)| base.revision);
        format!("this history begins at revision {oldest}, after {target}: see catalogctl archive status")
    })?;
    let reached = history.reach(newest.revision);
    if reached < target {
        let last_missing = history.missing_after(reached).first().map_or(target, |(_, last)| *last);
        bail!(
            "the archive has a gap: revisions {} to {last_missing} are missing. Put their segments back, or recover what is \
             before them with --until {reached}",
            reached + 1
        );
    }
    Ok(earlier.take_while(|base| history.reach(base.revision) >= target).collect())
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use archive::{HistoryId, Identities, Recipients, Segment, Store};
    use catalog_rules::Level;
    use cluster_config::ArchiveUrl;

    use super::*;
    use crate::{
        disk::codec::{StoredEntry, StoredLogId, StoredPayload, to_bytes},
        raft::{Batch, Commands},
    };

    #[tokio::test]
    async fn a_time_stops_before_the_first_later_entry_although_the_clock_went_back() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(&ArchiveUrl::Folder(folder.path().into())).unwrap();
        store.prepare().await.unwrap();
        let id = HistoryId::of(1).unwrap();
        for (first, times) in [(11, [200, 300]), (13, [900, 400]), (15, [500, 1000])] {
            let entry = |(index, time_ms)| {
                let Batch(bytes) = Batch::encode(Level::Six, &Commands::new(time_ms, Vec::new()));
                to_bytes(&StoredEntry { log_id: StoredLogId { term: 1, index }, payload: StoredPayload::Batch(bytes) })
                    .into()
            };
            let (time_ms, entries) = (times[0].max(times[1]), (first..).zip(times).map(entry).collect());
            let segment =
                Segment { history: id, first, last: first + 1, time_ms, has_erasure: false, state_hash: None, entries };
            let (name, object) = segment.pack(&Recipients::default()).unwrap();
            store.create(&name.key(), object.into()).await.unwrap();
        }
        let base = |(revision, time_ms)| {
            (BaseName { history: id, revision, time_ms, parent: None, is_encrypted: false }, UNIX_EPOCH)
        };
        let history =
            History { id, bases: [(10, 100), (14, 400), (30, 3000)].map(base).into(), segments: Vec::new(), bytes: 0 };
        let source = Source { store, identities: Identities::default() };
        let until = async |time_ms| find(&source, &mut history.clone(), Some(Until::Time(time_ms))).await;
        for (time_ms, revision) in [(100, 10), (299, 11), (300, 12), (600, 12), (900, 15), (3000, 30)] {
            assert_eq!(until(time_ms).await.unwrap(), revision, "{time_ms}");
        }
        assert!(until(99).await.unwrap_err().to_string().contains("nearest is --until 10"));
        assert!(until(2000).await.unwrap_err().to_string().contains("nearest is --until 16"));
    }
}
