//! Starts one replica, wires its parts together, and shuts it down.

use std::{
    path::Path,
    sync::{
        Arc, OnceLock,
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
    state::{Raft, SNAPSHOTS, StateMachine},
    threads,
};

/// Log entries that are purged together. Each purge leaves a tombstone in RocksDB that reads must skip.
const PURGE_BATCH: u64 = 4096;
/// The most entries in one message to a follower. The log store bounds their bytes.
const MAX_ENTRIES_PER_MESSAGE: u64 = 1024;
/// Between two attempts to open the database on a full disk.
const FULL_DISK_PAUSE: Duration = Duration::from_millis(500);
/// How long a start waits for the addresses of the other replicas.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a shutdown looks whether the last sync has returned.
const SYNC_POLL: Duration = Duration::from_millis(5);
/// How long requests in progress may take at a shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(6);
/// How long Raft's tasks may take after that. Everything they have confirmed is on disk, so they may also be killed.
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

    let tail = usize::try_from(layout.raft.log_cache_bytes).context("log_cache_bytes is too large")?;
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
    // A dev store cannot start again, and a simulation has all replicas in one process. Both end with the error.
    if !layout.is_dev_store && !threads::IS_SIMULATED {
        machine.on_failed_entry = Some(halt::note_and_restart);
    }
    // In a task of its own, because this one may be inside a write that waits for space.
    let terminated = tokio::spawn({
        let space = db.space().clone();
        async move {
            signal.await;
            halt::stop_restarting();
            space.stop_waiting();
        }
    });
    let is_empty = machine.state().applied() == 0 && log.last_index() == 0;
    let identity = Arc::new(Identity {
        cluster: layout.cluster.clone(),
        name: node.name.clone(),
        id: node.id,
        incarnation: db.incarnation(),
        since_ms: disk::start::program_since(&db, newest_level() as u8, now_ms(), is_empty)?,
        group: OnceLock::new(),
        transport: security.transport.clone(),
        links: Default::default(),
        transfers: Default::default(),
    });
    let space = db.space().clone();
    let metrics = db.metrics().clone();
    let state = machine.state();
    // A store without orders may still lack some of its first items. The leader finds out in `seed::load_once`.
    let is_loaded = state.orders_placed() > 0;
    tracing::info!("{} at revision {}, incarnation {:032x}", node.name, state.applied(), identity.incarnation);

    let elections =
        Elections { own: identity.clone(), db: db.clone(), log: log.clone(), election_min: layout.raft.election_min };
    let network = Network::new(elections.clone());
    space.watch()?;
    if !threads::IS_SIMULATED {
        db.guard_folder()?;
    }
    // The check before the start gives each replica less time than a slow name service takes.
    let peers = layout.catalogs.iter().map(|node| catalog_net::resolve_ahead(&node.peer));
    drop(timeout(RESOLVE_TIMEOUT, join_all(peers)).await);
    let since_ms = if is_empty { 0 } else { now_ms() };
    disk::start::record_build(
        &db,
        BuildInUse { build: build_id().to_owned(), since_index: log.last_index(), since_ms },
    )?;
    // Before Raft starts, and after the first look at the free space, on which the writes of this check depend.
    let integrity = Arc::new(IntegrityMonitor::new(identity.clone(), &node, db.clone(), log.clone(), state.clone())?);
    integrity.check_before_start(&layout.catalogs).await?;
    let raft = Raft::new(node.id, config, network.clone(), log.clone(), machine).await?;
    let leadership = Leadership::new(raft.clone(), network.clone(), log.clone());
    let peers = catalog_client(&layout, &node.name, &security.transport);
    let reads = Reads::new(&node.name, raft.clone(), leadership, state.clone(), peers, &integrity, is_loaded);
    let blocked = BlockList::of(&layout.blocked_requests);
    let clocks = integrity.clocks().clone();
    let proposals = Proposals::new(&node.name, raft.clone(), state.clone(), space.clone(), metrics, clocks, blocked);
    let failover = Failover::new(raft.clone(), elections, integrity.fault());
    let symptoms = Symptoms::new(failover.clone(), reads.clone());
    let archive = layout.archive.as_ref().map(|_| Arc::<ArchiveProgress>::default());
    let metrics = MetricsPage {
        identity: identity.clone(),
        symptoms: symptoms.clone(),
        archive: archive.clone(),
        raft: raft.clone(),
        state,
        log: log.clone(),
        integrity: integrity.clone(),
        proposals: proposals.clone(),
        security: security.clone(),
    };
    let snapshots = Snapshots::new(&node.name, raft.clone(), reads.state().clone(), space.clone());
    let membership = Arc::new(Membership::new(identity.clone(), raft.clone(), network.clone(), node.client.clone()));
    let backups = Backups::new(reads.clone(), snapshots.clone(), integrity.notes());
    let upgrades = Arc::new(Upgrades {
        identity: identity.clone(),
        raft: raft.clone(),
        state: reads.state().clone(),
        proposals: proposals.clone(),
        programs: integrity.programs(),
        notes: integrity.notes(),
        is_held: layout.holds_upgrades,
    });
    let scrubber = Scrubber {
        raft: raft.clone(),
        state: reads.state().clone(),
        log: log.clone(),
        snapshots: snapshots.clone(),
        archive: archive.clone(),
        staged_backups: restore::staged_paths(&data),
    };
    let roles = watch_roles(&raft);
    start_pulses(identity.clone(), &raft, roles.clone())?;
    let peers = Arc::new(Peers {
        failover: failover.clone(),
        symptoms: symptoms.clone(),
        identity: identity.clone(),
        raft: raft.clone(),
        log: log.clone(),
        snapshots: snapshots.clone(),
        received: data.join(SNAPSHOTS),
        proposals: proposals.clone(),
        reads: reads.clone(),
        membership: membership.clone(),
        integrity: integrity.clone(),
        backups,
        archive: ArchiveSource {
            reads: reads.clone(),
            log: log.clone(),
            progress: archive.clone(),
            queue: archive.as_ref().map(|archive| archive.archivers.clone()).unwrap_or_default(),
        },
        upgrades: upgrades.clone(),
        refusals: RefusalLog::default(),
        log_requests: layout.log_requests,
        security: security.clone(),
    });
    let erasure_turn = Arc::new(Semaphore::new(1));
    let test_clock = || Arc::new(TestClock::new(reads.clone(), proposals.clone(), erasure_turn.clone()));
    let api = Arc::new(Api {
        test_clock: layout.is_dev_store.then(test_clock),
        reads: reads.clone(),
        integrity: integrity.clone(),
        snapshots: snapshots.clone(),
        metrics: Arc::new(metrics),
        deadline: layout.deadline,
        draining: AtomicBool::new(false),
        blocked_requests: layout.blocked_requests.clone(),
        log_requests: layout.log_requests,
    });

    let (shutdown, is_shut_down) = watch::channel(());
    let serving_peers = tokio::spawn(peers::serve(peers, peer_listener));
    security.record_removed_tokens(reads.peers());
    let gate = Gate::new(&layout, security.clone(), None);
    let serving_clients = tokio::spawn(http::serve(api.clone(), client_listener, gate, async move {
        let mut is_shut_down = is_shut_down;
        let _ = is_shut_down.changed().await;
    }));
    tokio::spawn(exit_when_raft_ends(raft.clone(), roles.clone()));
    let is_named = layout.preferred_leaders.contains(&node.id);
    let clocks = integrity.clocks().clone();
    tokio::spawn(preferred_leader::run(is_named, failover.clone(), network.clone(), reads.clone(), clocks));
    tokio::spawn(failover.run(roles));
    tokio::spawn(symptoms.run());
    tokio::spawn(scrubber.run());
    tokio::spawn(retention::run(raft.clone(), reads.clone(), proposals.clone(), erasure_turn));
    tokio::spawn(held_stock::run(reads.clone()));
    if let Some(archive) = archive {
        let kept = layout.raft.log_kept_entries;
        tokio::spawn(archive.run(raft.clone(), reads.state().clone(), log.clone(), kept, purge_batch(kept)));
    }
    tokio::spawn(disk_check::run(db.clone(), log.clone()));
    tokio::spawn(rest::run(db.clone(), log.clone()));
    tokio::spawn(snapshots.run(log, layout.clone()));
    tokio::spawn(handover::when_disk_is_unfit(raft.clone(), network, db.clone()));
    tokio::spawn(deliveries::run(raft.clone(), reads.clone(), proposals.clone(), Guard::of(&layout)));
    tokio::spawn(async move { upgrades.run().await });
    tokio::spawn({
        let raft = raft.clone();
        let state = reads.state().clone();
        let proposals = proposals.clone();
        async move {
            tokio::join!(
                hold_clock::run(raft.clone(), &state, proposals.clone()),
                backlog::run(&raft, &state, &proposals)
            )
        }
    });

    tokio::select! {
        result = async {
            founding::join_or_found(&raft, &identity, &layout, seed::check(&layout)).await?;
            new_store::revoke(&data)?;
            tokio::select! {
                loading = seed::load_once(&raft, &reads, &proposals, &layout) => loading,
                removed = membership.until_removed(reads.peers()) => Err(removed?.into()),
            }
        } => result?,
        refused = integrity.run(&raft) => return Err(refused.into()),
        _ = terminated => {}
    }

    api.draining.store(true, Ordering::Relaxed);
    handover::to_most_advanced(&raft).await;
    let _ = shutdown.send(());
    if timeout(DRAIN_TIMEOUT, async { tokio::join!(proposals.close(), serving_clients) }).await.is_err() {
        tracing::warn!("requests were still in progress after {DRAIN_TIMEOUT:?}");
    }
    serving_peers.abort();
    security.audit.finish();
    let shut_down = async {
        let shut_down = raft.shutdown().await;
        // Closing the database would wait for a hung sync without end.
        while db.syncs().oldest().is_some() {
            sleep(SYNC_POLL).await;
        }
        shut_down
    };
    match timeout(SHUTDOWN_TIMEOUT, shut_down).await {
        Ok(shut_down) => shut_down.context("Raft did not shut down")?,
        // A write waits as long as the disk hangs. The shutdown does not.
        Err(_) => disk::fatal("Raft still waits for the disk", &format!("after {SHUTDOWN_TIMEOUT:?}")),
    }
    tracing::info!("{} is down", node.name);
    Ok(())
}

/// Whether another start would only repeat this error of [`run`].
pub fn is_permanent(error: &anyhow::Error) -> bool {
    use disk::OpenError::{Damaged, Format, NotWritable};
    error.is::<founding::DiskLost>()
        || error.is::<founding::IdUsed>()
        || error.is::<founding::NewStoreForbidden>()
        || error.is::<Removed>()
        || error.is::<RefusedByGroup>()
        || matches!(error.downcast_ref(), Some(Damaged { .. } | Format { .. } | NotWritable { .. }))
}

/// Opens the database, the log and the state. Recovery writes, so on a full disk this waits for space.
async fn open(name: &str, data: &Path, tail: usize) -> anyhow::Result<(Db, LogStore, StateMachine)> {
    let mut is_logged = false;
    loop {
        match try_open(name, data, tail) {
            Err(error) if disk::is_full_disk_error(&error) => {
                if !is_logged {
                    tracing::error!("the disk is full, {name} starts once there is space: {error:#}");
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
        // A restarted leader would stand for election at once, without a pre-vote, and could depose its successor.
        enable_leader_restore: Some(false),
        // `network::Failover` elects a successor before the old leader's lease has ended.
        enable_local_lease_read: Some(false),
        // `group::snapshots` decides, because openraft does not know how many bytes were appended.
        snapshot_policy: SnapshotPolicy::Never,
        // With an archive this is only the bound: `ArchiveProgress` purges.
        max_in_snapshot_log_to_keep: raft.log_kept_entries.max(layout.archive.as_ref().map_or(0, |_| MAX_KEPT_ENTRIES)),
        purge_batch_size: purge_batch(raft.log_kept_entries),
        max_payload_entries: MAX_ENTRIES_PER_MESSAGE,
        // How soon a replica that is up again is noticed. openraft would double a single delay up to a second; it leaves three
        // equal ones as they are.
        backoff: Some("100ms 100ms 100ms".to_owned()),
        ..Config::default()
    };
    config.validate().context("the layout's Raft timeouts are inconsistent")
}

/// Ends the process when Raft ends: a replica that cannot store anything must not continue to answer.
async fn exit_when_raft_ends(raft: Raft, mut roles: Roles) {
    while roles.changed().await.is_ok() {}
    // A regular end is published before the task ends. Without that, the task has panicked.
    let running = raft.metrics().borrow_watched().running_state.clone();
    match running {
        Err(openraft::error::Fatal::Stopped) => {}
        Err(error) => disk::fatal("Raft has ended", &error),
        Ok(()) => disk::fatal("Raft has ended", &"its task is gone"),
    }
}
