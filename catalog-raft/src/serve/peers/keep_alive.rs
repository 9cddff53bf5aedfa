//! Sends keep-alive responses while a large request is arriving. A client's status checks queue behind its large
//! request, so on a slow link the client would consider this replica dead. The keep-alives have a request id that the
//! client never uses.

use std::{io, time::Duration};

use catalog_model::{frame::Frame, protocol::Refusal, v2::Response, wire::encode_response};
use catalog_net::frame::{FrameReader, progress::next_with_progress};
use tokio::{io::AsyncRead, sync::mpsc, time::Instant};

const INTERVAL: Duration = Duration::from_millis(100);

/// Reads the next frame from a client. If it `expects_keep_alives`, sends them to `responses` while the frame is
/// arriving.
pub(super) async fn next_request<R: AsyncRead + Unpin>(
    reader: &mut FrameReader<R>,
    expects_keep_alives: bool,
    responses: &mpsc::Sender<(u8, Vec<u8>)>,
) -> io::Result<Option<Frame>> {
    let mut quiet_since = None;
    let keep_alive = |_: &[u8]| {
        if expects_keep_alives && quiet_since.get_or_insert_with(Instant::now).elapsed() >= INTERVAL {
            quiet_since = Some(Instant::now());
            let response = encode_response(u64::MAX, Response::Refused(Refusal::Unknown));
            // If the queue is full, its responses already show that this replica is alive.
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
        for (expects, wanted) in [(true, 4), (false, 0)] {
            let (mut client, socket) = tokio::io::duplex(1000);
            let (responses, sent) = mpsc::channel(100);
            let mut request = BytesMut::new();
            put_frame(&mut request, 1, &[0; 500]);
            tokio::spawn(async move { next_request(&mut FrameReader::new(socket), expects, &responses).await });
            for part in request.chunks(10).take(9) {
                client.write_all(part).await.unwrap();
                sleep(INTERVAL / 2).await;
            }
            sleep(INTERVAL * 10).await;
            assert_eq!(sent.len(), wanted);
        }
    }
}
