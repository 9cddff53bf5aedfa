//! Runs one replica: starts it, serves until a signal or a refusal ends it, and shuts it down.

mod config;
mod startup;

use std::{
    path::Path,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use anyhow::Context;
use cluster_layout::{CatalogNode, Layout};
use server_kit::{http::Gate, security::Security, server};
use tokio::{
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};

use self::{
    config::config,
    startup::{client_api, open, record_start, spawn_background_tasks, start_raft},
};
use crate::{
    disk::{self, Db},
    group::{founding, handover, integrity::RefusedByGroup, members::Removed},
    halt::{self, Halted},
    log::mark,
    network::{start_pulses, watch_roles},
    new_store::Permission,
    restore, seed,
    serve::{
        http,
        peers::{self, Peers},
    },
    state::{Raft, SNAPSHOTS},
    threads,
};

/// How often a shutdown checks whether the last disk sync has returned.
const SYNC_POLL: Duration = Duration::from_millis(5);
/// How long a shutdown waits for requests in progress.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(6);
/// How long a shutdown waits for Raft's tasks. Everything they have acknowledged is on disk, so it is safe to kill
/// them.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(4);

/// Runs replica `node` of `layout` with its data below `run_dir` until a signal ends it.
pub async fn run(layout: Layout, node: CatalogNode, run_dir: &Path, permission: Permission) -> anyhow::Result<()> {
    let data = run_dir.join(&node.name);
    let may_found = permission.is_given(&layout, &data);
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
    machine.keeps_way_back = true;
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
            founding::join_or_found(raft, identity, &layout, may_found, seed::check(&layout)).await?;
            permission.use_up(&data)?;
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
