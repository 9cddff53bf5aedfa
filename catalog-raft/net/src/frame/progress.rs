//! Tells a frame that crosses a narrow link from one that is stuck.

use std::{future::poll_fn, io, pin::pin, time::Duration};

use bytes::BytesMut;
use catalog_model::frame::{Frame, HEADER, put_frame};
use tokio::{
    io::{AsyncRead, AsyncWrite, AsyncWriteExt},
    time::timeout,
};

use super::framing::FrameReader;

/// As [`FrameReader::next`]. Whenever bytes arrive that leave the frame incomplete, `advanced` gets its unchecked payload so far.
pub async fn next_with_progress<R: AsyncRead + Unpin>(
    reader: &mut FrameReader<R>,
    mut advanced: impl FnMut(&[u8]),
) -> io::Result<Option<Frame>> {
    poll_fn(|context| {
        let before = reader.buffer.len();
        // `next` keeps all its state in the reader, and the socket keeps the waker.
        let polled = pin!(reader.next()).poll(context);
        if polled.is_pending() && reader.buffer.len() > before {
            advanced(reader.buffer.get(HEADER..).unwrap_or_default());
        }
        polled
    })
    .await
}

/// Writes and flushes `bytes`, however long that takes.
///
/// # Errors
/// An error of the socket, or `TimedOut` if it takes no byte for `stall`.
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

/// As [`send_unless_stalled`], for one frame.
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
