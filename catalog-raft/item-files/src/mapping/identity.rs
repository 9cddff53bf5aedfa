//! Offers the columns that may hold titles or SKUs, for a table in which no such column was recognised.

use std::collections::HashSet;

use super::{
    Mapping,
    doubts::MAX_OFFERED,
    looks::{self, values},
    support,
};
use crate::{Faults, Remedy, field::Field, flags::flag, formats::Concern, table::Line};

impl Mapping {
    /// Builds the question for a file in which no column identifies the items. `why` is the message if SKUs and titles
    /// are not asked about separately.
    pub(super) fn ask_for_key(&self, header: u64, why: String, lines: &[Line]) -> Faults {
        let codes = self.candidates(Field::Sku).into_iter().filter(|column| self.has_codes(*column, lines));
        let codes: Vec<_> = codes.take(MAX_OFFERED).collect();
        let mut skus = self.choices("sku", &codes, "has the SKUs", support::is_name_of_skus, lines);
        let none = || Remedy::new("--column", "sku=", "if none of these: the items have no SKUs");
        skus.extend((!skus.is_empty()).then(none));
        let titles = self.title_choices(lines);
        if skus.is_empty() || titles.is_empty() {
            return Faults::question(header, why, [skus, titles].concat());
        }
        let further = vec![Faults::question(header, "no column is known to have the titles".to_owned(), titles)];
        Faults { further, ..Faults::question(header, "no column identifies the items".to_owned(), skus) }
    }

    pub fn title_choices(&self, lines: &[Line]) -> Vec<Remedy> {
        let is_name = |text: &&str| {
            text.contains(char::is_alphabetic)
                && !looks::is_price(text)
                && flag(text).is_none()
                && !text.contains("://")
        };
        let has_names = |column: &usize| {
            values(lines, *column).into_iter().filter(is_name).count() * 2 > lines.len()
                && !self.has_codes(*column, lines)
        };
        let mut columns: Vec<_> = self.candidates(Field::Title).into_iter().filter(has_names).collect();
        // Rank columns with many repeated values last, because they are likely to be categories or brands.
        columns.sort_by_cached_key(|column| distinct(lines, *column) * 2 <= lines.len());
        columns.truncate(MAX_OFFERED);
        let mut titles = self.choices("title", &columns, "has the titles", support::is_name_of_titles, lines);
        let none = || Remedy::new("--column", "title=", "if none of these: the file only updates stock or prices");
        titles.extend((!titles.is_empty()).then(none));
        titles
    }

    /// Offers each of `columns` for `field`. The values of all of them fit, so a column is suggested only if its
    /// heading is the only one that passes `is_name`.
    fn choices(
        &self,
        field: &str,
        columns: &[usize],
        condition: &str,
        is_name: fn(&str) -> bool,
        lines: &[Line],
    ) -> Vec<Remedy> {
        let named: Vec<_> = columns.iter().filter(|column| is_name(&self.names[**column])).collect();
        let offer = |column: &usize| self.remedy(field, *column, condition, lines).suggested(named == [column]);
        let mut remedies: Vec<_> = columns.iter().map(offer).collect();
        remedies.sort_by_key(|remedy| !remedy.is_suggested);
        remedies
    }

    fn candidates(&self, field: Field) -> Vec<usize> {
        // If the first row has a number, it may be an item and not a header. Offer no columns then, because that item
        // would be lost.
        let has_header = !self.names.iter().any(|name| looks::is_count(name));
        let is_open = has_header && self.format.is_generic() && !self.has(field) && !self.is_chosen(field);
        let descriptions = self.attributes.get("description").into_iter().flatten().copied();
        if is_open { self.unused().chain(descriptions).collect() } else { Vec::new() }
    }

    fn has_codes(&self, column: usize, lines: &[Line]) -> bool {
        let is_code = |text: &&str| {
            text.contains(|c: char| c.is_ascii_digit())
                && !text.contains([' ', ',', ':', '%'])
                && (column == 0 || !looks::is_price(text))
        };
        ![Concern::Price, Concern::Stock].into_iter().any(|concern| looks::is_named(&self.names[column], concern))
            && values(lines, column).iter().all(is_code)
            && distinct(lines, column) * 2 > lines.len()
    }
}

fn distinct(lines: &[Line], column: usize) -> usize {
    values(lines, column).into_iter().collect::<HashSet<_>>().len()
}
