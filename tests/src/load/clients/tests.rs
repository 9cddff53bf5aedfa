//! Clients of small servers that refuse, and of none.

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

use super::*;
use crate::load::{mix::Order, template::Template};

/// A server that refuses every other request; returns where it is.
async fn moody() -> String {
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
                    let answer = format!("HTTP/1.1 {status}\r\nx-revision: 7\r\ncontent-length: 0\r\n\r\n");
                    stream.write_all(answer.as_bytes()).await.unwrap();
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

/// Waits until the clients have seen enough.
async fn seen(clients: &Clients, enough: impl Fn(&Stats) -> bool) {
    let began = Instant::now();
    while !clients.shared.with(|stretch| enough(&stretch.stats)) {
        assert!(began.elapsed() < Duration::from_secs(60), "too few answers in a minute");
        sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_insists_sends_the_same_request_until_it_is_answered() {
    let address = moody().await;
    let clients = Clients::start(Plan { insists: true, remembers: Some(Duration::ZERO), ..plan(&address) });
    self::seen(&clients, |stats| stats.ok() > 20).await;
    let seen = clients.finish().await.unwrap();
    let good = seen.stats.ok();
    assert!(seen.stats.errors() == good, "one refusal for each answer: {seen:?}");
    assert_eq!(seen.remembered.len() as u64, good);
    assert!(seen.remembered.iter().all(|one| one.revision == 7 && one.request.starts_with(b"GET /buy/1 ")));
    assert!(seen.pause >= RETRY && seen.resumed.is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_does_not_insist_counts_refusals_and_goes_on() {
    let address = moody().await;
    let began = Instant::now();
    let clients = Clients::start(Plan { rate: Some(500), ..plan(&address) });
    self::seen(&clients, |stats| stats.answers() >= 50).await;
    let seen = clients.turn(Instant::now());
    let (answers, due) = (seen.stats.answers(), 1.0 + began.elapsed().as_secs_f64() * 500.0);
    assert!(answers as f64 <= due, "{answers} answers, and {due} requests were due");
    assert!(seen.stats.errors() > 0 && seen.remembered.is_empty());
}

#[test]
fn the_longest_pause_is_remembered_with_its_end() {
    let (began, ms) = (Instant::now(), Duration::from_millis);
    let mut seen = Stretch::new(began);
    for at in [10, 450, 460, 700] {
        seen.good(began + ms(at));
    }
    assert_eq!((seen.pause, seen.resumed), (ms(440), Some(began + ms(450))));
}

#[tokio::test]
async fn a_server_that_nobody_reaches_is_told_as_broken_connections() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    drop(listener);
    let requests = Template::new(crate::load::template::Method::Get, "h", "/", None);
    let mix = "lookup".parse().unwrap();
    let requests = Requests::new(mix, "1".parse().unwrap(), Order::Uniform, requests.clone(), requests).unwrap();
    let clients = Clients::start(Plan::new(address, requests, 1));
    self::seen(&clients, |stats| stats.broken > 0).await;
    let seen = clients.finish().await.unwrap();
    assert!(seen.stats.broken > 0 && seen.stats.answers() == 0 && seen.resumed.is_none());
}
