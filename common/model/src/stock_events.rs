//! Stock events: changes of stock that no [`Event`](crate::Event) shows, such as a shipment. Only caches need them.
//!
//! They are appended to the payload of a [`WatchFrame::Events`], and cover the same revisions.

use std::io;

use serde::{Deserialize, Serialize};

use crate::{
    ItemNumber, Revision,
    encoding::{decode, decode_first, encode_onto},
    frame::MAX_PAYLOAD,
    protocol::WatchFrame,
};

/// The items whose stock a log entry may have changed, in addition to the items in its [`Event`](crate::Event). The
/// stock of a kit also changes with the stock of its parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockEvent {
    /// The index of the log entry that changed the stock.
    pub revision: Revision,
    /// The items whose stock may have changed; `None` means all items.
    pub items: Option<Vec<ItemNumber>>,
}

impl StockEvent {
    /// Creates an event that marks the stock of all items as changed. It can replace any stock events up to `revision`.
    pub fn of_all(revision: Revision) -> Self {
        Self { revision, items: None }
    }
}

/// Appends stock events to an encoded watch frame whose last revision is `upto`. If they do not fit into the frame,
/// appends a single event for all items instead.
pub fn append(frame: &mut Vec<u8>, events: &[StockEvent], upto: Revision) {
    let length = frame.len();
    encode_onto(frame, &events);
    if frame.len() > MAX_PAYLOAD {
        frame.truncate(length);
        encode_onto(frame, &vec![StockEvent::of_all(upto)]);
    }
}

/// Decodes a watch frame, and the stock events that follow its changes.
///
/// # Errors
/// `InvalidData` if the payload is malformed.
pub fn decode_frame(payload: &[u8]) -> io::Result<(WatchFrame, Vec<StockEvent>)> {
    let (frame, rest) = decode_first(payload)?;
    let stock = if matches!(frame, WatchFrame::Events { .. }) { decode(rest)? } else { Vec::new() };
    Ok((frame, stock))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_that_would_overfill_a_frame_become_one_for_all_items() {
        let mut frame = vec![0; MAX_PAYLOAD - 16];
        append(&mut frame, &[StockEvent { revision: 7, items: Some((1..20).collect()) }], 9);
        assert_eq!(decode::<Vec<StockEvent>>(&frame[MAX_PAYLOAD - 16..]).unwrap(), [StockEvent::of_all(9)]);
    }
}
