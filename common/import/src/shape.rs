//! The kind of file that is imported, and the default options that follow from it.

use catalog_model::Existing;
use item_files::Sheet;
use serde::{Deserialize, Serialize};

/// The properties of a file that decide the defaults and the requests of its import.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Shape {
    /// Whether the file has no titles, and so can only change existing items.
    pub is_partial: bool,
    pub has_stock: bool,
    /// Whether the file's quantities include units that are sold and not shipped.
    #[serde(default)]
    pub is_shelf: bool,
    /// Whether the count requests confirm that they exclude sold, unshipped units.
    #[serde(default)]
    pub without_committed: bool,
}

impl Shape {
    /// The properties of `sheet`.
    pub fn of(sheet: &Sheet) -> Self {
        Self {
            is_partial: sheet.is_partial(),
            has_stock: sheet.has_stock(),
            is_shelf: sheet.is_shelf(),
            without_committed: sheet.is_without_committed(),
        }
    }

    /// Fills in the defaults for what happens to existing items and whether their stock is set. A file without titles
    /// updates them by default, because it has no other purpose.
    pub fn modes(self, existing: Option<Existing>, sets_stock: Option<bool>) -> (Existing, bool) {
        let existing = existing.unwrap_or(if self.is_partial { Existing::Update } else { Existing::Refuse });
        (existing, sets_stock.unwrap_or(self.is_partial && self.has_stock && existing == Existing::Update))
    }
}
