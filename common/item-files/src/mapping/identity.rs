//! Decides what identifies the items, and checks by their values whether the columns that were taken for the title, the
//! SKU and the barcode can tell the items apart.

use std::collections::{HashMap, HashSet};

use super::{Mapping, doubts::MAX_OFFERED, languages, looks::values};
use crate::{
    Code, Faults, Options, Remedy,
    mapping::{
        field::Field::*,
        formats::{Rule, Variants},
    },
    messages::outline::key_of,
    reading::table::{Kind, Line},
};

impl Mapping {
    /// Ensures that a column identifies the items. If the file has no proper key, barcodes or titles are used.
    pub(super) fn find_key(&mut self, lines: &[Line]) -> Result<(), &'static str> {
        let has_handle = self.has(Product) && self.variants != Variants::NamedParent;
        let has_values = |field| self.has(field) && (lines.is_empty() || self.is_filled(field, lines));
        let keys: &[_] = if self.follows(Rule::TitleIsKey) { &[SourceId] } else { &[ItemNumber, SourceId, Sku] };
        if has_handle || self.follows(Rule::Exact) || keys.iter().any(|field| has_values(*field)) {
            return Ok(());
        }
        if self.is_delivery && self.is_filled(Barcode, lines) && self.is_chosen(Sku) {
            return Ok(());
        }
        let has_gaps = self.false_barcodes.values().any(|count| *count > 1);
        let is_complete =
            |column: &&usize| !self.has(Title) || !has_gaps && lines.iter().all(|line| !line.text(**column).is_empty());
        match self.fields.get(&Barcode).filter(is_complete) {
            Some(&barcode) => _ = self.fields.insert(Sku, barcode),
            None if self.has(Title) => self.is_title_key = true,
            None if self.has_any(keys) => {}
            None => {
                return Err("no column identifies the items: give one the meaning title or sku");
            }
        }
        Ok(())
    }

    /// The numbers of the lines that name an item and repeat an earlier line exactly.
    pub fn identical_rows(&self, lines: &[Line]) -> HashSet<u64> {
        let used = self.used();
        let mut seen = HashSet::new();
        let has_name = |line: &&Line| {
            [Title, Sku, Barcode, SourceId, ItemNumber].into_iter().any(|field| self.cell(line, field).is_some())
        };
        let mut identical = HashSet::new();
        for line in lines.iter().filter(has_name) {
            let cells = line.filled().filter(|cell| cell.kind != Kind::Added || used.contains(&cell.column));
            if !seen.insert(cells.map(|cell| (cell.column, cell.text())).collect::<Vec<_>>()) {
                identical.insert(line.number);
            }
        }
        identical
    }

    /// Finds the remarks in the barcode columns, such as `n/a`: texts without a digit that different items share, or
    /// that are no single word and do not stand among their like. Barcodes such as Code 128 can be all letters.
    pub(super) fn find_false_barcodes(&mut self, lines: &[Line]) {
        // These files only look barcodes up, so any text may find its item.
        if self.is_delivery || !self.has(Title) {
            return;
        }
        let mut items = HashMap::<_, HashSet<Vec<_>>>::new();
        let mut has_digits = false;
        for line in lines {
            for text in self.columns(Barcode).map(|column| line.text(column)).filter(|text| !text.is_empty()) {
                if text.contains(|c: char| c.is_ascii_digit()) {
                    has_digits = true;
                    continue;
                }
                let names = [Title, Sku, SourceId, ItemNumber].into_iter().map(|field| self.text(line, field));
                let options = self.options.iter().map(|(_, column)| line.text(*column));
                items.entry(text).or_default().insert(names.chain(options).collect());
            }
        }
        let is_all_letters = !has_digits && items.len() > 1 && items.values().all(|items| items.len() == 1);
        let is_code = |text: &str| text.contains(char::is_alphabetic) && (is_all_letters || !text.contains([' ', '/']));
        let remarks = items.iter().filter(|(text, items)| items.len() > 1 || !is_code(text));
        self.false_barcodes = remarks.map(|(text, items)| ((*text).to_owned(), items.len())).collect();
    }

    /// Gives up a column such as `Code` as the SKU if different items share its values, as with a parent's code.
    pub(super) fn settle_sku(&mut self, lines: &[Line], options: &Options) {
        let Some(&column) = self.fields.get(&Sku) else { return };
        let is_guess = !self.is_chosen(Sku) && !self.normalized[column].contains("sku") && self.has(Title);
        let may_repeat =
            self.is_delivery || self.has_any(&[Location, Type]) || options.separates_rows || options.skips_bad_rows;
        if !is_guess || may_repeat {
            return;
        }
        let mut firsts = HashMap::new();
        let mut repeats = 0;
        for line in lines.iter().filter(|line| self.cell(line, Title).is_some() && !line.text(column).is_empty()) {
            let first = *firsts.entry(line.text(column)).or_insert(line);
            repeats += usize::from(first.number != line.number && first.texts() != line.texts());
        }
        let has_other_key = self.is_filled(ItemNumber, lines)
            || self.is_filled(SourceId, lines)
            || self.variants != Variants::Independent;
        // Beside another key, a few repeated SKUs are slips, which the plan reports.
        if repeats > 0 && (!has_other_key || repeats >= firsts.len()) {
            self.fields.remove(&Sku);
            self.repeating_sku = (!has_other_key).then_some(column);
            if has_other_key {
                self.remarks
                    .caution(format!("{} is not the SKU, because its values repeat", self.quoted(&[column], "")));
            }
        }
    }

    pub(super) fn ask_about_sku(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let column = self.repeating_sku?;
        let why = format!("{} is not taken for the SKU, because its values repeat", self.quoted(&[column], ""));
        let keys = self.unused().filter(|other| distinct(lines, *other) == lines.len()).take(MAX_OFFERED);
        let mut remedies: Vec<_> = keys.map(|other| self.remedy("sku", other, "has the SKUs", lines)).collect();
        remedies.push(self.remedy("sku", column, "has the SKUs all the same", lines));
        remedies.push(Remedy::new("column", "sku=", "if the items have no SKUs"));
        Some(Faults::question(Code::Column, header, why, remedies))
    }

    /// The answer that a table is the shop's own catalogue, unless the user has said so by naming its titles.
    pub fn as_own_catalogue(&self) -> Option<Remedy> {
        let choice = format!("title={}", key_of(&self.names, self.guessed_title()?));
        Some(Remedy::new(
            "column",
            choice,
            "if it is your own catalogue: titles change too, and unknown rows are added",
        ))
    }

    fn guessed_title(&self) -> Option<usize> {
        let is_guess = self.format.is_generic() && !self.is_chosen(Title) && !self.is_delivery;
        self.fields.get(&Title).copied().filter(|_| is_guess)
    }

    /// The title column, if it was guessed and has at most one value for every two rows, as a category has.
    pub(super) fn repeating_title(&self, lines: &[Line]) -> Option<usize> {
        let may_repeat = self.has_options() || self.has_any(&[Product, Location, Type]) || lines.len() < 2;
        self.guessed_title().filter(|at| !may_repeat && distinct(lines, *at) * 2 <= values(lines, *at).len())
    }

    /// Asks which column has the titles, if another column is named like titles too, and those that were found are mere
    /// numbers, or repeat and were preferred only for their English heading.
    pub(super) fn ask_about_title(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let found = self.guessed_title().filter(|_| self.is_filled(Title, lines))?;
        let is_rival = |column: usize| languages::means(&self.names[column], Title);
        if lines.iter().any(|line| line.text(found).contains(char::is_alphabetic)) {
            self.repeating_title(lines)?;
            let is_foreign = |column| self.usual_field(column).is_none() && is_rival(column);
            return self.title_question(header, lines, distinct(lines, found), is_foreign);
        }
        self.title_question(header, lines, 0, |column| self.usual_field(column) == Some(Title) || is_rival(column))
    }

    /// Asks whether a column with a less usual name for titles has them, because those that were found repeat.
    pub fn doubt_about_title(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let found = self.repeating_title(lines)?;
        self.title_question(header, lines, distinct(lines, found), |column| self.usual_field(column) == Some(Title))
    }

    /// Offers a skipped column that `is_rival` for the titles, if it has more than `least` different names.
    fn title_question(
        &self,
        header: u64,
        lines: &[Line],
        least: usize,
        is_rival: impl Fn(usize) -> bool,
    ) -> Option<Faults> {
        let found = self.guessed_title()?;
        let is_name = |text: &&str| {
            text.contains(char::is_alphabetic) && (text.contains(' ') || !text.contains(char::is_numeric))
        };
        let rival = self.unused().filter(|column| is_rival(*column)).find(|column| {
            let values = values(lines, *column);
            distinct(lines, *column) > least && values.iter().copied().filter(is_name).count() * 2 > values.len()
        })?;
        let mut remedies =
            Vec::from([rival, found].map(|column| self.remedy("title", column, "has the titles", lines)));
        remedies.push(Remedy::new("column", "title=", "if none of these: the file only updates stock or prices"));
        let why = format!("{} may be the title", self.quoted(&[rival, found], " or "));
        Some(Faults::question(Code::Column, header, why, remedies))
    }
}

fn distinct(lines: &[Line], column: usize) -> usize {
    values(lines, column).into_iter().collect::<HashSet<_>>().len()
}
