//! Holds back a leader's entries while its followers elect a successor.
//!
//! The successor is the follower with the longest log. A sick leader may still be sending, and if one more entry
//! reached only a different follower, that follower would refuse to vote for the successor. The sick leader would then
//! win the next election, because it has all entries.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep_until};

use crate::raft::Vote;

#[derive(Debug, Default)]
pub(super) struct Fence(Mutex<Option<(Vote, Instant)>>);

impl Fence {
    /// Holds back the entries of the leader of `vote` for `time`.
    pub fn close(&self, vote: Vote, time: Duration) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((vote, Instant::now() + time));
    }

    /// Waits until entries from the leader of `vote` may be passed to Raft. If a successor was elected meanwhile, Raft
    /// rejects them.
    pub async fn pass(&self, vote: Vote) {
        let closed = || *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some((_, until)) = closed().filter(|(held, until)| *held == vote && Instant::now() < *until) {
            sleep_until(until).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_the_accused_leader_waits_and_only_for_a_while() {
        let (fence, began, time) = (Fence::default(), Instant::now(), Duration::from_millis(100));
        let (accused, successor) = (Vote::new_committed(1, 1), Vote::new_committed(2, 2));
        fence.close(accused, time);
        fence.pass(successor).await;
        assert_eq!(began.elapsed(), Duration::ZERO);
        let again = async {
            tokio::time::sleep(time / 2).await;
            fence.close(accused, time);
        };
        tokio::join!(fence.pass(accused), again);
        assert_eq!(began.elapsed(), time * 3 / 2);
    }
}
