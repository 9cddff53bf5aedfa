//! Receives a request's body, within its limit and the listener's budget.

use std::{future::poll_fn, pin::Pin, task::Poll};

use axum::body::{Body, HttpBody};
use bytes::Bytes;

use super::budget::{FREE, Share};

/// Why a body was not received.
#[derive(Debug)]
pub(crate) enum Unreceived {
    TooLarge,
    /// The connection ended, or the chunks were malformed.
    Incomplete,
    /// Other requests needed the body's share of the budget.
    Evicted,
}

/// Reads a body of at most `most` bytes. The frames are copied, because each would keep one of hyper's buffers alive,
/// and a client can make a frame as short as one byte.
pub(crate) async fn receive(body: &mut Body, most: usize, share: Option<&Share>) -> Result<Bytes, Unreceived> {
    let mut received = Vec::new();
    loop {
        let next = poll_fn(|cx| {
            if share.is_some_and(|share| share.poll_evicted(cx).is_ready()) {
                return Poll::Ready(Err(Unreceived::Evicted));
            }
            Pin::new(&mut *body).poll_frame(cx).map(|frame| frame.transpose().map_err(|_| Unreceived::Incomplete))
        });
        let Some(frame) = next.await? else { break };
        let Some(data) = frame.data_ref() else { continue };
        if received.len() + data.len() > most {
            return Err(Unreceived::TooLarge);
        }
        received.extend_from_slice(data);
        if let Some(share) = share.filter(|_| received.len() > FREE) {
            share.grow_to(received.len());
        }
    }
    if let Some(share) = share {
        share.complete();
    }
    Ok(received.into())
}
