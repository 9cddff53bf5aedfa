//! An open connection to a replica. Many requests share it, and each response is matched to its request by id.
//!
//! Requests that are queued at the same time are sent with one write.

mod calls;

use std::{convert::Infallible, io, sync::Arc, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    NodeId,
    encoding::encode,
    levels::NEWEST_LEVEL,
    protocol::Envelope,
    v2::{self, Downgrade, Request, Response},
    wire::decode_response,
};
use tokio::sync::oneshot;
use tokio_util::task::AbortOnDropHandle;

pub(super) use self::calls::NotSent;
use self::calls::{Calls, Reply};
use crate::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{Connected, FrameReader, MAX_REQUEST, progress::next_with_progress},
    route::{ROUTED_REQUEST, Route},
    send,
    timing::{TIMING, Timing},
};

/// A write buffer with a larger capacity than this many bytes is freed after use instead of being reused.
const KEPT_OUTBOX: usize = 1 << 20;

/// A multiplexed connection to one replica. It closes when the last reference to it is dropped.
#[derive(Debug)]
pub(super) struct Connection {
    calls: Arc<Calls>,
    replica: NodeId,
    pub(super) incarnation: u128,
    /// The newest feature level that the replica supports.
    pub(super) newest_level: u8,
    _task: AbortOnDropHandle<()>,
}

impl Connection {
    /// Starts the task that reads from and writes to an established connection. `on_end` is called with the reason when
    /// the connection ends, but not if the `Connection` is dropped.
    pub(super) fn start(connected: Connected, newest_level: u8, on_end: impl FnOnce(&str) + Send + 'static) -> Self {
        let calls = Arc::new(Calls::new());
        let Connected { id: replica, incarnation, .. } = connected;
        let task = tokio::spawn(run(calls.clone(), connected, on_end));
        Self { calls, replica, incarnation, newest_level, _task: AbortOnDropHandle::new(task) }
    }

    /// Queues a request. The replica may receive it at any time from now on.
    pub(super) fn send(&self, request: &Request) -> Result<OpenRequest, NotSent> {
        self.send_by(None, request)
    }

    /// Queues a request with an optional relay `route`.
    pub(super) fn send_by(&self, route: Option<Route>, request: &Request) -> Result<OpenRequest, NotSent> {
        let id = self.calls.next_id();
        let level = self.newest_level;
        let downgraded = (level < NEWEST_LEVEL).then(|| Downgrade::request_for_level(request, level));
        let (older, downgrade) = downgraded.flatten().unzip();
        let body = older.as_ref().unwrap_or(request);
        let (kind, payload) = match route {
            Some(route) => (ROUTED_REQUEST, encode(&(id, route, body))),
            None => (v2::REQUEST, encode(&Envelope { id, body })),
        };
        if payload.len() > MAX_REQUEST {
            return Err(NotSent::TooLong(payload.len()));
        }
        let expected_answers = if let Request::Submit { commands, .. } = body { commands.len() } else { 0 };
        let downgrade = downgrade.unwrap_or_default();
        let answer = self.calls.open(id, kind, &payload, expected_answers)?;
        Ok(OpenRequest { calls: self.calls.clone(), id, answer, timing: None, replica: self.replica, downgrade })
    }

    /// The time since the last byte arrived from the replica.
    pub(super) fn silence(&self) -> Duration {
        self.calls.silence()
    }

    /// Closes the connection. Pending requests end without a response.
    pub(super) fn close(&self) {
        self.calls.closing.notify_one();
    }
}

/// A request that is waiting for its response. Dropping it discards the response.
#[derive(Debug)]
pub(super) struct OpenRequest {
    calls: Arc<Calls>,
    id: u64,
    answer: oneshot::Receiver<Reply>,
    timing: Option<Timing>,
    replica: NodeId,
    downgrade: Downgrade,
}

impl OpenRequest {
    /// Waits for the complete response. Returns `None` if the connection was lost. Cancel-safe.
    pub(super) async fn answer(&mut self) -> Option<Response> {
        let (response, timing) = (&mut self.answer).await.ok()?;
        self.timing = timing;
        Some(self.downgrade.response(self.replica, response))
    }

    /// The latest stage timings that the leader has reported for this request, even if the response has not arrived.
    pub(super) fn timing(&self) -> Option<Timing> {
        self.timing.or_else(|| self.calls.timing(self.id))
    }

    /// Whether bytes of the response have arrived since the last call.
    pub(super) fn has_advanced(&self) -> bool {
        self.calls.has_advanced(self.id)
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        self.calls.forget(self.id);
    }
}

async fn run(calls: Arc<Calls>, connected: Connected, on_end: impl FnOnce(&str)) {
    let Err(why) = tokio::select! {
        ended = read(&calls, connected.reader) => ended,
        ended = write(&calls, connected.writer) => ended,
        () = calls.closing.notified() => Err(io::Error::new(io::ErrorKind::TimedOut, "it does not answer")),
    };
    calls.end();
    on_end(&why.to_string());
}

async fn read(calls: &Calls, mut reader: FrameReader<OwnedReadHalf>) -> io::Result<Infallible> {
    loop {
        let Some(frame) = next_with_progress(&mut reader, |payload| calls.note_incomplete(payload)).await? else {
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the connection was closed"));
        };
        calls.note_bytes();
        match frame.kind {
            TIMING => calls.note_timing(&frame.payload)?,
            kind => calls.dispatch(decode_response(kind, &frame.payload)?)?,
        }
    }
}

async fn write(calls: &Calls, mut writer: OwnedWriteHalf) -> io::Result<Infallible> {
    let mut batch = BytesMut::new();
    loop {
        calls.swap_outbox(&mut batch);
        if batch.is_empty() {
            calls.ready.notified().await;
            // On a multi-threaded runtime, a notified task runs next. Yielding lets other ready tasks add their
            // requests first.
            tokio::task::yield_now().await;
            continue;
        }
        send(&mut writer, &batch).await?;
        if batch.capacity() > KEPT_OUTBOX {
            batch = BytesMut::new();
        } else {
            batch.clear();
        }
    }
}
