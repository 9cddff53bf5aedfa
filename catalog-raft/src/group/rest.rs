//! Frees the buffers that a burst of writes has filled, once the store is quiet. After an import they would otherwise
//! keep a third of a replica's memory until as much is written again.

use std::time::Duration;

use tokio::time::sleep;

use crate::{disk::Db, log::LogStore, threads};

/// The store counts as quiet if, within this duration, fewer than this many bytes are appended to the log.
const QUIET: (Duration, u64) = (Duration::from_secs(3), 64 << 10);
/// Buffers smaller than this are not flushed, so that a quiet shop does not write many small files.
const MIN_BYTES: usize = 4 << 20;

/// Frees the log cache and flushes large write buffers whenever the store becomes quiet. Never returns.
pub async fn run(db: Db, log: LogStore) {
    let mut freed_at = 0;
    loop {
        let before = log.bytes_appended();
        sleep(QUIET.0).await;
        let now = log.bytes_appended();
        if now - before < QUIET.1 && now - freed_at >= QUIET.1 && db.is_fit_to_lead() {
            freed_at = now;
            log.clear_cache_from(MIN_BYTES);
            let db = db.clone();
            // `run_blocking` fails only when the runtime shuts down.
            let _ = threads::run_blocking(move || db.flush_buffers_from(MIN_BYTES)).await;
        }
    }
}
