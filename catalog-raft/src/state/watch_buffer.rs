//! The bounded buffer of changes that all watchers share.
//!
//! A watcher is only a position in the buffer, so memory does not grow with the number of watchers. A watcher that is
//! too slow finds its position evicted, and has to reload. An event that is too large for a frame is dropped at once,
//! so that watchers reload instead of receiving a frame that they must refuse.

use std::{
    collections::VecDeque,
    sync::{Mutex, MutexGuard},
};

use bytes::Bytes;
use catalog_model::{Revision, frame::MAX_PAYLOAD};
use tokio::sync::watch;

use catalog_rules::EncodedEvent;

use super::stock_buffer::StockBuffer;

/// The maximum number of buffered changes: about a minute at 3,500 entries a second for one popular item, and 3 s at
/// 60,000 changes a second.
pub const MAX_CHANGES: usize = 200_000;
/// The maximum number of changes in one frame, unless a single event has more.
const FRAME_CHANGES: usize = 2_000;
/// The maximum size of the events in one frame. The rest of a frame takes less than 64 bytes.
const FRAME_BYTES: usize = MAX_PAYLOAD - 64;

#[derive(Debug)]
pub struct WatchBuffer {
    kept: Mutex<Kept>,
    progress: watch::Sender<Revision>,
    pub stock: StockBuffer,
}

#[derive(Debug)]
struct Kept {
    /// The buffered events, in ascending order of revision, all above `floor` and at most `upto`.
    events: VecDeque<EncodedEvent>,
    changes: usize,
    floor: Revision,
    upto: Revision,
}

/// The events that follow a watcher's position.
#[derive(Debug, PartialEq, Eq)]
pub struct EventRange {
    /// `events` includes every event up to this revision.
    pub upto: Revision,
    pub events: Vec<Bytes>,
}

/// The buffer no longer reaches back to the requested position.
#[derive(Debug, PartialEq, Eq)]
pub struct Compacted {
    /// The oldest position from which a watcher can resume.
    pub oldest: Revision,
}

impl WatchBuffer {
    /// An empty buffer that starts after the revision `at`.
    pub fn new(at: Revision) -> Self {
        let kept = Kept { events: VecDeque::new(), changes: 0, floor: at, upto: at };
        Self { kept: Mutex::new(kept), progress: watch::Sender::new(at), stock: StockBuffer::default() }
    }

    /// Adds events and advances the buffer's end to `upto` atomically, so that a watcher never sees the new end without
    /// its events.
    pub fn publish(&self, events: impl IntoIterator<Item = EncodedEvent>, upto: Revision) {
        let mut kept = self.lock();
        for event in events {
            debug_assert!(event.revision > kept.upto && event.revision <= upto, "events come in order, once");
            if event.encoded.len() > FRAME_BYTES {
                let EncodedEvent { changes, revision, .. } = event;
                tracing::warn!(
                    "the {changes} changes of revision {revision} are too large for a frame: watchers reload"
                );
                *kept = Kept { events: VecDeque::new(), changes: 0, floor: event.revision, upto: kept.upto };
                continue;
            }
            kept.changes += event.changes;
            kept.events.push_back(event);
        }
        kept.upto = upto;
        while kept.changes > MAX_CHANGES {
            let Some(oldest) = kept.events.pop_front() else { break };
            kept.changes -= oldest.changes;
            kept.floor = oldest.revision;
        }
        drop(kept);
        self.progress.send_replace(upto);
    }

    /// Empties the buffer and continues after the revision `at`. Called after installing a snapshot, which does not
    /// contain the changes that led to it.
    pub fn restart(&self, at: Revision) {
        *self.lock() = Kept { events: VecDeque::new(), changes: 0, floor: at, upto: at };
        self.progress.send_replace(at);
    }

    /// The events after the revision `after`, as many as fit into one frame. If `after` has not been reached yet,
    /// returns an empty range that ends at `after`.
    pub fn since(&self, after: Revision) -> Result<EventRange, Compacted> {
        let kept = self.lock();
        if after < kept.floor {
            return Err(Compacted { oldest: kept.floor });
        }
        let from = kept.events.partition_point(|event| event.revision <= after);
        let mut events = Vec::new();
        let mut changes = 0;
        let mut bytes = 0;
        for event in kept.events.range(from..) {
            bytes += event.encoded.len();
            if changes >= FRAME_CHANGES || bytes > FRAME_BYTES {
                return Ok(EventRange { upto: event.revision - 1, events });
            }
            changes += event.changes;
            events.push(event.encoded.clone());
        }
        Ok(EventRange { upto: kept.upto.max(after), events })
    }

    /// The oldest position from which a watcher can resume.
    pub fn oldest(&self) -> Revision {
        self.lock().floor
    }

    /// A receiver of the last published revision, with which callers can wait for new revisions.
    pub fn progress(&self) -> watch::Receiver<Revision> {
        self.progress.subscribe()
    }

    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().expect("no holder of this lock can panic")
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use catalog_model::{
        Change, Event, Item, Version,
        encoding::decode,
        protocol::{WatchFrame, events_frame},
    };

    use super::*;

    fn event(revision: Revision) -> EncodedEvent {
        let version = Version { revision, n: 0 };
        let change = Change::Withdrawn { item_number: revision, topic: "t".into(), version };
        (&Event { revision, changes: vec![change] }).into()
    }

    fn decoded(range: &EventRange) -> Vec<Event> {
        range.events.iter().map(|event| decode(event).expect("kept events are valid")).collect()
    }

    fn watch_from(buffer: &WatchBuffer, mut position: Revision) -> Vec<Revision> {
        let mut seen = Vec::new();
        loop {
            let range = buffer.since(position).unwrap();
            seen.extend(decoded(&range).iter().map(|event| event.revision));
            if range.upto == position {
                return seen;
            }
            position = range.upto;
        }
    }

    #[test]
    fn a_watcher_sees_each_event_once_and_in_order() {
        let buffer = WatchBuffer::new(10);
        for revision in 11..=5_000 {
            let events = if revision % 3 == 0 { vec![] } else { vec![event(revision)] };
            buffer.publish(events, revision);
        }
        let expected: Vec<_> = (11..=5_000).filter(|revision| revision % 3 != 0).collect();
        assert_eq!(watch_from(&buffer, 10), expected);
        assert_eq!(watch_from(&buffer, 4_000), expected.iter().copied().filter(|r| *r > 4_000).collect::<Vec<_>>());
        assert_eq!(buffer.since(6_000), Ok(EventRange { upto: 6_000, events: vec![] }));
    }

    #[test]
    fn only_a_dropped_position_is_compacted() {
        let buffer = WatchBuffer::new(0);
        for revision in 1..=MAX_CHANGES as u64 + 100 {
            buffer.publish([event(revision)], revision);
        }
        assert_eq!(buffer.since(99), Err(Compacted { oldest: 100 }));
        assert_eq!(decoded(&buffer.since(100).unwrap())[0].revision, 101);
        buffer.restart(1_000_000);
        assert_eq!(buffer.since(999_999), Err(Compacted { oldest: 1_000_000 }));
        assert_eq!(buffer.since(1_000_000), Ok(EventRange { upto: 1_000_000, events: vec![] }));
    }

    /// An event with the longest encoding of every number, with `changes` changes and titles of `title` bytes.
    fn large_event(revision: Revision, changes: u64, title: usize) -> EncodedEvent {
        let version = Version { revision: u64::MAX, n: u32::MAX };
        let (title, topic): (Arc<str>, Arc<str>) = ("t".repeat(title).into(), "topic".into());
        let put = |n| {
            let (title, topic) = (title.clone(), topic.clone());
            let item = Item { item_number: u64::MAX - n, title, topic, cost: u64::MAX, quantity: u64::MAX, version };
            Change::Put { old_topic: Some(item.topic.clone()), item }
        };
        (&Event { revision, changes: (0..changes).map(put).collect() }).into()
    }

    #[test]
    fn an_event_too_large_for_a_frame_is_compacted_and_later_ones_are_streamed() {
        let buffer = WatchBuffer::new(10);
        buffer.publish([event(11), large_event(12, 35_000, 1000), event(13)], 14);
        assert_eq!(buffer.since(10), Err(Compacted { oldest: 12 }));
        assert_eq!(buffer.since(11), Err(Compacted { oldest: 12 }));
        assert_eq!(watch_from(&buffer, 12), [13]);
        buffer.publish([event(15)], 15);
        assert_eq!(watch_from(&buffer, 12), [13, 15]);
    }

    #[test]
    fn all_kept_events_fit_into_frames() {
        let buffer = WatchBuffer::new(0);
        let sizes = [(1, 1), (9_000, 1000), (1_999, 1000), (1_999, 16_000), (30_000, 1000), (1, 10), (150_000, 100)];
        for (at, (changes, title)) in (1..).zip(sizes) {
            buffer.publish([large_event(at, changes, title)], at);
        }
        let mut position = 0;
        while position < sizes.len() as u64 {
            let EventRange { upto, events } = buffer.since(position).unwrap();
            let frame = events_frame(u64::MAX, u64::MAX, &events);
            assert!(frame.len() <= MAX_PAYLOAD, "{} bytes after {position}", frame.len());
            assert!(upto > position);
            decode::<WatchFrame>(&frame).expect("the frame is valid");
            position = upto;
        }
    }
}
