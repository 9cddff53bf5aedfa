//! Wrong connections to a replica's peer port: of another cluster, with another id, disk or protocol.

use std::{io::ErrorKind, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    encoding::encode,
    frame::{MAX_PAYLOAD, put_frame},
    levels::OLDEST_LIVE_LEVEL,
    protocol::{Envelope, Refusal, Request, Response},
    v2::{self, REQUEST},
    wire::decode_response,
};
use catalog_net::frame::{HANDSHAKE, Hello, MAGIC, Purpose, ReplicaProgram, VERSION, connect, write_frame};
use cluster_layout::Layout;
use order_link::BATCH_PATH;
use tests::{Client, Options, TestCluster, eventually};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};

use crate::shop::Shop;

const TIMEOUT: Duration = Duration::from_secs(10);

/// A connection is refused with a reason if it names another cluster, another replica or another version, or comes from
/// a replica with an unknown disk.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_peer_port_refuses_wrong_handshakes() {
    let cluster = TestCluster::start("faulty-peers", Options::new()).await;
    let layout = &cluster.cluster.layout;
    let node = &layout.catalogs[0];
    let good = client_of(layout, node.id);
    let welcome = connect(&node.peer, &good, TIMEOUT).await.expect("a hello that is right");
    assert_eq!(welcome.id, node.id);
    let replica = |purpose: Purpose, incarnation| Hello {
        version: purpose.version(),
        sender_replica: Some((2, incarnation)),
        purpose,
        ..good.clone()
    };
    let wrong = [
        ("another cluster", Hello { cluster: "another".to_owned(), ..good.clone() }),
        ("another receiver", Hello { receiver: 2, ..good.clone() }),
        ("another version", Hello { version: VERSION + 1, ..good.clone() }),
        ("an unknown disk under id 2", replica(Purpose::RaftData, 4711)),
        ("an unknown disk that votes", replica(Purpose::RaftVote, 4711)),
        ("an unknown disk with a snapshot", replica(Purpose::RaftSnapshot, 4711)),
        ("a sender without a name", Hello { sender: String::new(), ..good.clone() }),
        ("a name that breaks a line", Hello { sender: "a\nb".to_owned(), ..good.clone() }),
        ("another replica under its own id", Hello { sender_replica: Some((node.id, 4711)), ..good.clone() }),
        (
            "Raft from nobody",
            Hello { version: Purpose::RaftVote.version(), purpose: Purpose::RaftVote, ..good.clone() },
        ),
        ("Raft of a version before", Hello { purpose: Purpose::RaftData, ..good.clone() }),
    ];
    for (what, hello) in wrong {
        let refused = connect(&node.peer, &hello, TIMEOUT).await.expect_err(what);
        cluster.say(&format!("{what}: {refused}"));
        assert!(matches!(refused.kind(), ErrorKind::PermissionDenied), "{what}: {refused:?}");
    }
    let old = ReplicaProgram { newest_level: OLDEST_LIVE_LEVEL - 1, ..ReplicaProgram::of_client() };
    let too_old = Purpose::ALL.map(|purpose| (purpose, Some(old.clone())));
    for (purpose, program) in too_old.into_iter().chain([(Purpose::RaftVote, None), (Purpose::Probe, None)]) {
        let hello = Hello { program, ..replica(purpose, 4711) };
        let refused = connect(&node.peer, &hello, TIMEOUT).await.expect_err("too old a release");
        assert!(refused.to_string().contains("docs/operator/upgrade.md"), "{purpose:?}: {refused}");
    }
    let magic = Hello { magic: *b"HTTP", ..good };
    connect(&node.peer, &magic, TIMEOUT).await.expect_err("another protocol");
}

/// The handshake of a client of a replica.
fn client_of(layout: &Layout, receiver: u64) -> Hello {
    Hello {
        magic: MAGIC,
        version: VERSION,
        cluster: layout.cluster.clone(),
        sender: "a test".to_owned(),
        sender_replica: None,
        receiver,
        purpose: Purpose::Client,
        program: Some(ReplicaProgram::of_client()),
    }
}

/// Internal requests are answered only at the peer port and at the order servers' internal path. The HTTP ports do not
/// accept a valid handshake, and the peer port does not accept HTTP.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn internal_requests_are_answered_only_at_internal_ports() {
    let cluster = TestCluster::start("faulty-peers", Options::single()).await;
    let layout = &cluster.cluster.layout;
    let node = &layout.catalogs[0];
    let hello = client_of(layout, node.id);
    connect(&node.peer, &hello, TIMEOUT).await.expect("a hello that is right");
    let mut frame = BytesMut::new();
    put_frame(&mut frame, HANDSHAKE, &hello.encode());
    for (what, address) in
        [("catalog", &node.client), ("order", &layout.orders[0].address), ("frontend", &layout.frontends[0].address)]
    {
        let answer = answer_to(address, &frame).await;
        assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 400"), "{what} answers a hello: {answer}");
    }
    // Front ends accept clients' orders under the same path, as JSON.
    for (address, refusals) in [(&node.client, [404, 405]), (&layout.frontends[0].address, [400, 415])] {
        let posted = Client::new().post(format!("http://{address}{BATCH_PATH}"), "").await;
        assert!(refusals.contains(&posted.status), "{address}: {posted:?}");
    }
    for catalog in &layout.catalogs {
        let answer = answer_to(&catalog.peer, b"GET /v1/status HTTP/1.1\r\nHost: it\r\n\r\n").await;
        assert_eq!(answer, "", "a peer port speaks HTTP");
    }
}

/// Everything the server answers to `bytes` until it closes the connection.
async fn answer_to(address: &str, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.expect("the port is open");
    stream.write_all(bytes).await.expect("it takes a few bytes");
    stream.shutdown().await.expect("its own half can be closed");
    let mut answer = Vec::new();
    // A reset also counts as the end.
    let _ = timeout(TIMEOUT, stream.read_to_end(&mut answer)).await.expect("it is closed");
    String::from_utf8_lossy(&answer).into_owned()
}

/// The longest allowed frame depends on the purpose of the connection. A longer one closes the connection as soon as
/// its header arrives; a shorter one is waited for.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_purpose_of_a_connection_limits_its_frames() {
    let cluster = TestCluster::start("faulty-peers", Options::new()).await;
    let layout = &cluster.cluster.layout;
    let (node, other) = (&layout.catalogs[0], &layout.catalogs[1]);
    let hello = |receiver, sender_replica, purpose: Purpose| Hello {
        magic: MAGIC,
        version: purpose.version(),
        cluster: layout.cluster.clone(),
        sender: "a test".to_owned(),
        sender_replica,
        receiver,
        purpose,
        program: Some(ReplicaProgram::of_client()),
    };
    let probed = connect(&other.peer, &hello(other.id, None, Purpose::Probe), TIMEOUT).await.expect("it is up");
    let member = Some((other.id, probed.incarnation));
    for purpose in Purpose::ALL {
        let longest = purpose.max_payload();
        assert!(longest <= MAX_PAYLOAD);
        for (length, is_closed) in [(longest, false), (longest + 1, true)] {
            let hello = hello(node.id, member, purpose);
            let mut connected = connect(&node.peer, &hello, TIMEOUT).await.expect("a hello that is right");
            let header = [&u32::try_from(length).expect("a length").to_le_bytes()[..], &[0; 5]].concat();
            connected.writer.write_all(&header).await.expect("nine bytes");
            let time_limit = if is_closed { TIMEOUT } else { Duration::from_millis(300) };
            let end = tokio::time::timeout(time_limit, connected.reader.next()).await;
            assert_eq!(end.is_ok(), is_closed, "{purpose:?} with {length} bytes announced");
        }
    }
}

/// A program of a later release may ask what this one does not know. It is told so, and can go on.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_request_is_refused_without_closing_the_connection() {
    let cluster = TestCluster::start("faulty-peers", Options::single()).await;
    let node = &cluster.cluster.layout.catalogs[0];
    let hello = client_of(&cluster.cluster.layout, node.id);
    let mut connected = connect(&node.peer, &hello, TIMEOUT).await.expect("a hello that is right");
    let unknown = [encode(&7_u64), vec![250, 1, 2, 3]].concat();
    for (request, is_known) in
        [(unknown, false), (encode(&Envelope { id: 8_u64, body: v2::Request::Control(Request::Status) }), true)]
    {
        write_frame(&mut connected.writer, REQUEST, &request).await.expect("the connection is open");
        let frame = connected.reader.next().await.expect("an answer").expect("not the end");
        let Envelope { id, body } = decode_response(frame.kind, &frame.payload).expect("a response");
        match body.into_control() {
            Response::Status(_) => assert!(is_known && id == 8),
            Response::Refused(Refusal::Invalid(why)) => {
                assert!(!is_known && id == 7 && why.contains("does not know this request"), "{why}");
            }
            other => panic!("{other:?}"),
        }
    }
}

/// Garbage closes only its own connection.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn garbage_at_the_peer_port_does_no_harm() {
    let cluster = TestCluster::start("faulty-peers", Options::single()).await;
    let shop = Shop::new(&cluster);
    let pids: Vec<_> = cluster.catalogs().iter().map(|node| cluster.cluster.pid(node)).collect();
    let mut flipped = BytesMut::new();
    put_frame(&mut flipped, 0, b"hello");
    flipped[4] ^= 1;
    let garbage = [
        b"GET / HTTP/1.1\r\nhost: x\r\n\r\n".to_vec(),
        vec![0xff; 1 << 16],
        vec![0; 1 << 16],
        flipped.to_vec(),
        Vec::new(),
    ];
    for bytes in garbage {
        for node in &cluster.cluster.layout.catalogs {
            let mut stream = TcpStream::connect(&node.peer).await.expect("the port is open");
            // The replica may close the connection before everything is written.
            let _ = stream.write_all(&bytes).await;
            let mut rest = Vec::new();
            let closed = tokio::time::timeout(TIMEOUT, stream.read_to_end(&mut rest)).await;
            assert!(closed.is_ok(), "{} keeps a stranger's connection open", node.name);
        }
    }
    let now: Vec<_> = cluster.catalogs().iter().map(|node| cluster.cluster.pid(node)).collect();
    assert_eq!(now, pids, "the replicas are still the same processes");
    eventually("the store serves", || async {
        let answer = shop.get("/lookup/1").await;
        if answer.status == 200 { Ok(()) } else { Err(format!("{answer:?}")) }
    })
    .await;
}
