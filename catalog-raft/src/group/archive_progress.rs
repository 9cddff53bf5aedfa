//! How far the archive has come, as archivers report it. From that follow its lag, and how much of the log this replica keeps.
//!
//! After a start, the whole log counts as not archived until an archiver says otherwise. The disk only remembers that there is an
//! archive, so that no archiver begins another in its place, and roughly how far it was, which tells where a rollback branched.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use archive::wire::Findings;
use catalog_model::Revision;
use openraft::async_runtime::watch::WatchReceiver;
use server_kit::archive_status::ArchiveStatus;
use tokio::time::{Instant, sleep};

use super::{archiver_queue::ArchiverQueue, clocks::now_ms};
use crate::{
    disk::start::write_archived,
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
/// After so long without a report, the archive's state counts as unknown, also if nothing was written.
const MAX_SILENCE: Duration = Duration::from_secs(10 * 60);
/// The same after so long without a finished check, as on a mount that hangs. It allows for the download of a large base.
const MAX_UNCHECKED: Duration = Duration::from_secs(15 * 60);
/// Between two updates of what the disk remembers.
const STORE_EVERY: Duration = Duration::from_secs(10);
const CHECK: Duration = Duration::from_secs(1);
const MAX_SAMPLES: usize = 3_600;

/// The progress of the archive.
#[derive(Debug, Default)]
pub struct ArchiveProgress {
    known: Mutex<Known>,
    pub archivers: Arc<ArchiverQueue>,
}

#[derive(Debug, Default)]
struct Known {
    reported: Option<Report>,
    /// The revisions that are not archived, in ascending order.
    samples: VecDeque<Sample>,
}

#[derive(Debug)]
struct Report {
    revision: Revision,
    findings: Findings,
    at: Instant,
    /// Since when the reports have had a problem.
    problem_since: Option<Instant>,
}

/// The entries up to `revision` came after this time, and after so many bytes were appended.
#[derive(Debug, Clone, Copy)]
struct Sample {
    revision: Revision,
    since: Instant,
    bytes: u64,
}

impl ArchiveProgress {
    pub fn report(&self, revision: Revision, findings: Findings) {
        let (mut known, at) = (self.lock(), Instant::now());
        let before = known.reported.as_ref();
        if before.is_none_or(|before| revision >= before.revision || before.at.elapsed() > REPORT_LIFETIME) {
            let problem_since = findings.problem.as_ref().map(|_| before.and_then(|it| it.problem_since).unwrap_or(at));
            known.reported = Some(Report { revision, findings, at, problem_since });
            known.samples.retain(|sample| sample.revision > revision);
        }
    }

    /// Forgets the last report's lead, because the archiver that made it has taken it back.
    pub fn retract(&self) {
        self.lock().reported.iter_mut().for_each(|report| report.revision = 0);
    }

    /// Up to which revision the store can be recovered; 0 if that is unknown.
    pub fn archived(&self) -> Revision {
        self.lock().archived()
    }

    pub fn findings(&self) -> Findings {
        self.lock().reported.as_ref().map(|report| report.findings.clone()).unwrap_or_default()
    }

    /// The age of the oldest write that cannot be recovered, up to a second too high; or how long that has been unknown.
    pub fn lag(&self) -> Duration {
        let known = self.lock();
        let waiting = known.samples.front().map_or(Duration::ZERO, |oldest| oldest.since.elapsed());
        let Some(report) = &known.reported else { return waiting };
        let lost = Duration::from_secs(report.findings.lost_seconds);
        let doubts =
            [report.problem_since.map(|since| since.elapsed().max(lost)), report.unknown().map(|(age, _)| age)];
        doubts.into_iter().flatten().fold(waiting, Duration::max)
    }

    pub fn status(&self) -> ArchiveStatus {
        let status = ArchiveStatus { lag_seconds: self.lag().as_secs(), ..ArchiveStatus::default() };
        let Some(report) = &self.lock().reported else { return status };
        let drill_ms = report.findings.drill_ms.filter(|_| !report.findings.has_drill_failed);
        ArchiveStatus {
            revision: Some(report.revision),
            problem: report.unknown().map(|(_, why)| why.to_owned()).or_else(|| report.findings.problem.clone()),
            reported_seconds_ago: Some(report.at.elapsed().as_secs()),
            checked_seconds_ago: report.checked_ago().map(|ago| ago.as_secs()),
            drilled_seconds_ago: drill_ms.map(|ms| now_ms().saturating_sub(ms) / 1000),
            ..status
        }
    }

    /// What an operator should know.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        let findings = self.findings();
        let lag = Some(self.lag()).filter(|lag| *lag >= WARNING_LAG);
        let lag = lag.map(|lag| {
            format!(
                "the archive lacks the writes of the last {} s: see the log of catalogctl archive run",
                lag.as_secs()
            )
        });
        let drill =
            findings.has_drill_failed.then(|| "the last drill has failed: run catalogctl archive verify".into());
        [lag, findings.warning, drill].into_iter().flatten().chain(self.archivers.problems())
    }

    /// Measures the lag, and purges what is archived and more than `kept` entries before the snapshot, at least `batch` entries at a
    /// time. Returns when Raft ends.
    pub async fn run(self: Arc<Self>, raft: Raft, state: Arc<State>, log: LogStore, kept: u64, batch: u64) {
        let mut stored: Option<((String, Revision), Instant)> = None;
        loop {
            let since = Instant::now();
            let bytes = log.bytes_appended();
            sleep(CHECK).await;
            let oldest = self.add(Sample { revision: state.applied(), since, bytes });
            let archived = (self.findings().url, self.archived().min(state.applied()));
            let is_due = stored.as_ref().is_none_or(|(old, at)| *old != archived && at.elapsed() >= STORE_EVERY);
            if is_due && archived.1 > 0 {
                write_archived(state.db(), &archived);
                stored = Some((archived, Instant::now()));
            }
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
        let is_archived = sample.revision <= known.archived();
        let is_full = known.samples.len() >= MAX_SAMPLES;
        match known.samples.back_mut() {
            _ if is_archived => {}
            Some(last) if is_full || last.revision == sample.revision => last.revision = sample.revision,
            _ => known.samples.push_back(sample),
        }
        known.samples.front().copied()
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Known {
    fn archived(&self) -> Revision {
        self.reported.as_ref().map_or(0, |report| report.revision)
    }
}

impl Report {
    fn checked_ago(&self) -> Option<Duration> {
        self.findings.checked_ms_ago.map(|ms| Duration::from_millis(ms) + self.at.elapsed())
    }

    /// For how long and why the archive's state has been unknown, if that is too long.
    fn unknown(&self) -> Option<(Duration, &'static str)> {
        if self.at.elapsed() >= MAX_SILENCE {
            return Some((
                self.at.elapsed(),
                "no archiver reports, so nothing checks it: start catalogctl archive run",
            ));
        }
        let ago = self.checked_ago().filter(|ago| *ago >= MAX_UNCHECKED && self.findings.problem.is_none())?;
        Some((ago, "its check is overdue: see whether the archiver runs, and whether its disk or bucket responds"))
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
        let report = |revision| progress.report(revision, Findings::default());
        let status = || (progress.status().revision, progress.status().lag_seconds, progress.warnings().count());
        assert_eq!(status(), (None, 90, 1));
        report(15);
        assert_eq!(status(), (Some(15), 30, 0));
        report(20);
        report(3);
        assert_eq!(status(), (Some(20), 0, 0), "a slower archiver");
        sleep(REPORT_LIFETIME * 2).await;
        report(3);
        assert_eq!(progress.archived(), 3, "the only one that is left");
    }

    #[tokio::test(start_paused = true)]
    async fn a_problem_or_a_long_silence_is_a_lag_in_a_quiet_store() {
        let progress = ArchiveProgress::default();
        let findings = |lost_seconds| Findings { problem: Some("a gap".into()), lost_seconds, ..Findings::default() };
        progress.report(5, findings(0));
        sleep(Duration::from_secs(70)).await;
        progress.report(5, findings(0));
        assert_eq!(progress.status().to_string(), "the archive has a problem, lag 70 s: a gap");
        progress.report(5, findings(900));
        assert_eq!(progress.lag().as_secs(), 900);
        progress.report(9, Findings::default());
        sleep(MAX_SILENCE / 2).await;
        assert_eq!((progress.lag(), progress.status().problem), (Duration::ZERO, None));
        sleep(MAX_SILENCE / 2).await;
        assert!(progress.lag() >= MAX_SILENCE && progress.status().problem.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_check_that_hangs_is_a_lag_although_the_archiver_reports() {
        let progress = ArchiveProgress::default();
        let status = |minutes: u64| {
            progress.report(5, Findings { checked_ms_ago: Some(minutes * 60_000), ..Findings::default() });
            (progress.lag().as_secs(), progress.status().problem.is_some())
        };
        assert_eq!([9, 15, 0].map(status), [(0, false), (900, true), (0, false)]);
    }
}
