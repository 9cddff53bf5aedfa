//! Detects from a replica's statuses whether it lags behind the other replicas. A lagging replica may respond to status
//! checks immediately, but reads and watches on it would be delayed.

use std::time::Duration;

use catalog_model::Revision;
use tokio::time::Instant;

/// A replica counts as lagging if it still lacks a revision that another replica had applied this long ago.
const TOLERATED: Duration = Duration::from_millis(400);

#[derive(Debug, Default)]
pub(super) struct Lag {
    /// A revision that the replica had not applied yet, and the time when that was observed.
    lacked: Option<(Revision, Instant)>,
    is_lagging: bool,
}

impl Lag {
    /// Records the replica's `applied` revision, and returns whether the replica lags. `newest` must be a revision that
    /// was known to be committed before the replica's status was requested.
    pub fn observe(&mut self, applied: Revision, newest: Revision) -> bool {
        match self.lacked {
            _ if applied >= newest => *self = Self::default(),
            Some((revision, since)) if applied < revision => self.is_lagging |= since.elapsed() > TOLERATED,
            reached => {
                self.is_lagging &= reached.is_some_and(|(_, since)| since.elapsed() > TOLERATED);
                self.lacked = Some((newest, Instant::now()));
            }
        }
        self.is_lagging
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_replica_lags_while_it_is_far_behind_even_if_it_advances() {
        let mut lag = Lag::default();
        let close_behind = [(9, 10, false), (19, 20, false), (29, 30, false)];
        let far_behind = [(29, 40, false), (29, 50, true), (30, 60, true), (40, 70, true), (79, 80, true)];
        for (applied, newest, wanted) in [&close_behind[..], &far_behind, &[(89, 90, false)]].concat() {
            assert_eq!(lag.observe(applied, newest), wanted, "{applied} of {newest}");
            tokio::time::advance(Duration::from_millis(250)).await;
        }
    }
}
