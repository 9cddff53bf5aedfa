//! Loads the stored items of one range of item numbers. At startup, several threads load one range each.

use std::{collections::HashSet, io, sync::Arc};

use catalog_model::ItemNumber;
use foldhash::fast::RandomState;

use crate::{
    items::view::{NewRow, View},
    rows::{self, Row, Table, misplaced},
};

/// The number of rows inserted into the view at once. Batching writes each page of the view once, except where two
/// batches meet. The value is small in tests, so that few items make several batches.
const BATCH: usize = if cfg!(test) { 3 } else { 1024 };

/// Collects the items of one range of numbers while they are loaded. Rows must arrive in ascending order of key.
#[derive(Debug, Default)]
pub struct ItemRange {
    view: View,
    /// Rows that are not in the view yet.
    batch: Vec<NewRow>,
    /// All topics seen so far. The items of a topic share one string, since there are far fewer topics than items.
    topics: HashSet<Arc<str>, RandomState>,
    hash: u128,
    /// The first and the last item number loaded so far.
    ends: Option<(ItemNumber, ItemNumber)>,
}

impl ItemRange {
    /// Reads one row of [`Table::Items`].
    pub fn item(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        let item_number = rows::read_item_key(key)?;
        let mut row = rows::read_item(value)?;
        if matches!(&row, Row::Live(item) if item.item_number != item_number)
            || self.ends.is_some_and(|(_, last)| last >= item_number)
        {
            return Err(misplaced("item", item_number));
        }
        if let Row::Live(item) = &mut row {
            match self.topics.get(&item.topic) {
                Some(topic) => item.topic = topic.clone(),
                None => drop(self.topics.insert(item.topic.clone())),
            }
        }
        let hash = rows::row_hash(Table::Items, key, value);
        self.hash = self.hash.wrapping_add(hash);
        self.ends = Some((self.ends.map_or(item_number, |(first, _)| first), item_number));
        self.batch.push(NewRow { item_number, row, hash });
        if self.batch.len() >= BATCH {
            self.insert_batch();
        }
        Ok(())
    }

    fn insert_batch(&mut self) {
        self.view.insert(std::mem::take(&mut self.batch));
    }

    /// Returns the loaded items, the sum of their rows' hashes, and the first and last item number. `None` if the range
    /// is empty.
    pub(crate) fn finish(mut self) -> Option<(View, u128, (ItemNumber, ItemNumber))> {
        self.insert_batch();
        Some((self.view, self.hash, self.ends?))
    }
}
