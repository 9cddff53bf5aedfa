//! The archiver: the daemon behind `catalogctl archive run`.
//!
//! The archiver pulls. Each second it requests from a replica the committed entries after the last one in the archive.
//! It reports its progress to all replicas, so that they keep the unarchived entries, within limits. If replicas
//! pushed, each would need the bucket's credentials, and the work would have to follow the leader. A recovery runs the
//! replica's own state machine over the archived entries (`recover.rs` of a replica).
//!
//! # Invariants
//!
//! - The archiver keeps no state. At startup it finds out where to continue from the names in the archive.
//! - Only committed entries are archived, and no write waits for the archiver.
//! - The progress reported to replicas is what the `checker` has found in the archive, plus the segments uploaded
//!   since.
//! - On a new connection, nothing is archived and no progress is reported until `timeline` has confirmed that the store
//!   still has the archived writes. A replica's disk can only be rolled back between two connections.

mod access;
mod base;
mod checker;
pub mod contents;
mod copier;
mod expiry;
mod heartbeat;
pub mod link;
mod replicas;
mod shared;
pub mod timeline;
mod turns;
mod warnings;

use std::{cell::Cell, io, time::Duration};

use anyhow::{Context, ensure};
use archive::{Recipients, Store};
use catalog_model::Revision;
use catalog_net::{backoff::Backoff, client::CatalogClient};
use tokio::{
    sync::SetOnce,
    time::{Instant, sleep},
};

use self::{replicas::Replicas, shared::Session, turns::Turns};
pub use self::{replicas::own_clock_ms, shared::Archiver};

/// The first pause before retrying to start archiving. The pause doubles while opening the archive fails, because each
/// attempt costs requests.
const RETRY_PAUSE: Duration = Duration::from_millis(250);
const MAX_RETRY_PAUSE: Duration = Duration::from_secs(10);
/// How long the last upload may take after SIGTERM.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// How long `archive base` waits for a majority of the replicas.
const REPLICAS_TIMEOUT: Duration = Duration::from_secs(10);

impl Archiver {
    pub fn new(store: Store, recipients: Recipients, keep_days: u32, catalog: CatalogClient) -> Self {
        Self {
            store,
            recipients,
            keep_days,
            replicas: Replicas::new(catalog),
            warnings: Default::default(),
            started: (Instant::now(), own_clock_ms()),
            written: Cell::default(),
            has_uploaded: Default::default(),
            deletion_refused_at: Cell::default(),
        }
    }

    /// Archives until `interrupted` completes successfully. Failures of the replicas or of the archive's storage are
    /// retried forever.
    pub async fn run(&self, takes_turns: bool, interrupted: impl Future<Output = io::Result<()>>) {
        let stop = SetOnce::new();
        let stopped = async {
            if interrupted.await.is_err() {
                return std::future::pending().await;
            }
            let _ = stop.set(());
            sleep(STOP_TIMEOUT).await;
            tracing::warn!("stopped before the last writes were archived: the next archiver run will copy them");
        };
        let work = async {
            if takes_turns {
                Turns::new(self).run(&stop).await
            } else {
                self.archive(&stop).await
            }
            tracing::info!("stopped");
        };
        tokio::select! {
            () = stopped => {}
            () = work => {}
            () = self.replicas.poll(&self.warnings) => {}
            () = access::run(self) => {}
        }
    }

    async fn archive(&self, stop: &SetOnce<()>) {
        let mut backoff = Backoff::new(RETRY_PAUSE, MAX_RETRY_PAUSE);
        while !stop.initialized() {
            let followed = self.follow(stop).await;
            backoff.record(followed.is_err());
            if let Err(error) = followed {
                self.warnings.warn("start", format_args!("{error:#}; retrying"));
            }
            let _ = tokio::time::timeout(backoff.pause(), stop.wait()).await;
        }
    }

    /// Archives the replicas' current history until they switch to another history, its folder is gone, or `stop` is
    /// set.
    async fn follow(&self, stop: &SetOnce<()>) -> anyhow::Result<()> {
        let Some(group) = self.replicas.history() else { return Ok(()) };
        let opened = Session::open(self, group, false).await;
        let session = opened.inspect_err(|error| self.replicas.report_failure(group, &self.store, error))?;
        self.warnings.clear("start");
        let copied = session.progress.get().copied;
        tracing::info!("archiving history {} to {}, after revision {copied}", session.id, self.store);
        tokio::select! {
            () = copier::run(&session, stop) => {}
            () = checker::run(&session) => {}
            () = base::run(&session) => {}
            () = expiry::run(&session) => {}
            () = heartbeat::run(&session) => {}
            _ = session.is_over.wait() => {}
        }
        Ok(())
    }

    /// Uploads one base (a full backup), and returns its revision. With `create`, the history is started even where a
    /// running archiver would refuse to start it, such as in a folder that has lost its contents.
    pub async fn upload_base(&self, create: bool) -> anyhow::Result<Revision> {
        let upload = async {
            let began = Instant::now();
            loop {
                let Some(group) = self.replicas.history().filter(|group| self.replicas.has_majority(*group)) else {
                    ensure!(began.elapsed() < REPLICAS_TIMEOUT, "most replicas do not respond: see catalogctl status");
                    sleep(RETRY_PAUSE).await;
                    continue;
                };
                let session = Session::open(self, group, create).await?;
                let uploaded = base::upload_when_free(&session).await;
                if !session.is_over.initialized() {
                    return uploaded.context("no base was uploaded");
                }
            }
        };
        tokio::select! {
            uploaded = upload => uploaded,
            () = self.replicas.poll(&self.warnings) => unreachable!("polling never ends"),
        }
    }
}
