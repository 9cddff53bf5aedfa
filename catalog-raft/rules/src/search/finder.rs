//! Finds the items that contain one word of a query, in any accepted spelling.
//!
//! The index has each word once. Plurals, joined and split words, and typos are tried at search time, so they take no
//! memory. The index stores no word positions, so items that have all parts of a split word are verified against their
//! texts.

use super::{
    Among, Index, Lookup,
    dictionary::Dictionary,
    matches::Matches,
    phrase::{MAX_PARTS, MAX_WORD, Word},
    postings::Postings,
    spellings::{corrections, forms},
    terms::{Field, Script, pairs, pieces},
};

/// Whether a search word must match a whole word of an item, or only its beginning.
#[derive(Clone, Copy)]
pub(super) enum Extent {
    Whole,
    Beginning,
}

pub(super) struct Finder<'a> {
    pub index: &'a Index,
    /// The last field to search. All fields up to and including this one are searched.
    pub last: Field,
    pub items: &'a dyn Lookup,
    pub among: Among<'a>,
}

impl<'a> Finder<'a> {
    pub fn find(&self, word: &Word, extent: Extent) -> Matches<'a> {
        let forms = word.forms.iter();
        let forms =
            forms.flat_map(|forms| [self.term(&forms[0], extent), self.whole(&forms[1..]), self.with_code(&forms[0])]);
        let typed = (word.typed != word.plain).then(|| self.term(&word.typed, extent));
        let measures = word.measures.iter().map(|parts| self.in_sequence(self.with_all(parts), &parts.concat()));
        Matches::any(forms.chain(typed).chain([self.divided(&word.plain, extent)]).chain(measures))
    }

    fn dictionaries(&self) -> impl Iterator<Item = &'a Dictionary> {
        [&self.index.titles].into_iter().chain(&self.index.terms[..=self.last as usize])
    }

    fn term(&self, term: &str, extent: Extent) -> Matches<'a> {
        match extent {
            Extent::Whole => self.whole(&[term]),
            Extent::Beginning => {
                Matches::any(self.dictionaries().map(|dictionary| Matches::union(&dictionary.with_prefix(term))))
            }
        }
    }

    fn sets(&self, word: &str) -> impl Iterator<Item = &'a Postings> {
        self.dictionaries().filter_map(move |dictionary| dictionary.words.get(word.as_bytes()))
    }

    pub fn whole(&self, words: &[impl AsRef<str>]) -> Matches<'a> {
        Matches::union(&words.iter().flat_map(|word| self.sets(word.as_ref())).collect::<Vec<_>>())
    }

    fn with_all(&self, words: &[impl AsRef<str>]) -> Matches<'a> {
        Matches::all(words.iter().map(|word| self.whole(&[word])))
    }

    pub fn with_code(&self, code: &str) -> Matches<'a> {
        let numbers = (self.last == Field::Label).then(|| self.items.with_code(code, self.among));
        Matches::listed(numbers.into_iter().flatten())
    }

    /// Matches `word` as several consecutive terms: `tshirt` as `t` and `shirt`, or `500ml` as `500` and `ml`.
    fn divided(&self, word: &str, extent: Extent) -> Matches<'a> {
        let pieces: Vec<_> = pieces(word).collect();
        if let [(Script::Letters, _)] = pieces[..] {
            return Matches::any(forms(word).iter().map(|form| self.in_sequence(self.in_parts(form), form)));
        }
        let matches_of = |(at, &(script, piece)): (usize, &(Script, &str))| match script {
            Script::Unspaced => {
                // Skip the last character on its own, since the preceding pair covers it, unless it is the only
                // character.
                let count = piece.chars().count().max(2) - 1;
                Matches::all(pairs(piece).take(count).map(|pair| self.term(pair, Extent::Beginning)))
            }
            _ if at + 1 == pieces.len() => Matches::any([self.term(piece, extent), self.in_parts(piece)]),
            _ => Matches::any([self.whole(&[piece]), self.in_parts(piece)]),
        };
        match pieces[..] {
            [(Script::Digits, _)] => Matches::any([]),
            _ => self.in_sequence(Matches::all(pieces.iter().enumerate().map(matches_of)), word),
        }
    }

    /// The items that contain all parts of some split of `word`, in any position.
    fn in_parts(&self, word: &str) -> Matches<'a> {
        let divisions = if word.chars().count() <= MAX_WORD { self.divisions(word, MAX_PARTS) } else { Vec::new() };
        let proper = divisions.iter().filter(|parts| parts.len() > 1);
        Matches::any(proper.map(|parts| self.with_all(parts)))
    }

    /// All ways to split `word` into at most `most` words that are in the index.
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
        let Self { items, last, .. } = *self;
        let joined = joined.to_owned();
        candidates.filter(move |number| items.described(number).is_some_and(|item| item.contains(&joined, last)))
    }

    /// The candidate corrections of `word`: all spellings one typo away, each with its singular and plural.
    pub fn corrections(&self, word: &str) -> Vec<String> {
        let continuations =
            |head: &str| self.dictionaries().flat_map(|dictionary| dictionary.continuations(head)).collect();
        corrections(word, continuations).iter().flat_map(|word| forms(word)).collect()
    }
}
