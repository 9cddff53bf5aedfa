//! Buys beside clients that send expensive reads without a pause.

use std::{
    cell::Cell,
    convert::Infallible,
    time::{Duration, Instant},
};

use ::tests::load::connection::Connection;
use anyhow::{bail, ensure};
use futures::future::try_join_all;
use server_kit::text::grouped;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    time::sleep,
};

use crate::{
    drive::{Ask, Driver},
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    store::Store,
};

/// So many buy, and as many read.
pub const CLIENTS: u32 = 16;
const PATHS: [&str; 3] = ["/v1/items?q=a+b+c+d+e", "/v1/orders?limit=1000", LIST];
/// It has no `Content-Length` in a large store, and may take longer than a round.
const LIST: &str = "/list";
/// Until the servers have noticed that the readers are gone.
const SETTLE: Duration = Duration::from_millis(300);

/// Measures buys alone and beside each kind of reader, and what the readers receive meanwhile.
pub async fn run(settings: &Settings, driver: &Driver, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let (address, buy) = (store.front(), Ask::get("/buy/1"));
    driver.ask(&address, &buy, CLIENTS, 1).await?;
    let (mut alone, mut beside) = (Vec::new(), PATHS.map(|path| (path, Vec::new(), Vec::new())));
    for _ in 0..settings.rounds {
        alone.push(driver.ask(&address, &buy, CLIENTS, settings.seconds).await?);
        for (path, buys, received) in &mut beside {
            let (began, bytes) = (Instant::now(), Cell::new(0));
            tokio::select! {
                sample = driver.ask(&address, &buy, CLIENTS, settings.seconds) => buys.push(sample?),
                Err(error) = try_join_all((0..CLIENTS).map(|_| read(&address, path, &bytes))) => bail!("{path}: {error:#}"),
            }
            received.push(bytes.get() as f64 / 1e3 / began.elapsed().as_secs_f64());
            sleep(SETTLE).await;
        }
    }
    let at = format!("{CLIENTS} buyers, {CLIENTS} readers, {} items", grouped(settings.items));
    for (path, buys, received) in beside {
        let figure = Figure::new("readers", format!("buys beside {path}"), &at, "/s", buys);
        report.add(figure.beside("without readers", alone.clone(), Some(Bound::AtLeast(0.5))))?;
        report.add(Figure::new("readers", format!("received of {path}"), &at, "kB/s", received))?;
    }
    Ok(())
}

/// Requests `path` until it is dropped, and counts the bytes. A refusal is an error: so few readers must be served.
pub async fn read(address: &str, path: &str, bytes: &Cell<usize>) -> anyhow::Result<Infallible> {
    let head = format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n");
    if path != LIST {
        let (mut connection, request) = (Connection::open(address).await?, head + "\r\n");
        loop {
            let response = connection.ask(request.as_bytes()).await?;
            ensure!(response.status == 200, "{}", String::from_utf8_lossy(response.body));
            bytes.set(bytes.get() + response.body.len());
        }
    }
    let (mut status, mut buffer) = ([0; 12], vec![0; 256 << 10]);
    loop {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(format!("{head}connection: close\r\n\r\n").as_bytes()).await?;
        stream.read_exact(&mut status).await?;
        ensure!(&status == b"HTTP/1.1 200", "{}", String::from_utf8_lossy(&status));
        while let length @ 1.. = stream.read(&mut buffer).await? {
            bytes.set(bytes.get() + length);
        }
    }
}
