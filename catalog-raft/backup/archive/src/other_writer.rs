//! Detects another store that writes to the same archive.
//!
//! A store that was restored while its original keeps running, such as a staging copy, must not write to the original's
//! archive. A recovery would offer the copy's history as the newest, and would apply the copy's erasures to the
//! original's customers.

use std::time::Duration;

use catalog_model::Revision;
use tokio::time::sleep;

use crate::{history::History, names::HistoryId, notes::Heartbeat, store::Store};

/// A restored store's first revision is the number of microseconds since this time, 2025-01-01.
pub const REVISION_EPOCH: Duration = Duration::from_secs(1_735_689_600);
/// The maximum tolerated difference between the clocks of two stores.
const CLOCK_SLACK_MS: u64 = 60_000;
/// A history whose last heartbeat is older than this is assumed to have no running archiver.
const RECENT_MS: u64 = 2 * CLOCK_SLACK_MS;
/// How long to wait for a new heartbeat. A running archiver writes one within this time.
const OBSERVATION: Duration = Duration::from_secs(Heartbeat::INTERVAL.as_secs() * 3 / 2);

/// Returns a history in `all` that an archiver is currently writing to. If a history has a recent heartbeat, this waits
/// to see whether another heartbeat follows.
///
/// A restored store passes its `revision`. Then any history that was archived after the restore counts too, because its
/// archiver may be down only temporarily.
pub async fn other_writer(
    store: &Store,
    all: &[History],
    revision: Option<Revision>,
    now_ms: u64,
) -> anyhow::Result<Option<HistoryId>> {
    let written_after =
        |time_ms| all.iter().filter(move |it| it.heartbeat().is_some_and(|beat| beat.time_ms > time_ms));
    let restored_ms = revision.map(|revision| REVISION_EPOCH.as_millis() as u64 + revision / 1000);
    if let Some(history) = restored_ms.and_then(|time_ms| written_after(time_ms + CLOCK_SLACK_MS).next()) {
        return Ok(Some(history.id));
    }
    let recent = Vec::from_iter(written_after(now_ms.saturating_sub(RECENT_MS)));
    if !recent.is_empty() {
        sleep(OBSERVATION).await;
    }
    for before in recent {
        if History::with_bases(store, before.id).await?.heartbeat() > before.heartbeat() {
            return Ok(Some(before.id));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use cluster_layout::ArchiveUrl;

    use super::*;
    use crate::notes::Note;

    #[tokio::test(start_paused = true)]
    async fn a_history_counts_while_its_heartbeats_go_on_or_if_they_outlasted_the_restore() {
        let (folder, id) = (tempfile::tempdir().unwrap(), HistoryId::of(1).unwrap());
        let store = Store::open(&ArchiveUrl::Folder(folder.path().into())).unwrap();
        let at = |seconds: u64| REVISION_EPOCH.as_millis() as u64 + seconds * 1000;
        let beat =
            async |seconds| store.note(id, Note::Heartbeat(Heartbeat { revision: 1, time_ms: at(seconds) })).await;
        store.prepare(id).await.unwrap();
        beat(1000).await.unwrap();
        let all = History::all(&store).await.unwrap();
        let found =
            async |restored: u64, now| other_writer(&store, &all, Some(restored * 1_000_000), at(now)).await.unwrap();
        assert_eq!(found(1005, 1005).await, None, "it has just stopped");
        assert_eq!(found(900, 90_000).await, Some(id), "it went on after the restore");
        beat(1010).await.unwrap();
        assert_eq!(found(1005, 1005).await, Some(id));
    }
}
