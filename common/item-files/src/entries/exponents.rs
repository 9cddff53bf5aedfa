//! Converts prices and quantities that a spreadsheet has saved in scientific notation, such as `4.999E+01`, to plain
//! numbers.

use crate::{
    entries::values::is_digits,
    mapping::{Mapping, field::Field::*},
    messages::notes::Notes,
    reading::table::{Kind, Line},
};

pub fn expand(mapping: &Mapping, lines: &mut [Line]) -> Notes {
    let fields = [Price, SalePrice, LocalPrice, Surcharge, Discount, Quantity, NewQuantity, OnHand];
    let mut columns: Vec<_> = fields.iter().filter_map(|field| mapping.fields.get(field)).collect();
    columns.extend(mapping.location_columns.iter().flat_map(|location| &location.columns));
    let mut notes = Notes::default();
    for line in lines {
        for cell in line.cells.iter_mut().filter(|cell| columns.contains(&&cell.column)) {
            if let Some(number) = written_out(cell.text()) {
                cell.raw = number.into();
                cell.kind = Kind::Number;
                notes.warn("numbers such as 4.999E+01, which a spreadsheet may have rounded", line.number);
            }
        }
    }
    notes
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
