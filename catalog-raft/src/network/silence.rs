//! Detects that the leader has fallen silent, because its process is paused, or its machine or network is gone.
//!
//! A follower counts its own timer ticks since the leader's last pulse (liveness message), heartbeat or append, not
//! elapsed time, so a pause of the follower is not evidence. Nor is the silence of a leader that has never sent a
//! pulse: its connection for pulses may not be open yet.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{
    sync::Notify,
    time::{Instant, timeout},
};

use crate::raft::Vote;

/// This many consecutive ticks without a message from the leader are evidence that it has failed.
const MISSED: u32 = 3;
/// After one leader was found silent, silence does not count against the next leader for this long. On a network that
/// keeps stalling, Raft's longer timeouts then decide.
const PAUSE: Duration = Duration::from_secs(10);

/// Tracks a follower's recent messages from its leader.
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
    /// The last leader that was found silent, and when.
    accused: Option<(Vote, Instant)>,
}

impl Silence {
    /// Records a pulse (liveness message) from the leader of `vote`.
    pub fn pulse(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader <= Some(vote) {
            heard.leader = Some(vote);
            heard.missed = 0;
            self.sign_of_life.notify_one();
        }
    }

    /// Records a heartbeat from the leader of `vote`.
    pub fn heard(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader == Some(vote) {
            heard.missed = 0;
            self.sign_of_life.notify_one();
        }
    }

    /// Records an append from the leader of `vote` as a sign of life, since on a slow link pulses queue behind entries.
    /// Appends are frequent, so this wakes no task.
    pub fn appended(&self, vote: Vote) {
        let mut heard = self.lock();
        if heard.leader == Some(vote) {
            heard.missed = 0;
        }
    }

    /// Waits for a sign of life from the leader, and counts a missed tick if its next pulse is overdue. While pulses
    /// arrive, no timer fires.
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
        assert!(!after(100, &silence, leader), "no pulse has arrived yet");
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
