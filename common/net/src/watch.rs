//! Streams the catalog's changes from the nearest replica, and resumes at another replica when the stream breaks.
//!
//! Updates have no gaps: each update starts where the previous update ended.

use std::{collections::BTreeMap, io, time::Duration};

use catalog_model::{
    Event, NodeId, Revision,
    encoding::encode,
    frame::invalid,
    protocol::{WATCH, WATCH_FROM, WATCH_IDLE_MS, WatchFrame, WatchFrom},
    stock_events::{StockEvent, decode_frame},
};
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    OwnedReadHalf, OwnedWriteHalf,
    client::{CatalogClient, MAX_REPLICAS, ReplicaAddress, pause},
    frame::{FrameReader, Hello, Purpose, connect_over, progress::next_with_progress, write_frame},
    round_trips::{Distance, nearest},
};

/// How long connecting may take, including the handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// A watch stream is closed after this long without data. A healthy replica would have sent ten progress frames in that
/// time.
const SILENCE: Duration = Duration::from_millis(10 * WATCH_IDLE_MS);
/// Extra time to wait after a stream's first timeout, because it may only look silent if [`Watch::next`] was not called
/// for a while.
const EXTRA_WAIT: Duration = Duration::from_millis(WATCH_IDLE_MS);
/// The backoff after no replica could resume from the watch's position, expressed as a number of failures for
/// [`pause`].
const COMPACTED_PAUSE: u32 = 7;
/// The minimum time between two switches away from a lagging replica. That replica may be the only one that can resume
/// from the watch's position.
const STAY: Duration = Duration::from_secs(2);
/// How often to look for a nearer replica.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The delay before looking for a nearer replica after a switch or a broken stream. The nearest replica may respond to
/// health checks, and yet be unable to serve a stream.
const LOOK_AGAIN_AFTER: Duration = Duration::from_secs(10);

/// What a watcher receives, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Update {
    /// A replica has accepted the stream.
    Connected {
        /// The id of the replica that serves the stream.
        replica: NodeId,
    },
    /// All changes in the revisions `(prev, upto]`. An update without events is a bookmark, which only reports
    /// progress.
    Events {
        /// The revision that the watch had reached before this update.
        prev: Revision,
        /// The revision that the watch has reached with this update.
        upto: Revision,
        /// The changes of each revision, sorted by revision.
        events: Vec<Event>,
    },
    /// No replica still has the changes after the watch's position. Reload the data, then call [`Watch::restart`] with
    /// the revision of the reloaded data.
    Compacted {
        /// The oldest revision from which a watch can resume.
        oldest: Revision,
    },
    /// The stream broke. Further calls resume from the same position at another replica, after a pause.
    Disconnected {
        /// The replica whose stream broke, or to which connecting failed.
        replica: NodeId,
        /// Why the stream broke.
        reason: String,
    },
}

/// A stream of the catalog's item changes after a given revision. It reconnects automatically.
#[derive(Debug)]
pub struct Watch {
    catalog: CatalogClient,
    position: Option<Revision>,
    /// The Raft group that the watch's position belongs to, as counted by [`CatalogClient::group`].
    group: u64,
    /// The index of the replica to try next.
    turn: usize,
    /// Number of streams in a row that broke before they delivered anything.
    failures: u32,
    /// The replicas that cannot resume from the watch's position, each with the oldest revision that it can resume
    /// from.
    compacted: BTreeMap<NodeId, Revision>,
    may_leave_at: Instant,
    /// When to look for a nearer replica.
    look_at: Instant,
    stream: Stream,
}

#[derive(Debug)]
enum Stream {
    /// No stream is open. The next attempt to connect starts at this time.
    Closed(Instant),
    /// A stream to this replica is being opened. The attempt runs in its own task, so that dropping a `next` future
    /// does not cancel it.
    Opening(NodeId, AbortOnDropHandle<io::Result<OpenStream>>),
    Open(NodeId, Box<OpenStream>),
}

#[derive(Debug)]
struct OpenStream {
    reader: FrameReader<OwnedReadHalf>,
    /// The unused write half, which is kept because dropping it would close the stream.
    _writer: OwnedWriteHalf,
    /// The time at which the stream times out unless more data arrives.
    silent_at: Instant,
    /// Whether the stream has timed out once since the last byte.
    timed_out_once: bool,
    has_delivered: bool,
    /// The stock events of the last frame.
    stock: Vec<StockEvent>,
}

impl Watch {
    /// Creates a watch for the changes after revision `after`. With `None`, it starts at the current revision of the
    /// first replica that responds.
    pub fn new(catalog: CatalogClient, after: Option<Revision>) -> Self {
        // Start at a random replica, so that watches are spread evenly over the replicas.
        let turn = rand::random_range(0..MAX_REPLICAS);
        Self {
            group: catalog.group(),
            catalog,
            position: after,
            turn,
            failures: 0,
            compacted: BTreeMap::new(),
            may_leave_at: Instant::now() + STAY,
            look_at: Instant::now(),
            stream: Stream::Closed(Instant::now()),
        }
    }

    /// The stock events of the [`Update::Events`] that was just returned.
    #[doc(hidden)]
    pub fn stock_events(&self) -> &[StockEvent] {
        let Stream::Open(_, open) = &self.stream else { return &[] };
        &open.stock
    }

    /// The revision up to which all changes were delivered.
    pub fn position(&self) -> Option<Revision> {
        self.position
    }

    /// Closes the stream and continues after revision `after`.
    pub fn restart(&mut self, after: Option<Revision>) {
        self.position = after;
        self.group = self.catalog.group();
        self.compacted.clear();
        self.stream = Stream::Closed(Instant::now());
    }

    /// The next update. Cancel-safe.
    pub async fn next(&mut self) -> Update {
        loop {
            // Leave a lagging replica only after it has delivered a frame. On slow links all replicas lag in turn, and
            // the watch must still make progress.
            if let Stream::Open(replica, ref open) = self.stream
                && open.has_delivered
                && self.should_leave(replica)
            {
                self.may_leave_at = Instant::now() + STAY;
                return self.disconnected(replica, "it lags behind the other replicas".to_owned());
            }
            match &mut self.stream {
                Stream::Closed(until) => {
                    sleep_until(*until).await;
                    if self.is_of_another_group() {
                        return self.group_replaced();
                    }
                    self.open();
                }
                Stream::Opening(replica, attempt) => {
                    let replica = *replica;
                    match attempt.await {
                        Ok(Ok(_)) if self.is_of_another_group() => return self.group_replaced(),
                        Ok(Ok(open)) => {
                            self.stream = Stream::Open(replica, Box::new(open));
                            return Update::Connected { replica };
                        }
                        Ok(Err(error)) => return self.disconnected(replica, error.to_string()),
                        Err(error) => return self.disconnected(replica, error.to_string()),
                    }
                }
                Stream::Open(replica, open) => {
                    let replica = *replica;
                    match open.next().await {
                        Ok(_) if self.is_of_another_group() => return self.group_replaced(),
                        Ok(frame) => {
                            if let Some(nearer) = self.nearer_than(replica) {
                                self.turn = nearer;
                                self.look_at = Instant::now() + LOOK_AGAIN_AFTER;
                                self.open();
                            } else if let Some(update) = self.handle(replica, frame) {
                                return update;
                            }
                        }
                        Err(error) => return self.disconnected(replica, error.to_string()),
                    }
                }
            }
        }
    }

    /// Whether the catalog was replaced by a new Raft group since the watch reached its position. In the new group, the
    /// same revision may have different data.
    fn is_of_another_group(&self) -> bool {
        self.position.is_some() && self.group != self.catalog.group()
    }

    /// Whether to switch away from `replica` because another replica would deliver changes sooner. A timeout cannot
    /// detect this: a replica that receives no log entries still sends progress frames.
    fn should_leave(&self, replica: NodeId) -> bool {
        !self.catalog.is_current(replica)
            && self.catalog.replicas().any(|other| self.catalog.is_current(other.id))
            && Instant::now() >= self.may_leave_at
    }

    /// The index of an up-to-date replica that is clearly nearer than `replica`. The stream's latency matters, because
    /// a front end's cache miss waits for the stream.
    fn nearer_than(&mut self, replica: NodeId) -> Option<usize> {
        let now = Instant::now();
        if now < self.look_at {
            return None;
        }
        self.look_at = now + POLL_INTERVAL;
        let own = Some(self.catalog.distance(replica)).filter(|own| matches!(own, Distance::Measured(_)))?;
        let current = self.catalog.replicas().enumerate().filter(|(_, other)| self.catalog.is_current(other.id));
        let distances = current.map(|(index, other)| (index, self.catalog.distance(other.id)));
        nearest(distances.filter(|(_, distance)| !own.is_as_near_as(*distance)), self.turn)
    }

    fn group_replaced(&mut self) -> Update {
        self.group = self.catalog.group();
        self.stream = Stream::Closed(Instant::now());
        Update::Compacted { oldest: 0 }
    }

    /// Opens a stream at the next replica that is up to date. If there is none, uses the next reachable replica, or
    /// otherwise any replica.
    fn open(&mut self) {
        let replicas: Vec<&ReplicaAddress> = self.catalog.replicas().collect();
        let rotated = (0..replicas.len()).map(|step| (self.turn + step) % replicas.len());
        let is_live = |index: &usize| self.catalog.is_live(replicas[*index].id);
        let may_resume = |index: &usize| !self.compacted.contains_key(&replicas[*index].id);
        let index = rotated.clone().find(|index| self.catalog.is_current(replicas[*index].id) && may_resume(index));
        let index = index.or_else(|| rotated.clone().find(|index| is_live(index) && may_resume(index)));
        let index = index.or_else(|| rotated.clone().find(is_live)).unwrap_or(self.turn % replicas.len());
        let replica = replicas[index];
        let hello = self.catalog.hello(replica.id, Purpose::Watch);
        let from = WatchFrom { after: self.position };
        let attempt = tokio::spawn(OpenStream::new(self.catalog.clone(), replica.address.clone(), hello, from));
        self.stream = Stream::Opening(replica.id, AbortOnDropHandle::new(attempt));
        self.turn = index + 1;
    }

    /// Turns a frame from `replica` into an update. Returns `None` if that replica cannot resume from the watch's
    /// position and another replica should be tried.
    fn handle(&mut self, replica: NodeId, frame: WatchFrame) -> Option<Update> {
        match frame {
            WatchFrame::Events { prev, upto, events } => {
                if let Err(reason) = check(self.position, prev, upto, &events) {
                    return Some(self.disconnected(replica, reason));
                }
                self.position = Some(upto);
                self.failures = 0;
                self.compacted.clear();
                Some(Update::Events { prev, upto, events })
            }
            WatchFrame::Compacted { oldest } => {
                // Try the other replicas before giving up: a replica that has just started has an empty watch buffer,
                // while others may still have all changes.
                self.compacted.insert(replica, oldest);
                let mut live = self.catalog.replicas().filter(|replica| self.catalog.is_live(replica.id));
                if live.any(|replica| !self.compacted.contains_key(&replica.id)) {
                    self.stream = Stream::Closed(Instant::now());
                    return None;
                }
                let oldest = std::mem::take(&mut self.compacted).into_values().min().unwrap_or(oldest);
                self.stream = Stream::Closed(Instant::now() + pause(COMPACTED_PAUSE));
                Some(Update::Compacted { oldest })
            }
        }
    }

    fn disconnected(&mut self, replica: NodeId, reason: String) -> Update {
        self.failures = self.failures.saturating_add(1);
        self.look_at = Instant::now() + LOOK_AGAIN_AFTER;
        self.stream = Stream::Closed(Instant::now() + pause(self.failures));
        Update::Disconnected { replica, reason }
    }
}

impl OpenStream {
    async fn new(catalog: CatalogClient, address: String, hello: Hello, from: WatchFrom) -> io::Result<Self> {
        let mut connected = connect_over(catalog.transport(), &address, &hello, CONNECT_TIMEOUT).await?;
        if !catalog.may_be_in_group(connected.id, connected.incarnation) {
            return Err(io::Error::other("it has a new disk"));
        }
        write_frame(&mut connected.writer, WATCH_FROM, &encode(&from)).await?;
        let silent_at = Instant::now() + SILENCE;
        Ok(Self {
            reader: connected.reader,
            _writer: connected.writer,
            silent_at,
            timed_out_once: false,
            has_delivered: false,
            stock: Vec::new(),
        })
    }

    async fn next(&mut self) -> io::Result<WatchFrame> {
        let frame = loop {
            let silent_at = self.silent_at;
            let next = next_with_progress(&mut self.reader, |_| {
                self.timed_out_once = false;
                self.silent_at = Instant::now() + SILENCE;
            });
            let result = timeout_at(silent_at, next).await;
            match result {
                Ok(frame) => break frame?,
                Err(_) if self.silent_at > silent_at => {}
                Err(_) if self.timed_out_once => {
                    return Err(io::Error::new(io::ErrorKind::TimedOut, "it stopped sending"));
                }
                Err(_) => {
                    self.timed_out_once = true;
                    self.silent_at = Instant::now() + EXTRA_WAIT;
                }
            }
        };
        self.has_delivered = true;
        self.timed_out_once = false;
        self.silent_at = Instant::now() + SILENCE;
        match frame {
            Some(frame) if frame.kind == WATCH => {
                let (frame, stock) = decode_frame(&frame.payload)?;
                self.stock = stock;
                Ok(frame)
            }
            Some(frame) => Err(invalid(format!("unexpected watch frame of kind {}: report a bug", frame.kind))),
            None => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the stream was closed")),
        }
    }
}

/// Checks that a frame's range `(prev, upto]` starts at the watch's position, and that its events are sorted, unique
/// and within that range.
fn check(position: Option<Revision>, prev: Revision, upto: Revision, events: &[Event]) -> Result<(), String> {
    if let Some(position) = position
        && prev != position
    {
        return Err(format!("the changes start after revision {prev}, not after {position}"));
    }
    if upto < prev {
        return Err(format!("the changes end at revision {upto}, before their start at {prev}"));
    }
    let mut last = prev;
    for event in events {
        if event.revision <= last || event.revision > upto {
            return Err(format!("revision {} follows {last} in changes up to {upto}", event.revision));
        }
        last = event.revision;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
