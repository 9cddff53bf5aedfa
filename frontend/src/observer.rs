//! Collects the history that the web page's Cluster view shows: a sample of the counters each second, and events such
//! as elections and servers going down.
//!
//! One task polls the front end's in-memory state five times a second, even if no client is watching, so that the page
//! can show what happened before it was opened. The task sends no requests, and keeps a limited number of samples and
//! events.

mod samples;
mod timeline;

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use order_link::Trouble;
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval},
};

use self::timeline::Timeline;
pub use self::{
    samples::{Counted, Sample, Totals},
    timeline::{Event, Look},
};

/// The interval between two samples of the counters.
const SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// The interval at which the observer polls the state of the servers.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The number of samples to keep, which covers the last five minutes.
const MAX_SAMPLES: usize = 300;
const MAX_EVENTS: usize = 200;

/// Stores the recent samples and events of the cluster, and notifies subscribers after each poll.
#[derive(Debug)]
pub struct Observer {
    base: Instant,
    recent: Mutex<Recent>,
    looks: watch::Sender<()>,
}

#[derive(Debug, Default)]
struct Recent {
    samples: Numbered<Sample>,
    events: Numbered<Event>,
}

/// The number of samples and events that a client has already received.
#[derive(Debug, Default)]
pub struct Cursor {
    samples: u64,
    events: u64,
}

/// The samples and events that a client has not received yet.
#[derive(Debug)]
pub struct Updates {
    /// Milliseconds since this front end started. The times of samples and events use the same clock.
    pub now_ms: u64,
    /// The new samples, oldest first.
    pub samples: Vec<Sample>,
    /// The new events, oldest first.
    pub events: Vec<Event>,
}

impl Observer {
    /// Returns a receiver that is notified after each poll from now on.
    pub fn watch(&self) -> watch::Receiver<()> {
        self.looks.subscribe()
    }

    /// Returns the samples and events after `cursor`, and advances `cursor` past them.
    pub fn updates(&self, cursor: &mut Cursor) -> Updates {
        let recent = self.recent();
        let samples = recent.samples.after(&mut cursor.samples);
        let events = recent.events.after(&mut cursor.events);
        Updates { now_ms: self.now_ms(), samples, events }
    }

    fn now_ms(&self) -> u64 {
        // The cast is safe, because the uptime in milliseconds fits into 64 bits.
        self.base.elapsed().as_millis() as u64
    }

    fn recent(&self) -> MutexGuard<'_, Recent> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for Observer {
    fn default() -> Self {
        Self { base: Instant::now(), recent: Mutex::default(), looks: watch::Sender::new(()) }
    }
}

/// Calls `observe` at every poll interval, and records the resulting samples and events. Stops when `observe` returns
/// `None`.
pub async fn run(observer: Arc<Observer>, observe: impl Fn() -> Option<(Look, Totals)>) {
    let mut timeline = Timeline::default();
    let mut last: Option<Totals> = None;
    let mut ticks = interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let Some((look, totals)) = observe() else { return };
        let now_ms = observer.now_ms();
        let events = timeline.observe(now_ms, &look);
        observer.recent().events.extend(events, MAX_EVENTS);
        // If the counters were reset (`since` differs), the earlier totals cannot be used to compute rates.
        let earlier = last.as_ref().filter(|earlier| earlier.since == totals.since);
        if earlier.is_none_or(|earlier| totals.at - earlier.at >= SAMPLE_EVERY) {
            let sample = earlier.map(|earlier| Sample::between(earlier, &totals, now_ms, &look));
            observer.recent().samples.extend(sample, MAX_SAMPLES);
            last = Some(totals);
        }
        observer.looks.send_replace(());
    }
}

/// Whether an order server responds, even if it is not ready to accept orders.
pub fn answers(trouble: &Option<Trouble>) -> bool {
    trouble.as_ref().is_none_or(|trouble| trouble.answers)
}

/// The most recent elements of a sequence. The elements are numbered from 1.
#[derive(Debug)]
struct Numbered<T> {
    kept: VecDeque<T>,
    /// The total number of elements ever added, including elements that were dropped.
    count: u64,
}

impl<T> Default for Numbered<T> {
    fn default() -> Self {
        Self { kept: VecDeque::new(), count: 0 }
    }
}

impl<T: Clone> Numbered<T> {
    fn extend(&mut self, new: impl IntoIterator<Item = T>, bound: usize) {
        for one in new {
            if self.kept.len() == bound {
                self.kept.pop_front();
            }
            self.kept.push_back(one);
            self.count += 1;
        }
    }

    /// Returns the kept elements whose number is above `last`, and sets `last` to the number of the newest element.
    fn after(&self, last: &mut u64) -> Vec<T> {
        let new = usize::try_from(self.count - *last).unwrap_or(usize::MAX).min(self.kept.len());
        *last = self.count;
        self.kept.range(self.kept.len() - new..).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_client_gets_what_is_new_to_it_and_still_kept() {
        let mut numbered = Numbered::default();
        let (mut first, mut second) = (0, 0);
        numbered.extend([1, 2], 3);
        assert_eq!(numbered.after(&mut first), [1, 2]);
        numbered.extend([3, 4], 3);
        assert_eq!(numbered.after(&mut first), [3, 4]);
        assert_eq!(numbered.after(&mut second), [2, 3, 4], "1 is no longer kept");
        assert_eq!(numbered.after(&mut second), [] as [i32; 0]);
    }
}
