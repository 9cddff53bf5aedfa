//! What a file says of one item.

use std::sync::Arc;

use catalog_model::v2::{NewPart, Profile, ProfilePatch};

use crate::{Access, ITEM_FIELDS};

/// What the orders of the exported store claim of a row's stock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Debt {
    /// The row's units at the locations that sell always.
    pub pooled: u64,
    /// How many of those are claimed. Without `shares`, this is an upper bound.
    pub units: u64,
    /// The claimed units of each location that has a quantity. `None` if the file has only `owed`, which also counts
    /// debts that claim nothing: those of holds, and of locations that do not sell always.
    pub shares: Option<Vec<u64>>,
}

/// What a file says of one item. `None` means that it says nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    /// The line where its row starts.
    pub line: u64,
    pub item_number: Option<u64>,
    pub(crate) title: Option<Arc<str>>,
    pub(crate) topic: Option<Arc<str>>,
    pub(crate) cost: Option<u64>,
    pub(crate) on_hand: Option<u64>,
    /// The parts of `on_hand` at each location, by its name, and by its code after [`Entries::place`](super::Entries::place).
    pub(crate) locations: Vec<(Arc<str>, Option<u64>)>,
    pub(crate) debt: Option<Debt>,
    /// Whether its stock is from the [unsold units](crate::field::Field::Unsold) of an export.
    pub(crate) is_stock_unsold: bool,
    /// See [`Field::Expected`](crate::field::Field::Expected).
    pub(crate) expected: Option<u64>,
    pub(crate) in_stock: Option<bool>,
    pub(crate) per_customer: Option<Option<u64>>,
    pub(crate) profile: ProfilePatch,
    /// As the file names them. The plan puts them into `profile` if they change.
    pub parts: Option<Vec<NewPart>>,
    /// Whether those are another system's, which allows more than a kit does.
    pub(crate) is_composite: bool,
    /// The SKU that it gets if it is new and the file has none.
    pub(crate) default_sku: Option<Arc<str>>,
    /// Whether its source id is made of names, which can change: its handle or title, and its options.
    pub(crate) has_derived_id: bool,
    /// Whether its product is only the title that it shares with other rows.
    pub(crate) has_derived_product: bool,
    /// Whether a table has a column for the stock, and says nothing of this item's.
    pub(crate) is_stock_blank: bool,
    /// See [`StoredItem::state`](crate::StoredItem::state).
    pub(crate) exported_state: Option<Box<str>>,
    /// The source id that its item has if an earlier file had no ids.
    pub former_id: Option<Arc<str>>,
}

impl Entry {
    /// Its identity in the system that it comes from.
    pub fn source_id(&self) -> Option<&str> {
        self.profile.source_id.as_ref()?.as_deref()
    }

    /// The SKU that it asks for.
    pub fn sku(&self) -> Option<&str> {
        self.profile.sku.as_ref().unwrap_or(&self.default_sku).as_deref()
    }

    pub fn barcode(&self) -> Option<&str> {
        self.profile.barcode.as_ref()?.as_deref()
    }

    /// Whether the file marks it as not open yet, or turns off a switch such as `on_sale`.
    pub fn has_switch_off(&self) -> bool {
        let profile = Profile::default().patched(&self.profile);
        ITEM_FIELDS.iter().any(|field| matches!(field.access, Access::Switch { get, .. } if !get(&profile)))
            || self.profile.opens_at_ms.is_some()
    }

    /// Whether the file gives it parts.
    pub fn is_kit(&self) -> bool {
        self.parts.as_ref().is_some_and(|parts| !parts.is_empty())
    }

    /// What a person would call it.
    pub(crate) fn label(&self) -> &str {
        self.title.as_deref().or(self.sku()).unwrap_or_default()
    }

    /// The kind and value of its key.
    pub(crate) fn key(&self) -> Option<(&'static str, String)> {
        let text = self.source_id().map(|id| ("source_id", id)).or(self.sku().map(|sku| ("sku", sku)));
        self.item_number.map(|number| ("item", number.to_string())).or(text.map(|(kind, text)| (kind, text.to_owned())))
    }
}
