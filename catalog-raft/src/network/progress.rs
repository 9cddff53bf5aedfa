//! Measures for how long this replica, as the leader, has been unable to commit. Bulk data that reaches a majority
//! counts as progress too, because another leader would also have to send it.

use std::{
    sync::atomic::{AtomicU32, Ordering::Relaxed},
    time::Duration,
};

use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};

use super::{slowness::TICK, succession::is_majority, transfers::Transfers};
use crate::state::Raft;

/// The number of consecutive ticks in which the leader made no progress. A commit that takes less than a tick never
/// counts as stuck, however busy the leader is.
#[derive(Debug, Default)]
pub(super) struct Progress(AtomicU32);

impl Progress {
    pub fn stuck_for(&self) -> Duration {
        TICK * self.0.load(Relaxed)
    }

    /// Checks the leader's progress once per tick. Never returns.
    pub async fn run(&self, raft: &Raft, transfers: &Transfers) {
        let metrics = raft.metrics();
        let mut awaited = None;
        // openraft refuses writes while the last acknowledgement by a majority is older than this lease.
        let lease = Duration::from_millis(raft.config().election_timeout_max);
        loop {
            next_tick(TICK).await;
            let now = metrics.borrow_watched();
            let takes_writes = now.last_quorum_acked.is_some_and(|at| at.elapsed() < lease);
            let has_committed = now.local_committed.map(|id| id.index) >= awaited;
            let leads_others = now.state == ServerState::Leader && now.membership_config.voter_ids().count() > 1;
            let matched = |id| Some(now.replication.as_ref()?.get(&id).copied()??.index);
            let advances = |id| id == now.id || matched(id) >= awaited || transfers.recent_bytes(id) > 0;
            let configs = now.membership_config.membership().get_joint_config();
            let is_delivering = transfers.is_active() && is_majority(configs, advances);
            if leads_others && !(takes_writes && (has_committed || is_delivering)) {
                self.0.fetch_add(1, Relaxed);
            } else {
                self.0.store(0, Relaxed);
                awaited = now.last_log_index;
            }
        }
    }
}
