//! The time that the leader uses to timestamp entries and to open sales. A single wrong clock must not affect it.
//!
//! The replica tracks the last time that a majority agreed on, and advances it with the monotonic clock. It uses its
//! own wall clock while that is close to the agreed time, and the agreed time otherwise. So a clock jump takes effect
//! only once a majority of the clocks have jumped.

use tokio::time::Instant;

/// Two clocks agree if they differ by at most this many milliseconds. The comparison itself may be off by 500 ms.
pub const TOLERATED_MS: u64 = 2_000;

/// A wall-clock time, paired with the moment on this replica's monotonic clock at which it was read.
#[derive(Debug, Clone, Copy)]
pub struct Reading {
    ms: u64,
    at: Instant,
}

impl Reading {
    pub fn new(ms: u64) -> Self {
        Self { ms, at: Instant::now() }
    }

    /// The reading plus the time elapsed since: what the wall clock shows now, unless it has jumped.
    pub fn now_ms(self) -> u64 {
        self.ms.saturating_add(self.at.elapsed().as_millis() as u64)
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub enum AgreedTime {
    /// No other replica's time is available, so this replica's own clock is used.
    #[default]
    Own,
    /// No majority has agreed since startup. The earliest clock is used, because opening a sale cannot be undone.
    Earliest(Reading),
    Agreed(Reading),
}

impl AgreedTime {
    pub fn now_ms(self, own_ms: u64) -> u64 {
        let (Self::Earliest(reading) | Self::Agreed(reading)) = self else { return own_ms };
        let agreed_ms = reading.now_ms();
        if agreed_ms.abs_diff(own_ms) > TOLERATED_MS { agreed_ms } else { own_ms }
    }

    /// Updates the agreed time from this replica's clock and those of the other voters that responded. `voters` is the
    /// total number of voters.
    pub fn update(&mut self, own_ms: u64, others_ms: &[u64], voters: usize) {
        let all = || [own_ms].into_iter().chain(others_ms.iter().copied());
        let agreed = all().find(|one| all().filter(|other| other.abs_diff(*one) <= TOLERATED_MS).count() > voters / 2);
        *self = match (agreed, *self) {
            _ if voters <= 1 => Self::Own,
            (Some(ms), _) => Self::Agreed(Reading::new(ms)),
            (None, Self::Agreed(_)) => return,
            (None, Self::Earliest(_)) if others_ms.is_empty() => return,
            (None, _) if others_ms.is_empty() => Self::Own,
            (None, _) => Self::Earliest(Reading::new(all().fold(own_ms, u64::min))),
        };
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const NOW: u64 = 1_000_000;
    const LATER: u64 = 9_000_000;

    /// The time after these rounds, if the own clock shows [`LATER`] then.
    fn after(rounds: &[(u64, &[u64])], voters: usize) -> u64 {
        let mut time = AgreedTime::default();
        rounds.iter().for_each(|(own, others)| time.update(*own, others, voters));
        time.now_ms(LATER)
    }

    #[tokio::test(start_paused = true)]
    async fn a_jump_counts_only_once_a_majority_has_made_it() {
        let agreed = (NOW, &[NOW, NOW][..]);
        assert_eq!(after(&[agreed], 3), NOW, "before the next round");
        assert_eq!(after(&[agreed, (LATER, &[NOW, NOW])], 3), NOW);
        assert_eq!(after(&[agreed, (LATER, &[0]), (LATER, &[])], 3), NOW, "without a majority");
        assert_eq!(after(&[agreed, (LATER, &[LATER])], 3), LATER, "a real correction");
        assert_eq!(after(&[(LATER, &[NOW, NOW])], 3), NOW, "wrong from the start");
        assert_eq!(after(&[(LATER, &[NOW]), (LATER, &[])], 3), NOW, "the same while the third is down");
        assert_eq!(after(&[(NOW, &[])], 1), LATER, "a single replica");
    }

    #[tokio::test(start_paused = true)]
    async fn the_agreed_time_goes_on_while_the_own_clock_is_wrong() {
        let mut time = AgreedTime::default();
        time.update(NOW, &[NOW], 3);
        tokio::time::advance(Duration::from_secs(60)).await;
        assert_eq!([0, LATER, NOW + 60_200].map(|own| time.now_ms(own) - NOW), [60_000, 60_000, 60_200]);
    }
}
