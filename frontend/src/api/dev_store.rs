//! The test features of a dev store's front end: advancing the clock, and dropping the responses to writes.

use std::{
    io,
    sync::{Arc, MutexGuard, PoisonError},
};

use axum::body::Body;
use bytes::Bytes;
use http_api::{
    backend::{Backend, request::Call},
    dev_store::{self, CLOCK, Clock, LOSE_RESPONSE, Losses},
    json::to_vec,
    refusals::OUTCOME_UNKNOWN,
    response::{Handled, NO_STORE, PROBLEM, REVISION, Refused, Surface},
    routes::{Effect, Target},
};
use hyper::{
    Method, StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE},
};
use server_kit::http_client::{self, Answer};

use super::{Answering, Request};
use crate::{
    front::Front,
    reply::{self, Reply},
};

/// Handles the test routes of a dev store, and passes all other requests to `route`. Drops the response to a write if a
/// test has asked for that.
pub(super) fn answer(front: Arc<Front>, request: Request, route: fn(Arc<Front>, Request) -> Answering) -> Answering {
    if [CLOCK, LOSE_RESPONSE].contains(&request.uri().path()) {
        return Box::pin(async move {
            let call = Call::new(front.clone(), request.map(Body::new));
            let handled = if call.path() == CLOCK { advance(&front, call).await } else { lose(&front, call).await };
            let mut reply = handled.unwrap_or_else(|refused| refused.into_reply(Surface::V1));
            reply.headers_mut().insert(CACHE_CONTROL, NO_STORE);
            reply
        });
    }
    let is_write = Target::of(request.uri().path()).effect(request.method()) == Effect::Write;
    let is_lost = is_write && take_loss(&front);
    let answering = route(front, request);
    if !is_lost {
        return answering;
    }
    Box::pin(async move {
        drop(answering.await);
        broken_reply()
    })
}

async fn advance(front: &Front, mut call: Call) -> Handled {
    call.allow(&["POST"])?;
    let key = call.key()?;
    let body = call.body().await?;
    let answer = ask_replica(front, &key.text, body).await.map_err(|error| {
        Refused::new(&OUTCOME_UNKNOWN, format!("the replica has not responded: {error}; start a new dev store"))
    })?;
    let clock = serde_json::from_str::<Clock>(&answer.text);
    let mut reply = reply::json(answer.status, answer.text);
    match clock {
        Ok(clock) => {
            dev_store::move_clock_to(clock.ahead_seconds * 1_000);
            // Wait for the cache to apply the effects of the advance, so that the client's next read sees them.
            front.state().settle(clock.revision, front.deadline()).await;
            reply.headers_mut().insert(REVISION, clock.revision.into());
        }
        Err(_) => _ = reply.headers_mut().insert(CONTENT_TYPE, PROBLEM),
    }
    Ok(reply)
}

/// Forwards a request to advance the test clock to the replica. There is no timeout, because the replica must first
/// process every deadline in the skipped time.
async fn ask_replica(front: &Front, key: &str, body: Bytes) -> anyhow::Result<Answer> {
    let replica = &front.layout.catalogs[0];
    let (stream, _) = front.gate.security().transport.connect(&replica.name, &replica.client).await?;
    http_client::post(stream, &replica.client, CLOCK, key, body).await
}

async fn lose(front: &Front, mut call: Call) -> Handled {
    call.allow(&["GET", "POST"])?;
    if call.method() == Method::POST {
        let count = dev_store::parse_losses(&call.body().await?)?;
        losses(front).left = count;
    }
    Ok(reply::json(StatusCode::OK, to_vec(&*losses(front))))
}

fn losses(front: &Front) -> MutexGuard<'_, Losses> {
    front.losses.lock().unwrap_or_else(PoisonError::into_inner)
}

fn take_loss(front: &Front) -> bool {
    let mut losses = losses(front);
    let Some(left) = losses.left.checked_sub(1) else { return false };
    losses.left = left;
    losses.lost += 1;
    true
}

/// A response that makes hyper close the connection. Its body fails before hyper has sent the head, so the client
/// receives nothing.
fn broken_reply() -> Reply {
    let failure = futures::future::ready(Err::<Bytes, _>(io::Error::other("a test has asked to lose this response")));
    Reply::new(Body::from_stream(futures::stream::once(failure)))
}
