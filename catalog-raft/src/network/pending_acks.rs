//! Buffers responses to appends, so that redundant responses cost no extra message.
//!
//! A follower also responds to an append that only commits earlier entries, and that response repeats the previous one.
//! Sending it alone would cost a message and a wake-up for no new information, so it is sent with the next response
//! that differs.

use std::time::Duration;

use bytes::BytesMut;
use catalog_model::{encoding::encode, frame::put_frame};
use tokio::time::Instant;

use super::wire::{AppendAnswer, kind};

/// How long a response that repeats the previous one may be delayed: far less than the leader's timeout, and much
/// longer than the gap between entries under load.
const MAX_DELAY: Duration = Duration::from_millis(20);

/// The unsent append responses of one connection.
#[derive(Debug)]
pub(super) struct PendingAcks {
    bytes: BytesMut,
    last: Option<AppendAnswer>,
    due: Instant,
}

impl PendingAcks {
    pub fn new() -> Self {
        Self { bytes: BytesMut::new(), last: None, due: Instant::now() }
    }

    pub fn add(&mut self, answer: AppendAnswer, now: Instant) {
        if self.bytes.is_empty() {
            self.due = now + MAX_DELAY;
        }
        put_frame(&mut self.bytes, kind::APPEND_ANSWER, &encode(&answer));
        if self.last.as_ref() != Some(&answer) {
            self.last = Some(answer);
            self.due = now;
        }
    }

    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// When the pending answers must be sent.
    pub fn due(&self) -> Instant {
        self.due
    }

    /// Takes all pending answers, as frames.
    pub fn take(&mut self) -> BytesMut {
        self.bytes.split()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::codec::StoredLogId;

    fn matching(index: u64) -> AppendAnswer {
        AppendAnswer::Matching(Some(StoredLogId { term: 1, index }))
    }

    /// The number of answers in `bytes`.
    fn count(mut bytes: BytesMut) -> usize {
        std::iter::from_fn(|| catalog_model::frame::take_frame(&mut bytes).unwrap()).count()
    }

    #[test]
    fn an_answer_without_news_waits_for_one_with_news_but_not_forever() {
        let (mut pending, now) = (PendingAcks::new(), Instant::now());
        pending.add(matching(1), now);
        assert_eq!((pending.due(), count(pending.take())), (now, 1), "the first is new");
        pending.add(matching(1), now);
        pending.add(matching(1), now + MAX_DELAY / 2);
        assert_eq!(pending.due(), now + MAX_DELAY, "counted from the first that waits");
        pending.add(matching(2), now + MAX_DELAY / 2);
        assert_eq!((pending.due(), count(pending.take())), (now + MAX_DELAY / 2, 3), "all go together");
        pending.add(AppendAnswer::Conflict(StoredLogId { term: 1, index: 2 }), now);
        assert_eq!(pending.due(), now);
    }
}
