//! A client for the catalog's replicas. It keeps one multiplexed connection to each replica, tracks the leader, and
//! retries commands with the same ids until their deadline.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use tokio::{
    sync::{Notify, mpsc, watch},
    time::{Instant, sleep_until},
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    Transport,
    deliveries::Deliveries,
    frame::{Hello, Purpose},
    round_trips::Distance,
    route::Witness,
    timing::Timing,
};

mod backup;
mod connection;
#[cfg(test)]
pub(crate) mod fake;
pub(crate) mod group;
mod health;
mod lag;
mod leader;
mod leadership;
mod link;
mod links;
mod members;
mod newest;
mod operate;
mod options;
mod reads;
mod relay;
mod submit;
#[cfg(test)]
mod tests;

pub use backup::{BackupPart, BackupStream};
use catalog_model::{
    NodeId, Revision,
    protocol::{ReadAt, Refusal, Request, Response, Status},
    v2::{self, Data, ReadAnswer, ReadScope},
};
use leadership::Leadership;
use link::ReplicaLink;
pub(crate) use link::pause;
use links::ReplicaLinks;
pub use members::{incarnation_of, members_of};
use newest::NewestRevision;
pub use options::{MAX_REPLICAS, Options, ReplicaAddress};

/// The range of the random pause between two attempts, in milliseconds.
const TRY_PAUSE_MS: std::ops::RangeInclusive<u64> = 3..=20;

/// Why a request to the catalog returned no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The request was refused, and has no effect now or later. An earlier call with the same command ids may still
    /// have taken effect.
    #[error("{0}")]
    Refused(Refusal),
    /// The commands may have reached a leader, but no response arrived by the deadline. They may or may not take
    /// effect.
    #[error("outcome unknown: the leader's response timed out, so the request may have taken effect: check if it did")]
    Unknown,
}

/// A client for all of the catalog's replicas. Cheap to clone. It connects on first use, and reconnects when a
/// connection is lost.
///
/// Until the last clone is dropped, a background task polls each replica's status, to detect replicas that have
/// recovered and changes of the group's members.
#[derive(Debug, Clone)]
pub struct CatalogClient(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    shared: Arc<Shared>,
    /// Stops the background health checks when the last clone of the client is dropped.
    _health: AbortOnDropHandle<()>,
}

/// State shared by all clones and the background tasks.
#[derive(Debug)]
struct Shared {
    options: Options,
    transport: Transport,
    links: ReplicaLinks,
    turns: AtomicUsize,
    leadership: watch::Sender<Leadership>,
    newest: NewestRevision,
    /// Notified to poll every replica's status immediately, because a request needs to find the leader.
    check_now: Notify,
    deliveries: Deliveries,
    uses_relays: AtomicBool,
}

impl CatalogClient {
    /// Creates a client. Call this within a tokio runtime.
    ///
    /// # Panics
    /// If `options` has no replica or more than [`MAX_REPLICAS`].
    pub fn new(options: Options) -> Self {
        Self::with_transport(options, Transport::default())
    }

    /// Creates a client that connects over `transport`, which may use TLS. Call this within a tokio runtime.
    ///
    /// # Panics
    /// If `options` has no replica or more than [`MAX_REPLICAS`].
    pub fn with_transport(options: Options, transport: Transport) -> Self {
        assert!((1..=MAX_REPLICAS).contains(&options.replicas.len()), "1 to {MAX_REPLICAS} replicas");
        let shared = Arc::new(Shared {
            links: ReplicaLinks::new(&options, transport.clone()),
            turns: AtomicUsize::new(rand::random_range(0..MAX_REPLICAS)),
            leadership: watch::Sender::new(Leadership::default()),
            newest: NewestRevision::default(),
            check_now: Notify::new(),
            deliveries: Deliveries::default(),
            uses_relays: AtomicBool::new(false),
            options,
            transport,
        });
        let health = health::start(&shared);
        Self(Arc::new(Inner { shared, _health: health }))
    }

    /// Reads data. If `replica` is given, only that replica is tried, once. Otherwise reads rotate among the nearest
    /// reachable replicas, and a failed read is retried at the next replica until `deadline`. Lists that arrive in
    /// parts are joined.
    ///
    /// # Errors
    /// [`Error::Refused`] with the reason.
    pub async fn read_v2(
        &self,
        replica: Option<NodeId>,
        scope: &ReadScope,
        at: ReadAt,
        deadline: Instant,
    ) -> Result<ReadAnswer, Error> {
        reads::read(&self.0.shared, replica, scope, at, deadline).await
    }

    /// A revision that includes every write acknowledged before the call.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader with a majority answered by `deadline`.
    pub async fn read_index(&self, deadline: Instant) -> Result<Revision, Error> {
        self.read_index_with(None, deadline).await
    }
}

// Only the store's own programs use these methods, so catalog-client does not promise them.
#[doc(hidden)]
impl CatalogClient {
    /// The options that the client was created with.
    pub fn options(&self) -> &Options {
        &self.0.shared.options
    }

    /// The transport (plain TCP or TLS) over which the client connects.
    pub fn transport(&self) -> &Transport {
        &self.0.shared.transport
    }

    /// The voters of the Raft group, as the client last learned them. Initially these are the replicas in its options.
    pub fn replicas(&self) -> impl Iterator<Item = &ReplicaAddress> {
        let links = &self.0.shared.links;
        links.in_turn(0).map(|index| &links.at(index).replica)
    }

    /// The `host:port` at which a replica serves HTTP clients. Known only for replicas that are not in the client's
    /// options.
    pub fn client_address_of(&self, id: NodeId) -> Option<&str> {
        self.link(id)?.client_address()
    }

    /// The name of a replica; empty if it is unknown.
    pub fn name_of(&self, id: NodeId) -> &str {
        self.link(id).map_or("", |link| &link.replica.name)
    }

    /// Whether the last exchange with this replica succeeded. False for unknown replicas and those not tried yet.
    pub fn is_live(&self, id: NodeId) -> bool {
        self.link(id).is_some_and(|link| link.is_live())
    }

    /// Whether a replica is reachable and does not lag behind the other replicas.
    pub fn is_current(&self, id: NodeId) -> bool {
        self.link(id).is_some_and(|link| link.is_live() && !link.is_lagging())
    }

    pub(crate) fn distance(&self, id: NodeId) -> Distance {
        self.link(id).map_or(Distance::Unknown, |link| link.round_trips().distance())
    }

    /// Why the last exchange with a replica failed. `None` if the replica is reachable, or if `id` is unknown.
    pub fn why_down(&self, id: NodeId) -> Option<Arc<str>> {
        self.link(id)?.why_down()
    }

    /// The replica that the client currently believes to be the leader.
    pub fn leader(&self) -> Option<NodeId> {
        self.0.shared.leader()
    }

    /// The last status that a replica sent, however old. While the replica is reachable, its status is at most about
    /// half a second old.
    pub fn last_status(&self, id: NodeId) -> Option<Status> {
        self.link(id)?.last_status()
    }

    /// The age of [`CatalogClient::last_status`].
    pub fn status_age(&self, id: NodeId) -> Option<Duration> {
        self.link(id)?.status_age()
    }

    /// The number of times that the catalog was replaced by a new Raft group since the client was created. Revisions of
    /// different groups are not comparable, so check that this number is the same before and after a read.
    pub fn group(&self) -> u64 {
        self.0.shared.links.group.count()
    }

    /// Subscribes to changes of [`CatalogClient::group`], to wait for a new Raft group. The channel closes when the
    /// last clone of the client is dropped.
    pub fn groups(&self) -> watch::Receiver<u64> {
        self.0.shared.links.group.subscribe()
    }

    /// Whether replica `id` with the disk `incarnation` can belong to the current Raft group. False if the client has
    /// seen that id with another disk.
    pub(crate) fn may_be_in_group(&self, id: NodeId, incarnation: u128) -> bool {
        self.0.shared.links.group.may_be_in_group(id, incarnation)
    }

    /// Counters for [`CatalogClient::submit_v2`].
    pub fn deliveries(&self) -> &Deliveries {
        &self.0.shared.deliveries
    }

    /// Reads a long list in parts, choosing the replica as [`CatalogClient::read_v2`] does. Returns as soon as the
    /// first part has arrived. The other parts follow on the channel, which closes after the last part or after an
    /// `Err`. `deadline` applies only to the first part.
    ///
    /// The list uses its own connection, so a slow reader does not delay other requests.
    ///
    /// # Errors
    /// [`Error::Refused`] if no replica sent a first part.
    pub async fn read_parts(
        &self,
        replica: Option<NodeId>,
        scope: &ReadScope,
        at: ReadAt,
        deadline: Instant,
    ) -> Result<(ReadAnswer, mpsc::Receiver<Result<Data, Error>>), Error> {
        reads::read_parts(&self.0.shared, replica, scope, at, deadline).await
    }

    /// Gets a read index as [`CatalogClient::read_index`] does. A replica that calls this can pass its own state as
    /// `witness`, which may save the leader a round trip to confirm its leadership.
    pub async fn read_index_with(&self, witness: Option<Witness>, deadline: Instant) -> Result<Revision, Error> {
        let mut request = v2::Request::Control(Request::ReadIndex { wait_ms: 0 });
        let response = leader::ask(&self.0.shared, &mut request, witness, deadline, &mut Timing::default()).await;
        match response.map(v2::Response::into_control) {
            Ok(Response::ReadIndex(revision)) => Ok(revision),
            // A read index request changes nothing, so an unknown outcome can safely be reported as a refusal.
            Ok(_) | Err(Error::Unknown) => {
                Err(Error::Refused(Refusal::Unavailable("no leader with a majority answered in time".to_owned())))
            }
            Err(refused) => Err(refused),
        }
    }

    /// Requests the status of one replica.
    ///
    /// # Errors
    /// [`Error::Refused`] if the replica does not respond by `deadline`.
    pub async fn status(&self, replica: NodeId, deadline: Instant) -> Result<Status, Error> {
        let link = self.link(replica).ok_or_else(|| Error::Refused(reads::no_such_replica(replica)))?;
        health::status(link, deadline)
            .await
            .map_err(|why| Error::Refused(Refusal::Unavailable(format!("{}: {why}", link.replica.name))))
    }

    /// The handshake for a connection to `receiver`.
    pub(crate) fn hello(&self, receiver: NodeId, purpose: Purpose) -> Hello {
        self.options().hello(receiver, purpose)
    }

    fn link(&self, id: NodeId) -> Option<&Arc<ReplicaLink>> {
        let links = &self.0.shared.links;
        links.index_of(id).map(|index| links.at(index))
    }
}

impl Shared {
    /// Increments the round-robin counter that spreads requests over replicas. Pass the result to
    /// [`ReplicaLinks::in_turn`].
    fn next_turn(&self) -> usize {
        self.turns.fetch_add(1, Ordering::Relaxed)
    }
}

async fn pause_between_tries(deadline: Instant) {
    let pause = Duration::from_millis(rand::random_range(TRY_PAUSE_MS));
    sleep_until(deadline.min(Instant::now() + pause)).await;
}

/// Milliseconds until `deadline`.
fn millis_until(deadline: Instant) -> u32 {
    u32::try_from(deadline.saturating_duration_since(Instant::now()).as_millis()).unwrap_or(u32::MAX)
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        if let Error::Refused(refusal) = error { refusal } else { Self::Unknown }
    }
}
