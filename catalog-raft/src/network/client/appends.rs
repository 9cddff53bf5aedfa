//! One run of pipelined appends to a follower: requests go out as they come, and answers come back in order.

use std::{io, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    encoding::decode,
    frame::{Frame, put_frame},
};
use futures::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{
    network::{
        channel::{OpenConnection, timed_out},
        wire::{AppendAnswer, AppendFrame, kind},
    },
    raft::TypeConfig,
};

type AppendResult = openraft::raft::AppendResult<TypeConfig>;

pub(super) struct AppendSession<'s, S> {
    carries_entries: bool,
    /// For each response.
    timeout: Duration,
    connection: &'s mut OpenConnection,
    /// `None` once it has ended.
    requests: Option<S>,
    first: Option<AppendEntriesRequest<TypeConfig>>,
    /// When the oldest request in flight must be answered.
    answer_by: Instant,
}

impl<'s, S> AppendSession<'s, S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
{
    /// Sends `first` and then `requests`. `carries_entries` is false on a connection for heartbeats.
    pub fn new(
        connection: &'s mut OpenConnection,
        carries_entries: bool,
        timeout: Duration,
        first: AppendEntriesRequest<TypeConfig>,
        requests: S,
    ) -> Self {
        let (first, requests) = (Some(first), Some(requests));
        Self { carries_entries, timeout, connection, requests, first, answer_by: Instant::now() }
    }

    /// The next answer, and the session if it goes on.
    pub async fn next(mut self) -> Option<(io::Result<AppendResult>, Option<Self>)> {
        match self.next_answer().await {
            Ok(Some(answer)) if answer.is_ok() => Some((Ok(answer), Some(self))),
            Ok(None) => None,
            // After a refusal the follower answers none of the later requests.
            Ok(Some(refusal)) => {
                self.connection.discard();
                Some((Ok(refusal), None))
            }
            Err(error) => {
                self.connection.discard();
                Some((Err(error), None))
            }
        }
    }

    /// Sends requests until an answer comes; `None` when all are sent and answered.
    async fn next_answer(&mut self) -> io::Result<Option<AppendResult>> {
        if let Some(first) = self.first.take() {
            self.send(&first).await?;
        }
        loop {
            let Some(requests) = &mut self.requests else {
                if self.connection.in_flight() == 0 {
                    return Ok(None);
                }
                let frame = answer_in_time(self.connection, self.answer_by).await?;
                return self.last_buffered(frame).map(Some);
            };
            tokio::select! {
                biased;
                answer = answer_in_time(self.connection, self.answer_by), if self.connection.in_flight() > 0 => {
                    return self.last_buffered(answer?).map(Some);
                }
                request = requests.next() => match request {
                    Some(request) => self.send(&request).await?,
                    None => self.requests = None,
                },
            }
        }
    }

    /// The last of the answers that have already arrived. It includes what those before it say, and each costs Raft some time.
    fn last_buffered(&mut self, mut frame: Frame) -> io::Result<AppendResult> {
        self.answer_by = Instant::now() + self.timeout;
        loop {
            let answer = decode::<AppendAnswer>(&frame.payload)?;
            if self.connection.in_flight() > 0
                && matches!(answer, AppendAnswer::Matching(_))
                && let Some(next) = self.connection.buffered_answer(kind::APPEND_ANSWER)?
            {
                frame = next;
            } else {
                return Ok(answer.into());
            }
        }
    }

    async fn send(&mut self, request: &AppendEntriesRequest<TypeConfig>) -> io::Result<()> {
        if request.entries.is_empty() && self.carries_entries {
            // It only tells the follower what is committed. Clients that wait for an answer come first: a follower on this
            // machine that applies their commands takes a core from them.
            tokio::task::yield_now().await;
        }
        let mut bytes = BytesMut::new();
        put_frame(&mut bytes, kind::APPEND, &AppendFrame::encode(request));
        if self.connection.in_flight() == 0 {
            self.answer_by = Instant::now() + self.timeout;
        }
        timeout(self.timeout, self.connection.send(&bytes))
            .await
            .unwrap_or_else(|_| Err(timed_out("the sending of entries")))
    }
}

async fn answer_in_time(connection: &mut OpenConnection, answer_by: Instant) -> io::Result<Frame> {
    timeout_at(answer_by, connection.answer(kind::APPEND_ANSWER))
        .await
        .unwrap_or_else(|_| Err(timed_out("the response to an append")))
}
