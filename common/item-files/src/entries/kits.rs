//! Reads the parts of a kit from its row.

use super::{Entry, Reader};
use crate::{entries::parts::parse_parts, mapping::field::Field, reading::table::Line};

impl Reader<'_> {
    pub(super) fn read_parts(&mut self, line: &Line, entry: &mut Entry) -> Result<(), String> {
        let mapping = self.mapping;
        let Some(cell) = mapping.cell(line, Field::Parts) else {
            let composite = self.composites.remove(&line.number);
            entry.is_composite = composite.is_some();
            entry.parts = composite.or(mapping.has(Field::Parts).then(Vec::new));
            return Ok(());
        };
        self.check_no_date(cell)?;
        let wrong = |why: &str| format!("{}, but {why}", mapping.quote(cell));
        let text = cell.text().strip_prefix('\'').unwrap_or(cell.text());
        let parts = parse_parts(text).map_err(|why| wrong(&why))?;
        if parts.iter().any(|part| part.sku.is_none()) && mapping.skips_item_numbers() {
            return Err(wrong("the file's item numbers are not used: name each part by a SKU"));
        }
        entry.parts = Some(parts);
        Ok(())
    }
}
