//! Writes the sheet on which staff record a stock count of one location. Importing the filled-in sheet applies the
//! count.

use catalog_model::v2::Cursor;

use crate::{
    For, StoredItem,
    profile_cells::identifier,
    shelf_moves::{REVISION_COLUMN, write_revision},
    write::{end, write_names, write_spreadsheet_text},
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
        write_names(to, reader, &["item_number", "sku", "label", REVISION_COLUMN, "expected", &counted]);
    }

    /// Writes the row of one item. Kits and untracked items get no row.
    pub fn write_row(&self, to: &mut Vec<u8>, reader: For, item: &StoredItem) {
        if item.profile.untracked || item.is_kit() {
            return;
        }
        to.extend(format!("{},", item.item_number).bytes());
        // Always escape the SKU for spreadsheets: people open a count sheet in one, whichever format they requested.
        item.profile.sku.iter().for_each(|sku| write_spreadsheet_text(to, &identifier(sku, reader)));
        to.push(b',');
        let label =
            item.profile.options.iter().fold(item.title.clone(), |label, (_, value)| format!("{label} / {value}"));
        write_spreadsheet_text(to, &label);
        let units = item.units(Some(&self.location), true);
        to.extend(format!(",{},{units},{units}", write_revision(self.revision)).bytes());
        end(to, reader, false);
    }
}
