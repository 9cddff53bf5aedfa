//! What happens at the limits of a server, over real sockets.

use std::{
    cell::RefCell,
    convert::Infallible,
    future::pending,
    io,
    path::Path,
    sync::{Arc, Once},
};

use cluster_layout::Layout;
use http_body_util::BodyExt;
use hyper::{Response, service::service_fn};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::{Instant, timeout},
};

use super::{idle::Activity, places::memory_limit, *};
use crate::memory::Usage;

const TIMEOUT: Duration = Duration::from_secs(60);

/// A server that answers `served`, except that a request for `/busy` never ends. Returns its address.
async fn server(connections: usize) -> String {
    let service = service_fn(async |request: Request<Incoming>| {
        if request.uri().path() == "/busy" {
            // Reading the body tells the client to send it, which shows that its request has arrived.
            let _ = request.into_body().collect().await;
        }
        Ok(Response::new("served".to_owned()))
    });
    start(Limits { connections, quarters_of_files: 3, head: TIMEOUT }, service).await
}

async fn start<S>(limits: Limits, service: S) -> String
where
    S: Service<Request<Incoming>, Response = Response<String>, Error = Infallible, Future: Send>
        + Clone
        + Send
        + Sync
        + 'static,
{
    capture_log();
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let layout = "[[catalog]]\nid = 1\nclient = \"127.0.0.1:1\"\npeer = \"127.0.0.1:2\"";
    let gate =
        Gate::new(&Layout::parse(layout, Path::new("layout.toml")).expect("a good layout"), Arc::default(), None);
    tokio::spawn(async move { serve(listener, service, limits, &gate, Gauge::default(), pending()).await });
    address
}

/// All that is answered until the server closes.
async fn ask(address: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(address).await.expect("the port is open");
    let (mut reads, mut writes) = stream.split();
    let mut answer = String::new();
    // Both at once: an answer may come while the request is still sent.
    let both = async { tokio::join!(writes.write_all(request.as_bytes()), reads.read_to_string(&mut answer)) };
    let (_, read) = timeout(TIMEOUT, both).await.expect("an answer in time");
    read.expect("an answer that is not cut off");
    answer
}

fn get(path: &str, headers: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n{headers}\r\n")
}

thread_local! {
    /// What this test has logged: its server runs on its own thread.
    static LOGGED: RefCell<Vec<u8>> = RefCell::default();
}

/// The subscriber is global because `tracing` caches for all threads whether a call site is enabled. A test without a
/// subscriber that got there first would disable it for the others.
pub(super) fn capture_log() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| tracing_subscriber::fmt().with_ansi(false).with_writer(|| Log).init());
}

pub(super) fn take_log() -> String {
    String::from_utf8(LOGGED.take()).expect("text")
}

struct Log;

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        LOGGED.with_borrow_mut(|logged| io::Write::write(logged, bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[tokio::test]
async fn beyond_the_limit_of_connections_clients_are_told_at_once_and_the_log_once() {
    let address = server(2).await;
    let mut held = Vec::new();
    for _ in 0..2 {
        let mut stream = TcpStream::connect(&address).await.expect("the port is open");
        let busy = b"POST /busy HTTP/1.1\r\nhost: x\r\nexpect: 100-continue\r\ncontent-length: 1\r\n\r\n";
        stream.write_all(busy).await.expect("it is open");
        timeout(TIMEOUT, stream.read_exact(&mut [0; 12])).await.expect("an answer in time").expect("an answer");
        held.push(stream);
    }
    for probe in ["/livez", "/readyz?t=1", "/metrics", "/v1/status"] {
        let answer = ask(&address, &get(probe, "")).await;
        assert!(answer.starts_with("HTTP/1.1 200 ") && answer.ends_with("served"), "{probe}: {answer}");
    }
    for (path, kind) in [("/lookup/1", "application/json"), ("/v1/items", "application/problem+json")].repeat(5) {
        let answer = ask(&address, &get(path, "")).await;
        assert!(answer.starts_with("HTTP/1.1 503 "), "{answer}");
        for part in ["retry-after: 1\r\n", &format!("content-type: {kind}\r\n"), "all 2 connections", "x-request-id: "]
        {
            assert!(answer.contains(part), "{part} is not in {answer}");
        }
    }
    let body = "x".repeat(50_000);
    let post = format!("POST /buy/ HTTP/1.1\r\nhost: x\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    assert!(ask(&address, &post).await.starts_with("HTTP/1.1 503 "), "with a body, too");
    let lines = take_log();
    assert_eq!(lines.matches("all connections are in use").count(), 1, "{lines}");
    drop(held);
    let served = async {
        while !ask(&address, &get("/", "")).await.ends_with("served") {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(TIMEOUT, served).await.expect("a place is free again");
}

/// Who says nothing must not keep others from being told.
#[tokio::test]
async fn silent_connections_beyond_the_limit_hold_up_nobody() {
    let address = server(0).await;
    let mut silent = Vec::new();
    for _ in 0..200 {
        silent.push(TcpStream::connect(&address).await.expect("the port is open"));
    }
    assert!(ask(&address, &get("/", "")).await.starts_with("HTTP/1.1 503 "));
}

#[tokio::test]
async fn what_cannot_be_taken_in_is_refused_by_a_sentence_that_names_the_limit() {
    let address = server(10).await;
    let long = |length: usize| "a".repeat(length);
    let many = |count: usize| (2..count).map(|n| format!("x-{n}: y\r\n")).collect::<String>();
    for (request, status, sentence) in [
        (get(&format!("/{}", long(65_533)), &many(100)), 200, "served"),
        (get(&format!("/{}", long(65_534)), ""), 414, "longer than 65534 bytes"),
        (get("/", &many(101)), 431, "more than 100 headers"),
        (get("/", &format!("x-long: {}\r\n", long(1 << 20))), 431, "more than 408 KiB"),
        (get(&format!("/{}", long(1 << 20)), ""), 431, "more than 408 KiB"),
        ("no HTTP at all\r\n\r\n".to_owned(), 400, "is not HTTP/1.1"),
    ] {
        let answer = ask(&address, &request).await;
        let (head, body) = answer.split_once("\r\n\r\n").expect("a head");
        assert!(head.starts_with(&format!("HTTP/1.1 {status} ")), "{head}");
        assert!(body.contains(sentence) && head.contains(&format!("content-length: {}", body.len())), "{answer}");
        assert!(head.contains("\r\nx-request-id: "), "{head}");
        if status != 200 {
            let problem: serde_json::Value = serde_json::from_str(body).expect("JSON");
            assert_eq!((&problem["status"], &problem["error"]), (&status.into(), &problem["detail"]));
            assert!(head.contains("content-type: application/problem+json"), "{head}");
        }
    }
}

/// How long connections to `slow_server` may be idle.
const IDLE: Duration = Duration::from_millis(400);
const REQUEST: &[u8] = b"GET / HTTP/1.1\r\nhost: x\r\n\r\n";

/// A server that takes three times as long for each answer as a connection may be idle.
async fn slow_server(length: usize) -> String {
    let service = service_fn(move |_| async move {
        sleep(IDLE * 3).await;
        Ok(Response::new("a".repeat(length)))
    });
    start(Limits { connections: 10, quarters_of_files: 3, head: IDLE }, service).await
}

/// Reads until the server closes, and returns the length of the answer's body.
async fn read_to_end(stream: &mut TcpStream) -> usize {
    let mut answer = String::new();
    timeout(TIMEOUT, stream.read_to_string(&mut answer)).await.expect("it is closed").expect("without an error");
    answer.split_once("\r\n\r\n").expect("a head").1.len()
}

#[tokio::test]
async fn a_connection_is_closed_once_it_is_idle_and_not_while_a_request_is_answered() {
    let mut stream = TcpStream::connect(slow_server(6).await).await.expect("the port is open");
    stream.write_all(REQUEST).await.expect("it is open");
    assert_eq!(read_to_end(&mut stream).await, 6);
}

#[tokio::test]
async fn an_answer_that_is_read_slowly_is_not_cut_off() {
    // Too long for the buffers of a socket.
    const LENGTH: usize = 16 << 20;
    let mut stream = TcpStream::connect(slow_server(LENGTH).await).await.expect("the port is open");
    stream.write_all(REQUEST).await.expect("it is open");
    sleep(IDLE * 8).await;
    assert_eq!(read_to_end(&mut stream).await, LENGTH);
}

#[tokio::test(start_paused = true)]
async fn idle_connections_are_closed_at_most_a_quarter_late() {
    let activity = Activity::new();
    for busy in [0, 1, 3, 4, 9].map(|tenths| IDLE * tenths / 10) {
        let began = tokio::time::Instant::now();
        let connection = async {
            sleep(busy).await;
            drop(activity.begin_answer());
            pending::<()>().await;
        };
        assert_eq!(activity.drive(connection, IDLE).await, None);
        let idle = began.elapsed() - busy;
        // Timers go off up to a millisecond late.
        assert!(idle >= IDLE && idle <= IDLE * 5 / 4 + Duration::from_millis(10), "{idle:?}");
    }
}

#[tokio::test]
async fn sending_a_head_slowly_does_not_keep_a_connection_open() {
    let mut stream = TcpStream::connect(slow_server(6).await).await.expect("the port is open");
    let sending = async {
        while stream.write_all(b"G").await.is_ok() {
            sleep(IDLE / 20).await;
        }
    };
    timeout(TIMEOUT, sending).await.expect("the server closes it");
}

#[tokio::test(start_paused = true)]
async fn a_client_that_stops_reading_is_disconnected_and_a_slow_one_is_not() {
    let (mut client, server) = tokio::io::duplex(1024);
    let activity = Activity::new();
    let service = service_fn(async |_| Ok::<_, Infallible>(Response::new("a".repeat(1 << 20))));
    let stream = ExplainedErrors::new(TokioIo::new(server), activity.clone(), Head::new(Budget::default()), false);
    let serving = async {
        assert!(activity.drive(http1::Builder::new().serve_connection(stream, service), TIMEOUT).await.is_none());
        Instant::now()
    };
    let reading = async {
        client.write_all(REQUEST).await.expect("it is open");
        for _ in 0..10 {
            sleep(idle::WRITE_TIMEOUT / 2).await;
            client.read_exact(&mut [0; 1024]).await.expect("it stays open");
        }
        Instant::now()
    };
    let (closed, last_read) = tokio::join!(timeout(idle::WRITE_TIMEOUT * 7, serving), reading);
    assert!(closed.expect("it is closed") - last_read >= idle::WRITE_TIMEOUT);
}

#[test]
fn connections_get_half_of_a_memory_limit() {
    assert_eq!(memory_limit(Some(Usage { used: 20 << 20, limit: 256 << 20 })), 4096);
    assert_eq!(memory_limit(None), usize::MAX);
}

/// Serves one connection in memory, which stays open for ever while it is idle.
fn connection(budget: &Budget) -> (tokio::io::DuplexStream, tokio::task::JoinHandle<()>) {
    let (client, server) = tokio::io::duplex(1 << 20);
    let activity = Activity::new();
    let stream = ExplainedErrors::new(TokioIo::new(server), activity.clone(), Head::new(budget.clone()), false);
    let serving = tokio::spawn(async move {
        let service = service_fn(|_| {
            drop(activity.begin_answer());
            std::future::ready(Ok::<_, Infallible>(Response::new(String::new())))
        });
        activity.drive(http1::Builder::new().serve_connection(stream, service), TIMEOUT * 1_000).await;
    });
    (client, serving)
}

#[tokio::test(start_paused = true)]
async fn a_begun_head_has_a_short_deadline_and_an_idle_connection_has_not() {
    let (mut client, serving) = connection(&Budget::default());
    for part in ["GET / HTTP/1.1\r\n", "host: x\r\n\r\n"] {
        client.write_all(part.as_bytes()).await.expect("it is open");
        sleep(heads::HEAD_TIMEOUT / 2).await;
    }
    sleep(heads::HEAD_TIMEOUT * 5).await;
    for _ in 0..3 {
        assert!(!serving.is_finished());
        client.write_all(b"G").await.expect("it is open");
        sleep(heads::HEAD_TIMEOUT * 2 / 5).await;
    }
    assert!(serving.is_finished());
}

#[tokio::test(start_paused = true)]
async fn long_heads_share_a_budget_whether_they_end_or_not() {
    for end in ["", "\r\n\r\n"] {
        let budget = Budget::default();
        let long = format!("GET / HTTP/1.1\r\nx-long: {}{end}", "a".repeat(400 << 10));
        let mut open = Vec::new();
        for head in ["GET / HT"].into_iter().chain([long.as_str(); 100]) {
            let (mut client, serving) = connection(&budget);
            client.write_all(head.as_bytes()).await.expect("it is open");
            open.push((client, serving));
            sleep(Duration::from_millis(1)).await;
        }
        let closed = Vec::from_iter(open.iter().map(|(_, serving)| serving.is_finished()));
        let kept = closed.iter().filter(|is_closed| !**is_closed).count();
        assert!(!closed[0] && closed[1] && !closed[100] && kept * long.len() < 32 << 20, "{closed:?}");
    }
}
