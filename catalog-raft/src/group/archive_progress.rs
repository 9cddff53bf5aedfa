//! How far the archive has come, as archivers report it. From that follow its lag, and how much of the log this replica keeps.
//!
//! This is not stored: after a start, the whole log counts as not archived until an archiver says otherwise.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::Revision;
use openraft::async_runtime::watch::WatchReceiver;
use server_kit::archive_status::ArchiveStatus;
use tokio::time::{Instant, sleep};

use crate::{
    log::LogStore,
    state::{Raft, State},
};

/// The most entries that are kept for the archiver. openraft enforces this.
pub const MAX_KEPT_ENTRIES: u64 = 5_000_000;
/// The most bytes of them that were appended since the start.
const MAX_KEPT_BYTES: u64 = 1 << 30;
/// They are kept only while the disk has room for this many times them and a snapshot.
const SPARE: u64 = 2;
/// Of two archivers the one that is ahead counts, until it has been silent for so long.
const REPORT_LIFETIME: Duration = Duration::from_secs(5);
/// From this lag on `status` warns.
const WARNING_LAG: Duration = Duration::from_secs(60);
const CHECK: Duration = Duration::from_secs(1);
const MAX_SAMPLES: usize = 3_600;

/// The progress of the archive.
#[derive(Debug, Default)]
pub struct ArchiveProgress(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    reported: Option<(Revision, Instant)>,
    /// The revisions that are not archived, in ascending order.
    samples: VecDeque<Sample>,
}

/// The entries up to `revision` came after this time, and after so many bytes were appended.
#[derive(Debug, Clone, Copy)]
struct Sample {
    revision: Revision,
    since: Instant,
    bytes: u64,
}

impl ArchiveProgress {
    pub fn report(&self, archived: Revision) {
        let mut known = self.lock();
        if known.reported.is_none_or(|(before, at)| archived >= before || at.elapsed() > REPORT_LIFETIME) {
            known.reported = Some((archived, Instant::now()));
            known.samples.retain(|sample| sample.revision > archived);
        }
    }

    /// Up to which revision the store can be recovered; 0 if that is unknown.
    pub fn archived(&self) -> Revision {
        self.status().revision.unwrap_or(0)
    }

    /// The age of the oldest write that is not archived. It is up to a second too high.
    pub fn lag(&self) -> Duration {
        self.lock().samples.front().map_or(Duration::ZERO, |oldest| oldest.since.elapsed())
    }

    pub fn status(&self) -> ArchiveStatus {
        let revision = self.lock().reported.map(|(revision, _)| revision);
        ArchiveStatus { revision, lag_seconds: self.lag().as_secs() }
    }

    /// What an operator should know.
    pub fn warning(&self) -> Option<String> {
        let lag = Some(self.lag()).filter(|lag| *lag >= WARNING_LAG)?.as_secs();
        Some(format!("the archive lacks the writes of the last {lag} s: see the log of catalogctl archive run"))
    }

    /// Measures the lag, and purges what is archived and more than `kept` entries before the snapshot, at least `batch` entries at a
    /// time. Returns when Raft ends.
    pub async fn run(self: Arc<Self>, raft: Raft, state: Arc<State>, log: LogStore, kept: u64, batch: u64) {
        loop {
            let (since, bytes) = (Instant::now(), log.bytes_appended());
            sleep(CHECK).await;
            let oldest = self.add(Sample { revision: state.applied(), since, bytes });
            let waiting = oldest.map_or(0, |oldest| log.bytes_appended() - oldest.bytes);
            let needed = state.snapshot_bytes().saturating_add(waiting).saturating_mul(SPARE);
            let keeps = waiting <= MAX_KEPT_BYTES && state.db().space().has_room_for(needed);
            let snapshot = raft.metrics().borrow_watched().snapshot.as_ref().map_or(0, |id| id.index);
            let upto = snapshot.saturating_sub(kept).min(if keeps { self.archived() } else { Revision::MAX });
            if upto >= log.purged_index() + batch && raft.trigger().purge_log(upto).await.is_err() {
                return;
            }
        }
    }

    /// Returns the oldest sample.
    fn add(&self, sample: Sample) -> Option<Sample> {
        let known = &mut *self.lock();
        let is_archived = sample.revision <= known.reported.map_or(0, |(revision, _)| revision);
        let is_full = known.samples.len() >= MAX_SAMPLES;
        match known.samples.back_mut() {
            _ if is_archived => {}
            Some(last) if is_full || last.revision == sample.revision => last.revision = sample.revision,
            _ => known.samples.push_back(sample),
        }
        known.samples.front().copied()
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_lag_is_the_age_of_the_oldest_write_that_is_missing() {
        let progress = ArchiveProgress::default();
        for revision in [10, 10, 20] {
            progress.add(Sample { revision, since: Instant::now(), bytes: 0 });
            sleep(Duration::from_secs(30)).await;
        }
        assert_eq!(progress.status(), ArchiveStatus { revision: None, lag_seconds: 90 });
        assert!(progress.warning().is_some());
        progress.report(15);
        assert_eq!((progress.status().lag_seconds, progress.warning()), (30, None));
        progress.report(20);
        progress.report(3);
        assert_eq!(progress.status(), ArchiveStatus { revision: Some(20), lag_seconds: 0 }, "a slower archiver");
        sleep(REPORT_LIFETIME * 2).await;
        progress.report(3);
        assert_eq!(progress.archived(), 3, "the only one that is left");
    }
}
