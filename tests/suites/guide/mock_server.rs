//! A JSON server on loopback that can hang up instead of responding.

use std::{io, sync::Arc};

use serde_json::Value;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpListener,
    task::JoinHandle,
};
use tokio_rustls::TlsAcceptor;

#[derive(Debug, Clone, PartialEq)]
pub struct Call {
    pub method: String,
    pub path: String,
    pub key: Option<String>,
    pub body: Value,
}

/// A status and a body.
pub type Reply = (u16, Value);

/// The server. It stops when this is dropped.
pub struct MockServer {
    pub url: String,
    task: JoinHandle<()>,
}

impl MockServer {
    /// Starts it. If `handle` returns `None`, the connection is closed without a response.
    pub async fn start<F>(tls: Option<TlsAcceptor>, handle: impl Fn(Call) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Option<Reply>> + Send + 'static,
    {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let scheme = if tls.is_some() { "https" } else { "http" };
        let url = format!("{scheme}://{}", listener.local_addr().expect("an address"));
        let handle = Arc::new(handle);
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (tls, handle) = (tls.clone(), handle.clone());
                tokio::spawn(async move {
                    stream.set_nodelay(true)?;
                    match tls {
                        Some(tls) => serve(tls.accept(stream).await?, handle).await,
                        None => serve(stream, handle).await,
                    }
                });
            }
        });
        Self { url, task }
    }
}

impl Drop for MockServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve<F>(mut stream: impl AsyncRead + AsyncWrite + Unpin, handle: Arc<impl Fn(Call) -> F>) -> io::Result<()>
where
    F: Future<Output = Option<Reply>>,
{
    let mut bytes = Vec::new();
    let call = loop {
        if stream.read_buf(&mut bytes).await? == 0 {
            return Ok(());
        }
        if let Some(call) = parse(&bytes) {
            break call;
        }
    };
    let Some((status, body)) = handle(call).await else { return Ok(()) };
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let head = format!("HTTP/1.1 {status} Status\r\ncontent-length: {}\r\nconnection: close\r\n\r\n", body.len());
    stream.write_all((head + &body).as_bytes()).await?;
    stream.shutdown().await
}

/// The request, once all of it has arrived.
fn parse(bytes: &[u8]) -> Option<Call> {
    let mut headers = [httparse::EMPTY_HEADER; 32];
    let mut request = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(head) = request.parse(bytes).expect("a request") else { return None };
    let header = |name: &str| {
        let header = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name))?;
        String::from_utf8(header.value.to_vec()).ok()
    };
    let length: usize = header("content-length").and_then(|length| length.parse().ok()).unwrap_or(0);
    let body = serde_json::from_slice(bytes.get(head..head + length)?).unwrap_or_default();
    Some(Call {
        method: request.method?.to_owned(),
        path: request.path?.to_owned(),
        key: header("idempotency-key"),
        body,
    })
}
