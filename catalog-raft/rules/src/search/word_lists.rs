//! Collects the words and topics of a batch of items before they go into the index. A word that many of the items share
//! then updates its set only once.

use std::{collections::HashMap, sync::Arc};

use catalog_model::words;
use foldhash::fast::RandomState;

use super::{
    postings::{Page, merged, page_of},
    terms::{ByField, Described},
};

type Lists = HashMap<Arc<str>, Vec<Page>, RandomState>;

/// The words, topics and terms of the items added so far, each with its items' numbers. Items may be added in any
/// order.
#[derive(Debug, Default)]
pub(super) struct WordLists {
    words: Lists,
    topics: Lists,
    terms: ByField<Lists>,
}

/// A word or a topic, with its items' numbers as distinct pages in ascending order.
#[derive(Debug)]
pub(super) struct Entry {
    pub text: Arc<str>,
    pub pages: Vec<Page>,
}

impl WordLists {
    pub fn add(&mut self, described: Described<'_>) {
        let item = described.item;
        let page = page_of(item.item_number);
        add(&mut self.topics, &item.topic, || item.topic.clone(), page);
        for word in words(&item.title) {
            add(&mut self.words, &word, || Arc::from(&*word), page);
        }
        described.each_term(|field, term| add(&mut self.terms[field as usize], term, || term.into(), page));
    }

    /// The shared string for `topic`, if an item added earlier has that topic.
    pub fn topic(&self, topic: &str) -> Option<&Arc<str>> {
        self.topics.get_key_value(topic).map(|(topic, _)| topic)
    }

    /// The topics, the words and the terms, each sorted by text.
    pub fn into_entries(self) -> (Vec<Entry>, Vec<Entry>, ByField<Vec<Entry>>) {
        let sorted = |lists: Lists| {
            let entries =
                lists.into_iter().map(|(text, pages)| (sort_key(&text), Entry { text, pages: merged(pages) }));
            let mut entries: Vec<_> = entries.collect();
            entries.sort_unstable_by(|(a, one), (b, other)| a.cmp(b).then_with(|| one.text.cmp(&other.text)));
            entries.into_iter().map(|(_, entry)| entry).collect()
        };
        (sorted(self.topics), sorted(self.words), self.terms.map(sorted))
    }
}

fn add(lists: &mut Lists, text: &str, shared: impl FnOnce() -> Arc<str>, (page, bit): Page) {
    let Some(pages) = lists.get_mut(text) else {
        lists.insert(shared(), vec![(page, bit)]);
        return;
    };
    match pages.last_mut() {
        Some((last, bits)) if *last == page => *bits |= bit,
        _ => pages.push((page, bit)),
    }
}

/// The first eight bytes of `text` as a number that sorts like the text. This decides most comparisons when sorting a
/// million words, without reading the words themselves.
fn sort_key(text: &str) -> u64 {
    let mut bytes = [0; 8];
    let length = text.len().min(8);
    bytes[..length].copy_from_slice(&text.as_bytes()[..length]);
    u64::from_be_bytes(bytes)
}
