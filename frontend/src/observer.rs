//! What the page shows over time: a sample of the counts each second, and what happened to the servers.
//!
//! One task looks five times a second at what the front end has in memory anyway, whether or not somebody watches, so that the page
//! also shows what happened before it was opened. It asks no server, and keeps a bounded number of samples and events.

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

/// Between two samples.
const SAMPLE_EVERY: Duration = Duration::from_secs(1);
/// Between two looks.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Samples kept: the last five minutes.
const MAX_SAMPLES: usize = 300;
const MAX_EVENTS: usize = 200;

/// The recent samples and events, and a signal after each look. One for the process.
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

/// How many samples and events a client has received.
#[derive(Debug, Default)]
pub struct Cursor {
    samples: u64,
    events: u64,
}

/// What is new since a cursor was last used.
#[derive(Debug)]
pub struct News {
    /// Milliseconds since this front end began: the clock of samples and events.
    pub now_ms: u64,
    /// Oldest first.
    pub samples: Vec<Sample>,
    /// Oldest first.
    pub events: Vec<Event>,
}

impl Observer {
    pub fn new() -> Self {
        let base = Instant::now();
        Self { base, recent: Mutex::default(), looks: watch::Sender::new(()) }
    }

    /// Signals each look from now on.
    pub fn watch(&self) -> watch::Receiver<()> {
        self.looks.subscribe()
    }

    /// What is new since `cursor`, which moves to the end.
    pub fn news(&self, cursor: &mut Cursor) -> News {
        let recent = self.recent();
        let samples = recent.samples.after(&mut cursor.samples);
        let events = recent.events.after(&mut cursor.events);
        News { now_ms: self.now_ms(), samples, events }
    }

    fn now_ms(&self) -> u64 {
        // Milliseconds since the start of the process fit.
        self.base.elapsed().as_millis() as u64
    }

    fn recent(&self) -> MutexGuard<'_, Recent> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Default for Observer {
    fn default() -> Self {
        Self::new()
    }
}

/// Looks at what `observe` sees, until it sees nothing any more.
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
        // Totals that began anew cannot be compared with those before.
        let earlier = last.as_ref().filter(|earlier| earlier.since == totals.since);
        if earlier.is_none_or(|earlier| totals.at - earlier.at >= SAMPLE_EVERY) {
            let sample = earlier.map(|earlier| Sample::between(earlier, &totals, now_ms, &look));
            observer.recent().samples.extend(sample, MAX_SAMPLES);
            last = Some(totals);
        }
        observer.looks.send_replace(());
    }
}

/// Whether an order server runs, be it ready or not.
pub fn answers(trouble: &Option<Trouble>) -> bool {
    trouble.as_ref().is_none_or(|trouble| trouble.answers)
}

/// The last of a sequence, each numbered from 1.
#[derive(Debug)]
struct Numbered<T> {
    kept: VecDeque<T>,
    /// How many there have been.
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

    /// Those after number `last`, which becomes the number of the newest.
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
