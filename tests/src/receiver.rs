//! A receiver of webhooks on a free loopback port.

use std::{collections::BTreeMap, sync::Arc};

use bytes::{Bytes, BytesMut};
use serde_json::Value;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::mpsc,
    task::JoinSet,
};
use tokio_util::task::AbortOnDropHandle;

#[derive(Debug, Clone)]
pub struct Delivery {
    pub path: String,
    /// Its headers, by their names in lower case.
    pub headers: BTreeMap<String, String>,
    pub body: Bytes,
}

impl Delivery {
    /// The one event in it, or those of its batch.
    pub fn events(&self) -> Vec<Value> {
        let mut body: Value = serde_json::from_slice(&self.body).expect("a delivery is JSON");
        if body["type"] != "batch" {
            return vec![body];
        }
        serde_json::from_value(body["data"]["events"].take()).expect("a batch has events")
    }
}

/// What the receiver does with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reaction {
    /// Answers with this status, a `Location` and a short body.
    Status(u16),
    Close,
    Hang,
}

/// It stops when it is dropped.
#[derive(Debug)]
pub struct Receiver {
    /// `host:port`.
    pub address: String,
    _serving: AbortOnDropHandle<()>,
}

impl Receiver {
    /// Starts one that asks `react` about each request.
    pub async fn start(react: impl Fn(Delivery) -> Reaction + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let (address, react) = (listener.local_addr().expect("an address").to_string(), Arc::new(react));
        let serving = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((socket, _)) = listener.accept().await {
                let react = react.clone();
                connections.spawn(async move { serve(socket, &*react).await });
                while connections.try_join_next().is_some() {}
            }
        });
        Self { address, _serving: AbortOnDropHandle::new(serving) }
    }

    /// Starts one that responds with 204, and queues each delivery for the caller.
    pub async fn accepting() -> (Self, mpsc::UnboundedReceiver<Delivery>) {
        let (sender, deliveries) = mpsc::unbounded_channel();
        let accept = move |delivery| {
            drop(sender.send(delivery));
            Reaction::Status(204)
        };
        (Self::start(accept).await, deliveries)
    }

    /// The URL of a path.
    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }
}

async fn serve(mut socket: TcpStream, react: &(impl Fn(Delivery) -> Reaction + Sync)) -> Option<()> {
    let mut buffer = BytesMut::new();
    loop {
        let Some(delivery) = take(&mut buffer) else {
            buffer.reserve(256 << 10);
            socket.read_buf(&mut buffer).await.ok().filter(|count| *count > 0)?;
            continue;
        };
        let response = match react(delivery) {
            Reaction::Status(status) => {
                format!("HTTP/1.1 {status} Status\r\nlocation: /moved\r\ncontent-length: 7\r\n\r\nprivate")
            }
            Reaction::Close => return None,
            Reaction::Hang => continue,
        };
        socket.write_all(response.as_bytes()).await.ok()?;
    }
}

/// The first request in `buffer`, once it is complete.
fn take(buffer: &mut BytesMut) -> Option<Delivery> {
    let mut headers = [httparse::EMPTY_HEADER; 32];
    let mut request = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(head) = request.parse(buffer).expect("a request") else { return None };
    let header = |header: &httparse::Header<'_>| {
        (header.name.to_lowercase(), String::from_utf8_lossy(header.value).into_owned())
    };
    let (path, headers): (_, BTreeMap<_, _>) = (request.path?.to_owned(), request.headers.iter().map(header).collect());
    let length = headers.get("content-length").map_or(0, |text: &String| text.parse().expect("a length"));
    (buffer.len() >= head + length).then(|| Delivery {
        path,
        headers,
        body: buffer.split_to(head + length).freeze().slice(head..),
    })
}
