//! Rewrites unusual notations of numbers as plain digits: the scientific one of spreadsheets, such as `4.999E+01`, and
//! the full-width digits of East Asian keyboards, such as `１２`.

use std::borrow::Cow;

use crate::{
    entries::values::{is_digits, narrowed},
    mapping::{Mapping, field::Field::*},
    messages::notes::Notes,
    reading::table::{Kind, Line},
};

pub fn simplify(mapping: &Mapping, lines: &mut [Line], notes: &mut Notes) {
    let amounts = [Price, SalePrice, LocalPrice, Surcharge, Discount, Quantity, NewQuantity, OnHand];
    let mut columns: Vec<_> = amounts.into_iter().flat_map(|field| mapping.columns(field)).collect();
    columns.extend(mapping.location_columns.iter().flat_map(|location| &location.columns));
    let whole: Vec<_> =
        [ItemNumber, Cost, Held, PerCustomer, Expected].into_iter().flat_map(|field| mapping.columns(field)).collect();
    for line in lines {
        for cell in line.cells.iter_mut().filter(|cell| columns.contains(&cell.column) || whole.contains(&cell.column))
        {
            if let Cow::Owned(text) = narrowed(&cell.raw) {
                cell.raw = text.into();
            }
            if let Some(number) = written_out(cell.text()).filter(|_| columns.contains(&cell.column)) {
                cell.raw = number.into();
                cell.kind = Kind::Number;
                notes.warn("numbers such as 4.999E+01, which a spreadsheet may have rounded", line.number);
            }
        }
    }
}

/// Converts scientific notation to a plain number. Returns `None` for other texts, and for a number such as `1.2E+05`,
/// which has lost digits before the decimal point.
fn written_out(text: &str) -> Option<String> {
    let (digits, exponent) = text.split_once(['e', 'E']).filter(|(_, exponent)| exponent.starts_with(['+', '-']))?;
    let (first, rest) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    let digits = format!("{first}{rest}");
    let exponent = exponent.parse::<i8>().ok()?;
    let padded = "0".repeat(exponent.min(0).unsigned_abs().into()) + &digits;
    let (whole, fraction) = padded.split_at_checked(usize::try_from(exponent).unwrap_or(0) + 1)?;
    let number = format!("{whole}.{}", fraction.trim_end_matches('0'));
    (first.len() == 1 && is_digits(&digits)).then(|| number.trim_end_matches('.').to_owned())
}
