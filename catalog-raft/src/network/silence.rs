//! Decides whether the leader has fallen silent: its process is paused, or its machine or network is gone.
//!
//! A follower counts its own ticks since the last pulse, heartbeat or append, not time, so its own pause is no evidence. Neither is the
//! silence of a leader that has never sent a pulse, such as one of an older release.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{
    sync::Notify,
    time::{Instant, timeout},
};

use crate::raft::Vote;

/// So many ticks without a sign of life are evidence.
const MISSED: u32 = 3;
/// After evidence against one leader, there is none against the next for this long. On a network that keeps stalling, Raft's longer
/// timeouts then decide.
const PAUSE: Duration = Duration::from_secs(10);

/// What a follower has heard of its leader.
#[derive(Debug, Default)]
pub(super) struct Silence {
    heard: Mutex<Heard>,
    sign_of_life: Notify,
}

#[derive(Debug, Default)]
struct Heard {
    /// The latest leader that has sent a pulse.
    leader: Option<Vote>,
    missed: u32,
    /// The last leader against which there was evidence, and when.
    accused: Option<(Vote, Instant)>,
}

impl Silence {
    /// Notes a pulse of the leader of `vote`.
    pub fn pulse(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader <= Some(vote) {
            heard.leader = Some(vote);
            heard.missed = 0;
            self.sign_of_life.notify_one();
        }
    }

    /// Notes another message of the leader of `vote`.
    pub fn heard(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader == Some(vote) {
            heard.missed = 0;
            self.sign_of_life.notify_one();
        }
    }

    /// Notes entries of the leader of `vote`: on a narrow link its pulses wait behind them. They are frequent, so this wakes no task.
    pub fn appended(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader == Some(vote) {
            heard.missed = 0;
        }
    }

    /// Waits for a sign of life, and counts a tick if a pulse is overdue. While pulses come, no timer wakes this replica.
    pub async fn listen(&self, between_pulses: Duration) {
        if timeout(between_pulses * 7 / 5, self.sign_of_life.notified()).await.is_err() {
            self.tick();
        }
    }

    fn tick(&self) {
        let mut heard = self.lock();
        heard.missed = heard.missed.saturating_add(1);
    }

    /// Whether there is evidence that the leader of `vote` has fallen silent.
    pub fn has_evidence(&self, vote: Vote) -> bool {
        let mut heard = self.lock();
        let is_too_soon = heard.accused.is_some_and(|(accused, at)| accused != vote && at.elapsed() < PAUSE);
        let has_evidence = heard.leader == Some(vote) && heard.missed >= MISSED && !is_too_soon;
        if has_evidence {
            heard.accused = Some((vote, Instant::now()));
        }
        has_evidence
    }

    fn lock(&self) -> MutexGuard<'_, Heard> {
        self.heard.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    fn after(ticks: u32, silence: &Silence, vote: Vote) -> bool {
        (0..ticks).for_each(|_| silence.tick());
        silence.has_evidence(vote)
    }

    #[tokio::test(start_paused = true)]
    async fn only_missed_pulses_of_the_current_leader_are_evidence() {
        let (silence, old, leader) = (Silence::default(), Vote::new_committed(1, 2), Vote::new_committed(2, 1));
        silence.heard(leader);
        assert!(!after(100, &silence, leader), "an older release sends no pulses");
        silence.pulse(leader);
        advance(PAUSE).await;
        assert!(!after(1, &silence, leader), "this replica was paused itself");
        silence.heard(leader);
        assert!(!after(MISSED - 1, &silence, leader));
        silence.pulse(old);
        silence.heard(old);
        assert!(after(1, &silence, leader) && !silence.has_evidence(old));
        silence.pulse(leader);
        assert!(!silence.has_evidence(leader));
    }

    #[tokio::test(start_paused = true)]
    async fn the_next_leader_is_spared_for_a_while() {
        let (silence, first, second) = (Silence::default(), Vote::new_committed(1, 1), Vote::new_committed(2, 2));
        silence.pulse(first);
        assert!(after(MISSED, &silence, first));
        silence.pulse(second);
        assert!(!after(MISSED, &silence, second));
        advance(PAUSE).await;
        assert!(silence.has_evidence(second));
    }
}
