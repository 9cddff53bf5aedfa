//! Decides whether a column named `parts` lists the parts of kits. It could also mean the pieces of a puzzle, or spare
//! parts.

use std::collections::HashSet;

use catalog_model::v2::{MAX_IDENTIFIER, NewPart};

use super::{Mapping, looks::values};
use crate::{
    Code, Faults, Remedy,
    entries::{
        parts::{has_multiplier, parse_parts},
        values::is_digits,
    },
    mapping::{field::Field, formats::Rule},
    reading::table::Line,
};

impl Mapping {
    /// Reads a column `parts` as the parts of kits without asking the user, but only if the file's content confirms
    /// that meaning.
    pub(super) fn settle_parts(&mut self, lines: &[Line]) {
        let [column] = self.open_parts_columns()[..] else { return };
        let cells = values(lines, column);
        let has_our_name = self.names[column] == "parts";
        let names_rows = self.naming_rows(&cells, lines).into_iter().any(|text| has_our_name || has_multiplier(text));
        let has_kits = if self.follows(Rule::Exact) {
            names_rows || has_our_name && (cells.is_empty() || cells.iter().any(|text| has_multiplier(text)))
        } else {
            // A row with both parts and its own stock is an assembled product, not a kit that is sold from its parts.
            let is_assembled = |line: &Line| !line.text(column).is_empty() && self.has_units(line);
            self.format.is_generic() && names_rows && !lines.iter().any(is_assembled)
        };
        if has_kits {
            self.fields.insert(Field::Parts, column);
        }
    }

    /// Refuses a row without stock whose skipped `parts` name another row with a quantity in another notation, as in
    /// `CAN x 6`. As an ordinary item, that kit would sell without using up its parts.
    pub(super) fn check_parts(&self, lines: &[Line]) -> Result<(), Faults> {
        let [column] = self.open_parts_columns()[..] else { return Ok(()) };
        let skus: HashSet<_> = lines.iter().map(|line| self.text(line, Field::Sku).trim_start_matches('\'')).collect();
        let is_sku = |text: &str| !text.is_empty() && !is_digits(text) && skus.contains(text);
        let is_quantity = |text: &str| {
            let number = text.trim_matches([' ', 'x', 'X', '×', '*', ':', '=', '(', ')']);
            !number.is_empty() && number != text && is_digits(number)
        };
        let is_miswritten = |part: &str, own: &str| {
            let is_other = |text: &str| is_sku(text) && text != own;
            let mut halves = part.char_indices().map(|(at, _)| part.split_at(at));
            part.len() <= 2 * MAX_IDENTIFIER
                && !has_multiplier(part)
                && !is_sku(part)
                && halves.any(|(one, other)| is_other(one) && is_quantity(other) || is_quantity(one) && is_other(other))
        };
        let mut faults = Faults { code: Code::Column, has_one_cause: true, ..Faults::default() };
        for line in lines.iter().filter(|line| !self.has_units(line)) {
            let own = self.text(line, Field::Sku).trim_start_matches('\'');
            if let Some(cell) = line.cell(column)
                && cell.text().split([';', ',', '+', '\n']).map(str::trim).any(|part| is_miswritten(part, own))
            {
                faults
                    .add(line.number, format!("{}: write the parts of a kit as in 6 x CAN; 1 x BOX", self.quote(cell)));
            }
        }
        faults.remedies.push(Remedy::new("column", "parts=", "if these items are no kits"));
        Faults::ask_all([faults])
    }

    /// Whether any stock cell of a row has a number other than 0.
    pub fn has_units(&self, line: &Line) -> bool {
        let totals = [Field::Quantity, Field::NewQuantity, Field::OnHand, Field::Held];
        let at_locations = self.location_columns.iter().flat_map(|location| &location.columns);
        let mut columns = totals.iter().filter_map(|field| self.fields.get(field)).chain(at_locations);
        columns.any(|column| line.text(*column).contains(|digit| matches!(digit, '1'..='9')))
    }

    /// Whether the file has a column `item_number` that is not being read as item numbers.
    pub fn skips_item_numbers(&self) -> bool {
        !self.has(Field::ItemNumber) && !self.find("item_number").is_empty()
    }

    fn open_parts_columns(&self) -> Vec<usize> {
        if self.is_chosen(Field::Parts) || self.is_partial() || self.is_delivery {
            return Vec::new();
        }
        self.unused().filter(|column| self.normalized[*column] == "parts").collect()
    }

    /// The `cells` that list a part which is another row of the file. A cell that is only a number does not count,
    /// because it could match by chance.
    fn naming_rows<'a>(&self, cells: &[&'a str], lines: &[Line]) -> Vec<&'a str> {
        let [skus, numbers] = [Field::Sku, Field::ItemNumber].map(|field| {
            lines.iter().map(|line| self.text(line, field).trim_start_matches('\'')).collect::<HashSet<_>>()
        });
        let is_row = |part: &NewPart| match &part.sku {
            Some(sku) => skus.contains(&**sku),
            None => numbers.contains(&*part.item_number.to_string()),
        };
        let names_row = |text: &&str| !is_digits(text) && parse_parts(text).is_ok_and(|parts| parts.iter().any(is_row));
        cells.iter().copied().filter(names_row).collect()
    }
}
