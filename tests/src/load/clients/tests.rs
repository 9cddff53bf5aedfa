//! Runs the load generator's clients against a fake server.

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

use super::*;
use crate::load::{mix::Order, template::Template};

/// Starts a server that responds with 503 and 200 alternately, and returns its address.
async fn flaky_server() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                let mut request = [0; 1024];
                for count in 0_u32.. {
                    if stream.read(&mut request).await.unwrap_or(0) == 0 {
                        return;
                    }
                    let status = if count % 2 == 0 { "503 No" } else { "200 OK" };
                    let response = format!("HTTP/1.1 {status}\r\nx-revision: 7\r\ncontent-length: 0\r\n\r\n");
                    stream.write_all(response.as_bytes()).await.unwrap();
                }
            });
        }
    });
    address
}

fn plan(address: &str) -> Plan {
    let (read, write) = Requests::templates(address, false, true);
    let requests = Requests::new("buy".parse().unwrap(), "1".parse().unwrap(), Order::Uniform, read, write);
    Plan::new(address, requests.unwrap(), 4)
}

async fn wait_until(clients: &Clients, enough: impl Fn(&Stats) -> bool) {
    let began = Instant::now();
    while !clients.shared.with(|interval| enough(&interval.stats)) {
        assert!(began.elapsed() < Duration::from_secs(60), "too few responses in a minute");
        sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retries_a_request_until_it_succeeds() {
    let address = flaky_server().await;
    let clients = Clients::start(Plan { retries: true, record_from: Some(Duration::ZERO), ..plan(&address) });
    wait_until(&clients, |stats| stats.ok() > 20).await;
    // Before `finish`, which counts the time that stopping takes as a pause without an end.
    assert!(clients.shared.with(|interval| interval.pause >= RETRY_DELAY && interval.resumed.is_some()));
    let seen = clients.finish().await.unwrap();
    let successes = seen.stats.ok();
    assert!(seen.stats.errors() == successes, "expected one 503 per success: {seen:?}");
    assert_eq!(seen.recorded.len() as u64, successes);
    assert!(seen.recorded.iter().all(|one| one.revision == 7 && one.request.starts_with(b"GET /buy/1 ")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_errors_and_continues_without_retries() {
    let address = flaky_server().await;
    let began = Instant::now();
    let clients = Clients::start(Plan { rate: Some(500), ..plan(&address) });
    wait_until(&clients, |stats| stats.responses() >= 50).await;
    let seen = clients.take_interval(Instant::now());
    let (responses, due) = (seen.stats.responses(), 1.0 + began.elapsed().as_secs_f64() * 500.0);
    assert!(responses as f64 <= due, "{responses} responses, but only {due} requests were due");
    assert!(seen.stats.errors() > 0 && seen.recorded.is_empty());
}

#[test]
fn records_the_longest_pause_and_its_end() {
    let (began, ms) = (Instant::now(), Duration::from_millis);
    let mut seen = Interval::new(began);
    for at in [10, 450, 460, 700] {
        seen.record_success(began + ms(at));
    }
    assert_eq!((seen.pause, seen.resumed), (ms(440), Some(began + ms(450))));
}

#[tokio::test]
async fn counts_failed_connects_as_broken_connections() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    drop(listener);
    let requests = Template::new(crate::load::template::Method::Get, "h", "/", None);
    let mix = "lookup".parse().unwrap();
    let requests = Requests::new(mix, "1".parse().unwrap(), Order::Uniform, requests.clone(), requests).unwrap();
    let clients = Clients::start(Plan::new(address, requests, 1));
    wait_until(&clients, |stats| stats.broken > 0).await;
    let seen = clients.finish().await.unwrap();
    assert!(seen.stats.broken > 0 && seen.stats.responses() == 0 && seen.resumed.is_none());
}
