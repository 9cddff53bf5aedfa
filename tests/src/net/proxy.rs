//! One proxy: accepts connections to a server, learns who opened them, and carries their bytes.

use std::{
    io,
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::{encoding::decode_first, frame::take_frame};
use catalog_net::frame::{Hello, Purpose};
use tokio::{
    io::AsyncReadExt,
    net::{TcpListener, TcpStream},
    sync::watch,
    time::{sleep, timeout},
};

use super::{
    ANYBODY, Cut, ProxiedPort, Rules,
    owner::Owners,
    pump::{Direction, pump},
};

/// How long a connection may take to name its sender.
const HELLO_TIMEOUT: Duration = Duration::from_secs(2);
/// Most bytes that are read from a connection that waits for its link.
const MAX_EARLY_BYTES: usize = 64 << 10;
/// Pause after a failed accept.
const ACCEPT_PAUSE: Duration = Duration::from_millis(20);

/// Accepts connections until the task is aborted.
pub(super) async fn serve(
    listener: TcpListener,
    target: Arc<ProxiedPort>,
    rules: watch::Receiver<Rules>,
    carried: Arc<AtomicU64>,
) {
    let mut connections = tokio::task::JoinSet::new();
    let owners = Arc::new(Owners::default());
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                let (target, rules, carried) = (target.clone(), rules.clone(), carried.clone());
                let owners = owners.clone();
                connections.spawn(async move {
                    // After any error both ends see a closed connection.
                    let _ = carry(stream, &target, &owners, rules, &carried).await;
                });
            }
            Err(_) => sleep(ACCEPT_PAUSE).await,
        }
        while connections.try_join_next().is_some() {}
    }
}

async fn carry(
    mut client: TcpStream,
    target: &ProxiedPort,
    owners: &Owners,
    mut rules: watch::Receiver<Rules>,
    carried: &AtomicU64,
) -> io::Result<()> {
    client.set_nodelay(true)?;
    let mut first = BytesMut::new();
    let sender = match (target.has_handshake, &target.encrypted) {
        (true, Some(cluster)) => {
            owners.of(cluster, (client.peer_addr()?, client.local_addr()?)).await.unwrap_or_else(|| ANYBODY.to_owned())
        }
        (true, None) => sender(&mut client, &mut first).await?,
        (false, _) => ANYBODY.to_owned(),
    };
    let there = Direction { from: sender.clone(), to: target.name.clone(), rules: rules.clone() };
    let back = Direction { from: target.name.clone(), to: sender.clone(), rules: rules.clone() };
    let carrying = async {
        // Opening a connection takes a message in each direction.
        let opened = async {
            there.clone().open().await;
            back.clone().open().await;
        };
        tokio::select! {
            biased;
            () = opened => {}
            // A real network forgets such attempts. Otherwise all those of a long cut would flood the servers at its
            // end.
            result = abandoned(&mut client, &mut first) => return result,
        }
        let server = TcpStream::connect(&target.real).await?;
        server.set_nodelay(true)?;
        let (from_client, to_client) = client.into_split();
        let (from_server, to_server) = server.into_split();
        tokio::try_join!(
            pump(there.clone(), first, from_client, to_server, carried),
            pump(back.clone(), BytesMut::new(), from_server, to_client, carried),
        )?;
        Ok(())
    };
    let refused = async {
        let is_refused = |rules: &Rules| {
            let cut = |from: &str, to: &str| rules.link(from, to).cut == Cut::Refused;
            cut(&sender, &target.name) || cut(&target.name, &sender)
        };
        // An error means that the whole network is gone.
        let _ = rules.wait_for(is_refused).await;
    };
    tokio::select! {
        result = carrying => result,
        () = refused => Err(io::ErrorKind::ConnectionRefused.into()),
    }
}

/// Returns when `client` closes the connection. What it sends meanwhile is added to `bytes`.
async fn abandoned(client: &mut TcpStream, bytes: &mut BytesMut) -> io::Result<()> {
    while bytes.len() < MAX_EARLY_BYTES {
        if client.read_buf(bytes).await? == 0 {
            return Ok(());
        }
    }
    std::future::pending().await
}

/// Reads the handshake of `client` and returns its sender. The bytes stay in `bytes`.
async fn sender(client: &mut TcpStream, bytes: &mut BytesMut) -> io::Result<String> {
    let reading = async {
        loop {
            if let Some(frame) = take_frame(&mut bytes.clone())? {
                // More may follow it.
                let (hello, _): (Hello, _) = decode_first(&frame.payload)?;
                let part = if hello.purpose == Purpose::Watch { "/watch" } else { "" };
                return io::Result::Ok(format!("{}{part}", hello.sender));
            }
            if client.read_buf(bytes).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    };
    match timeout(HELLO_TIMEOUT, reading).await {
        Ok(Ok(sender)) => Ok(sender),
        Ok(Err(error)) if error.kind() == io::ErrorKind::InvalidData => Ok(ANYBODY.to_owned()),
        Ok(Err(error)) => Err(error),
        Err(_) => Ok(ANYBODY.to_owned()),
    }
}
