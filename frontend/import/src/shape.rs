//! What kind of file is imported, and the defaults that follow from it.

use catalog_model::Existing;
use item_files::Sheet;
use serde::{Deserialize, Serialize};

/// What kind of file it is.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Shape {
    /// It has no titles.
    pub is_partial: bool,
    pub has_stock: bool,
    /// It has our five columns.
    pub is_own_format: bool,
    /// Its quantities include units that are sold and not shipped.
    #[serde(default)]
    pub is_shelf: bool,
    /// Its counts confirm that they leave those out. Only a strict shop is told, because any other may be too old to understand it.
    #[serde(default)]
    pub without_committed: bool,
}

impl Shape {
    /// The shape of a file.
    pub fn of(sheet: &Sheet, is_strict: bool) -> Self {
        Self {
            is_partial: sheet.is_partial(),
            has_stock: sheet.has_stock(),
            is_own_format: sheet.is_own_format(),
            is_shelf: sheet.is_shelf(),
            without_committed: is_strict && sheet.is_without_committed(),
        }
    }

    /// What happens to existing items, and whether their stock is set, where the user has not said so. A partial file has no
    /// other purpose than to change them.
    pub fn modes(self, existing: Option<Existing>, sets_stock: Option<bool>) -> (Existing, bool) {
        let existing = existing.unwrap_or(if self.is_partial { Existing::Update } else { Existing::Refuse });
        (existing, sets_stock.unwrap_or(self.is_partial && self.has_stock && existing == Existing::Update))
    }
}
