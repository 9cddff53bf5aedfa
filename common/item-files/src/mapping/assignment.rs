//! Gives the columns their first meanings: by the format's names, and then by the user's choices.

use catalog_model::v2::{self, MAX_NAMED_TEXTS};

use super::{Mapping, OptionName};
use crate::{
    Code, Faults, Options, Remedy, Unreadable,
    mapping::{
        field::{Field, plain_columns},
        formats::Rule,
    },
    messages::escaping::shown,
    reading::table::Line,
};

impl Mapping {
    pub(super) fn assign(
        &mut self,
        header: u64,
        lines: &mut Vec<Line>,
        options: &Options,
        store: &[v2::Location],
    ) -> Result<(), Faults> {
        let refuse = |why| Faults::from(Unreadable { line: header, why });
        self.ignore(&options.columns).map_err(refuse)?;
        self.declare(header)?;
        if self.format.is_generic() {
            if options.translates {
                self.translate();
            }
            self.disambiguate(lines, options).map_err(refuse)?;
        }
        if options.location.is_none() && options.locations.is_none() && !(store.len() > 1 && self.has_stock()) {
            self.settle_location(lines);
        }
        options.columns.iter().try_for_each(|choice| self.choose(choice, lines)).map_err(refuse)?;
        self.join_barcodes_of_sheets(lines);
        if options.drops_identical_rows {
            let identical = self.identical_rows(lines);
            for line in lines.extract_if(.., |line| identical.contains(&line.number)) {
                self.remarks.add("rows that repeat an earlier row exactly, left out", line.number);
            }
        }
        if self.format.is_generic() {
            // Without options, titles that differ invisibly may be the keys of two items of an earlier import.
            if self.may_have_variants() {
                self.unify_titles(lines);
            }
            self.find_variants(lines);
        }
        // Nothing is asked about the columns that the file's purpose leaves unread.
        if !options.reads_prices() {
            self.chosen.extend([Field::Price, Field::SalePrice, Field::OnSale, Field::Tracked]);
        }
        if !options.reads_stock() {
            self.chosen.push(Field::Quantity);
        }
        Ok(())
    }

    fn declare(&mut self, header: u64) -> Result<(), Faults> {
        let has_own_names = self.format.is_generic() || self.follows(Rule::Exact);
        let plain = has_own_names.then_some(plain_columns(self.follows(Rule::Exact)));
        let declared = self.format.fields.iter().copied().chain(plain.into_iter().flatten());
        for (field, names) in declared.filter(|(field, _)| !self.chosen.contains(field)) {
            let columns = self.find(names);
            let Some((&first, others)) = columns.split_first() else { continue };
            if let Some(second) = others.first().filter(|second| self.normalized[**second] == self.normalized[first]) {
                let why = format!("the column {} is there twice: remove one", shown(&self.names[first]));
                let remedies = [first + 1, second + 1].into_iter().filter_map(|position| {
                    let choice = format!("{}={position}", field.name()?);
                    Some(Remedy::new("column", choice, format!("to read column {position}")))
                });
                return Err(Faults::question(Code::Column, header, why, remedies.collect()));
            }
            self.fields.insert(field, first);
            // A generic table gets no fallback for its title or price. Two price columns there are ambiguous, so the
            // import asks.
            if matches!(field, Field::Topic | Field::Barcode)
                || matches!(field, Field::Title | Field::Price) && !self.format.is_generic()
            {
                self.fallbacks.insert(field, others.to_vec());
            }
        }
        for (attribute, names) in self.format.attributes {
            let columns = self.find(names);
            self.attributes.extend((!columns.is_empty()).then(|| ((*attribute).to_owned(), columns)));
        }
        for (option, names) in self.format.named_options {
            self.options
                .extend(self.find(names).first().map(|value| (OptionName::Fixed((*option).to_owned()), *value)));
        }
        let Some(patterns) = self.format.numbered_options else { return Ok(()) };
        for number in 1..=MAX_NAMED_TEXTS.min(self.names.len()) {
            let word = ["one", "two", "three"].get(number - 1).map_or_else(|| number.to_string(), ToString::to_string);
            let [name, value] = patterns.map(|name| {
                let spellings = [name.replace('#', &number.to_string()), name.replace('#', &word)];
                self.find(&spellings.join("|")).first().copied()
            });
            let name = name.map_or(OptionName::Fixed(String::new()), OptionName::Column);
            self.options.extend(value.map(|value| (name, value)));
        }
        Ok(())
    }
}
