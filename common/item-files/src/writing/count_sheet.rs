//! Writes the sheet on which staff record a stock count of one location. Importing the filled-in sheet applies the
//! count.

use catalog_model::v2::Cursor;

use crate::{
    CsvRow, For, StoredItem,
    plan::shelf_moves::{REVISION_COLUMN, write_revision},
    writing::write::identifier,
};

/// A writer of the stock count sheet for one location.
#[derive(Debug, Clone)]
pub struct CountSheet {
    /// The location's code.
    pub location: String,
    /// The journal's newest entry before the items were read. Each row has it, so that it outlasts any sorting.
    pub revision: Cursor,
}

impl CountSheet {
    /// Writes the header row. Item names go in a column `label`, because an import treats a file with `title` as a list
    /// of products.
    pub fn write_header(&self, to: &mut Vec<u8>, reader: For) {
        let counted = format!("on_shelf:{}", self.location);
        let names = ["item_number", "sku", "label", REVISION_COLUMN, "expected", &counted];
        CsvRow::new(reader, b',').names(names).write(to);
    }

    /// Writes the row of one item. Kits and untracked items get no row.
    ///
    /// The sheet needs no mark of the guard, because an import finds each item by its number, and changes no text.
    pub fn write_row(&self, to: &mut Vec<u8>, reader: For, item: &StoredItem) {
        if item.profile.untracked || item.is_kit() {
            return;
        }
        let sku = item.profile.sku.as_deref().map(|sku| identifier(sku, reader)).unwrap_or_default();
        let label =
            item.profile.options.iter().fold(item.title.clone(), |label, (_, value)| format!("{label} / {value}"));
        let units = item.units(Some(&self.location), true);
        let row = CsvRow::new(reader, b',').number(item.item_number).encoded(&sku).text(&*label);
        row.number(write_revision(self.revision)).number(units).number(units).write(to);
    }
}
