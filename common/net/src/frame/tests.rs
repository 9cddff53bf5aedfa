//! Lengths that are too large, and the handshake.

use std::{io, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    Action, Command, CommandId, KeyOrigin, Line, MAX_LINES, MAX_NUMBER,
    encoding::encode,
    frame::{HEADER, MAX_PAYLOAD, put_frame},
    levels::{NEWEST_LEVEL, OLDEST_LIVE_LEVEL},
    protocol::{Envelope, MAX_SUBMIT},
    v2::Request,
};
use tokio::io::AsyncWriteExt;

use super::{framing::READ_AHEAD, *};

#[tokio::test]
async fn frames_survive_a_pipe_of_one_byte() {
    let (mut near, far) = tokio::io::duplex(1);
    let sender = tokio::spawn(async move {
        for kind in 0..3 {
            write_frame(&mut near, kind, &[kind; 100]).await.unwrap();
        }
    });
    let mut reader = FrameReader::new(far);
    for kind in 0..3 {
        let frame = reader.next().await.unwrap().unwrap();
        assert_eq!((frame.kind, &frame.payload[..]), (kind, &[kind; 100][..]));
    }
    assert_eq!(reader.next().await.unwrap(), None);
    sender.await.unwrap();
}

/// The reader must not reserve memory for a payload that has not arrived.
#[tokio::test]
async fn the_buffer_does_not_trust_the_length_in_a_header() {
    let header = (MAX_PAYLOAD as u32).to_le_bytes();
    for come in [HEADER, 10_000, 100_000, 1_000_000] {
        let mut bytes = header.to_vec();
        bytes.resize(come, 7);
        let mut reader = FrameReader::new(&bytes[..]);
        assert_eq!(reader.next().await.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
        let room = reader.buffer.capacity();
        assert!(room <= 4 * come.max(READ_AHEAD), "{room} bytes of room for {come}");
    }
}

#[test]
fn the_longest_orders_fit_one_request() {
    let line = Line { item_number: MAX_NUMBER, quantity: MAX_NUMBER };
    let action = Action::PlaceOrder { lines: vec![line; MAX_LINES] };
    let command = Command { id: CommandId(u128::MAX), origin: KeyOrigin::Client, born: u64::MAX, action };
    let body = Request::Submit { commands: vec![command.into(); MAX_SUBMIT], wait_ms: u32::MAX };
    assert!(encode(&Envelope { id: u64::MAX, body }).len() <= MAX_REQUEST);
}

fn hello(purpose: Purpose, level: Option<u8>) -> Hello {
    Hello {
        magic: MAGIC,
        version: purpose.version(),
        cluster: "test".into(),
        sender: "here".into(),
        sender_replica: None,
        receiver: 2,
        purpose,
        program: level.map(|newest_level| ReplicaProgram {
            version: "0.7.0".into(),
            newest_level,
            since_ms: 0,
            group: 0,
        }),
    }
}

#[test]
fn a_hello_of_too_old_a_release_gets_the_steps() {
    for purpose in Purpose::ALL {
        let why = hello(purpose, Some(OLDEST_LIVE_LEVEL - 1)).why_too_old().unwrap();
        assert!(why.starts_with("here (version 0.7.0)") && why.ends_with("docs/operator/upgrade.md"), "{why}");
        assert_eq!(hello(purpose, Some(OLDEST_LIVE_LEVEL)).why_too_old(), None);
        let is_of_client = matches!(purpose, Purpose::Client | Purpose::Watch | Purpose::Backup);
        assert_eq!(hello(purpose, None).why_too_old().is_none(), is_of_client, "{purpose:?}");
    }
}

#[tokio::test]
async fn a_replica_of_too_old_a_release_is_not_used() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    for level in [None, Some(OLDEST_LIVE_LEVEL - 1), Some(OLDEST_LIVE_LEVEL)] {
        let replica = async {
            let (_, _, mut writer) = accept(listener.accept().await.unwrap().0).await.unwrap();
            match level {
                Some(level) => welcome(&mut writer, 2, 9, level).await.unwrap(),
                None => answer_hello(&mut writer, &Welcome::Accepted { id: 2, incarnation: 9 }).await.unwrap(),
            }
        };
        let hello = hello(Purpose::RaftVote, Some(NEWEST_LEVEL));
        let (connected, ()) = tokio::join!(connect(&address, &hello, Duration::from_secs(10)), replica);
        assert_eq!(connected.is_ok(), level == Some(OLDEST_LIVE_LEVEL));
        if let Err(error) = connected {
            assert_eq!(error.kind(), io::ErrorKind::PermissionDenied);
            assert!(error.to_string().starts_with("replica 2 runs a release before"), "{error}");
        }
    }
}

#[tokio::test]
async fn frames_right_after_the_handshake_are_not_lost() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let hello = hello(Purpose::Probe, Some(NEWEST_LEVEL));
    let expected = hello.clone();
    let server = tokio::spawn(async move {
        let (hello, mut reader, mut writer) = accept(listener.accept().await.unwrap().0).await.unwrap();
        assert_eq!(hello, expected);
        let mut both = BytesMut::new();
        put_frame(&mut both, HANDSHAKE, &encode(&(Welcome::Accepted { id: 2, incarnation: 9 }, NEWEST_LEVEL)));
        put_frame(&mut both, 5, &vec![1; MAX_HANDSHAKE + 1]);
        writer.write_all(&both).await.unwrap();
        assert_eq!(reader.next().await.unwrap().unwrap().payload.len(), MAX_HANDSHAKE);
        let too_long = reader.next().await.unwrap_err();
        assert_eq!(too_long.kind(), io::ErrorKind::InvalidData, "a probe needs no frame as long as this");
        let (_, _, mut writer) = accept(listener.accept().await.unwrap().0).await.unwrap();
        answer_hello(&mut writer, &Welcome::Refused("no".into())).await.unwrap();
        let stranger = accept(listener.accept().await.unwrap().0).await;
        assert_eq!(stranger.unwrap_err().kind(), io::ErrorKind::InvalidData);
    });
    let timeout = Duration::from_secs(10);
    let mut link = connect(&address, &hello, timeout).await.unwrap();
    assert_eq!((link.id, link.incarnation), (2, 9));
    assert_eq!(link.reader.next().await.unwrap().unwrap().kind, 5);
    for length in [MAX_HANDSHAKE, MAX_HANDSHAKE + 1] {
        write_frame(&mut link.writer, 5, &vec![1; length]).await.unwrap();
    }
    drop(link);
    let refused = connect(&address, &hello, timeout).await.unwrap_err();
    assert_eq!((refused.kind(), refused.to_string()), (io::ErrorKind::PermissionDenied, "no".to_owned()));
    let other = Hello { version: VERSION + 1, ..hello };
    assert_eq!(connect(&address, &other, timeout).await.unwrap_err().kind(), io::ErrorKind::PermissionDenied);
    server.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_frame_may_take_any_time_while_its_bytes_move() {
    use tokio::io::{AsyncReadExt as _, duplex};

    let limit = Duration::from_secs(1);
    let (mut sender, mut entrance) = duplex(1);
    let (mut exit, receiver) = duplex(1);
    let mut reader = FrameReader::new(receiver);
    let narrow_link = async {
        for _ in 0..150 {
            tokio::time::sleep(limit / 2).await;
            exit.write_u8(entrance.read_u8().await.unwrap()).await.unwrap();
        }
    };
    let frames = async {
        for is_delivered in [true, false] {
            let sending = super::write_frame_unless_stalled(&mut sender, 1, &[7; 100], limit);
            let (sent, received) = tokio::join!(sending, reader.next_unless_silent(limit));
            assert_eq!([sent.is_ok(), received.is_ok()], [is_delivered; 2]);
        }
    };
    tokio::join!(narrow_link, frames);
}
