//! A shared schedule for the periodic work of a process. Waking up costs more than most of that work, so tasks align
//! their wake-ups.

use std::time::Duration;

use tokio::time::{Sleep, sleep_until};

use crate::sockets::clock;

/// Sleeps until the next multiple of `period` on the process's clock.
pub fn next_tick(period: Duration) -> Sleep {
    let (now, since_start) = clock();
    let past = Duration::from_nanos((since_start.as_nanos() % period.as_nanos().max(1)) as u64);
    sleep_until(now + (period - past))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn tasks_that_begin_at_different_times_wake_together() {
        let period = Duration::from_millis(100);
        drop(next_tick(period));
        // Another test may have started the process's clock after this one's.
        tokio::time::sleep(Duration::from_secs(3600)).await;
        next_tick(period).await;
        let first = next_tick(period).deadline();
        tokio::time::sleep(period * 6 / 10).await;
        assert_eq!([next_tick(period).deadline(), next_tick(period / 2).deadline()], [first; 2]);
    }
}
