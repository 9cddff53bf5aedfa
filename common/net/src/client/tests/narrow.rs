//! Frames that take longer to arrive than any timeout.

use std::net::SocketAddr;

use catalog_model::{Event, protocol::WatchFrame};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::sleep,
};

use super::*;
use crate::{
    client::fake::Script,
    watch::{Update, Watch},
};

/// A client to which the replica gets at most 5,000 bytes a second through on each connection.
async fn narrow_client(replica: SocketAddr) -> CatalogClient {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let options = options_at([(1, listener.local_addr().unwrap())]);
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (mut responses, mut to_replica) = TcpStream::connect(replica).await.unwrap().into_split();
            let (mut requests, mut to_client) = client.into_split();
            tokio::spawn(async move { tokio::io::copy(&mut requests, &mut to_replica).await });
            tokio::spawn(async move {
                let mut bytes = [0; 100];
                while let Ok(read @ 1..) = responses.read(&mut bytes).await
                    && to_client.write_all(&bytes[..read]).await.is_ok()
                {
                    sleep(Duration::from_millis(20)).await;
                }
            });
        }
    });
    CatalogClient::new(options)
}

#[tokio::test]
async fn a_response_is_awaited_while_its_bytes_arrive() {
    let replica = FakeReplica::start(1, |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        _ => Reply::one(items(0, 2000, true)),
    })
    .await;
    let catalog = narrow_client(replica.address).await;
    let all = ReadScope::Items(v2::ItemQuery::default());
    let (whole, in_parts) = tokio::join!(
        catalog.read_v2(None, &all, ReadAt::Local, within(30.0)),
        catalog.read_parts(None, &all, ReadAt::Local, within(30.0))
    );
    assert_eq!(whole.unwrap(), in_parts.unwrap().0);
}

#[tokio::test]
async fn a_watch_waits_while_bytes_arrive() {
    let replica = FakeReplica::watched(1, |_| {
        let events = (1..=2500).map(|revision| Event { revision, changes: vec![] }).collect();
        Script { frames: vec![WatchFrame::Events { prev: 0, upto: 2500, events }], close: false }
    })
    .await;
    let mut watch = Watch::new(narrow_client(replica.address).await, Some(0));
    let delivered = async { while !matches!(watch.next().await, Update::Events { upto: 2500, .. }) {} };
    tokio::time::timeout_at(within(30.0), delivered).await.expect("the changes arrive");
}
