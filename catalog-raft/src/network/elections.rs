//! Gives each election as much time as the disks and the network need.
//!
//! openraft's election timeout is fixed, but an election takes three consecutive syncs. Every new election begins with
//! a pre-vote. So while the previous election may still succeed, this replica neither grants pre-votes nor counts those
//! that it receives.

use std::{sync::Arc, time::Duration};

use super::identity::Identity;
use crate::{disk::Db, log::LogStore};

/// The maximum time by which failed elections extend the next election.
const MAX_BACKOFF: Duration = Duration::from_secs(3);

#[derive(Debug, Clone)]
pub struct Elections {
    pub own: Arc<Identity>,
    pub db: Db,
    pub log: LogStore,
    pub election_min: Duration,
}

impl Elections {
    /// Whether the election in which this replica last voted may still succeed, so that no new election should start.
    pub(super) fn is_under_way(&self) -> bool {
        self.log.last_vote().is_some_and(|(at, undecided)| {
            let timeout = self.step() + backoff(self.election_min, undecided.saturating_sub(1));
            // Add jitter, so that two candidates that have split the vote do not run at the same time again.
            at.elapsed() < timeout.mul_f64(rand::random_range(1.0..1.5))
        })
    }

    /// How long the next step of an election may take. A vote may wait for an earlier sync, and for a new connection.
    pub(super) fn step(&self) -> Duration {
        (self.db.syncs().recent() + self.own.links.to_majority()) * 3
    }
}

/// The extra time that an election gets after `failed` consecutive failures, to cover delays that are not measured.
fn backoff(election_min: Duration, failed: u32) -> Duration {
    election_min.saturating_mul(2_u32.saturating_pow(failed) - 1).min(MAX_BACKOFF)
}

#[cfg(test)]
mod tests {
    use openraft::storage::RaftLogStorage;
    use tokio::time::{advance, pause, resume};

    use super::{super::tests::elections, *};
    use crate::raft::Vote;

    #[tokio::test]
    async fn the_timeout_grows_with_failed_elections_and_shrinks_with_a_leader() {
        let dir = tempfile::tempdir().unwrap();
        let mut elections = elections(&Db::open(dir.path()).unwrap());
        let failed = (1..=6).map(|term| (Vote::new(term, 2), term - 1));
        for (vote, failed) in failed.chain([(Vote::new_committed(6, 2), 0), (Vote::new(7, 2), 0)]) {
            elections.log.save_vote(&vote).await.unwrap();
            pause();
            let wanted = Duration::from_millis([0, 200, 600, 1_400, 3_000, 3_000][failed as usize]);
            let (at, _) = elections.log.last_vote().unwrap();
            advance((wanted * 9 / 10).saturating_sub(at.elapsed())).await;
            assert!(elections.is_under_way() || at.elapsed() >= wanted, "{vote}");
            advance(wanted + elections.step() * 2).await;
            assert!(!elections.is_under_way(), "{vote}");
            resume();
        }
    }
}
