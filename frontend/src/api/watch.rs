//! `/v1/watch`: the changes of the catalog as Server-Sent Events.
//!
//! Clients that keep up share the stream that the front end itself follows. A client that starts further back, or has
//! fallen behind, gets a stream of its own from a replica. It keeps that until it has caught up, or until the replica
//! no longer has the changes after its position.

mod event_source;

use std::{collections::VecDeque, sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::{Event, Revision};
use catalog_net::watch::{Update, Watch};
use futures::{Stream, stream};
use http_api::{
    backend::request::{Call, revision},
    items,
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

/// A silent stream gets a bookmark after this time.
const IDLE: Duration = Duration::from_secs(1);
/// How long changes wait until the cache has them too.
const HOLD: Duration = Duration::from_secs(1);
/// How long to wait for a position that is ahead of this front end, before a replica is asked for it.
const CATCH_UP: Duration = Duration::from_millis(200);
/// The shortest time between two reads of the broadcast. It limits the work for thousands of clients when changes come fast.
const PACE: Duration = Duration::from_millis(10);
pub(super) const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Starts a stream, or says why it cannot start.
pub(super) async fn stream(front: &Arc<Front>, request: Call) -> Result<Reply, Refused> {
    // A client that reconnects sends its old URL, so the header is newer.
    let after = match (request.one_header(LAST_EVENT_ID)?, request.query("after")) {
        (Some(id), _) => Some(revision(id, "Last-Event-ID")?),
        (None, Some(after)) => Some(revision(after, "after")?),
        (None, None) => None,
    };
    if request.accepts_events() {
        return Ok(reply::events(event_source::stream(front.clone(), after)));
    }
    let permit = front.watchers.clone().try_acquire_owned().map_err(|_| {
        Refused::new(429, "overloaded", format!("{MAX_WATCHERS} clients are watching already: try again later"))
    })?;
    if let Some(after) = after {
        // The client may have the revision from another front end, which was a moment faster.
        front.state().reaches(after, Instant::now() + CATCH_UP).await;
    }
    let mut changes = ChangeStream::new(front.clone(), after, permit);
    changes.begin(request.deadline()).await?;
    Ok(reply::events(changes.into_stream()))
}

/// Why a stream did not start.
enum NotBegun {
    /// The changes after its position are no longer kept.
    Compacted { oldest: Revision },
    /// No replica answered in time. The call may be repeated.
    TimedOut,
}

impl From<NotBegun> for Refused {
    fn from(why: NotBegun) -> Self {
        match why {
            NotBegun::Compacted { oldest } => {
                let detail = "this revision is no longer kept: reload, then watch from a newer one";
                let problem = http_api::problem::Problem::new(410, "compacted", detail);
                problem.with("oldest", oldest).into()
            }
            NotBegun::TimedOut => Self::new(503, "unavailable", "no replica sent changes in time: try again later"),
        }
    }
}

/// The stream of one client.
struct ChangeStream {
    front: Arc<Front>,
    follower: Follower,
    /// The client's own stream, while it is behind the broadcast.
    replica: Option<ReplicaStream>,
    ready: VecDeque<Bytes>,
    /// All changes up to this revision have been sent or are in `ready`.
    position: Revision,
    /// When the last message was sent.
    last_sent: Instant,
    has_ended: bool,
    _permit: OwnedSemaphorePermit,
}

/// A stream from a replica.
struct ReplicaStream {
    watch: Watch,
    /// Limits these streams, because replicas need their connections for each other too.
    permit: Option<OwnedSemaphorePermit>,
}

impl ReplicaStream {
    fn new(front: &Front, after: Option<Revision>) -> Self {
        Self { watch: Watch::new(front.catalog.clone(), after), permit: None }
    }

    /// The next update. Cancel safe.
    async fn next(&mut self, front: &Front) -> Update {
        if self.permit.is_none() {
            self.permit = front.behind.clone().acquire_owned().await.ok();
        }
        self.watch.next().await
    }
}

/// The next event of a stream.
enum Step {
    /// Encoded messages from the broadcast, and the revision up to which they go.
    Broadcast(Vec<Bytes>, Revision),
    /// An update from the client's own stream.
    Replica(Update),
    /// The broadcast no longer has the changes after the position.
    Behind,
}

impl ChangeStream {
    fn new(front: Arc<Front>, after: Option<Revision>, permit: OwnedSemaphorePermit) -> Self {
        let follower = front.broadcast.follow();
        let stream = front.state().stream();
        // Without a live stream, the broadcast may be behind the catalog.
        let is_known = stream.live && stream.begun;
        let position = after.unwrap_or_else(|| follower.upto());
        let shares = is_known && follower.has(position);
        let replica = (!shares).then(|| ReplicaStream::new(&front, after));
        let ready = VecDeque::new();
        let last_sent = Instant::now();
        Self { front, follower, replica, ready, position, last_sent, has_ended: false, _permit: permit }
    }

    /// Waits for the first changes. If there are none, sends a bookmark.
    async fn begin(&mut self, deadline: Instant) -> Result<(), NotBegun> {
        if self.replica.is_none() {
            // The first changes are in the broadcast already.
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
        stream::unfold(self, |mut changes| async {
            let bytes = changes.next().await?;
            Some((Ok(bytes), changes))
        })
    }

    /// The next bytes. `None` if the front end stops or the stream has ended.
    async fn next(&mut self) -> Option<Bytes> {
        let stopping = self.front.stopping.clone();
        while self.ready.is_empty() {
            if self.has_ended {
                return None;
            }
            let idle = self.last_sent + IDLE;
            let step = tokio::select! {
                () = stopping.cancelled() => {
                    if self.front.is_outlived() {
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

    /// Waits for the next event. Cancel safe.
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

    /// Takes messages from the broadcast. The cache has their changes already, so no older answer can follow.
    fn take_messages(&mut self, messages: Vec<Bytes>, upto: Revision) {
        self.ready.extend(messages);
        self.position = upto;
    }

    /// Takes events from a replica. The client learns of them here, so they count as answered: no older answer may
    /// follow from this front end.
    async fn take_events(&mut self, events: Vec<Event>, upto: Revision) {
        if let Some(last) = events.last() {
            self.front.state().settle(last.revision, Instant::now() + HOLD).await;
        }
        let messages = events.iter().map(|event| message("change", event.revision, &items::event_json(event)));
        self.ready.extend(messages);
        // If a replica has not moved beyond the position, the position may not exist.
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

    /// Tells the client that changes are missing, and ends the stream. An `EventSource` reconnects at the message's
    /// `id`. What the client reloads now is at least as new as that.
    async fn end_compacted(&mut self, oldest: Revision) {
        self.front.state().settle(oldest, Instant::now() + HOLD).await;
        let data = format!("{{\"oldest\":{oldest}}}");
        self.ready.push_back(message("compacted", oldest, data.as_bytes()));
        self.has_ended = true;
    }
}
