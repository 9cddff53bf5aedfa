//! The time by which the leader dates entries and opens sales. One wrong clock must not change it.
//!
//! It is this replica's wall clock while that is near the last time that a majority agreed on, carried forward by the monotonic clock.
//! Otherwise it is that agreed time. So a jump counts only once a majority has made it.

use tokio::time::Instant;

/// Clocks agree if they differ by at most so many milliseconds. A comparison itself may be off by 500.
pub const TOLERATED_MS: u64 = 2_000;

/// What a wall clock showed at one moment of this replica's monotonic clock.
#[derive(Debug, Clone, Copy)]
pub struct Reading {
    ms: u64,
    at: Instant,
}

impl Reading {
    pub fn new(ms: u64) -> Self {
        Self { ms, at: Instant::now() }
    }

    /// What that clock shows now, unless it has jumped.
    pub fn now_ms(self) -> u64 {
        self.ms.saturating_add(self.at.elapsed().as_millis() as u64)
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub enum AgreedTime {
    /// There is no other clock.
    #[default]
    Own,
    /// No majority has agreed since the start. The earliest clock counts, because a sale cannot be closed again.
    Earliest(Reading),
    Agreed(Reading),
}

impl AgreedTime {
    pub fn now_ms(self, own_ms: u64) -> u64 {
        let (Self::Earliest(reading) | Self::Agreed(reading)) = self else { return own_ms };
        Some(reading.now_ms()).filter(|agreed| agreed.abs_diff(own_ms) > TOLERATED_MS).unwrap_or(own_ms)
    }

    /// Takes the times of this replica and of those other `voters` that have responded.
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
