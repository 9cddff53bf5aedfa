//! Serves reads at the requested consistency: from this replica's current state, from a state that has reached a given
//! revision, or linearizably, from a state that includes every acknowledged write.

mod parts;
mod past_stock;
mod reports;

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    NodeId, Revision,
    protocol::{DIFFERS, ReadAt, Refusal, Status},
    v2::ReadScope,
};
use catalog_net::{client::CatalogClient, route::Witness};
use openraft::{
    LinearizerOption, ServerState,
    async_runtime::watch::WatchReceiver,
    error::{LinearizableReadError, RaftError},
};
use server_kit::bulk::{BulkPool, is_bulk};
use tokio::time::{Instant, timeout_at};

pub use self::parts::Parts;
use self::past_stock::OpenReports;
use crate::{
    disk::Stall,
    group::{
        clocks::Clocks,
        integrity::{Fault, IntegrityMonitor},
        leadership::{Leadership, Unconfirmed},
    },
    metrics::Metrics,
    state::{Indexer, Raft, State},
};

/// The timeout for getting the read index from the leader on behalf of a watcher, which abandons a replica after a
/// second of silence.
const LOG_END_TIMEOUT: Duration = Duration::from_millis(500);
/// The minimum time that an expensive read may wait in the queue, even if its client asked not to wait for a revision.
const MIN_BULK_WAIT: Duration = Duration::from_secs(1);
const LOADING: &str = "the first items are being loaded";
const NOT_RAISED: &str = "this replica's data is from an old release, and is upgraded once a majority of the replicas runs \
    this version: start them all with it, as docs/operator/upgrade.md describes";
const NOT_POISONED: &str = "nothing panics while it holds this lock";

/// Reads the state of this replica. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Reads {
    name: Arc<str>,
    raft: Raft,
    leadership: Leadership,
    state: Arc<State>,
    /// Runs reports and long lists.
    bulk: BulkPool,
    /// Runs the expensive reads that have short results, such as searches, so that they never queue behind a report.
    searches: BulkPool,
    indexer: Indexer,
    open_reports: OpenReports,
    /// The client that a follower uses to reach the leader for linearizable reads.
    peers: CatalogClient,
    fault: Arc<Fault>,
    clocks: Arc<Clocks>,
    /// Whether the store's initial items are known to be loaded.
    is_loaded: Arc<AtomicBool>,
    /// Why the initial items cannot be loaded. Meant for the operator, so it is never sent in a refusal.
    load_error: Arc<Mutex<Option<String>>>,
}

impl Reads {
    /// Creates the reader of `state`, and starts its indexer. `is_loaded` is whether the initial items are known to be
    /// loaded.
    pub fn new(
        name: &str,
        raft: Raft,
        leadership: Leadership,
        state: Arc<State>,
        peers: CatalogClient,
        integrity: &IntegrityMonitor,
        is_loaded: bool,
    ) -> Self {
        let is_loaded = Arc::new(is_loaded.into());
        let load_error = Arc::default();
        // The pools' threads must not keep the database open.
        let counted = Arc::downgrade(&state);
        let commands = move || counted.upgrade().map_or(0, |state| state.commands());
        let indexer = Indexer::start(&state);
        let fault = integrity.fault();
        let clocks = integrity.clocks().clone();
        Self {
            name: name.into(),
            bulk: BulkPool::start(commands.clone()),
            searches: BulkPool::start(commands),
            indexer,
            open_reports: OpenReports::start(),
            raft,
            leadership,
            state,
            peers,
            fault,
            clocks,
            is_loaded,
            load_error,
        }
    }

    /// Records that the first items are loaded.
    pub fn set_loaded(&self) {
        self.is_loaded.store(true, Ordering::Relaxed);
    }

    /// Why this replica, as the leader, cannot load the first items.
    pub fn load_error(&self) -> Option<String> {
        self.load_error.lock().expect(NOT_POISONED).clone()
    }

    pub fn set_load_error(&self, why: Option<String>) {
        *self.load_error.lock().expect(NOT_POISONED) = why;
    }

    /// Why this replica has stopped serving, if it has.
    pub fn fault(&self) -> &Fault {
        &self.fault
    }

    fn check_fault(&self) -> Result<(), Refusal> {
        self.fault.get().map_or(Ok(()), |why| Err(Refusal::Unavailable(why.clone())))
    }

    /// Refuses if this replica has stopped serving, or its state is still below the oldest live feature level.
    fn check_readable(&self) -> Result<(), Refusal> {
        self.check_fault()?;
        if self.state.is_live() {
            return Ok(());
        }
        Err(Refusal::Unavailable(self.awaits_raise().unwrap_or(LOADING).to_owned()))
    }

    /// Why this replica does not serve, if it has the data of an old release and has not yet applied the raise.
    pub fn awaits_raise(&self) -> Option<&'static str> {
        (!self.state.is_live() && !self.state.is_unused()).then_some(NOT_RAISED)
    }

    /// Returns the stall of this replica's disk if other replicas have applied more meanwhile. Watchers must then
    /// switch to another replica.
    pub fn left_behind(&self) -> Option<Stall> {
        let stall = self.state.db().syncs().stall()?;
        (self.newest_known() > self.state.applied()).then_some(stall)
    }

    /// Refuses if this replica cannot be read, or the initial items are not yet known to be loaded.
    pub fn check_loaded(&self) -> Result<(), Refusal> {
        self.check_readable()?;
        if self.is_loaded.load(Ordering::Relaxed) {
            return Ok(());
        }
        Err(Refusal::Unavailable(LOADING.to_owned()))
    }

    /// The highest revision that any replica is known to have applied. This replica may be far behind it.
    pub fn newest_known(&self) -> Revision {
        let others =
            self.peers.replicas().filter_map(|peer| self.peers.last_status(peer.id)).map(|status| status.applied);
        others.chain([self.state.applied()]).max().unwrap_or(0)
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn id(&self) -> NodeId {
        *self.raft.node_id()
    }

    /// A client for all replicas, including this replica.
    pub fn peers(&self) -> &CatalogClient {
        &self.peers
    }

    pub fn state(&self) -> &Arc<State> {
        &self.state
    }

    pub fn bulk(&self) -> &BulkPool {
        &self.bulk
    }

    pub fn metrics(&self) -> &Metrics {
        self.state.db().metrics()
    }

    /// Reads the data that `view` selects, once this replica has reached the state that `at` requires.
    ///
    /// # Errors
    /// The state was not reached within `wait`, there is no quorum, or too many expensive reads are queued.
    pub async fn read_v2(&self, view: &ReadScope, at: ReadAt, wait: Duration) -> Result<Parts, Refusal> {
        let deadline = Instant::now() + wait;
        let revision = match at {
            ReadAt::Local => 0,
            ReadAt::AtLeast(revision) => revision,
            ReadAt::Linearizable => self.read_index_from_leader(deadline).await?,
        };
        self.wait_for(revision, deadline).await?;
        if !is_bulk(view) && !matches!(view, ReadScope::Order(_)) {
            return self.read_state(view);
        }
        self.check_readable()?;
        Parts::read_in(self, view, deadline + MIN_BULK_WAIT.saturating_sub(wait)).await
    }

    /// Reads the data that `view` selects if that is cheap and needs no waiting. Otherwise returns `None`.
    pub fn read_now(&self, view: &ReadScope, at: ReadAt) -> Option<Result<Parts, Refusal>> {
        let reached = match at {
            ReadAt::Local => true,
            ReadAt::AtLeast(revision) => revision <= *self.state.watch_buffer().progress().borrow(),
            ReadAt::Linearizable => false,
        };
        let read = (reached && !is_bulk(view)).then(|| self.read_state(view));
        read.filter(|read| !read.as_ref().is_ok_and(Parts::may_wait))
    }

    /// Like [`Reads::confirm_read_index`], but refuses until the initial items are loaded, so that a front end or
    /// follower that starts from this index does not see an empty store.
    pub async fn read_index(&self, deadline: Instant) -> Result<Revision, Refusal> {
        // Check before getting the index, because items that are loaded meanwhile may come after the index. But return
        // that error last, because a follower must answer that it is not the leader.
        let loaded = self.check_loaded();
        let revision = self.confirm_read_index(deadline).await?;
        loaded.map(|()| revision)
    }

    /// Like [`Reads::read_index`], for a request from the follower `witness`, whose term may make asking the voters
    /// unnecessary.
    pub async fn read_index_for(&self, witness: Witness, deadline: Instant) -> Result<Revision, Refusal> {
        if self.check_loaded().is_ok()
            && let Ok(Some(revision)) = timeout_at(deadline, self.leadership.confirmed_by(witness)).await
        {
            return Ok(revision);
        }
        self.read_index(deadline).await
    }

    /// This replica's identity and current term, with which the leader can confirm reads that have already begun.
    /// `None` if this replica has stopped serving.
    pub fn witness(&self) -> Option<Witness> {
        self.check_fault().ok()?;
        Some(Witness { id: self.id(), incarnation: self.state.db().incarnation(), term: self.leadership.term_voted() })
    }

    /// A committed revision that reflects every write acknowledged before the call (ReadIndex: Raft dissertation,
    /// section 6.4). A lease would not do: it does not hold after a follower has restarted quickly.
    ///
    /// # Errors
    /// [`Refusal::NotLeader`], or no quorum answered by the deadline.
    pub async fn confirm_read_index(&self, deadline: Instant) -> Result<Revision, Refusal> {
        let no_quorum = || Refusal::Unavailable("no quorum confirmed the leader in time".to_owned());
        // We do not rely on openraft's lease for correctness. It only saves asking the voters when no majority
        // responds.
        let wait = deadline.saturating_duration_since(Instant::now());
        let lease = LinearizerOption::new(None, true).with_wait_timeout(wait);
        let read_log_id = timeout_at(deadline, self.raft.get_read_log_id(lease)).await.map_err(|_| no_quorum())?;
        match read_log_id {
            Ok((read_log_id, _)) => {
                let term = read_log_id.committed_leader_id().term;
                match self.leadership.confirm(term, deadline).await {
                    Ok(()) => self.once_committed(read_log_id.index(), term, deadline).await,
                    Err(Unconfirmed::Superseded) => Err(Refusal::NotLeader { leader: None }),
                    Err(Unconfirmed::NoQuorum) => Err(no_quorum()),
                }
            }
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                let leader = forward.leader_id.filter(|leader: &NodeId| *leader != *self.raft.node_id());
                Err(Refusal::NotLeader { leader })
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(quorum))) => {
                let voters = self.raft.metrics().borrow_watched().membership_config.voter_ids().count();
                let why = format!("only {} of {voters} replicas answer, which is no majority", quorum.got.len());
                Err(Refusal::Unavailable(why))
            }
            Err(error) => Err(Refusal::Unavailable(error.to_string())),
        }
    }

    /// Returns `revision` once it is committed.
    ///
    /// A new leader's read index is that of its first entry, which a successor with a shorter log may never reach.
    /// Servers stamp their commands with read indexes, and the rules refuse a command stamped with a future revision,
    /// even the retry of a placed order.
    async fn once_committed(&self, revision: Revision, term: u64, deadline: Instant) -> Result<Revision, Refusal> {
        let mut receiver = self.raft.metrics();
        loop {
            let (committed, current_term) = {
                let metrics = receiver.borrow_watched();
                (metrics.local_committed.map_or(0, |id| id.index), metrics.current_term)
            };
            if committed >= revision {
                return Ok(revision);
            }
            if current_term > term {
                return Err(Refusal::NotLeader { leader: None });
            }
            if !matches!(timeout_at(deadline, receiver.changed()).await, Ok(Ok(()))) {
                return Err(Refusal::Unavailable("the new leader has not committed an entry yet".to_owned()));
            }
        }
    }

    pub fn status(&self) -> Status {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let role = match metrics.state {
            _ if self.fault.get().is_some() => DIFFERS,
            ServerState::Leader => "leader",
            ServerState::Follower => "follower",
            ServerState::Candidate => "candidate",
            ServerState::Learner => "learner",
            ServerState::Shutdown => "shutdown",
        };
        let status = self.state.status(&self.name, *self.raft.node_id(), role, metrics.membership_config.membership());
        Status {
            leader: metrics.current_leader,
            term: metrics.current_term,
            last_log: metrics.last_log_index.unwrap_or(0).max(status.applied),
            committed: metrics.local_committed.map_or(0, |id| id.index).max(status.applied),
            snapshot: metrics.snapshot.map_or(0, |id| id.index),
            purged: metrics.purged.map_or(0, |id| id.index),
            ..status
        }
    }

    /// Like [`Reads::read_index`], but a follower asks the leader. A successful response also proves that the initial
    /// items are loaded.
    pub async fn read_index_from_leader(&self, deadline: Instant) -> Result<Revision, Refusal> {
        match self.read_index(deadline).await {
            Err(Refusal::NotLeader { .. }) => {}
            result => return result,
        }
        match self.peers.read_index_with(self.witness(), deadline).await {
            Ok(revision) => {
                self.set_loaded();
                Ok(revision)
            }
            Err(catalog_net::client::Error::Refused(refusal)) => Err(refusal),
            Err(catalog_net::client::Error::Unknown) => {
                Err(Refusal::Unavailable("no leader answered in time".to_owned()))
            }
        }
    }

    /// A revision at least as high as any that a client has seen before the call. `None` if no leader with a quorum
    /// responds in time.
    pub async fn log_end(&self) -> Option<Revision> {
        self.read_index_from_leader(Instant::now() + LOG_END_TIMEOUT).await.ok()
    }

    /// Waits until this replica has applied `revision`.
    ///
    /// # Errors
    /// Fails at the deadline, or at once if this replica's disk is stalled, since another replica will then be faster.
    pub async fn wait_for(&self, revision: Revision, deadline: Instant) -> Result<(), Refusal> {
        let mut progress = self.state.watch_buffer().progress();
        if *progress.borrow() < revision
            && let Some(stall) = self.state.db().syncs().stall()
        {
            return Err(Refusal::Unavailable(format!("{}: {stall}", self.name)));
        }
        let reached = timeout_at(deadline, progress.wait_for(|applied| *applied >= revision)).await;
        match reached {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err(Refusal::Unavailable("this replica is shutting down".to_owned())),
            Err(_) => {
                let applied = self.state.applied();
                Err(Refusal::Unavailable(format!("revision {revision} was not reached in time; applied is {applied}")))
            }
        }
    }

    fn read_state(&self, view: &ReadScope) -> Result<Parts, Refusal> {
        self.check_readable()?;
        Parts::read(&self.state, view, &self.name)
    }
}
