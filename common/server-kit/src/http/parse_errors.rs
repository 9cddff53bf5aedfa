//! Explains requests that hyper cannot parse. hyper responds to them itself, with a status and no body, before any
//! service sees them. This module adds a body that names the exceeded limit, and gives the client time to read it.

use std::{
    io::{self, IoSlice},
    pin::Pin,
    task::{Context, Poll, Waker, ready},
};

use http_api::{
    problem::{self},
    refusals::{BAD_REQUEST, HEADERS_TOO_LARGE, URI_TOO_LONG},
};
use hyper::{
    body::Bytes,
    rt::{Read, ReadBuf, ReadBufCursor, Write},
};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

use super::{heads::Head, idle::Activity, ids::new_id};

/// The longest request target, in bytes: hyper's own limit.
const MAX_TARGET: usize = 65_534;
/// The maximum number of headers in a request. This is hyper's default; any other limit slows its parser down.
const MAX_HEADERS: usize = 100;
/// The maximum size of a request's target and headers together, in bytes.
pub(super) const MAX_HEAD: usize = 408 << 10;
/// The maximum number of bytes that are read and discarded after a parse error. A client that is disconnected while
/// still sending would see a broken connection instead of the error response.
const MAX_DISCARDED: usize = 16 << 20;

/// A connection whose parse errors are explained to the client.
#[derive(Debug)]
pub(super) struct ExplainedErrors<T: Write + Unpin> {
    stream: T,
    is_tls: bool,
    activity: Activity,
    head: Head,
    /// The unwritten rest of the response to a parse error. A connection has at most one such response, as its last.
    refusal: Option<Bytes>,
    discarded: usize,
}

/// Sends TLS `close_notify`. hyper does so only when a connection ends normally, and without it clients report the
/// closing of an idle connection as an error.
impl<T: Write + Unpin> Drop for ExplainedErrors<T> {
    fn drop(&mut self) {
        if self.is_tls {
            // Poll only once: the shutdown blocks only if the client is not reading.
            let _ = Pin::new(&mut self.stream).poll_shutdown(&mut Context::from_waker(Waker::noop()));
        }
    }
}

impl<T: Write + Unpin> ExplainedErrors<T> {
    pub fn new(stream: T, activity: Activity, head: Head, is_tls: bool) -> Self {
        Self { stream, is_tls, activity, head, refusal: None, discarded: 0 }
    }
}

/// If `bytes` is hyper's own response to a parse error, returns a replacement with an explanatory body. hyper's
/// responses are recognized by their empty body: the store's routes always send a body with these statuses.
fn explained(bytes: &[u8]) -> Option<Bytes> {
    let text = bytes.strip_prefix(b"HTTP/1.1 4").and_then(|_| std::str::from_utf8(bytes).ok())?;
    let is_bare = text.contains("\r\ncontent-length: 0\r\n") && text.find("\r\n\r\n") == Some(text.len() - 4);
    if !is_bare {
        return None;
    }
    let status = text.get(9..12)?;
    let (refusal, detail) = match status {
        "400" => {
            (BAD_REQUEST, "the request is not HTTP/1.1: its first line or one of its headers cannot be read".to_owned())
        }
        "414" => (URI_TOO_LONG, format!("the address is longer than {MAX_TARGET} bytes: send less in it")),
        "431" => (
            HEADERS_TOO_LARGE,
            format!(
                "the request has more than {MAX_HEADERS} headers, or more than {} KiB of address and headers: send fewer",
                MAX_HEAD >> 10
            ),
        ),
        _ => return None,
    };
    // The path is unknown, so the body has the error fields of both the `/v1` API and the compatible routes.
    let body = refusal.because(detail.as_str()).with("error", detail).body();
    let head = text.trim_end().replace("content-length: 0", &format!("content-length: {}", body.len()));
    let more = format!("content-type: {}\r\ncache-control: no-store\r\nx-request-id: ", problem::CONTENT_TYPE);
    Some([head.as_bytes(), b"\r\n", more.as_bytes(), new_id().as_bytes(), b"\r\n\r\n", &body].concat().into())
}

impl<T: Read + Write + Unpin> Write for ExplainedErrors<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let Self { stream, activity, refusal, .. } = &mut *self;
        if refusal.is_none() {
            *refusal = explained(bytes);
        }
        let Some(left) = refusal else { return activity.written(Pin::new(stream).poll_write(cx, bytes)) };
        while !left.is_empty() {
            let written = ready!(Pin::new(&mut *stream).poll_write(cx, left))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            let _ = left.split_to(written);
        }
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        // hyper's response to a parse error has no body, so it is written as a single slice.
        if let [bytes] = parts {
            return self.poll_write(cx, bytes);
        }
        let outcome = Pin::new(&mut self.stream).poll_write_vectored(cx, parts);
        self.activity.written(outcome)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // With TLS, the end of a response blocks in this flush while the client reads slowly.
        let outcome = Pin::new(&mut self.stream).poll_flush(cx);
        self.activity.flushed(outcome)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.stream).poll_shutdown(cx))?;
        while self.refusal.is_some() && self.discarded < MAX_DISCARDED {
            let mut bytes = [0; 4096];
            let mut read = ReadBuf::new(&mut bytes);
            // The read fails if the client has disconnected.
            let result = ready!(Pin::new(&mut self.stream).poll_read(cx, read.unfilled()));
            if result.is_err() || read.filled().is_empty() {
                break;
            }
            self.discarded += read.filled().len();
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Read for ExplainedErrors<TokioIo<S>> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: ReadBufCursor<'_>) -> Poll<io::Result<()>> {
        let Self { stream, activity, head, .. } = &mut *self;
        head.poll_read(stream.inner_mut(), activity, cx, bytes)
    }
}
