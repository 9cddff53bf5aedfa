//! Keeps the store's time going although nobody writes, so that holds end and ended holds are forgotten.

use std::time::Duration;

use catalog_net::next_tick;
use catalog_rules::Level;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use tokio::time::Instant;

use super::proposals::Proposals;
use crate::state::{Raft, State};

/// How often the leader looks whether a hold is due.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// With live holds, entries come at least that often. The store's time goes on by 2 seconds at most from one to the next.
const ENTRY_EVERY: Duration = Duration::from_secs(1);
/// With ended holds alone, entries come at least that often. It bounds the idle time that is lost with a leader.
const TICK_EVERY: Duration = Duration::from_secs(300);
/// A leader that was paused, or without a majority, for longer than this has had an outage, which does not count as time.
const OUTAGE: Duration = Duration::from_secs(2);

/// Measures how long this replica leads without writing, and proposes an entry without commands when a hold depends on the time.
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
            None if state.level() >= Level::Six && has_majority && !state.db().space().is_low() => {
                let idle = proposals.idle_time().add(before.elapsed().min(OUTAGE));
                state
                    .next_grace_end()
                    .is_some_and(|left_ms| idle >= Duration::from_millis(left_ms).clamp(ENTRY_EVERY, TICK_EVERY))
            }
            None => false,
        };
        // An entry that is under way tells the time too, and a slow disk has no sync to spare.
        if is_due && raft.metrics().borrow_watched().last_log_index <= Some(revision) {
            proposals.pass_time().await;
        }
    }
}

/// If this replica leads, whether a majority follows it.
pub(super) fn leadership(raft: &Raft) -> Option<bool> {
    let receiver = raft.metrics();
    let metrics = receiver.borrow_watched();
    let is_followed = metrics.last_quorum_acked.is_some_and(|at| at.elapsed() < OUTAGE);
    (metrics.state == ServerState::Leader).then(|| is_followed || metrics.membership_config.voter_ids().count() == 1)
}
