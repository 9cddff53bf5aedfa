//! Puts and reads as etcd's own clients send them: gRPC calls that share one HTTP/2 connection.

use anyhow::ensure;
use axum::http::{HeaderValue, Request, Uri};
use bytes::Bytes;
use tokio::net::TcpStream;

use crate::writers::Writer;

/// gRPC's frame (not compressed, 9 bytes) around a `PutRequest` with the key `item` and the value `1`.
pub(super) const PUT: &[u8] = b"\0\0\0\0\x09\x0a\x04item\x12\x011";
/// The same around a `RangeRequest` for that key, which is linearizable by default.
const RANGE: &[u8] = b"\0\0\0\0\x06\x0a\x04item";
/// With the default window, h2 takes the small responses to 256 calls for a flood, and closes the connection.
const WINDOW: u32 = 4 << 20;

#[derive(Debug, Clone)]
pub struct Caller {
    connection: h2::client::SendRequest<Bytes>,
    uri: Uri,
    message: &'static [u8],
}

/// The connection closes when the last of them is dropped.
pub async fn putters(address: &str, count: u32) -> anyhow::Result<Vec<Caller>> {
    callers(address, count, "Put", PUT).await
}

pub async fn readers(address: &str, count: u32) -> anyhow::Result<Vec<Caller>> {
    callers(address, count, "Range", RANGE).await
}

async fn callers(address: &str, count: u32, method: &str, message: &'static [u8]) -> anyhow::Result<Vec<Caller>> {
    let socket = TcpStream::connect(address).await?;
    socket.set_nodelay(true)?;
    let (connection, driver) =
        h2::client::Builder::new().initial_connection_window_size(WINDOW).handshake(socket).await?;
    tokio::spawn(driver);
    Ok(vec![
        Caller { connection, uri: format!("http://{address}/etcdserverpb.KV/{method}").parse()?, message };
        count as usize
    ])
}

impl Writer for Caller {
    async fn write(&mut self) -> anyhow::Result<()> {
        let request = Request::post(&self.uri)
            .header("content-type", HeaderValue::from_static("application/grpc"))
            .header("te", HeaderValue::from_static("trailers"))
            .body(())?;
        std::future::poll_fn(|context| self.connection.poll_ready(context)).await?;
        let (response, mut message) = self.connection.send_request(request, false)?;
        message.send_data(Bytes::from_static(self.message), true)?;
        let (head, mut body) = response.await?.into_parts();
        while let Some(chunk) = body.data().await {
            body.flow_control().release_capacity(chunk?.len())?;
        }
        // A refusal has its status in the headers.
        let trailers = body.trailers().await?.unwrap_or(head.headers);
        ensure!(trailers.get("grpc-status").is_some_and(|status| status == "0"), "etcd refused a call: {trailers:?}");
        Ok(())
    }
}
