//! Finds the revision to recover.

use std::{str::FromStr, time::Duration};

use anyhow::{bail, ensure};
use archive::{Heartbeat, History, format_time, parse_time};
use catalog_model::Revision;
use openraft::EntryPayload;
use server_kit::output::note;
use tokio::time::{Instant, sleep};

use super::{
    shortfall::Shortfall,
    source::{Source, is_unusable},
};
use crate::group::clocks::now_ms;

/// How long to wait for the next heartbeat of a running archiver.
const HEARTBEAT_TIMEOUT: Duration = Heartbeat::INTERVAL.saturating_mul(3);
const HEARTBEAT_POLL: Duration = Duration::from_secs(1);
/// By how much correct clocks may differ.
const CLOCK_SLACK_MS: u64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    Revision(Revision),
    /// Recover up to just before the first entry that is later than this time, in milliseconds since the Unix epoch.
    Time(u64),
}

impl FromStr for Until {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // Accept commas, because other commands print revisions with thousands separators.
        let revision = text.replace(',', "").parse().map(Self::Revision);
        revision.or_else(|_| parse_time(text).map(Self::Time)).map_err(
            |_| "give a revision, or a time with its offset, such as 2026-12-24T14:30:00Z or 2026-12-24T15:30+01:00",
        )
    }
}

/// Resolves `until` to the last revision to apply, and lists in `history` the segments that follow the preceding base
/// backup.
pub(super) async fn find(
    source: &Source,
    history: &mut History,
    until: Option<Until>,
    shortfall: Shortfall,
) -> anyhow::Result<Revision> {
    let revisions = history.bases.iter().map(|base| base.name.revision);
    let after = match until {
        None => history.newest_base(),
        Some(Until::Revision(revision)) => revisions.filter(|base| *base <= revision).max().unwrap_or(0),
        Some(Until::Time(_)) => 0,
    };
    history.list_segments(&source.store, after, None).await?;
    let end = history.end();
    match until {
        None => Ok(end),
        Some(Until::Revision(revision)) if revision <= end => Ok(revision),
        Some(Until::Revision(revision)) => {
            let obstacle = format_args!("this history ends at revision {end}, before {revision}");
            shortfall.of_revision(obstacle, end, history.last_write_ms()).map(|()| end)
        }
        Some(Until::Time(time_ms)) => {
            wait_for(source, history, time_ms).await?;
            at_time(source, history, time_ms, shortfall).await
        }
    }
}

/// The time up to which the archived history is known to be complete.
fn known_ms(history: &History) -> u64 {
    let writes = history.segments.iter().map(|segment| segment.name.time_ms);
    let bases = history.bases.iter().map(|base| base.name.time_ms);
    writes.chain(bases).chain(history.heartbeat().map(|heartbeat| heartbeat.time_ms)).max().unwrap_or(0)
}

/// If `time_ms` has only just passed and an archiver seems to be running, waits for the archive to reach that time.
async fn wait_for(source: &Source, history: &mut History, time_ms: u64) -> anyhow::Result<()> {
    let began = Instant::now();
    let timeout_ms = HEARTBEAT_TIMEOUT.as_millis() as u64;
    let is_expected = |history: &History| {
        // Any recent object shows that an archiver is running. A new archiver has not written a heartbeat yet.
        let known_ms = known_ms(history);
        known_ms < time_ms && time_ms.max(now_ms()) - known_ms < timeout_ms && began.elapsed() < HEARTBEAT_TIMEOUT
    };
    if is_expected(history) {
        note(format_args!("waiting up to {} s for the archiver to reach that time", HEARTBEAT_TIMEOUT.as_secs()));
    }
    while is_expected(history) {
        sleep(HEARTBEAT_POLL).await;
        history.notes = History::with_bases(&source.store, history.id).await?.notes;
        history.list_segments(&source.store, history.last_object(), None).await?;
    }
    Ok(())
}

/// The revision before the first entry that is later than `time_ms`.
async fn at_time(source: &Source, history: &History, time_ms: u64, shortfall: Shortfall) -> anyhow::Result<Revision> {
    let time = format_time(time_ms);
    let entries = from_first_later(source, history, time_ms, shortfall).await?;
    let target = entries.first().map_or(history.end(), |(revision, _)| revision - 1);
    // If a base at or before `target` is already later than the requested time, the first later entry is missing from
    // the log.
    let mut bases = history.bases.iter().map(|base| base.name);
    if let Some(base) = bases.find(|base| base.time_ms > time_ms && base.revision <= target) {
        let Some(before) = history.spans().into_iter().rfind(|span| span.last < base.revision) else {
            bail!(before_first_base(history, time));
        };
        let after = format!("--until {} ({})", base.revision, format_time(base.time_ms));
        let obstacle = format_args!("the archive lacks the log at {time}, and goes on with {after}");
        return shortfall.of_revision(obstacle, before.last, before.last_ms).map(|()| before.last);
    }
    let Some(&(first, first_ms)) = entries.first() else {
        if known_ms(history) < time_ms {
            let known = format_time(known_ms(history));
            let obstacle = format_args!("the archive ends at {known}, so it may lack writes before {time}");
            shortfall.of_revision(obstacle, target, history.last_write_ms())?;
        } else {
            note(format_args!("this history has nothing after {time}"));
        }
        return Ok(target);
    };
    let segments = history.segments.iter().map(|segment| (segment.name.last, segment.name.time_ms));
    let later = entries.iter().copied().chain(segments).filter(|&(revision, its_ms)| revision > first && its_ms > 0);
    let is_impossible = |its_ms: u64| its_ms + CLOCK_SLACK_MS < first_ms;
    let contradiction = (later.clone().filter(|&(_, its_ms)| its_ms <= time_ms).max())
        .or_else(|| later.filter(|&(_, its_ms)| is_impossible(its_ms)).min())
        .or_else(|| {
            let heartbeat = history.heartbeat().filter(|it| it.revision >= first && is_impossible(it.time_ms))?;
            Some((heartbeat.revision, heartbeat.time_ms))
        });
    if let Some((other, other_ms)) = contradiction {
        let first_time = format_time(first_ms);
        let other_time = format_time(other_ms);
        let obstacle = format!(
            "a clock was wrong: revision {first} is dated {first_time}, but the store was at revision {other} at {other_time}"
        );
        ensure!(shortfall.is_allowed, "{obstacle}. Choose a revision, such as --until {target} or --until {other}");
        note(format_args!("WARNING: {obstacle}. The backup ends before revision {first}"));
    }
    note(format_args!("revision {first} is the first after {time}"));
    Ok(target)
}

/// The revisions and times of the first entry that is later than `time_ms`, and of the rest of its segment.
async fn from_first_later(
    source: &Source,
    history: &History,
    time_ms: u64,
    shortfall: Shortfall,
) -> anyhow::Result<Vec<(Revision, u64)>> {
    let mut later = Vec::from_iter(history.segments.iter().map(|it| it.name).filter(|name| name.time_ms > time_ms));
    later.sort_by_key(|name| name.first);
    let Some(&first) = later.first() else { return Ok(Vec::new()) };
    // All entries before the segment `first` are early enough, so only a copy that starts at the same revision can
    // replace it.
    let mut obstacle = String::new();
    for name in later.iter().take_while(|name| name.first == first.first) {
        let entries = match source.segment(name).await {
            Err(error) if is_unusable(&error) => {
                obstacle = format!("{error:#}");
                continue;
            }
            segment => segment?.entries,
        };
        let mut times = Vec::new();
        for entry in entries {
            if let EntryPayload::Normal(batch) = &entry.payload {
                times.push((entry.log_id.index, batch.decode()?.1.time_ms));
            }
        }
        return Ok(times.into_iter().skip_while(|&(_, its_ms)| its_ms <= time_ms).collect());
    }
    let before = history.segments.iter().rfind(|segment| segment.name.last < first.first);
    shortfall.of_revision(obstacle, first.first - 1, before.map_or(0, |segment| segment.name.time_ms))?;
    Ok(vec![(first.first, first.time_ms)])
}

/// The error message for a `target` that lies before the first base backup of `history`.
pub(super) fn before_first_base(history: &History, target: impl std::fmt::Display) -> String {
    let (revision, time_ms) = history.bases.first().map_or((0, 0), |base| (base.name.revision, base.name.time_ms));
    let parent = history.parent().map(|id| format!(", and earlier states are in its parent: --history {id}"));
    format!(
        "this history begins at revision {revision} of {}, after {target}: the nearest is --until {revision}{}",
        format_time(time_ms),
        parent.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use archive::{BaseName, HistoryId, Identities, Keys, Note, Recipients, Segment, Store};
    use catalog_rules::Level;
    use cluster_layout::ArchiveUrl;
    use tempfile::TempDir;

    use super::*;
    use crate::{
        disk::codec::{StoredEntry, StoredLogId, StoredPayload, to_bytes},
        raft::{Batch, Commands},
    };

    const YEAR_MS: u64 = 365 * 86_400_000;

    struct Archive {
        source: Source,
        id: HistoryId,
        _folder: TempDir,
    }

    impl Archive {
        /// With a base at revision 10 and time 100, and a segment for each list of times.
        async fn new(segments: &[&[u64]]) -> Self {
            let (folder, id) = (tempfile::tempdir().unwrap(), HistoryId::of(1).unwrap());
            let store = Store::open(&ArchiveUrl::Folder(folder.path().into())).unwrap();
            store.prepare(id).await.unwrap();
            let mut first = 11;
            for times in segments {
                let entry = |(index, time_ms): (u64, &u64)| {
                    let Batch(bytes) = Batch::encode(Level::Six, &Commands::new(*time_ms, Vec::new()));
                    let log_id = StoredLogId { term: 1, index };
                    to_bytes(&StoredEntry { log_id, payload: StoredPayload::Batch(bytes) }).into()
                };
                let (time_ms, entries) = (*times.iter().max().unwrap(), (first..).zip(*times).map(entry).collect());
                let last = first + times.len() as u64 - 1;
                let segment =
                    Segment { history: id, first, last, time_ms, has_erasure: false, state_hash: None, entries };
                let (name, object) = segment.pack(&Recipients::default()).unwrap();
                store.create(&name.key(), object.into()).await.unwrap();
                first = last + 1;
            }
            let archive = Self { source: Source { store, identities: Identities::default() }, id, _folder: folder };
            archive.add_base(10, 100).await;
            archive
        }

        async fn add_base(&self, revision: Revision, time_ms: u64) {
            let (history, parent, keys) = (self.id, HistoryId::of(2), Keys::None);
            let name = BaseName { history, revision, time_ms, parent, keys, uploaded_ms: None, erased_at: None };
            self.source.store.create(&name.key(), "a base".into()).await.unwrap();
        }

        async fn add_heartbeat(&self, revision: Revision, time_ms: u64) {
            self.source.store.note(self.id, Note::Heartbeat(Heartbeat { revision, time_ms })).await.unwrap();
        }

        async fn until(&self, time_ms: u64, is_allowed: bool) -> Result<Revision, String> {
            let mut history = History::with_bases(&self.source.store, self.id).await.unwrap();
            let found = find(&self.source, &mut history, Some(Until::Time(time_ms)), Shortfall { is_allowed }).await;
            found.map_err(|error| error.to_string())
        }

        async fn assert_refused(&self, time_ms: u64, words: &str) {
            let why = self.until(time_ms, false).await.unwrap_err();
            assert!(why.contains(words), "{why}");
        }
    }

    #[tokio::test]
    async fn a_time_stops_before_the_first_later_entry() {
        let archive = Archive::new(&[&[200, 300], &[400, 900]]).await;
        archive.add_base(30, 3000).await;
        for (time_ms, revision) in [(100, 10), (299, 11), (300, 12), (600, 13), (3000, 30)] {
            assert_eq!(archive.until(time_ms, false).await, Ok(revision), "{time_ms}");
        }
        archive
            .assert_refused(99, &format!("--until 10, and earlier states are in its parent: --history {:032}", 2))
            .await;
        archive.assert_refused(2000, "goes on with --until 30").await;
        assert_eq!(archive.until(2000, true).await, Ok(14));
    }

    #[tokio::test]
    async fn a_time_after_the_end_is_reached_only_with_a_heartbeat() {
        let archive = Archive::new(&[&[200, 300]]).await;
        archive.assert_refused(500, "--until 12 or --allow-partial").await;
        assert_eq!(archive.until(500, true).await, Ok(12));
        archive.add_heartbeat(12, 500).await;
        assert_eq!(archive.until(500, false).await, Ok(12));
        archive.assert_refused(501, "it may lack writes").await;
    }

    #[tokio::test]
    async fn the_first_heartbeat_of_a_new_archiver_is_awaited() {
        let now = now_ms();
        let archive = Archive::new(&[&[now - 1]]).await;
        let mut history = History::with_bases(&archive.source.store, archive.id).await.unwrap();
        archive.add_heartbeat(11, now).await;
        let found = find(&archive.source, &mut history, Some(Until::Time(now)), Shortfall { is_allowed: false }).await;
        assert_eq!(found.unwrap(), 11);
    }

    #[tokio::test]
    async fn a_wrong_clock_is_refused_with_both_revisions() {
        let ahead = Archive::new(&[&[200, YEAR_MS, 400], &[500, 600]]).await;
        ahead.assert_refused(700, "--until 11 or --until 15").await;
        ahead.assert_refused(450, "--until 11 or --until 13").await;
        ahead.assert_refused(300, "--until 11 or --until 13").await;
        assert_eq!((ahead.until(700, true).await, ahead.until(150, false).await), (Ok(11), Ok(10)));

        let behind = Archive::new(&[&[200, 300], &[1]]).await;
        behind.assert_refused(250, "--until 11 or --until 13").await;

        let last_is_ahead = Archive::new(&[&[200, YEAR_MS]]).await;
        last_is_ahead.add_heartbeat(12, 900).await;
        last_is_ahead.assert_refused(700, "--until 11 or --until 12").await;
    }
}
