//! Advances the store's time when no client writes, so that holds expire and expired holds are deleted.

use std::time::Duration;

use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use tokio::time::Instant;

use super::proposals::Proposals;
use crate::state::{Raft, State};

/// How often the leader checks whether a hold is due to expire.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The longest interval between log entries while there are active holds. Each entry advances the store's time by at
/// most 2 seconds.
const ENTRY_EVERY: Duration = Duration::from_secs(1);
/// The longest interval between log entries while there are only expired holds. This limits how much unreported idle
/// time is lost when the leader fails.
const TICK_EVERY: Duration = Duration::from_secs(300);
/// A leader that was paused, or without a majority, for longer than this has had an outage. Outages do not count
/// towards the expiry of holds.
const OUTAGE: Duration = Duration::from_secs(2);

/// Measures how long this replica has led without writes, and proposes an empty entry when a hold needs the store's
/// time to advance. Never returns.
pub async fn run(raft: Raft, state: &State, proposals: Proposals) {
    let mut applied = 0;
    let mut applied_at = Instant::now();
    loop {
        let before = Instant::now();
        next_tick(POLL_INTERVAL).await;
        let (revision, next_end) = state.next_end();
        if revision != applied {
            applied = revision;
            applied_at = Instant::now();
        }
        let Some(has_majority) = leadership(&raft) else {
            proposals.idle_time().take();
            continue;
        };
        let is_due = match next_end {
            Some((_, left_ms)) => applied_at.elapsed() >= ENTRY_EVERY.min(Duration::from_millis(left_ms)),
            None if has_majority && !state.db().space().is_low() => {
                let idle = proposals.idle_time().add(before.elapsed().min(OUTAGE));
                state
                    .next_grace_end()
                    .is_some_and(|left_ms| idle >= Duration::from_millis(left_ms).clamp(ENTRY_EVERY, TICK_EVERY))
            }
            None => false,
        };
        // Propose nothing while another entry is in flight: that entry advances the time too, and an extra sync would
        // burden a slow disk.
        if is_due && raft.metrics().borrow_watched().last_log_index <= Some(revision) {
            proposals.pass_time().await;
        }
    }
}

/// Returns `None` if this replica is not the leader, and otherwise whether a majority has recently acknowledged it.
pub(super) fn leadership(raft: &Raft) -> Option<bool> {
    let receiver = raft.metrics();
    let metrics = receiver.borrow_watched();
    let is_followed = metrics.last_quorum_acked.is_some_and(|at| at.elapsed() < OUTAGE);
    (metrics.state == ServerState::Leader).then(|| is_followed || metrics.membership_config.voter_ids().count() == 1)
}
