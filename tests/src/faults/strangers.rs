//! Additional clients of a cluster. Some send garbage or nothing, others send too many requests. None of their requests
//! can take effect.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::frame::put_frame;
use catalog_net::frame::{HANDSHAKE, Hello, MAGIC, Purpose, ReplicaProgram};
use rand::{Rng, RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::{sleep, timeout},
};
use tokio_util::task::AbortOnDropHandle;

use crate::{cluster::TestCluster, load::connection::Connection};

/// Clients per port that send garbage.
const CLIENTS_PER_PORT: usize = 4;
/// Longest time in milliseconds that such a client stays connected after it has sent its bytes.
const STAYS_MS: std::ops::Range<u64> = 1..400;
/// Additional clients in an overload: at least the first number, and up to the second one more.
const OVERLOAD_CLIENTS: (usize, f64) = (150, 350.0);
/// Pause after a failed or broken connection.
const PAUSE: Duration = Duration::from_millis(20);
/// More units than there are. The order passes through all servers and is refused in the end.
const TOO_MUCH: &str = r#"{"lines": [{"item_number": 1, "quantity": 900000000}]}"#;

/// Running clients. Dropping them ends them.
#[derive(Debug)]
pub struct Strangers {
    served: Arc<AtomicU64>,
    _tasks: Vec<AbortOnDropHandle<()>>,
}

impl Strangers {
    /// Sends garbage or nothing to all ports of `nodes`.
    pub fn send_garbage(cluster: &TestCluster, nodes: &[String], seed: u64) -> Self {
        let served = Arc::new(AtomicU64::new(0));
        let name = &cluster.cluster.layout.cluster;
        let http = nodes.iter().filter_map(|node| Some((cluster.cluster.address(node)?.to_owned(), None)));
        let catalogs = cluster.cluster.layout.catalogs.iter().filter(|node| nodes.contains(&node.name));
        let peers = catalogs.map(|node| (node.listen_peer.clone(), Some(name.clone())));
        let ports: Vec<_> = http.chain(peers).flat_map(|port| std::iter::repeat_n(port, CLIENTS_PER_PORT)).collect();
        let start = |(at, (port, peer)): (u64, (String, Option<String>))| {
            let (served, rng) = (served.clone(), StdRng::seed_from_u64(seed.wrapping_add(at)));
            AbortOnDropHandle::new(tokio::spawn(send_garbage(port, peer, rng, served)))
        };
        let tasks = (0..).zip(ports).map(start).collect();
        Self { served, _tasks: tasks }
    }

    /// Sends many requests to the front ends `nodes`. Their number grows with `severity`.
    pub fn overload(cluster: &TestCluster, nodes: &[String], severity: f64) -> Self {
        let served = Arc::new(AtomicU64::new(0));
        let count = OVERLOAD_CLIENTS.0 + (OVERLOAD_CLIENTS.1 * severity) as usize;
        let fronts: Vec<_> = nodes.iter().filter_map(|node| cluster.cluster.address(node)).collect();
        let clients = fronts.into_iter().cycle().take(count);
        let start =
            |front: &str| AbortOnDropHandle::new(tokio::spawn(order_too_much(front.to_owned(), served.clone())));
        let tasks = clients.map(start).collect();
        Self { served, _tasks: tasks }
    }

    /// Number of connections with garbage, or of answers.
    pub fn served(&self) -> u64 {
        self.served.load(Relaxed)
    }
}

async fn send_garbage(port: String, peer: Option<String>, mut rng: StdRng, served: Arc<AtomicU64>) {
    loop {
        sleep(PAUSE).await;
        let Ok(mut stream) = TcpStream::connect(&port).await else { continue };
        let bytes = match &peer {
            Some(cluster) => to_a_peer(cluster, &mut rng),
            None => to_a_web_server(&mut rng),
        };
        // The server may close the connection before it has read everything. Otherwise the client stays for a while.
        let _ = stream.write_all(&bytes).await;
        let mut answer = [0; 1024];
        let _ = timeout(Duration::from_millis(rng.random_range(STAYS_MS)), stream.read(&mut answer)).await;
        served.fetch_add(1, Relaxed);
    }
}

fn noise(rng: &mut StdRng, most: usize) -> Vec<u8> {
    let mut bytes = vec![0; rng.random_range(1..most)];
    rng.fill_bytes(&mut bytes);
    bytes
}

/// Bytes for a replica's peer port. No frame can be a valid request, because its payload never decodes.
fn to_a_peer(cluster: &str, rng: &mut StdRng) -> Vec<u8> {
    let replica = [None, Some((2, 0xbad)), Some((77, 1))].choose(rng).copied().flatten();
    let mut hello = |cluster: &str| {
        let purpose = *Purpose::ALL.choose(rng).expect("there are some");
        let hello = Hello {
            magic: MAGIC,
            version: purpose.version(),
            cluster: cluster.to_owned(),
            sender: "stranger".to_owned(),
            sender_replica: replica,
            receiver: rng.random_range(1..4),
            purpose,
            program: Some(ReplicaProgram::of_client()),
        };
        frame(HANDSHAKE, &hello.encode())
    };
    let (known, unknown) = (hello(cluster), hello("another-shop"));
    match rng.random_range(0..7) {
        0 => Vec::new(),
        1 => noise(rng, 20_000),
        2 => unknown,
        3 => known[..rng.random_range(1..known.len())].to_vec(),
        4 => [known, frame(rng.random(), &vec![0xff; rng.random_range(0..4000)])].concat(),
        // A wrong length.
        5 => [&known[..], &(31_u32 << 20).to_le_bytes(), &noise(rng, 200)].concat(),
        _ => [&known[..], &u32::MAX.to_le_bytes(), &noise(rng, 200)].concat(),
    }
}

/// Bytes for an HTTP port.
fn to_a_web_server(rng: &mut StdRng) -> Vec<u8> {
    let long = "a".repeat(rng.random_range(1..200_000));
    match rng.random_range(0..7) {
        0 => Vec::new(),
        1 => noise(rng, 20_000),
        2 => b"GET /lookup/1 HTTP/1.1\r\nhost: x\r\nx-slow: ".to_vec(),
        3 => format!("GET /lookup/{long} HTTP/1.1\r\nhost: x\r\n\r\n").into_bytes(),
        4 => format!("GET /lookup/1 HTTP/1.1\r\nhost: x\r\nx-long: {long}\r\n\r\n").into_bytes(),
        5 => b"POST /buy/ HTTP/1.1\r\nhost: x\r\ncontent-length: -5\r\n\r\n".to_vec(),
        // An incomplete body.
        _ => b"POST /buy/ HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 18\r\n\r\n{\"item"
            .to_vec(),
    }
}

fn frame(kind: u8, payload: &[u8]) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    put_frame(&mut bytes, kind, payload);
    bytes.to_vec()
}

async fn order_too_much(front: String, served: Arc<AtomicU64>) {
    let length = TOO_MUCH.len();
    let request = format!(
        "POST /v1/orders HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: {length}\r\n\r\n{TOO_MUCH}"
    );
    loop {
        let Ok(mut connection) = Connection::open(&front).await else {
            sleep(PAUSE).await;
            continue;
        };
        while let Ok(answer) = connection.ask(request.as_bytes()).await {
            served.fetch_add(1, Relaxed);
            if !answer.keeps {
                break;
            }
        }
        sleep(PAUSE).await;
    }
}
