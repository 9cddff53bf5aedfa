//! Commits a submission, and reports to its sender how long each stage took.
//!
//! A sender stops listening at its deadline, or when another replica leads. So the timing of a delayed submission is
//! reported periodically, and not only with its response.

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
    /// Commits `commands`, and calls `report` with the time spent so far, periodically and at the end. Each report
    /// supersedes the previous report.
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

    /// Moves the estimated time of the followers' disk syncs out of the stage `wait` and into a stage of its own.
    fn with_followers(&self, mut timing: Timing, wait: Stage) -> Timing {
        timing.leader = self.identity.id;
        // Allow for two syncs, since an entry may wait for the previous sync. Subtract the leader's sync, which runs in
        // parallel.
        let syncing = (self.identity.links.sync_of_majority() * 2).saturating_sub(timing.get(Stage::Sync));
        timing.shift(wait, Stage::FollowerSync, syncing);
        timing
    }
}
