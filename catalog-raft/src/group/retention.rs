//! The leader's part of erasure by age: whenever a step is due, it finds the orders to erase and proposes the step.
//!
//! This module keeps no state between steps. The design is described in `retention.rs` of the rules.

use std::{sync::Arc, time::Duration};

use anyhow::{anyhow, ensure};
use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, RetentionStatus},
};
use catalog_net::next_tick;
use tokio::{sync::Semaphore, time::Instant};

use super::{hold_clock::leadership, proposals::Proposals, reads::Reads};
use crate::state::Raft;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(10);
/// The interval between log lines during a long or failing run of erasure by age.
const LOG_EVERY: Duration = Duration::from_secs(30);
/// While erasure by age is on, an idle leader proposes an entry at least this often. Idle time reaches the replicated
/// state only with the next entry, so this limits how much is lost when the leader fails.
const MAX_IDLE: Duration = Duration::from_secs(60 * 60);

/// Runs erasure by age whenever this replica leads. Never returns. A failed step is computed again, here or by the next
/// leader.
///
/// No step is taken while a test clock holds `turn`, because a run in the middle of a clock advance would postpone the
/// run at its end.
pub async fn run(raft: Raft, reads: Reads, proposals: Proposals, turn: Arc<Semaphore>) {
    let state = reads.state();
    let status = || state.retention().map(|(_, status)| status).unwrap_or_default();
    let mut logged = Instant::now();
    loop {
        let is_active = leadership(&raft) == Some(true) && status().erase_after_days.is_some();
        if !is_active || !state.is_erasure_due(proposals.time_ms().await) {
            if is_active && proposals.idle_time().add(Duration::ZERO) >= MAX_IDLE {
                proposals.next_entry(TIMEOUT).await;
            }
            next_tick(POLL_INTERVAL).await;
            logged = Instant::now();
            continue;
        }
        let Ok(permit) = turn.try_acquire() else {
            next_tick(POLL_INTERVAL).await;
            continue;
        };
        let result = take_step(&reads, &proposals).await;
        drop(permit);
        let status = status();
        let has_finished = result.is_ok() && status.next_run_ms.is_some();
        if has_finished || logged.elapsed() >= LOG_EVERY {
            logged = Instant::now();
            match &result {
                Ok(()) => log_progress(&status),
                Err(error) => tracing::warn!("a step of erasure by age has failed, and will be retried: {error}"),
            }
        }
        if result.is_err() {
            next_tick(POLL_INTERVAL).await;
        }
    }
}

/// Computes and commits one step of erasure by age. Only one step is in flight, and the pool that computes it is
/// throttled while the store is busy, so orders take priority.
pub(super) async fn take_step(reads: &Reads, proposals: &Proposals) -> anyhow::Result<()> {
    let state = reads.state().clone();
    state.written_revision()?;
    let step = reads.bulk().resume(move || state.next_erasure_step()).await?;
    let action = Action::EraseAged(Box::new(step));
    let command = Command::new(CommandId::new(), KeyOrigin::Made, reads.state().applied(), action);
    let answers = proposals.submit(vec![command], TIMEOUT).await.map_err(|refusal| anyhow!("{refusal}"))?;
    ensure!(
        answers.iter().all(|answer| answer.outcome.took_effect()),
        "the state has changed meanwhile: wait for the retry"
    );
    Ok(())
}

fn log_progress(status: &RetentionStatus) {
    let Some(run) = status.run else { return };
    if run.finished_ms.is_none() {
        tracing::info!("erasure by age has erased {} of the {} orders found so far", run.orders, run.due);
        return;
    }
    tracing::info!(orders = run.orders, holds = run.holds, left_to_ship = run.waiting, "erasure by age has finished");
    if status.behind_ms > 0 {
        tracing::warn!(
            "the clock is {} hours ahead of the time that the store has counted, so erasure by age does not follow it: \
             check the clock, and if it is right, set erase_after_days again",
            status.behind_ms / 3_600_000
        );
    }
}
