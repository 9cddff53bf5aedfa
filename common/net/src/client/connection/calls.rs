//! The pending calls of a connection: the requests that wait to be written, and the partly received responses.

use std::{
    collections::HashMap,
    io, mem,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::{
    Revision,
    encoding::decode_first,
    frame::{MAX_PAYLOAD, invalid, put_frame},
    protocol::Envelope,
    v2::{Answer, Data, Response},
};
use tokio::{
    sync::{Notify, oneshot},
    time::Instant,
};

use crate::{frame::MAX_REQUEST, timing::Timing};

/// The maximum number of bytes waiting to be written. Further requests fail.
const MAX_OUTBOX: usize = 2 * MAX_PAYLOAD;
/// The maximum number of response frames that are joined into one list. Longer lists must be read part by part.
const MAX_PARTS: u32 = 10_000;

/// Why a request was not sent.
#[derive(Debug, thiserror::Error)]
pub(in crate::client) enum NotSent {
    #[error("the connection was lost")]
    Ended,
    #[error("too many requests are waiting to be sent")]
    Full,
    #[error("the request has {0} bytes, more than {MAX_REQUEST}: split it into smaller requests")]
    TooLong(usize),
}

/// A complete response, with the stage timings that the leader reported if the request submitted commands.
pub(super) type Reply = (Response, Option<Timing>);

#[derive(Debug)]
pub(super) struct Calls {
    state: Mutex<State>,
    /// Notified when a request is added to the empty write buffer.
    pub ready: Notify,
    /// Notified to close the connection.
    pub closing: Notify,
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
    reply: oneshot::Sender<Reply>,
    /// The latest stage timings that the leader has reported for the submitted commands.
    timing: Option<Timing>,
    /// The revision and the joined data of the read response's parts that have arrived so far.
    so_far: Option<(Revision, Data)>,
    parts: u32,
    /// Whether part of the response has arrived since the last call of [`Calls::has_advanced`].
    has_advanced: bool,
    /// The answers received so far for the submitted commands.
    answers: Vec<Answer>,
    /// The number of answers to collect before the response is complete; 0 if the request submits no commands.
    expected_answers: usize,
}

impl Calls {
    pub fn new() -> Self {
        Self {
            state: Mutex::default(),
            ready: Notify::new(),
            closing: Notify::new(),
            began: Instant::now(),
            received_ms: AtomicU64::new(0),
        }
    }

    pub fn next_id(&self) -> u64 {
        let mut state = self.lock();
        state.next_id += 1;
        state.next_id
    }

    /// Queues the frame of the request `id`.
    pub fn open(
        &self,
        id: u64,
        kind: u8,
        payload: &[u8],
        expected_answers: usize,
    ) -> Result<oneshot::Receiver<Reply>, NotSent> {
        let (reply, answer) = oneshot::channel();
        let mut state = self.lock();
        if state.ended {
            return Err(NotSent::Ended);
        }
        if state.outbox.len() + payload.len() > MAX_OUTBOX {
            return Err(NotSent::Full);
        }
        let was_empty = state.outbox.is_empty();
        put_frame(&mut state.outbox, kind, payload);
        let answers = Vec::new();
        let waiting =
            Waiting { reply, timing: None, so_far: None, parts: 0, has_advanced: false, answers, expected_answers };
        state.waiting.insert(id, waiting);
        drop(state);
        if was_empty {
            self.ready.notify_one();
        }
        Ok(answer)
    }

    /// Moves the queued request frames into `buffer`, which must be empty, by swapping the two buffers.
    pub fn swap_outbox(&self, buffer: &mut BytesMut) {
        mem::swap(buffer, &mut self.lock().outbox);
    }

    pub fn silence(&self) -> Duration {
        let received = Duration::from_millis(self.received_ms.load(Ordering::Relaxed));
        self.began.elapsed().saturating_sub(received)
    }

    pub fn timing(&self, id: u64) -> Option<Timing> {
        self.lock().waiting.get(&id)?.timing
    }

    pub fn has_advanced(&self, id: u64) -> bool {
        self.lock().waiting.get_mut(&id).is_none_or(|waiting| mem::take(&mut waiting.has_advanced))
    }

    pub fn forget(&self, id: u64) {
        self.lock().waiting.remove(&id);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // A poisoned lock is safe to use: no code panics in the middle of an update, so the state is consistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn note_bytes(&self) {
        let received = self.began.elapsed().as_millis();
        self.received_ms.store(u64::try_from(received).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// Records that part of a response frame has arrived. The request is identified by the id at the start of
    /// `payload`.
    pub fn note_incomplete(&self, payload: &[u8]) {
        self.note_bytes();
        if let Ok((id, _)) = decode_first::<u64>(payload)
            && let Some(waiting) = self.lock().waiting.get_mut(&id)
        {
            waiting.has_advanced = true;
        }
    }

    pub fn note_timing(&self, payload: &[u8]) -> io::Result<()> {
        let (id, timing) = decode_first::<u64>(payload)?;
        if let Some(waiting) = self.lock().waiting.get_mut(&id) {
            waiting.timing = Timing::decode(timing);
        }
        Ok(())
    }

    pub fn dispatch(&self, Envelope { id, mut body }: Envelope<Response>) -> io::Result<()> {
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
        // Ignore the response if its caller has stopped waiting.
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

    pub fn end(&self) {
        let mut state = self.lock();
        state.ended = true;
        state.outbox = BytesMut::new();
        // Dropping the reply senders wakes up the pending requests, which then end without a response.
        let waiting = mem::take(&mut state.waiting);
        drop(state);
        drop(waiting);
    }
}

/// Appends the next part of a list response to the parts received so far.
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
            *more = next_more;
            *resume = next_resume;
        }
        (Data::Holds { holds, more, resume }, Data::Holds { holds: next, more: next_more, resume: next_resume }) => {
            holds.extend(next);
            *more = next_more;
            *resume = next_resume;
        }
        _ => return Err(invalid("the list has parts of different types")),
    }
    Ok(())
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
