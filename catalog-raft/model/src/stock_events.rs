//! The changes of stock that no [`Event`](crate::Event) shows, such as a shipment. Only caches need them.
//!
//! They follow a [`WatchFrame::Events`] in its payload, and cover the same revisions. A replica adds them only for a watcher
//! that has announced [`STOCK_LEVEL`], since others refuse further bytes. Without them, any stock may have changed.

use std::io;

use serde::{Deserialize, Serialize};

use crate::{
    ItemNumber, Revision,
    encoding::{decode, decode_first, encode_onto},
    frame::MAX_PAYLOAD,
    protocol::WatchFrame,
};

/// The first level with stock events.
pub const STOCK_LEVEL: u8 = 10;

/// The items whose stock an entry may have changed, besides those in its event. The stock of a kit also changes with its parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockEvent {
    /// The index of the entry.
    pub revision: Revision,
    /// `None` stands for all items.
    pub items: Option<Vec<ItemNumber>>,
}

impl StockEvent {
    /// An event for all items. It can stand in for any events up to its revision.
    pub fn of_all(revision: Revision) -> Self {
        Self { revision, items: None }
    }
}

/// Adds `events` to an encoded frame that ends at `upto`.
pub fn append(frame: &mut Vec<u8>, events: &[StockEvent], upto: Revision) {
    let length = frame.len();
    encode_onto(frame, &events);
    if frame.len() > MAX_PAYLOAD {
        frame.truncate(length);
        encode_onto(frame, &vec![StockEvent::of_all(upto)]);
    }
}

/// Decodes a frame, and its stock events if it has that list.
///
/// # Errors
/// `InvalidData` if the payload is anything else.
pub fn decode_frame(payload: &[u8]) -> io::Result<(WatchFrame, Option<Vec<StockEvent>>)> {
    let (frame, rest) = decode_first(payload)?;
    Ok((frame, if rest.is_empty() { None } else { Some(decode(rest)?) }))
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
