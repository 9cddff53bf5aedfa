//! Frames, as each connection to a peer port reads them.

use bytes::BytesMut;
use catalog_model::frame::{Frame, put_frame};
use catalog_net::frame::FrameReader;
use futures::executor::block_on;
use fuzzing::{frugal, fuzz, paid_by, spoil, spoilings};
use proptest::{collection::vec, prelude::*, sample::Index};
use tokio::io::AsyncReadExt;

fn written(frames: &[(u8, Vec<u8>)]) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    for (kind, payload) in frames {
        put_frame(&mut bytes, *kind, payload);
    }
    bytes.to_vec()
}

/// The frames in `bytes`, which arrive in two pieces, and whether the end is valid.
fn read(bytes: &[u8], cut: &Index) -> (Vec<Frame>, bool) {
    let (first, second) = bytes.split_at(cut.index(bytes.len() + 1));
    let mut reader = FrameReader::new(first.chain(second));
    let mut frames = Vec::new();
    block_on(async {
        loop {
            match reader.next().await {
                Ok(Some(frame)) => frames.push(frame),
                end => return (frames, end.is_ok()),
            }
        }
    })
}

#[test]
fn frames() {
    let good = vec((any::<u8>(), vec(any::<u8>(), 0..600)), 0..5);
    fuzz("frames", (good, spoilings(), any::<Index>()), |(good, spoilings, cut)| {
        let bytes = written(&good);
        let (frames, ended_well) = frugal(paid_by(bytes.len()), || read(&bytes, &cut));
        let frames: Vec<_> = frames.into_iter().map(|frame| (frame.kind, frame.payload.to_vec())).collect();
        assert!(ended_well && frames == good);
        let bytes = spoil(bytes, &spoilings);
        let (frames, ended_well) = frugal(paid_by(bytes.len()), || read(&bytes, &cut));
        let frames: Vec<_> = frames.into_iter().map(|frame| (frame.kind, frame.payload.to_vec())).collect();
        // Each frame has exactly the bytes that were sent.
        let again = written(&frames);
        assert!(bytes.starts_with(&again));
        assert_eq!(ended_well, bytes.len() == again.len(), "what is left over is an error");
    });
}
