//! The texts of an item that a fuzzy search covers, and the index terms derived from them.

use std::{borrow::Cow, collections::BTreeSet};

use catalog_model::{Item, words};

use crate::items::{packed_profile::PackedProfile, profiles::Profiles};

/// The longest value, in bytes, of an attribute that is searched. Names and codes fit. Descriptions do not: they would
/// fill the memory, and match nearly any search.
const MAX_SEARCHED: usize = 100;
/// The attributes that are searched whatever their value, each with the field that it is indexed under.
const ATTRIBUTES: [(&str, Field); 3] = [("vendor", Field::Detail), ("brand", Field::Detail), ("tags", Field::Label)];

/// The index terms of [`Field::Length`], one for each title length in words. Longer titles get no term.
pub(super) const LENGTHS: [&str; 12] = ["1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12"];

/// The part of an item that an index term comes from. Each field has its own dictionary.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    Title,
    /// The topic, the options, and the attributes other than tags.
    Detail,
    /// The SKU and the tags.
    Label,
    /// The number of words in the title. This field is never searched, but lets a search rank items without reading
    /// them.
    Length,
}

pub(super) type ByField<T> = [T; Field::Length as usize + 1];

/// An item with its profile.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Described<'a> {
    pub item: &'a Item,
    pub profile: Option<&'a PackedProfile>,
}

impl<'a> Described<'a> {
    pub fn of(item: &'a Item, profiles: &'a Profiles) -> Self {
        Self { item, profile: profiles.get(item.item_number) }
    }

    /// The item's searchable texts with their fields, the title first. Barcodes are excluded, because they have their
    /// own index.
    pub(super) fn texts(self) -> impl Iterator<Item = (Field, &'a str)> {
        let of_profile = self.profile.into_iter().flat_map(|profile| {
            let attributes =
                profile.attributes.iter().filter_map(|(name, value)| Some((field_of(name, value)?, value)));
            let options = profile.options.iter().map(|(_, value)| (Field::Detail, value));
            profile.sku.iter().map(|sku| (Field::Label, &**sku)).chain(attributes).chain(options)
        });
        let of_item = [(Field::Title, &*self.item.title), (Field::Detail, &*self.item.topic)];
        of_item.into_iter().chain(of_profile)
    }

    /// Calls `take` with each of the item's fuzzy search terms: the [`pieces`] of all words or, for scripts without
    /// spaces, their [`pairs`]. Omits the title's plain words, which are indexed anyway. A term may be repeated.
    pub(super) fn each_term(self, mut take: impl FnMut(Field, &str)) {
        let mut length = 0;
        for (field, text) in self.texts() {
            for word in words(text) {
                length += usize::from(field == Field::Title);
                for (script, piece) in pieces(&transliterated(&word)) {
                    match script {
                        Script::Unspaced => pairs(piece).for_each(|pair| take(field, pair)),
                        _ if field == Field::Title && piece == word => {}
                        _ => take(field, piece),
                    }
                }
            }
            if text.match_indices(['"', '”', '″']).any(|(at, _)| text[..at].ends_with(|c: char| c.is_ascii_digit()))
            {
                take(field, "inch");
            }
        }
        if let Some(term) = LENGTHS.get(length.saturating_sub(1)) {
            take(Field::Length, term);
        }
    }

    pub(super) fn terms(self) -> ByField<BTreeSet<String>> {
        let mut terms = ByField::<BTreeSet<_>>::default();
        self.each_term(|field, term| _ = terms[field as usize].insert(term.to_owned()));
        terms
    }

    /// The words of the item's SKU, joined without separators.
    pub(super) fn joined_sku(self) -> String {
        let sku = self.profile.and_then(|profile| profile.sku.as_deref()).unwrap_or_default();
        words(sku).map(|word| transliterated(&word).into_owned()).collect()
    }

    /// Whether any of the item's texts in the fields up to `last` contains `joined`, ignoring the separators between
    /// words.
    pub(super) fn contains(self, joined: &str, last: Field) -> bool {
        let mut all = String::new();
        self.texts().filter(|(field, _)| *field <= last).any(|(_, text)| {
            all.clear();
            words(text).for_each(|word| all.push_str(&transliterated(&word)));
            all.contains(joined)
        })
    }
}

/// The field that an attribute is indexed under, or `None` if the attribute is not searched.
fn field_of(name: &str, value: &str) -> Option<Field> {
    let is_url = || value.contains("://") || ["/", "www.", "data:"].iter().any(|start| value.starts_with(start));
    let known = ATTRIBUTES.iter().find(|(known, _)| name.eq_ignore_ascii_case(known));
    known.map(|(_, field)| *field).or_else(|| (value.len() <= MAX_SEARCHED && !is_url()).then_some(Field::Detail))
}

/// Converts Latin letters such as ł, ø and æ to ASCII. Other alphabets are left unchanged, because their readers type
/// them as they are.
pub(super) fn transliterated(word: &str) -> Cow<'_, str> {
    let is_latin = |c: char| matches!(c, '\u{c0}'..='\u{2af}' | '\u{1e00}'..='\u{1eff}');
    if word.is_ascii() || !word.contains(is_latin) {
        return word.into();
    }
    let mut plain = String::with_capacity(word.len());
    for c in word.chars() {
        match deunicode::deunicode_char(c).filter(|ascii| is_latin(c) && ascii.bytes().all(|b| b.is_ascii_alphabetic()))
        {
            Some(ascii) if !ascii.is_empty() => plain.push_str(&ascii.to_ascii_lowercase()),
            _ => plain.push(c),
        }
    }
    plain.into()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Script {
    Digits,
    Letters,
    /// A script that is written without spaces between words, such as Chinese or Thai.
    Unspaced,
}

fn script_of(c: char) -> Script {
    match c {
        '0'..='9' => Script::Digits,
        // Thai and Lao, Myanmar, Hangul jamo, Khmer; kana and Han; Hangul syllables; rare Han.
        '\u{e00}'..='\u{eff}'
        | '\u{1000}'..='\u{109f}'
        | '\u{1100}'..='\u{11ff}'
        | '\u{1780}'..='\u{17ff}'
        | '\u{3000}'..='\u{9fff}'
        | '\u{ac00}'..='\u{d7ff}'
        | '\u{f900}'..='\u{faff}'
        | '\u{20000}'..='\u{3ffff}' => Script::Unspaced,
        _ => Script::Letters,
    }
}

/// Splits a word wherever it changes between digits, letters and unspaced scripts: `iphone15` becomes `iphone` and
/// `15`.
pub(super) fn pieces(mut word: &str) -> impl Iterator<Item = (Script, &str)> {
    std::iter::from_fn(move || {
        let script = script_of(word.chars().next()?);
        let piece = word;
        let end = word.find(|c| script_of(c) != script).unwrap_or(word.len());
        word = &word[end..];
        Some((script, &piece[..end]))
    })
}

/// The overlapping two-character substrings of `text`, and its last character alone, so that every character starts a
/// term.
pub(super) fn pairs(text: &str) -> impl Iterator<Item = &str> {
    text.char_indices().map(|(at, _)| {
        let rest = &text[at..];
        &rest[..rest.char_indices().nth(2).map_or(rest.len(), |(end, _)| end)]
    })
}
