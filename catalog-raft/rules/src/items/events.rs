//! The event that an entry sends to watchers, encoded while the entry's rows are.
//!
//! A change in an [`Event`] contains the item in the same encoding as the item's row, and that row is encoded anyway for the
//! state hash. Copying those bytes saves encoding each sold item a second time.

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

/// The size of most changes, in bytes.
const CHANGE_BYTES: usize = 96;
/// Events are kept for watchers, so one with more unused bytes than this is worth a copy.
const MAX_SPARE_BYTES: usize = 4096;
/// What stands before the item in an encoded [`Change::Put`].
const PUT: u8 = 0;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedEvent {
    pub revision: Revision,
    /// The number of changes in it.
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
    /// Begins the event of `revision`, which will have this number of changes.
    pub fn new(revision: Revision, changes: usize) -> Self {
        // An event is a revision and a list, and an encoded list begins with its length.
        let encoded = encode_with_room(&(revision, changes), 16 + changes * CHANGE_BYTES);
        Self { revision, changes, encoded }
    }

    /// Adds an item that only sold. `write` is its new row.
    pub fn sold(&mut self, write: &RowWrite) {
        self.put(write, None);
    }

    /// Adds an item that was changed by something else than orders. `row` is its new row, and `write` the same encoded.
    pub fn rewritten(&mut self, item_number: ItemNumber, before: Before, row: &Row, write: &RowWrite) {
        match (row, before.withdrawn) {
            (Row::Live(item), _) => self.put(write, before.topic.filter(|topic| *topic != item.topic)),
            (_, Some((version, last))) => {
                // Watchers know the item under the topic that it had before the entry, if they know it at all.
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
