//! Finds out from the archive itself what can be recovered with today's keys, and mends what cannot: from the log while a replica
//! has it, otherwise with a base. It looks at the newest sound base and what follows.

use std::time::Duration;

use archive::{History, Note, base_is_due};
use catalog_model::Revision;
use tokio::time::{Instant, timeout};

use super::{
    contents::Contents,
    shared::{Archiver, Progress, Session},
    timeline,
};

/// The pause after a check that has found a problem. It doubles up to the usual one.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// It leaves two of the promised ten minutes for the check itself.
const MAX_PAUSE: Duration = Duration::from_secs(8 * 60);
const FOLDER_PAUSE: Duration = Duration::from_secs(2);
/// A folder's pause is at least so many times as long as its listing.
const FOLDER_FACTOR: u32 = 50;
/// A bucket's pause for each request of a check. A heartbeat is uploaded as often, so listing costs less than uploading.
const REQUEST_PAUSE: Duration = Duration::from_secs(10);
/// The objects in one response of S3.
const PAGE: usize = 1_000;
/// For how long a rollback is reported.
const FORKED_MS: u64 = 24 * 60 * 60 * 1000;

/// Returns when the history's folder is gone, or another archiver has begun the next history.
pub(crate) async fn run(session: &Session<'_>) {
    let log = &session.archiver.log;
    let mut pause = FIRST_PAUSE;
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
            log.warn("check", problem);
            pause = (pause * 2).min(checker.pause * 2);
            pause / 2
        } else {
            if log.clear("check") {
                log.info("the archive is in order again");
            }
            pause = FIRST_PAUSE;
            if is_first { Duration::ZERO } else { checker.pause }
        };
        let _ = timeout(wait, session.needs_check.notified()).await;
    }
}

enum Checked {
    Done,
    /// A base or a gap has come meanwhile.
    Outdated,
    Gone,
}

struct Checker<'a> {
    session: &'a Session<'a>,
    contents: Contents,
    /// The first check only lists, so that the replicas need not wait for the download of a base.
    is_first: bool,
    /// What the last check's cost asks for.
    pause: Duration,
}

impl Checker<'_> {
    async fn check(&mut self) -> anyhow::Result<Checked> {
        let (session, Archiver { store, recipients, replicas, .. }) = (self.session, self.session.archiver);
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
        // A recovery would begin with a base that it cannot use. Only at the start, or archivers with other keys would take turns.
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

    /// Drops the bases after the newest sound one, and adds the sound segments after that.
    async fn keep_sound(&mut self, history: &mut History) -> anyhow::Result<()> {
        let (Archiver { store, recipients, .. }, contents) = (self.session.archiver, &mut self.contents);
        let all_bases = history.bases.clone();
        while let Some(base) = history.bases.last() {
            if !self.is_first {
                contents.read(store, std::slice::from_ref(base), || ()).await?;
            }
            // Without the note of its checksum, nothing shows that it is sound.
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

    /// Passes on what the notes say.
    fn note(&self, history: &History) {
        let (session, mut findings) = (self.session, self.session.findings.borrow_mut());
        let now_ms = session.archiver.replicas.clocks_ms(session.group).0;
        let fork = history.origin().filter(|it| history.follows_rollback() && it.time_ms.abs_diff(now_ms) < FORKED_MS);
        let unread = self.contents.is_forbidden.then(|| "the archiver checks only sizes: allow it s3:GetObject".into());
        findings.warning =
            fork.map(|it| timeline::rolled_back(it.parent)).or(session.warning.borrow().clone()).or(unread);
        findings.is_forked = fork.is_some();
        findings.drill_ms = history.last_drill_with_ms(session.archiver.recipients.keys());
        findings.has_drill_failed = history.last_drill_ms(true).is_some();
        findings.drill_differences = history.last_drill_differences();
        if let Some(warning) = &findings.warning {
            session.archiver.log.warn("findings", warning);
        }
    }

    /// Reports what `sound` lacks of what was copied `before` it was listed, and has that mended.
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
            Some("it has no sound base for the layout's recipients; uploading one".to_owned())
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
