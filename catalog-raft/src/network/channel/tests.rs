//! Channels to a peer that is slow to accept connections, or slow to answer.

use std::sync::{
    OnceLock,
    atomic::{AtomicUsize, Ordering},
};

use bytes::BytesMut;
use catalog_model::{frame::put_frame, levels::NEWEST_LEVEL};
use catalog_net::frame::{accept, welcome, write_frame};
use futures::{StreamExt, stream};
use openraft::network::{RPCOption, RaftNetworkFactory, v2::RaftNetworkV2};
use tokio::{net::TcpListener, sync::Semaphore, time::sleep};

use super::*;
use crate::{
    network::{Network, wire::AppendRequest},
    raft::Vote,
};

const ASKS: u8 = 1;
const ANSWERS: u8 = 2;
/// How long a call waits: less than any delayed answer takes.
const CALL: Duration = Duration::from_millis(20);

/// A channel to a peer that answers each question with itself.
struct Echo {
    channel: Channel,
    /// Connections that carried a question. On a busy machine a channel also makes spare ones.
    used: Arc<AtomicUsize>,
    /// Each answer takes a permit.
    answers: Arc<Semaphore>,
}

/// The peer accepts a connection after `accepts_after`, and closes it after `closes_after` answers.
async fn echo(purpose: Purpose, accepts_after: Duration, closes_after: usize) -> Echo {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let peer = Peer { name: "catalog-2".into(), address: listener.local_addr().unwrap().to_string(), incarnation: 7 };
    let (used, answers) = (Arc::new(AtomicUsize::new(0)), Arc::new(Semaphore::new(0)));
    let (counted, permits) = (used.clone(), answers.clone());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (counted, permits) = (counted.clone(), permits.clone());
            tokio::spawn(async move {
                let (_, mut reader, mut writer) = accept(stream).await.unwrap();
                sleep(accepts_after).await;
                welcome(&mut writer, 2, 7, NEWEST_LEVEL).await.unwrap();
                for question in 0..closes_after {
                    let Ok(Some(frame)) = reader.next().await else { break };
                    counted.fetch_add(usize::from(question == 0), Ordering::SeqCst);
                    permits.acquire().await.unwrap().forget();
                    let _ = write_frame(&mut writer, ANSWERS, &frame.payload).await;
                }
            });
        }
    });
    let own = Arc::new(Identity {
        transport: Default::default(),
        links: Default::default(),
        transfers: Default::default(),
        cluster: "test".into(),
        name: "catalog-1".into(),
        id: 1,
        incarnation: 1,
        since_ms: 0,
        group: OnceLock::new(),
    });
    Echo { channel: Channel::new(Destination { own, target: 2, peer, purpose }), used, answers }
}

fn question(text: &str) -> BytesMut {
    let mut bytes = BytesMut::new();
    put_frame(&mut bytes, ASKS, text.as_bytes());
    bytes
}

/// Calls until connecting does not time out, as Raft does.
async fn connected<T>(mut call: impl AsyncFnMut() -> io::Result<T>) -> T {
    for _ in 0..100 {
        match call().await {
            Err(error) if error.kind() == io::ErrorKind::TimedOut => {}
            result => return result.unwrap(),
        }
    }
    panic!("connecting always times out");
}

/// Sends a question, and returns the connection that owes the answer.
async fn send<'a>(channel: &'a mut Channel, text: &str) -> &'a mut OpenConnection {
    connected(async || channel.open().await.map(drop)).await;
    let open = channel.open().await.unwrap();
    open.send(&question(text)).await.unwrap();
    open
}

async fn answer_to(channel: &mut Channel, text: &str) -> String {
    String::from_utf8(send(channel, text).await.answer(ANSWERS).await.unwrap().payload.to_vec()).unwrap()
}

/// Sends a question, and gives up waiting for its answer.
async fn cancel(channel: &mut Channel, text: &str) {
    assert!(timeout(CALL, send(channel, text).await.answer(ANSWERS)).await.is_err());
}

#[tokio::test]
async fn a_slow_connection_is_kept_for_a_later_call() {
    let mut echo = echo(Purpose::RaftHeartbeat, 5 * CALL, usize::MAX).await;
    for _ in 0..200 {
        if timeout(CALL, echo.channel.open()).await.is_ok_and(|opened| opened.is_ok()) {
            return;
        }
    }
    panic!("each call started a new connection");
}

#[tokio::test]
async fn a_late_answer_is_not_taken_for_another() {
    let mut echo = echo(Purpose::RaftHeartbeat, Duration::ZERO, usize::MAX).await;
    for late in ["first", "second"] {
        cancel(&mut echo.channel, late).await;
    }
    echo.answers.add_permits(4);
    assert_eq!(answer_to(&mut echo.channel, "third").await, "third");
    assert_eq!(answer_to(&mut echo.channel, "fourth").await, "fourth");
    assert_eq!(echo.used.load(Ordering::SeqCst), 3, "each late answer costs its connection");
}

#[tokio::test]
async fn a_heartbeat_without_a_response_ends_and_its_connection_is_replaced() {
    let echo = echo(Purpose::RaftHeartbeat, Duration::ZERO, usize::MAX).await;
    let Destination { own, target, peer, .. } = echo.channel.to;
    let dir = tempfile::tempdir().unwrap();
    let elections = crate::network::tests::elections(&crate::disk::Db::open(dir.path()).unwrap());
    let mut client =
        Network::new(crate::network::Elections { own, ..elections }).new_heartbeat_client(target, &peer).await;
    let heartbeat =
        || AppendRequest { vote: Vote::new_committed(1, 1), prev_log_id: None, entries: vec![], leader_commit: None };
    for used in 1..=2 {
        let mut responses = loop {
            // Connecting can time out on a busy machine.
            if let Ok(responses) = client.stream_append(stream::iter([heartbeat()]), RPCOption::new(CALL)).await {
                break responses;
            }
        };
        tokio::time::pause();
        let response = timeout(CALL * 5, responses.next()).await.expect("it ends after four intervals");
        assert!(response.unwrap().is_err());
        tokio::time::resume();
        let arrived = async {
            while echo.used.load(Ordering::SeqCst) < used {
                sleep(CALL).await;
            }
        };
        timeout(Duration::from_secs(30), arrived).await.expect("each heartbeat has a connection of its own");
    }
}

#[tokio::test]
async fn a_channel_for_votes_is_kept_and_reconnects_when_it_is_cut() {
    let echo = echo(Purpose::RaftVote, Duration::ZERO, 2).await;
    echo.answers.add_permits(3);
    let (votes, to) = (Arc::new(VoteChannels::default()), echo.channel.to.clone());
    for (vote, used) in [("first", 1), ("second", 1), ("third", 2)] {
        let mut channel = votes.lend(to.clone());
        assert_eq!(channel.is_open(), vote != "first");
        assert_eq!(connected(async || channel.ask(&question(vote), ANSWERS).await).await.payload, vote.as_bytes());
        assert_eq!(echo.used.load(Ordering::SeqCst), used);
    }
}
