//! The key type of the search index. Most distinct words are short numbers and codes, which are stored without an
//! allocation.

use std::{borrow::Borrow, cmp::Ordering, sync::Arc};

/// The maximum bytes of a word that is stored inline. Together with its length byte, such a word fits beside the
/// pointer of the shared form.
const MAX_INLINE: usize = 7;

/// A word in the search index. Words are compared as bytes, which sort in the same order as their text.
#[derive(Debug, Clone)]
pub(super) enum Word {
    Inline { length: u8, bytes: [u8; MAX_INLINE] },
    Shared(Arc<str>),
}

impl Word {
    /// Stores `text` inline if it is short enough, and as a shared string otherwise.
    pub fn compact(text: Arc<str>) -> Self {
        let mut bytes = [0; MAX_INLINE];
        let Some(used) = bytes.get_mut(..text.len()) else { return Self::Shared(text) };
        used.copy_from_slice(text.as_bytes());
        Self::Inline { length: text.len() as u8, bytes }
    }

    pub fn as_bytes(&self) -> &[u8] {
        match self {
            Self::Inline { length, bytes } => &bytes[..usize::from(*length)],
            Self::Shared(text) => text.as_bytes(),
        }
    }

    pub fn as_str(&self) -> &str {
        std::str::from_utf8(self.as_bytes()).expect("it was made of a text")
    }
}

impl Borrow<[u8]> for Word {
    fn borrow(&self) -> &[u8] {
        self.as_bytes()
    }
}

impl Ord for Word {
    fn cmp(&self, other: &Self) -> Ordering {
        self.as_bytes().cmp(other.as_bytes())
    }
}

impl PartialOrd for Word {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Word {
    fn eq(&self, other: &Self) -> bool {
        self.as_bytes() == other.as_bytes()
    }
}

impl Eq for Word {}
