//! An open connection to a replica. Many requests share it; each is matched to its answer by id.
//!
//! Requests that arrive together are sent with one write.

use std::{
    collections::HashMap,
    convert::Infallible,
    io, mem,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::{
    NodeId, Revision,
    encoding::{decode_first, encode},
    frame::{MAX_PAYLOAD, put_frame},
    protocol::{self, Envelope},
    v2::{self, Answer, Data, Request, Response, legacy::Downgrade},
    wire::{NEWEST_LEVEL, decode_response},
};
use tokio::{
    sync::{Notify, oneshot},
    time::Instant,
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{Connected, FrameReader, MAX_REQUEST, progress::next_with_progress},
    long_responses::JOINING_LEVEL,
    route::{ROUTED_REQUEST, ROUTING_LEVEL, Route},
    send,
    timing::{TIMING, Timing},
};

/// The maximum number of bytes waiting to be written. Further requests fail.
const MAX_OUTBOX: usize = 2 * MAX_PAYLOAD;
/// A write buffer larger than this is freed after use.
const KEPT_OUTBOX: usize = 1 << 20;
/// The maximum number of parts that are joined. Longer lists must be read part by part.
const MAX_PARTS: u32 = 10_000;

/// Why a request was not sent.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotSent {
    #[error("the connection was lost")]
    Ended,
    #[error("too many requests are waiting to be sent")]
    Full,
    #[error("the request has {0} bytes, more than {MAX_REQUEST}")]
    TooLong(usize),
}

/// A connection. It closes when the last reference to it is dropped.
#[derive(Debug)]
pub(super) struct Connection {
    calls: Arc<Calls>,
    replica: NodeId,
    pub(super) incarnation: u128,
    /// The newest level that the replica knows; `None` if it understands only the frozen types.
    pub(super) newest_level: Option<u8>,
    _task: AbortOnDropHandle<()>,
}

#[derive(Debug)]
struct Calls {
    state: Mutex<State>,
    /// Notified when the outbox gets its first bytes.
    ready: Notify,
    /// Notified to close the connection.
    closing: Notify,
    began: Instant,
    /// When the last byte arrived, in milliseconds after `began`.
    received_ms: AtomicU64,
}

#[derive(Debug, Default)]
struct State {
    next_id: u64,
    waiting: HashMap<u64, Waiting>,
    outbox: BytesMut,
    ended: bool,
}

#[derive(Debug)]
struct Waiting {
    reply: oneshot::Sender<(Response, Option<Timing>)>,
    /// What the leader has last reported of a submission.
    timing: Option<Timing>,
    /// The parts of the answer so far.
    so_far: Option<(Revision, Data)>,
    parts: u32,
    /// Whether some of the response has arrived since [`OpenRequest::has_advanced`] last looked.
    has_advanced: bool,
    /// The answers so far to a submission.
    answers: Vec<Answer>,
    /// How many answers to wait for; 0 if they all come in one frame.
    expected_answers: usize,
}

impl Connection {
    /// Starts using an established connection. When it ends, `on_end` gets the reason, unless the connection was
    /// dropped.
    pub(super) fn start(
        connected: Connected,
        newest_level: Option<u8>,
        on_end: impl FnOnce(&str) + Send + 'static,
    ) -> Self {
        let calls = Arc::new(Calls {
            state: Mutex::default(),
            ready: Notify::new(),
            closing: Notify::new(),
            began: Instant::now(),
            received_ms: AtomicU64::new(0),
        });
        let replica = connected.id;
        let incarnation = connected.incarnation;
        let task = tokio::spawn(run(calls.clone(), connected, on_end));
        Self { calls, replica, incarnation, newest_level, _task: AbortOnDropHandle::new(task) }
    }

    /// Queues a request. The replica may receive it at any time from now on.
    pub(super) fn send(&self, request: &Request) -> Result<OpenRequest, NotSent> {
        self.send_by(None, request)
    }

    pub(super) fn knows_routes(&self) -> bool {
        self.newest_level >= Some(ROUTING_LEVEL)
    }

    /// As [`Connection::send`]. A replica that knows no routes gets the bare request.
    pub(super) fn send_by(&self, route: Option<Route>, request: &Request) -> Result<OpenRequest, NotSent> {
        let (reply, answer) = oneshot::channel();
        let id = {
            let mut state = self.calls.lock();
            state.next_id += 1;
            state.next_id
        };
        let (kind, payload, downgrade) = if let Some(level) = self.newest_level {
            let (older, downgrade) =
                (level < NEWEST_LEVEL).then(|| request_for_level(request, level)).flatten().unzip();
            let body = older.as_ref().unwrap_or(request);
            let downgrade = downgrade.unwrap_or_default();
            match route.filter(|_| self.knows_routes()) {
                Some(route) => (ROUTED_REQUEST, encode(&(id, route, body)), downgrade),
                None => (v2::REQUEST, encode(&Envelope { id, body }), downgrade),
            }
        } else {
            let (body, downgrade) = Downgrade::request(request.clone());
            (protocol::REQUEST, encode(&Envelope { id, body }), downgrade)
        };
        if payload.len() > MAX_REQUEST {
            return Err(NotSent::TooLong(payload.len()));
        }
        let expected_answers = match (request, self.newest_level) {
            (Request::Submit { commands, .. }, Some(NEWEST_LEVEL..)) => commands.len(),
            (Request::Submit { commands, .. }, Some(level)) if level >= JOINING_LEVEL => {
                commands.iter().filter(|command| command.action.min_level() <= level).count()
            }
            _ => 0,
        };
        let mut state = self.calls.lock();
        if state.ended {
            return Err(NotSent::Ended);
        }
        if state.outbox.len() + payload.len() > MAX_OUTBOX {
            return Err(NotSent::Full);
        }
        let was_empty = state.outbox.is_empty();
        put_frame(&mut state.outbox, kind, &payload);
        state.waiting.insert(
            id,
            Waiting {
                reply,
                timing: None,
                so_far: None,
                parts: 0,
                has_advanced: false,
                answers: Vec::new(),
                expected_answers,
            },
        );
        drop(state);
        if was_empty {
            self.calls.ready.notify_one();
        }
        Ok(OpenRequest { calls: self.calls.clone(), id, answer, timing: None, replica: self.replica, downgrade })
    }

    /// How long nothing has arrived from the replica.
    pub(super) fn silence(&self) -> Duration {
        let received = Duration::from_millis(self.calls.received_ms.load(Ordering::Relaxed));
        self.calls.began.elapsed().saturating_sub(received)
    }

    /// Closes the connection. Open requests end without an answer.
    pub(super) fn close(&self) {
        self.calls.closing.notify_one();
    }
}

/// An open request. Dropping it discards the answer.
#[derive(Debug)]
pub(super) struct OpenRequest {
    calls: Arc<Calls>,
    id: u64,
    answer: oneshot::Receiver<(Response, Option<Timing>)>,
    timing: Option<Timing>,
    replica: NodeId,
    downgrade: Downgrade,
}

impl OpenRequest {
    /// The complete answer; `None` if the connection was lost. Cancel-safe.
    pub(super) async fn answer(&mut self) -> Option<Response> {
        let (response, timing) = (&mut self.answer).await.ok()?;
        self.timing = timing;
        Some(self.downgrade.response(self.replica, response))
    }

    /// What the leader has last reported of a submission, with its response or without one.
    pub(super) fn timing(&self) -> Option<Timing> {
        self.timing.or_else(|| self.calls.lock().waiting.get(&self.id)?.timing)
    }

    /// Whether bytes of the response have arrived since the last call.
    pub(super) fn has_advanced(&self) -> bool {
        self.calls.lock().waiting.get_mut(&self.id).is_none_or(|waiting| mem::take(&mut waiting.has_advanced))
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        self.calls.lock().waiting.remove(&self.id);
    }
}

impl Calls {
    fn lock(&self) -> MutexGuard<'_, State> {
        // No code panics in the middle of a change, so the state is consistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note_bytes(&self) {
        let received = self.began.elapsed().as_millis();
        self.received_ms.store(u64::try_from(received).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// Every response begins with its id.
    fn note_incomplete(&self, payload: &[u8]) {
        self.note_bytes();
        if let Ok((id, _)) = decode_first::<u64>(payload)
            && let Some(waiting) = self.lock().waiting.get_mut(&id)
        {
            waiting.has_advanced = true;
        }
    }

    fn note_timing(&self, payload: &[u8]) -> io::Result<()> {
        let (id, timing) = decode_first::<u64>(payload)?;
        if let Some(waiting) = self.lock().waiting.get_mut(&id) {
            waiting.timing = Timing::decode(timing);
        }
        Ok(())
    }

    fn dispatch(&self, Envelope { id, mut body }: Envelope<Response>) -> io::Result<()> {
        let mut state = self.lock();
        if let Response::Submitted(submitted) = &mut body
            && let Some(waiting) = state.waiting.get_mut(&id)
            && submitted.answers.len() < waiting.expected_answers
        {
            waiting.answers.append(&mut submitted.answers);
            if waiting.answers.len() < waiting.expected_answers {
                return Ok(());
            }
            submitted.answers = mem::take(&mut waiting.answers);
        }
        let Response::Read { revision, data, last } = body else {
            if let Some(waiting) = state.waiting.remove(&id) {
                let _gone = waiting.reply.send((body, waiting.timing));
            }
            return Ok(());
        };
        // The caller has gone away.
        let Some(waiting) = state.waiting.get_mut(&id) else { return Ok(()) };
        waiting.parts += 1;
        waiting.has_advanced = true;
        match &mut waiting.so_far {
            None => waiting.so_far = Some((revision, data)),
            Some((first, so_far)) if *first == revision && waiting.parts <= MAX_PARTS => append(so_far, data)?,
            Some(_) => return Err(invalid("the list has parts of different revisions, or too many parts")),
        }
        if last
            && let Some(waiting) = state.waiting.remove(&id)
            && let Some((revision, data)) = waiting.so_far
        {
            let _gone = waiting.reply.send((Response::Read { revision, data, last }, None));
        }
        Ok(())
    }

    fn end(&self) {
        let mut state = self.lock();
        state.ended = true;
        state.outbox = BytesMut::new();
        // Dropping the senders ends the open requests.
        let waiting = mem::take(&mut state.waiting);
        drop(state);
        drop(waiting);
    }
}

/// As [`Downgrade::request_for_level`], but no command is held back only because of its hints.
fn request_for_level(request: &Request, level: u8) -> Option<(Request, Downgrade)> {
    let downgraded = Downgrade::request_for_level(request, level)?;
    let mut request = request.clone();
    let Request::Submit { commands, .. } = &mut request else { return Some(downgraded) };
    commands.iter_mut().for_each(|command| command.action.drop_hints_above(level));
    Some(Downgrade::request_for_level(&request, level).unwrap_or((request, Downgrade::default())))
}

/// Appends the next part of a list.
fn append(so_far: &mut Data, next: Data) -> io::Result<()> {
    match (so_far, next) {
        (Data::Items { items, more }, Data::Items { items: next, more: next_more }) => {
            items.extend(next);
            *more = next_more;
        }
        (
            Data::Orders { orders, more, resume },
            Data::Orders { orders: next, more: next_more, resume: next_resume },
        ) => {
            orders.extend(next);
            (*more, *resume) = (next_more, next_resume);
        }
        (Data::Holds { holds, more, resume }, Data::Holds { holds: next, more: next_more, resume: next_resume }) => {
            holds.extend(next);
            (*more, *resume) = (next_more, next_resume);
        }
        _ => return Err(invalid("the list has parts of different types")),
    }
    Ok(())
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
        mem::swap(&mut batch, &mut calls.lock().outbox);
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

fn invalid(message: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_every_list_are_joined() {
        let lists = [
            |more| Data::Items { items: Vec::new(), more },
            |more| Data::Orders { orders: Vec::new(), more, resume: None },
            |more| Data::Holds { holds: Vec::new(), more, resume: None },
        ];
        for (at, list) in lists.iter().enumerate() {
            let mut so_far = list(false);
            append(&mut so_far, list(true)).unwrap();
            assert_eq!(so_far, list(true), "the last part says whether there is more");
            assert!(append(&mut so_far, lists[(at + 1) % lists.len()](true)).is_err());
        }
    }
}
