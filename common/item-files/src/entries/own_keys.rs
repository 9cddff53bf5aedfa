//! Ensures that each row has a unique key.

use std::collections::HashMap;

use super::{
    Entry, Reader,
    texts::{bounded, variant_id},
};
use crate::{
    mapping::{Mapping, field::Field, formats::Rule},
    messages::{bad_rows::RowError, escaping::shown, faults::Code},
    reading::table::Line,
};

const ADVICE: &str = "give each row its own, or give a column that has one the meaning source_id";
const UNTITLED: &str =
    "the row has no title: if it is another size or colour of the row above, give that column the meaning option";

/// The number of the line that first used each key.
#[derive(Default)]
pub(super) struct Claims {
    numbers: HashMap<u64, u64>,
    texts: HashMap<(&'static str, String), u64>,
}

impl Claims {
    pub fn add(&mut self, entry: &Entry, mapping: &Mapping) -> Result<(), RowError> {
        let may_be_item = may_separate(mapping, entry) && entry.title.is_some();
        let cause = if may_be_item { Code::NoOwnKey } else { Code::BadRow };
        let missing = || {
            let is_untitled = mapping.is_title_key && mapping.format.is_generic() && !mapping.has_options();
            cause.with(if is_untitled {
                UNTITLED.to_owned()
            } else {
                format!("the row has no key (item number, id or SKU): {ADVICE}")
            })
        };
        let repeated = |kind: &str, value: &str, first: u64| {
            let title = if mapping.is_title_key { entry.title.as_deref() } else { None };
            let (kind, value) = title.map_or((kind, value), |title| ("title", title));
            let first = mapping.places.line(first);
            Err(cause.with(format!("duplicate {kind} {}, first on line {first}: {ADVICE}", shown(value))))
        };
        let text_key = match entry.item_number {
            Some(number) => match *self.numbers.entry(number).or_insert(entry.line) {
                first if first != entry.line => return repeated("item", &number.to_string(), first),
                _ => entry.source_id().map(|id| ("source_id", id.to_owned())),
            },
            None => Some(entry.key().ok_or_else(missing)?),
        };
        let Some(key) = text_key else { return Ok(()) };
        if let Some(first) = self.texts.get(&key) {
            return repeated(key.0, &key.1, *first);
        }
        self.texts.insert(key, entry.line);
        Ok(())
    }
}

/// Whether `--separate-rows` may turn this row into an item of its own. That needs a title column, and is not possible
/// where rows share a key on purpose, as the rows for one item's locations do.
fn may_separate(mapping: &Mapping, entry: &Entry) -> bool {
    mapping.has(Field::Title)
        && entry.item_number.is_none()
        && !(mapping.has_location_rows() || mapping.is_delivery || mapping.follows(Rule::Exact))
}

impl Reader<'_> {
    /// With `--separate-rows`, derives a source id from the title for a row without a key, and numbers the repetitions
    /// of a key. Stores keep these ids, so their form must never change. No other derived id contains `%#`.
    pub(super) fn separate(&mut self, line: &Line, entry: &mut Entry) {
        if !self.options.separates_rows || !may_separate(self.mapping, entry) {
            return;
        }
        let title = self.mapping.text(line, Field::Title);
        if entry.key().is_none() && !title.is_empty() {
            let id = variant_id(title, entry.profile.options.as_ref().unwrap_or(&Vec::new()));
            entry.profile.source_id = Some(Some(id));
            entry.has_derived_id = true;
            self.notes.add("rows without a key, identified by their titles", line.number);
        }
        let Some(key) = entry.key() else { return };
        let repetition = self.repetitions.entry(key.clone()).or_default();
        *repetition += 1;
        if *repetition > 1 {
            entry.profile.source_id = Some(Some(bounded(&format!("{}%#{repetition}", key.1))));
            entry.former_id = None;
            let what = "rows that only their order tells from an earlier one, so keep that order in later files";
            self.notes.warn(what, line.number);
        }
    }
}
