//! The search index, which maps each topic and each word to the numbers of its items.
//!
//! The index is part of the state: `apply` updates it together with the items, and a view has both. So a search is
//! answered at an exact revision, and a front end caches it like any list. A separate search engine could do neither.
//! Plurals, split words and typos are tried at search time (`finder`), so they take no memory.
//!
//! # Invariants
//!
//! - Once it is built, the index has all live items of its view, and no others.
//! - It is derived from the items, and never stored.
//!
//! # What a search costs
//!
//! The sets of all search words and of the topic are read together, in pages of 64 item numbers. Each set skips ahead
//! to the position of the others, until enough items are found. The worst case is a search that finds nothing: it takes
//! as many steps as its smallest set has pages. A ranked search may take that many steps too.

#[cfg(test)]
mod barcode_tests;
mod dictionary;
mod finder;
mod fuzzy;
#[cfg(test)]
mod fuzzy_tests;
mod intersection;
mod matches;
mod phrase;
mod postings;
mod ranking;
#[cfg(test)]
mod ranking_tests;
mod spellings;
mod terms;
#[cfg(test)]
mod tests;
mod word;
mod word_lists;

use std::{
    collections::BTreeSet,
    ops::Bound::{Included, Unbounded},
    sync::Arc,
};

use catalog_model::{Item, ItemNumber, words};
use dictionary::{Dictionary, Sets};
pub(crate) use fuzzy::{Among, Fuzzy, Lookup};
use intersection::{Union, intersection};
pub(crate) use matches::Matches;
use postings::{Postings, WIDTH, page_of};
pub(crate) use ranking::Ranked;
use terms::ByField;
pub(crate) use terms::Described;
use word::Word;
use word_lists::{Entry, WordLists};

use crate::items::profiles::Profiles;

/// The number of items indexed per batch after startup. A batch's word lists take several times the memory of the
/// finished index entries.
const BUILD_BATCH: usize = if cfg!(test) { 16 } else { 1 << 16 };

/// The search index of exactly the live items. It can be cloned in constant time.
#[derive(Debug, Clone, Default)]
pub(super) struct Index {
    topics: Sets,
    titles: Dictionary,
    /// The additional terms that only a fuzzy search uses: see [`Described::each_term`].
    terms: ByField<Dictionary>,
}

impl Index {
    /// The index of these items.
    pub fn of<'a>(items: impl Iterator<Item = &'a Item>, profiles: &'a Profiles) -> Self {
        let mut index = Self::default();
        let mut items = items.peekable();
        while items.peek().is_some() {
            let mut lists = WordLists::default();
            items.by_ref().take(BUILD_BATCH).for_each(|item| lists.add(Described::of(item, profiles)));
            index.add_lists(lists);
        }
        index
    }

    /// The ascending numbers, above `after`, of the items in `topic` whose title has a word starting with each of
    /// `prefixes`. A topic or at least one prefix must be given.
    pub fn find<'a>(
        &'a self,
        topic: Option<&str>,
        prefixes: &'a BTreeSet<String>,
        after: ItemNumber,
    ) -> impl Iterator<Item = ItemNumber> {
        let of_topic = topic.map(|topic| self.topics.get(topic.as_bytes()).into_iter().collect::<Vec<_>>());
        // Skip a prefix that is itself the start of a longer prefix. In the sorted set, the longer prefix comes right
        // after it.
        let next = |a: &String| prefixes.range::<String, _>((Included(a), Unbounded)).nth(1);
        let longest = prefixes.iter().filter(|a| next(a).is_none_or(|b| !b.starts_with(a.as_str())));
        let mut unions: Vec<Vec<&Postings>> =
            of_topic.into_iter().chain(longest.map(|prefix| self.titles.with_prefix(prefix))).collect();
        debug_assert!(!unions.is_empty(), "a search without a topic or a word needs no index");
        unions.sort_by_key(|sets| sets.iter().map(|set| set.len()).sum::<usize>());
        let from = after / WIDTH;
        intersection(unions.iter().map(|sets| Union::of(sets, from)).collect(), after)
    }

    /// Adds items that are not in the index yet. Also makes the items of a topic share one string, since there are far
    /// fewer topics than items.
    pub fn add(&mut self, items: &mut [Item], profiles: &Profiles) {
        let mut lists = WordLists::default();
        for item in items {
            let known = lists.topic(&item.topic).or_else(|| self.topic(&item.topic));
            if let Some(topic) = known {
                item.topic = topic.clone();
            }
            lists.add(Described::of(item, profiles));
        }
        self.add_lists(lists);
    }

    /// The shared string for `topic`, if any indexed item has that topic.
    fn topic(&self, topic: &str) -> Option<&Arc<str>> {
        match self.topics.iter_from(topic.as_bytes()).next()? {
            (Word::Shared(text), _) if **text == *topic => Some(text),
            _ => None,
        }
    }

    fn add_lists(&mut self, lists: WordLists) {
        let (topics, titles, terms) = lists.into_entries();
        dictionary::add(&mut self.topics, &topics, Word::Shared);
        self.titles.add(&titles);
        self.terms.iter_mut().zip(terms).for_each(|(dictionary, terms)| dictionary.add(&terms));
    }

    /// Removes an item that is withdrawn.
    pub fn remove(&mut self, described: Described<'_>) {
        let Item { item_number, title, topic, .. } = described.item;
        dictionary::remove(&mut self.topics, topic, *item_number);
        self.titles.change(*item_number, &set_of(title), &BTreeSet::new());
        self.change_terms(*item_number, &described.terms(), &ByField::default());
    }

    /// Updates the index for a changed item. Most changes leave the item's texts unchanged, and then cost nothing here.
    pub fn change(&mut self, before: Described<'_>, now: Described<'_>) {
        let old = before.item;
        let new = now.item;
        let number = new.item_number;
        if old.topic != new.topic {
            dictionary::remove(&mut self.topics, &old.topic, number);
            let entry = Entry { text: new.topic.clone(), pages: vec![page_of(number)] };
            dictionary::add(&mut self.topics, &[entry], Word::Shared);
        }
        if old.title != new.title {
            self.titles.change(number, &set_of(&old.title), &set_of(&new.title));
        }
        if before.texts().ne(now.texts()) {
            self.change_terms(number, &before.terms(), &now.terms());
        }
    }

    fn change_terms(&mut self, number: ItemNumber, old: &ByField<BTreeSet<String>>, new: &ByField<BTreeSet<String>>) {
        for ((dictionary, old), new) in self.terms.iter_mut().zip(old).zip(new).filter(|((_, old), new)| old != new) {
            dictionary.change(number, old, new);
        }
    }

    /// Starts a fuzzy search. Its matches are limited to the topic, but the caller must filter them by `on_sale`.
    pub fn fuzzy<'a>(&'a self, among: Among<'a>, items: &'a dyn Lookup) -> Fuzzy<'a> {
        let topic = among.topic.map(|topic| self.topics.get(topic.as_bytes()).into_iter().collect());
        Fuzzy { index: self, among, topic, items }
    }
}

/// The distinct words of a title or a search.
pub(super) fn set_of(text: &str) -> BTreeSet<String> {
    words(text).map(Into::into).collect()
}
