//! The sort orders for item lists, other than by item number.

use serde::{Deserialize, Serialize};

use crate::{Item, words};

/// The sort order of an item list. Items with equal values are sorted by item number, in the same direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sort {
    /// The field to sort by.
    pub field: SortField,
    /// Whether the list starts with the greatest value.
    pub is_descending: bool,
}

/// What items are sorted by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum SortField {
    /// Sorts by the [words](crate::words()) of the title, ignoring case, accents and punctuation.
    Title,
    /// Sorts by unit price.
    Cost,
    /// Sorts by the number of available units.
    Quantity,
}

impl SortField {
    /// The maximum length of a sort key, in bytes. Longer titles are truncated for sorting, so that a paging cursor
    /// fits into any URL.
    #[doc(hidden)]
    pub const MAX_KEY_BYTES: usize = 128;

    /// Replaces the content of `key` with the item's sort key: bytes whose order matches the order of this field's
    /// values.
    pub fn write_key(self, item: &Item, key: &mut Vec<u8>) {
        key.clear();
        match self {
            Self::Cost => key.extend(item.cost.to_be_bytes()),
            Self::Quantity => key.extend(item.quantity.to_be_bytes()),
            // A fast path for ASCII titles: `words` would allocate a copy of each word that has a capital letter.
            Self::Title if item.title.is_ascii() => {
                let runs = item.title.as_bytes().split(|byte| !byte.is_ascii_alphanumeric());
                runs.filter(|run| !run.is_empty()).for_each(|run| push_word(key, run));
                key.make_ascii_lowercase();
            }
            Self::Title => words(&item.title).for_each(|word| push_word(key, word.as_bytes())),
        }
        key.truncate(Self::MAX_KEY_BYTES);
    }

    /// Returns the item's sort key for this field. See [`SortField::write_key`].
    pub fn key(self, item: &Item) -> Vec<u8> {
        let mut key = Vec::new();
        self.write_key(item, &mut key);
        key
    }
}

fn push_word(key: &mut Vec<u8>, word: &[u8]) {
    key.extend_from_slice(word);
    key.push(b' ');
}
