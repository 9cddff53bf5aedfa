//! Measures whether the threads of this process are short of CPU time.

use std::time::{Duration, Instant};

use crate::sockets::busy;

/// How often to measure.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// Threads that are busy for more than this percentage of the time count as overloaded.
const HIGH_PERCENT: u32 = 75;

/// The load between the last two measurements.
#[derive(Debug, Default)]
pub(super) struct Load {
    /// When it was last measured, and the total busy time of all threads until then. This uses real time, because a
    /// simulated clock does not match the busy time of threads.
    looked: Option<(Instant, Duration)>,
    is_high: bool,
}

impl Load {
    /// Whether the load is high. Measures it unless the last measurement is recent.
    pub fn is_high(&mut self) -> bool {
        match self.looked {
            Some((at, _)) if at.elapsed() < LOOK_EVERY => {}
            before => {
                let (busy, threads) = busy();
                self.is_high =
                    before.is_some_and(|(at, before)| is_high(busy.saturating_sub(before), at.elapsed(), threads));
                self.looked = Some((Instant::now(), busy));
            }
        }
        self.is_high
    }

    /// A load that never changes.
    #[cfg(test)]
    pub fn fixed(is_high: bool) -> Self {
        Self { looked: Some((Instant::now() + Duration::from_secs(3600), Duration::ZERO)), is_high }
    }
}

fn is_high(busy: Duration, of: Duration, threads: u32) -> bool {
    busy > of * threads * HIGH_PERCENT / 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn load_above_three_quarters_is_high() {
        let second = Duration::from_secs(1);
        assert!(!is_high(second * 3 / 4, second, 1) && is_high(second * 4 / 5, second, 1));
        assert!(!is_high(second * 5 / 4, second, 2) && is_high(second * 8 / 5, second, 2));
    }

    #[tokio::test]
    async fn a_busy_thread_is_detected() {
        let mut load = Load::default();
        for busy in [false, true, false] {
            // Retries, because other processes on this machine can disturb any single measurement.
            loop {
                let began = Instant::now();
                while busy && began.elapsed() < LOOK_EVERY * 2 {}
                if !busy {
                    tokio::time::sleep(LOOK_EVERY * 2).await;
                }
                // The runtime counts the busy time of a task when the task yields.
                tokio::task::yield_now().await;
                if load.is_high() == busy {
                    break;
                }
            }
        }
    }
}
