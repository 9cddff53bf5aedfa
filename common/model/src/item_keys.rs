//! The keys by which a file or a command names items. Replicas and the planning of files both use them.

use serde::{Deserialize, Serialize};

use crate::ItemNumber;

/// A name for items. It finds every item that it may mean, and the caller decides among them.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ItemKey {
    /// The item with this number.
    Number(ItemNumber),
    /// The items whose SKU has the same [`loose_key`].
    Sku(String),
    /// The item with this source id.
    SourceId(String),
    /// The items that have any of this code's [`wanted_keys`](crate::barcodes::wanted_keys).
    Barcode(String),
}

/// Whether a character is invisible.
pub fn is_blank(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\0' | '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// Normalizes a SKU, so that SKUs that differ only in case or in surrounding spaces become equal.
pub fn loose_key(sku: &str) -> String {
    sku.trim_matches(is_blank).to_lowercase()
}
