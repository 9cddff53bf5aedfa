//! The steps of a replica's start, in their order: it opens its data, starts Raft, and wires its parts together.

use std::{
    path::Path,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use anyhow::Context;
use cluster_layout::{CatalogNode, Layout, webhooks::Guard};
use futures::future::join_all;
use openraft::{Config, async_runtime::watch::WatchReceiver};
use server_kit::{
    examination::BuildInUse,
    security::{Security, refusal_log::RefusalLog, transport::catalog_client},
};
use tokio::{
    sync::Semaphore,
    time::{sleep, timeout},
};

use super::config::purge_batch;
use crate::{
    build_id::build_id,
    disk::{self, Db, Space},
    group::{
        archive_progress::ArchiveProgress, archive_source::ArchiveSource, backlog, backups::Backups,
        blocking::BlockList, clocks::now_ms, deliveries, disk_check, handover, held_stock, hold_clock,
        integrity::IntegrityMonitor, leadership::Leadership, members::Membership, preferred_leader,
        proposals::Proposals, reads::Reads, rest, retention, scrubber::Scrubber, snapshots::Snapshots,
        symptoms::Symptoms, test_clock::TestClock, upgrade::Upgrades,
    },
    log::LogStore,
    metrics_page::MetricsPage,
    network::{Elections, Failover, Identity, Network, Roles},
    raft::newest_level,
    restore,
    serve::{http::Api, peers::Peers},
    state::{Raft, SNAPSHOTS, State, StateMachine},
    threads,
};

/// The pause between two attempts to open the database on a full disk.
const FULL_DISK_PAUSE: Duration = Duration::from_millis(500);
/// How long startup waits for the other replicas' host names to be resolved.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);

/// Opens the database, the log and the state. Recovery needs to write, so on a full disk this waits for free space.
pub(super) async fn open(name: &str, data: &Path, tail: usize) -> anyhow::Result<(Db, LogStore, StateMachine)> {
    let mut is_logged = false;
    loop {
        match try_open(name, data, tail) {
            Err(error) if disk::is_full_disk_error(&error) => {
                if !is_logged {
                    tracing::error!("{}, {name} starts once there is space: {error:#}", Space::lack_of(data));
                    is_logged = true;
                }
                Space::release_reserve(data);
                sleep(FULL_DISK_PAUSE).await;
            }
            result => return result,
        }
    }
}

fn try_open(name: &str, data: &Path, tail: usize) -> anyhow::Result<(Db, LogStore, StateMachine)> {
    let db = Db::open(data)?;
    let log = LogStore::open(db.clone(), tail)?;
    let machine = StateMachine::open(db.clone())
        .with_context(|| format!("the state in {} cannot be read; replace {name} by a new id", data.display()))?;
    Ok((db, log, machine))
}

/// Starts to monitor the disk, records which program and build now use it, and returns this replica's identity.
pub(super) async fn record_start(
    layout: &Layout,
    node: &CatalogNode,
    security: &Security,
    log: &LogStore,
    state: &State,
) -> anyhow::Result<Arc<Identity>> {
    let db = state.db();
    let is_empty = state.applied() == 0 && log.last_index() == 0;
    let since_ms = disk::start::program_since(db, newest_level() as u8, now_ms(), is_empty)?;
    let identity = Identity::new(layout, node, db.incarnation(), since_ms, security.transport.clone());
    tracing::info!("{} at revision {}, incarnation {:032x}", node.name, state.applied(), identity.incarnation);
    db.space().watch()?;
    if !threads::IS_SIMULATED {
        db.guard_folder()?;
    }
    // Resolve the host names now, because the integrity check at startup times out sooner than a slow DNS lookup.
    let peers = layout.catalogs.iter().map(|node| catalog_net::resolve_ahead(&node.peer));
    drop(timeout(RESOLVE_TIMEOUT, join_all(peers)).await);
    let since_ms = if is_empty { 0 } else { now_ms() };
    let build = BuildInUse { build: build_id().to_owned(), since_index: log.last_index(), since_ms };
    disk::start::record_build(db, build)?;
    Ok(Arc::new(identity))
}

/// Checks that the other replicas accept this replica, starts Raft, and creates the parts that depend on Raft. Call
/// [`record_start`] first: the check writes to the disk, so the free space must have been measured.
pub(super) async fn start_raft(
    layout: &Layout,
    node: &CatalogNode,
    config: Arc<Config>,
    identity: Arc<Identity>,
    security: Arc<Security>,
    log: LogStore,
    machine: StateMachine,
) -> anyhow::Result<(Arc<Peers>, Network)> {
    let state = machine.state();
    let db = state.db();
    // A store without orders may still lack some of its initial items. The leader checks that in `seed::load_once`.
    let is_loaded = state.orders_placed() > 0;
    let integrity = Arc::new(IntegrityMonitor::new(identity.clone(), node, db.clone(), log.clone(), state.clone())?);
    integrity.check_before_start(&layout.catalogs).await?;

    let election_min = layout.raft.election_min;
    let elections = Elections { own: identity.clone(), db: db.clone(), log: log.clone(), election_min };
    let network = Network::new(elections.clone());
    let raft = Raft::new(node.id, config, network.clone(), log.clone(), machine).await?;

    let leadership = Leadership::new(raft.clone(), network.clone(), log.clone());
    let peers = catalog_client(layout, &node.name, &security.transport);
    let reads = Reads::new(&node.name, raft.clone(), leadership, state.clone(), peers, &integrity, is_loaded);
    let blocked = BlockList::of(&layout.blocked_requests);
    let proposals = Proposals::new(&node.name, raft.clone(), state.clone(), integrity.clocks().clone(), blocked);
    let failover = Failover::new(raft.clone(), elections, integrity.fault());
    let progress = layout.archive.as_ref().map(|_| Arc::<ArchiveProgress>::default());
    let queue = progress.as_ref().map(|progress| progress.archivers.clone()).unwrap_or_default();
    let snapshots = Snapshots::new(&node.name, raft.clone(), state.clone(), db.space().clone());
    let parts = Peers {
        symptoms: Symptoms::new(failover.clone(), reads.clone()),
        membership: Arc::new(Membership::new(identity.clone(), raft.clone(), network.clone(), node.client.clone())),
        backups: Backups::new(reads.clone(), snapshots.clone(), integrity.notes()),
        archive: ArchiveSource {
            reads: reads.clone(),
            log: log.clone(),
            proposals: proposals.clone(),
            progress,
            queue,
        },
        upgrades: Arc::new(Upgrades {
            identity: identity.clone(),
            raft: raft.clone(),
            state: state.clone(),
            proposals: proposals.clone(),
            programs: integrity.programs(),
            notes: integrity.notes(),
            is_held: layout.holds_upgrades,
        }),
        received: db.dir().join(SNAPSHOTS),
        refusals: RefusalLog::default(),
        log_requests: layout.log_requests,
        failover,
        identity,
        raft,
        log,
        snapshots,
        proposals,
        reads,
        integrity,
        security,
    };
    Ok((Arc::new(parts), network))
}

/// Creates the state behind the client port. A dev store's test clock holds `erasure_turn` while it advances.
pub(super) fn client_api(layout: &Layout, parts: &Peers, erasure_turn: &Arc<Semaphore>) -> Api {
    let test_clock = || Arc::new(TestClock::new(parts.reads.clone(), parts.proposals.clone(), erasure_turn.clone()));
    Api {
        test_clock: layout.is_dev_store.then(test_clock),
        reads: parts.reads.clone(),
        integrity: parts.integrity.clone(),
        snapshots: parts.snapshots.clone(),
        metrics: Arc::new(MetricsPage {
            identity: parts.identity.clone(),
            symptoms: parts.symptoms.clone(),
            archive: parts.archive.progress.clone(),
            raft: parts.raft.clone(),
            state: parts.reads.state().clone(),
            log: parts.log.clone(),
            integrity: parts.integrity.clone(),
            proposals: parts.proposals.clone(),
            security: parts.security.clone(),
        }),
        deadline: layout.deadline,
        draining: AtomicBool::new(false),
        blocked_requests: layout.blocked_requests.clone(),
        log_requests: layout.log_requests,
    }
}

/// Spawns the tasks that run for the replica's lifetime: failure detection, disk maintenance and the leader's work.
pub(super) fn spawn_background_tasks(
    layout: &Layout,
    parts: &Peers,
    network: Network,
    roles: Roles,
    erasure_turn: Arc<Semaphore>,
) {
    let Peers { raft, failover, log, reads, proposals, snapshots, .. } = parts;
    let state = reads.state();
    let db = state.db();
    tokio::spawn(exit_when_raft_ends(raft.clone(), roles.clone()));
    let is_named = layout.preferred_leaders.contains(&reads.id());
    let clocks = parts.integrity.clocks().clone();
    tokio::spawn(preferred_leader::run(is_named, failover.clone(), network.clone(), reads.clone(), clocks));
    tokio::spawn(failover.clone().run(roles));
    tokio::spawn(parts.symptoms.clone().run());
    let scrubber = Scrubber {
        raft: raft.clone(),
        state: state.clone(),
        log: log.clone(),
        snapshots: snapshots.clone(),
        archive: parts.archive.progress.clone(),
        staged_backups: restore::staged_paths(db.dir()),
    };
    tokio::spawn(scrubber.run());
    tokio::spawn(retention::run(raft.clone(), reads.clone(), proposals.clone(), erasure_turn));
    tokio::spawn(held_stock::run(reads.clone()));
    if let Some(archive) = parts.archive.progress.clone() {
        let kept = layout.raft.log_kept_entries;
        tokio::spawn(archive.run(raft.clone(), state.clone(), log.clone(), kept, purge_batch(kept)));
    }
    tokio::spawn(disk_check::run(db.clone(), log.clone()));
    tokio::spawn(rest::run(db.clone(), log.clone()));
    tokio::spawn(snapshots.clone().run(log.clone(), layout.clone()));
    tokio::spawn(handover::when_disk_is_unfit(raft.clone(), network, db.clone()));
    tokio::spawn(deliveries::run(raft.clone(), reads.clone(), proposals.clone(), Guard::of(layout)));
    let upgrades = parts.upgrades.clone();
    tokio::spawn(async move { upgrades.run().await });
    let raft = raft.clone();
    let state = state.clone();
    let proposals = proposals.clone();
    tokio::spawn(async move {
        tokio::join!(hold_clock::run(raft.clone(), &state, proposals.clone()), backlog::run(&raft, &state, &proposals))
    });
}

/// Ends the process if Raft stops unexpectedly: a replica that cannot store anything must not keep serving.
async fn exit_when_raft_ends(raft: Raft, mut roles: Roles) {
    while roles.changed().await.is_ok() {}
    // Raft publishes a regular stop before its task ends. If it has not, the task has panicked.
    let running = raft.metrics().borrow_watched().running_state.clone();
    match running {
        Err(openraft::error::Fatal::Stopped) => {}
        Err(error) => disk::fatal("Raft has ended", &error),
        Ok(()) => disk::fatal("Raft has ended", &"its task is gone"),
    }
}
