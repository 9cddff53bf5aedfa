//! Reads from a connection so that a request's head (its first line and headers) takes little time and memory. hyper
//! collects a head in its read buffer, which never shrinks.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use http_api::body::budget::{Budget, FREE};
use hyper::rt::{Read, ReadBufCursor};
use hyper_util::rt::TokioIo;
use tokio::{
    io::{AsyncRead, AsyncReadExt},
    time::{Sleep, sleep},
};

use super::idle::Activity;

/// How long the rest of a head may take after its first bytes.
pub(super) const HEAD_TIMEOUT: Duration = Duration::from_secs(10);
/// The most bytes in one read. hyper doubles its buffer whenever a read fills it, so one long body would otherwise
/// leave the connection with a buffer as large as the longest head.
const MAX_READ: u64 = (16 << 10) - 1;
/// What a parameter of a query counts as, in bytes. It can be sent in two bytes, but is parsed into two strings.
const PARAMETER_BYTES: usize = 16;

/// The head that a connection is receiving.
#[derive(Debug)]
pub(super) struct Head {
    budget: Budget,
    /// The connection's [`Activity::awaited_request`] when `bytes` were read.
    request: Option<u64>,
    bytes: usize,
    deadline: Option<Pin<Box<Sleep>>>,
    /// Whether the other connections have had a turn since the last read.
    has_yielded: bool,
}

impl Head {
    pub fn new(budget: Budget) -> Self {
        Self { budget, request: None, bytes: 0, deadline: None, has_yielded: false }
    }

    /// Reads the next bytes of `stream`. Fails if a head has begun, and its rest has not arrived in time.
    pub fn poll_read(
        &mut self,
        stream: &mut (impl AsyncRead + Unpin),
        activity: &Activity,
        cx: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        let request = activity.awaited_request();
        if request.is_none() || request != self.request {
            self.request = request;
            self.bytes = 0;
            self.deadline = None;
        }
        // hyper reads again before the request has begun, so all bytes so far belong to the head.
        if self.bytes > FREE {
            activity.hold(&self.budget, self.bytes + MAX_READ as usize);
            // An evicted connection frees its bytes only when it runs, so a long head grows by one read in each turn.
            if !self.has_yielded {
                self.has_yielded = true;
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
        }
        let mut limited = TokioIo::new(stream.take(MAX_READ));
        let read = Pin::new(&mut limited).poll_read(cx, buffer);
        // The deadline must not cut off the previous response, which the client may still be reading.
        if read.is_pending() && self.bytes > 0 && activity.is_idle() {
            ready!(self.deadline.get_or_insert_with(|| Box::pin(sleep(HEAD_TIMEOUT))).as_mut().poll(cx));
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        self.has_yielded = false;
        self.bytes += (MAX_READ - limited.inner().limit()) as usize;
        read
    }
}

/// Charges a connection for a query that has very many parameters.
pub(super) fn charge_query(activity: &Activity, budget: &Budget, query: &str) {
    if query.len() * PARAMETER_BYTES > FREE {
        let bytes = query.matches('&').count() * PARAMETER_BYTES;
        if bytes > FREE {
            activity.hold(budget, bytes);
        }
    }
}
