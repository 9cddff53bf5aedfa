//! Maps each word to the set of its items, with lookup by whole word or by prefix.
//!
//! The words with a common prefix are adjacent in a sorted map, and a search reads the union of their sets. A prefix
//! shared by more than [`MANY_WORDS`] words has its own set, so a search reads at most that many sets per search word,
//! however short the word is.

use std::{
    collections::BTreeSet,
    ops::Bound::{Included, Unbounded},
    sync::Arc,
};

use catalog_model::{ItemNumber, MAX_QUERY};

use super::{
    postings::{Page, Postings, merged, page_of},
    word::Word,
    word_lists::Entry,
};
use crate::dense_map::DenseMap;

/// A prefix that more than this many words share gets its own item set. The value is small in tests, so that few words
/// create such sets.
const MANY_WORDS: usize = if cfg!(test) { 3 } else { 512 };

pub(super) type Sets = DenseMap<Word, Postings>;

/// Maps words and common prefixes to item sets. Every item is in the set of each of its words, and of each of their
/// prefixes that has a set. No set is empty.
#[derive(Debug, Clone, Default)]
pub(super) struct Dictionary {
    pub words: Sets,
    /// The item sets of prefixes that are, or once were, shared by more than [`MANY_WORDS`] words. A set is kept until
    /// it is empty. If a prefix has a set, so do all its shorter prefixes.
    pub prefixes: Sets,
}

impl Dictionary {
    /// The item sets whose union is all items that have a word with this prefix.
    pub fn with_prefix(&self, prefix: &str) -> Vec<&Postings> {
        match self.prefixes.get(prefix.as_bytes()) {
            Some(set) => vec![set],
            None => self.words_with_prefix(prefix).collect(),
        }
    }

    fn words_with_prefix<'a>(&'a self, prefix: &str) -> impl Iterator<Item = &'a Postings> {
        let from = self.words.iter_from(prefix.as_bytes());
        from.take_while(move |(word, _)| word.as_bytes().starts_with(prefix.as_bytes())).map(|(_, set)| set)
    }

    /// The characters that follow `prefix` in at least one indexed word.
    pub fn continuations(&self, prefix: &str) -> impl Iterator<Item = char> {
        let first_from = move |least: char| {
            let bound = format!("{prefix}{least}");
            let (word, _) = self.words.iter_from(bound.as_bytes()).next()?;
            word.as_str().strip_prefix(prefix)?.chars().next()
        };
        std::iter::successors(first_from('\0'), move |last| first_from((*last..=char::MAX).nth(1)?))
    }

    pub fn add(&mut self, words: &[Entry]) {
        add(&mut self.words, words, Word::compact);
        self.add_to_prefixes(words, 0);
    }

    /// Adds the items of `words` to the sets of their common prefixes that are longer than `length` bytes. The words
    /// must be sorted and share their first `length` bytes.
    fn add_to_prefixes(&mut self, words: &[Entry], length: usize) {
        let mut rest = words;
        while let [Entry { text, .. }, others @ ..] = rest {
            let Some(prefix) = text[length..].chars().next().map(|next| &text[..length + next.len_utf8()]) else {
                rest = others;
                continue;
            };
            let same;
            (same, rest) = rest.split_at(rest.partition_point(|word| word.text.starts_with(prefix)));
            if let Some(set) = self.prefixes.get_mut(prefix.as_bytes()) {
                set.add(&merged(same.iter().flat_map(|word| &word.pages).copied().collect()));
            } else if prefix.len() <= MAX_QUERY && self.words_with_prefix(prefix).nth(MANY_WORDS).is_some() {
                let pages: Vec<Page> = self.words_with_prefix(prefix).flat_map(Postings::pages).collect();
                self.prefixes.insert(Word::compact(prefix.into()), Postings::of(&merged(pages)));
            } else {
                continue;
            }
            self.add_to_prefixes(same, prefix.len());
        }
    }

    /// Updates an item's index entries from its `old` words to its `new` words.
    pub fn change(&mut self, number: ItemNumber, old: &BTreeSet<String>, new: &BTreeSet<String>) {
        self.remove_words(number, old, new);
        let added = new.difference(old).map(|word| Entry { text: word.as_str().into(), pages: vec![page_of(number)] });
        self.add(&added.collect::<Vec<_>>());
    }

    /// Removes an item from the words that are in `old` but not in `new`, and from their prefixes that no word in `new`
    /// has.
    fn remove_words(&mut self, number: ItemNumber, old: &BTreeSet<String>, new: &BTreeSet<String>) {
        // Collect all prefixes before removing the item from any. A set that becomes empty is deleted, which would stop
        // the search for longer prefixes.
        let mut left = BTreeSet::new();
        for word in old.difference(new) {
            remove(&mut self.words, word, number);
            for (end, _) in word.char_indices().skip(1).chain([(word.len(), ' ')]) {
                let prefix = &word[..end];
                if self.prefixes.get(prefix.as_bytes()).is_none() {
                    break;
                }
                let after = new.range::<str, _>((Included(prefix), Unbounded)).next();
                if after.is_none_or(|word| !word.starts_with(prefix)) {
                    left.insert(prefix);
                }
            }
        }
        for prefix in left {
            remove(&mut self.prefixes, prefix, number);
        }
    }
}

pub(super) fn add(sets: &mut Sets, entries: &[Entry], key: fn(Arc<str>) -> Word) {
    for entry in entries {
        match sets.get_mut(entry.text.as_bytes()) {
            Some(set) => set.add(&entry.pages),
            None => sets.insert(key(entry.text.clone()), Postings::of(&entry.pages)),
        }
    }
}

pub(super) fn remove(sets: &mut Sets, text: &str, number: ItemNumber) {
    let Some(set) = sets.get_mut(text.as_bytes()) else { return };
    set.remove(number);
    if set.is_empty() {
        sets.remove(text.as_bytes());
    }
}
