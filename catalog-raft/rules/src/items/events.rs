//! Encodes the event that a log entry sends to watchers, together with the entry's rows.
//!
//! A change in an [`Event`] contains the item in the same encoding as the item's row, and that row is encoded anyway
//! for the state hash. Copying those bytes saves encoding each sold item a second time.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{
    Change, Event, ItemNumber, Revision,
    encoding::{encode_onto, encode_with_room},
};

use crate::{
    entry_changes::Before,
    rows::{Row, RowWrite},
};

/// The typical size of one encoded change in bytes, for reserving capacity.
const CHANGE_BYTES: usize = 96;
/// An event's buffer is shrunk if it has more unused bytes than this, because events stay in memory for watchers.
const MAX_SPARE_BYTES: usize = 4096;
/// The variant tag that precedes the item in an encoded [`Change::Put`].
const PUT: u8 = 0;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedEvent {
    pub revision: Revision,
    /// The number of item changes in the event.
    pub changes: usize,
    pub encoded: Bytes,
}

impl From<&Event> for EncodedEvent {
    fn from(event: &Event) -> Self {
        let encoded = encode_with_room(event, event.changes.len() * CHANGE_BYTES).into();
        Self { revision: event.revision, changes: event.changes.len(), encoded }
    }
}

/// Encodes an event, change by change.
pub(crate) struct EventEncoder {
    revision: Revision,
    changes: usize,
    encoded: Vec<u8>,
}

impl EventEncoder {
    /// Starts encoding the event of `revision`. Exactly `changes` changes must be added.
    pub fn new(revision: Revision, changes: usize) -> Self {
        // An event is a revision and a list, and an encoded list begins with its length.
        let encoded = encode_with_room(&(revision, changes), 16 + changes * CHANGE_BYTES);
        Self { revision, changes, encoded }
    }

    /// Adds an item whose only change was a sale. `write` is the item's new encoded row.
    pub fn sold(&mut self, write: &RowWrite) {
        self.put(write, None);
    }

    /// Adds an item that was changed by anything other than a sale. `row` is its new row, and `write` is that row
    /// encoded.
    pub fn rewritten(&mut self, item_number: ItemNumber, before: Before, row: &Row, write: &RowWrite) {
        match (row, before.withdrawn) {
            (Row::Live(item), _) => self.put(write, before.topic.filter(|topic| *topic != item.topic)),
            (_, Some((version, last))) => {
                // Send the withdrawal under the topic that the item had before this log entry, because watchers saw the
                // item under that topic.
                let topic = before.topic.unwrap_or(last);
                encode_onto(&mut self.encoded, &Change::Withdrawn { item_number, topic, version });
            }
            (_, None) => unreachable!("an item is withdrawn through EntryChanges::withdraws"),
        }
    }

    fn put(&mut self, write: &RowWrite, old_topic: Option<Arc<str>>) {
        self.encoded.push(PUT);
        self.encoded.extend_from_slice(write.item().expect("the row is that of a live item"));
        encode_onto(&mut self.encoded, &old_topic);
    }

    /// The event, or `None` if nothing changed.
    pub fn finish(self) -> Option<EncodedEvent> {
        let Self { revision, changes, mut encoded } = self;
        if encoded.capacity() - encoded.len() > MAX_SPARE_BYTES {
            encoded.shrink_to_fit();
        }
        (changes > 0).then(|| EncodedEvent { revision, changes, encoded: encoded.into() })
    }
}
