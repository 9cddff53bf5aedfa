//! The latest changes, encoded once for all clients that watch.
//!
//! The front end follows the catalog with one stream. A watching client is only a position in the messages from it. The
//! broadcast keeps at most [`MAX_BYTES`] of them, and none while nobody watches. A client that is further behind has to ask
//! a replica.

use std::{
    collections::VecDeque,
    fmt::Display,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use bytes::Bytes;
use catalog_model::{Event, Revision};
use http_api::items;
use tokio::sync::watch;

/// The most that is kept, in bytes: some seconds of the highest load that was measured, or hours of an ordinary shop.
const MAX_BYTES: usize = 16 << 20;
/// Memory for a message beside its text, in bytes.
const MESSAGE_OVERHEAD: usize = 64;
/// The most messages that a client takes at once. It stops earlier when it has [`ENOUGH_BYTES`]. That limits the memory
/// for a client that does not read.
const MAX_MESSAGES: usize = 256;
const ENOUGH_BYTES: usize = 64 << 10;

/// The latest changes. One for each process.
#[derive(Debug)]
pub struct Broadcast {
    buffer: Mutex<Buffer>,
    progress: watch::Sender<Revision>,
}

#[derive(Debug, Default)]
struct Buffer {
    /// In ascending order of revision. All are above `floor` and at most `upto`.
    messages: VecDeque<(Revision, Bytes)>,
    bytes: usize,
    floor: Revision,
    upto: Revision,
    followers: usize,
}

/// The messages after a position.
#[derive(Debug, PartialEq, Eq)]
pub struct EventRange {
    /// All changes up to this revision are in it.
    pub upto: Revision,
    /// One message for each event.
    pub messages: Vec<Bytes>,
}

impl Default for Broadcast {
    fn default() -> Self {
        Self { buffer: Mutex::default(), progress: watch::Sender::new(0) }
    }
}

impl Broadcast {
    /// Adds all events since the last call, up to `upto`. The cache must have applied them.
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
                // A follower that came in between notices that it is behind.
                buffer.restart(upto);
            }
        }
        self.move_to(upto);
    }

    /// Drops all messages and continues at `at`, because the changes before it are unknown.
    pub fn restart(&self, at: Revision) {
        self.lock().restart(at);
        self.move_to(at);
    }

    /// Keeps messages from now on, until the returned follower is dropped.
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
        // No change can panic half way, so a poisoned lock still protects valid data.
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

/// A reader of the broadcast.
#[derive(Debug)]
pub struct Follower {
    broadcast: Arc<Broadcast>,
    progress: watch::Receiver<Revision>,
}

impl Follower {
    /// The revision of the broadcast.
    pub fn upto(&self) -> Revision {
        self.broadcast.lock().upto
    }

    /// Whether the broadcast can continue from `position`: it is neither too old nor in the future.
    pub fn has(&self, position: Revision) -> bool {
        let buffer = self.broadcast.lock();
        (buffer.floor..=buffer.upto).contains(&position)
    }

    /// The messages after `position`, at most [`MAX_MESSAGES`] and little more than [`ENOUGH_BYTES`]. None yet for a
    /// position in the future. Returns `None` if some of them are no longer kept.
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

    /// Waits until the broadcast is beyond `position`. Cancel safe.
    pub async fn moved(&mut self, position: Revision) {
        if self.progress.wait_for(|upto| *upto > position).await.is_err() {
            // The process is ending, so the broadcast will not move again.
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

/// Encodes a Server-Sent Event. JSON has no line breaks, so the data is one line.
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
