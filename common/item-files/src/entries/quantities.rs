//! Reads the quantities of a row.

use catalog_model::MAX_NUMBER;
use money::PriceError;

use super::{Reader, numbers::separator};
use crate::{
    entries::{amount_words::quantity_among_words, flags::has_quantity, values},
    mapping::{field::Field, formats::Rule},
    messages::{bad_rows::RowError, faults::Code},
    reading::table::{Cell, Line},
};

impl Reader<'_> {
    pub(super) fn on_hand(&mut self, line: &Line) -> Result<Option<u64>, RowError> {
        let mapping = self.mapping;
        if mapping.follows(Rule::Exact) && mapping.has_any(&[Field::Quantity, Field::OnHand]) {
            return self.exact_on_hand(line).map(Some);
        }
        if has_quantity(mapping.text(line, Field::NewOnHand)) {
            self.notes.warn("values of On hand (new), not used because the count is Available", line.number);
        }
        // Square writes "No" to turn off stock tracking for an item.
        if mapping.text(line, Field::NewQuantity).eq_ignore_ascii_case("no") {
            return Ok(None);
        }
        let on_hand = self.units(line, Field::OnHand)?;
        for field in [Field::NewQuantity, Field::Quantity] {
            let Some(units) = self.units(line, field)? else { continue };
            let sum = units + self.units(line, Field::Held)?.unwrap_or(0);
            return self.agreed(sum, on_hand).map(Some);
        }
        Ok(on_hand)
    }

    /// The units on hand in the store's own format, whose numbers are parsed strictly.
    fn exact_on_hand(&self, line: &Line) -> Result<u64, RowError> {
        let mapping = self.mapping;
        let number = |name, field| values::number(name, mapping.text(line, field), 0);
        if !mapping.has(Field::Quantity) {
            return Ok(number("on_hand", Field::OnHand)?);
        }
        let optional = |name, field| mapping.cell(line, field).map(|_| number(name, field)).transpose();
        let sum = number("quantity", Field::Quantity)? + optional("held", Field::Held)?.unwrap_or(0);
        self.agreed(sum, optional("on_hand", Field::OnHand)?)
    }

    /// Returns the `sum` of a row's quantity and held units, unless the row has other units `on_hand`.
    fn agreed(&self, sum: u64, on_hand: Option<u64>) -> Result<u64, RowError> {
        match on_hand {
            _ if sum > MAX_NUMBER => Err("quantity plus held is more than 2^53: lower them".to_owned().into()),
            Some(on_hand) if sum != on_hand => {
                let why = format!("on_hand is {on_hand}, but quantity plus held is {sum}: skip the wrong column");
                Err(self.or_skip_column(self.or_skip_column(why.into(), Field::OnHand), Field::Quantity))
            }
            _ => Ok(sum),
        }
    }

    fn units(&mut self, line: &Line, field: Field) -> Result<Option<u64>, RowError> {
        self.units_in(line, self.mapping.cell(line, field))
    }

    pub(super) fn units_in(&mut self, line: &Line, cell: Option<&Cell>) -> Result<Option<u64>, RowError> {
        let Some(cell) = cell.filter(|cell| has_quantity(cell.text())) else { return Ok(None) };
        let text = cell.text().trim_start_matches('\'');
        let number = quantity_among_words(text);
        if number.is_some() && !self.options.ignores_stock_words {
            return Err(Code::StockWords.with(format!("{}, not a plain number of units", self.mapping.quote(cell))));
        } else if number.is_some() {
            self.notes.warn("quantities with words or signs, taken as their number", line.number);
        }
        let text = number.unwrap_or(text);
        let negative = text.strip_prefix(['-', '−']);
        let digits = negative.unwrap_or(text);
        let decimal = separator(cell, self.separators.quantities);
        let mut units = money::scaled(digits, decimal, 0);
        if self.options.rounds_down && units == Err(PriceError::TooPrecise(0)) {
            self.notes.warn("quantities with a fraction, rounded down", line.number);
            let (whole, _) = digits.rsplit_once(['.', ',']).unwrap_or_default();
            units = if whole.is_empty() { Ok(0) } else { money::scaled(whole, decimal, 0) };
        }
        match units {
            Ok(1..) if negative.is_some() && self.mapping.is_delivery => Err(format!(
                "{}, and a delivery only adds units: remove the row, and write off the returned units separately",
                self.mapping.quote(cell)
            )
            .into()),
            Ok(_) if negative.is_some() => {
                self.notes.warn("negative quantities, taken as 0", line.number);
                Ok(Some(0))
            }
            Ok(units) => Ok(Some(units)),
            Err(error) => {
                let why = format!("{}, not a whole number of units", self.mapping.quote(cell));
                Err(match error {
                    PriceError::TooPrecise(_) => Code::Fraction.with(format!("{why}, but a fraction")),
                    // `--bad-values clear` is not offered here: without this quantity, a delivery or a sum over
                    // locations would be wrong.
                    _ if self.mapping.is_delivery || self.mapping.all_locations.is_some() => why.into(),
                    _ => Code::NoQuantity.with(why),
                })
            }
        }
    }
}
