//! The handshake on a replica's peer port. The connecting side sends its identity, the replica that it wants to reach,
//! and the purpose of the connection. The replica accepts or refuses.
//!
//! Both sides ignore any bytes after the fields that they know, so that later releases can add fields.

use std::{io, time::Duration};

use bytes::Bytes;
use catalog_model::{
    NodeId,
    encoding::{decode_first, encode, encode_onto},
    frame::{MAX_PAYLOAD, invalid},
    levels::{Gate, NEWEST_LEVEL, OLDEST_LIVE_LEVEL, too_old},
};
use cluster_tls::Principal;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::framing::{FrameReader, write_frame};
use crate::{OwnedReadHalf, OwnedWriteHalf, Stream, Transport};

/// The protocol version on connections of clients and watchers. Replicas among themselves use [`RAFT_VERSION`].
pub const VERSION: u16 = 1;
/// The protocol version between replicas. It does not change with a new feature level, which [`ReplicaProgram`]
/// announces instead.
pub const RAFT_VERSION: u16 = 4;
/// The first bytes of every handshake.
pub const MAGIC: [u8; 4] = *b"CTLG";
/// The maximum payload of a client's request, in bytes. It is large enough for a full batch of the largest orders.
pub const MAX_REQUEST: usize = 8 << 20;
/// The maximum number of snapshot bytes in one frame.
pub const MAX_CHUNK: usize = 1 << 20;
/// The kind of handshake frames.
pub const HANDSHAKE: u8 = 0;
/// The maximum payload of a handshake frame, in bytes. It limits the memory that an unknown peer can use.
pub const MAX_HANDSHAKE: usize = 4 << 10;
/// How long a replica waits for a [`Hello`].
pub const HELLO_TIMEOUT: Duration = Duration::from_secs(1);
/// A program that passes this gate announces its level in every hello. 1.5.0 announces none when it asks for members,
/// symptoms, a long list or a backup, when it archives, and when a Rust client watches.
const LEVEL_IN_EVERY_HELLO: Gate = Gate::since(12);

/// The purpose of a connection to a replica. Add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Raft log replication.
    RaftData,
    /// Raft heartbeats.
    RaftHeartbeat,
    /// Votes, pre-votes and transfers of leadership.
    RaftVote,
    /// The connection transfers a snapshot for the receiving replica to install.
    RaftSnapshot,
    /// The connection queries a replica's identity before the Raft group is founded.
    Probe,
    /// The connection carries `v2::Request`s from order servers, front ends or other replicas.
    Client,
    /// The connection streams item changes as they are committed: see `protocol::WatchFrom` and `protocol::WatchFrame`.
    Watch,
    /// The connection downloads a full backup: see `protocol::BackupStep`.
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

    /// The protocol version that both sides of a connection with this purpose must use.
    pub const fn version(self) -> u16 {
        match self {
            Self::RaftData | Self::RaftHeartbeat | Self::RaftVote | Self::RaftSnapshot => RAFT_VERSION,
            Self::Probe | Self::Client | Self::Watch | Self::Backup => VERSION,
        }
    }

    /// The maximum frame payload, in bytes, that a replica accepts on a connection with this purpose. It is no larger
    /// than the purpose needs.
    pub const fn max_payload(self) -> usize {
        match self {
            Self::RaftData => MAX_PAYLOAD,
            Self::Client => MAX_REQUEST,
            // The limit also covers a snapshot's first frame, because the membership in it is far smaller than a chunk.
            Self::RaftSnapshot => MAX_CHUNK,
            Self::RaftHeartbeat | Self::RaftVote | Self::Probe | Self::Watch | Self::Backup => MAX_HANDSHAKE,
        }
    }
}

/// The first frame of a connection, sent by the side that connects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// The bytes that identify this protocol: always [`MAGIC`].
    pub magic: [u8; 4],
    /// The sender's protocol version for this kind of connection: see [`Purpose::version`].
    pub version: u16,
    /// The cluster's name.
    pub cluster: String,
    /// The sender's name, for logs.
    pub sender: String,
    /// The sender's replica id and the unique id (incarnation) of its disk, if the sender is a replica.
    pub sender_replica: Option<(NodeId, u128)>,
    /// The replica that the sender wants to reach.
    pub receiver: NodeId,
    /// The purpose of the connection.
    pub purpose: Purpose,
    /// The sender's release and feature level. [`Hello::encode`] puts it after the other fields.
    #[serde(skip)]
    pub program: Option<ReplicaProgram>,
}

/// A program's release, feature level and Raft group, as sent in the handshake. This struct must not change: later
/// releases append their additions after it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaProgram {
    /// The version of the program.
    pub version: String,
    /// The newest feature level that the program supports. A feature level is a version of the rules for applying log
    /// entries.
    pub newest_level: u8,
    /// Since when the replica's disk has been used by programs that support `newest_level`, in milliseconds since the
    /// Unix epoch; 0 if it always has been.
    pub since_ms: u64,
    /// The id of the replica's Raft group; 0 if its disk belongs to no group yet.
    pub group: u128,
}

impl ReplicaProgram {
    /// Describes this release's program to a replica, for a sender that is no replica itself.
    pub fn of_client() -> Self {
        Self { version: env!("CARGO_PKG_VERSION").to_owned(), newest_level: NEWEST_LEVEL, since_ms: 0, group: 0 }
    }
}

impl Hello {
    /// Why the sender's release is too old to be served, and what to install. `None` if it is recent enough.
    pub fn why_too_old(&self) -> Option<String> {
        let Some(ReplicaProgram { version, newest_level, .. }) = &self.program else {
            let is_of_client = matches!(self.purpose, Purpose::Client | Purpose::Watch | Purpose::Backup);
            let may_omit_level = is_of_client && !LEVEL_IN_EVERY_HELLO.is_open_at(OLDEST_LIVE_LEVEL);
            return (!may_omit_level).then(|| too_old(&self.sender, None));
        };
        // The version is escaped because the reason is logged.
        let sender = || format!("{} (version {})", self.sender, version.escape_debug());
        (*newest_level < OLDEST_LIVE_LEVEL).then(|| too_old(&sender(), Some(*newest_level)))
    }

    /// The payload of the handshake frame.
    pub fn encode(&self) -> Vec<u8> {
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
    /// The replica accepted the connection.
    Accepted {
        /// The replica's id.
        id: NodeId,
        /// The unique id of the replica's disk. A replica that starts with an empty disk gets a new incarnation.
        incarnation: u128,
    },
    /// The replica refused the connection for this reason, and closes it.
    Refused(String),
}

/// An open connection to a replica, after the handshake.
#[derive(Debug)]
pub struct Connected {
    /// The id of the connected replica.
    pub id: NodeId,
    /// The unique id of the replica's disk. A replica that starts with an empty disk gets a new incarnation.
    pub incarnation: u128,
    /// Reads frames from the replica, including any frames that arrived together with the handshake.
    pub reader: FrameReader<OwnedReadHalf>,
    /// The half of the connection that sends bytes to the replica.
    pub writer: OwnedWriteHalf,
}

/// Connects to a peer port and completes the handshake within `time_limit`. `address` is `host:port`; the host is
/// resolved on each call.
///
/// # Errors
/// An error of the socket; `TimedOut`; `PermissionDenied` with the reason if the replica refuses or its release is too
/// old; `InvalidData` if the peer is not a replica or not the expected one.
pub async fn connect_over(
    transport: &Transport,
    address: &str,
    hello: &Hello,
    time_limit: Duration,
) -> io::Result<Connected> {
    Ok(connect_for_level(transport, address, hello, time_limit).await?.0)
}

/// Connects as [`connect_over`] does, and also returns the newest feature level that the replica supports.
pub async fn connect_for_level(
    transport: &Transport,
    address: &str,
    hello: &Hello,
    time_limit: Duration,
) -> io::Result<(Connected, u8)> {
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

/// Whether `error` means that the replica accepted the TCP connection, but closed it because the handshake never
/// arrived. In that case the replica is running and small packets pass in both directions, but a large packet, such as
/// the TLS ClientHello, may be getting lost.
pub fn is_stalled_handshake(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|cause| cause.is::<Stalled>())
}

/// Connects to a replica's peer port without TLS, and completes the handshake within `time_limit`.
///
/// # Errors
/// The same errors as [`connect_over`].
pub async fn connect(address: &str, hello: &Hello, time_limit: Duration) -> io::Result<Connected> {
    connect_over(&Transport::default(), address, hello, time_limit).await
}

async fn shake_hands(transport: &Transport, address: &str, hello: &Hello) -> io::Result<(Connected, u8)> {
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
        Welcome::Accepted { id, incarnation } if id == hello.receiver => match rest.first().copied() {
            Some(level @ OLDEST_LIVE_LEVEL..) => Ok((Connected { id, incarnation, reader, writer }, level)),
            level => Err(io::Error::new(io::ErrorKind::PermissionDenied, too_old(&format!("replica {id}"), level))),
        },
        Welcome::Accepted { id, .. } => Err(invalid(format!(
            "replica {id} answered instead of replica {}: check the addresses in the layout",
            hello.receiver
        ))),
        Welcome::Refused(reason) => Err(io::Error::new(io::ErrorKind::PermissionDenied, reason)),
    }
}

/// Reads the [`Hello`] of a new connection within [`HELLO_TIMEOUT`], and checks its magic and version. The caller must
/// check the cluster and the receiver, and respond with [`answer_hello`]. The returned reader accepts payloads up to
/// [`Purpose::max_payload`].
///
/// # Errors
/// A socket error; `TimedOut`; `InvalidData` if the peer uses another protocol or protocol version. A peer with another
/// version is sent a refusal first.
pub async fn accept(stream: impl Into<Stream>) -> io::Result<(Hello, FrameReader<OwnedReadHalf>, OwnedWriteHalf)> {
    let stream = stream.into();
    crate::sockets::prepare(stream.socket())?;
    let (read, mut writer) = stream.into_split();
    let mut reader = FrameReader::new(read);
    let payload = timeout(HELLO_TIMEOUT, read_handshake(&mut reader))
        .await
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "the other side sent no handshake in time")))?;
    let hello = match Hello::decode(&payload) {
        Ok(hello) => hello,
        Err(error) => {
            if payload.starts_with(&MAGIC) {
                let reason = "this replica does not know this kind of connection: upgrade the replica";
                answer_hello(&mut writer, &Welcome::Refused(reason.to_owned())).await?;
            }
            return Err(error);
        }
    };
    if hello.magic != MAGIC {
        return Err(invalid("the other side does not use the store's protocol: check what connects to the peer port"));
    }
    let version = hello.purpose.version();
    if hello.version != version {
        let reason =
            format!("this replica uses protocol version {version}, not {}: upgrade the older side", hello.version);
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

/// Sends the [`Welcome`] that accepts a connection, followed by the replica's newest feature level.
pub async fn welcome(writer: &mut OwnedWriteHalf, id: NodeId, incarnation: u128, newest_level: u8) -> io::Result<()> {
    let mut payload = encode(&Welcome::Accepted { id, incarnation });
    payload.push(newest_level);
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
