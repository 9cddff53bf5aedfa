//! The archiver: the daemon behind `catalogctl archive run`.
//!
//! The archiver pulls. Each second it asks a replica for the committed entries after the last one in the archive, and
//! it tells all replicas how far it is, so that they keep the rest, within limits. If replicas pushed, each would need
//! the bucket's credentials, and the work would have to follow the leader. A recovery runs the replica's own state
//! machine over the archived entries (`recover.rs` of a replica).
//!
//! # Invariants
//!
//! - The archiver keeps no state. At its start it learns from the names in the archive where to continue.
//! - Only committed entries are archived, and no write waits for the archiver.

mod base;
mod copier;
mod keeper;
mod log;
mod replicas;
mod shared;

use std::{cell::Cell, pin::pin, time::Duration};

use archive::{History, HistoryId, Recipients, Store};
use catalog_net::client::CatalogClient;
use cluster_config::LogFormat;
use tokio::{
    sync::{Notify, SetOnce},
    time::sleep,
};

pub(crate) use self::replicas::Link;
use self::{
    log::Log,
    replicas::Replicas,
    shared::{Archiver, Progress, Session},
};
use crate::signals::interrupted;

/// The pause before another attempt to begin.
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// How long the last upload may take after SIGTERM.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Archives to `store` until Ctrl-C or SIGTERM. It outlasts all failures of replicas and of the store.
pub async fn run(store: Store, recipients: Recipients, keep_days: u32, catalog: CatalogClient, format: LogFormat) {
    let archiver =
        &Archiver { store, recipients, keep: DAY * keep_days, replicas: Replicas::new(catalog), log: Log::new(format) };
    let stop = SetOnce::new();
    let stopped = async {
        if interrupted().await.is_err() {
            return std::future::pending().await;
        }
        let _ = stop.set(());
        sleep(STOP_TIMEOUT).await;
        archiver.log.warn("stop", "stopped before the last writes were archived");
    };
    let histories = async {
        while !stop.initialized() {
            if let Err(error) = follow(archiver, &stop).await {
                archiver.log.warn("start", format_args!("{error:#}; retrying"));
                sleep(RETRY_PAUSE).await;
            }
        }
        archiver.log.info("stopped");
    };
    tokio::select! {
        () = stopped => {}
        () = histories => {}
        () = archiver.replicas.poll(&archiver.log) => {}
    }
}

/// Archives the replicas' history until they have another one, or until `stop`.
async fn follow(archiver: &Archiver, stop: &SetOnce<()>) -> anyhow::Result<()> {
    archiver.store.prepare().await?;
    let Some(id) = archiver.replicas.history() else {
        sleep(RETRY_PAUSE).await;
        return Ok(());
    };
    let session = Session { archiver, id, progress: Cell::new(resume(archiver, id).await?), needs_base: Notify::new() };
    session.update(|_| ());
    archiver.log.clear("start");
    let copied = session.progress.get().copied;
    archiver.log.info(format_args!("archiving history {id} to {}, after revision {copied}", archiver.store));
    futures::future::select(pin!(copier::run(&session, stop)), pin!(keeper::run(&session))).await;
    Ok(())
}

/// Continues where the newest base and its segments end. A new history begins at the replicas' revision.
async fn resume(archiver: &Archiver, id: HistoryId) -> anyhow::Result<Progress> {
    let mut history = History::with_bases(&archiver.store, id).await?;
    if history.bases.is_empty() {
        let applied = archiver.replicas.of(id).first().map(|(_, position)| position.applied);
        let start = applied.ok_or_else(|| anyhow::anyhow!("no replica responds"))?;
        return Ok(Progress { start, copied: start, has_base: false, recoverable: 0 });
    }
    let start = history.newest_base();
    history.list_segments(&archiver.store, start, None).await?;
    let copied = history.reach(start);
    Ok(Progress { start, copied, has_base: true, recoverable: copied })
}
