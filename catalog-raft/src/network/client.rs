//! Sends Raft's requests to the other replicas.

mod appends;
mod terms;

use std::{io, sync::Arc, time::Duration};

use bytes::{Bytes, BytesMut};
use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    frame::{Frame, put_frame},
};
use catalog_net::frame::{self, MAX_CHUNK, Purpose};
use futures::{FutureExt, Stream, StreamExt, future::BoxFuture, stream, stream::BoxStream};
use openraft::{
    error::{RPCError, ReplicationClosed, StreamingError, Unreachable},
    network::{RPCOption, RaftNetworkFactory, v2::RaftNetworkV2},
    raft::{
        AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderError, TransferLeaderRequest,
        TransferLeaderResponse, VoteRequest, VoteResponse,
    },
};
use tokio::time::{Instant, sleep, timeout};

use self::appends::AppendSession;
use super::{
    channel::{Channel, Destination, VoteChannels, closed, timed_out},
    elections::Elections,
    frame_kind::expected,
    wire::{SnapshotBegin, SnapshotInstalled, TransferAnswer, TransferFrame, VoteAnswer, VoteFrame, kind},
};
use crate::{
    raft::{Peer, TypeConfig, Vote},
    state::{Snapshot, SnapshotFile},
};

/// The timeout for a follower to store entries or a vote. Long, because a disk may stall and recover. A follower that
/// is down is detected by the heartbeats instead.
const STORE_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for a heartbeat's response, in heartbeat intervals, on top of the measured round trips. The follower
/// gets no other heartbeat meanwhile. After the timeout a new connection is made: if the network was cut, TCP
/// retransmits at growing intervals, while a new connection gets through at once.
const HEARTBEAT_INTERVALS: u32 = 4;
/// How long a follower may take to install a snapshot that it has received.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(600);
/// The pause before retrying after a snapshot could not be sent.
const SNAPSHOT_PAUSE: Duration = Duration::from_secs(2);
/// The longest time that a follower may take to store one chunk of a snapshot.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);

type RpcResult<T> = Result<T, RPCError<TypeConfig>>;
type Answers<'s> = BoxStream<'s, RpcResult<AppendResult<TypeConfig>>>;

/// Creates the clients with which Raft reaches the other members of the group.
#[derive(Debug, Clone)]
pub struct Network {
    elections: Elections,
    votes: Arc<VoteChannels>,
}

impl Network {
    pub fn new(elections: Elections) -> Self {
        Self { elections, votes: Arc::default() }
    }

    /// A client for `peer` that uses the vote channel, which all clients for that peer share.
    pub fn to_voter(&self, target: NodeId, peer: &Peer) -> PeerClient {
        self.client(target, peer, Purpose::RaftVote)
    }

    /// Whether a follower that has the log up to `matched` lags by more than `max_bytes`, and also by more than it has
    /// recently been receiving in a quarter of a second.
    pub async fn has_backlog(&self, follower: NodeId, matched: u64, max_bytes: usize) -> bool {
        let limit = max_bytes.max(self.elections.own.transfers.recent_bytes(follower) / 2);
        !self.elections.log.ends_within(matched, limit).await
    }

    fn client(&self, target: NodeId, peer: &Peer, purpose: Purpose) -> PeerClient {
        let Self { elections, votes } = self.clone();
        let to = Destination { own: elections.own.clone(), target, peer: peer.clone(), purpose };
        PeerClient { votes, channel: Channel::new(to.clone()), to, elections }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        self.client(target, node, Purpose::RaftData)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        self.client(target, node, Purpose::RaftHeartbeat)
    }

    async fn new_snapshot_client(&mut self, target: NodeId, node: &Peer) -> PeerClient {
        self.client(target, node, Purpose::RaftSnapshot)
    }
}

/// Sends requests of one purpose to one peer. Votes can be requested through every client.
#[derive(Debug)]
pub struct PeerClient {
    to: Destination,
    channel: Channel,
    elections: Elections,
    votes: Arc<VoteChannels>,
}

impl PeerClient {
    /// Sends a frame of kind `asks` over the shared vote channel, and returns the response of kind `answers`. `within`
    /// is the timeout on a local network.
    async fn ask(&mut self, asks: u8, payload: &[u8], answers: u8, within: Duration) -> RpcResult<Frame> {
        let mut channel = self.votes.lend(Destination { purpose: Purpose::RaftVote, ..self.to.clone() });
        let mut request = BytesMut::new();
        put_frame(&mut request, asks, payload);
        let answer = timeout(channel.timeout(within), channel.ask(&request, answers)).await;
        answer.unwrap_or_else(|_| Err(timed_out("a vote"))).map_err(unreachable)
    }

    /// Whether the peer has free disk space.
    pub async fn has_space(&mut self, within: Duration) -> io::Result<bool> {
        let frame = self.ask(kind::SPACE, &[], kind::SPACE_ANSWER, within).await.map_err(io::Error::other)?;
        decode(&frame.payload)
    }

    async fn send_chunks(&self, connected: &mut frame::Connected, file: &SnapshotFile) -> io::Result<()> {
        let transfers = &self.to.own.transfers;
        let mut window = transfers.new_window();
        let mut unsent = Bytes::new();
        let mut at = 0;
        let began = Instant::now();
        loop {
            if unsent.is_empty() && at < file.len() {
                unsent = file.read_at(at, MAX_CHUNK).await.inspect_err(|_| file.suspect())?.into();
                at += unsent.len() as u64;
            }
            if let Some(bytes) = window.next_part(unsent.len(), Instant::now()) {
                let chunk = unsent.split_to(bytes);
                frame::write_frame_unless_stalled(&mut connected.writer, kind::SNAPSHOT_CHUNK, &chunk, CHUNK_TIMEOUT)
                    .await?;
            } else if window.is_empty() {
                return Ok(());
            } else {
                // A follower that has lost power does not close its connection, so time out. The timeout grows with the
                // time spent so far, which a restart of the transfer would waste.
                let limit = began.elapsed().clamp(STORE_TIMEOUT, CHUNK_TIMEOUT);
                let receipt = tokio::select! {
                    biased;
                    receipt = timeout(limit, read(connected, kind::SNAPSHOT_CHUNK_ANSWER)) => receipt,
                    () = window.due() => continue,
                };
                receipt.map_err(|_| timed_out("a chunk of a snapshot"))??;
                transfers.delivered(self.to.target, window.receipt(Instant::now()));
            }
        }
    }

    async fn send_snapshot(&mut self, vote: Vote, snapshot: Snapshot) -> io::Result<Vote> {
        let mut connected = self.channel.connect().await?;
        let began = Instant::now();
        let begin = SnapshotBegin {
            vote: vote.into(),
            last_log_id: snapshot.meta.last_log_id.map(Into::into),
            membership_log_id: snapshot.meta.last_membership.log_id().map(Into::into),
            membership: snapshot.meta.last_membership.membership().into(),
            length: snapshot.snapshot.len(),
        };
        frame::write_frame(&mut connected.writer, kind::SNAPSHOT_BEGIN, &encode(&begin)).await?;
        self.send_chunks(&mut connected, &snapshot.snapshot).await?;
        let bytes = snapshot.snapshot.len();
        let sent = began.elapsed();
        tracing::info!("sent a snapshot of {bytes} bytes to {} in {} ms", self.to.peer.name, sent.as_millis());
        frame::write_frame(&mut connected.writer, kind::SNAPSHOT_END, &[]).await?;
        let frame = timeout(INSTALL_TIMEOUT, read(&mut connected, kind::SNAPSHOT_INSTALLED))
            .await
            .map_err(|_| timed_out("the installation of a snapshot"))?
            // The follower has received the whole file, so a failure may mean that it found the file damaged.
            .inspect_err(|_| snapshot.snapshot.suspect())?;
        let installed = began.elapsed() - sent;
        tracing::info!("{} has installed the snapshot in another {} ms", self.to.peer.name, installed.as_millis());
        Ok(decode::<SnapshotInstalled>(&frame.payload)?.vote.into())
    }
}

impl RaftNetworkV2<TypeConfig> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<AppendResult<TypeConfig>> {
        let mut answers = self.stream_append(stream::iter([request]), option).await?;
        answers.next().await.unwrap_or_else(|| Err(unreachable(closed())))
    }

    fn stream_append<'s, S>(&'s mut self, mut input: S, option: RPCOption) -> BoxFuture<'s, RpcResult<Answers<'s>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + Send + Unpin + 'static,
    {
        async move {
            // openraft sleeps its backoff inside the request stream, so the first request is awaited before connecting.
            // Otherwise a follower that is down would keep the leader's core busy.
            let Some(first) = input.next().await else {
                return Ok(stream::empty().boxed());
            };
            let timeout = if self.to.purpose == Purpose::RaftData {
                STORE_TIMEOUT
            } else {
                self.channel.timeout(option.hard_ttl() * HEARTBEAT_INTERVALS)
            };
            let connection = self.channel.open().await.map_err(unreachable)?;
            let session = AppendSession::new(connection, &self.to, timeout, first, input);
            let answers = stream::unfold(Some(session), |session| async move { session?.next().await });
            Ok(answers.map(|answer| answer.map_err(unreachable)).boxed())
        }
        .boxed()
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        let payload = encode(&VoteFrame::from(request));
        let frame = self.ask(kind::VOTE, &payload, kind::VOTE_ANSWER, option.hard_ttl().max(STORE_TIMEOUT)).await?;
        decode::<VoteAnswer>(&frame.payload).map(Into::into).map_err(unreachable)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<TypeConfig>> {
        let payload = encode(&VoteFrame::from(request));
        let frame = self.ask(kind::PRE_VOTE, &payload, kind::VOTE_ANSWER, option.hard_ttl()).await?;
        let mut response: VoteResponse<_> = decode::<VoteAnswer>(&frame.payload).map_err(unreachable)?.into();
        response.vote_granted &= !self.elections.is_under_way();
        Ok(response)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        tracing::info!("sending a snapshot of {} bytes to {}", snapshot.snapshot.len(), self.to.peer.name);
        let sending = async {
            match self.send_snapshot(vote, snapshot).await {
                Ok(vote) => Ok(SnapshotResponse::new(vote)),
                Err(error) => {
                    tracing::warn!("sending a snapshot to {} failed: {error}: will be retried", self.to.peer.name);
                    // Without a pause, openraft would retry ten times a second, even if the follower has no disk space.
                    sleep(SNAPSHOT_PAUSE).await;
                    Err(StreamingError::Unreachable(Unreachable::new(&error)))
                }
            }
        };
        tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            sent = sending => sent,
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<TypeConfig>> {
        let transfer = encode(&TransferFrame::from(request));
        let frame = self.ask(kind::TRANSFER, &transfer, kind::TRANSFER_ANSWER, option.hard_ttl()).await?;
        Ok(match decode(&frame.payload).map_err(unreachable)? {
            TransferAnswer::Accepted => Ok(()),
            TransferAnswer::VoteChanged { expected, actual } => {
                Err(TransferLeaderError::VoteChanged { expected: expected.into(), actual: actual.into() })
            }
            TransferAnswer::LogNotFlushed { expected, actual } => Err(TransferLeaderError::LogNotFlushed {
                expected: expected.map(Into::into),
                actual: actual.map(Into::into),
            }),
        })
    }
}

/// Reads the next frame of a snapshot transfer, which must be of kind `kind`.
async fn read(connected: &mut frame::Connected, kind: u8) -> io::Result<Frame> {
    expected(connected.reader.next().await?.ok_or_else(closed)?, kind)
}

fn unreachable(error: io::Error) -> RPCError<TypeConfig> {
    RPCError::Unreachable(Unreachable::new(&error))
}
