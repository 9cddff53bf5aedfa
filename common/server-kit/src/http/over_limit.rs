//! Handles connections over a server's limit, a few at a time, and each for one request. A health check or a scrape is
//! answered, because a full server is neither dead nor to be restarted. Any other request gets a 503 response, so that
//! its client is not left waiting.

use std::{convert::Infallible, error::Error, net::SocketAddr, sync::Arc, time::Duration};

use catalog_net::{Port, TcpStream};
use futures::{FutureExt, TryFutureExt};
use http_api::{problem::nothing_done, refusals::UNAVAILABLE};
use http_body_util::{Either, Full};
use hyper::{
    Request, Response,
    body::{Body, Bytes, Incoming},
    header::{HeaderValue, RETRY_AFTER},
    server::conn::http1,
    service::{Service, service_fn},
};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};

use super::{
    Gate, refusal,
    rights::{Caller, may_have_key},
    trace::Trace,
};

/// The paths that are served beyond the limit. Their responses are short.
const PROBES: [&str; 4] = ["/livez", "/readyz", "/metrics", "/v1/status"];
/// The maximum number of over-limit connections that are handled at once. Further connections wait to be accepted.
const AT_A_TIME: usize = 64;
/// How long a connection waits for a turn before it looks for a free place again.
const TURN_TIMEOUT: Duration = Duration::from_millis(25);
/// How long an over-limit connection may take for its handshake, for the head of its request, and for the body.
const TIMEOUT: Duration = Duration::from_secs(1);
/// How long its request and the response may take together. A readiness check can wait a second for a quorum.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(3);
/// The minimum interval between log lines about refused connections.
const LOG_EVERY: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct OverLimit {
    turns: Arc<Semaphore>,
    next_log: Instant,
    refused: u64,
}

impl OverLimit {
    pub fn new() -> Self {
        Self { turns: Arc::new(Semaphore::new(AT_A_TIME)), next_log: Instant::now(), refused: 0 }
    }

    /// Waits briefly until one more over-limit connection may be handled.
    pub async fn turn(&self) -> Option<OwnedSemaphorePermit> {
        timeout(TURN_TIMEOUT, self.turns.clone().acquire_owned()).await.ok()?.ok()
    }

    /// Responds to the first request of a connection for which none of the `limit` places is free, and closes it.
    pub fn serve<S, B>(
        &mut self,
        gate: Gate,
        service: S,
        limit: usize,
        (socket, from): (TcpStream, SocketAddr),
        turn: OwnedSemaphorePermit,
    ) where
        S: Service<Request<Incoming>, Response = Response<B>, Error = Infallible> + Clone + Send + 'static,
        S::Future: Send,
        B: Body<Data = Bytes> + Send + Unpin + 'static,
        B::Error: Into<Box<dyn Error + Send + Sync>>,
    {
        self.refused += 1;
        if Instant::now() >= self.next_log {
            let refused = std::mem::take(&mut self.refused);
            tracing::warn!(limit, refused, "all connections are in use: clients are told to try again later");
            self.next_log = Instant::now() + LOG_EVERY;
        }
        tokio::spawn(async move {
            let transport = &gate.security().transport;
            let Ok(Ok((stream, peer))) = timeout(TIMEOUT, transport.accept(socket, Port::Http)).await else { return };
            let caller = Caller { from, is_plain: stream.is_plain(), holder: peer.map(|peer| peer.holder) };
            let probes = gate.before(service, caller);
            let gate = &gate;
            let service = service_fn(move |request: Request<Incoming>| {
                if PROBES.contains(&request.uri().path()) {
                    probes.call(request).left_future()
                } else {
                    refuse(gate, limit, request).map_ok(|answer| answer.map(Either::Right)).right_future()
                }
            });
            let mut http = http1::Builder::new();
            http.keep_alive(false).timer(TokioTimer::new()).header_read_timeout(TIMEOUT);
            let _ = timeout(EXCHANGE_TIMEOUT, http.serve_connection(TokioIo::new(stream), service)).await;
            drop(turn);
        });
    }
}

async fn refuse(gate: &Gate, limit: usize, request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
    let cause = format!("all {limit} connections of this server are in use");
    let problem = UNAVAILABLE.not_attempted(&cause, nothing_done(may_have_key(&request)));
    let mut answer = refusal::answer(request.uri().path(), &problem, &problem.to_string());
    answer.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
    let route = http_api::routes::Target::of(request.uri().path()).label;
    gate.request_log().open(&Trace::default(), route, &request).close(&mut answer);
    refusal::read_body(request, TIMEOUT).await;
    Ok(answer)
}
