//! Tracks the archive's progress as archivers report it, and derives the archive's lag and how much of the log this
//! replica must keep.
//!
//! After a restart, the whole log counts as unarchived until an archiver reports. The disk records only that an archive
//! exists, so that no archiver starts a different one in its place, and roughly how far the archive had got, which
//! shows where the history branched after a rollback.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use archive::wire::Findings;
use catalog_model::Revision;
use http_api::symptoms::Finding;
use openraft::async_runtime::watch::WatchReceiver;
use server_kit::archive_status::ArchiveStatus;
use tokio::time::{Instant, sleep};

use super::{archiver_queue::ArchiverQueue, clocks::now_ms};
use crate::{
    disk::start::write_archived,
    log::LogStore,
    state::{Raft, State},
};

/// The maximum number of log entries that are kept for the archiver. openraft enforces this limit.
pub const MAX_KEPT_ENTRIES: u64 = 5_000_000;
/// The maximum size of the unarchived log entries that are kept. Only bytes appended since startup are counted.
const MAX_KEPT_BYTES: u64 = 1 << 30;
/// Unarchived entries are kept only while the disk has room for this many times their size plus a snapshot's.
const SPARE: u64 = 2;
/// If two archivers report, the higher revision is used, unless its report is older than this.
const REPORT_LIFETIME: Duration = Duration::from_secs(5);
/// The archive lag from which `status` shows a warning.
const WARNING_LAG: Duration = Duration::from_secs(60);
/// After this long without a report from an archiver, the archive's state counts as unknown, even in an idle store.
const MAX_SILENCE: Duration = Duration::from_secs(10 * 60);
/// After this long without a completed check, for example on a hanging mount, the archive's state counts as unknown.
/// Long enough for downloading a large base backup.
const MAX_UNCHECKED: Duration = Duration::from_secs(15 * 60);
/// The minimum interval between two writes of the archive's progress to disk.
const STORE_EVERY: Duration = Duration::from_secs(10);
const CHECK: Duration = Duration::from_secs(1);
const MAX_SAMPLES: usize = 3_600;

#[derive(Debug, Default)]
pub struct ArchiveProgress {
    known: Mutex<Known>,
    pub archivers: Arc<ArchiverQueue>,
}

#[derive(Debug, Default)]
struct Known {
    reported: Option<Report>,
    /// Samples of the revisions that are not archived yet, in ascending order.
    samples: VecDeque<Sample>,
}

#[derive(Debug)]
struct Report {
    revision: Revision,
    findings: Findings,
    at: Instant,
    /// Since when the archiver's reports have contained a problem without interruption.
    problem_since: Option<Instant>,
}

/// Records that the entries between the previous sample and `revision` were written after the time `since`, when the
/// log had received `bytes` bytes.
#[derive(Debug, Clone, Copy)]
struct Sample {
    revision: Revision,
    since: Instant,
    bytes: u64,
}

impl ArchiveProgress {
    pub fn report(&self, revision: Revision, findings: Findings) {
        let mut known = self.lock();
        let at = Instant::now();
        let before = known.reported.as_ref();
        if before.is_none_or(|before| revision >= before.revision || before.at.elapsed() > REPORT_LIFETIME) {
            let problem_since = findings.problem.as_ref().map(|_| before.and_then(|it| it.problem_since).unwrap_or(at));
            known.reported = Some(Report { revision, findings, at, problem_since });
            known.samples.retain(|sample| sample.revision > revision);
        }
    }

    /// Resets the archived revision to 0, so that a lower one can be reported. Called when an archiver lowers its own
    /// report.
    pub fn retract(&self) {
        self.lock().reported.iter_mut().for_each(|report| report.revision = 0);
    }

    /// The revision up to which the store can be recovered from the archive; 0 if unknown.
    pub fn archived(&self) -> Revision {
        self.lock().archived()
    }

    pub fn findings(&self) -> Findings {
        self.lock().reported.as_ref().map(|report| report.findings.clone()).unwrap_or_default()
    }

    /// The archive's lag: the age of the oldest unarchived write (up to a second too high), or, if that is longer, the
    /// time for which the archive has been faulty or its state unknown.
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
        let drill_ms = if report.findings.has_drill_failed { None } else { report.findings.drill_ms };
        ArchiveStatus {
            revision: Some(report.revision),
            problem: report.unknown().map(|(_, why)| why.to_owned()).or_else(|| report.findings.problem.clone()),
            reported_seconds_ago: Some(report.at.elapsed().as_secs()),
            checked_seconds_ago: report.checked_ago().map(|ago| ago.as_secs()),
            drilled_seconds_ago: drill_ms.map(|ms| now_ms().saturating_sub(ms) / 1000),
            ..status
        }
    }

    /// Warnings about the archive and the archivers, for the operator.
    pub fn warnings(&self) -> impl Iterator<Item = Finding> {
        let findings = self.findings();
        let seconds = self.lag().as_secs();
        let lag = (seconds >= WARNING_LAG.as_secs()).then(|| {
            format!("the archive lacks the writes of the last {seconds} s: see the log of catalogctl archive run")
        });
        let drill =
            findings.has_drill_failed.then(|| "the last drill has failed: run catalogctl archive verify".into());
        let own = [("archive_lagging", lag), ("archive_problem", findings.warning), ("drill_failed", drill)];
        let archivers = self.archivers.problems().into_iter().map(|problem| ("archiver_failing", Some(problem)));
        own.into_iter().chain(archivers).filter_map(|(code, detail)| Some(Finding::new(code, "archive", detail?)))
    }

    /// Samples the archive's lag, and purges log entries that are archived and more than `kept` entries older than the
    /// snapshot, at least `batch` at a time. Unarchived entries are purged too if they take too much space. Returns
    /// when Raft stops.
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

    /// Records a sample unless its revision is archived, and returns the oldest unarchived sample.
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

    /// If no archiver has reported or checked the archive for too long, returns for how long, and a message for the
    /// operator.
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
