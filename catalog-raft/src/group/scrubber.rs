//! Removes erased data from this replica's files (a scrub): takes a snapshot, purges the log, and rewrites the
//! database.
//!
//! The replicated state has the revision of the last erasure, and each disk records how far it is scrubbed. So pending
//! work is detected after a crash, and by a replica that received the erasure only as part of a snapshot.

use std::{path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context, anyhow};
use catalog_model::Revision;
use tokio::time::{Instant, sleep, timeout};

use super::{archive_progress::ArchiveProgress, snapshots::Snapshots};
use crate::{
    disk::{removal, scrub, sync_dir},
    log::LogStore,
    state::{DAMAGED_SNAPSHOT, Raft, SNAPSHOTS, State, UNFINISHED_SNAPSHOT, remove_older_snapshots},
    threads,
};

/// The delay before each scrub, so that one scrub covers a series of erasures.
const DELAY: Duration = Duration::from_secs(4);
/// After a scrub, the replica pauses for this many times the scrub's duration, up to [`MAX_REST`].
const REST_FACTOR: u32 = 4;
const MAX_REST: Duration = Duration::from_secs(5 * 60);
/// How long a scrub waits for a lagging follower or the archiver before it purges the log. Together with [`MAX_REST`],
/// this stays below the documented 10 minutes.
const READER_TIMEOUT: Duration = Duration::from_secs(4 * 60);
/// How long a scrub waits for the log to be purged, and for other snapshots to be completed.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub struct Scrubber {
    pub raft: Raft,
    pub state: Arc<State>,
    pub log: LogStore,
    pub snapshots: Snapshots,
    /// The archive's progress, if the layout has an archive.
    pub archive: Option<Arc<ArchiveProgress>>,
    /// The paths at which an abandoned restore may have left a copy of a backup.
    pub staged_backups: [PathBuf; 2],
}

impl Scrubber {
    /// Scrubs whenever there is a new erasure. Never returns.
    pub async fn run(self) {
        loop {
            let scrubbed = scrub::scrubbed(self.state.db());
            until(|| self.state.scrub_to() > scrubbed).await;
            sleep(DELAY).await;
            let erased_at = self.state.erased_at();
            // Wait for lagging followers and the archiver. After the purge, a lagging follower would need a whole
            // snapshot, and the archive would have a gap.
            let is_archived = || self.archive.as_ref().is_none_or(|archive| archive.archived() >= erased_at);
            let is_read = until(|| !self.snapshots.has_follower_before(erased_at) && is_archived());
            if timeout(READER_TIMEOUT, is_read).await.is_err() && !is_archived() {
                tracing::warn!(
                    "an erasure cannot wait for the archiver any longer: the archive will have a gap; \
                     check the log of catalogctl archive run"
                );
            }
            let began = Instant::now();
            match self.scrub(erased_at).await {
                Ok(()) => tracing::info!("scrubbed erasures up to revision {erased_at} in {:.1?}", began.elapsed()),
                Err(error) => tracing::warn!("erased data is still on disk, scrubbing will be retried: {error:#}"),
            }
            sleep((began.elapsed() * REST_FACTOR).min(MAX_REST).saturating_sub(DELAY)).await;
        }
    }

    async fn scrub(&self, erased_at: Revision) -> anyhow::Result<()> {
        // Request a snapshot on a retry too: a new snapshot makes openraft resume a purge that it has postponed.
        let requested = self.snapshots.request().map_err(|refusal| anyhow!("{refusal}"))?;
        let (_, snapshot) = self.snapshots.reaches(requested.applied).await.map_err(|why| anyhow!(why))?;
        self.raft.trigger().purge_log(erased_at).await?;
        let purged = until(|| self.log.purged_index() >= erased_at);
        timeout(STEP_TIMEOUT, purged).await.context("the log is still being sent to a follower")?;

        // A snapshot from before the erasure may still be being received or written, even though a newer one is
        // installed.
        let folder = self.state.dir().join(SNAPSHOTS);
        let unfinished = crate::disk::files_with_extension(&folder, UNFINISHED_SNAPSHOT)?;
        let finished = until(|| !unfinished.iter().any(|path| path.exists()));
        timeout(STEP_TIMEOUT, finished).await.context("another snapshot is still being written")?;

        let db = self.state.db().clone();
        let staged_backups = self.staged_backups.clone();
        threads::run_blocking(move || {
            remove_older_snapshots(&folder, &snapshot)?;
            removal::remove(&folder.join(DAMAGED_SNAPSHOT))?;
            sync_dir(&folder)?;
            for path in staged_backups {
                removal::remove(&path).with_context(|| format!("delete {}", path.display()))?;
            }
            sync_dir(db.dir())?;
            scrub::rewrite(&db)?;
            scrub::set_scrubbed(&db, erased_at);
            Ok(())
        })
        .await?
    }
}

async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        sleep(POLL).await;
    }
}
