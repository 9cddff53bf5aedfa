//! Tracks the batches in flight, and decides when the next batch may be sent.

use std::time::Duration;

use tokio::time::Instant;

use super::{gather::Gather, limits::Limits, pace::Pace};

/// A batch of this weight is never delayed to collect more. Otherwise all clients end up in one batch, and the servers
/// take turns with it while the other processors are idle. With smaller batches, their fixed cost outweighs that gain.
const ENOUGH: usize = 64;

#[derive(Debug)]
pub(super) struct Flights {
    limits: Limits,
    room: Room,
    batches: usize,
    weight: usize,
    last_left: Instant,
    /// When the batches in flight last made progress: the last response, or the first send after an idle period.
    silent_since: Instant,
    /// The next batch is delayed until the queue reaches this weight, or until this time.
    held: (usize, Instant),
    pace: Pace,
    gather: Gather,
}

/// The limits on the number and the total weight of the batches in flight. A single batch is always allowed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Room {
    pub batches: usize,
    pub weight: usize,
}

/// Why the next batch cannot be sent yet.
#[derive(Debug, Clone, Copy)]
pub(super) enum Wait {
    /// The number or the weight of the batches in flight is at its limit.
    ForRoom,
    /// The batch is delayed to collect more items, until it has this weight or until this time.
    ForMoreItems(usize, Instant),
}

impl Flights {
    pub fn new(limits: Limits, room: Room) -> Self {
        let now = Instant::now();
        let pace = Pace::new();
        let gather = Gather::new();

        Self { limits, room, batches: 0, weight: 0, last_left: now, silent_since: now, held: (0, now), pace, gather }
    }

    /// Why the next batch must wait, or `None` if it may be sent now. `queued` is the total weight in the queue.
    pub fn wait(&self, queued: usize, now: Instant) -> Option<Wait> {
        let batch = self.limits.batch;
        let has_room = self.batches < self.room.batches && self.weight + queued.min(batch) <= self.room.weight;
        if self.batches > 0 && !has_room {
            return Some(Wait::ForRoom);
        }
        let weight = self.held.0.min(batch).min(ENOUGH);
        let until = self.held.1;
        (queued < weight && now < until).then_some(Wait::ForMoreItems(weight, until))
    }

    pub fn leave(&mut self, weight: usize, now: Instant) {
        if self.batches == 0 {
            self.silent_since = now;
        }
        self.batches += 1;
        self.weight += weight;
        self.last_left = now;
        self.held = (usize::MAX, now + self.pace.spacing(now - self.silent_since));
    }

    /// Records the response to a batch of `weight` that was sent at `left`, and sets the delay of the next batch.
    pub fn land(&mut self, weight: usize, left: Instant, queued: usize, now: Instant) {
        self.pace.record(left, now);
        self.gather.returned(weight, self.weight + queued);
        self.batches -= 1;
        self.weight -= weight;
        self.silent_since = now;
        self.held = if self.batches > 0 {
            (usize::MAX, self.last_left + self.pace.spacing(Duration::ZERO))
        } else {
            match self.gather.end_round(now - left) {
                Some((weight, time)) if self.limits.gather => (weight, now + time),
                _ => (0, now),
            }
        };
    }
}
