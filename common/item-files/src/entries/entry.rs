//! The values that a file gives for one item.

use std::sync::Arc;

use catalog_model::v2::{Cursor, NewPart, ProfilePatch};

/// The part of a row's stock that the exported store needs for units that it has sold but lacks (owed units).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Debt {
    /// The row's units at locations with `sells: always`.
    pub pooled: u64,
    /// How many of the `pooled` units are needed for owed units. If `shares` is `None`, this is only an upper bound.
    pub units: u64,
    /// The number of units needed for owed units, at each location that has a quantity. `None` if the file has only the
    /// column `owed`, which also counts debts that need no stock here: the debts of holds, and of locations without
    /// `sells: always`.
    pub shares: Option<Vec<u64>>,
}

/// The values that a file gives for one item. `None` means that the file does not specify the value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    /// The number of the line where the item's row starts.
    pub line: u64,
    pub item_number: Option<u64>,
    pub title: Option<Arc<str>>,
    pub topic: Option<Arc<str>>,
    pub cost: Option<u64>,
    pub on_hand: Option<u64>,
    /// The share of `on_hand` at each location. Locations have their names from the file, until
    /// [`Entries::place_with`](super::Entries::place_with) replaces those with the store's codes.
    pub(crate) locations: Vec<(Arc<str>, Option<u64>)>,
    pub(crate) debt: Option<Debt>,
    /// Whether the stock was read from an export's column of [unsold units](crate::mapping::field::Field::Unsold).
    pub(crate) is_stock_unsold: bool,
    /// The stock that the store had when the count sheet was made: see
    /// [`Field::Expected`](crate::mapping::field::Field::Expected).
    pub(crate) expected: Option<u64>,
    /// The store's revision when the count sheet was made.
    pub(crate) revision: Option<Cursor>,
    pub(crate) in_stock: Option<bool>,
    pub per_customer: Option<Option<u64>>,
    pub(crate) profile: ProfilePatch,
    /// The parts of a kit, as the file names them. The plan copies them into `profile` if they differ from the stored
    /// parts.
    pub parts: Option<Vec<NewPart>>,
    /// Whether `parts` come from another system's composite item, which may break the rules for kits.
    pub(crate) is_composite: bool,
    /// The SKU to give the item if it is new and the file has no SKU for it.
    pub(crate) default_sku: Option<Arc<str>>,
    /// Whether the source id was derived from names that can change: the item's handle or title, and its options.
    pub(crate) has_derived_id: bool,
    /// Whether the product (variant group) was derived only from a title that the row shares with other rows.
    pub(crate) has_derived_product: bool,
    /// Whether a cell or the rules of the file's format say that the item never runs out, although no column is about
    /// tracking.
    pub(crate) is_unlimited: bool,
    /// The item's hash at the time of the export: see [`StoredItem::state`](crate::StoredItem::state).
    pub(crate) exported_state: Option<Box<str>>,
    /// The source id that the item would have been given by an earlier import of a file without ids.
    pub former_id: Option<Arc<str>>,
}

impl Entry {
    /// The item's id in the system that the file comes from.
    pub fn source_id(&self) -> Option<&str> {
        self.profile.source_id.as_ref()?.as_deref()
    }

    /// The SKU from the file, or the default SKU if the file has no SKU column.
    pub fn sku(&self) -> Option<&str> {
        self.profile.sku.as_ref().unwrap_or(&self.default_sku).as_deref()
    }

    pub fn barcode(&self) -> Option<&str> {
        self.profile.barcode.as_ref()?.as_deref()
    }

    /// The text that is looked up like a scan: the barcode, or else a SKU that is a product number. Other SKUs are not,
    /// because a supplier's code may equal a short barcode by chance.
    pub fn code(&self) -> Option<&str> {
        self.barcode().or_else(|| self.sku().filter(|sku| catalog_model::barcodes::is_product_number(sku)))
    }

    /// Whether the file lists parts for the item, which makes it a kit.
    pub fn is_kit(&self) -> bool {
        self.parts.as_ref().is_some_and(|parts| !parts.is_empty())
    }

    /// The units at each location for which the row has a quantity, or the row's total if it names no location.
    pub(crate) fn stock(&self) -> impl Iterator<Item = (Option<Arc<str>>, u64)> {
        let located = self.locations.iter().map(|(code, units)| (Some(code.clone()), *units));
        let whole = self.locations.is_empty().then_some((None, self.on_hand));
        located.chain(whole).filter_map(|(location, units)| Some((location, units?)))
    }

    /// The values of the item's options, without their names.
    pub(crate) fn option_values(&self) -> Vec<&str> {
        self.profile.options.iter().flatten().map(|(_, value)| &**value).collect()
    }

    /// The item's name for messages: its title, or else its SKU.
    pub(crate) fn label(&self) -> &str {
        self.title.as_deref().or(self.sku()).unwrap_or_default()
    }

    /// The kind and value of the key that identifies the item: its item number, or else its source id, or else its SKU.
    pub(crate) fn key(&self) -> Option<(&'static str, String)> {
        let text = self.source_id().map(|id| ("source_id", id)).or(self.sku().map(|sku| ("sku", sku)));
        self.item_number.map(|number| ("item", number.to_string())).or(text.map(|(kind, text)| (kind, text.to_owned())))
    }
}
