//! Runs openraft's timer only while an election may be due. It would wake an idle replica five times for each heartbeat.

use std::time::Duration;

use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use tokio::time::sleep;

use crate::state::Raft;

/// Returns when Raft has ended.
pub async fn run(raft: Raft) -> Option<()> {
    let [heartbeat, election_min] =
        [raft.config().heartbeat_interval, raft.config().election_timeout_min].map(Duration::from_millis);
    let mut server = raft.server_metrics();
    loop {
        let (state, leader) = {
            let now = server.borrow_watched();
            (now.state, now.current_leader)
        };
        let next = if state == ServerState::Leader {
            raft.runtime_config().tick(false);
            raft.trigger().heartbeat().await.ok()?;
            next_tick(heartbeat)
        } else {
            // Each message of the leader renews the vote, and Raft counts its election timeout from there.
            let heard = raft.with_raft_state(|state| state.vote_last_modified()).await.ok()?;
            let quiet_for = leader.and(heard).and_then(|at| election_min.checked_sub(at.elapsed()));
            // A sleep of zero would repeat for ever in simulated time.
            let quiet_for = quiet_for.filter(|left| !left.is_zero());
            raft.runtime_config().tick(quiet_for.is_none());
            quiet_for.map_or_else(|| next_tick(heartbeat), sleep)
        };
        tokio::select! {
            () = next => {}
            changed = server.changed() => changed.ok()?,
        }
    }
}
