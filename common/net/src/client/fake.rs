//! A fake replica for tests. A closure decides how it answers.

use std::{io, net::SocketAddr, sync::Arc};

use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    levels::NEWEST_LEVEL,
    protocol::{self, Envelope, Status, WATCH, WatchFrame, WatchFrom},
    stock_events,
    v2::{Request, Response},
    wire::encode_response,
};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
};
use tokio_util::task::AbortOnDropHandle;

use super::{Options, ReplicaAddress};
use crate::frame::{FrameReader, Purpose, Welcome, accept, answer_hello, welcome, write_frame};

/// How a fake replica handles a request.
pub(crate) enum Reply {
    /// Answers, in one frame or several.
    Answer(Vec<Response>),
    /// Never answers.
    Silence,
    /// Closes the connection.
    Close,
}

/// What a fake replica sends to a watcher. Afterwards it closes the stream or sends nothing more.
pub(crate) struct Script {
    pub(crate) frames: Vec<WatchFrame>,
    pub(crate) close: bool,
}

type OnRequest = Arc<dyn Fn(Request) -> Reply + Send + Sync>;
type OnWatch = Arc<dyn Fn(WatchFrom) -> Script + Send + Sync>;

/// A fake replica. Dropping it closes all its connections.
pub(crate) struct FakeReplica {
    pub(crate) id: NodeId,
    pub(crate) address: SocketAddr,
    _task: AbortOnDropHandle<()>,
}

impl FakeReplica {
    pub(crate) async fn start(id: NodeId, on_request: impl Fn(Request) -> Reply + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        Self::run(id, listener, Arc::new(on_request), Arc::new(|_| Script { frames: vec![], close: true }))
    }

    pub(crate) async fn start_at(
        id: NodeId,
        address: SocketAddr,
        on_request: impl Fn(Request) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind(address).await.unwrap();
        Self::run(id, listener, Arc::new(on_request), Arc::new(|_| Script { frames: vec![], close: true }))
    }

    /// A live follower that serves watchers.
    pub(crate) async fn watched(id: NodeId, on_watch: impl Fn(WatchFrom) -> Script + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let on_request = move |request| match request {
            Request::Control(protocol::Request::Status) => Reply::status(id, 1, None),
            _ => Reply::Silence,
        };
        Self::run(id, listener, Arc::new(on_request), Arc::new(on_watch))
    }

    fn run(id: NodeId, listener: TcpListener, on_request: OnRequest, on_watch: OnWatch) -> Self {
        let address = listener.local_addr().unwrap();
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                connections.spawn(serve(id, stream, on_request.clone(), on_watch.clone()));
            }
        });
        Self { id, address, _task: AbortOnDropHandle::new(task) }
    }
}

impl Reply {
    pub(crate) fn one(response: impl Into<Response>) -> Self {
        Self::Answer(vec![response.into()])
    }

    pub(crate) fn status(id: NodeId, term: u64, leader: Option<NodeId>) -> Self {
        Self::status_in(id, term, leader, &[])
    }

    /// As [`Reply::status`], with the voters of the group.
    pub(crate) fn status_in(id: NodeId, term: u64, leader: Option<NodeId>, voters: &[NodeId]) -> Self {
        Self::one(protocol::Response::Status(Box::new(Status {
            node: format!("catalog-{id}"),
            id,
            role: if leader == Some(id) { "leader" } else { "follower" }.to_owned(),
            leader,
            term,
            // Includes every write of any test.
            last_log: u64::MAX,
            committed: 0,
            applied: 0,
            snapshot: 0,
            purged: 0,
            state_hash: String::new(),
            items: 0,
            orders: 0,
            voters: voters.to_vec(),
            learners: vec![],
            durability: "fsync".to_owned(),
            version: String::new(),
        })))
    }
}

/// Client options with these replicas.
pub(crate) fn options(fakes: &[&FakeReplica]) -> Options {
    options_at(fakes.iter().map(|fake| (fake.id, fake.address)))
}

pub(crate) fn options_at(addresses: impl IntoIterator<Item = (NodeId, SocketAddr)>) -> Options {
    let replica = |(id, address): (NodeId, SocketAddr)| ReplicaAddress {
        id,
        name: format!("catalog-{id}"),
        address: address.to_string(),
    };
    Options {
        cluster: "test".to_owned(),
        sender: "tester".to_owned(),
        replicas: addresses.into_iter().map(replica).collect(),
    }
}

async fn serve(id: NodeId, stream: TcpStream, on_request: OnRequest, on_watch: OnWatch) -> io::Result<()> {
    let (hello, mut reader, mut writer) = accept(stream).await?;
    if (hello.receiver, hello.cluster.as_str()) != (id, "test") {
        return answer_hello(&mut writer, &Welcome::Refused("this is another replica".to_owned())).await;
    }
    welcome(&mut writer, id, 1, NEWEST_LEVEL).await?;
    if hello.purpose == Purpose::Watch {
        let from = decode(&reader.next().await?.unwrap().payload)?;
        let script = on_watch(from);
        for frame in script.frames {
            let mut payload = encode(&frame);
            if let WatchFrame::Events { upto, .. } = frame {
                stock_events::append(&mut payload, &[], upto);
            }
            write_frame(&mut writer, WATCH, &payload).await?;
        }
        return if script.close { Ok(()) } else { until_closed(reader).await };
    }
    while let Some(frame) = reader.next().await? {
        let Envelope { id, body } = decode(&frame.payload)?;
        match on_request(body) {
            Reply::Answer(responses) => {
                for body in responses {
                    let (kind, payload) = encode_response(id, body);
                    write_frame(&mut writer, kind, &payload).await?;
                }
            }
            Reply::Silence => {}
            Reply::Close => return Ok(()),
        }
    }
    Ok(())
}

async fn until_closed<R: tokio::io::AsyncRead + Unpin>(mut reader: FrameReader<R>) -> io::Result<()> {
    while reader.next().await?.is_some() {}
    Ok(())
}
