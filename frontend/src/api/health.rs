//! `/livez` and `/readyz`.

use std::time::Duration;

use http_api::json::{schema::one_of, to_vec};
use hyper::{StatusCode, header::RETRY_AFTER};
use serde::Serialize;
use tokio::time::Instant;
use utoipa::{ToSchema, openapi::ObjectBuilder};

use crate::{
    front::Front,
    reply::{self, Reply},
};

/// How long `/readyz` waits for a quorum.
const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Serialize, ToSchema)]
pub(super) struct Alive {
    #[schema(schema_with = alive_status)]
    status: &'static str,
}

fn alive_status() -> ObjectBuilder {
    one_of(&["alive"])
}

#[derive(Serialize, ToSchema)]
pub(super) struct Ready {
    #[schema(schema_with = ready_status)]
    status: &'static str,
}

fn ready_status() -> ObjectBuilder {
    one_of(&["ready"])
}

#[derive(Serialize, ToSchema)]
pub(super) struct NotReady {
    #[schema(schema_with = not_ready_status)]
    status: &'static str,
    why: String,
}

fn not_ready_status() -> ObjectBuilder {
    one_of(&["not ready"])
}

/// Handles `/livez`, which succeeds as long as the process runs.
pub(super) fn alive() -> Reply {
    reply::json(StatusCode::OK, to_vec(&Alive { status: "alive" }))
}

/// Handles `/readyz`. The front end is ready if its cache is fresh, or if it can reach a quorum of replicas.
pub(super) async fn ready(front: &Front, deadline: Instant) -> Reply {
    match not_ready(front, deadline).await {
        None => reply::json(StatusCode::OK, to_vec(&Ready { status: "ready" })),
        Some(why) => {
            let body = to_vec(&NotReady { status: "not ready", why });
            let mut reply = reply::json(StatusCode::SERVICE_UNAVAILABLE, body);
            reply::put(&mut reply, RETRY_AFTER, http_api::response::RETRY_SECONDS);
            reply
        }
    }
}

async fn not_ready(front: &Front, deadline: Instant) -> Option<String> {
    if front.stopping.is_cancelled() {
        return Some("shutting down".to_owned());
    }
    if !front.state().stream().begun {
        return Some("the catalog has no quorum yet, or is still loading its first items".to_owned());
    }
    if front.state().is_fresh() {
        return None;
    }
    if let Err(refusal) = front.upstream.isolation.check() {
        return Some(refusal.to_string());
    }
    let until = deadline.min(Instant::now() + TIMEOUT);
    front.upstream.read_index(until).await.err().map(|refusal| refusal.to_string())
}
