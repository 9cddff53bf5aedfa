//! Uploads a base when there is none that the copied log continues, and daily. Deletes what has expired, of this history alone.

use std::time::{Duration, SystemTime};

use archive::History;
use futures::{StreamExt, TryStreamExt, stream};
use tokio::time::sleep;

use super::{base, shared::Session};

/// The age of the newest base at which another is due, if anything was written since.
const BASE_EVERY: Duration = Duration::from_secs(24 * 60 * 60);
/// Between two looks at the store.
const CHECK: Duration = Duration::from_secs(10 * 60);
/// The pause after a failure. It doubles up to [`CHECK`], because each attempt may cost a replica a snapshot.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// Deletions at the same time.
const DELETIONS: usize = 8;

/// Never returns.
pub(super) async fn run(session: &Session<'_>) {
    let (log, mut pause) = (&session.archiver.log, FIRST_PAUSE);
    loop {
        let history = match ensure_base(session).await {
            Ok(history) => history,
            Err(error) => {
                log.warn("base", format_args!("no base was uploaded: {error:#}; retrying"));
                sleep(pause).await;
                pause = (pause * 2).min(CHECK);
                continue;
            }
        };
        log.clear("base");
        pause = FIRST_PAUSE;
        let rest = async {
            if let Err(error) = expire(session, history).await {
                log.warn("expiry", format_args!("expired objects remain: {error:#}"));
            }
            sleep(CHECK).await;
        };
        tokio::select! {
            () = rest => {}
            () = session.needs_base.notified() => {}
        }
    }
}

/// Returns the bases, of which the newest is recent and continued by the copied log.
async fn ensure_base(session: &Session<'_>) -> anyhow::Result<History> {
    let store = &session.archiver.store;
    store.prepare().await?;
    let mut history = History::with_bases(store, session.id).await?;
    let is_old = |uploaded: &SystemTime| uploaded.elapsed().is_ok_and(|age| age >= BASE_EVERY);
    let progress = session.progress.get();
    let usable = history.bases.last().filter(|(base, _)| base.revision >= progress.start);
    session.update(|progress| {
        progress.has_base = usable.is_some();
        if history.bases.is_empty() {
            progress.recoverable = 0;
        }
    });
    let newest = session.archiver.replicas.of(session.id).first().map_or(progress.copied, |(_, at)| at.applied);
    if usable.is_none_or(|(base, uploaded)| is_old(uploaded) && base.revision < newest) {
        let revision = base::upload(session).await?;
        session.update(|progress| progress.has_base = revision >= progress.start);
        history = History::with_bases(store, session.id).await?;
    }
    Ok(history)
}

async fn expire(session: &Session<'_>, mut history: History) -> anyhow::Result<()> {
    let store = &session.archiver.store;
    let since = SystemTime::now().checked_sub(session.archiver.keep);
    let Some(needed) = since.and_then(|since| history.oldest_needed(since)) else { return Ok(()) };
    history.list_segments(store, 0, Some(needed)).await?;
    // Bases first: if this is interrupted, no base is left whose log has gaps.
    let bases = Vec::from_iter(history.bases.iter().filter(|(base, _)| base.revision < needed));
    for (base, _) in &bases {
        store.delete(&base.key()).await?;
    }
    let delete = |key: String| async move { store.delete(&key).await };
    let deletions = stream::iter(&history.segments).map(|segment| delete(segment.key()));
    deletions.buffer_unordered(DELETIONS).try_collect::<()>().await?;
    let (bases, segments) = (bases.len(), history.segments.len());
    if bases + segments > 0 {
        session
            .archiver
            .log
            .info(format_args!("expired {bases} bases and {segments} segments before revision {needed}"));
    }
    Ok(())
}
