//! Serves HTTP/1.1 connections, and shuts them down gracefully when the front end stops.

use std::{
    convert::Infallible,
    future::{Future, Ready, ready},
    sync::Arc,
    time::Duration,
};

use catalog_net::TcpListener;
use futures::{
    FutureExt,
    future::{Either, Map},
};
use hyper::service::Service;
use server_kit::http;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{
    api::{self, Request},
    compression::{self, Coding},
    front::Front,
    reply::Reply,
};

/// The maximum number of client connections, and the time limit for a request's head.
const LIMITS: http::Limits = http::Limits { connections: 16_384, quarters_of_files: 3, head: Duration::from_secs(75) };

/// Serves requests until `stop` completes. Then stops accepting connections, and returns once all open requests are
/// answered or the request deadline has passed.
pub async fn run(front: Arc<Front>, listener: TcpListener, stop: impl Future<Output = ()>) {
    front.gate.security().retired.follow(&front.catalog);
    let requests = Requests { front: front.clone() };
    let connections = front.connections.clone();
    let open = http::serve(listener, requests, LIMITS, &front.gate, connections, stop).await;
    tracing::info!(open = open.count(), "shutting down: no more connections are accepted");
    let front = front.current();
    front.stopping.cancel();
    let until = Instant::now() + front.layout.deadline;
    if timeout_at(until, open.finish()).await.is_err() {
        tracing::warn!("shutting down with requests still unanswered at the deadline: their clients must retry");
    }
    // Also wait for writes that are still in flight although their clients have disconnected.
    if timeout(front.layout.deadline, front.writes.close()).await.is_err() {
        tracing::warn!("shutting down with writes whose outcome is unknown: clients must retry them with the same key");
    }
}

/// The hyper service that handles the requests of a connection.
#[derive(Clone)]
struct Requests {
    front: Arc<Front>,
}

type Answer = Result<Reply, Infallible>;

impl Service<Request> for Requests {
    type Response = Reply;
    type Error = Infallible;
    /// A small response from the cache is a ready future, so only other responses allocate a boxed future.
    type Future = Either<Ready<Answer>, Map<api::Answering, fn(Reply) -> Answer>>;

    fn call(&self, request: Request) -> Self::Future {
        let front = self.front.current().clone();
        let answering: api::Answering = if front.layout.log_requests {
            Box::pin(api::answer_and_log(front, request))
        } else if let Some(reply) = api::cached_reply(&front, &request) {
            if !compression::is_large(&reply) {
                return Either::Left(ready(Ok(reply)));
            }
            let coding = Coding::of(&request);
            Box::pin(async move { api::compress(&front, coding, reply).await })
        } else {
            api::answer(front, request)
        };
        Either::Right(answering.map(Ok as fn(Reply) -> Answer))
    }
}
