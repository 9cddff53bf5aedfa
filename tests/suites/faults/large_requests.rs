//! The largest requests, complete or stalled, all at once: a front end stays within its memory, and keeps selling.

use std::time::Duration;

use futures::future::join_all;
use reqwest::Method;
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use tests::{Client, Options, Request, TestCluster, shop::Shop};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::timeout,
};

/// The memory that `docs/operator/planning.md` gives a front end's unfinished requests, in kilobytes.
const ALLOWANCE: u64 = 400_000;
const TIMEOUT: Duration = Duration::from_secs(120);

/// A figure of the kernel about the memory of the process `pid`.
fn kilobytes(pid: i32, figure: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(figure)).unwrap();
    line.trim().trim_end_matches(" kB").parse().unwrap()
}

/// Has the kernel refuse the process `pid` more than [`ALLOWANCE`] of further memory, so that it would abort.
fn cap_memory(pid: i32) {
    let bytes = Some((kilobytes(pid, "VmData:") + ALLOWANCE) * 1024);
    prlimit(Pid::from_raw(pid), Resource::Data, Rlimit { current: bytes, maximum: bytes }).unwrap();
}

fn times(count: usize, entry: &str) -> String {
    vec![entry; count].join(",")
}

/// The bodies that may exceed 64 KiB, each with its lists just below and far above their limits.
fn bodies() -> Vec<(Method, &'static str, String)> {
    let names = Vec::from_iter((0..100).map(|name| format!(r#""{name}":"""#))).join(",");
    let profile = format!(r#""options":{{{names}}},"attributes":{{{names}}}"#);
    let full_rows = Vec::from_iter((0..1_000).map(|n| format!(r#"{{"sku":"{n}","title":"t","cost":1,{profile}}}"#)));
    let nested = format!(r#"{profile},"parts":[{}]"#, times(130, r#"{"quantity":1}"#));
    let items = [
        full_rows.join(","),
        times(1_000, &format!(r#"{{"sku":"a",{nested},"if_unchanged":{{{nested}}}}}"#)),
        times(2_700_000, "{}"),
        format!(r#"{{"options":{{{}}}}}"#, times(1_300_000, r#""":"""#)),
        format!(r#"{{"cost":{}}}"#, "[".repeat(8_000_000)),
    ];
    let lines = |count| format!(r#""lines":[{}]"#, times(count, r#"{"item_number":999,"quantity":1}"#));
    let orders = [times(300, &format!("{{{}}}", lines(100))), times(80_000, r#"{"lines":[]}"#)];
    let mut all = Vec::from_iter(
        items.map(|rows| (Method::POST, "/v1/items:batch", format!(r#"{{"existing":"update","items":[{rows}]}}"#))),
    );
    all.extend(orders.map(|rows| (Method::POST, "/v1/orders:batch", format!(r#"{{"orders":[{rows}]}}"#))));
    for count in [1_000, 340_000] {
        all.push((Method::POST, "/v1/stock:batch", format!(r#"{{"counts":[{}]}}"#, times(count, "{}"))));
    }
    for count in [100, 30_000] {
        all.push((Method::PUT, "/v1/channels/web/orders/1", format!(r#"{{"version":1,{}}}"#, lines(count))));
    }
    all
}

/// Sends the beginning of a request, and leaves the connection open. The server may close it first.
async fn begin(address: &str, bytes: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let _ = timeout(TIMEOUT, stream.write_all(bytes.as_bytes())).await.expect("the server reads or closes");
    stream
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_largest_requests_at_once_fit_into_a_front_end_that_keeps_selling() {
    server_kit::server::raise_file_limit();
    let cluster = TestCluster::start("large-requests", Options::single().set("deadline_ms", 60_000)).await;
    let shop = Shop::new(&cluster);
    let address = cluster.front().replace("http://", "");
    let post = |target: &str, length: usize| {
        format!(
            "POST {target} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: {length}\r\n\r\n"
        )
    };
    let half_batch = post("/v1/items:batch", 8 << 20) + &" ".repeat((8 << 20) - 1);
    let half_head = format!("GET /lookup/1 HTTP/1.1\r\nhost: x\r\nx-long: {}", "a".repeat(400 << 10));
    let long_query = post(&format!("/buy/?{}", "a&".repeat(32_000)), 9);
    let mut oldest = begin(&address, &half_batch).await;
    let pid = cluster.cluster.pid("frontend-1").unwrap();
    let before = kilobytes(pid, "VmHWM:");
    cap_memory(pid);

    let stalled = [(60, &half_batch), (600, &half_head), (300, &long_query)];
    let stalled = stalled.into_iter().flat_map(|(count, bytes)| vec![bytes; count]);
    let stalling = join_all(stalled.map(|bytes| begin(&address, bytes)));
    let client = Client::new();
    let bodies = bodies();
    let send = async |(method, path, body): &(Method, &str, String)| {
        let request = Request::new(method.clone(), cluster.front() + *path).header("content-type", "application/json");
        client.send(request.body(body.clone())).await.status
    };
    let selling = async {
        for _ in 0..20 {
            shop.buy(1).await.expect(200);
        }
    };
    let (_stalled, statuses, ()) = tokio::join!(stalling, join_all(bodies.iter().map(send)), selling);
    assert!(statuses.iter().all(|status| *status < 500), "{statuses:?}");
    // Each of these now displaces the stalled requests, and is not refused for their sake.
    let mut statuses = Vec::new();
    for body in &bodies {
        statuses.push(send(body).await);
    }
    assert_eq!(statuses, [200, 422, 413, 422, 400, 200, 422, 400, 422, 200, 422]);
    shop.buy(1).await.expect(200);

    let taken = kilobytes(pid, "VmHWM:") - before;
    cluster.say(&format!("the requests took {taken} kB"));
    assert!(taken < ALLOWANCE, "{taken} kB");
    oldest.write_all(b" ").await.unwrap();
    let mut status = [0; 12];
    timeout(TIMEOUT, oldest.read_exact(&mut status)).await.unwrap().unwrap();
    assert_eq!(&status, b"HTTP/1.1 429");
}
