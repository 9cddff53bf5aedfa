//! Deletes the objects that are needed only to recover revisions older than `keep_days`. Only the current history is
//! expired.

use std::time::Duration;

use archive::{History, Note, oldest_needed};
use futures::{StreamExt, TryStreamExt, stream};
use tokio::time::sleep;

use super::{
    shared::{Archiver, Session},
    timeline,
};

const INTERVAL: Duration = Duration::from_secs(10 * 60);
/// How often to test whether the archive is healthy enough to expire objects.
const POLL: Duration = Duration::from_secs(1);
/// The number of concurrent deletions.
const DELETIONS: usize = 8;

/// Deletes expired objects periodically. Never returns.
pub(crate) async fn run(session: &Session<'_>) {
    loop {
        // Delete nothing until the newest state is known to be recoverable: an old base may be the only usable backup.
        let progress = session.progress.get();
        if !progress.is_whole || progress.wants_base || progress.checked_at.is_none() || !session.is_confirmed() {
            sleep(POLL).await;
            continue;
        }
        if let Err(error) = expire(session).await {
            session.archiver.warnings.warn("expiry", format_args!("expired objects remain: {error:#}; retrying later"));
        }
        sleep(INTERVAL).await;
    }
}

async fn expire(session: &Session<'_>) -> anyhow::Result<()> {
    let Archiver { store, keep_days, replicas, started, .. } = session.archiver;
    let mut history = History::with_bases(store, session.id).await?;
    if session.warning.borrow().is_some() {
        // Re-evaluate the warning about a restore, because the operator may have deleted the other history.
        session.warning.replace(timeline::replaced(&history, &History::all(store).await?));
    }
    // If all servers run on one machine, their clocks jump together. The monotonic time since the archiver's start
    // guards against such a jump.
    let now_ms = replicas.clocks_ms(session.group).0.min(started.1 + started.0.elapsed().as_millis() as u64);
    let Some(needed) = oldest_needed(&history.bases, *keep_days, now_ms) else { return Ok(()) };
    let revision = history.bases[needed].name.revision;
    history.list_segments(store, 0, Some(revision)).await?;
    // Delete the bases first, so that an interruption leaves no base whose following segments are missing.
    let (expired, kept) = history.bases.split_at(needed);
    for base in expired {
        store.delete(&base.object.key).await?;
    }
    let is_expired = |note: &&Note| match **note {
        Note::BaseChecksum { revision: its, uploaded_ms, .. } => (its, uploaded_ms) < (revision, kept[0].uploaded_ms()),
        _ => false,
    };
    let notes = history.notes.iter().filter(is_expired).map(|note| note.key(session.id));
    let keys = history.segments.iter().map(|segment| segment.object.key.clone()).chain(notes);
    let deletions = stream::iter(keys).map(|key| async move { store.delete(&key).await });
    deletions.buffer_unordered(DELETIONS).try_collect::<()>().await?;
    let segments = history.segments.len();
    if needed + segments > 0 {
        tracing::info!("expired {needed} bases and {segments} segments before revision {revision}");
    }
    Ok(())
}
