//! Decides what identifies the items, and checks by their values whether the columns that were taken for the title, the
//! SKU and the barcode can tell the items apart.

use std::collections::{HashMap, HashSet};

use super::{Mapping, languages, looks::values};
use crate::{
    Faults, Options, Remedy, WARNING,
    field::Field::*,
    formats::{Rule, Variants},
    table::{Kind, Line},
    values::is_digits,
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
                return Err("no column identifies the items: add --column title=COLUMN or --column sku=COLUMN");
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

    /// Finds the remarks in the barcode columns, such as `n/a`: texts without a digit that repeat, are no single word,
    /// or stand among GTINs.
    pub(super) fn find_false_barcodes(&mut self, lines: &[Line]) {
        let cells: Vec<_> = self.columns(Barcode).flat_map(|column| values(lines, column)).collect();
        let has_gtins = cells.iter().any(|text| matches!(text.len(), 8 | 12..=14) && is_digits(text));
        let mut counts = HashMap::<_, usize>::new();
        for text in cells.into_iter().filter(|text| !text.contains(|c: char| c.is_ascii_digit())) {
            *counts.entry(text.to_owned()).or_default() += 1;
        }
        let is_word = |text: &str| text.contains(char::is_alphabetic) && !text.contains([' ', '/']);
        counts.retain(|text, count| has_gtins || *count > 1 || !is_word(text));
        self.false_barcodes = counts;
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
            let name = self.quoted(&[column], "");
            self.remarks
                .extend(has_other_key.then(|| format!("{WARNING}{name} is not the SKU, because its values repeat")));
        }
    }

    pub(super) fn ask_about_sku(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let column = self.repeating_sku?;
        let why = format!(
            "{} is not taken for the SKU, because its values repeat: say so with --column",
            self.quoted(&[column], "")
        );
        let none = Remedy::new("--column", "sku=", "if the items have no SKUs");
        Some(Faults::question(header, why, vec![self.remedy("sku", column, "has the SKUs all the same", lines), none]))
    }

    /// The title column, if it was guessed and has at most one value for every two rows, as a category has.
    pub(super) fn repeating_title(&self, lines: &[Line]) -> Option<usize> {
        let column = *self.fields.get(&Title)?;
        let has_variants = self.has_options() || self.has_any(&[Product, Location, Type]);
        let is_guess = self.format.is_generic() && !self.is_chosen(Title) && !self.is_delivery && !has_variants;
        (is_guess && lines.len() > 1 && distinct(lines, column) * 2 <= values(lines, column).len()).then_some(column)
    }

    /// Asks which column has the titles, if those that were found repeat and another column is named like titles too.
    pub(super) fn ask_about_title(&self, header: u64, lines: &[Line]) -> Option<Faults> {
        let found = self.repeating_title(lines)?;
        let is_name = |text: &&str| {
            text.contains(char::is_alphabetic) && (text.contains(' ') || !text.contains(char::is_numeric))
        };
        let rival = self.unused().find(|column| {
            let values = values(lines, *column);
            (self.usual_field(*column) == Some(Title) || languages::means(&self.names[*column], Title))
                && distinct(lines, *column) > distinct(lines, found)
                && values.iter().copied().filter(is_name).count() * 2 > values.len()
        })?;
        let mut remedies =
            Vec::from([rival, found].map(|column| self.remedy("title", column, "has the titles", lines)));
        remedies.push(Remedy::new("--column", "title=", "if none of these: the file only updates stock or prices"));
        let why = format!("{} may be the title: say so with --column", self.quoted(&[rival, found], " or "));
        Some(Faults::question(header, why, remedies))
    }
}

fn distinct(lines: &[Line], column: usize) -> usize {
    values(lines, column).into_iter().collect::<HashSet<_>>().len()
}
