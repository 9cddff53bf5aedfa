//! A connection, plain or encrypted.

use std::{
    io::{self, IoSlice},
    pin::Pin,
    task::{Context, Poll},
};

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf, ReadHalf, WriteHalf};
use tokio_rustls::TlsStream;
use tokio_util::either::Either;

use super::sockets::{self, TcpStream};

/// A TCP connection, with or without TLS.
#[derive(Debug)]
pub enum Stream {
    /// An unencrypted connection.
    Plain(TcpStream),
    /// A TLS connection. Written bytes may stay in a buffer until they are flushed: see [`send`].
    Tls(Box<TlsStream<TcpStream>>),
}

/// The half of a [`Stream`] that reads.
pub type OwnedReadHalf = Either<sockets::OwnedReadHalf, ReadHalf<Stream>>;
/// The half of a [`Stream`] that writes.
pub type OwnedWriteHalf = Either<sockets::OwnedWriteHalf, WriteHalf<Stream>>;

/// Writes all bytes, and flushes them.
pub async fn send(writer: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    writer.write_all(bytes).await?;
    writer.flush().await
}

impl Stream {
    /// The underlying TCP socket.
    pub fn socket(&self) -> &TcpStream {
        match self {
            Self::Plain(socket) => socket,
            Self::Tls(stream) => stream.get_ref().0,
        }
    }

    /// Whether the connection is unencrypted.
    pub fn is_plain(&self) -> bool {
        matches!(self, Self::Plain(_))
    }

    /// Splits the stream into a read half and a write half, which different tasks can use.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        if let Self::Plain(socket) = self {
            let (read, write) = socket.into_split();
            return (Either::Left(read), Either::Left(write));
        }
        let (read, write) = tokio::io::split(self);
        (Either::Right(read), Either::Right(write))
    }

    fn writer(self: Pin<&mut Self>) -> Pin<&mut (dyn AsyncWrite + Unpin)> {
        match self.get_mut() {
            Self::Plain(socket) => Pin::new(socket),
            Self::Tls(stream) => Pin::new(stream),
        }
    }
}

impl From<TcpStream> for Stream {
    fn from(socket: TcpStream) -> Self {
        Self::Plain(socket)
    }
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(socket) => Pin::new(socket).poll_read(cx, bytes),
            Self::Tls(stream) => match Pin::new(stream).poll_read(cx, bytes) {
                // Treat a missing TLS close_notify as a normal end of stream. Frames and HTTP messages carry their
                // lengths, so their readers detect truncation anyway.
                Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => Poll::Ready(Ok(())),
                other => other,
            },
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.writer().poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.writer().poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.socket().is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.writer().poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.writer().poll_shutdown(cx)
    }
}
