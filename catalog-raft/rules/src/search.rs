//! The search index: the numbers of the items with a topic, and of those with a word.
//!
//! The index is part of the state: `apply` updates it with the items, and a view has both. So a search is answered at
//! an exact revision, and a front end caches it like any list. A separate search engine could do neither. Plurals,
//! divided words and typos are tried at search time (`finder`), so they take no memory.
//!
//! # Invariants
//!
//! - Once it is built, the index has all live items of its view, and no others.
//! - It is derived from the items, and never stored.
//!
//! # What a search costs
//!
//! The sets of all words and of the topic are read together, page by page of 64 numbers. Each skips to where the others
//! are, until enough items are found. The worst search finds nothing: it takes as many steps as its smallest set has
//! pages. A ranked search may have to take them all, too.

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
pub(crate) use fuzzy::{Fuzzy, Lookup};
use intersection::{Union, intersection};
pub(crate) use matches::Matches;
use postings::{Postings, WIDTH, page_of};
pub(crate) use ranking::Ranked;
use terms::ByField;
pub(crate) use terms::Described;
use word::Word;
use word_lists::{Entry, WordLists};

use crate::items::profiles::Profiles;

/// How many items are indexed at once after a start. Their lists of words take several times the memory of their index.
const BUILD_BATCH: usize = if cfg!(test) { 16 } else { 1 << 16 };

/// The index. Like the items, it is cloned in constant time. It has all live items, and no others.
#[derive(Debug, Clone, Default)]
pub(super) struct Index {
    topics: Sets,
    titles: Dictionary,
    /// What only a fuzzy search finds: see [`Described::each_term`].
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

    /// The numbers above `after`, in order, of the items of `topic` whose title has, for each of `prefixes`, a word that begins
    /// with it. There must be a topic or a prefix.
    pub fn find<'a>(
        &'a self,
        topic: Option<&str>,
        prefixes: &'a BTreeSet<String>,
        after: ItemNumber,
    ) -> impl Iterator<Item = ItemNumber> {
        let of_topic = topic.map(|topic| self.topics.get(topic.as_bytes()).into_iter().collect::<Vec<_>>());
        // Skip what is a prefix of another prefix. In the sorted set, the next one then begins with it.
        let next = |a: &String| prefixes.range::<String, _>((Included(a), Unbounded)).nth(1);
        let longest = prefixes.iter().filter(|a| next(a).is_none_or(|b| !b.starts_with(a.as_str())));
        let mut unions: Vec<Vec<&Postings>> =
            of_topic.into_iter().chain(longest.map(|prefix| self.titles.with_prefix(prefix))).collect();
        debug_assert!(!unions.is_empty(), "a search without a topic or a word needs no index");
        unions.sort_by_key(|sets| sets.iter().map(|set| set.len()).sum::<usize>());
        let from = after / WIDTH;
        intersection(unions.iter().map(|sets| Union::of(sets, from)).collect(), after)
    }

    /// Adds items that are not in the index. Makes items of one topic share its text, since there are far fewer topics than
    /// items.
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

    /// The shared text of a topic, if an item has it.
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

    /// Updates the sets of a changed item. Most changes leave its texts as they are, and cost nothing here.
    pub fn change(&mut self, before: Described<'_>, now: Described<'_>) {
        let old = before.item;
        let new = now.item;
        let number = now.item.item_number;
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

    /// A fuzzy search among the items of `topic`, or all.
    pub fn fuzzy<'a>(&'a self, topic: Option<&str>, items: &'a dyn Lookup) -> Fuzzy<'a> {
        let topic = topic.map(|topic| self.topics.get(topic.as_bytes()).into_iter().collect());
        Fuzzy { index: self, topic, items }
    }
}

/// The distinct words of a title or a search.
pub(super) fn set_of(text: &str) -> BTreeSet<String> {
    words(text).map(Into::into).collect()
}
