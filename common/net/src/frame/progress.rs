//! Reads and writes frames while tracking their progress, to distinguish a frame on a slow link from a stalled frame.

use std::{future::poll_fn, io, pin::pin, time::Duration};

use bytes::BytesMut;
use catalog_model::frame::{Frame, HEADER, put_frame};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt},
    time::timeout,
};

use super::framing::FrameReader;

/// Reads the next frame as [`FrameReader::next`] does. Whenever bytes arrive without completing the frame, calls
/// `advanced` with the payload received so far, whose checksum is not verified yet.
pub async fn next_with_progress<R: AsyncRead + Unpin>(
    reader: &mut FrameReader<R>,
    mut advanced: impl FnMut(&[u8]),
) -> io::Result<Option<Frame>> {
    poll_fn(|context| {
        let before = reader.buffer.len();
        // Polling a new `next` future each time is safe: all its state is in the reader, and the socket keeps the
        // waker.
        let polled = pin!(reader.next()).poll(context);
        if polled.is_pending() && reader.buffer.len() > before {
            advanced(reader.buffer.get(HEADER..).unwrap_or_default());
        }
        polled
    })
    .await
}

/// Writes and flushes `bytes`, without a limit on the total time.
///
/// # Errors
/// A socket error, or `TimedOut` if the socket accepts no byte for the time `stall`.
pub async fn send_unless_stalled(
    writer: &mut (impl AsyncWrite + Unpin),
    mut bytes: &[u8],
    stall: Duration,
) -> io::Result<()> {
    let stalled = |_| io::Error::new(io::ErrorKind::TimedOut, "the peer does not read");
    while !bytes.is_empty() {
        if timeout(stall, writer.write_buf(&mut bytes)).await.map_err(stalled)?? == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
    }
    timeout(stall, writer.flush()).await.map_err(stalled)?
}

/// Writes and flushes one frame. Fails with `TimedOut` if the socket accepts no byte for the time `stall`.
pub async fn write_frame_unless_stalled(
    writer: &mut (impl AsyncWrite + Unpin),
    kind: u8,
    payload: &[u8],
    stall: Duration,
) -> io::Result<()> {
    let mut bytes = BytesMut::new();
    put_frame(&mut bytes, kind, payload);
    send_unless_stalled(writer, &bytes, stall).await
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, duplex},
        time::{Instant, sleep},
    };

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_write_times_out_only_after_the_reader_has_stopped() {
        let second = Duration::from_secs(1);
        let (mut writer, mut reader) = duplex(1);
        let began = Instant::now();
        let read_ten = async {
            for _ in 0..10 {
                sleep(second).await;
                reader.read_u8().await.unwrap();
            }
        };
        let (sent, ()) = tokio::join!(send_unless_stalled(&mut writer, &[0; 20], second * 2), read_ten);
        assert_eq!(sent.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert_eq!(began.elapsed(), second * 12);
    }
}
