//! Gives a group a feature level that may be served, before its first request. A new group gets the highest level that
//! all its founders support, and the store of an old release gets [`Level::OLDEST_LIVE`].
//!
//! The level rises by a log entry, never locally: the replicas of a stopped store have applied different parts of its
//! log, and each must apply the rest by the same rules as the others did.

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

/// How long to wait for the feature level of a founder that has just gone down. After that the group serves at the
/// oldest live level, and is upgraded when the founder is back.
const TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// Raises the group to the level at which it begins to serve, unless it has that level. A group that is in use goes no
/// further than necessary, because a rollback to the previous release must stay possible.
pub(super) async fn raise_to_serve(raft: &Raft, reads: &Reads, proposals: &Proposals) -> Result<(), Refusal> {
    let state = reads.state();
    let is_new = state.is_unused() && is_first_program(state.db()).unwrap_or(false);
    let common = if is_new { common_level(raft, reads).await } else { None };
    let level = common.unwrap_or(Level::OLDEST_LIVE);
    if level > state.level() {
        proposals.raise(level).await?;
        tracing::info!("the group has risen to level {}", level as u8);
    }
    Ok(())
}

/// The highest feature level that all members support, or `None` if one of them does not respond.
async fn common_level(raft: &Raft, reads: &Reads) -> Option<Level> {
    let members = raft.metrics().borrow_watched().membership_config.clone();
    let others: Vec<NodeId> = members.nodes().map(|(id, _)| *id).filter(|id| *id != reads.id()).collect();
    let levels = join_all(others.into_iter().map(|id| newest_level_of(reads, id))).await;
    Level::of(levels.into_iter().try_fold(newest_level() as u8, |common, level| Some(common.min(level?)))?)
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
