//! Checks this replica's disk and state against the other replicas. All replicas exchange a `ReplicaReport` once a
//! second and remember it on disk. The group refuses a replica that runs on an older copy of its folder or on another
//! replica's folder, and a replica whose state differs from the majority's stops serving.

mod answers;
mod connection;
mod reports;

use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    NodeId,
    encoding::{encode, encode_onto},
};
use cluster_layout::{CatalogNode, hint};
use futures::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::{
    sync::SetOnce,
    time::{sleep, timeout},
};

pub use self::connection::REPORT;
use self::{
    connection::ReportConnection,
    reports::{Divergence, KnownReplica, ReplicaReport, ReportAnswer},
};
use crate::{
    disk::{self, Db, Start, keys::META_KNOWN_REPLICAS},
    group::{clocks::Clocks, handover, notes::NoteBook, programs::Programs},
    log::LogStore,
    network::Identity,
    raft::Membership,
    state::{Raft, State},
};

/// The interval between two exchanges of integrity reports.
const PAUSE: Duration = Duration::from_secs(1);
/// The interval between reports until the other replicas have accepted this replica. Short, because it is not ready
/// before.
const PAUSE_AT_START: Duration = Duration::from_millis(100);
/// The timeout for another replica to answer a report.
const TIMEOUT: Duration = Duration::from_millis(500);
/// The timeout for a report at startup. Short, because replicas that are starting at the same time do not answer yet.
const TIMEOUT_AT_START: Duration = Duration::from_millis(250);
/// How long a report waits for a disk sync. After a timeout, the report names an earlier revision as synced.
const SYNC_TIMEOUT: Duration = Duration::from_millis(300);

/// Why a replica has stopped serving. Once set, the reason is permanent and survives restarts.
pub type Fault = SetOnce<String>;

/// Exchanges integrity reports with the other replicas, refuses those with a wrong disk, and stops this replica from
/// serving if its state has diverged.
#[derive(Debug)]
pub struct IntegrityMonitor {
    identity: Arc<Identity>,
    address: String,
    db: Db,
    log: LogStore,
    state: Arc<State>,
    start: Start,
    reports_sent: AtomicU64,
    known: Mutex<BTreeMap<NodeId, KnownReplica>>,
    synced: tokio::sync::Mutex<u64>,
    /// For each replica, the number of consecutive failures to reach it at the address in the group's membership.
    misses: Mutex<BTreeMap<NodeId, u32>>,
    is_accepted: AtomicBool,
    fault: Arc<Fault>,
    divergence: Mutex<Option<Divergence>>,
    /// The operators' notes (upgrade hold, last backup), which are sent with each report.
    notes: Arc<NoteBook>,
    programs: Arc<Programs>,
    clocks: Arc<Clocks>,
    /// Held while probing whether a reporting replica is a clone, so that two replicas do not probe each other
    /// endlessly.
    clone_check: tokio::sync::Mutex<()>,
}

/// The group refuses this replica.
#[derive(Debug, thiserror::Error)]
#[error("{by} refuses this replica: {reason}")]
pub struct RefusedByGroup {
    by: String,
    reason: String,
}

impl IntegrityMonitor {
    /// Creates the monitor for this replica, whose layout entry is `node`, and records a new start of its data folder.
    pub fn new(
        identity: Arc<Identity>,
        node: &CatalogNode,
        db: Db,
        log: LogStore,
        state: Arc<State>,
    ) -> io::Result<Self> {
        let start = disk::start::begin(&db)?;
        let notes = Arc::new(NoteBook::open(db.clone())?);
        let known = disk::start::read(&db, META_KNOWN_REPLICAS)?.unwrap_or_default();
        let fault = Arc::new(Fault::new());
        if let Some(why) = disk::start::read_fault(&db)? {
            tracing::error!("{why}");
            let _first = fault.set(why);
        }
        Ok(Self {
            identity,
            address: node.peer.clone(),
            db,
            log,
            state,
            start,
            reports_sent: AtomicU64::new(0),
            known: Mutex::new(known),
            synced: tokio::sync::Mutex::default(),
            misses: Mutex::default(),
            is_accepted: AtomicBool::new(false),
            fault,
            divergence: Mutex::default(),
            notes,
            programs: Arc::default(),
            clocks: Arc::default(),
            clone_check: tokio::sync::Mutex::default(),
        })
    }

    /// Why this replica has stopped serving, if it has.
    pub fn fault(&self) -> Arc<Fault> {
        self.fault.clone()
    }

    /// The operators' notes: whether an upgrade is on hold, and the last backup.
    pub fn notes(&self) -> Arc<NoteBook> {
        self.notes.clone()
    }

    /// The program versions that the other replicas run.
    pub fn programs(&self) -> Arc<Programs> {
        self.programs.clone()
    }

    /// The comparison of this replica's clock with the other replicas' clocks.
    pub fn clocks(&self) -> &Arc<Clocks> {
        &self.clocks
    }

    /// Whether, since startup, there has been a round of reports in which all responding replicas accepted this
    /// replica.
    pub fn is_accepted(&self) -> bool {
        self.is_accepted.load(Ordering::Relaxed)
    }

    /// The number of replicas whose state differs from the majority's or, if there is no majority, from each other's.
    pub fn diverging_replicas(&self) -> usize {
        let compared = lock(&self.divergence).as_ref().map_or(0, |divergence| divergence.replicas.len());
        compared.max(usize::from(self.fault.initialized()))
    }

    /// Sends a report to the other replicas of the layout before this replica starts Raft, so that a replica with an
    /// outdated copy of its folder never votes.
    pub async fn check_before_start(&self, nodes: &[CatalogNode]) -> Result<(), RefusedByGroup> {
        let report = self.with_notes(&self.report().await);
        let others = nodes.iter().filter(|node| node.id != self.identity.id);
        let mut connections: Vec<_> =
            others.map(|node| ReportConnection::new(node.id, &node.name, &node.peer)).collect();
        let answers = connections
            .iter_mut()
            .map(|connection| connection.first_exchange(&self.identity, &report, TIMEOUT_AT_START));
        join_all(answers).await.into_iter().flatten().try_for_each(|(by, answer)| self.accept(by, answer).map(drop))
    }

    /// Exchanges reports with all members until a member refuses this replica.
    pub async fn run(&self, raft: &Raft) -> RefusedByGroup {
        let mut connections: BTreeMap<NodeId, ReportConnection> = BTreeMap::new();
        loop {
            let membership = raft.metrics().borrow_watched().membership_config.membership().clone();
            connections.retain(|id, connection| {
                membership.get_node(id).is_some_and(|peer| peer.address == connection.address)
            });
            for (id, peer) in membership.nodes().filter(|(id, _)| **id != self.identity.id) {
                connections.entry(*id).or_insert_with(|| ReportConnection::new(*id, &peer.name, &peer.address));
            }
            let report = self.report().await;
            let sent = self.with_notes(&report);
            let answers =
                connections.values_mut().map(|connection| connection.exchange(&self.identity, &sent, TIMEOUT));
            let mut hashes = BTreeMap::from([(self.identity.id, report.hashes.clone())]);
            let mut is_undecided = false;
            for (by, answer) in join_all(answers).await.into_iter().flatten() {
                is_undecided |= answer.is_undecided;
                match self.accept(by, answer) {
                    Ok(report) => _ = hashes.insert(report.id, report.hashes),
                    Err(refused) => return refused,
                }
            }
            let is_alone = membership.nodes().map(|(id, _)| *id).eq([self.identity.id]);
            if !is_undecided && (hashes.len() > 1 || is_alone) {
                self.is_accepted.store(true, Ordering::Relaxed);
            }
            let voters: Vec<NodeId> = membership.voter_ids().collect();
            hashes.retain(|id, _| voters.contains(id));
            let clocks: Vec<_> =
                hashes.keys().filter_map(|id| connections.get(id)).map(|connection| connection.clock).collect();
            self.clocks.compare(&clocks, voters.len());
            self.compare_states(&membership, voters.len(), &hashes);
            if let Some(mismatch) = self.state.snapshot_failures().mismatch() {
                self.stop_serving(&format!("is damaged: {mismatch}"));
            }
            if self.fault.get().is_some() {
                // A faulty replica refuses every request, so it must not lead.
                handover::to_most_advanced(raft).await;
            }
            sleep(if self.is_accepted() { PAUSE } else { PAUSE_AT_START }).await;
        }
    }

    fn accept(&self, by: String, answer: ReportAnswer) -> Result<ReplicaReport, RefusedByGroup> {
        if let Some(reason) = answer.refusal {
            return Err(RefusedByGroup { by, reason });
        }
        self.remember(&answer.report);
        Ok(answer.report)
    }

    fn remember(&self, report: &ReplicaReport) {
        let mut known = lock(&self.known);
        let before = known.get(&report.id).copied();
        reports::remember(&mut known, report);
        if known.get(&report.id) != before.as_ref() {
            // A skipped or lost write leaves older information, which is still correct.
            disk::start::write_if_room(&self.db, META_KNOWN_REPLICAS, &*known);
        }
    }

    /// Permanently stops this replica from serving. `finding` completes a sentence that begins "the state of
    /// catalog-1".
    fn stop_serving(&self, finding: &str) {
        if self.fault.initialized() {
            return;
        }
        let own = &self.identity.name;
        let why = format!(
            "the state of {own} {finding}, so it no longer serves: \
             stop it and replace it by a replica with a new id: {}",
            hint::stop_and_replace(own)
        );
        tracing::error!("{why}");
        disk::start::write_fault(&self.db, &why);
        let _first = self.fault.set(why);
    }

    /// Compares the replicas' state hashes and logs differences. If this replica is in the minority, it stops serving.
    fn compare_states(&self, membership: &Membership, voters: usize, hashes: &BTreeMap<NodeId, Vec<(u64, u128)>>) {
        let found = reports::find_divergence(voters, hashes);
        let mut last_found = lock(&self.divergence);
        if *last_found == found {
            return;
        }
        if let Some(Divergence { revision, replicas, is_decided }) = &found {
            let names = replicas.iter().map(|id| name_of(membership, *id)).collect::<Vec<_>>().join(" and ");
            if *is_decided && replicas.contains(&self.identity.id) {
                self.stop_serving(&format!("differs from that of the other replicas at revision {revision}"));
            } else if *is_decided {
                tracing::error!("the state of {names} differs from the majority's at revision {revision}: replace it");
            } else {
                tracing::error!(
                    "{names} have different states at revision {revision}, and no majority shows which one is right: start the other replicas"
                );
            }
        }
        *last_found = found;
    }

    async fn report(&self) -> ReplicaReport {
        let mut synced = self.synced.lock().await;
        let (applied, hash) = self.state.hash();
        let can_sync = !self.db.space().is_low() && self.db.syncs().recent() < SYNC_TIMEOUT;
        // Everything applied has been written already, so a sync of the log makes the applied state durable.
        if applied > *synced && can_sync && timeout(SYNC_TIMEOUT, self.log.synced()).await.is_ok() {
            *synced = applied;
        }
        let mut hashes = self.state.hash_samples().all();
        if hashes.last().is_none_or(|(revision, _)| *revision < applied) {
            hashes.push((applied, hash));
        }
        ReplicaReport {
            id: self.identity.id,
            incarnation: self.identity.incarnation,
            address: self.address.clone(),
            start: self.start,
            sequence: self.reports_sent.fetch_add(1, Ordering::Relaxed),
            last_log: self.log.last_index().max(applied),
            synced: *synced,
            term: self.log.term_voted(),
            hashes,
        }
    }

    /// Encodes a report followed by the operators' notes and the names of this replica's old clients. Later versions
    /// may append more.
    fn with_notes(&self, report: &ReplicaReport) -> Vec<u8> {
        let mut bytes = encode(report);
        encode_onto(&mut bytes, &self.notes.get());
        encode_onto(&mut bytes, &self.programs.old_clients.names());
        bytes
    }
}

fn name_of(membership: &Membership, id: NodeId) -> String {
    membership.get_node(&id).map_or_else(|| format!("replica {id}"), |peer| peer.name.clone())
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    disk::lock_beside_writes(mutex).unwrap_or_else(PoisonError::into_inner)
}
