//! Serves `/v1/watch`: the changes of the catalog as Server-Sent Events.
//!
//! Clients that keep up share the stream that the front end itself follows, through the broadcast buffer. A client that
//! starts further back, or falls behind, gets a dedicated stream from a replica. The client uses that stream until it
//! has caught up, or until the replica no longer has the changes after the client's position.

mod event_source;

use std::{collections::VecDeque, sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::{Event, Revision};
use catalog_net::watch::{Update, Watch};
use futures::{Stream, stream};
use http_api::{
    backend::request::{Call, revision},
    items,
    refusals::{COMPACTED, OVERLOADED, UNAVAILABLE},
};
use hyper::header::HeaderName;
use tokio::{
    sync::OwnedSemaphorePermit,
    time::{Instant, sleep_until, timeout_at},
};

use crate::{
    broadcast::{Follower, message},
    front::{Front, MAX_WATCHERS},
    reply::{self, CutShort, Refused, Reply},
};

/// A stream that has had nothing to send for this long sends a bookmark.
const IDLE: Duration = Duration::from_secs(1);
/// The maximum time for which changes from a replica are held back until the cache has applied them too.
const HOLD: Duration = Duration::from_secs(1);
/// If a client starts at a revision that this front end has not reached, how long to wait for that revision before
/// opening a stream from a replica.
const CATCH_UP: Duration = Duration::from_millis(200);
/// The minimum time between two reads of the broadcast buffer by one client. This limits the work for thousands of
/// clients when changes are frequent.
const PACE: Duration = Duration::from_millis(10);
pub(super) const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Handles `/v1/watch`: starts an event stream, or returns an error if the stream cannot start.
pub(super) async fn stream(front: &Arc<Front>, request: Call) -> Result<Reply, Refused> {
    // `Last-Event-ID` overrides `after`, because a client that reconnects sends its original URL.
    let after = match (request.one_header(LAST_EVENT_ID)?, request.query("after")) {
        (Some(id), _) => Some(revision(id, "Last-Event-ID")?),
        (None, Some(after)) => Some(revision(after, "after")?),
        (None, None) => None,
    };
    if request.accepts_events() {
        return Ok(reply::events(event_source::stream(front.clone(), after)));
    }
    let permit = front.watchers.clone().try_acquire_owned().map_err(|_| {
        Refused::new(&OVERLOADED, format!("{MAX_WATCHERS} clients are watching already: try again later"))
    })?;
    if let Some(after) = after {
        // Wait briefly for `after`, because the client may have that revision from a front end that is slightly ahead.
        front.state().reaches(after, Instant::now() + CATCH_UP).await;
    }
    let mut changes = ChangeStream::new(front.clone(), after, permit);
    changes.begin(request.deadline()).await?;
    Ok(reply::events(changes.into_stream()))
}

/// Why a watch stream could not start.
enum NotBegun {
    /// The changes after the client's position are no longer kept.
    Compacted { oldest: Revision },
    /// No replica responded in time. `ChangeStream::begin` may be called again.
    TimedOut,
}

impl From<NotBegun> for Refused {
    fn from(why: NotBegun) -> Self {
        match why {
            NotBegun::Compacted { oldest } => {
                let detail = "this revision is no longer kept: reload, then watch from a newer one";
                let problem = COMPACTED.because(detail);
                problem.with("oldest", oldest).into()
            }
            NotBegun::TimedOut => Self::new(&UNAVAILABLE, "no replica sent changes in time: try again later"),
        }
    }
}

/// The state of one client's watch stream.
struct ChangeStream {
    front: Arc<Front>,
    follower: Follower,
    /// A dedicated stream from a replica, used while the client is too far behind for the shared broadcast buffer.
    replica: Option<ReplicaStream>,
    ready: VecDeque<Bytes>,
    /// All changes up to this revision have been sent or are in `ready`.
    position: Revision,
    /// When the last message was sent.
    last_sent: Instant,
    has_ended: bool,
    _permit: OwnedSemaphorePermit,
}

/// A stream of changes from a replica, dedicated to one client.
struct ReplicaStream {
    watch: Watch,
    /// Limits the number of dedicated streams, because replicas also need their connections for Raft.
    permit: Option<OwnedSemaphorePermit>,
}

impl ReplicaStream {
    fn new(front: &Front, after: Option<Revision>) -> Self {
        Self { watch: Watch::new(front.catalog.clone(), after), permit: None }
    }

    /// Waits for the next update from the replica. Cancel safe.
    async fn next(&mut self, front: &Front) -> Update {
        if self.permit.is_none() {
            self.permit = front.behind.clone().acquire_owned().await.ok();
        }
        self.watch.next().await
    }
}

/// The next input that a client's watch stream has to process.
enum Step {
    /// Encoded messages from the shared broadcast buffer, and the revision up to which they cover all changes.
    Broadcast(Vec<Bytes>, Revision),
    /// An update from the client's dedicated replica stream.
    Replica(Update),
    /// The broadcast buffer no longer has the changes after the client's position.
    Behind,
}

impl ChangeStream {
    fn new(front: Arc<Front>, after: Option<Revision>, permit: OwnedSemaphorePermit) -> Self {
        let follower = front.broadcast.follow();
        let stream = front.state().stream();
        // If the front end's own stream is not live, the broadcast buffer may be out of date, so it is not used.
        let is_known = stream.live && stream.begun;
        let position = after.unwrap_or_else(|| follower.upto());
        let shares = is_known && follower.has(position);
        let replica = (!shares).then(|| ReplicaStream::new(&front, after));
        let last_sent = Instant::now();
        Self {
            front,
            follower,
            replica,
            ready: VecDeque::new(),
            position,
            last_sent,
            has_ended: false,
            _permit: permit,
        }
    }

    /// Queues the first messages of the stream: the first changes, or a bookmark if there are none.
    async fn begin(&mut self, deadline: Instant) -> Result<(), NotBegun> {
        if self.replica.is_none() {
            // The client shares the broadcast buffer, so its first changes are available without waiting.
            if let Some(range) = self.follower.since(self.position) {
                self.take_messages(range.messages, range.upto);
            }
            if self.ready.is_empty() {
                self.bookmark();
            }
            return Ok(());
        }
        loop {
            match timeout_at(deadline, self.step()).await {
                Ok(Step::Replica(Update::Compacted { oldest })) => return Err(NotBegun::Compacted { oldest }),
                Ok(Step::Replica(Update::Connected { .. } | Update::Disconnected { .. })) => {}
                Ok(step) => {
                    self.take(step).await;
                    if self.ready.is_empty() {
                        self.bookmark();
                    }
                    return Ok(());
                }
                Err(_) => return Err(NotBegun::TimedOut),
            }
        }
    }

    fn into_stream(self) -> impl Stream<Item = Result<Bytes, CutShort>> {
        stream::unfold(self, |mut changes| async { Some((Ok(changes.next().await?), changes)) })
    }

    /// Waits for the next bytes to send. Returns `None` if the front end is stopping or the stream has ended.
    async fn next(&mut self) -> Option<Bytes> {
        let stopping = self.front.stopping.clone();
        while self.ready.is_empty() {
            if self.has_ended {
                return None;
            }
            let idle = self.last_sent + IDLE;
            let step = tokio::select! {
                () = stopping.cancelled() => {
                    if self.front.is_replaced() {
                        self.end_compacted(0).await;
                        break;
                    }
                    return None;
                }
                step = timeout_at(idle, self.step()) => step,
            };
            if let Ok(step) = step {
                self.take(step).await;
            }
            if self.ready.is_empty() && Instant::now() >= idle {
                self.bookmark();
            }
        }
        self.last_sent = Instant::now();
        self.ready.pop_front()
    }

    /// Waits for the next input from the replica stream or the broadcast buffer. Cancel safe.
    async fn step(&mut self) -> Step {
        if let Some(replica) = &mut self.replica {
            return Step::Replica(replica.next(&self.front).await);
        }
        sleep_until(self.last_sent + PACE).await;
        self.follower.moved(self.position).await;
        match self.follower.since(self.position) {
            Some(range) => Step::Broadcast(range.messages, range.upto),
            None => Step::Behind,
        }
    }

    async fn take(&mut self, step: Step) {
        match step {
            Step::Broadcast(messages, upto) => self.take_messages(messages, upto),
            Step::Replica(Update::Events { upto, events, .. }) => self.take_events(events, upto).await,
            Step::Replica(Update::Compacted { oldest }) => self.end_compacted(oldest).await,
            Step::Replica(Update::Connected { .. } | Update::Disconnected { .. }) => {}
            Step::Behind => self.replica = Some(ReplicaStream::new(&self.front, Some(self.position))),
        }
    }

    /// Queues messages from the broadcast buffer. The cache has already applied these changes, so no later read can
    /// return older data.
    fn take_messages(&mut self, messages: Vec<Bytes>, upto: Revision) {
        self.ready.extend(messages);
        self.position = upto;
    }

    /// Queues events from the client's dedicated replica stream. The events reveal changes to the client, so first make
    /// sure that no later read from this front end can return older data.
    async fn take_events(&mut self, events: Vec<Event>, upto: Revision) {
        if let Some(last) = events.last() {
            self.front.state().settle(last.revision, Instant::now() + HOLD).await;
        }
        let messages = events.iter().map(|event| message("change", event.revision, &items::event_json(event)));
        self.ready.extend(messages);
        // The client may have asked for a revision that does not exist. Switch to the broadcast buffer only if the
        // replica has advanced past that position, or the buffer contains the position.
        let is_known = upto > self.position || self.follower.has(upto);
        self.position = upto;
        if is_known && self.follower.since(upto).is_some() {
            self.replica = None;
        }
    }

    fn bookmark(&mut self) {
        let data = format!("{{\"revision\":{}}}", self.position);
        self.ready.push_back(message("bookmark", self.position, data.as_bytes()));
    }

    /// Queues a `compacted` event, which tells the client that changes are missing, and ends the stream. An
    /// `EventSource` reconnects from the event's `id`, so first make sure that a reload returns data at least that new.
    async fn end_compacted(&mut self, oldest: Revision) {
        self.front.state().settle(oldest, Instant::now() + HOLD).await;
        let data = format!("{{\"oldest\":{oldest}}}");
        self.ready.push_back(message("compacted", oldest, data.as_bytes()));
        self.has_ended = true;
    }
}
