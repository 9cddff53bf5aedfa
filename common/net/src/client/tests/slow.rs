//! Replicas that answer slowly after a start.

use std::net::SocketAddr;

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::sleep,
};

use super::*;

/// The delays of a slow network: once for a connection, and for each answer. Together they exceed the timeout of a
/// status check; each alone does not.
const FIRST: Duration = Duration::from_millis(350);
const EACH: Duration = Duration::from_millis(100);

/// A slow network path to the replica at `to`. Returns its address.
async fn slow_way(to: SocketAddr) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(async move {
                sleep(FIRST).await;
                let replica = TcpStream::connect(to).await.unwrap();
                let ((mut from, mut into), (mut asks, mut answers)) = (replica.into_split(), client.into_split());
                tokio::spawn(async move { tokio::io::copy(&mut asks, &mut into).await });
                let mut bytes = [0; 4096];
                while let Ok(read @ 1..) = from.read(&mut bytes).await {
                    sleep(EACH).await;
                    if answers.write_all(&bytes[..read]).await.is_err() {
                        break;
                    }
                }
            });
        }
    });
    address
}

/// Connecting must not use up the time for the first answer. Otherwise, a front end that starts with the replicas would
/// report some as down and send all reads to the others.
#[tokio::test]
async fn a_replica_that_has_just_started_has_time_to_answer() {
    let (replica, asked) = counting().await;
    let catalog = CatalogClient::new(options_at([(1, slow_way(replica.address).await)]));
    until(|| catalog.is_live(1)).await;
    until(|| {
        assert!(catalog.is_live(1), "called down while it was answering");
        asked.load(Ordering::SeqCst) >= 3
    })
    .await;
}
