//! Closes connections that are idle for too long or must make room, and those whose client has stopped reading.
//!
//! hyper's own timer (`header_read_timeout`) is not used, because it also runs while a client is still reading a
//! response that hyper has buffered, and would cut that response off.

use std::{
    future::poll_fn,
    pin::Pin,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    task::{Context, Poll},
    time::Duration,
};

use http_api::body::budget::{Budget, Share};
use hyper::body::{Body, Frame, SizeHint};
use tokio::{
    sync::Notify,
    time::{Instant, sleep},
};

use super::revocation::Revocation;

/// How many times a connection is checked for activity during one idle timeout.
const CHECKS: u32 = 4;
/// How long a response may wait for a client that reads nothing.
pub(super) const WRITE_TIMEOUT: Duration = Duration::from_secs(300);
/// How long a connection must have been idle before it is closed to make room, so that a client which sends one request
/// after the other keeps its connection.
const MIN_IDLE: Duration = Duration::from_millis(100);
/// The same for a connection that has sent no request yet, and may be in its TLS handshake.
const MIN_AGE: Duration = Duration::from_secs(1);

/// Tracks a connection's activity for the idle timeout. The bytes of an incomplete request do not count as activity, so
/// a client cannot keep a connection open by sending slowly.
#[derive(Debug, Clone)]
pub(super) struct Activity(Arc<State>);

#[derive(Debug)]
struct State {
    opened: Instant,
    /// When the last response was finished, in microseconds since `opened`.
    answered_us: AtomicU64,
    /// Notified when the connection must make room for another.
    must_close: Notify,
    /// The number of requests received plus the number of responses finished. Odd while a request is being handled.
    steps: AtomicU64,
    /// Whether a write is blocked until the client reads more.
    is_write_waiting: AtomicBool,
    /// Whether anything was written to the connection since the last idle check.
    has_written: AtomicBool,
    /// The share of the connection's longest head. It lasts as long as the connection, like the buffer that it pays
    /// for.
    head: OnceLock<Share>,
}

/// A guard that marks a connection as handling a request until the guard is dropped.
#[derive(Debug)]
pub(super) struct Answering(Activity);

/// A response body. hyper drops it when it has read the whole body, or when the client has disconnected.
pub(super) struct Answer<B> {
    pub body: B,
    pub revocation: Option<Revocation>,
    #[expect(dead_code, reason = "it is only dropped")]
    pub answering: Answering,
}

impl Activity {
    pub fn new() -> Self {
        Self(Arc::new(State {
            opened: Instant::now(),
            answered_us: AtomicU64::new(0),
            must_close: Notify::new(),
            steps: AtomicU64::new(0),
            is_write_waiting: AtomicBool::new(false),
            has_written: AtomicBool::new(false),
            head: OnceLock::new(),
        }))
    }

    pub fn is_idle(&self) -> bool {
        self.0.steps.load(Relaxed).is_multiple_of(2) && !self.0.is_write_waiting.load(Relaxed)
    }

    /// A number that identifies the request that the connection waits for. `None` while it handles one.
    pub fn awaited_request(&self) -> Option<u64> {
        Some(self.0.steps.load(Relaxed)).filter(|steps| steps.is_multiple_of(2))
    }

    /// Takes `bytes` of `budget` for a long head. The connection is closed if other requests need them.
    pub fn hold(&self, budget: &Budget, bytes: usize) {
        self.0.head.get_or_init(|| budget.share()).grow_to(bytes);
    }

    /// From when the connection may be closed to make room for another. `None` while it is in use.
    pub fn closable_from(&self) -> Option<Instant> {
        let answered = Duration::from_micros(self.0.answered_us.load(Relaxed));
        let wait = if self.0.steps.load(Relaxed) == 0 { MIN_AGE } else { answered + MIN_IDLE };
        self.is_idle().then(|| self.0.opened + wait)
    }

    pub fn close_when_idle(&self) {
        self.0.must_close.notify_one();
    }

    /// Returns once the connection must make room for another. A request that has arrived meanwhile is answered first,
    /// but no later one, because the place is already taken.
    pub async fn displaced(&self) {
        self.0.must_close.notified().await;
        while !self.is_idle() {
            sleep(MIN_IDLE).await;
        }
    }

    pub fn begin_answer(&self) -> Answering {
        self.0.steps.fetch_add(1, Relaxed);
        Answering(self.clone())
    }

    /// Records whether a write to the connection completed or is blocked, and returns `outcome` unchanged.
    pub fn written<T>(&self, outcome: Poll<T>) -> Poll<T> {
        if outcome.is_ready() {
            self.0.has_written.store(true, Relaxed);
        }
        self.flushed(outcome)
    }

    /// Records whether a flush is blocked, and returns `outcome` unchanged. A completed flush does not count as
    /// progress.
    pub fn flushed<T>(&self, outcome: Poll<T>) -> Poll<T> {
        self.0.is_write_waiting.store(outcome.is_pending(), Relaxed);
        outcome
    }

    /// Runs `connection` to completion. Returns `None` instead if the connection has been idle for `limit` (or up to
    /// 25% longer), if it must make room, or if its client has read nothing for `WRITE_TIMEOUT`.
    pub async fn drive<C: Future>(&self, connection: C, limit: Duration) -> Option<C::Output> {
        tokio::select! {
            biased;
            ended = connection => Some(ended),
            () = self.idle_for(limit) => None,
            () = self.displaced() => None,
            () = poll_fn(|cx| self.0.head.get().map_or(Poll::Pending, |head| head.poll_evicted(cx))) => None,
        }
    }

    async fn idle_for(&self, limit: Duration) {
        let mut seen = 0;
        let mut idle_checks = 0;
        let mut stalled = Duration::ZERO;
        while idle_checks < CHECKS && stalled < WRITE_TIMEOUT {
            sleep(limit / CHECKS).await;
            let steps = self.0.steps.load(Relaxed);
            idle_checks = if steps == seen && self.is_idle() { idle_checks + 1 } else { 0 };
            seen = steps;
            let is_stalled = !self.0.has_written.swap(false, Relaxed) && self.0.is_write_waiting.load(Relaxed);
            stalled = if is_stalled { stalled + limit / CHECKS } else { Duration::ZERO };
        }
    }
}

impl Drop for Answering {
    fn drop(&mut self) {
        let state = &self.0.0;
        state.answered_us.store(state.opened.elapsed().as_micros() as u64, Relaxed);
        state.steps.fetch_add(1, Relaxed);
    }
}

impl<B: Body + Unpin> Body for Answer<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let Self { body, revocation, .. } = &mut *self;
        // Ending the stream early is safe, because hyper does not poll a body again after its end.
        if let Some(revocation) = revocation
            && body.size_hint().exact().is_none()
            && revocation.as_mut().poll(cx).is_ready()
        {
            return Poll::Ready(None);
        }
        Pin::new(body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
