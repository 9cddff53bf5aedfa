//! Keeps an eye on the disk: logs a stall, and syncs now and then while nothing else does, so that an idle replica also notices a
//! hung disk or a lost folder.

use std::time::Duration;

use catalog_net::next_tick;

use crate::{disk::Db, log::LogStore};

/// The pause between two checks.
const CHECK: Duration = Duration::from_millis(250);
/// How long a replica goes without a sync. A sync without new data writes nothing.
const IDLE: Duration = Duration::from_secs(2);

/// Never returns.
pub async fn run(db: Db, log: LogStore) {
    tokio::join!(sync_when_idle(&db, &log), log_stalls(&db));
}

async fn sync_when_idle(db: &Db, log: &LogStore) {
    loop {
        next_tick(CHECK).await;
        // On a full disk a sync may fail, which ends the process.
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
