//! Completions against a mock that follows `CompleteMultipartUpload` in Amazon's API reference, on a paused clock.

use std::{
    io,
    sync::{Arc, Mutex},
};

use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{UnixListener, UnixStream},
    task::JoinSet,
    time::timeout,
};

use super::*;
use crate::store::credentials::Variables;

const CONTENT: &str = "a base";
const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
const RESULT: &str = "<CompleteMultipartUploadResult><Key>shop/base</Key></CompleteMultipartUploadResult>";
const NO_SUCH_UPLOAD: Reply = Reply::Refuse(404, "NoSuchUpload");
/// A paused clock jumps to the next timer whenever all tasks wait, also for a socket. This keeps the jumps short.
const TICK: Duration = Duration::from_millis(100);

/// The response to one request for the completion.
#[derive(Clone, Copy)]
enum Reply {
    /// The status 200 at once, and a space every ten seconds for so many minutes.
    KeepAlive(u64, End),
    /// Nothing for so many minutes, and then the result.
    Late(u64),
    Refuse(u16, &'static str),
}

#[derive(Clone, Copy)]
enum End {
    Success,
    Error(&'static str),
    Cut,
    Stall,
}

#[derive(Default)]
struct Mock {
    /// The last is repeated.
    replies: Vec<Reply>,
    /// The content under the upload's key, and from when on it is there.
    object: Option<(&'static str, Instant)>,
    denies_reads: bool,
    seen: Mutex<Seen>,
}

#[derive(Debug, Default)]
struct Seen {
    completions: usize,
    is_aborted: bool,
    error: Option<String>,
}

impl Mock {
    fn new(replies: &[Reply]) -> Self {
        Self { replies: replies.to_vec(), ..Self::default() }
    }

    fn with_object(self, content: &'static str, after_minutes: u64) -> Self {
        Self { object: Some((content, Instant::now() + Duration::from_secs(after_minutes * 60))), ..self }
    }

    /// Finishes an upload of [`CONTENT`]. A Unix socket delivers within the sender's call, so real time plays no part.
    async fn finish(self) -> Seen {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("s3");
        let listener = UnixListener::bind(&socket).unwrap();
        let variables =
            [("AWS_ENDPOINT_URL_S3", "http://127.0.0.1"), ("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "b")];
        let variables = Variables(variables.map(|(name, value)| (name.into(), value.into())).into());
        let mut s3 = S3::new("backups", "shop", variables).unwrap();
        s3.http = reqwest::Client::builder().no_proxy().tls_certs_only([]).unix_socket(socket).build().unwrap();
        let upload =
            Multipart { s3: &s3, key: "base".into(), path: s3.path("base"), id: "1".into(), etags: vec!["e".into()] };
        let mock = Arc::new(self);
        let mut connections = JoinSet::new();
        let serve = async {
            loop {
                if let Ok(accepted) = timeout(TICK, listener.accept()).await {
                    connections.spawn(mock.clone().serve(accepted.unwrap().0));
                }
            }
        };
        let result = tokio::select! {
            result = upload.finish(Checksum::of(CONTENT.as_bytes())) => result,
            _ = timeout(COMPLETION_TIMEOUT * 2, serve) => panic!("the upload does not end"),
        };
        let seen = mock.seen.lock().unwrap();
        assert_eq!(seen.is_aborted, result.is_err());
        Seen { error: result.err().map(|error| format!("{error:#}")), ..*seen }
    }

    async fn serve(self: Arc<Self>, mut socket: UnixStream) -> io::Result<()> {
        let request = read_request(&mut socket).await?;
        let object = self.object.filter(|(_, from)| *from <= Instant::now()).map(|(content, _)| content);
        if request.starts_with("POST /backups/shop/base?") {
            let reply = {
                let mut seen = self.seen.lock().unwrap();
                seen.completions += 1;
                self.replies[seen.completions.min(self.replies.len()) - 1]
            };
            reply.send(socket).await
        } else if request.starts_with("DELETE /backups/shop/base?") {
            self.seen.lock().unwrap().is_aborted = true;
            respond(socket, 204, "").await
        } else if request.contains("list-type=2") {
            let time = "<LastModified>2026-01-01T00:00:00.000Z</LastModified>";
            let entry =
                object.map(|it| format!("<Contents><Key>shop/base</Key>{time}<Size>{}</Size></Contents>", it.len()));
            let listing = format!("<IsTruncated>false</IsTruncated>{}", entry.unwrap_or_default());
            respond(socket, 200, &format!("<ListBucketResult>{listing}</ListBucketResult>")).await
        } else {
            match object {
                _ if self.denies_reads => respond(socket, 403, &error("AccessDenied")).await,
                Some(content) => respond(socket, 200, content).await,
                None => respond(socket, 404, &error("NoSuchKey")).await,
            }
        }
    }
}

impl Reply {
    async fn send(self, mut socket: UnixStream) -> io::Result<()> {
        let (minutes, end) = match self {
            Self::KeepAlive(minutes, end) => (minutes, end),
            Self::Late(minutes) => {
                sleep(Duration::from_secs(minutes * 60)).await;
                return respond(socket, 200, RESULT).await;
            }
            Self::Refuse(status, code) => return respond(socket, status, &error(code)).await,
        };
        let chunk = |text: &str| format!("{:x}\r\n{text}\r\n", text.len()).into_bytes();
        socket.write_all(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\nconnection: close\r\n\r\n").await?;
        // The reference does not say on which side of the declaration the white space is.
        socket.write_all(&chunk(&format!(" {DECLARATION}"))).await?;
        for _ in 0..minutes * 6 {
            sleep(Duration::from_secs(10)).await;
            socket.write_all(&chunk(" ")).await?;
        }
        let document = match end {
            End::Success => RESULT.to_owned(),
            End::Error(code) => error(code),
            End::Cut => return Ok(()),
            End::Stall => std::future::pending().await,
        };
        socket.write_all(&[chunk(&document), chunk("")].concat()).await
    }
}

/// Returns the head, and skips the body.
async fn read_request(socket: &mut UnixStream) -> io::Result<String> {
    let mut reader = BufReader::new(socket);
    let mut head = String::new();
    while reader.read_line(&mut head).await? > "\r\n".len() {}
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader.read_exact(&mut vec![0; length.unwrap_or(0)]).await?;
    Ok(head)
}

async fn respond(mut socket: UnixStream, status: u16, body: &str) -> io::Result<()> {
    let text = format!("HTTP/1.1 {status} -\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len());
    socket.write_all(text.as_bytes()).await
}

fn error(code: &str) -> String {
    format!("<Error><Code>{code}</Code><Message>The mock refuses.</Message></Error>")
}

#[tokio::test(start_paused = true)]
async fn a_completion_of_minutes_needs_one_request() {
    for reply in [Reply::KeepAlive(20, End::Success), Reply::Late(4)] {
        let seen = Mock::new(&[reply]).finish().await;
        assert!(seen.error.is_none() && seen.completions == 1, "{seen:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_completion_that_stalls_or_never_ends_is_requested_again() {
    for (reply, minutes) in
        [(Reply::KeepAlive(2, End::Stall), 3), (Reply::Late(999), 5), (Reply::KeepAlive(999, End::Cut), 60)]
    {
        let began = Instant::now();
        let seen = Mock::new(&[reply, Reply::Late(0)]).finish().await;
        assert!(seen.error.is_none() && seen.completions == 2, "{seen:?}");
        assert_eq!(began.elapsed().as_secs() / 60, minutes);
    }
}

#[tokio::test(start_paused = true)]
async fn an_error_after_the_status_200_is_named_and_retried_if_it_may_pass() {
    for (code, completions) in [("InternalError", 3), ("InvalidPart", 1), ("AccessDenied", 1)] {
        let seen = Mock::new(&[Reply::KeepAlive(2, End::Error(code))]).finish().await;
        assert_eq!(seen.completions, completions, "{seen:?}");
        assert!(seen.error.unwrap().contains(code));
    }
    let seen = Mock::new(&[Reply::KeepAlive(2, End::Error("SlowDown")), Reply::Late(0)]).finish().await;
    assert!(seen.error.is_none() && seen.completions == 2, "{seen:?}");
}

#[tokio::test(start_paused = true)]
async fn after_a_lost_response_the_object_has_minutes_to_appear() {
    for lost in [Reply::KeepAlive(1, End::Cut), Reply::Refuse(504, "GatewayTimeout")] {
        let replies = [lost, NO_SUCH_UPLOAD];
        assert_eq!(Mock::new(&replies).with_object(CONTENT, 4).finish().await.error, None);
        assert!(Mock::new(&replies).finish().await.error.unwrap().contains("is not there"));
    }
}

#[tokio::test(start_paused = true)]
async fn no_such_upload_is_a_success_only_if_the_object_is_ours() {
    for reply in [NO_SUCH_UPLOAD, Reply::KeepAlive(0, End::Error("NoSuchUpload"))] {
        let with = |content| Mock::new(&[reply]).with_object(content, 0);
        assert_eq!(with(CONTENT).finish().await.error, None);
        for (mock, words) in [
            (Mock::new(&[reply]), "is not there"),
            (with("a longer base"), "another size"),
            (with("A BASE"), "other content"),
            (Mock { denies_reads: true, ..with(CONTENT) }, "could not be checked"),
        ] {
            let error = mock.finish().await.error.expect(words);
            assert!(error.contains(words) && error.contains("NoSuchUpload"), "{error}");
        }
    }
}
