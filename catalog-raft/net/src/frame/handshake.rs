//! The handshake: the side that connects says who it is, whom it wants to reach and why. The replica accepts or refuses.
//!
//! Both sides leave out fields behind those that they know, so that later versions can add some.

use std::{io, time::Duration};

use bytes::Bytes;
use catalog_model::{
    NodeId,
    encoding::{decode_first, encode, encode_onto},
    frame::MAX_PAYLOAD,
};
use cluster_tls::Principal;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::framing::{FrameReader, write_frame};
use crate::{OwnedReadHalf, OwnedWriteHalf, Stream, Transport};

/// The protocol version on connections of clients and watchers. Replicas among themselves use [`RAFT_VERSION`].
pub const VERSION: u16 = 1;
/// The protocol version between replicas. It stays when there are new rules to apply entries by: see [`ReplicaProgram`].
pub const RAFT_VERSION: u16 = 4;
/// The first bytes of every handshake.
pub const MAGIC: [u8; 4] = *b"CTLG";
/// The maximum payload of a client's request, in bytes. It fits the maximum number of the longest orders.
pub const MAX_REQUEST: usize = 8 << 20;
/// The maximum part of a snapshot in one frame, in bytes.
pub const MAX_CHUNK: usize = 1 << 20;
/// The kind of handshake frames.
pub const HANDSHAKE: u8 = 0;
/// The maximum payload of a handshake frame, in bytes. It limits the memory that an unknown peer can use.
pub const MAX_HANDSHAKE: usize = 4 << 10;
/// How long a replica waits for a [`Hello`].
pub const HELLO_TIMEOUT: Duration = Duration::from_secs(1);

/// The purpose of a connection. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Raft log replication.
    RaftData,
    /// Raft heartbeats.
    RaftHeartbeat,
    /// Votes, pre-votes and transfers of leadership.
    RaftVote,
    /// A snapshot for the replica to install.
    RaftSnapshot,
    /// Asks for a replica's identity before the group is founded.
    Probe,
    /// Requests of order servers, front ends and other replicas: `protocol::Request`.
    Client,
    /// Changes as they are committed: `protocol::WatchFrom`, `protocol::WatchFrame`.
    Watch,
    /// A backup of everything: `protocol::BackupStep`.
    Backup,
}

impl Purpose {
    /// All purposes.
    pub const ALL: [Self; 8] = [
        Self::RaftData,
        Self::RaftHeartbeat,
        Self::RaftVote,
        Self::RaftSnapshot,
        Self::Probe,
        Self::Client,
        Self::Watch,
        Self::Backup,
    ];

    /// The protocol version that both sides must have.
    pub const fn version(self) -> u16 {
        match self {
            Self::RaftData | Self::RaftHeartbeat | Self::RaftVote | Self::RaftSnapshot => RAFT_VERSION,
            Self::Probe | Self::Client | Self::Watch | Self::Backup => VERSION,
        }
    }

    /// The maximum payload that a replica accepts on such a connection, in bytes: only as much as the purpose needs.
    pub const fn max_payload(self) -> usize {
        match self {
            Self::RaftData => MAX_PAYLOAD,
            Self::Client => MAX_REQUEST,
            // A snapshot begins with its membership, which is far shorter than a chunk.
            Self::RaftSnapshot => MAX_CHUNK,
            Self::RaftHeartbeat | Self::RaftVote | Self::Probe | Self::Watch | Self::Backup => MAX_HANDSHAKE,
        }
    }
}

/// The first frame of a connection, sent by the side that connects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// Always [`MAGIC`].
    pub magic: [u8; 4],
    /// The sender's [`Purpose::version`].
    pub version: u16,
    /// The cluster's name.
    pub cluster: String,
    /// The sender's name, for logs.
    pub sender: String,
    /// The id and the disk incarnation of the sender, if it is a replica.
    pub sender_replica: Option<(NodeId, u128)>,
    /// The replica that the sender wants to reach.
    pub receiver: NodeId,
    /// The purpose of the connection.
    pub purpose: Purpose,
    /// What replicas say, and clients that want to know the receiver's level. It is sent behind the rest, since earlier versions know nothing of it.
    #[serde(skip)]
    pub program: Option<ReplicaProgram>,
}

/// What a replica says of its program and its data. It stays as it is: what later versions add is sent behind it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaProgram {
    /// The version of the program.
    pub version: String,
    /// The newest level that the program knows: the rules by which entries are applied.
    pub newest_level: u8,
    /// Since when its disk is used by programs that know this level, in milliseconds since the Unix epoch; 0 if always.
    pub since_ms: u64,
    /// The id of its group; 0 if its disk has none yet.
    pub group: u128,
}

impl Hello {
    fn encode(&self) -> Vec<u8> {
        let mut bytes = encode(self);
        if let Some(program) = &self.program {
            encode_onto(&mut bytes, program);
        }
        bytes
    }

    fn decode(bytes: &[u8]) -> io::Result<Self> {
        let (hello, rest) = decode_first::<Self>(bytes)?;
        let program = if rest.is_empty() { None } else { Some(decode_first(rest)?.0) };
        Ok(Self { program, ..hello })
    }
}

/// The replica's answer to a [`Hello`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Welcome {
    /// The connection is open.
    Accepted {
        /// The replica's id.
        id: NodeId,
        /// The incarnation of its disk.
        incarnation: u128,
    },
    /// Why the replica closes the connection.
    Refused(String),
}

/// An open connection to a replica, after the handshake.
#[derive(Debug)]
pub struct Connected {
    /// The replica.
    pub id: NodeId,
    /// The incarnation of its disk.
    pub incarnation: u128,
    /// Frames from the replica, including any that arrived with the handshake.
    pub reader: FrameReader<OwnedReadHalf>,
    /// Bytes to the replica.
    pub writer: OwnedWriteHalf,
}

/// Connects to a peer port and completes the handshake within `time_limit`. `address` is `host:port`; the host is
/// resolved on each call.
///
/// # Errors
/// An error of the socket; `TimedOut`; `PermissionDenied` with the replica's reason if it refuses; `InvalidData` if the
/// peer is not a replica or not the expected one.
pub async fn connect_over(
    transport: &Transport,
    address: &str,
    hello: &Hello,
    time_limit: Duration,
) -> io::Result<Connected> {
    Ok(connect_for_level(transport, address, hello, time_limit).await?.0)
}

/// As [`connect_over`], with the newest level that the replica knows, if it [names one](welcome).
pub async fn connect_for_level(
    transport: &Transport,
    address: &str,
    hello: &Hello,
    time_limit: Duration,
) -> io::Result<(Connected, Option<u8>)> {
    let began = tokio::time::Instant::now();
    timeout(transport.connect_timeout(time_limit), shake_hands(transport, address, hello))
        .await
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "no handshake in time")))
        .map_err(|error| {
            let is_closed = matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset);
            let has_given_up = is_closed && began.elapsed() >= transport.connect_timeout(HELLO_TIMEOUT);
            if has_given_up { io::Error::new(io::ErrorKind::TimedOut, Stalled) } else { error }
        })
}

#[derive(Debug, thiserror::Error)]
#[error("the handshake stalled until the replica closed the connection")]
struct Stalled;

/// Whether the replica accepted the connection, and closed it after waiting in vain for the handshake. So it runs, and small packets
/// pass both ways. The greeting of TLS is a large one.
pub fn is_stalled_handshake(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|cause| cause.is::<Stalled>())
}

/// The same without TLS.
///
/// # Errors
/// As [`connect_over`].
pub async fn connect(address: &str, hello: &Hello, time_limit: Duration) -> io::Result<Connected> {
    connect_over(&Transport::default(), address, hello, time_limit).await
}

async fn shake_hands(transport: &Transport, address: &str, hello: &Hello) -> io::Result<(Connected, Option<u8>)> {
    let (stream, _) = transport.connect(&Principal::Catalog(hello.receiver).to_string(), address).await?;
    crate::sockets::prepare(stream.socket())?;
    if hello.purpose == Purpose::Client {
        crate::detect_dead_peer(stream.socket())?;
    }
    let (read, mut writer) = stream.into_split();
    write_frame(&mut writer, HANDSHAKE, &hello.encode()).await?;
    let mut reader = FrameReader::new(read);
    let payload = read_handshake(&mut reader).await?;
    let (welcome, rest) = decode_first(&payload)?;
    match welcome {
        Welcome::Accepted { id, incarnation } if id == hello.receiver => {
            Ok((Connected { id, incarnation, reader, writer }, rest.first().copied()))
        }
        Welcome::Accepted { id, .. } => {
            Err(invalid(format!("replica {id} answered instead of replica {}", hello.receiver)))
        }
        Welcome::Refused(reason) => Err(io::Error::new(io::ErrorKind::PermissionDenied, reason)),
    }
}

/// Reads the [`Hello`] of a new connection within [`HELLO_TIMEOUT`] and checks its magic and version. The caller checks
/// cluster and receiver, and answers with [`answer_hello`]. The reader then accepts payloads up to
/// [`Purpose::max_payload`].
///
/// # Errors
/// An error of the socket; `TimedOut`; `InvalidData` if the peer does not speak this protocol or this version. A peer
/// with another version is told so.
pub async fn accept(stream: impl Into<Stream>) -> io::Result<(Hello, FrameReader<OwnedReadHalf>, OwnedWriteHalf)> {
    let stream = stream.into();
    crate::sockets::prepare(stream.socket())?;
    let (read, mut writer) = stream.into_split();
    let mut reader = FrameReader::new(read);
    let payload = timeout(HELLO_TIMEOUT, read_handshake(&mut reader))
        .await
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "no hello in time")))?;
    let hello = match Hello::decode(&payload) {
        Ok(hello) => hello,
        Err(error) => {
            if payload.starts_with(&MAGIC) {
                let reason =
                    "this replica does not know this kind of connection: install a newer version here".to_owned();
                answer_hello(&mut writer, &Welcome::Refused(reason)).await?;
            }
            return Err(error);
        }
    };
    if hello.magic != MAGIC {
        return Err(invalid("the hello has the wrong magic".to_owned()));
    }
    let version = hello.purpose.version();
    if hello.version != version {
        let reason = format!("this replica uses protocol version {version}, not {}", hello.version);
        answer_hello(&mut writer, &Welcome::Refused(reason.clone())).await?;
        return Err(invalid(reason));
    }
    reader.max = hello.purpose.max_payload();
    Ok((hello, reader, writer))
}

/// Answers a [`Hello`].
pub async fn answer_hello(writer: &mut OwnedWriteHalf, welcome: &Welcome) -> io::Result<()> {
    write_frame(writer, HANDSHAKE, &encode(welcome)).await
}

/// Accepts a connection as a replica that understands [`v2`](catalog_model::v2) requests, and names the newest level that it knows. A
/// sender without [`Hello::program`] is not told: the first release refuses bytes behind a [`Welcome`].
pub async fn welcome(
    writer: &mut OwnedWriteHalf,
    hello: &Hello,
    id: NodeId,
    incarnation: u128,
    newest_level: u8,
) -> io::Result<()> {
    let mut payload = encode(&Welcome::Accepted { id, incarnation });
    payload.extend(hello.program.is_some().then_some(newest_level));
    write_frame(writer, HANDSHAKE, &payload).await
}

async fn read_handshake(reader: &mut FrameReader<OwnedReadHalf>) -> io::Result<Bytes> {
    reader.max = MAX_HANDSHAKE;
    let frame = reader.next().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
    reader.max = MAX_PAYLOAD;
    if frame.kind != HANDSHAKE {
        return Err(invalid(format!("expected a handshake frame, not kind {}", frame.kind)));
    }
    Ok(frame.payload)
}

fn invalid(message: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}
