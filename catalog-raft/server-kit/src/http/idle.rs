//! Closes connections on which nothing happens, or whose client has stopped reading.
//!
//! hyper's own timer (`header_read_timeout`) also runs while a client is still reading an answer that hyper has buffered, and would
//! cut it off.

use std::{
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    task::{Context, Poll},
    time::Duration,
};

use hyper::body::{Body, Frame, SizeHint};
use tokio::time::sleep;

use super::revocation::Revocation;

/// How often a connection is looked at in the time that it may be idle.
const CHECKS: u32 = 4;
/// How long a response may wait for a client that reads nothing.
pub(super) const WRITE_TIMEOUT: Duration = Duration::from_secs(300);

/// What happens on a connection. Bytes of an unfinished request do not count, so that sending them slowly does not keep it open.
#[derive(Debug, Clone, Default)]
pub(super) struct Activity(Arc<State>);

#[derive(Debug, Default)]
struct State {
    /// Requests that came and requests that were answered, counted together: odd while one is being answered.
    steps: AtomicU64,
    /// Whether the client has yet to read before more can be written.
    is_write_waiting: AtomicBool,
    /// Whether anything was written since the last check.
    has_written: AtomicBool,
}

/// A request that is being answered, until this is dropped.
#[derive(Debug)]
pub(super) struct Answering(Activity);

/// The body of an answer. hyper drops it once it has all of it, or the client is gone.
pub(super) struct Answer<B> {
    pub body: B,
    pub revocation: Option<Revocation>,
    #[expect(dead_code, reason = "it is only dropped")]
    pub answering: Answering,
}

impl Activity {
    pub fn begin_answer(&self) -> Answering {
        self.0.steps.fetch_add(1, Relaxed);
        Answering(self.clone())
    }

    /// Takes note of what became of a write.
    pub fn written<T>(&self, outcome: Poll<T>) -> Poll<T> {
        if outcome.is_ready() {
            self.0.has_written.store(true, Relaxed);
        }
        self.flushed(outcome)
    }

    /// Takes note of what became of a flush, which is no progress by itself.
    pub fn flushed<T>(&self, outcome: Poll<T>) -> Poll<T> {
        self.0.is_write_waiting.store(outcome.is_pending(), Relaxed);
        outcome
    }

    /// Drives a connection to its end, or gives it up (`None`) after it has been idle for `limit`, or up to a quarter longer.
    pub async fn drive<C: Future>(&self, connection: C, limit: Duration) -> Option<C::Output> {
        tokio::select! {
            biased;
            ended = connection => Some(ended),
            () = self.idle_for(limit) => None,
        }
    }

    async fn idle_for(&self, limit: Duration) {
        let mut seen = 0;
        let mut idle_checks = 0;
        let mut stalled = Duration::ZERO;
        while idle_checks < CHECKS && stalled < WRITE_TIMEOUT {
            sleep(limit / CHECKS).await;
            let steps = self.0.steps.load(Relaxed);
            let is_idle = steps == seen && steps.is_multiple_of(2) && !self.0.is_write_waiting.load(Relaxed);
            idle_checks = if is_idle { idle_checks + 1 } else { 0 };
            seen = steps;
            let is_stalled = !self.0.has_written.swap(false, Relaxed) && self.0.is_write_waiting.load(Relaxed);
            stalled = if is_stalled { stalled + limit / CHECKS } else { Duration::ZERO };
        }
    }
}

impl Drop for Answering {
    fn drop(&mut self) {
        self.0.0.steps.fetch_add(1, Relaxed);
    }
}

impl<B: Body + Unpin> Body for Answer<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let Self { body, revocation, .. } = &mut *self;
        // hyper does not poll a body again after its end.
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
