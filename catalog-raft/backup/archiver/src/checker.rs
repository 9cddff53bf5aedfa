//! Checks in the archive itself which revisions can be recovered with the current keys, and repairs the rest: by
//! copying the log again while a replica still has it, otherwise by uploading a base. Only the newest undamaged base
//! and the segments after it are checked.

use std::time::Duration;

use archive::{History, Note, base_is_due};
use catalog_model::Revision;
use catalog_net::backoff::Backoff;
use tokio::time::{Instant, timeout};

use super::{
    contents::Contents,
    shared::{Archiver, Progress, Session},
    timeline,
};

/// The first pause after a check that found a problem. The pause doubles up to the normal interval between checks.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// The longest pause between checks. Damage must be found within ten minutes, and this leaves two for the check itself.
const MAX_PAUSE: Duration = Duration::from_secs(8 * 60);
const FOLDER_PAUSE: Duration = Duration::from_secs(2);
/// For an archive in a folder, the pause between checks is this many times the duration of the listing.
const FOLDER_FACTOR: u32 = 50;
/// For an archive in a bucket, the pause between checks grows by this much for each request that a check needs.
/// Heartbeats are uploaded at the same rate, so the listings cost less than the uploads.
const REQUEST_PAUSE: Duration = Duration::from_secs(10);
/// The number of objects in one page of an S3 listing.
const PAGE: usize = 1_000;
/// For how long a rollback of the store's disks is reported as a warning.
const FORKED_MS: u64 = 24 * 60 * 60 * 1000;

/// Checks the archive repeatedly. Returns when the history's folder is gone, or another archiver has started the next
/// history.
pub(crate) async fn run(session: &Session<'_>) {
    let warnings = &session.archiver.warnings;
    let mut backoff = Backoff::new(FIRST_PAUSE, MAX_PAUSE);
    let mut checker = Checker { session, contents: Contents::default(), is_first: true, pause: FOLDER_PAUSE };
    loop {
        let is_first = checker.is_first;
        match checker.check().await {
            Ok(Checked::Gone) => return,
            Ok(Checked::Outdated) => continue,
            Ok(Checked::Done) => {}
            Err(error) => {
                session.findings.borrow_mut().problem = Some(format!("{error:#}"));
                session.update(|progress| progress.recoverable = progress.recoverable.or(Some(0)));
            }
        }
        let problem = session.findings.borrow().problem.clone();
        let wait = if let Some(problem) = problem {
            warnings.warn("check", problem);
            backoff.advance().min(checker.pause)
        } else {
            if warnings.clear("check") {
                tracing::info!("the archive is in order again");
            }
            backoff.record(false);
            if is_first { Duration::ZERO } else { checker.pause }
        };
        let _ = timeout(wait, session.needs_check.notified()).await;
    }
}

enum Checked {
    Done,
    /// A base was uploaded or a gap arose during the check, so the check must be repeated.
    Outdated,
    Gone,
}

struct Checker<'a> {
    session: &'a Session<'a>,
    contents: Contents,
    /// Whether this is the first check. The first check only lists objects, so that the report to the replicas does not
    /// wait for the download of a base.
    is_first: bool,
    /// The pause before the next check, which depends on the cost of the last check.
    pause: Duration,
}

impl Checker<'_> {
    async fn check(&mut self) -> anyhow::Result<Checked> {
        let session = self.session;
        let Archiver { store, recipients, replicas, .. } = session.archiver;
        let began = Instant::now();
        let before = session.progress.get();
        let latest = session.group.latest_in(&store.histories().await?);
        if latest.map_or(store.is_folder(), |latest| latest != session.id) {
            return Ok(Checked::Gone);
        }
        let listed = History::with_bases(store, session.id).await?;
        let mut sound = listed.clone();
        sound.bases.retain(|base| base.name.keys == recipients.keys());
        let newest_own = sound.newest_base();
        self.keep_sound(&mut sound).await?;
        if session.progress.get().changes != before.changes {
            return Ok(Checked::Outdated);
        }
        self.note(&listed);
        // Upload a base if the newest one is unusable, because a recovery would start from it. Bases for other keys
        // count only in the first check, or archivers with different keys would keep replacing each other's bases.
        let newest = if self.is_first { listed.newest_base() } else { newest_own };
        let is_due = newest > sound.newest_base() || base_is_due(&sound.bases, replicas.clocks_ms(session.group).1);
        self.conclude(&listed, &sound, before, is_due);
        if !std::mem::take(&mut self.is_first) {
            session.update(|progress| progress.checked_at = Some(began));
        }
        for note in &listed.notes {
            if let Note::Heartbeat(heartbeat) = *note
                && Some(heartbeat) < listed.heartbeat()
            {
                session.delete_heartbeat(heartbeat).await;
            }
        }
        Ok(Checked::Done)
    }

    /// Removes from `history` the bases after the newest undamaged base, and lists the undamaged segments that follow
    /// that base.
    async fn keep_sound(&mut self, history: &mut History) -> anyhow::Result<()> {
        let Archiver { store, recipients, .. } = self.session.archiver;
        let contents = &mut self.contents;
        let all_bases = history.bases.clone();
        while let Some(base) = history.bases.last() {
            if !self.is_first {
                contents.read(store, std::slice::from_ref(base), || ()).await?;
            }
            // A base whose checksum note is missing cannot be verified. Only bases of version 1.1.0 are accepted
            // without the note.
            if contents.is_sound(base) && base.checksum.is_some() == base.name.uploaded_ms.is_some() {
                break;
            }
            history.bases.pop();
        }
        let began = Instant::now();
        if !history.bases.is_empty() {
            history.list_segments(store, history.newest_base(), None).await?;
        }
        let requests = 6 + history.segments.len() / PAGE;
        let pause = if store.is_folder() { began.elapsed() * FOLDER_FACTOR } else { REQUEST_PAUSE * requests as u32 };
        self.pause = pause.clamp(FOLDER_PAUSE, MAX_PAUSE);
        history.segments.retain(|segment| segment.name.keys == recipients.keys());
        if !self.is_first {
            contents.read(store, &history.segments, || ()).await?;
        }
        contents.retain(all_bases.iter().map(|it| &it.object).chain(history.segments.iter().map(|it| &it.object)));
        history.segments.retain(|segment| contents.is_sound(segment));
        Ok(())
    }

    /// Updates the findings for the replicas with the warnings and drill results that follow from the history's notes.
    fn note(&self, history: &History) {
        let session = self.session;
        let mut findings = session.findings.borrow_mut();
        let now_ms = session.archiver.replicas.clocks_ms(session.group).0;
        let fork = history.origin().filter(|it| history.follows_rollback() && it.time_ms.abs_diff(now_ms) < FORKED_MS);
        let unread = self.contents.is_forbidden.then(|| "the archiver checks only sizes: allow it s3:GetObject".into());
        findings.warning =
            fork.map(|it| timeline::rolled_back(it.parent)).or(session.warning.borrow().clone()).or(unread);
        findings.is_forked = fork.is_some();
        findings.forked_ms = fork.map(|it| it.time_ms);
        findings.drill_ms = history.last_drill_with_ms(session.archiver.recipients.keys());
        findings.has_drill_failed = history.last_drill_ms(true).is_some();
        findings.drill_differences = history.last_drill_differences();
        if let Some(warning) = &findings.warning {
            session.archiver.warnings.warn("findings", warning);
        }
    }

    /// Reports the revisions that had been copied `before` the check but cannot be recovered from the undamaged objects
    /// in `sound`, and schedules their repair.
    fn conclude(&self, listed: &History, sound: &History, before: Progress, is_due: bool) {
        let session = self.session;
        let replicas = &self.session.archiver.replicas;
        let has_base = !sound.bases.is_empty();
        let reached = sound.recoverable();
        let is_whole = has_base && reached >= before.copied;
        let has_log = |after: Revision| replicas.of(session.group).iter().any(|(_, at)| at.purged <= after);
        let copies_again = has_base && !is_whole && has_log(reached);
        let problem = if is_whole || (listed.bases.is_empty() && before.recoverable.unwrap_or(0) == 0) {
            None
        } else if has_base {
            let last = sound.missing_after(reached).first().map_or(before.copied, |(_, last)| *last);
            let cure = if copies_again { "copying them again" } else { "uploading a base" };
            Some(format!("revisions {} to {last} are missing or damaged; {cure}", reached + 1))
        } else {
            Some("the archive has no sound base for the layout's recipients; uploading one".to_owned())
        };
        let reached_ms = sound.spans().last().map_or(0, |span| span.last_ms);
        let lost_ms = replicas.clocks_ms(session.group).0.saturating_sub(reached_ms);
        let mut findings = session.findings.borrow_mut();
        findings.lost_seconds = if problem.is_some() && reached_ms > 0 { lost_ms / 1000 } else { 0 };
        findings.problem = problem;
        drop(findings);
        session.update(|progress| {
            if copies_again {
                progress.copied = reached;
            }
            progress.is_whole = is_whole || copies_again;
            progress.recoverable = Some(reached);
            progress.wants_base = !progress.is_whole || is_due;
        });
        session.needs_base.notify_one();
    }
}
