//! Starts one replica, wires its parts together, and shuts it down.

use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::Context;
use cluster_config::{CatalogNode, Layout, webhooks::Guard};
use futures::future::join_all;
use openraft::{Config, SnapshotPolicy, async_runtime::watch::WatchReceiver};
use server_kit::{
    examination::BuildInUse,
    http::Gate,
    security::{Security, refusal_log::RefusalLog, transport::catalog_client},
    server,
};
use tokio::{
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};

use crate::{
    build_id::build_id,
    disk::{self, Db, Space},
    group::{
        archive_progress::{ArchiveProgress, MAX_KEPT_ENTRIES},
        archive_source::ArchiveSource,
        backlog,
        backups::Backups,
        blocking::BlockList,
        clocks::now_ms,
        deliveries, disk_check, founding, handover, held_stock, hold_clock,
        integrity::{IntegrityMonitor, RefusedByGroup},
        leadership::Leadership,
        members::{Membership, Removed},
        preferred_leader,
        proposals::Proposals,
        reads::Reads,
        rest, retention,
        scrubber::Scrubber,
        snapshots::Snapshots,
        symptoms::Symptoms,
        test_clock::TestClock,
        upgrade::Upgrades,
    },
    halt::{self, Halted},
    log::{LogStore, mark},
    metrics_page::MetricsPage,
    network::{Elections, Failover, Identity, Network, Roles, start_pulses, watch_roles},
    new_store,
    raft::newest_level,
    restore, seed,
    serve::{
        http::{self, Api},
        peers::{self, Peers},
    },
    state::{Raft, SNAPSHOTS, State, StateMachine},
    threads,
};

/// The number of log entries that are purged at once. Each purge leaves a tombstone in RocksDB that reads must skip.
const PURGE_BATCH: u64 = 4096;
/// The maximum number of entries in one message to a follower. The log store limits their size in bytes.
const MAX_ENTRIES_PER_MESSAGE: u64 = 1024;
/// The pause between two attempts to open the database on a full disk.
const FULL_DISK_PAUSE: Duration = Duration::from_millis(500);
/// How long startup waits for the other replicas' host names to be resolved.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a shutdown checks whether the last disk sync has returned.
const SYNC_POLL: Duration = Duration::from_millis(5);
/// How long a shutdown waits for requests in progress.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(6);
/// How long a shutdown waits for Raft's tasks. Everything they have acknowledged is on disk, so it is safe to kill
/// them.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(4);

/// Runs replica `node` of `layout` with its data below `run_dir` until a signal ends it.
pub async fn run(layout: Layout, node: CatalogNode, run_dir: &Path) -> anyhow::Result<()> {
    let data = run_dir.join(&node.name);
    disk::check_writable(&data, &[disk::DATABASE_FOLDER, disk::LOCK, mark::FILE, SNAPSHOTS])?;
    let security = Security::start(&layout, &node.name, run_dir)?;
    let peer_listener = server::bind(&layout, &node.listen_peer).await?;
    let client_listener = server::bind(&layout, &node.listen_client).await?;
    let mut signal = Box::pin(server::terminated());
    server::notify_listening(&layout, &node.name);
    let config = Arc::new(config(&layout)?);

    let tail =
        usize::try_from(layout.raft.log_cache_bytes).context("log_cache_bytes is too large: lower it in the layout")?;
    let (db, log, mut machine) = tokio::select! {
        opened = async {
            if let Some(line) = restore::begin(&layout, &node, &security.transport, &data).await? {
                security.audit.act(line);
            }
            open(&node.name, &data, tail).await
        } => opened?,
        () = &mut signal => return Ok(()),
    };
    if let Some(note) = halt::note::read(&data) {
        if note.is_final() && machine.state().applied() < note.entry.index {
            let halted = Halted::new(note.entry, &node, &machine.state(), &log, security)?;
            drop((db, log, machine));
            return halt::serve(halted, &layout, client_listener, peer_listener, signal).await;
        }
        tokio::spawn(halt::note::remove_when_applied(data.clone(), note.entry.index, machine.state()));
    }
    // A dev store cannot restart, and a simulation runs all replicas in one process. So both just end with the error.
    if !layout.is_dev_store && !threads::IS_SIMULATED {
        machine.on_failed_entry = Some(halt::note_and_restart);
    }
    // Wait for the signal in a separate task, because this task may be blocked in a write that waits for disk space.
    let terminated = tokio::spawn({
        let space = db.space().clone();
        async move {
            signal.await;
            halt::stop_restarting();
            space.stop_waiting();
        }
    });

    let identity = record_start(&layout, &node, &security, &log, &machine.state()).await?;
    let (parts, network) = start_raft(&layout, &node, config, identity, security, log, machine).await?;
    let Peers { identity, raft, reads, proposals, membership, integrity, security, .. } = &*parts;
    let roles = watch_roles(raft);
    start_pulses(identity.clone(), raft, roles.clone())?;
    let erasure_turn = Arc::new(Semaphore::new(1));
    let api = Arc::new(client_api(&layout, &parts, &erasure_turn));

    let (shutdown, mut is_shut_down) = watch::channel(());
    let serving_peers = tokio::spawn(peers::serve(parts.clone(), peer_listener));
    security.record_removed_tokens(reads.peers());
    let gate = Gate::new(&layout, security.clone(), None);
    let serving_clients = tokio::spawn(http::serve(api.clone(), client_listener, gate, async move {
        let _ = is_shut_down.changed().await;
    }));
    spawn_background_tasks(&layout, &parts, network, roles, erasure_turn);

    tokio::select! {
        result = async {
            founding::join_or_found(raft, identity, &layout, seed::check(&layout)).await?;
            new_store::revoke(&data)?;
            tokio::select! {
                loading = seed::load_once(raft, reads, proposals, &layout) => loading,
                removed = membership.until_removed(reads.peers()) => Err(removed?.into()),
            }
        } => result?,
        refused = integrity.run(raft) => return Err(refused.into()),
        _ = terminated => {}
    }

    api.draining.store(true, Ordering::Relaxed);
    handover::to_most_advanced(raft).await;
    let _ = shutdown.send(());
    if timeout(DRAIN_TIMEOUT, async { tokio::join!(proposals.close(), serving_clients) }).await.is_err() {
        tracing::warn!("requests were still in progress after {DRAIN_TIMEOUT:?}");
    }
    serving_peers.abort();
    security.audit.finish();
    stop_raft(raft, &db).await?;
    tracing::info!("{} is down", node.name);
    Ok(())
}

/// Starts to monitor the disk, records which program and build now use it, and returns this replica's identity.
async fn record_start(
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
async fn start_raft(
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
        archive: ArchiveSource { reads: reads.clone(), log: log.clone(), progress, queue },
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
fn client_api(layout: &Layout, parts: &Peers, erasure_turn: &Arc<Semaphore>) -> Api {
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
fn spawn_background_tasks(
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

/// Shuts Raft down and waits for the last disk sync. Aborts the process if that takes longer than [`SHUTDOWN_TIMEOUT`].
async fn stop_raft(raft: &Raft, db: &Db) -> anyhow::Result<()> {
    let shut_down = async {
        let shut_down = raft.shutdown().await;
        // Wait here, under the timeout, because closing the database would wait forever for a hung sync.
        while db.syncs().oldest().is_some() {
            sleep(SYNC_POLL).await;
        }
        shut_down
    };
    match timeout(SHUTDOWN_TIMEOUT, shut_down).await {
        Ok(shut_down) => shut_down.context("Raft did not shut down"),
        // A write blocks for as long as the disk hangs, but the shutdown must not.
        Err(_) => disk::fatal("Raft still waits for the disk", &format!("after {SHUTDOWN_TIMEOUT:?}")),
    }
}

/// Whether a restart would only repeat this error from [`run`].
pub fn is_permanent(error: &anyhow::Error) -> bool {
    use disk::OpenError::{Damaged, Format, NotWritable};
    error.is::<founding::DiskLost>()
        || error.is::<founding::IdUsed>()
        || error.is::<founding::NewStoreForbidden>()
        || error.is::<Removed>()
        || error.is::<RefusedByGroup>()
        || matches!(error.downcast_ref(), Some(Damaged { .. } | Format { .. } | NotWritable { .. }))
}

/// Opens the database, the log and the state. Recovery needs to write, so on a full disk this waits for free space.
async fn open(name: &str, data: &Path, tail: usize) -> anyhow::Result<(Db, LogStore, StateMachine)> {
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

fn purge_batch(kept_entries: u64) -> u64 {
    PURGE_BATCH.min(kept_entries / 4).max(1)
}

fn config(layout: &Layout) -> anyhow::Result<Config> {
    let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let raft = &layout.raft;
    let config = Config {
        cluster_name: layout.cluster.clone(),
        heartbeat_interval: ms(raft.heartbeat),
        election_timeout_min: ms(raft.election_min),
        election_timeout_max: ms(raft.election_max),
        enable_pre_vote: Some(true),
        // With this option, a restarted leader would start an election at once, without a pre-vote, and could depose
        // its successor.
        enable_leader_restore: Some(false),
        // Leases are unsafe here: `network::Failover` elects a successor before the old leader's lease has expired.
        enable_local_lease_read: Some(false),
        // `group::snapshots` decides when to take a snapshot, because openraft does not know how many bytes were
        // appended.
        snapshot_policy: SnapshotPolicy::Never,
        // With an archive this is only an upper limit, and `ArchiveProgress` purges the log earlier.
        max_in_snapshot_log_to_keep: raft.log_kept_entries.max(layout.archive.as_ref().map_or(0, |_| MAX_KEPT_ENTRIES)),
        purge_batch_size: purge_batch(raft.log_kept_entries),
        max_payload_entries: MAX_ENTRIES_PER_MESSAGE,
        // The retry interval, which determines how soon a restarted replica is noticed. openraft would double a single
        // delay up to a second, but leaves three equal delays unchanged.
        backoff: Some("100ms 100ms 100ms".to_owned()),
        ..Config::default()
    };
    config.validate().context("the layout's Raft timeouts are inconsistent")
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
