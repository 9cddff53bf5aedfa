//! Lists of items by the filters of an [`ItemQuery`].

use std::collections::BTreeSet;

use catalog_model::{
    Item, ItemNumber,
    v2::{ItemDetails, ItemQuery, SaleFilter},
    words,
};

use super::{profiles::Identifier, view::View};
use crate::search::set_of;

impl View {
    /// An item with its profile, whether it is on sale or not.
    pub fn details(&self, item_number: ItemNumber) -> Option<ItemDetails> {
        self.item(item_number).map(|item| self.with_profile(item))
    }

    /// As [`View::items`], with all filters of `query`. `limit` counts in place of the query's.
    pub fn query(&self, query: &ItemQuery, limit: usize) -> Option<(Vec<ItemDetails>, bool)> {
        let after = query.after.unwrap_or(0);
        let prefixes = set_of(query.words.as_deref().unwrap_or_default());
        let texts = [
            (Identifier::Sku, &query.sku),
            (Identifier::Barcode, &query.barcode),
            (Identifier::Product, &query.product),
        ];
        let texts: Vec<_> =
            texts.into_iter().filter_map(|(identifier, text)| Some((identifier, text.as_deref()?))).collect();
        let few: Option<Box<dyn Iterator<Item = ItemNumber>>> = match (&query.numbers, texts.first()) {
            (Some(numbers), _) => Some(Box::new(
                numbers.iter().copied().filter(|number| *number > after).collect::<BTreeSet<_>>().into_iter(),
            )),
            (None, Some(&(identifier, text))) => Some(Box::new(self.profiles.all_with(identifier, text.into(), after))),
            (None, None) => None,
        };
        let candidates = match few {
            Some(numbers) => Box::new(
                numbers
                    .filter_map(|number| self.item(number))
                    .filter(|item| has_topic_and_words(item, query.topic.as_deref(), &prefixes)),
            ),
            None => self.search(query.topic.as_deref(), &prefixes, after)?,
        };
        let is_low = |item: &&Item| {
            query.max_quantity.is_none_or(|most| item.quantity <= most && self.is_tracked(item.item_number))
        };
        let mut found = candidates.filter(is_low).filter(|item| {
            let profile = self.profiles.get(item.item_number);
            let hidden =
                if profile.is_some_and(|profile| profile.off_sale) { SaleFilter::OnSale } else { SaleFilter::OffSale };
            let text_of = |identifier: Identifier| Some(&**identifier.of(profile?)?);
            query.on_sale != hidden && texts.iter().all(|&(identifier, text)| text_of(identifier) == Some(text))
        });
        let details =
            |item: &Item| if query.without_profiles { ItemDetails::new(item.clone()) } else { self.with_profile(item) };
        let page = found.by_ref().take(limit).map(details).collect();
        Some((page, found.next().is_some()))
    }

    fn with_profile(&self, item: &Item) -> ItemDetails {
        let mut details = ItemDetails::new(item.clone());
        details.profile = self.profiles.get(item.item_number).cloned();
        details
    }
}

/// What the search index would say of one item.
fn has_topic_and_words(item: &Item, topic: Option<&str>, prefixes: &BTreeSet<String>) -> bool {
    topic.is_none_or(|topic| *item.topic == *topic)
        && prefixes.iter().all(|prefix| words(&item.title).any(|word| word.starts_with(prefix.as_str())))
}
