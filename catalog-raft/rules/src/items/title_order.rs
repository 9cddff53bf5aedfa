//! Compares a title with a sort key, without computing the title's own key.
//!
//! Building a sorted page compares every title, and most titles differ from the key within a few characters. Folding
//! the case and accents of whole titles would take most of the time.

use std::{cmp::Ordering, collections::HashMap};

use catalog_model::{v2::SortField, words};
use foldhash::fast::RandomState;

/// The maximum number of cached character foldings, which bounds the memory of one read.
const MAX_REMEMBERED: usize = 1 << 15;

#[derive(Default)]
pub(super) struct TitleOrder<'a> {
    /// A cache of the sort key bytes for sequences of non-ASCII characters.
    folded: HashMap<&'a str, Vec<u8>, RandomState>,
}

impl<'a> TitleOrder<'a> {
    /// How the [key](SortField::key) of `title` compares with `key`.
    pub fn compare(&mut self, title: &'a str, key: &[u8]) -> Ordering {
        let mut length = 0;
        let mut last = b' ';
        // Compares the next byte of the title's sort key with `key`. Returns the ordering once the two differ.
        let mut take = |byte: u8| {
            if std::mem::replace(&mut last, byte) == b' ' && byte == b' ' || length == SortField::MAX_KEY_BYTES {
                return None;
            }
            length += 1;
            Some(Some(&byte).cmp(&key.get(length - 1))).filter(|order| order.is_ne())
        };
        let bytes = title.as_bytes();
        let mut at = 0;
        while let Some(byte) = bytes.get(at) {
            let order = if byte.is_ascii() && bytes.get(at + 1).is_none_or(u8::is_ascii) {
                at += 1;
                take(if byte.is_ascii_alphanumeric() { byte.to_ascii_lowercase() } else { b' ' })
            } else {
                let rest = &title[at..];
                let end = rest.char_indices().skip(1).find(|(_, c)| stands_alone(*c)).map_or(rest.len(), |(at, _)| at);
                at += end;
                self.fold(&rest[..end]).iter().find_map(|byte| take(*byte))
            };
            if let Some(order) = order {
                return order;
            }
        }
        take(b' ').unwrap_or_else(|| length.cmp(&key.len()))
    }

    fn fold(&mut self, text: &'a str) -> &[u8] {
        if self.folded.len() == MAX_REMEMBERED {
            self.folded.clear();
        }
        self.folded.entry(text).or_insert_with(|| {
            // Surround the text with digits, to find out whether it acts as a word separator.
            let folded = words(&format!("0{text}0")).collect::<Vec<_>>().join(" ");
            folded.as_bytes()[1..folded.len() - 1].to_vec()
        })
    }
}

/// Whether `c` is known never to combine with the preceding character. A character missing from this list only costs
/// time.
fn stands_alone(c: char) -> bool {
    // Latin; Greek and Cyrillic; the letters of Hebrew, Arabic, Devanagari and Thai; kana; Han; Hangul syllables.
    matches!(c, '\0'..='\u{2af}' | '\u{386}'..='\u{481}' | '\u{5d0}'..='\u{5ea}' | '\u{621}'..='\u{64a}' | '\u{904}'..='\u{939}'
        | '\u{e01}'..='\u{e30}' | '\u{3041}'..='\u{3096}' | '\u{30a1}'..='\u{30fc}' | '\u{4e00}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}')
}

#[cfg(test)]
mod tests {
    use catalog_model::{Item, Version};
    use proptest::prelude::*;

    use super::*;

    const TEXT: &str = "([aB ,ßéΣ½´ﾊﾞハ하\u{301}\u{3099}\u{1112}\u{1161}\u{11ab}\u{627}\u{653}\u{928}\u{93c}]|[\u{80}-\u{e7f}]|\\PC){0,40}";

    proptest! {
        #[test]
        fn titles_compare_as_their_keys_do(start in TEXT, one in TEXT, other in TEXT) {
            let titles = [format!("{start}{one}"), format!("{start}{other}"), start];
            let key = |title: &str| {
                let version = Version { revision: 1, n: 0 };
                SortField::Title.key(&Item { item_number: 1, title: title.into(), topic: "".into(), cost: 0, quantity: 0, version })
            };
            let mut order = TitleOrder::default();
            for one in &titles {
                for other in &titles {
                    prop_assert_eq!(order.compare(one, &key(other)), key(one).cmp(&key(other)));
                }
            }
        }
    }
}
