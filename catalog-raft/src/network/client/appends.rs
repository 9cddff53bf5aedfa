//! One session of pipelined appends to a follower: requests are sent as they arrive, and responses come back in order.
//!
//! A large append is sent in parts (`window.rs`). Each part's receipt restarts the timeout, so an append may take as
//! long as its link needs.

use std::{io, time::Duration};

use bytes::{Bytes, BytesMut};
use catalog_model::{
    encoding::decode,
    frame::{Frame, put_frame},
};
use catalog_net::frame::Purpose;
use futures::{Stream, StreamExt};
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{
    network::{
        channel::{Destination, OpenConnection, timed_out},
        frame_kind::expected,
        window::Window,
        wire::{AppendAnswer, AppendFrame, kind},
    },
    raft::TypeConfig,
};

type AppendResult = openraft::raft::AppendResult<TypeConfig>;

/// Appends larger than this are sent in parts. Batches of orders are rarely that large.
const MAX_WHOLE_BYTES: usize = 16 << 10;

pub(super) struct AppendSession<'s, S> {
    to: &'s Destination,
    /// The timeout for each response.
    timeout: Duration,
    connection: &'s mut OpenConnection,
    /// Raft's stream of requests, or `None` once the stream has ended.
    requests: Option<S>,
    first: Option<AppendEntriesRequest<TypeConfig>>,
    /// When the oldest request in flight must be answered.
    answer_by: Instant,
    window: Window,
    /// The unsent rest of a large append. Later requests wait until it is sent.
    unsent: Bytes,
    /// Whether the next response belongs to our own check of the follower's log, not to a request from Raft. That
    /// response is passed on only if it is a refusal.
    is_checking: bool,
}

impl<'s, S> AppendSession<'s, S>
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
{
    /// Creates a session that sends `first` and then `requests` over `connection`.
    pub fn new(
        connection: &'s mut OpenConnection,
        to: &'s Destination,
        timeout: Duration,
        first: AppendEntriesRequest<TypeConfig>,
        requests: S,
    ) -> Self {
        Self {
            to,
            timeout,
            connection,
            requests: Some(requests),
            first: Some(first),
            answer_by: Instant::now(),
            window: to.own.transfers.new_window(),
            unsent: Bytes::new(),
            is_checking: false,
        }
    }

    /// Returns the next response, together with the session unless it has ended.
    pub async fn next(mut self) -> Option<(io::Result<AppendResult>, Option<Self>)> {
        match self.next_answer().await {
            Ok(Some(answer)) if answer.is_ok() => Some((Ok(answer), Some(self))),
            Ok(None) => None,
            // After a refusal the follower answers none of the later requests.
            refusal_or_error => {
                self.connection.discard();
                Some((refusal_or_error.transpose()?, None))
            }
        }
    }

    /// Sends requests until a response arrives. Returns `None` when all requests have been sent and answered.
    async fn next_answer(&mut self) -> io::Result<Option<AppendResult>> {
        if let Some(first) = self.first.take() {
            self.send(&first).await?;
            if !self.unsent.is_empty() {
                // Check with an empty append first: Raft may still be searching for the end of the follower's log, and
                // a wrong guess must not cost megabytes.
                self.send(&AppendEntriesRequest { entries: Vec::new(), ..first }).await?;
                self.is_checking = true;
            }
        }
        loop {
            self.send_parts().await?;
            let is_waiting = self.connection.in_flight() > 0;
            let frame = match &mut self.requests {
                Some(requests) if self.unsent.is_empty() => tokio::select! {
                    biased;
                    frame = answer_in_time(self.connection, self.answer_by), if is_waiting => frame?,
                    request = requests.next() => {
                        match request {
                            Some(request) => self.send(&request).await?,
                            None => self.requests = None,
                        }
                        continue;
                    }
                },
                _ if is_waiting => tokio::select! {
                    biased;
                    frame = answer_in_time(self.connection, self.answer_by) => frame?,
                    () = self.window.due() => continue,
                },
                _ => return Ok(None),
            };
            if let Some(answer) = self.last_buffered(frame)? {
                return Ok(Some(answer.into()));
            }
        }
    }

    /// Consumes `first` and all responses that have already arrived, and returns the first refusal or else the last
    /// acknowledgement. That acknowledgement implies the earlier ones, and each would cost Raft some time.
    fn last_buffered(&mut self, first: Frame) -> io::Result<Option<AppendAnswer>> {
        let now = Instant::now();
        self.answer_by = now + self.timeout;
        let mut next = Some(first);
        let mut last = None;
        while let Some(frame) = next {
            if frame.kind == kind::APPEND_RECEIPT {
                self.to.own.transfers.delivered(self.to.target, self.window.receipt(now));
            } else {
                match decode(&expected(frame, kind::APPEND_ANSWER)?.payload)? {
                    AppendAnswer::Matching(_) if self.is_checking => self.is_checking = false,
                    matching @ AppendAnswer::Matching(_) => last = Some(matching),
                    refusal => return Ok(Some(refusal)),
                }
            }
            next = self.connection.buffered_answer()?;
        }
        Ok(last)
    }

    /// Sends a small request at once, and leaves a large request for [`Self::send_parts`].
    async fn send(&mut self, request: &AppendEntriesRequest<TypeConfig>) -> io::Result<()> {
        if request.entries.is_empty() && self.to.purpose == Purpose::RaftData {
            // This request only carries the commit index, so answer waiting clients first: a follower on the same
            // machine would compete with them for a core while it applies the entries.
            tokio::task::yield_now().await;
        }
        let payload = AppendFrame::encode(request);
        if payload.len() > MAX_WHOLE_BYTES {
            self.unsent = payload.into();
            return Ok(());
        }
        self.send_frame(kind::APPEND, &payload).await
    }

    /// Sends as much of a large append as the flow-control window allows.
    async fn send_parts(&mut self) -> io::Result<()> {
        while !self.unsent.is_empty()
            && let Some(bytes) = self.window.next_part(self.unsent.len(), Instant::now())
        {
            self.send_frame(kind::APPEND_PART, &self.unsent.slice(..bytes)).await?;
            if bytes == self.unsent.len() {
                self.send_frame(kind::APPEND, &[]).await?;
            }
            self.unsent = self.unsent.slice(bytes..);
        }
        Ok(())
    }

    async fn send_frame(&mut self, kind: u8, payload: &[u8]) -> io::Result<()> {
        let mut bytes = BytesMut::new();
        put_frame(&mut bytes, kind, payload);
        if self.connection.in_flight() == 0 {
            self.answer_by = Instant::now() + self.timeout;
        }
        timeout(self.timeout, self.connection.send(&bytes))
            .await
            .unwrap_or_else(|_| Err(timed_out("the sending of entries")))
    }
}

impl<S> Drop for AppendSession<'_, S> {
    fn drop(&mut self) {
        // Do not reuse the connection, or the follower would treat the next session's parts as the rest of this append.
        if !self.unsent.is_empty() {
            self.connection.discard();
        }
    }
}

async fn answer_in_time(connection: &mut OpenConnection, answer_by: Instant) -> io::Result<Frame> {
    timeout_at(answer_by, connection.any_answer()).await.unwrap_or_else(|_| Err(timed_out("the response to an append")))
}
