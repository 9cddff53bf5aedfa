//! The fuzzy search: finds the items that have each word of a query in some spelling.
//!
//! The index has each word once. Plurals, joined and divided words and typos are tried at the time of the search, so they take no
//! memory. The index knows no positions, so items that have all parts of a divided word are checked against their texts.

use catalog_model::{ItemNumber, words};

use super::{
    dictionary::Dictionary,
    matches::Matches,
    postings::Postings,
    spellings::{corrections, forms},
    terms::{Described, Script, pairs, pieces, transliterated},
};

/// How many words can be written as one, as in `motherofpearl`.
const MAX_PARTS: usize = 3;
/// Longer words are neither divided nor corrected, in characters.
const MAX_WORD: usize = 32;
/// In a shorter word, one typo could make it nearly any other.
const MIN_CORRECTED: usize = 4;

/// What a search needs to know of the items besides the index.
pub(crate) trait Lookup {
    fn described(&self, item_number: ItemNumber) -> Option<Described<'_>>;
    fn with_barcode(&self, barcode: &str) -> Vec<ItemNumber>;
}

pub(crate) struct Fuzzy<'a> {
    pub(super) dictionaries: [&'a Dictionary; 2],
    /// The sets of the topic to which it is limited. Its result depends on no item outside, as the cache of a front end requires.
    pub(super) topic: Option<Vec<&'a Postings>>,
    pub(super) items: &'a dyn Lookup,
}

impl<'a> Fuzzy<'a> {
    /// The items that match. They include all that a plain search finds. `None` if the query has no word.
    pub fn find(&self, query: &str) -> Option<Matches<'a>> {
        let words: Vec<_> = words(query).collect();
        let plain: Vec<_> = words.iter().map(|word| transliterated(word)).collect();
        let matches_of = |at: usize| {
            let runs = (2..=MAX_PARTS)
                .flat_map(|count| (at.saturating_sub(count - 1)..=at).map(move |from| from..from + count));
            let joined = runs.filter_map(|run| Some(self.word(&plain.get(run)?.concat())));
            let typed = (plain[at] != words[at]).then(|| self.beginning(&words[at]));
            let own = [self.word(&plain[at]), self.divided(&plain[at])];
            let mut found = self.in_topic(Matches::any(own.into_iter().chain(typed).chain(joined)));
            if found.is_empty() { self.in_topic(self.corrected(&plain[at])) } else { found }
        };
        // A barcode may have letters and hyphens, and is printed with spaces.
        let barcodes = [query.trim(), &plain.concat()].map(|text| self.in_topic(self.barcodes(&[text.to_owned()])));
        (!words.is_empty())
            .then(|| Matches::any([Matches::all((0..words.len()).map(matches_of))].into_iter().chain(barcodes)))
    }

    fn in_topic(&self, matches: Matches<'a>) -> Matches<'a> {
        match &self.topic {
            Some(sets) => Matches::all([matches, Matches::union(sets)]),
            None => matches,
        }
    }

    /// As the beginning of a word, or whole in another form.
    fn word(&self, word: &str) -> Matches<'a> {
        let forms = forms(word);
        Matches::any([self.beginning(word), self.whole(&forms[1..]), self.barcodes(&forms)])
    }

    fn beginning(&self, prefix: &str) -> Matches<'a> {
        Matches::union(&self.dictionaries.map(|dictionary| dictionary.with_prefix(prefix)).concat())
    }

    fn sets(&self, word: &str) -> impl Iterator<Item = &'a Postings> {
        self.dictionaries.into_iter().filter_map(move |dictionary| dictionary.words.get(word))
    }

    fn whole(&self, words: &[impl AsRef<str>]) -> Matches<'a> {
        Matches::union(&words.iter().flat_map(|word| self.sets(word.as_ref())).collect::<Vec<_>>())
    }

    fn barcodes(&self, texts: &[String]) -> Matches<'a> {
        Matches::listed(texts.iter().flat_map(|text| self.items.with_barcode(text)))
    }

    /// As several terms that follow each other: `tshirt` as `t` and `shirt`, `500ml` as `500` and `ml`.
    fn divided(&self, word: &str) -> Matches<'a> {
        let pieces: Vec<_> = pieces(word).collect();
        if let [(Script::Letters, _)] = pieces[..] {
            return Matches::any(forms(word).iter().map(|form| self.in_sequence(self.in_parts(form), form)));
        }
        let matches_of = |(at, &(script, piece)): (usize, &(Script, &str))| match script {
            Script::Unspaced => {
                // The last character is part of the pair before it, unless it is the only one.
                let count = piece.chars().count().max(2) - 1;
                Matches::all(pairs(piece).take(count).map(|pair| self.beginning(pair)))
            }
            _ if at + 1 == pieces.len() => Matches::any([self.beginning(piece), self.in_parts(piece)]),
            _ => Matches::any([self.whole(&[piece]), self.in_parts(piece)]),
        };
        match pieces[..] {
            [(Script::Digits, _)] => Matches::any([]),
            _ => self.in_sequence(Matches::all(pieces.iter().enumerate().map(matches_of)), word),
        }
    }

    /// The items that have all parts of some division of `word`, anywhere.
    fn in_parts(&self, word: &str) -> Matches<'a> {
        let divisions = if word.chars().count() <= MAX_WORD { self.divisions(word, MAX_PARTS) } else { Vec::new() };
        let proper = divisions.iter().filter(|parts| parts.len() > 1);
        Matches::any(proper.map(|parts| Matches::all(parts.iter().map(|part| self.whole(&[part])))))
    }

    /// All ways to write `word` as at most `most` words of the index.
    fn divisions<'w>(&self, word: &'w str, most: usize) -> Vec<Vec<&'w str>> {
        let is_known = |part: &str| self.sets(part).next().is_some();
        let mut all = Vec::from_iter(is_known(word).then(|| vec![word]));
        let cuts = word.char_indices().skip(1).map(|(at, _)| word.split_at(at));
        for (head, tail) in cuts.filter(|(head, _)| most > 1 && is_known(head)) {
            all.extend(self.divisions(tail, most - 1).into_iter().map(|rest| [vec![head], rest].concat()));
        }
        all
    }

    fn in_sequence(&self, candidates: Matches<'a>, joined: &str) -> Matches<'a> {
        let (items, joined) = (self.items, joined.to_owned());
        candidates.filter(move |number| items.described(number).is_some_and(|item| item.contains(&joined)))
    }

    /// With one typo. Numbers are never corrected: another size or model is not what was meant.
    fn corrected(&self, word: &str) -> Matches<'a> {
        let is_correctable = pieces(word).all(|(script, _)| script == Script::Letters)
            && (MIN_CORRECTED..=MAX_WORD).contains(&word.chars().count());
        if !is_correctable {
            return Matches::any([]);
        }
        let continuations =
            |head: &str| self.dictionaries.iter().flat_map(|dictionary| dictionary.continuations(head)).collect();
        self.whole(&corrections(word, continuations).iter().flat_map(|word| forms(word)).collect::<Vec<_>>())
    }
}
