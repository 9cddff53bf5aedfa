//! The search index: the numbers of the items with a topic, and of those with a word that begins with a prefix.
//!
//! # What a search costs
//!
//! The words with a common prefix are neighbours in a sorted map, and the search reads the union of their sets. A prefix of more
//! than [`MANY_WORDS`] words has a set of its own, so a search reads at most that many sets for a word, however short it is. The
//! sets of all words and of the topic are read together, page by page of 64 numbers. Each skips to where the others are, until
//! enough items are found. The worst search finds nothing: it takes as many steps as its smallest set has pages.

mod intersection;
mod postings;
#[cfg(test)]
mod tests;
mod word_lists;

use std::{
    collections::BTreeSet,
    ops::Bound::{Included, Unbounded},
    sync::Arc,
};

use catalog_model::{Item, ItemNumber, MAX_QUERY, words};
use imbl::OrdMap;
use intersection::{Union, intersection};
use postings::{Page, Postings, WIDTH, merged, packed, page_of};
use word_lists::{Entry, WordLists};

/// A prefix of more words than this has a set of its own. Tests have few words, and need such prefixes.
const MANY_WORDS: usize = if cfg!(test) { 3 } else { 512 };

type Sets = OrdMap<Arc<str>, Postings>;

/// The index. Like the items, it is cloned in constant time. Every live item is in the set of its topic, of each word of its
/// title, and of each common prefix of these words. The sets have no other numbers, and none is empty.
#[derive(Debug, Clone, Default)]
pub(super) struct Index {
    topics: Sets,
    words: Sets,
    /// The sets of prefixes that have, or once had, more than [`MANY_WORDS`] words. A set stays until it is empty. If a prefix is
    /// here, all shorter ones are too.
    prefixes: Sets,
}

impl Index {
    /// The index of these items.
    pub fn of<'a>(items: impl Iterator<Item = &'a Item>) -> Self {
        let mut lists = WordLists::default();
        items.for_each(|item| lists.add(item));
        let mut index = Self::default();
        index.add_lists(lists);
        index
    }

    /// The numbers above `after`, in order, of the items of `topic` whose title has, for each of `prefixes`, a word that begins
    /// with it. There must be a topic or a prefix.
    pub fn find<'a>(
        &'a self,
        topic: Option<&str>,
        prefixes: &'a BTreeSet<String>,
        after: ItemNumber,
    ) -> impl Iterator<Item = ItemNumber> {
        let of_topic = topic.map(|topic| self.topics.get(topic).into_iter().collect::<Vec<_>>());
        // Skip what is a prefix of another prefix. In the sorted set, the next one then begins with it.
        let next = |a: &String| prefixes.range::<String, _>((Included(a), Unbounded)).nth(1);
        let longest = prefixes.iter().filter(|a| next(a).is_none_or(|b| !b.starts_with(a.as_str())));
        let mut unions: Vec<Vec<&Postings>> =
            of_topic.into_iter().chain(longest.map(|prefix| self.with_prefix(prefix))).collect();
        debug_assert!(!unions.is_empty(), "a search without a topic or a word needs no index");
        unions.sort_by_key(|sets| sets.iter().map(|set| set.len()).sum::<usize>());
        let from = after / WIDTH;
        intersection(unions.iter().map(|sets| Union::of(sets, from)).collect(), after)
    }

    /// The sets whose union is the items that have a word with this prefix.
    fn with_prefix<'a>(&'a self, prefix: &'a str) -> Vec<&'a Postings> {
        match self.prefixes.get(prefix) {
            Some(set) => vec![set],
            None => self.words_with_prefix(prefix).collect(),
        }
    }

    fn words_with_prefix<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a Postings> {
        let from = self.words.range::<_, str>((Included(prefix), Unbounded));
        from.take_while(move |(word, _)| word.starts_with(prefix)).map(|(_, set)| set)
    }

    /// Adds items that are not in the index. Makes items of one topic share its text, since there are far fewer topics than
    /// items.
    pub fn add(&mut self, items: &mut [Item]) {
        let mut lists = WordLists::default();
        for item in items {
            let known =
                lists.topic(&item.topic).or_else(|| self.topics.get_key_value(&item.topic).map(|(topic, _)| topic));
            if let Some(topic) = known {
                item.topic = topic.clone();
            }
            lists.add(item);
        }
        self.add_lists(lists);
    }

    fn add_lists(&mut self, lists: WordLists) {
        let [topics, words] = lists.into_entries();
        add(&mut self.topics, &topics);
        self.add_words(&words);
    }

    fn add_words(&mut self, words: &[Entry]) {
        add(&mut self.words, words);
        self.add_to_prefixes(words, 0);
    }

    /// Adds the items of `words` to the sets of their common prefixes longer than `length`. The words must be sorted and have
    /// the same first `length` bytes.
    fn add_to_prefixes(&mut self, words: &[Entry], length: usize) {
        let mut rest = words;
        while let [Entry { text, .. }, others @ ..] = rest {
            let Some(prefix) = text[length..].chars().next().map(|next| &text[..length + next.len_utf8()]) else {
                rest = others;
                continue;
            };
            let same;
            (same, rest) = rest.split_at(rest.partition_point(|word| word.text.starts_with(prefix)));
            if let Some(set) = self.prefixes.get_mut(prefix) {
                set.add(&merged(same.iter().flat_map(|word| &word.pages).copied().collect()));
            } else if prefix.len() <= MAX_QUERY && self.words_with_prefix(prefix).nth(MANY_WORDS).is_some() {
                let pages: Vec<Page> = self.words_with_prefix(prefix).flat_map(Postings::pages).collect();
                self.prefixes.insert(prefix.into(), Postings::of(&merged(pages)));
            } else {
                continue;
            }
            self.add_to_prefixes(same, prefix.len());
        }
    }

    /// Removes an item that is withdrawn.
    pub fn remove(&mut self, item: &Item) {
        remove(&mut self.topics, &item.topic, item.item_number);
        self.remove_words(item.item_number, &set_of(&item.title), &BTreeSet::new());
    }

    /// Updates the sets of a changed item. Most changes leave topic and title as they are, and cost nothing here.
    pub fn change(&mut self, before: &Item, now: &Item) {
        let (number, page) = (now.item_number, page_of(now.item_number));
        if before.topic != now.topic {
            remove(&mut self.topics, &before.topic, number);
            add(&mut self.topics, &[Entry { text: now.topic.clone(), pages: vec![page] }]);
        }
        if before.title != now.title {
            let (old, new) = (set_of(&before.title), set_of(&now.title));
            self.remove_words(number, &old, &new);
            let added = new.difference(&old).map(|word| Entry { text: word.as_str().into(), pages: vec![page] });
            self.add_words(&added.collect::<Vec<_>>());
        }
    }

    /// Removes an item from the words that are in `old` and not in `new`, and from the prefixes that only these words have.
    fn remove_words(&mut self, number: ItemNumber, old: &BTreeSet<String>, new: &BTreeSet<String>) {
        // Collect all prefixes before removing the item from the first: a set that becomes empty is deleted, and would end the
        // search for longer prefixes.
        let mut left = BTreeSet::new();
        for word in old.difference(new) {
            remove(&mut self.words, word, number);
            for (end, _) in word.char_indices().skip(1).chain([(word.len(), ' ')]) {
                let prefix = &word[..end];
                if !self.prefixes.contains_key(prefix) {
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

/// The distinct words of a title or a search.
pub(super) fn set_of(text: &str) -> BTreeSet<String> {
    words(text).map(Into::into).collect()
}

fn add(sets: &mut Sets, entries: &[Entry]) {
    if sets.is_empty() {
        *sets = packed(entries.iter().map(|entry| (entry.text.clone(), Postings::of(&entry.pages))));
        return;
    }
    for entry in entries {
        match sets.get_mut(&entry.text) {
            Some(set) => set.add(&entry.pages),
            None => drop(sets.insert(entry.text.clone(), Postings::of(&entry.pages))),
        }
    }
}

fn remove(sets: &mut Sets, text: &str, number: ItemNumber) {
    let Some(set) = sets.get_mut(text) else { return };
    set.remove(number);
    if set.is_empty() {
        sets.remove(text);
    }
}
