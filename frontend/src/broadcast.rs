//! A buffer of the latest changes, encoded once and shared by all clients of `/v1/watch`.
//!
//! The front end follows the catalog with one stream, and each watching client is only a position in that stream's
//! messages. The buffer keeps at most [`MAX_BYTES`] of messages, and none while no client is watching. A client that is
//! further behind needs its own stream from a replica.

use std::{
    collections::VecDeque,
    fmt::Display,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use bytes::Bytes;
use catalog_model::{Event, Revision};
use http_api::items;
use tokio::sync::watch;

/// The maximum size of the buffered messages, in bytes. This holds several seconds of changes at the highest measured
/// load, or hours for an ordinary shop.
const MAX_BYTES: usize = 16 << 20;
/// The memory that each buffered message uses in addition to its text, in bytes.
const MESSAGE_OVERHEAD: usize = 64;
/// The maximum number of messages that a client takes from the buffer at once. A client takes fewer once it has
/// [`ENOUGH_BYTES`]. Both limits bound the memory used for a client that has stopped reading.
const MAX_MESSAGES: usize = 256;
const ENOUGH_BYTES: usize = 64 << 10;

/// The latest changes of the catalog, encoded as Server-Sent Events and shared by all watching clients.
#[derive(Debug)]
pub struct Broadcast {
    buffer: Mutex<Buffer>,
    progress: watch::Sender<Revision>,
}

#[derive(Debug, Default)]
struct Buffer {
    /// The messages, in ascending order of revision. Every revision is above `floor` and at most `upto`.
    messages: VecDeque<(Revision, Bytes)>,
    bytes: usize,
    floor: Revision,
    upto: Revision,
    followers: usize,
}

/// The buffered messages that follow a client's position.
#[derive(Debug, PartialEq, Eq)]
pub struct EventRange {
    /// `messages` covers all changes up to this revision.
    pub upto: Revision,
    /// One encoded message for each change event.
    pub messages: Vec<Bytes>,
}

impl Default for Broadcast {
    fn default() -> Self {
        Self { buffer: Mutex::default(), progress: watch::Sender::new(0) }
    }
}

impl Broadcast {
    /// Appends `events`, which must be all events since the last call up to the revision `upto`. The cache must already
    /// have applied them.
    pub fn publish(&self, events: &[Event], upto: Revision) {
        let is_followed = self.lock().followers > 0;
        let encoded: Vec<_> = if is_followed { events.iter().map(encode).collect() } else { Vec::new() };
        {
            let mut buffer = self.lock();
            if is_followed {
                for (revision, message) in encoded {
                    buffer.bytes += MESSAGE_OVERHEAD + message.len();
                    buffer.messages.push_back((revision, message));
                }
                buffer.upto = buffer.upto.max(upto);
                buffer.drop_oldest();
            } else {
                // Nothing was encoded. A follower that subscribed since the check above will find that it is behind the
                // buffer.
                buffer.restart(upto);
            }
        }
        self.move_to(upto);
    }

    /// Drops all messages and continues at the revision `at`. Used when the changes before `at` are unknown.
    pub fn restart(&self, at: Revision) {
        self.lock().restart(at);
        self.move_to(at);
    }

    /// Registers a reader. Messages are buffered only while at least one `Follower` exists.
    pub fn follow(self: &Arc<Self>) -> Follower {
        self.lock().followers += 1;
        Follower { broadcast: self.clone(), progress: self.progress.subscribe() }
    }

    fn move_to(&self, upto: Revision) {
        self.progress.send_if_modified(|before| {
            let moved = upto > *before;
            *before = upto.max(*before);
            moved
        });
    }

    fn lock(&self) -> MutexGuard<'_, Buffer> {
        // No update of the buffer can panic halfway, so a poisoned lock still protects valid data.
        self.buffer.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Buffer {
    fn restart(&mut self, at: Revision) {
        *self = Self { floor: at, upto: at, followers: self.followers, ..Self::default() };
    }

    fn drop_oldest(&mut self) {
        while self.bytes > MAX_BYTES {
            let Some((revision, message)) = self.messages.pop_front() else { break };
            self.bytes -= MESSAGE_OVERHEAD + message.len();
            self.floor = revision;
        }
    }
}

/// One watching client's handle for reading the broadcast buffer.
#[derive(Debug)]
pub struct Follower {
    broadcast: Arc<Broadcast>,
    progress: watch::Receiver<Revision>,
}

impl Follower {
    /// The latest revision that the broadcast buffer covers.
    pub fn upto(&self) -> Revision {
        self.broadcast.lock().upto
    }

    /// Whether a client can continue from `position` with the buffered messages: the position is neither too old nor in
    /// the future.
    pub fn has(&self, position: Revision) -> bool {
        let buffer = self.broadcast.lock();
        (buffer.floor..=buffer.upto).contains(&position)
    }

    /// The messages after `position`: at most [`MAX_MESSAGES`], and little more than [`ENOUGH_BYTES`]. The list is
    /// empty for a position in the future. Returns `None` if the buffer has already dropped some of these messages.
    pub fn since(&self, position: Revision) -> Option<EventRange> {
        let buffer = self.broadcast.lock();
        if position < buffer.floor {
            return None;
        }
        let from = buffer.messages.partition_point(|(revision, _)| *revision <= position);
        let mut bytes = 0;
        let has_room = |(_, message): &&(Revision, Bytes)| {
            let has_room = bytes < ENOUGH_BYTES;
            bytes += message.len();
            has_room
        };
        let next = buffer.messages.range(from..).take(MAX_MESSAGES).take_while(has_room);
        let messages: Vec<_> = next.map(|(_, message)| message.clone()).collect();
        let all = from + messages.len() == buffer.messages.len();
        let upto = if all { buffer.upto } else { buffer.messages[from + messages.len() - 1].0 };
        Some(EventRange { upto: upto.max(position), messages })
    }

    /// Waits until the broadcast buffer has advanced past `position`. Cancel safe.
    pub async fn moved(&mut self, position: Revision) {
        if self.progress.wait_for(|upto| *upto > position).await.is_err() {
            // The sender is gone because the process is ending, so the buffer will never advance.
            std::future::pending().await
        }
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        let mut buffer = self.broadcast.lock();
        buffer.followers -= 1;
        if buffer.followers == 0 {
            let at = buffer.upto;
            buffer.restart(at);
        }
    }
}

fn encode(event: &Event) -> (Revision, Bytes) {
    (event.revision, message("change", event.revision, &items::event_json(event)))
}

/// Encodes a Server-Sent Event. `data` is compact JSON, which has no line breaks and so fits on one `data:` line.
pub fn message(event: &str, id: impl Display, data: &[u8]) -> Bytes {
    let mut text = format!("id: {id}\nevent: {event}\ndata: ").into_bytes();
    text.extend_from_slice(data);
    text.extend_from_slice(b"\n\n");
    text.into()
}

#[cfg(test)]
mod tests {
    use catalog_model::{Change, Version};

    use super::*;

    fn event(revision: Revision, topic: &str) -> Event {
        let version = Version { revision, n: 0 };
        Event { revision, changes: vec![Change::Withdrawn { item_number: revision, topic: topic.into(), version }] }
    }

    fn ids(range: &EventRange) -> Vec<Revision> {
        let id = |message: &Bytes| {
            let text = std::str::from_utf8(message).unwrap();
            text.strip_prefix("id: ").unwrap().lines().next().unwrap().parse().unwrap()
        };
        range.messages.iter().map(id).collect()
    }

    #[test]
    fn an_event_is_encoded_as_three_lines_and_an_empty_one() {
        let expected = "id: 7\nevent: bookmark\ndata: {\"revision\":7}\n\n";
        assert_eq!(message("bookmark", 7, b"{\"revision\":7}"), expected);
    }

    #[test]
    fn a_follower_gets_each_event_once_and_in_order() {
        let broadcast = Arc::new(Broadcast::default());
        broadcast.restart(10);
        let follower = broadcast.follow();
        assert_eq!((follower.upto(), follower.since(9)), (10, None));
        broadcast.publish(&[event(11, "t"), event(13, "t")], 15);
        broadcast.publish(&[], 16);
        let all = follower.since(10).unwrap();
        assert_eq!((ids(&all), all.upto), (vec![11, 13], 16));
        assert_eq!(ids(&follower.since(11).unwrap()), [13]);
        assert_eq!(follower.since(20), Some(EventRange { upto: 20, messages: vec![] }));

        let many: Vec<_> = (17..1_017).map(|revision| event(revision, "t")).collect();
        broadcast.publish(&many, 1_020);
        let (mut seen, mut position) = (Vec::new(), 16);
        while position < 1_020 {
            let range = follower.since(position).unwrap();
            assert!(range.messages.len() <= MAX_MESSAGES && range.upto > position);
            seen.extend(ids(&range));
            position = range.upto;
        }
        assert_eq!(seen, (17..1_017).collect::<Vec<_>>());
    }

    #[test]
    fn nothing_is_kept_without_followers_and_a_late_follower_notices() {
        let broadcast = Arc::new(Broadcast::default());
        broadcast.publish(&[event(1, "t")], 1);
        let follower = broadcast.follow();
        assert_eq!((follower.since(0), follower.since(1).map(|range| range.upto)), (None, Some(1)));
        broadcast.publish(&[event(2, "t")], 2);
        drop(broadcast.follow());
        assert_eq!(ids(&follower.since(1).unwrap()), [2]);
        drop(follower);
        assert!(broadcast.lock().messages.is_empty() && broadcast.follow().since(1).is_none());
        broadcast.restart(9);
        assert!(broadcast.follow().since(8).is_none());
    }

    #[test]
    fn the_broadcast_is_bounded_and_a_slow_follower_notices_that_it_is_behind() {
        let broadcast = Arc::new(Broadcast::default());
        let follower = broadcast.follow();
        let topic = "t".repeat(1 << 20);
        for revision in 1..40 {
            broadcast.publish(&[event(revision, &topic)], revision);
            assert!(broadcast.lock().bytes <= MAX_BYTES);
        }
        assert_eq!(follower.since(0), None);
        let mut position = broadcast.lock().floor;
        assert!(position > 20);
        while position < 39 {
            // One message is enough bytes.
            assert_eq!(ids(&follower.since(position).unwrap()), [position + 1]);
            position += 1;
        }
        // A message that is too large by itself is not kept.
        broadcast.publish(&[event(40, &"t".repeat(MAX_BYTES + 1))], 40);
        assert_eq!((follower.since(39), broadcast.lock().messages.len()), (None, 0));
    }

    #[tokio::test]
    async fn a_follower_wakes_when_there_are_changes_after_its_position() {
        let broadcast = Arc::new(Broadcast::default());
        let mut follower = broadcast.follow();
        let moves = async {
            tokio::task::yield_now().await;
            broadcast.publish(&[], 4);
            tokio::task::yield_now().await;
            broadcast.publish(&[event(5, "t")], 5);
        };
        tokio::join!(moves, follower.moved(4));
        assert_eq!(ids(&follower.since(4).unwrap()), [5]);
    }
}
