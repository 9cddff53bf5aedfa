//! The batches in flight, and when the next one may leave.

use std::time::Duration;

use tokio::time::Instant;

use super::{gather::Gather, limits::Limits, pace::Pace};

#[derive(Debug)]
pub(super) struct Flights {
    limits: Limits,
    room: Room,
    batches: usize,
    weight: usize,
    last_left: Instant,
    /// Since when the batches in flight have had no result.
    silent_since: Instant,
    /// The next batch waits until it has this weight, or until this time.
    held: (usize, Instant),
    pace: Pace,
    gather: Gather,
}

/// The most that may be in flight. One batch always may.
#[derive(Debug, Clone, Copy)]
pub(super) struct Room {
    pub batches: usize,
    pub weight: usize,
}

/// Why a batch does not leave yet.
#[derive(Debug, Clone, Copy)]
pub(super) enum Wait {
    /// Too much is in flight.
    ForRoom,
    /// It leaves when it has this weight, or at this time.
    ForCompany(usize, Instant),
}

impl Flights {
    pub fn new(limits: Limits, room: Room) -> Self {
        let now = Instant::now();
        let pace = Pace::new();
        let gather = Gather::new();
        let held = (0, now);
        Self { limits, room, batches: 0, weight: 0, last_left: now, silent_since: now, held, pace, gather }
    }

    /// What the next batch waits for, if `queued` is the weight that waits.
    pub fn wait(&self, queued: usize, now: Instant) -> Option<Wait> {
        let batch = self.limits.batch;
        let has_room = self.batches < self.room.batches && self.weight + queued.min(batch) <= self.room.weight;
        if self.batches > 0 && !has_room {
            return Some(Wait::ForRoom);
        }
        let weight = self.held.0.min(batch);
        let until = self.held.1;
        (queued < weight && now < until).then_some(Wait::ForCompany(weight, until))
    }

    pub fn leave(&mut self, weight: usize, now: Instant) {
        if self.batches == 0 {
            self.silent_since = now;
        }
        self.batches = self.batches + 1;
        self.weight = self.weight + weight;
        self.last_left = now;
        self.held = (usize::MAX, now + self.pace.spacing(now - self.silent_since));
    }

    /// Records the return of a batch that `left` then.
    pub fn land(&mut self, weight: usize, left: Instant, queued: usize, now: Instant) {
        self.pace.record(left, now);
        self.gather.returned(weight, self.weight + queued);
        self.batches = self.batches - 1;
        self.weight = self.weight - weight;
        self.silent_since = now;
        self.held = if self.batches > 0 {
            (usize::MAX, self.last_left + self.pace.spacing(Duration::ZERO))
        } else {
            let gathered = self.gather.end_round(now - left).filter(|_| self.limits.gather);
            gathered.map_or((0, now), |(weight, time)| (weight, now + time))
        };
    }
}
