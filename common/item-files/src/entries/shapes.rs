//! Refuses rows whose cells cannot be trusted: cells that have shifted into other columns, and formulas without stored
//! values.

use super::Variant;
use crate::{
    COLUMNS, Faults, Sheet, Unreadable,
    mapping::{field::Field, formats::Rule},
    messages::{bad_rows::RowError, faults::Code},
    reading::table::{Kind, Line, cell_name},
};

impl Sheet {
    /// Refuses a formula without a stored value, which would be mistaken for an empty cell or for 0. Checks the columns
    /// that are read, and those that may turn out to be the price or the stock.
    pub(super) fn check_formulas(&self, variants: &[Variant<'_>]) -> Result<(), Faults> {
        let used = [self.mapping.used(), self.mapping.open_columns()].concat();
        let lines = variants.iter().flat_map(|variant| [variant.parent, variant.line]);
        let mut cells = lines.flat_map(|line| line.cells.iter().map(|cell| (line.number, cell)));
        let Some((line, cell)) = cells.find(|(_, cell)| cell.kind == Kind::Uncomputed && used.contains(&cell.column))
        else {
            return Ok(());
        };
        let why = format!(
            "the cell {} ({}) has a formula without a stored value: open the file in a spreadsheet, and save it as .xlsx",
            cell_name(cell.column as u64, self.mapping.places.split(line).1),
            self.mapping.name_of(cell.column)
        );
        Err(Unreadable { line, why }.into())
    }

    /// Refuses a row whose cells may have shifted into other columns, as after an unquoted `12,50`. `is_regular` is
    /// true if all rows have the same number of cells.
    pub(super) fn check_shape(&self, line: &Line, is_regular: bool) -> Result<(), RowError> {
        let (Some(fields), Some(expected)) = (line.fields, self.header.1) else { return Ok(()) };
        let width = self.mapping.names.len();
        // In the basic native columns, a shifted cell cannot hide behind an empty one, so further separators do no
        // harm.
        let is_basic = self.mapping.follows(Rule::Exact) && width == COLUMNS.len() && line.filled().count() == width;
        if fields > expected && !is_basic || line.width() > width {
            let cause = if is_regular { Code::ExtraCells } else { Code::BadRow };
            let why = format!("{fields} fields, not {width}: a text or price with a separator in it must be quoted");
            return Err(cause.with(why));
        }
        if self.mapping.fields.values().any(|column| *column >= fields) {
            return Err(format!("{fields} fields, not {width}: an empty cell needs its separator too").into());
        }
        // Only titles and topics are checked for signs of broken quoting, because descriptions may contain anything.
        let is_suspect = |field| self.mapping.text(line, field).contains(['\n', '\r', '\\']);
        match line.doubt {
            Some(why) if is_suspect(Field::Title) || is_suspect(Field::Topic) => Err(why.to_owned().into()),
            _ => Ok(()),
        }
    }
}
