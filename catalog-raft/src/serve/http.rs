//! The client port of a replica: the replica's part of the `/v1` API and of the compatible routes, and its status,
//! health and metrics.
//!
//! Reads use this replica's own state unless the request asks for stronger consistency. Writes are forwarded to the
//! leader.

mod backend;
mod compat;
mod test_clock;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::{
    Extension, Router,
    handler::Handler,
    http::{HeaderValue, Method, StatusCode, header},
    middleware::map_response,
    response::{IntoResponse, Response},
    routing::post,
};
use catalog_net::TcpListener;
use cluster_layout::hint::TOOL;
use http_api::{
    backend::Backend,
    dev_store,
    response::{IDEMPOTENCY_KEY, RETRY_SECONDS},
    routes::{self, Server},
    symptoms::{Finding, SICK, STALLED, STARTING, Unready, WRONG_CLOCK},
};
use hyper_util::service::TowerToHyperService;
use server_kit::{
    http, metrics,
    replica_status::{LastBackup, ReplicaStatus},
};
use tokio::time::Instant;

use crate::{
    group::{deliveries, integrity::IntegrityMonitor, reads::Reads, snapshots::Snapshots, test_clock::TestClock},
    metrics_page::MetricsPage,
};

/// The finding of a store that is closed after a restore.
const STORE_CLOSED: &str = "the store is closed after a restore, and takes no new order, hold or shipment: enter what was \
    lost, and then run catalogctl reopen";
/// The limits for HTTP clients. Other servers use the peer port, and do not count against them. Most file
/// descriptors are left to those servers and to RocksDB, which ends the replica if it cannot open a file.
const LIMITS: http::Limits = http::Limits { connections: 4_096, quarters_of_files: 1, head: Duration::from_secs(30) };
/// The timeout for a readiness check to get a read index from the leader and to catch up with it. Round-trip times are
/// added, but tools wait only a second in total.
const READY_TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub struct Api {
    /// Reads the state, and reaches the leader.
    pub reads: Reads,
    /// Reports whether the other replicas accept this replica.
    pub integrity: Arc<IntegrityMonitor>,
    /// Reports whether snapshots can be written.
    pub snapshots: Snapshots,
    pub metrics: Arc<MetricsPage>,
    /// The total time that a request may take.
    pub deadline: Duration,
    /// Whether the replica is shutting down.
    pub draining: AtomicBool,
    /// Whether each request is logged.
    pub log_requests: bool,
    /// The layout's `blocked_requests`.
    pub blocked_requests: Vec<String>,
    /// The test clock, which only a dev store has.
    pub test_clock: Option<Arc<TestClock>>,
}

/// Serves connections that pass `gate` until `shutdown` resolves, then finishes the requests in progress.
pub async fn serve(
    api: Arc<Api>,
    listener: TcpListener,
    gate: http::Gate,
    shutdown: impl Future<Output = ()> + Send + 'static,
) {
    let open = api.reads.metrics().clients.clone();
    let service = TowerToHyperService::new(router(api));
    http::serve(listener, service, LIMITS, &gate, open, shutdown).await.finish().await;
}

fn router(api: Arc<Api>) -> Router {
    let mut router = routes::router(Server::Replica);
    if let Some(clock) = &api.test_clock {
        router = router.route(dev_store::CLOCK, post(test_clock::advance).with_state(clock.clone()));
    }
    router
        .fallback_service(compat::answer.with_state(api.clone()))
        .layer(Extension::<Arc<dyn Backend>>(api))
        .layer(map_response(no_store))
}

/// Adds `Cache-Control: no-store` to a response that has no `Cache-Control` header.
async fn no_store(mut response: Response) -> Response {
    response.headers_mut().entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response
}

fn status(api: &Api) -> axum::Json<ReplicaStatus> {
    let backup = api.integrity.notes().get().backup;
    let last_backup =
        backup.map(|backup| LastBackup { revision: backup.revision, age_seconds: backup.age().as_secs() });
    let level = api.reads.state().level() as u8;
    let archive = api.metrics.archive.as_deref();
    let own = [
        (WRONG_CLOCK, api.integrity.clocks().warning()),
        ("store_closed", api.reads.state().is_closed().then(|| STORE_CLOSED.to_owned())),
        ("snapshot_failed", api.reads.state().snapshot_failures().last()),
        ("snapshot_damaged", api.reads.state().current_snapshot().warning()),
    ];
    let own = own.into_iter().filter_map(|(code, detail)| Some(Finding::new(code, api.reads.name(), detail?)));
    let mut findings = Vec::from_iter(own.chain(api.findings()));

    findings.extend(archive.iter().flat_map(|archive| archive.warnings()));
    let archive = archive.map(|archive| archive.status());
    let snapshot_error = api.snapshots.trouble();
    let status = api.reads.status();
    if status.leader == Some(status.id) {
        findings.extend(deliveries::warnings(api.reads.state()));
    }
    let warnings = findings.iter().map(ToString::to_string).collect();
    let blocked_requests = api.blocked_requests.clone();
    axum::Json(ReplicaStatus {
        raft: status,
        level,
        last_backup,
        archive,
        warnings,
        findings,
        snapshot_error,
        blocked_requests,
        failed_entry: None,
        next_step: None,
    })
}

fn metrics(api: &Api) -> Response {
    ([(header::CONTENT_TYPE, metrics::CONTENT_TYPE)], api.metrics.text()).into_response()
}

async fn ready(api: &Api) -> Response {
    let findings = api.findings();
    match api.unready().await {
        None if findings.is_empty() => axum::Json(serde_json::json!({"status": "ready"})).into_response(),
        None => {
            let warnings = Vec::from_iter(findings.iter().map(ToString::to_string));
            axum::Json(serde_json::json!({"status": "ready", "warnings": warnings, "findings": findings}))
                .into_response()
        }
        Some(mut unready) => {
            for own in findings.into_iter().filter(|finding| finding.subject == api.reads.name()) {
                if unready.findings.iter().all(|named| named.code != own.code) {
                    unready.why += &format!("; {own}");
                    unready.findings.push(own);
                }
            }
            if !unready.findings.is_empty() && unready.state != Some(STALLED) {
                unready.state = Some(SICK);
            }
            let response = (StatusCode::SERVICE_UNAVAILABLE, axum::Json(unready.body()));
            ([(header::RETRY_AFTER, RETRY_SECONDS)], response).into_response()
        }
    }
}

impl Api {
    fn findings(&self) -> Vec<Finding> {
        self.metrics.symptoms.findings().iter().map(|finding| finding.reported()).collect()
    }

    /// Why this replica is not ready. A ready replica can serve linearizable reads, alone or through the leader.
    async fn unready(&self) -> Option<Unready> {
        if self.draining.load(Ordering::Relaxed) {
            return Some("shutting down".into());
        }
        if let Some(why) = self.reads.fault().get() {
            return Some(why.as_str().into());
        }
        if let Some(stall) = self.reads.state().db().syncs().stall() {
            return Some(Unready::new(STALLED, stall));
        }
        if let Some(finding) = self.metrics.symptoms.disabling() {
            return Some(Unready { findings: vec![finding.reported()], ..Unready::new(SICK, finding.reported()) });
        }
        if let Err(installing) = self.reads.state().view() {
            return Some(installing.to_string().into());
        }
        // Check the membership first: a replica with an empty disk could get a read index too, but the group may still
        // refuse it.
        let status = self.reads.status();
        if !status.voters.contains(&self.reads.id()) {
            let joins = !status.voters.is_empty();
            return Some(if joins {
                format!("a learner, without a vote: see {TOOL} add").into()
            } else {
                Unready::new(STARTING, "not yet a member of a group")
            });
        }
        if let Some(why) = self.reads.awaits_raise() {
            return Some(why.into());
        }
        let deadline =
            Instant::now() + READY_TIMEOUT + (self.metrics.identity.links.to_majority() * 2).min(READY_TIMEOUT * 2 / 3);
        let revision = match self.reads.read_index_from_leader(deadline).await {
            Ok(revision) => revision,
            Err(refusal) => {
                let why = || format!("{refusal}: a majority of the replicas must be up, and the first items loaded");
                return Some(self.reads.load_error().unwrap_or_else(why).into());
            }
        };
        if self.reads.wait_for(revision, deadline).await.is_err() {
            return Some(format!("catching up: at revision {} of {revision}", self.reads.state().applied()).into());
        }
        if !self.integrity.is_accepted() {
            return Some(Unready::new(STARTING, "no other replica has checked this one since it started"));
        }
        None
    }

    fn log(&self, method: &Method, path: &str, response: &Response, began: std::time::Instant) {
        if self.log_requests {
            let key = response.headers().get(IDEMPOTENCY_KEY).and_then(|key| key.to_str().ok());
            let status = response.status().as_u16();
            let ms = began.elapsed().as_secs_f64() * 1e3;
            tracing::info!(%method, path, status, request_id = key, ms, "request");
        }
    }
}
