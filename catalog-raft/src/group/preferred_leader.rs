//! Returns the leadership to a replica listed in `preferred_leaders`, once that replica has been healthy and caught up
//! for a while.
//!
//! # Invariants
//!
//! - Each replica announces whether it is preferred, and a preferred leader never hands over for this reason. So
//!   replicas with different layouts cannot pass the leadership back and forth.
//! - A successor must not be so slow that its followers would replace it (`network/slowness.rs`).
//! - Each time a preferred leader loses the leadership early, the next handover waits four times as long.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use catalog_model::NodeId;
use catalog_net::next_tick;
use openraft::async_runtime::watch::WatchReceiver;

use super::{clocks::Clocks, handover, reads::Reads};
use crate::network::{Failover, Network};

/// The interval at which the health of the preferred replicas is sampled.
const TICK: Duration = Duration::from_millis(500);
/// The number of healthy samples (ten seconds) that a preferred replica needs before the first handover to it.
const FIRST_WAIT: u32 = 20;
/// How much an unhealthy sample lowers a replica's score. The score is not reset, so that brief hiccups on a busy
/// machine do not prevent the handover forever.
const BAD: u32 = 6;
/// After a preferred replica has led for this many samples (five minutes), the backoff is reset.
const LASTED: u32 = 600;
/// The limit on the backoff's exponent. At the limit, a handover waits 43 minutes.
const MAX_SETBACKS: u32 = 4;

/// Hands the leadership to a healthy preferred replica. `is_named` is whether this replica is in the layout's
/// `preferred_leaders`. Never returns.
pub async fn run(is_named: bool, failover: Arc<Failover>, mut network: Network, reads: Reads, clocks: Arc<Clocks>) {
    let raft = failover.raft();
    let mut preference = Preference::default();
    loop {
        // A replica with a wrong clock is not preferred, because the leader signs webhooks with its own time.
        failover.set_preferred(is_named && clocks.warning().is_none());
        next_tick(TICK).await;
        let metrics = raft.metrics().borrow_watched().clone();
        let Some(leader) = metrics.current_leader else { continue };
        preference.observe_leader(failover.is_preferred(leader));
        let may_hand_over = leader == metrics.id && !failover.is_preferred(leader);
        let ready = handover::ready_voters(raft);
        let is_good = |id| ready.contains(&id) && reads.peers().is_current(id) && failover.could_lead(id);
        let candidates = metrics.membership_config.voter_ids().filter(|id| may_hand_over && failover.is_preferred(*id));
        let Some(successor) = preference.observe_candidates(candidates.map(|id| (id, is_good(id)))) else { continue };
        let matched = metrics.replication.as_ref().and_then(|matched| *matched.get(&successor)?);
        if network.has_backlog(successor, matched.map_or(0, |log_id| log_id.index), handover::MAX_BYTES_TO_LEAD).await {
            continue;
        }
        // This request also opens the connection for the handover, which shortens the pause in writes.
        if handover::has_space(raft, &mut network, successor).await == Some(true) {
            tracing::info!("replica {successor} is a preferred leader, and healthy");
            if handover::transfer(raft, successor).await != Some(successor) {
                preference.set_back();
            }
        }
    }
}

#[derive(Debug, Default)]
struct Preference {
    /// The health score of each preferred replica, counted while this replica leads.
    scores: BTreeMap<NodeId, u32>,
    /// For how many consecutive samples the leader has been a preferred replica.
    led: u32,
    /// How many handovers in a row have failed, or were followed by an early loss of the leadership.
    setbacks: u32,
}

impl Preference {
    fn observe_leader(&mut self, is_preferred: bool) {
        if !is_preferred && (1..LASTED).contains(&self.led) {
            self.set_back();
        }
        self.led = if is_preferred { LASTED.min(self.led + 1) } else { 0 };
        if self.led == LASTED {
            self.setbacks = 0;
        }
    }

    /// Updates each candidate's score from whether it is healthy now. Returns a candidate that is ready to take the
    /// leadership.
    fn observe_candidates(&mut self, candidates: impl Iterator<Item = (NodeId, bool)>) -> Option<NodeId> {
        let wait = FIRST_WAIT * 4_u32.pow(self.setbacks);
        let scored = |(id, is_good)| {
            let before = self.scores.get(&id).copied().unwrap_or(0);
            (id, if is_good { wait.min(before + 1) } else { before.saturating_sub(BAD) })
        };
        self.scores = candidates.map(scored).collect();
        self.scores.iter().find(|(_, score)| **score == wait).map(|(id, _)| *id)
    }

    fn set_back(&mut self) {
        self.scores.clear();
        self.setbacks = MAX_SETBACKS.min(self.setbacks + 1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// After how many observations of the repeated `health` the leadership returns.
    fn returns_after(preference: &mut Preference, health: &[bool]) -> Option<usize> {
        preference.observe_leader(false);
        preference.observe_candidates([].into_iter());
        let mut observations = health.iter().cycle().take(100_000);
        let found = observations
            .position(|good| preference.observe_candidates([(1, false), (2, *good)].into_iter()) == Some(2));
        found.map(|index| index + 1)
    }

    #[test]
    fn a_hiccup_delays_the_return_and_frequent_ones_prevent_it() {
        let one_bad_in = |count| Vec::from_iter((1..=count).map(|nth| nth < count));
        let returns = [1_000, 15, 7, 1].map(|count| returns_after(&mut Preference::default(), &one_bad_in(count)));
        assert_eq!(returns, [Some(20), Some(27), None, None]);
    }

    #[test]
    fn returns_that_do_not_last_become_rare() {
        let mut preference = Preference::default();
        let waits = [3, 3, 3, 3, 3, LASTED, 3].map(|leads_for| {
            let waited = returns_after(&mut preference, &[true]).unwrap();
            (0..leads_for).for_each(|_| preference.observe_leader(true));
            waited
        });
        assert_eq!(waits, [20, 80, 320, 1_280, 5_120, 5_120, 20]);
    }
}
