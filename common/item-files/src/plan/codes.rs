//! Finds the store's items by the barcodes in the rows of a delivery or a count.

use std::collections::HashMap;

use catalog_model::barcodes::{self, Key};

use crate::{
    Entry, StoredItem,
    messages::{bad_rows::RowError, escaping::shown},
};

pub(super) struct Codes<'a> {
    store: &'a [StoredItem],
    /// The positions in `store` of the items that have each key.
    positions: HashMap<Key<'a>, Vec<usize>>,
}

impl<'a> Codes<'a> {
    pub fn of(store: &'a [StoredItem]) -> Self {
        let mut positions = HashMap::<_, Vec<_>>::new();
        for (at, item) in store.iter().enumerate() {
            for key in barcodes::stored_keys(item.profile.barcode.as_deref(), item.profile.sku.as_deref()) {
                positions.entry(key).or_default().push(at);
            }
        }
        Self { store, positions }
    }

    /// The items that `code` means.
    pub fn all(&self, code: &str) -> Vec<&'a StoredItem> {
        let found = barcodes::find(code, |key| self.positions.get(&key).cloned().unwrap_or_default());
        found.into_iter().map(|at| &self.store[at]).collect()
    }

    /// The item of a row whose key no item has exactly: the one that its [code](Entry::code) means.
    pub fn find(&self, entry: &Entry) -> Result<Option<&'a StoredItem>, RowError> {
        let Some(code) = entry.code() else { return Ok(None) };
        match self.all(code)[..] {
            [] => Ok(None),
            [item] => Ok(Some(item)),
            [one, other, ..] => Err(format!(
                "several items have the barcode \"{}\", such as \"{}\" and \"{}\": give the row your own SKU",
                shown(code),
                shown(&one.title),
                shown(&other.title)
            )
            .into()),
        }
    }
}
