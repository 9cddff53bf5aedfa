//! Measures for how long this replica, as the leader, has been unable to commit. Bytes that reach a majority are progress too:
//! another leader would have to send them as well.

use std::{
    sync::atomic::{AtomicU32, Ordering::Relaxed},
    time::Duration,
};

use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};

use super::{slowness::TICK, succession::is_majority, transfers::Transfers};
use crate::state::Raft;

/// Counts ticks, so a commit that takes less than one is never noticed, however busy the leader is.
#[derive(Debug, Default)]
pub(super) struct Progress(AtomicU32);

impl Progress {
    pub fn stuck_for(&self) -> Duration {
        TICK * self.0.load(Relaxed)
    }

    /// Never returns.
    pub async fn run(&self, raft: &Raft, transfers: &Transfers) {
        let metrics = raft.metrics();
        let mut awaited = None;
        // openraft refuses writes while the last response of a majority is older.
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
