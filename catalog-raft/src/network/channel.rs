//! A channel to one peer for one purpose. It connects on first use, and reconnects after a failure.
//!
//! If a call is cancelled, a pending attempt to connect continues. But a connection with an unanswered request is
//! replaced, so that a late response is never mistaken for the response to another request.

use std::{
    collections::HashMap,
    io,
    ops::{Deref, DerefMut},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use catalog_model::{NodeId, frame::Frame};
use catalog_net::frame::{Connected, Purpose};
use tokio::{task::JoinSet, time::timeout};

use super::{frame_kind::expected, identity::Identity};
use crate::raft::Peer;

/// How long a connection and its handshake may take, on top of the measured round trips.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(400);
/// If an attempt to connect takes this long, another is started in parallel, because TCP retransmits a lost SYN only
/// after a second.
const NEXT_ATTEMPT_AFTER: Duration = Duration::from_millis(100);
/// The maximum number of concurrent attempts to connect to one peer.
const MAX_ATTEMPTS: usize = 8;

/// A channel to one peer for one purpose.
#[derive(Debug)]
pub(super) struct Channel {
    to: Destination,
    pub connect_timeout: Duration,
    attempts: JoinSet<io::Result<Connected>>,
    open: Option<OpenConnection>,
}

/// The peer that a channel connects to, the connection's purpose, and this replica's own identity.
#[derive(Debug, Clone)]
pub(super) struct Destination {
    pub own: Arc<Identity>,
    pub target: NodeId,
    pub peer: Peer,
    pub purpose: Purpose,
}

/// A connection and the number of its unanswered requests.
#[derive(Debug)]
pub(super) struct OpenConnection {
    connected: Connected,
    unanswered: usize,
    /// Whether the connection must not be reused, because it has failed or a request may have been partly written.
    is_broken: bool,
}

impl Channel {
    pub fn new(to: Destination) -> Self {
        Self { to, connect_timeout: CONNECT_TIMEOUT, attempts: JoinSet::new(), open: None }
    }

    /// The timeout for a request to this peer: `nearby`, the timeout on a local network, extended for the link's
    /// round-trip time.
    pub fn timeout(&self, nearby: Duration) -> Duration {
        self.to.own.links.timeout(self.to.target, nearby)
    }

    /// Whether the channel has a usable connection.
    pub fn is_open(&self) -> bool {
        self.open.as_ref().is_some_and(OpenConnection::is_usable)
    }

    /// The current connection, or a new one.
    pub async fn open(&mut self) -> io::Result<&mut OpenConnection> {
        let open = match self.open.take().filter(OpenConnection::is_usable) {
            Some(open) => open,
            None => OpenConnection { connected: self.connect().await?, unanswered: 0, is_broken: false },
        };
        Ok(self.open.insert(open))
    }

    /// Sends a request and returns the answer. The peer may receive the request twice.
    pub async fn ask(&mut self, asks: &[u8], answers: u8) -> io::Result<Frame> {
        // If an existing connection fails, retry on a new connection: the peer may have restarted since the last use.
        if self.is_open()
            && let Ok(answer) = self.ask_once(asks, answers).await
        {
            return Ok(answer);
        }
        self.ask_once(asks, answers).await
    }

    async fn ask_once(&mut self, asks: &[u8], answers: u8) -> io::Result<Frame> {
        let open = self.open().await?;
        let answer = match open.send(asks).await {
            Ok(()) => open.answer(answers).await,
            Err(error) => Err(error),
        };
        answer.inspect_err(|_| self.open = None)
    }

    /// Returns a new connection, reusing an attempt that a cancelled call has started if possible.
    pub async fn connect(&mut self) -> io::Result<Connected> {
        while let Some(ended) = self.attempts.try_join_next() {
            // Ignore earlier attempts that failed: the peer may be reachable by now.
            if let Ok(Ok(connected)) = ended {
                return Ok(self.connected(connected));
            }
        }
        loop {
            if self.attempts.len() < MAX_ATTEMPTS {
                self.attempts.spawn(self.to.clone().connect_within(self.connect_timeout));
            }
            if let Ok(Some(ended)) = timeout(self.timeout(NEXT_ATTEMPT_AFTER), self.attempts.join_next()).await {
                return ended.map_err(io::Error::other)?.map(|connected| self.connected(connected));
            }
        }
    }

    fn connected(&mut self, connected: Connected) -> Connected {
        self.attempts.abort_all();
        self.attempts = JoinSet::new();
        connected
    }
}

impl Destination {
    pub async fn connect(self) -> io::Result<Connected> {
        self.connect_within(CONNECT_TIMEOUT).await
    }

    async fn connect_within(self, nearby: Duration) -> io::Result<Connected> {
        let within = self.own.links.timeout(self.target, nearby);
        let connected = self.own.connect(self.target, &self.peer.address, self.purpose, within).await?;
        if connected.incarnation != self.peer.incarnation {
            // The member's lost disk may have voted, so a new disk must not vote under the same id.
            let message = format!("{} answers with another disk than the one that joined the group", self.peer.name);
            tracing::warn!("{message}; replace it under a new id");
            return Err(io::Error::new(io::ErrorKind::PermissionDenied, message));
        }
        Ok(connected)
    }
}

impl OpenConnection {
    fn is_usable(&self) -> bool {
        !self.is_broken && self.unanswered == 0
    }

    /// The number of unanswered requests on this connection.
    pub fn in_flight(&self) -> usize {
        self.unanswered
    }

    /// Makes the next call open a new connection.
    pub fn discard(&mut self) {
        self.is_broken = true;
    }

    /// Sends a request that is already framed. If this call is cancelled, the connection is not used again.
    pub async fn send(&mut self, request: &[u8]) -> io::Result<()> {
        self.is_broken = true;
        catalog_net::send(&mut self.connected.writer, request).await?;
        self.is_broken = false;
        self.unanswered += 1;
        Ok(())
    }

    /// Reads the next response, which must be a frame of kind `kind`. Safe to cancel.
    pub async fn answer(&mut self, kind: u8) -> io::Result<Frame> {
        expected(self.any_answer().await?, kind)
    }

    /// Reads the next response, of any kind. Safe to cancel.
    pub async fn any_answer(&mut self) -> io::Result<Frame> {
        let frame = self.connected.reader.next().await?.ok_or_else(closed)?;
        self.unanswered -= 1;
        Ok(frame)
    }

    /// The next answer if it has already arrived.
    pub fn buffered_answer(&mut self) -> io::Result<Option<Frame>> {
        if self.unanswered == 0 {
            return Ok(None);
        }
        Ok(self.connected.reader.next_buffered()?.inspect(|_| self.unanswered -= 1))
    }
}

/// The channels for vote requests, one per peer. They outlive openraft's client for a single vote, because on a slow
/// network a vote request that had to connect first would always time out.
#[derive(Debug, Default)]
pub(super) struct VoteChannels(Mutex<HashMap<NodeId, Channel>>);

impl VoteChannels {
    /// Takes the vote channel for the peer `to`, or creates one. The channel is put back when the result is dropped.
    pub fn lend(self: &Arc<Self>, to: Destination) -> BorrowedChannel {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&to.target);
        let channel = known.filter(|channel| channel.to.peer == to.peer).unwrap_or_else(|| Channel::new(to));
        BorrowedChannel { channel: Some(channel), owner: self.clone() }
    }
}

/// A vote channel that is put back into its [`VoteChannels`] on drop.
pub(super) struct BorrowedChannel {
    channel: Option<Channel>,
    owner: Arc<VoteChannels>,
}

impl Deref for BorrowedChannel {
    type Target = Channel;

    fn deref(&self) -> &Channel {
        self.channel.as_ref().expect("the channel is here until this is dropped")
    }
}

impl DerefMut for BorrowedChannel {
    fn deref_mut(&mut self) -> &mut Channel {
        self.channel.as_mut().expect("the channel is here until this is dropped")
    }
}

impl Drop for BorrowedChannel {
    fn drop(&mut self) {
        let mut channels = self.owner.0.lock().unwrap_or_else(PoisonError::into_inner);
        // The channel of a request that timed out must not replace a working connection that was made meanwhile.
        if let Some(channel) = self.channel.take()
            && !channels.get(&channel.to.target).is_some_and(Channel::is_open)
        {
            channels.insert(channel.to.target, channel);
        }
    }
}

pub(super) fn closed() -> io::Error {
    io::Error::new(io::ErrorKind::UnexpectedEof, "the peer closed the connection")
}

pub(super) fn timed_out(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, format!("{what} took too long"))
}

#[cfg(test)]
mod tests;
