//! The test clock of a dev store: skips from deadline to deadline, and does the leader's timed work at each.
//!
//! One long skip would be wrong, because a deadline can create further deadlines: an expiring hold passes its units to
//! the next customer in a waiting list, whose hold starts at that moment. `skip.rs` of the rules describes the effects
//! of each entry.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use anyhow::{anyhow, ensure};
use catalog_model::CommandId;
use http_api::{
    dev_store::{self, Advance, Clock, MAX_AHEAD_SECONDS},
    key::Key,
    problem::Problem,
    refusals::{INVALID, KEY_REUSED, OUTCOME_UNKNOWN},
    time::rfc3339,
};
use tokio::sync::Semaphore;

use super::{backlog, proposals::Proposals, reads::Reads, retention};

/// How many requests are remembered, so that a retry does not move the clock again.
const MAX_REMEMBERED: usize = 1_000;

#[derive(Debug)]
pub struct TestClock {
    reads: Reads,
    proposals: Proposals,
    /// Held while the clock is advanced and during each step of erasure by age, so that the two never overlap.
    turn: Arc<Semaphore>,
    /// For each recent request: its id, the seconds that it asked for, and the resulting clock offset in milliseconds.
    targets: Mutex<VecDeque<(CommandId, u64, u64)>>,
}

impl TestClock {
    pub fn new(reads: Reads, proposals: Proposals, turn: Arc<Semaphore>) -> Self {
        Self { reads, proposals, turn, targets: Mutex::default() }
    }

    /// Advances the clock, and returns once everything that became due has happened. A retry with the same key
    /// completes the first request.
    pub async fn advance(&self, key: &Key, advance: Advance) -> Result<Clock, Problem> {
        let _turn = self.turn.acquire().await.expect("the semaphore is never closed");
        let target_ms = self.target(key.id, advance.seconds)?;
        self.move_to(target_ms).await.map_err(|error| {
            let detail = format!("the clock has stopped on its way: {error}; retry with Idempotency-Key {}", key.text);
            OUTCOME_UNKNOWN.because(detail)
        })?;
        Ok(Clock {
            time: rfc3339(self.proposals.time_ms().await),
            ahead_seconds: dev_store::ahead_ms() / 1_000,
            revision: self.reads.state().applied(),
        })
    }

    fn target(&self, id: CommandId, seconds: u64) -> Result<u64, Problem> {
        let mut targets = self.lock();
        if let Some(&(_, first_seconds, target_ms)) = targets.iter().find(|(known, ..)| *known == id) {
            let detail = format!("this key has advanced the clock by {first_seconds} seconds: use a new key");
            return if first_seconds == seconds { Ok(target_ms) } else { Err(KEY_REUSED.because(detail)) };
        }
        let target_ms = dev_store::ahead_ms() + seconds * 1_000;
        if target_ms > MAX_AHEAD_SECONDS * 1_000 {
            let detail = "the clock can be at most 100 years ahead: start a new dev store";
            return Err(INVALID.because(detail));
        }
        targets.push_front((id, seconds, target_ms));
        targets.truncate(MAX_REMEMBERED);
        Ok(target_ms)
    }

    async fn move_to(&self, target_ms: u64) -> anyhow::Result<()> {
        let state = self.reads.state();
        // First finish any erasure by age that is already due, for example after a new setting, so that it uses the old
        // date.
        self.erase_aged().await?;
        loop {
            ensure!(!state.db().space().is_low(), "{}", state.db().space());
            while backlog::propose(state, &self.proposals).await {}
            let left_ms = target_ms.saturating_sub(dev_store::ahead_ms());
            let longest_ms = state.longest_skip(self.proposals.time_ms().await);
            if left_ms == 0 && longest_ms != Some(0) {
                return self.erase_aged().await;
            }
            // Round up to whole seconds, so that a thousand holds that expire in the same second need only one entry.
            let step_ms = longest_ms.map_or(left_ms, |longest_ms| longest_ms.min(left_ms).next_multiple_of(1_000));
            self.proposals.skip(step_ms).await.map_err(|refusal| anyhow!("{refusal}"))?;
        }
    }

    async fn erase_aged(&self) -> anyhow::Result<()> {
        while self.reads.state().is_erasure_due(self.proposals.time_ms().await) {
            retention::take_step(&self.reads, &self.proposals).await?;
        }
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<(CommandId, u64, u64)>> {
        self.targets.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
