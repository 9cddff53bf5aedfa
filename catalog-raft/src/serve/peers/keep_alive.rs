//! A client's status checks wait behind its long request, so on a narrow link it would take this replica for silent. While such a
//! request advances, the client gets responses with an id that it never uses.

use std::{io, time::Duration};

use catalog_model::{frame::Frame, protocol::Refusal, v2::Response, wire::ResponseEncoding};
use catalog_net::frame::{FrameReader, progress::next_with_progress};
use tokio::{io::AsyncRead, sync::mpsc, time::Instant};

const INTERVAL: Duration = Duration::from_millis(100);
/// Clients below this level expect only responses that they have asked for.
const KEEP_ALIVE_LEVEL: u8 = 10;

/// The next frame of a client of `level`.
pub(super) async fn next_request<R: AsyncRead + Unpin>(
    reader: &mut FrameReader<R>,
    level: u8,
    responses: &mpsc::Sender<(u8, Vec<u8>)>,
) -> io::Result<Option<Frame>> {
    let mut quiet_since = None;
    let keep_alive = |_: &[u8]| {
        if level >= KEEP_ALIVE_LEVEL && quiet_since.get_or_insert_with(Instant::now).elapsed() >= INTERVAL {
            quiet_since = Some(Instant::now());
            let response = ResponseEncoding::Level(level).encode(u64::MAX, Response::Refused(Refusal::Unknown));
            // A full queue has enough signs of life.
            let _ = responses.try_send(response);
        }
    };
    next_with_progress(reader, keep_alive).await
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use catalog_model::frame::put_frame;
    use tokio::{io::AsyncWriteExt, time::sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_client_hears_from_the_replica_only_while_its_request_advances() {
        for (level, wanted) in [(KEEP_ALIVE_LEVEL, 4), (KEEP_ALIVE_LEVEL - 1, 0)] {
            let (mut client, socket) = tokio::io::duplex(1000);
            let (responses, sent) = mpsc::channel(100);
            let mut request = BytesMut::new();
            put_frame(&mut request, 1, &[0; 500]);
            tokio::spawn(async move { next_request(&mut FrameReader::new(socket), level, &responses).await });
            for part in request.chunks(10).take(9) {
                client.write_all(part).await.unwrap();
                sleep(INTERVAL / 2).await;
            }
            sleep(INTERVAL * 10).await;
            assert_eq!(sent.len(), wanted);
        }
    }
}
