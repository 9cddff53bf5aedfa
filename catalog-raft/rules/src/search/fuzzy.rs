//! The fuzzy search: which words of a query an item must contain, when typos are corrected, and how matches are ranked.

use catalog_model::{
    ItemNumber, MAX_QUERY_WORDS,
    v2::{ItemQuery, SaleFilter},
};

use super::{
    Index,
    dictionary::Dictionary,
    finder::{Extent, Finder},
    matches::Matches,
    phrase::{Word, parse},
    postings::Postings,
    ranking::{Criterion, Ranking},
    terms::{Described, Field, LENGTHS},
};

/// The ranking penalty for a filler word (such as "the") that the title lacks. It exceeds any penalty for the title's
/// length.
const FILLER: u32 = LENGTHS.len() as u32 + 1;
/// The ranking penalty for a title that is not the query, word for word. It exceeds any penalty for the title's length.
const INEXACT: u32 = FILLER;
/// The unit of the ranking penalties for how well a word matches. It is at least the sum of all filler word penalties.
const STEP: u32 = FILLER * MAX_QUERY_WORDS as u32;
/// The ranking penalty for a word that matches only after a typo correction. It exceeds the match penalties of all
/// other words together.
const CORRECTED: u32 = 4 * STEP * MAX_QUERY_WORDS as u32;

/// The items that decide what a query means: whether a word is a typo, and whether a code has an exact match. Other
/// items must not change the result. The front ends' caches rely on that for the topic, and a reader who may not see
/// hidden items could otherwise probe their attributes and barcodes.
#[derive(Clone, Copy)]
pub(crate) struct Among<'a> {
    pub topic: Option<&'a str>,
    pub on_sale: SaleFilter,
}

impl<'a> Among<'a> {
    pub fn of(query: &'a ItemQuery) -> Self {
        Self { topic: query.topic.as_deref(), on_sale: query.on_sale }
    }
}

/// The item lookups that a search needs in addition to the index.
pub(crate) trait Lookup {
    fn described(&self, item_number: ItemNumber) -> Option<Described<'_>>;
    fn is_among(&self, item_number: ItemNumber, among: Among<'_>) -> bool;
    /// The items that a scanned or typed code means: see [`catalog_model::barcodes::find`].
    fn with_code(&self, code: &str, among: Among<'_>) -> Vec<ItemNumber>;
}

pub(crate) struct Fuzzy<'a> {
    pub(super) index: &'a Index,
    pub(super) among: Among<'a>,
    /// The item sets of the topic that the search is limited to.
    pub(super) topic: Option<Vec<&'a Postings>>,
    pub(super) items: &'a dyn Lookup,
}

impl<'a> Fuzzy<'a> {
    /// The items that match `query`, including all that a plain search finds. `None` if the query has no word.
    pub fn find(&self, query: &str) -> Option<Matches<'a>> {
        self.matches(query, &self.words(query))
    }

    /// The items that match `query`, ready to be read best first. `None` if the query has no word.
    pub fn rank(&self, query: &str) -> Option<Ranking<'a>> {
        let words = self.words(query);
        let matches = self.matches(query, &words)?;
        let lengths = &self.index.terms[Field::Length as usize].words;
        let lengths =
            (0..).zip(LENGTHS).filter_map(|(at, term)| Some((at, Matches::union(&[lengths.get(term.as_bytes())?]))));
        let barcode = Criterion::new([(0, self.barcodes(query, &words))], 2 * CORRECTED * MAX_QUERY_WORDS as u32);
        let exact = Criterion::new([(0, self.with_title(&words))], INEXACT);
        let others = [barcode, exact, Criterion::new(lengths, FILLER - 1)];
        let criteria = words.iter().map(|word| self.criterion(word, &words)).chain(others).collect();
        Some(Ranking { matches, criteria })
    }

    /// The items whose title consists of exactly these words, in this order.
    fn with_title(&self, words: &[Word]) -> Matches<'a> {
        let items = self.items;
        let typed: Vec<_> = words.iter().map(|word| word.typed.clone()).collect();
        let set =
            |dictionary: &'a Dictionary, word: &str| Matches::union(dictionary.words.get(word.as_bytes()).as_slice());
        // The length leaves few titles to be read.
        let length = LENGTHS.get(typed.len() - 1).map(|term| set(&self.index.terms[Field::Length as usize], term));
        let candidates = Matches::all(typed.iter().map(|word| set(&self.index.titles, word)).chain(length));
        candidates.filter(move |number| {
            let title = items.described(number).map_or("", |described| &described.item.title);
            catalog_model::words(title).eq(typed.iter().map(String::as_str))
        })
    }

    /// Parses `query`, and adds typo corrections to words that match nothing. Matches in SKUs and tags do not count for
    /// this, because those are full of abbreviations and typos that no buyer sees.
    fn words(&self, query: &str) -> Vec<Word> {
        let mut words = parse(query);
        for word in words.iter_mut().filter(|word| word.is_correctable()) {
            if self.is_missing(word, Field::Detail) {
                word.corrections = self.up_to(Field::Label).corrections(&word.plain);
            }
        }
        words
    }

    fn matches(&self, query: &str, words: &[Word]) -> Option<Matches<'a>> {
        let needed = words.iter().filter(|word| !word.is_filler).map(|word| {
            // Match corrections in SKUs only if the typed word is in no SKU. Someone who types an existing SKU does not
            // want similar SKUs.
            let is_unknown = !word.corrections.is_empty() && self.is_missing(word, Field::Label);
            let corrected = self.up_to(if is_unknown { Field::Label } else { Field::Detail }).whole(&word.corrections);
            Matches::any([self.up_to(Field::Label).find(word, Extent::Beginning), corrected])
        });
        (!words.is_empty()).then(|| self.in_topic(Matches::any([Matches::all(needed), self.barcodes(query, words)])))
    }

    fn criterion(&self, word: &Word, all: &[Word]) -> Criterion<'a> {
        let title = self.up_to(Field::Title);
        let anywhere = self.up_to(Field::Label);
        let mut tiers = vec![(0, title.find(word, Extent::Whole))];
        if word.is_filler {
            return Criterion::new(tiers, FILLER);
        }
        tiers.push((STEP, title.find(word, Extent::Beginning)));
        if word.corrections.is_empty() {
            tiers.push((2 * STEP, anywhere.find(word, Extent::Whole)));
            return Criterion::new(tiers, 3 * STEP);
        }
        tiers.extend([
            (2 * STEP, self.without_sku_typos(anywhere.find(word, Extent::Whole), word, all)),
            (3 * STEP, self.without_sku_typos(anywhere.find(word, Extent::Beginning), word, all)),
            (CORRECTED, title.whole(&word.corrections)),
            (CORRECTED + STEP, anywhere.find(word, Extent::Beginning)),
        ]);
        Criterion::new(tiers, CORRECTED + 2 * STEP)
    }

    /// Removes from `matches` the items whose SKU contains the possibly misspelt `word`, since the SKU may have the
    /// same typo (`earings` and `EARING-HORSE`). An item is kept if the query is its whole SKU, or several consecutive
    /// parts of it.
    fn without_sku_typos(&self, matches: Matches<'a>, word: &Word, all: &[Word]) -> Matches<'a> {
        let items = self.items;
        let forms = word.forms.concat();
        let has_parts = all.len() > 1;
        let query: String = all.iter().map(|word| &*word.plain).collect();
        matches.filter(move |number| {
            let sku = items.described(number).map(Described::joined_sku).unwrap_or_default();
            sku == query || (has_parts && sku.contains(&query)) || !forms.iter().any(|form| sku.contains(form))
        })
    }

    /// The items that the query means as a code: as typed, or else with its words joined, as words are elsewhere.
    fn barcodes(&self, query: &str, words: &[Word]) -> Matches<'a> {
        let finder = self.up_to(Field::Label);
        let as_typed = finder.with_code(query.trim());
        if as_typed.has_candidates() {
            return as_typed;
        }
        finder.with_code(&String::from_iter(words.iter().map(|word| &*word.plain)))
    }

    fn is_missing(&self, word: &Word, last: Field) -> bool {
        let mut found = self.in_topic(self.up_to(last).find(word, Extent::Beginning)).above(0);
        !found.any(|number| self.items.is_among(number, self.among))
    }

    fn up_to(&self, last: Field) -> Finder<'a> {
        Finder { index: self.index, last, items: self.items, among: self.among }
    }

    fn in_topic(&self, matches: Matches<'a>) -> Matches<'a> {
        match &self.topic {
            Some(sets) => Matches::all([matches, Matches::union(sets)]),
            None => matches,
        }
    }
}
