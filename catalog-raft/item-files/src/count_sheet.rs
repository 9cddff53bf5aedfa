//! Writes the list on which a location is counted. An import reads it back as that count.

use crate::{
    For, StoredItem,
    profile_cells::identifier,
    write::{end, write_names, write_spreadsheet_text},
};

/// The sheet of the location with this code.
#[derive(Debug, Clone)]
pub struct CountSheet(pub String);

impl CountSheet {
    /// The names of items are under `label`, because a file with titles would be a list of products.
    pub fn write_header(&self, to: &mut Vec<u8>, reader: For) {
        write_names(to, reader, &["item_number", "sku", "label", "expected", &format!("on_shelf:{}", self.0)]);
    }

    /// Leaves out a kit, and an item that is not tracked.
    pub fn write_row(&self, to: &mut Vec<u8>, reader: For, item: &StoredItem) {
        if item.profile.untracked || item.is_kit() {
            return;
        }
        to.extend(format!("{},", item.item_number).bytes());
        // People open it in a spreadsheet, however they have asked for it.
        item.profile.sku.iter().for_each(|sku| write_spreadsheet_text(to, &identifier(sku, reader)));
        to.push(b',');
        let label =
            item.profile.options.iter().fold(item.title.clone(), |label, (_, value)| format!("{label} / {value}"));
        write_spreadsheet_text(to, &label);
        to.extend(format!(",{0},{0}", item.units(Some(&self.0), true)).bytes());
        end(to, reader, false);
    }
}
