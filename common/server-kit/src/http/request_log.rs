//! Gives each response a request id, and logs one line for each slow request, failed request and refused order.
//!
//! # Invariants
//!
//! - A log line has the route, but no path, query, body or error detail, which may contain customer ids and keys.
//! - Anyone who knows an order's id can read the order, so a log line has only the id's last eight digits.
//! - A fast request creates no tracing span, unless all requests are logged.
//! - A request is timed until its response headers, so a stream does not count as slow because it stays open.

mod rate;
mod stages;
#[cfg(test)]
mod tests;

use std::time::Duration;

use catalog_model::CommandId;
use catalog_net::timing::{Stage, Timing};
use cluster_layout::Layout;
use http_api::{
    backend::NotPlaced,
    key::parse_id,
    refusals::not_settled,
    response::{ProblemCode, REVISION},
};
use hyper::{Method, Request, Response, StatusCode, header::HeaderName};
use tokio::time::Instant;
use tracing::Span;

use self::rate::RateLimit;
use super::{
    ids::Ids,
    trace::{Trace, Write},
};

/// A request that takes at least this long is logged as slow.
const SLOW: Duration = Duration::from_millis(250);
/// A request on one of the `FILE_ROUTES`, which transfer whole files, is logged as slow from this duration on.
const SLOW_FILE: Duration = Duration::from_secs(30);
const FILE_ROUTES: [&str; 5] =
    ["/v1/items:preview", "/v1/items:export", "/v1/orders:export", "/v1/sales:export", "/v1/stock:export"];
/// Routes that monitoring polls. They are never logged, because their 503 reports a state and is not a failure.
const PROBE_ROUTES: [&str; 3] = ["/livez", "/readyz", "/metrics"];
/// The route for a batch of orders. It responds with status 200 even if some of the orders failed.
const BATCH_ROUTE: &str = "/v1/orders:batch";
const SERVER_TIMING: HeaderName = HeaderName::from_static("server-timing");

/// The settings and rate limits of the request log, shared by all connections of a server.
#[derive(Debug, Default)]
pub(super) struct RequestLog {
    /// Whether every request is logged: the layout's `log_requests`.
    pub logs_all: bool,
    /// The route that the store's other servers call. They do not read request ids, so successes get none.
    servers_route: Option<&'static str>,
    order_servers: Vec<String>,
    /// Limits the log lines about failed orders. Each kind of line has its own limit, so that none crowds out another.
    failed_orders: RateLimit,
    slow_orders: RateLimit,
    refused_orders: RateLimit,
    others: RateLimit,
}

/// A request in progress. If this value is dropped before there is a response, the client has disconnected.
#[derive(Debug)]
pub(super) struct OpenRequest<'a> {
    log: &'a RequestLog,
    trace: &'a Trace,
    ids: Ids,
    method: Method,
    route: &'static str,
    /// The idempotency key or id of the order or hold in the request's path, if any.
    in_path: Option<Box<str>>,
    began: Instant,
    has_response: bool,
}

/// The details of a response that go into the request's log line.
#[derive(Debug, Default)]
struct Ending {
    status: Option<StatusCode>,
    problem: Option<&'static str>,
    revision: Option<u64>,
}

impl RequestLog {
    pub fn new(layout: &Layout, servers_route: Option<&'static str>) -> Self {
        let order_servers = layout.orders.iter().map(|server| server.name.clone()).collect();
        Self { logs_all: layout.log_requests, servers_route, order_servers, ..Self::default() }
    }

    pub fn open<'a, B>(&'a self, trace: &'a Trace, route: &'static str, request: &Request<B>) -> OpenRequest<'a> {
        let names_order = route.starts_with("/v1/orders/") || route.starts_with("/v1/holds/");
        OpenRequest {
            log: self,
            trace,
            ids: Ids::of(request.headers()),
            method: request.method().clone(),
            route,
            in_path: if names_order { request.uri().path().split('/').nth(3).map(Into::into) } else { None },
            began: Instant::now(),
            has_response: false,
        }
    }
}

impl OpenRequest<'_> {
    /// The tracing span in which to handle the request. It is disabled unless all requests are logged.
    pub fn handler_span(&mut self) -> Span {
        if self.log.logs_all { self.span() } else { Span::none() }
    }

    /// Adds the request's ids to the response, and logs the request if it was slow, failed or was a refused order.
    /// Returns how long the request took.
    pub fn close<B>(&mut self, response: &mut Response<B>) -> Duration {
        self.has_response = true;
        let took = self.began.elapsed();
        let status = response.status();
        let is_error = status >= StatusCode::BAD_REQUEST;
        if is_error || took >= SLOW || (self.route == BATCH_ROUTE && self.trace.has_failed_since(self.began)) {
            let problem = response.extensions().get().map(|ProblemCode(code)| *code);
            let revision = response.headers().get(REVISION).and_then(|text| text.to_str().ok()?.parse().ok());
            self.log_line(&Ending { status: Some(status), problem, revision }, took);
        }
        if self.ids.wants_timing {
            let timing = self.timing(self.trace.write_since(self.began).as_ref(), took);
            response.headers_mut().insert(SERVER_TIMING, stages::server_timing(&timing, took));
        }
        if is_error || self.log.servers_route != Some(self.route) {
            self.ids.complete();
        }
        self.ids.echo(response.headers_mut());
        took
    }

    /// Creates the span that carries the request id. Its level is `ERROR`, so that no log filter hides the id.
    fn span(&mut self) -> Span {
        let request = self.ids.for_log(self.in_path.as_deref());
        tracing::error_span!(parent: None, "request", request, traceparent = self.ids.traceparent())
    }

    fn timing(&self, write: Option<&Write>, took: Duration) -> Timing {
        let Some(write) = write else { return Timing::default() };
        let mut timing = write.timing.unwrap_or_default();
        timing.add(Stage::Receive, write.began - self.began);
        timing.fill(if write.timing.is_some() { Stage::Local } else { Stage::NoResponse }, took);
        timing
    }

    fn is_about_orders(&self) -> bool {
        ["/buy", "/v1/orders", "/v1/holds", "/v1/channels/"].iter().any(|start| self.route.starts_with(start))
    }

    fn order(&self, write: Option<&Write>, ending: &Ending) -> Option<CommandId> {
        if let Some(key) = &self.in_path {
            return parse_id(key).ok();
        }
        let is_order_id = match self.route {
            "/buy" | "/v1/orders" | "/v1/holds" | BATCH_ROUTE => true,
            // The id of a channel's order is known only from a successful outcome.
            route => route.starts_with("/v1/channels/") && ending.status.is_some_and(|status| status.is_success()),
        };
        write.filter(|write| write.commands == 1 && is_order_id).map(|write| write.id)
    }

    #[cold]
    fn log_line(&mut self, ending: &Ending, took: Duration) {
        let write = self.trace.write_since(self.began);
        let write = write.as_ref();
        let failure = write.and_then(|write| write.failure.as_ref());
        let is_order = write.is_some() && self.is_about_orders();
        let is_slow = took >= if FILE_ROUTES.contains(&self.route) { SLOW_FILE } else { SLOW };
        let has_failed = failure.is_some()
            || ending.problem == Some("overloaded")
            || ending.status.is_some_and(|status| status.is_server_error());
        let (message, limit) = match ending.status {
            _ if PROBE_ROUTES.contains(&self.route) => return,
            None if is_slow => ("abandoned request", &self.log.failed_orders),
            Some(_) if has_failed => ("failed request", &self.log.failed_orders),
            Some(_) if is_slow => ("slow request", &self.log.slow_orders),
            Some(_) if is_order => ("refused request", &self.log.refused_orders),
            _ => return,
        };
        let limit = if is_order { limit } else { &self.log.others };
        let Some(suppressed) = limit.admit(self.began + took) else { return };

        let timing = self.timing(write, took);
        let ms = |stage| Some(timing.get(stage).as_millis() as u64).filter(|ms| *ms > 0);
        let reason = match failure {
            Some(NotPlaced::Unavailable(reason)) => Some(reason.as_str()),
            _ => None,
        };
        let order_server = timing.order_server.and_then(|index| self.log.order_servers.get(usize::from(index)));
        let _request = self.span().entered();
        // A macro, because `tracing` requires an event's level to be a constant.
        macro_rules! log_at {
            ($level:ident) => {
                tracing::$level!(
                    method = shown_method(&self.method),
                    route = self.route,
                    status = ending.status.map(|status| status.as_u16()),
                    problem = ending.problem.or_else(|| failure.map(|why| not_settled(why).code)),
                    ms = took.as_millis() as u64,
                    cause = stages::cause(&timing, is_slow),
                    reason,
                    full_queue = timing.full_queue.map(stages::name),
                    receive_ms = ms(Stage::Receive),
                    queue_ms = ms(Stage::Queue),
                    order_retry_ms = ms(Stage::OrderRetry),
                    order_server_ms = ms(Stage::OrderServer),
                    order_queue_ms = ms(Stage::OrderQueue),
                    election_ms = ms(Stage::Election),
                    leader_retry_ms = ms(Stage::LeaderRetry),
                    leader_network_ms = ms(Stage::LeaderNetwork),
                    leader_queue_ms = ms(Stage::LeaderQueue),
                    append_ms = ms(Stage::Append),
                    sync_ms = ms(Stage::Sync),
                    follower_sync_ms = ms(Stage::FollowerSync),
                    replication_ms = ms(Stage::Replication),
                    quorum_ms = ms(Stage::Quorum),
                    apply_ms = ms(Stage::Apply),
                    no_response_ms = ms(Stage::NoResponse),
                    unreported_ms = ms(Stage::Unreported),
                    local_ms = ms(Stage::Local),
                    order_server,
                    leader = (timing.leader != 0).then(|| format!("catalog-{}", timing.leader)),
                    order = self.order(write, ending).map(|id| format!("{:08x}", id.0 as u32)),
                    orders = write.map(|write| write.commands).filter(|count| *count > 1),
                    revision = ending.revision,
                    suppressed = (suppressed > 0).then_some(suppressed),
                    "{message}"
                )
            };
        }
        if is_slow || has_failed { log_at!(warn) } else { log_at!(info) }
    }
}

impl Drop for OpenRequest<'_> {
    fn drop(&mut self) {
        // Front ends are not logged: they disconnect whenever another order server responds first.
        if !self.has_response && self.log.servers_route != Some(self.route) {
            self.log_line(&Ending::default(), self.began.elapsed());
        }
    }
}

/// The HTTP method for the log. A client can send a method of any length, so long names are logged as `other`.
fn shown_method(method: &Method) -> &str {
    if method.as_str().len() <= "OPTIONS".len() { method.as_str() } else { "other" }
}
