//! Serves the ports of a halted replica: passes the liveness probe, serves the status and metrics, and refuses
//! everything else.

use std::{
    io,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use anyhow::Context;
use axum::{
    Json, Router,
    extract::State,
    http::{StatusCode, header},
    middleware::map_response,
    response::{IntoResponse, Response},
    routing::get,
};
use catalog_model::protocol::Status;
use catalog_net::{
    Port, TcpListener, TcpStream,
    client::CatalogClient,
    frame::{self, HELLO_TIMEOUT, Purpose, Welcome},
};
use cluster_layout::{CatalogNode, Layout};
use futures::future::join_all;
use http_api::{
    peer_refusals::HALTED_AT,
    refusals::UNAVAILABLE,
    response::{RETRY_SECONDS, Refused, Surface},
    symptoms::{HALTED, Unready},
};
use hyper_util::service::TowerToHyperService;
use serde_json::json;
use server_kit::{
    failed_entry::FailedEntry,
    http::{self, Gate},
    metrics::{self, Gauge},
    replica_status::ReplicaStatus,
    security::{Security, transport::catalog_client},
};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep, timeout},
};

use super::{advice::NextStep, note};
use crate::{log::LogStore, metrics_page::write_halted, raft::Membership, state};

const LIMITS: http::Limits = http::Limits { connections: 256, quarters_of_files: 3, head: Duration::from_secs(30) };
/// The maximum number of connections to the peer port that are handled at once. Others wait in the kernel's backlog.
const MAX_PEERS: usize = 64;
/// The pause between two rounds of querying the other replicas, and after a failure to accept a connection.
const PAUSE: Duration = Duration::from_millis(250);
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub struct Halted {
    entry: FailedEntry,
    data: PathBuf,
    status: Status,
    level: u8,
    security: Arc<Security>,
    next_step: Mutex<NextStep>,
}

impl Halted {
    /// Copies what a halted replica reports. Keeps no file open, so that `catalog-raft --rescue` can read the data
    /// folder.
    pub fn new(
        entry: FailedEntry,
        node: &CatalogNode,
        state: &state::State,
        log: &LogStore,
        security: Arc<Security>,
    ) -> io::Result<Self> {
        let membership = Membership::from(state::read_applied(state.db())?.membership);
        let status = Status {
            term: entry.term,
            last_log: log.last_index(),
            committed: entry.index,
            snapshot: state.current_snapshot().revision(),
            purged: log.purged_index(),
            ..state.status(&node.name, node.id, HALTED, &membership)
        };
        let next_step = Mutex::new(NextStep::Wait);
        Ok(Self { entry, data: state.dir().to_owned(), status, level: state.level() as u8, security, next_step })
    }

    fn next_step(&self) -> NextStep {
        self.next_step.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Why this replica does not serve, and what to do.
    fn reason(&self) -> String {
        format!("{HALTED_AT} {}. {}", self.entry, self.next_step().text(&self.status.node))
    }

    async fn follow_others(&self, peers: CatalogClient) {
        loop {
            let deadline = Instant::now() + STATUS_TIMEOUT;
            let others = peers.replicas().filter(|replica| replica.id != self.status.id);
            let statuses = join_all(others.map(|replica| peers.status(replica.id, deadline))).await;
            let running: Vec<Status> = statuses.into_iter().flatten().collect();
            // The group may have changed since this replica halted.
            let voters = running.iter().max_by_key(|status| status.applied).unwrap_or(&self.status).voters.len();
            let next_step = NextStep::of(&self.entry, voters, &running);
            if next_step != self.next_step() {
                *self.next_step.lock().unwrap_or_else(PoisonError::into_inner) = next_step;
                tracing::error!("{}", self.reason());
            }
            sleep(PAUSE).await;
        }
    }

    /// Refuses every connection to the peer port, with a reason that front ends show in the Cluster view.
    async fn refuse_peers(self: &Arc<Self>, listener: TcpListener) {
        let permits = Arc::new(Semaphore::new(MAX_PEERS));
        while let Ok(permit) = permits.clone().acquire_owned().await {
            let Ok((socket, _)) = listener.accept().await else {
                sleep(PAUSE).await;
                continue;
            };
            let halted = self.clone();
            tokio::spawn(async move {
                let limit = halted.security.transport.connect_timeout(HELLO_TIMEOUT * 2);
                // Errors can be ignored: the peer treats a failed connection like a refusal.
                let _ = timeout(limit, halted.refuse(socket)).await;
                drop(permit);
            });
        }
    }

    async fn refuse(&self, socket: TcpStream) -> io::Result<()> {
        let transport = &self.security.transport;
        let (stream, peer) = transport.accept(socket, Port::Peer).await?;
        let (hello, _reader, mut writer) = frame::accept(stream).await?;
        let is_trusted = peer.is_some() || !transport.is_tls_only();
        let is_told = is_trusted && matches!(hello.purpose, Purpose::Client | Purpose::Watch | Purpose::Backup);
        let reason = if is_told { format!("it has halted\n{}", self.reason()) } else { "it has halted".to_owned() };
        frame::answer_hello(&mut writer, &Welcome::Refused(reason)).await
    }
}

/// Serves the ports of a halted replica until `signal` resolves. The signal means that an operator has stopped the
/// replica, so the next start tries the entry again.
pub async fn serve(
    halted: Halted,
    layout: &Layout,
    client_listener: TcpListener,
    peer_listener: TcpListener,
    signal: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let halted = Arc::new(halted);
    let security = &halted.security;
    tracing::error!("{HALTED_AT} {}", halted.entry);
    let router = Router::new()
        .route("/livez", get(async || Json(json!({"status": "alive"}))))
        .route("/readyz", get(ready))
        .route("/v1/status", get(status))
        .route("/metrics", get(metrics))
        .fallback(unavailable)
        .layer(map_response(async |response: Response| ([(header::CACHE_CONTROL, "no-store")], response)))
        .with_state(halted.clone());
    let gate = Gate::new(layout, security.clone(), None);
    let service = TowerToHyperService::new(router);
    tokio::select! {
        _ = http::serve(client_listener, service, LIMITS, &gate, Gauge::default(), signal) => {}
        () = halted.refuse_peers(peer_listener) => {}
        () = halted.follow_others(catalog_client(layout, &halted.status.node, &security.transport)) => {}
    }
    security.audit.finish();
    note::allow_retry(&halted.data, &halted.entry).context("the note about the failed entry cannot be written")?;
    tracing::info!("{} is down, and will try entry {} again at its next start", halted.status.node, halted.entry.index);
    Ok(())
}

async fn ready(State(halted): State<Arc<Halted>>) -> Response {
    let response = (StatusCode::SERVICE_UNAVAILABLE, Json(Unready::new(HALTED, halted.reason()).body()));
    ([(header::RETRY_AFTER, RETRY_SECONDS)], response).into_response()
}

async fn unavailable(uri: axum::http::Uri) -> Response {
    let problem = UNAVAILABLE.because("this replica has halted, and this attempt did nothing: see /readyz");
    Refused::from(problem).into_reply(Surface::of(uri.path()))
}

async fn status(State(halted): State<Arc<Halted>>) -> Json<ReplicaStatus> {
    let status = ReplicaStatus {
        raft: halted.status.clone(),
        level: halted.level,
        failed_entry: Some(halted.entry.clone()),
        next_step: Some(halted.next_step().code().to_owned()),
        ..ReplicaStatus::default()
    };
    Json(status)
}

async fn metrics(State(halted): State<Arc<Halted>>) -> Response {
    let text = metrics::text(move |page| {
        write_halted(page, halted.entry.index, halted.next_step().code());
        halted.security.metrics("catalog", page);
    });
    ([(header::CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response()
}
