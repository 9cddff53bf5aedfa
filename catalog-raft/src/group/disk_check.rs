//! Monitors the disk: logs stalled syncs, and syncs periodically when idle, so that an idle replica also notices a hung
//! disk or a deleted data folder.

use std::time::Duration;

use catalog_net::next_tick;

use crate::{disk::Db, log::LogStore};

/// The interval between checks of the disk.
const CHECK: Duration = Duration::from_millis(250);
/// After this long without a sync, an idle replica syncs to test its disk. A sync without new data writes nothing.
const IDLE: Duration = Duration::from_secs(2);

/// Syncs the disk when idle and logs stalls. Never returns.
pub async fn run(db: Db, log: LogStore) {
    tokio::join!(sync_when_idle(&db, &log), log_stalls(&db));
}

async fn sync_when_idle(db: &Db, log: &LogStore) {
    loop {
        next_tick(CHECK).await;
        // Skip the sync on a full disk, where it could fail and end the process.
        if db.syncs().is_idle_for(IDLE) && !db.space().is_low() {
            log.synced().await;
        }
    }
}

async fn log_stalls(db: &Db) {
    let mut was_stalled = false;
    loop {
        next_tick(CHECK).await;
        let stall = db.syncs().stall();
        match stall {
            Some(stall) if !was_stalled => tracing::error!("{stall}; this replica is not ready until the sync returns"),
            None if was_stalled => tracing::info!("the disk responds again"),
            _ => {}
        }
        was_stalled = stall.is_some();
    }
}
