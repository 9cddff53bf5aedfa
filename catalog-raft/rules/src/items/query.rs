//! Lists the items that match the filters of an [`ItemQuery`].

use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use catalog_model::{
    Item, ItemNumber,
    v2::{ItemDetails, ItemQuery, ItemSummary, MAX_SUMMARY_TOPICS, Profile},
    words,
};
use foldhash::fast::RandomState;

use super::{packed_profile::PackedProfile, profiles::Identifier, sorted::first_sorted, view::View};
use crate::search::{Among, Lookup, Matches, Ranked, set_of};

type Items<'a> = Box<dyn Iterator<Item = &'a Item> + 'a>;

impl View {
    /// An item with its profile, whether it is on sale or not.
    pub fn details(&self, item_number: ItemNumber) -> Option<ItemDetails> {
        self.item(item_number).map(|item| self.with_profile(item))
    }

    /// Like [`View::items`], but applies all filters of `query`. `limit` overrides the query's own limit.
    pub fn query(&self, query: &ItemQuery, limit: usize) -> Option<(Vec<ItemDetails>, bool)> {
        let prefixes = set_of(query.words.as_deref().unwrap_or_default());
        let count = limit.saturating_add(1);
        let passes = |item: &Item| self.passes(query, item);
        let unranked = |item| (None, item);
        let found: Vec<_> = match query.sort {
            _ if query.by_relevance => {
                let ranked = self.first_ranked(query, count)?.into_iter();
                ranked.filter_map(|(rank, number)| Some((Some(rank), self.item(number)?))).collect()
            }
            Some(sort) => {
                let after = query.after.map(|number| (&query.after_key[..], number));
                // Verifying a fuzzy match costs more than comparing sort keys, so verify only the items that pass the
                // comparison.
                let fuzzy = self.fuzzy_matches(query)?;
                let mut checked =
                    if fuzzy.as_ref().is_some_and(Matches::has_checks) { self.fuzzy_matches(query)? } else { None };
                let matches = |item: &Item| checked.as_mut().is_none_or(|set| set.contains(item.item_number));
                let candidates = self.candidates(query, fuzzy.map(Matches::unchecked), &prefixes, 0)?;
                let sorted = first_sorted(candidates, matches, passes, (sort, after), count);
                sorted.into_iter().map(unranked).collect()
            }
            None => {
                let candidates =
                    self.candidates(query, self.fuzzy_matches(query)?, &prefixes, query.after.unwrap_or(0))?;
                candidates.filter(|item| passes(item)).take(count).map(unranked).collect()
            }
        };
        let details = |&(rank, item): &(Option<u32>, &Item)| {
            let mut details = match query {
                ItemQuery { without_profiles: true, .. } => ItemDetails::new(item.clone()),
                ItemQuery { without_attributes: true, .. } => self.without_attributes(item),
                _ => self.with_profile(item),
            };
            details.rank = rank;
            details
        };
        Some((found.iter().take(limit).map(details).collect(), found.len() > limit))
    }

    fn first_ranked(&self, query: &ItemQuery, count: usize) -> Option<Vec<Ranked>> {
        let search = self.index.ready()?.fuzzy(Among::of(query), self);
        let Some(mut ranking) = search.rank(query.words.as_deref().unwrap_or_default()) else {
            // The query has no search words, so all items rank equally.
            let no_words = BTreeSet::new();
            let all = self.candidates(query, None, &no_words, query.after.unwrap_or(0))?;
            let first = all.filter(|item| self.passes(query, item)).take(count);
            return Some(first.map(|item| (0, item.item_number)).collect());
        };
        if let Some(numbers) = self.named(query, 0) {
            ranking = ranking.among(numbers);
        }
        let passes = |number| self.item(number).is_some_and(|item| self.passes(query, item));
        Some(ranking.first(passes, query.after_rank.zip(query.after), count))
    }

    /// Counts the items that [`View::query`] would list on all pages.
    pub fn summary(&self, query: &ItemQuery) -> Option<ItemSummary> {
        let prefixes = set_of(query.words.as_deref().unwrap_or_default());
        let mut counts = HashMap::<&Arc<str>, u64, RandomState>::default();
        let candidates = self.candidates(query, self.fuzzy_matches(query)?, &prefixes, 0)?;
        for item in candidates.filter(|item| self.passes(query, item)) {
            *counts.entry(&item.topic).or_default() += 1;
        }
        let total = counts.values().sum();
        let mut topics = Vec::from_iter(counts);
        topics.sort_unstable_by_key(|&(topic, count)| (Reverse(count), topic));
        topics.truncate(MAX_SUMMARY_TOPICS);
        topics.sort_unstable();
        Some(ItemSummary::new(total, topics.into_iter().map(|(topic, count)| (topic.clone(), count)).collect()))
    }

    /// The matches of a fuzzy search. `Some(None)` if `query` is not a fuzzy search with at least one word. `None` if
    /// the search index is needed but not ready.
    fn fuzzy_matches<'a>(&'a self, query: &'a ItemQuery) -> Option<Option<Matches<'a>>> {
        Some(match &query.words {
            Some(words) if query.fuzzy => self.index.ready()?.fuzzy(Among::of(query), self).find(words),
            _ => None,
        })
    }

    /// The items numbered above `after` that pass the query's indexed filters, in order of number. `None` if the search
    /// index is needed but not ready.
    fn candidates<'a>(
        &'a self,
        query: &'a ItemQuery,
        fuzzy: Option<Matches<'a>>,
        prefixes: &'a BTreeSet<String>,
        after: ItemNumber,
    ) -> Option<Items<'a>> {
        let topic = query.topic.as_deref();
        let item = |number| self.item(number);
        Some(match (self.named(query, after), fuzzy) {
            (Some(numbers), Some(mut matches)) => {
                Box::new(numbers.filter(move |number| matches.contains(*number)).filter_map(item))
            }
            (Some(numbers), None) => {
                Box::new(numbers.filter_map(item).filter(move |item| has_topic_and_words(item, topic, prefixes)))
            }
            (None, Some(matches)) => Box::new(matches.above(after).filter_map(item)),
            (None, None) => self.search(topic, prefixes, after)?,
        })
    }

    /// The item numbers above `after` that `query` selects by number, SKU, barcode, product or key. `None` if it has no
    /// such filter.
    fn named(&self, query: &ItemQuery, after: ItemNumber) -> Option<Box<dyn Iterator<Item = ItemNumber> + '_>> {
        let with_sku = |sku: &Arc<str>| self.profiles.find(Identifier::Sku, sku);
        let of_skus: Option<BTreeSet<_>> = query.skus.as_ref().map(|skus| skus.iter().filter_map(with_sku).collect());
        let numbers: Option<BTreeSet<_>> = query.numbers.as_ref().map(|numbers| numbers.iter().copied().collect());
        let variants_of = |product: &Arc<str>| self.profiles.all_with(Identifier::Product, product.clone(), after);
        let of_products: Option<BTreeSet<_>> =
            query.products.as_ref().map(|products| products.iter().flat_map(variants_of).collect());
        let of_barcode = query.barcode.as_ref().map(|code| BTreeSet::from_iter(self.with_code(code, Among::of(query))));
        let of_keys = query.lookup.as_ref().map(|keys| self.with_keys(keys, query.with_kits, query.on_sale));
        let sets = [numbers, of_skus, of_products, of_barcode, of_keys].into_iter().flatten();
        if let Some(numbers) = sets.reduce(|one, other| &one & &other) {
            return Some(Box::new(numbers.into_iter().filter(move |number| *number > after)));
        }
        let (identifier, text) = identifiers(query).next()?;
        Some(Box::new(self.profiles.all_with(identifier, text.into(), after)))
    }

    /// Whether `item` passes the query's filters on stock, sale state, kits, SKU and product.
    fn passes(&self, query: &ItemQuery, item: &Item) -> bool {
        let number = item.item_number;
        let text_of = |identifier: Identifier| Some(&**identifier.of(self.profiles.get(number)?)?);
        let free = || query.location.as_ref().map_or(item.quantity, |code| self.obtainable_at(number, code));
        let sellable =
            || query.location.as_ref().map_or_else(|| self.sellable(item), |code| self.sellable_at(number, code));
        let balances = || {
            let all = self.shelves.balances(number).iter();
            all.filter(|balance| query.location.as_ref().is_none_or(|code| balance.location == *code))
        };
        query.max_quantity.is_none_or(|most| free() <= most && self.is_tracked(number))
            && (!query.in_stock || sellable() > 0 || !self.is_tracked(number))
            && self.is_among(number, Among { topic: None, on_sale: query.on_sale })
            && (!query.kits || self.is_kit(number))
            && (!query.owed || balances().any(|balance| balance.owed > 0))
            && (!query.promised || balances().any(|balance| balance.promised > 0))
            && identifiers(query).all(|(identifier, text)| text_of(identifier) == Some(text))
    }

    /// Sets `details.sellable`: the number of units that a new customer could buy now.
    pub(crate) fn with_offer(&self, mut details: ItemDetails) -> ItemDetails {
        details.sellable = Some(self.offer(&details.item));
        details
    }

    /// The number of units of `item` that a new customer could buy now. `None` means unlimited, for an untracked item.
    pub(crate) fn offer(&self, item: &Item) -> Option<u64> {
        let number = item.item_number;
        let is_blocked = |number| self.opens_at_ms(number).is_some() || self.awaited.contains(&number);
        let has_blocked_part = self.parts(number).iter().any(|part| is_blocked(part.item_number));
        if self.is_paused(number) || is_blocked(number) || has_blocked_part {
            return Some(0);
        }
        self.is_tracked(number).then(|| self.sellable(item))
    }

    pub(super) fn with_profile(&self, item: &Item) -> ItemDetails {
        self.details_of(item, PackedProfile::unpack)
    }

    pub(super) fn without_attributes(&self, item: &Item) -> ItemDetails {
        self.details_of(item, PackedProfile::unpack_without_attributes)
    }

    fn details_of(&self, item: &Item, unpack: fn(&PackedProfile) -> Profile) -> ItemDetails {
        let mut details = ItemDetails::new(item.clone());
        details.profile = self.profiles.get(item.item_number).map(unpack).map(Arc::new);
        details.parts = self.named_parts(item.item_number);
        details
    }
}

fn identifiers(query: &ItemQuery) -> impl Iterator<Item = (Identifier, &str)> {
    let texts = [(Identifier::Sku, &query.sku), (Identifier::Product, &query.product)];
    texts.into_iter().filter_map(|(identifier, text)| Some((identifier, text.as_deref()?)))
}

/// Whether `item` has the topic and the word prefixes. Gives the same result as the search index.
fn has_topic_and_words(item: &Item, topic: Option<&str>, prefixes: &BTreeSet<String>) -> bool {
    topic.is_none_or(|topic| *item.topic == *topic)
        && prefixes.iter().all(|prefix| words(&item.title).any(|word| word.starts_with(prefix.as_str())))
}
