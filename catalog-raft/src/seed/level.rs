//! Sets the feature level of a new group, before it serves its first request, to the highest level that all its
//! founders support.

use std::time::Duration;

use catalog_model::{NodeId, protocol::Refusal};
use catalog_rules::Level;
use futures::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Instant, sleep};

use crate::{
    disk::start::is_first_program,
    group::{proposals::Proposals, reads::Reads},
    raft::newest_level,
    state::Raft,
};

/// How long to wait for the feature level of a founder that has just gone down. After that the group serves at its
/// current level, and is upgraded when the founder is back.
const TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// Raises a new group to the highest feature level that all founders support. Does nothing if the group is in use or
/// being upgraded, because a rollback must stay possible.
pub(super) async fn set_first_level(raft: &Raft, reads: &Reads, proposals: &Proposals) -> Result<(), Refusal> {
    let state = reads.state();
    let is_unused = state.group() == 0 && state.view().is_ok_and(|view| !view.was_ever_filled());
    if !is_unused || !is_first_program(state.db()).unwrap_or(false) {
        return Ok(());
    }
    let members = raft.metrics().borrow_watched().membership_config.clone();
    let others: Vec<NodeId> = members.nodes().map(|(id, _)| *id).filter(|id| *id != reads.id()).collect();
    let levels = join_all(others.into_iter().map(|id| newest_level_of(reads, id))).await;
    let common = levels.into_iter().try_fold(newest_level() as u8, |common, level| Some(common.min(level?)));
    match common.and_then(Level::of).filter(|level| *level > state.level()) {
        Some(level) => proposals.raise(level).await,
        None => Ok(()),
    }
}

async fn newest_level_of(reads: &Reads, replica: NodeId) -> Option<u8> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let level = reads.peers().newest_level_of(replica, deadline).await;
        if level.is_some() || Instant::now() >= deadline {
            return level;
        }
        sleep(RETRY_PAUSE).await;
    }
}
