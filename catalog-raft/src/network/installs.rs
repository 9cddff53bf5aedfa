//! Passes received snapshots to Raft, and guards against two faults of openraft.
//!
//! - If it accepts a snapshot while it installs another, it can apply entries that the second has replaced, and panics. Nothing
//!   else holds up its commands while it takes a snapshot: it takes none while it syncs a vote, and it reads notifications first.
//! - It acknowledges a snapshot of entries that it knows to be committed at once, even if they are not synced here.

use std::{io, sync::Arc};

use tokio::sync::Mutex;

use crate::{
    log::LogStore,
    raft::Vote,
    state::{Raft, Snapshot},
};

/// One for each replica.
#[derive(Debug, Default)]
pub struct Installs(Arc<Mutex<()>>);

impl Installs {
    /// Returns this replica's vote, once all that the snapshot contains is durable or the sender is found to be outdated.
    pub(super) async fn install(
        &self,
        raft: &Raft,
        log: &LogStore,
        vote: Vote,
        snapshot: Snapshot,
    ) -> io::Result<Vote> {
        let (turn, raft) = (self.0.clone().lock_owned().await, raft.clone());
        // The turn must outlast a connection that is dropped.
        let installing = tokio::spawn(async move { (raft.install_full_snapshot(vote, snapshot).await, turn) });
        let response = installing.await?.0.map_err(io::Error::other)?;
        log.synced().await;
        Ok(response.vote)
    }
}
