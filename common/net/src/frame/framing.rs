//! Reads and writes frames on a socket.

use std::{io, time::Duration};

use bytes::BytesMut;
use catalog_model::frame::{Frame, HEADER, MAX_PAYLOAD, put_frame, take_bounded};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    time::timeout,
};

/// The smallest amount by which a reader's buffer grows.
pub(super) const READ_AHEAD: usize = 16 << 10;

/// Reads frames. [`FrameReader::next`] is cancel-safe.
#[derive(Debug)]
pub struct FrameReader<R> {
    inner: R,
    pub(super) buffer: BytesMut,
    pub(super) max: usize,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    /// Creates a reader that reads frames from `inner`.
    pub fn new(inner: R) -> Self {
        Self { inner, buffer: BytesMut::with_capacity(READ_AHEAD), max: MAX_PAYLOAD }
    }

    /// The next frame; `None` if the peer closed the connection after a complete frame.
    ///
    /// # Errors
    /// An error of the socket, or `InvalidData` as in [`take_bounded`].
    pub async fn next(&mut self) -> io::Result<Option<Frame>> {
        loop {
            if let Some(frame) = self.next_buffered()? {
                return Ok(Some(frame));
            }
            if !self.fill().await? {
                return Ok(None);
            }
        }
    }

    /// Reads the next frame as [`FrameReader::next`] does, with an idle timeout. A frame may take any time, as long as
    /// its bytes keep arriving.
    ///
    /// # Errors
    /// The errors of [`FrameReader::next`], and `TimedOut` if no byte arrives for `silence`.
    pub async fn next_unless_silent(&mut self, silence: Duration) -> io::Result<Option<Frame>> {
        loop {
            if let Some(frame) = self.next_buffered()? {
                return Ok(Some(frame));
            }
            if !timeout(silence, self.fill()).await?? {
                return Ok(None);
            }
        }
    }

    /// Reads more bytes. Returns false if the peer closed the connection after a complete frame.
    async fn fill(&mut self) -> io::Result<bool> {
        if self.buffer.capacity() - self.buffer.len() < READ_AHEAD / 4 {
            // Double the buffer instead of trusting the length in the frame's header. Doubling keeps the cost of long
            // frames low.
            self.buffer.reserve(self.buffer.len().max(READ_AHEAD));
        }
        let read = self.inner.read_buf(&mut self.buffer).await?;
        if read == 0 && !self.buffer.is_empty() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(read > 0)
    }

    /// The next frame, if the buffer already contains all of it.
    ///
    /// # Errors
    /// `InvalidData` if the frame is too long or its checksum is wrong.
    pub fn next_buffered(&mut self) -> io::Result<Option<Frame>> {
        take_bounded(&mut self.buffer, self.max)
    }
}

/// Writes one frame and flushes it.
pub async fn write_frame<W: AsyncWrite + Unpin>(out: &mut W, kind: u8, payload: &[u8]) -> io::Result<()> {
    let mut bytes = BytesMut::with_capacity(HEADER + payload.len());
    put_frame(&mut bytes, kind, payload);
    out.write_all(&bytes).await?;
    out.flush().await
}
