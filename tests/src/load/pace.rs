//! The schedule of an open loop: requests are due at even intervals, however long responses take.
//!
//! If no connection is free, a request is sent late, but its latency counts from when it was due. So a stall of one
//! second shows in all the requests of that second, which avoids coordinated omission.

use std::{
    num::NonZeroU64,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use tokio::sync::Notify;

/// Hands out due requests to the connections.
#[derive(Debug)]
pub struct Pace {
    began: Instant,
    per_second: f64,
    /// Number of requests that have become due.
    due: AtomicU64,
    /// Number of those that a connection has taken.
    taken: AtomicU64,
    ready: Notify,
    stopped: AtomicBool,
}

impl Pace {
    /// Schedules requests from `began` until [`Pace::end`].
    pub fn start(began: Instant, per_second: f64) -> Arc<Self> {
        let (due, taken, ready, stopped) = Default::default();
        let pace = Arc::new(Self { began, per_second, due, taken, ready, stopped });
        let clock = pace.clone();
        // Uses a thread because tokio's timers have a resolution of 1 ms, which is longer than most requests take.
        thread::spawn(move || clock.run());
        pace
    }

    /// Stops scheduling requests.
    pub fn end(&self) {
        self.stopped.store(true, Relaxed);
    }

    fn due_at(&self, index: u64) -> Instant {
        self.began + Duration::from_secs_f64(index as f64 / self.per_second)
    }

    /// Due requests that no connection has taken yet.
    pub fn waiting(&self) -> u64 {
        self.due.load(Relaxed).saturating_sub(self.taken.load(Relaxed))
    }

    /// Waits for the next due request, takes it, and returns its scheduled time.
    pub async fn take(&self) -> Instant {
        loop {
            let due = self.due.load(Relaxed);
            let next = |taken| (taken < due).then_some(taken + 1);
            if let Ok(index) = self.taken.fetch_update(Relaxed, Relaxed, next) {
                return self.due_at(index);
            }
            self.ready.notified().await;
        }
    }

    fn run(&self) {
        // By default the kernel may wake a thread 50 µs late to save power. Reducing that is best effort.
        let _ = rustix::thread::set_current_timer_slack(NonZeroU64::new(1));
        for index in 0.. {
            thread::sleep(self.due_at(index).saturating_duration_since(Instant::now()));
            if self.stopped.load(Relaxed) {
                return;
            }
            self.due.store(index + 1, Relaxed);
            self.ready.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn late_requests_keep_their_scheduled_times() {
        let began = Instant::now();
        let pace = Pace::start(began, 1_000.0);
        assert_eq!(pace.take().await, began);
        // Simulates a stalled server: no request is taken for a while.
        tokio::time::sleep(Duration::from_millis(200)).await;
        pace.end();
        tokio::time::sleep(Duration::from_millis(20)).await;
        let waiting = pace.waiting();
        assert!(waiting >= 199, "{waiting}");
        // Late requests keep their scheduled times.
        assert_eq!(pace.take().await, began + Duration::from_millis(1));
        assert_eq!(pace.take().await, began + Duration::from_millis(2));
        assert_eq!(pace.waiting(), waiting - 2, "nothing is due after the end");
    }

    #[tokio::test(flavor = "current_thread")]
    async fn serves_every_waiter_but_never_early() {
        let began = Instant::now();
        let pace = Pace::start(began, 1_000.0);
        let waiting: Vec<_> = (0..20)
            .map(|_| {
                let pace = pace.clone();
                tokio::spawn(async move { (pace.take().await, Instant::now()) })
            })
            .collect();
        for (index, task) in waiting.into_iter().enumerate() {
            let (due, now) = task.await.unwrap();
            assert!(now >= due && due <= began + Duration::from_millis(20), "{index}: due {:?}", due - began);
        }
        pace.end();
    }
}
