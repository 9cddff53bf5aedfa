//! Commits a submission, and tells its sender where the time has gone.
//!
//! A sender stops listening at its deadline, or when another replica leads. So a submission that waits is reported at
//! intervals, and not only with its response.

use std::{pin::pin, time::Duration};

use catalog_model::{
    protocol::Refusal,
    v2::{Answer, Command},
};
use catalog_net::timing::{Stage, Timing};
use tokio::time::{Instant, timeout};

use super::Peers;

const REPORT_EVERY: Duration = Duration::from_millis(250);

impl Peers {
    /// Each call of `report` replaces the one before.
    pub(super) async fn submit(
        &self,
        commands: Vec<Command>,
        wait: Duration,
        report: impl Fn(&Timing),
    ) -> Result<Vec<Answer>, Refusal> {
        let began = Instant::now();
        let mut submitting = pin!(self.proposals.submit_timed(commands, wait));
        let mut so_far = Timing::default();
        loop {
            if let Ok(result) = timeout(REPORT_EVERY, &mut submitting).await {
                let (answers, mut timing) = result?;
                timing.fill(Stage::LeaderQueue, began.elapsed());
                report(&self.with_followers(timing, Stage::Replication));
                return Ok(answers);
            }
            so_far.fill(self.reads.metrics().stages.bottleneck(), began.elapsed());
            report(&self.with_followers(so_far, Stage::Quorum));
        }
    }

    /// Tells the followers' disks from the rest of the `wait` for a majority.
    fn with_followers(&self, mut timing: Timing, wait: Stage) -> Timing {
        timing.leader = self.identity.id;
        // An entry may wait for the sync before its own. The leader syncs meanwhile.
        let syncing = (self.identity.links.sync_of_majority() * 2).saturating_sub(timing.get(Stage::Sync));
        timing.shift(wait, Stage::FollowerSync, syncing);
        timing
    }
}
