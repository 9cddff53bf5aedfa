//! Handles connections over a server's limit. Each gets a 503 response, a few at a time, so that its client is not left
//! waiting.

use std::{convert::Infallible, sync::Arc, time::Duration};

use catalog_net::{Port, TcpStream};
use http_api::{problem::nothing_done, refusals::UNAVAILABLE};
use http_body_util::Full;
use hyper::{
    Request, Response,
    body::{Bytes, Incoming},
    header::{HeaderValue, RETRY_AFTER},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::rt::TokioIo;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};

use super::{Gate, refusal, rights::may_have_key, trace::Trace};

/// The maximum number of over-limit connections that are being refused at once. Further connections wait to be
/// accepted.
const AT_A_TIME: usize = 64;
/// How long a refused connection may take to send its request.
const TIMEOUT: Duration = Duration::from_secs(1);
/// The minimum interval between log lines about refused connections.
const LOG_EVERY: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct OverLimit {
    limit: usize,
    /// A permit for each connection that may be refused at the same time.
    pub turns: Arc<Semaphore>,
    next_log: Instant,
    refused: u64,
}

impl OverLimit {
    pub fn new(limit: usize) -> Self {
        Self { limit, turns: Arc::new(Semaphore::new(AT_A_TIME)), next_log: Instant::now(), refused: 0 }
    }

    /// Responds to the first request on `socket` with a 503 because all connections are in use, then closes the socket.
    pub fn refuse(&mut self, gate: Gate, socket: TcpStream, turn: OwnedSemaphorePermit) {
        let limit = self.limit;
        self.refused += 1;
        if Instant::now() >= self.next_log {
            let refused = std::mem::take(&mut self.refused);
            tracing::warn!(limit, refused, "all connections are in use: clients are told to try again later");
            self.next_log = Instant::now() + LOG_EVERY;
        }
        tokio::spawn(async move {
            let transport = &gate.security().transport;
            let Ok(Ok((stream, _))) = timeout(TIMEOUT, transport.accept(socket, Port::Http)).await else { return };
            let stream = TokioIo::new(stream);
            let service = service_fn(|request| answer(&gate, limit, request));
            let _ = timeout(TIMEOUT, http1::Builder::new().keep_alive(false).serve_connection(stream, service)).await;
            drop(turn);
        });
    }
}

async fn answer(gate: &Gate, limit: usize, request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
    let cause = format!("all {limit} connections of this server are in use");
    let problem = UNAVAILABLE.not_attempted(&cause, nothing_done(may_have_key(&request)));
    let mut answer = refusal::answer(request.uri().path(), &problem, &problem.to_string());
    answer.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
    let route = http_api::routes::label(request.uri().path());
    gate.request_log().open(&Trace::default(), route, &request).close(&mut answer);
    refusal::read_body(request, TIMEOUT).await;
    Ok(answer)
}
