//! A server's HTTP/1.1 connections: accepts them up to a limit, shares the server fairly between them, closes idle
//! connections, and shuts down gracefully. Every request passes through the server's [`Gate`].

mod fairness;
mod gate;
mod heads;
mod hosts;
mod idle;
mod ids;
mod origins;
mod over_limit;
mod parse_errors;
mod places;
mod refusal;
mod request_log;
mod revocation;
mod rights;
#[cfg(test)]
mod tests;
pub mod trace;

use std::{convert::Infallible, error::Error, future::Future, net::SocketAddr, pin::pin, sync::Arc, time::Duration};

use catalog_net::{Port, Stream, TcpListener, TcpStream, shortage};
use cluster_tls::Peer;
use futures::TryFutureExt;
use http_api::body::budget::{Budget, FREE};
use hyper::{
    Request, Response,
    body::{Body, Bytes, Incoming},
    server::conn::http1,
    service::{Service, service_fn},
};
use hyper_util::{rt::TokioIo, server::graceful::GracefulShutdown};
use tokio::{
    sync::watch,
    task::yield_now,
    time::{sleep, timeout},
};
use tracing::Instrument;

pub use self::gate::Gate;

use self::{
    fairness::{ConnectionFairness, Queue},
    heads::Head,
    idle::Answer,
    over_limit::OverLimit,
    parse_errors::{ExplainedErrors, MAX_HEAD},
    places::Places,
    rights::Caller,
    trace::Trace,
};
use crate::metrics::Gauge;

/// The pause after `accept` fails, which most likely means that the process is out of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// How long a client may take to complete the TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The limits on a server's HTTP connections.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The maximum number of open connections. A further connection replaces an idle one, or else gets a 503 response.
    pub connections: usize,
    /// How many quarters of the process's file descriptors the connections may take. The rest is for its other work.
    pub quarters_of_files: usize,
    /// How long a connection may wait for the head of its next request. The connection is closed after this time, or up
    /// to 25% later.
    pub head: Duration,
}

/// The connections that were open when the server stopped accepting.
pub struct Open(GracefulShutdown);

impl Open {
    pub fn count(&self) -> usize {
        self.0.count()
    }

    /// Lets each connection finish its current request, and returns when all connections are closed.
    pub async fn finish(self) {
        self.0.shutdown().await;
    }
}

impl std::fmt::Debug for Open {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} connections", self.count())
    }
}

/// Serves the requests that `gate` admits until `stop` completes. Then closes the listener and returns the connections
/// that are still open. The gauge `open` tracks the number of open connections.
pub async fn serve<S, B>(
    listener: TcpListener,
    service: S,
    limits: Limits,
    gate: &Gate,
    open: Gauge,
    stop: impl Future<Output = ()>,
) -> Open
where
    S: Service<Request<Incoming>, Response = Response<B>, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<Box<dyn Error + Send + Sync>>,
{
    let connections = GracefulShutdown::new();
    let mut places = Places::new(limits);
    let queue = Queue::default();
    let budget = Budget::default();
    let mut over_limit = OverLimit::new();
    let mut http = http1::Builder::new();
    http.max_buf_size(MAX_HEAD);
    // This sender is dropped when the server stops accepting, which also cancels unfinished TLS handshakes.
    let is_accepting = watch::Sender::new(());
    let accepting = async {
        'accepting: loop {
            let (socket, from) = match listener.accept().await {
                Ok(accepted) => accepted,
                Err(error) => {
                    shortage::note_failed_accept(&error);
                    places.free_a_descriptor();
                    sleep(ACCEPT_PAUSE).await;
                    continue;
                }
            };
            let place = loop {
                if let Some(place) = places.take() {
                    break place;
                }
                if let Some(turn) = over_limit.turn().await {
                    over_limit.serve(gate.clone(), service.clone(), places.limit(), (socket, from), turn);
                    continue 'accepting;
                }
            };
            let gate = gate.clone();
            let service = service.clone();
            let http = http.clone();
            let budget = budget.clone();
            let watcher = connections.watcher();
            let fairness = ConnectionFairness::new(&queue);
            let counted = open.enter();
            let mut stopped = is_accepting.subscribe();
            tokio::spawn(async move {
                let greeted = tokio::select! {
                    biased;
                    greeted = handshake(&gate, socket, from) => greeted,
                    _ = stopped.changed() => None,
                    () = place.activity.displaced() => None,
                };
                let Some((stream, peer)) = greeted else { return };
                let caller =
                    Caller { from, is_plain: stream.is_plain(), holder: peer.as_ref().map(|peer| peer.holder) };
                let activity = &place.activity;
                let trace = Arc::new(Trace::new(gate.request_log().logs_all));
                let service = service_fn({
                    let fairness = fairness.clone();
                    let service = gate.before(service, caller);
                    let gate = &gate;
                    let trace = &*trace;
                    let budget = &budget;
                    move |mut request: Request<Incoming>| {
                        let answering = activity.begin_answer();
                        heads::charge_query(activity, budget, request.uri().query().unwrap_or_default());
                        if request.body().size_hint().upper().is_none_or(|bytes| bytes > FREE as u64) {
                            request.extensions_mut().insert(budget.clone());
                        }
                        let route = http_api::routes::Target::of(request.uri().path()).label;
                        let series = gate.security().requests.series(route, request.method());
                        let revocation = revocation::watch(gate, &caller, route, request.headers());
                        let mut open = gate.request_log().open(trace, route, &request);
                        let span = open.handler_span();
                        span.in_scope(|| fairness.answer(&service, request)).instrument(span).map_ok(
                            move |mut answer| {
                                let took = open.close(&mut answer);
                                if let Some(series) = series {
                                    series.record(answer.status(), took);
                                }
                                answer.map(|body| Answer { body, revocation, answering })
                            },
                        )
                    }
                });
                let head = Head::new(budget.clone());
                let stream = ExplainedErrors::new(TokioIo::new(stream), activity.clone(), head, !caller.is_plain);
                let connection = pin!(watcher.watch(http.serve_connection(stream, service)));
                let connection = trace::scope(trace.clone(), connection);
                tokio::select! {
                    biased;
                    () = gate.security().transport.distrusts(peer.as_ref()) => tracing::debug!("a certificate is no longer trusted"),
                    ended = activity.drive(fairness.drive(connection), limits.head) => match ended {
                        Some(Ok(())) => {}
                        Some(Err(error)) => tracing::debug!(%error, "a connection ended early"),
                        None => tracing::debug!("an idle or stalled connection was closed"),
                    }
                }
                drop(counted);
            });
            // Let a displaced connection close before the next one is accepted, so that its descriptor is free.
            if places.is_full() {
                yield_now().await;
            }
        }
    };
    tokio::select! {
        () = stop => {}
        () = accepting => {}
    }
    Open(connections)
}

async fn handshake(gate: &Gate, socket: TcpStream, from: SocketAddr) -> Option<(Stream, Option<Peer>)> {
    let accepted = timeout(HANDSHAKE_TIMEOUT, gate.security().transport.accept(socket, Port::Http)).await.ok()?;
    accepted.inspect_err(|error| gate.security().handshake_failed(from, error)).ok()
}
