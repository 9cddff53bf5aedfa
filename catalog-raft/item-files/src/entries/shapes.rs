//! Refuses rows whose cells cannot be trusted: those that have slipped into other columns, and formulas without values.

use super::Variant;
use crate::{
    Faults, Sheet, Unreadable,
    bad_rows::{Cause, RowError},
    field::Field,
    table::{Kind, Line},
};

impl Sheet {
    /// Refuses a formula without a value in a column that is read, or may have to be. It would pass for an empty cell
    /// or for 0.
    pub(super) fn check_formulas(&self, variants: &[Variant<'_>]) -> Result<(), Faults> {
        let used = [self.mapping.used(), self.mapping.open_columns()].concat();
        let lines = variants.iter().flat_map(|variant| [variant.parent, variant.line]);
        let mut cells = lines.flat_map(|line| line.cells.iter().map(|cell| (line.number, cell)));
        let Some((line, cell)) = cells.find(|(_, cell)| cell.kind == Kind::Uncomputed && used.contains(&cell.column))
        else {
            return Ok(());
        };
        let why = format!(
            "the cell {}{line} ({}) has a formula without a stored value: open the file in a spreadsheet, and save it",
            column_letters(cell.column),
            self.mapping.name_of(cell.column)
        );
        Err(Unreadable { line, why }.into())
    }

    /// Refuses a row whose cells may have slipped into other columns, as after an unquoted `12,50`.
    /// `is_regular` says that all rows have as many cells.
    pub(super) fn check_shape(&self, line: &Line, is_regular: bool) -> Result<(), RowError> {
        let (Some(fields), Some(expected)) = (line.fields, self.header.1) else { return Ok(()) };
        let width = self.mapping.names.len();
        if fields > expected || line.width() > width {
            let cause = if is_regular { Cause::ExtraCells } else { Cause::Other };
            let why = format!("{fields} fields, not {width}: a text or price with a separator in it must be quoted");
            return Err(cause.with(why));
        }
        if self.mapping.fields.values().any(|column| *column >= fields) {
            return Err(format!("{fields} fields, not {width}: an empty cell needs its separator too").into());
        }
        // Descriptions may contain anything.
        let is_suspect = |field| self.mapping.text(line, field).contains(['\n', '\r', '\\']);
        let doubt = line.doubt.filter(|_| [Field::Title, Field::Topic].into_iter().any(is_suspect));
        doubt.map_or(Ok(()), |why| Err(why.to_owned().into()))
    }
}

/// The name of a column in a spreadsheet: A to Z, AA, and so on.
fn column_letters(column: usize) -> String {
    let last = char::from(b'A' + (column % 26) as u8);
    if column < 26 { last.to_string() } else { format!("{}{last}", column_letters(column / 26 - 1)) }
}
