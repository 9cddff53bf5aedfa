//! The orders in which items can be listed, other than by number.

use serde::{Deserialize, Serialize};

use crate::{Item, words};

/// An order of items. Those with the same value follow their numbers, in the same direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sort {
    /// The value.
    pub field: SortField,
    /// Whether the greatest comes first.
    pub is_descending: bool,
}

/// What items are sorted by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum SortField {
    /// The [words](crate::words()) of the title: case, accents and punctuation do not count.
    Title,
    /// The price.
    Cost,
    /// The available units.
    Quantity,
}

impl SortField {
    /// Titles are compared by this many bytes of their words, so that a cursor fits into any address.
    #[doc(hidden)]
    pub const MAX_KEY_BYTES: usize = 128;

    /// Replaces `key` with bytes that compare as the item's value does.
    pub fn write_key(self, item: &Item, key: &mut Vec<u8>) {
        key.clear();
        match self {
            Self::Cost => key.extend(item.cost.to_be_bytes()),
            Self::Quantity => key.extend(item.quantity.to_be_bytes()),
            // `words` would copy each word that has a capital.
            Self::Title if item.title.is_ascii() => {
                let runs = item.title.as_bytes().split(|byte| !byte.is_ascii_alphanumeric());
                runs.filter(|run| !run.is_empty()).for_each(|run| push_word(key, run));
                key.make_ascii_lowercase();
            }
            Self::Title => words(&item.title).for_each(|word| push_word(key, word.as_bytes())),
        }
        key.truncate(Self::MAX_KEY_BYTES);
    }

    /// See [`SortField::write_key`].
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
